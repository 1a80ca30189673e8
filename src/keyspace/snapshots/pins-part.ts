// The pinned databases and prefixes in snapshots and digests.

import { formatPins, parsePins } from "../../sharding/state/pins.ts";
import {
  more,
  type PartReader,
  type PartSteps,
  type PartWriter,
} from "../../values/collections/collection.ts";
import type { Keyspace } from "../keyspace.ts";

/** One text. */
export function* writePins({ pins }: Keyspace, writer: PartWriter): Generator<void, void, void> {
  writer.text(formatPins(pins));
  yield;
}

/** Reads what `writePins` wrote. */
export function* readPins(first: PartReader, keyspace: Keyspace): PartSteps<void> {
  const reader = yield* more(first);
  const pins = parsePins(reader.text());
  if (pins === null) throw reader.damage("invalid pinned databases or prefixes");
  keyspace.pins = pins;
}
