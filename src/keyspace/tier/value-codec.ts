// A value as bytes for the tier. A string is its own bytes. A collection is what it writes into a snapshot, item by item, with the places
// where it pauses: so a snapshot can repeat the items without building the collection. The tables of a large value are such items too.
//
//   item   0 pause   1 integer: 4   2 double: 8   3 length: 1, text   4 length: 4, text   5 page: number 4, length 4, count 4, form 1
//
// Checkpoints keep these bytes, and those of pages. So a change of them, or of any `writeTables` or `writeUnpaged`, is a change of a file format.

import { assert } from "../../base/assert.ts";
import { completed, type Sliced } from "../../base/slices.ts";
import {
  type Collection,
  type PartSteps,
  type PartWriter,
  skipsPerPause,
} from "../../values/collections/collection.ts";
import type { TextOutput } from "../../values/collections/listpack-entry.ts";
import {
  attachValue,
  type Forkable,
  freeValue,
  type TableReader,
  type TableWriter,
} from "../../values/pages/forkable.ts";
import { Page, type PageData, type PageForm, type Pager } from "../../values/pages/page.ts";
import { collectionReaders, typeOfForm, valueTypes } from "../../values/table.ts";
import type { Value } from "../../values/value.ts";

/** What tables say of a page. */
export type StoredPage = Pick<Page, "count" | "form" | "length" | "stored">;

const pause = 0;
const integer = 1;
const double = 2;
const shortText = 3;
const longText = 4;
const pageItem = 5;
const pageItemBytes = 13;
const bytesPerStep = 64 * 1024;
const pageForms: readonly PageForm[] = ["bytes", "integers", "text"];

