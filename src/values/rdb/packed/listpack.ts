// The listpack of another server. It is taken apart and not kept, although its bytes are those of ours: it may be longer than
// our thresholds allow, and spell in chars what is to be an integer.

import { textAt } from "../../collections/listpack-entry.ts";
import { checkedListpack, firstEntry, isEnd, nextEntry } from "../../collections/listpack.ts";
import type { RdbInput } from "../rdb-input.ts";

/** The texts of a listpack in their order; throws the error of `input`, from which it came, when it is not sound. */
export function* listpackTexts(bytes: Buffer, input: RdbInput): Generator<string, void, void> {
  const pack = checkedListpack(bytes, Infinity);
  if (pack === null) throw input.damage("a valid listpack to end here");
  for (let at = firstEntry; !isEnd(pack, at); at = nextEntry(pack, at)) yield textAt(pack, at);
}
