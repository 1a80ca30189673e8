// Copies of the text or the packed collection in a record.

import { classOfForm, type Packable } from "../../values/collections/packed-collection.ts";
import { type Blocks, placeBits, placeMask } from "./blocks.ts";
import { headBytes, nameLengthOf, textShift } from "./record-layout.ts";

/** For a record with a text. */
export function textIn(blocks: Blocks, record: number): string {
  const head = blocks.wordOf(record, 1);
  const from = ((record & placeMask) << 4) + headBytes + nameLengthOf(head);
  return blocks.bytes[record >>> placeBits]!.latin1Slice(from, from + (head >>> textShift));
}

/** The packed collection as an object of its own. */
export function copyOfPacked(blocks: Blocks, record: number, form: number): Packable {
  const bytes = Buffer.allocUnsafeSlow(blocks.wordOf(record, 1) >>> textShift);
  const value = new (classOfForm(form))();
  value.load(bytes, copyPackedBytes(blocks, record, bytes), form);
  return value;
}

/** Returns their count. */
export function copyPackedBytes(blocks: Blocks, record: number, target: Buffer): number {
  const head = blocks.wordOf(record, 1);
  const from = ((record & placeMask) << 4) + headBytes + nameLengthOf(head);
  return blocks.bytes[record >>> placeBits]!.copy(target, 0, from, from + (head >>> textShift));
}