/** Encodes one value after the other. Each result is valid until the next. */
export class ValueEncoder implements TableWriter {
  #storePage: ((page: Page) => number) | null = null;
  #bytes = Buffer.alloc(0);
  #length = 0;
  /** As `ChunkWriter.skipCount`. */
  #skipCount: number | null = null;
  readonly #plain: TextOutput = {
    bulk: (text) => this.#putText(text),
    bulkSlice: (bytes, from, to) => this.#putBytes(bytes, from, to),
  };

  encodeString(write: (output: TextOutput) => void): Buffer {
    this.#length = 0;
    write(this.#plain);
    return this.#bytes.subarray(0, this.#length);
  }

  encodeCollection(value: Collection): Buffer {
    this.#length = 0;
    this.#skipCount = null;
    for (const _ of value.write(this)) this.#putTag(pause, 0);
    return this.#bytes.subarray(0, this.#length);
  }

  /** The items of `encodeCollection` in pieces that end at pauses, of which each is valid until the next. The encoder has no other use meanwhile. */
  *collectionPieces(value: Collection): Generator<Buffer, void, void> {
    this.#length = 0;
    this.#skipCount = null;
    for (const _ of value.write(this)) {
      if (this.#length < bytesPerStep) continue;
      yield this.#bytes.subarray(0, this.#length);
      this.#length = 0;
    }
    if (this.#length > 0) yield this.#bytes.subarray(0, this.#length);
  }

  /** The CRC-32 of what `encodeCollection` returns, in constant memory and with pauses. The encoder has no other use meanwhile. */
  *checksumOf(value: Collection): Generator<void, number, void> {
    let checksum = 0;
    this.#length = this.#skipCount = 0;
    for (const _ of value.write(this)) {
      if (this.#skipCount === skipsPerPause) {
        this.#skipCount = 0;
        yield;
        continue;
      }
      this.#putTag(pause, 0);
      if (this.#length < bytesPerStep) continue;
      checksum = Bun.hash.crc32(this.#bytes.subarray(0, this.#length), checksum);
      this.#length = 0;
      yield;
    }
    return Bun.hash.crc32(this.#bytes.subarray(0, this.#length), checksum);
  }

  /** `storePage` returns the number of a page in the store. */
  encodeTables(value: Forkable, storePage: (page: Page) => number): Buffer {
    this.#putTables(value, storePage);
    for (const _ of value.writeUnpaged?.(this) ?? []);
    return this.#bytes.subarray(0, this.#length);
  }

  /** What `encodeTables` returns, in pieces, of which each is valid until the next. The encoder has no other use meanwhile. */
  *tablePieces(value: Forkable, storePage: (page: Page) => number): Generator<Buffer, void, void> {
    this.#putTables(value, storePage);
    for (const _ of value.writeUnpaged?.(this) ?? []) {
      if (this.#length < bytesPerStep) continue;
      yield this.#bytes.subarray(0, this.#length);
      this.#length = 0;
    }
    yield this.#bytes.subarray(0, this.#length);
  }

  #putTables(value: Forkable, storePage: (page: Page) => number): void {
    this.#length = 0;
    this.#storePage = storePage;
    value.writeTables!(this);
    this.#storePage = null;
  }

  skip(): boolean {
    return this.#skipCount !== null && ++this.#skipCount === skipsPerPause;
  }

  page(page: Page): void {
    const at = this.#putTag(pageItem, pageItemBytes);
    this.#bytes.writeUInt32LE(this.#storePage!(page), at);
    this.#bytes.writeUInt32LE(page.length, at + 4);
    this.#bytes.writeUInt32LE(page.count, at + 8);
    this.#bytes[at + 12] = pageForms.indexOf(page.form);
  }

  number(value: number): void {
    const isInteger = Object.is(value | 0, value);
    const at = isInteger ? this.#putTag(integer, 4) : this.#putTag(double, 8);
    if (isInteger) this.#bytes.writeInt32LE(value, at);
    else this.#bytes.writeDoubleLE(value, at);
  }

  text(text: string): void {
    this.#putLength(text.length);
    this.#putText(text);
  }

  bulk(text: string): void {
    this.text(text);
  }

  bulkSlice(bytes: Buffer, from: number, to: number): void {
    this.#putLength(to - from);
    this.#putBytes(bytes, from, to);
  }

  #putLength(length: number): void {
    const at = length <= 0xff ? this.#putTag(shortText, 1) : this.#putTag(longText, 4);
    if (length <= 0xff) this.#bytes[at] = length;
    else this.#bytes.writeUInt32LE(length, at);
  }

  /** Returns the offset of the `length` bytes after it. */
  #putTag(tag: number, length: number): number {
    const at = this.#reserve(1 + length);
    this.#bytes[at] = tag;
    return at + 1;
  }

  #putText(text: string): void {
    const at = this.#reserve(text.length);
    this.#bytes.latin1Write(text, at, text.length);
  }

  #putBytes(bytes: Buffer, from: number, to: number): void {
    const at = this.#reserve(to - from);
    bytes.copy(this.#bytes, at, from, to);
  }

  #reserve(length: number): number {
    const at = this.#length;
    this.#length += length;
    if (this.#length <= this.#bytes.length) return at;
    const larger = Buffer.allocUnsafeSlow(2 * this.#length);
    this.#bytes.copy(larger, 0, 0, at);
    this.#bytes = larger;
    return at;
  }
}

/** Keeps nothing of `bytes`. */
export function decodeCollection(form: number, bytes: Buffer): Collection {
  const step = collectionReaders[form]!(new ItemReader(bytes)).next();
  assert(step.done === true, "a whole value in the tier");
  return step.value;
}

/** The same for the result of `ValueEncoder.collectionPieces`. */
export function decodePieces(form: number, pieces: Iterable<Buffer>): Collection {
  let steps: PartSteps<Collection> | null = null;
  for (const piece of pieces) {
    const reader = new ItemReader(piece).until(piece.length);
    const step = (steps ??= collectionReaders[form]!(reader)).next(reader);
    if (step.done === true) return step.value;
  }
  assert(false, "the pieces of a whole value");
}

/** `pageFor` makes each page of the value. */
export function decodeTables(form: number, bytes: Buffer, pageFor: (page: StoredPage) => Page): Value {
  return completed(decodingTables(form, bytes, pageFor));
}

/** Frees the value if it is ended early. */
function* decodingTables(
  form: number,
  bytes: Buffer,
  pageFor: (page: StoredPage) => Page,
): Sliced<Value & Forkable> {
  const { snapshot } = valueTypes[typeOfForm(form)];
  const reader = new ItemReader(bytes, pageFor);
  const value = snapshot.readTables!(reader) as Value & Forkable;
  const steps = snapshot.readUnpaged?.(reader, value);
  let isComplete = false;
  try {
    while (steps?.next(reader.until(reader.at + bytesPerStep)).done === false) yield;
    isComplete = true;
    return value;
  } finally {
    if (!isComplete) freeValue(value);
  }
}

/** As `decodeTables`, with pages that are cold and belong to `pager`. */
export function decodeColdTables(form: number, bytes: Buffer, pager: Pager): Value & Forkable {
  return completed(decodingColdTables(form, bytes, pager));
}

/** As `decodeColdTables`, with pauses. */
export function* decodingColdTables(form: number, bytes: Buffer, pager: Pager): Sliced<Value & Forkable> {
  const value = yield* decodingTables(form, bytes, ({ count, form: pageForm, length, stored }) => {
    const page = new Page(null, pageForm, length, count);
    page.stored = stored;
    return page.attach(pager);
  });
  attachValue(value, pager);
  return value;
}

/** The numbers of the pages that tables name. */
export function storedPagesIn(bytes: Buffer): number[] {
  const numbers: number[] = [];
  for (const reader = new ItemReader(bytes); reader.at < bytes.length;) {
    const tag = bytes[reader.at];
    if (tag === pageItem) numbers.push(reader.storedPage().stored);
    else if (tag === integer || tag === double) reader.double();
    else reader.passText();
  }
  return numbers;
}

/** As `Collection.write` of the encoded value. */
export function* repeatItems(bytes: Buffer, writer: PartWriter): Generator<void, void, void> {
  const reader = new ItemReader(bytes);
  while (reader.at < bytes.length) {
    const tag = bytes[reader.at];
    if (tag === pause) yield void reader.at++;
    else if (tag === integer || tag === double) writer.number(reader.double());
    else writer.bulkSlice(bytes, reader.passText(), reader.at);
  }
}

/** The bytes have passed their checksum, so nothing is checked here. */
class ItemReader implements TableReader {
  at = 0;
  #pauseAt = Infinity;
  readonly #bytes: Buffer;
  readonly #pageFor: ((page: StoredPage) => Page) | undefined;

  constructor(bytes: Buffer, pageFor?: (page: StoredPage) => Page) {
    this.#bytes = bytes;
    this.#pageFor = pageFor;
  }

  /** All of a value is here, so its reader pauses only where `until` says. */
  get isAtEnd(): boolean {
    return this.at >= this.#pauseAt;
  }

  until(offset: number): this {
    this.#pauseAt = offset;
    return this;
  }

  page<Data extends PageData>(): Page<Data> {
    return this.#pageFor!(this.storedPage()) as Page<Data>;
  }

  storedPage(): StoredPage {
    const bytes = this.#bytes;
    const at = this.at + 1;
    this.at = at + pageItemBytes;
    return {
      stored: bytes.readUInt32LE(at),
      length: bytes.readUInt32LE(at + 4),
      count: bytes.readUInt32LE(at + 8),
      form: pageForms[bytes[at + 12]!]!,
    };
  }

  integer(): number {
    return this.double();
  }

  double(): number {
    const isInteger = this.#nextTag() === integer;
    const { at } = this;
    this.at += isInteger ? 4 : 8;
    return isInteger ? this.#bytes.readInt32LE(at) : this.#bytes.readDoubleLE(at);
  }

  text(): string {
    return this.#bytes.latin1Slice(this.passText(), this.at);
  }

  /** Moves behind a text, and returns where that begins. */
  passText(): number {
    const isShort = this.#nextTag() === shortText;
    const from = this.at + (isShort ? 1 : 4);
    this.at = from + (isShort ? this.#bytes[this.at]! : this.#bytes.readUInt32LE(this.at));
    return from;
  }

  damage(finding: string): Error {
    return new Error(`a value in the tier cannot be decoded: ${finding}`);
  }

  #nextTag(): number {
    while (this.#bytes[this.at] === pause) this.at++;
    return this.#bytes[this.at++]!;
  }
}
