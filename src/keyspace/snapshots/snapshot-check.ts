// Decodes a snapshot without keeping it: its checksums do not show a value that no version can load. Decoding builds the value, which may be
// larger than the memory. So the reader of a type gets only the beginning of a large value, and the rest is checked against the type's layout.

import type { PartSteps } from "../../values/collections/collection.ts";
import { RawValue } from "../../values/collections/raw-value.ts";
import { type Forkable, freeValue } from "../../values/pages/forkable.ts";
import { collectionReaders } from "../../values/table.ts";
import { stateParts } from "./part-table.ts";
import { ChunkReader, LongTexts } from "./snapshot-chunk.ts";
import { collectionLayouts, keyLoader } from "./snapshot-loader.ts";

/** About the memory of a decoded number or text, beside the bytes of the text. */
const itemBytes = 16;

/** For one pass over one snapshot. */
export class SnapshotCheck {
  readonly #loader = keyLoader(() => undefined, stateParts);
  readonly #valueBytesMax: number;
  #isOver = false;

  /** Decodes up to about `valueBytesMax` of each value. */
  constructor(valueBytesMax: number) {
    this.#valueBytesMax = valueBytesMax;
    this.#loader.longTexts.bytesMax = valueBytesMax;
    this.#loader.readValue = (form, reader) => this.#check(form, reader);
  }

  /** Throws a SnapshotFormatError. */
  add(chunk: Uint8Array): void {
    const { omittedCount, takenOmittedCount } = this.#loader.longTexts;
    // The state that follows the keys cannot be read without all of its texts.
    if (omittedCount > takenOmittedCount)
      this.#isOver ||= !["keys", "text"].includes(new ChunkReader(chunk, new LongTexts()).kind);
    if (!this.#isOver) this.#loader.load(chunk);
  }

  /** The layout collects the value's items from each chunk, and the reader takes them from there. */
  *#check(form: number, first: ChunkReader): PartSteps<null> {
    const { longTexts } = this.#loader;
    const { takenOmittedCount } = longTexts;
    const raw = new RawValue(first);
    const layout = collectionLayouts[form]!(raw);
    let reading: PartSteps<Forkable> | null = collectionReaders[form]!(raw);
    let value: Forkable | undefined;
    let bytes = 0;
    for (let step = layout.next(); ; step = layout.next(yield undefined)) {
      const isDone = step.done === true;
      for (const item of raw.unread) bytes += itemBytes + (typeof item === "string" ? item.length : 0);
      if (bytes > this.#valueBytesMax || longTexts.takenOmittedCount > takenOmittedCount) reading = null;
      value = reading?.next(raw).value ?? value;
      raw.forget();
      if (value !== undefined && (isDone || reading === null)) freeValue(value);
      if (isDone) return null;
      if (reading === null) value = undefined;
    }
  }
}
