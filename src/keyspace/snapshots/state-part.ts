// One part of the replicated state beside the keys; part-table.ts lists them. Its functions get all `parts`, because a part may
// hold a keyspace of its own.

import type { PartReader, PartSteps, PartWriter } from "../../values/collections/collection.ts";
import type { Keyspace } from "../keyspace.ts";

export interface StatePart {
  /** The kind of its chunks in a snapshot. */
  readonly kind: string;
  /** The first feature level whose builds read it. A restore at a lower level refuses a state that has it. */
  readonly level: number;
  /** Whether that state loses nothing without it. Then it is left out below its level, instead of being refused. */
  isDispensable?(keyspace: Keyspace): boolean;
  /** Its `write` pauses before it writes anything, and the state may change from then on. Other parts are written at once. */
  readonly freezes?: true;
  isPresent(keyspace: Keyspace): boolean;
  write(keyspace: Keyspace, writer: PartWriter, parts: readonly StatePart[]): Generator<void, void, void>;
  /** Used for a digest instead of `write`, which may be in use for a snapshot. */
  digest?(keyspace: Keyspace, writer: PartWriter, parts: readonly StatePart[]): void;
  read(reader: PartReader, keyspace: Keyspace, parts: readonly StatePart[]): PartSteps<void>;
}

/** Those of `parts` that a snapshot or a digest of the keyspace has, at the keyspace's feature level. */
export function presentParts(keyspace: Keyspace, parts: readonly StatePart[]): readonly StatePart[] {
  return parts.filter(
    (part) =>
      part.isPresent(keyspace) && (part.level <= keyspace.level || part.isDispensable?.(keyspace) !== true),
  );
}
