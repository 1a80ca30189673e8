// How a collection that is one listpack writes itself: a 0, where others say how many elements follow, and its bytes as a text.

import type { PartReader, PartWriter } from "./collection.ts";
import { bytesOf } from "../../base/byte-strings.ts";
import { bytesOfPack, checkedListpack, entryCount, type Listpack } from "./listpack.ts";

/** Writes all of `pack`; {@link readPack} reads it. */
export function writePack(writer: PartWriter, pack: Listpack): void {
  writer.number(0);
  writer.text(pack.latin1Slice(0, bytesOfPack(pack)));
}

/** A sound pack whose entries come in groups of `groupLength`; or null, and how many elements follow in its place. */
export function readPack(reader: PartReader, groupLength: number): { pack: Listpack | null; count: number } {
  const count = reader.integer("count of elements", 0, 0xffff_ffff);
  if (count > 0) return { pack: null, count };
  const pack = checkedListpack(bytesOf(reader.text()));
  if (pack === null || entryCount(pack) === 0 || entryCount(pack) % groupLength !== 0)
    throw reader.damage("invalid listpack");
  return { pack, count };
}
