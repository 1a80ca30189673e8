// The contents of one index as a file. It is a cache of one node: a build that cannot use it indexes all keys again, so there is no migration
// from other versions. Numbers are in the machine's byte order.
//
//   size
//      8  "vlotindx"
//      4  size of the head
//      4  how many numbers follow it
//      …  head: JSON, see `StoredHead`
//      …  doubles: the image's numbers; then for each list of pages their count, and each page's length times 2, plus 1 for doubles
//      4  CRC-32 of all before
//      …  the pages, then the regions (storage/image.ts)
//      4  CRC-32 of all before, without the first checksum

import { vlotCommit, vlotVersion } from "../base/version.ts";
import { IndexContents } from "./index-contents.ts";
import { schemaOf } from "./schema.ts";
import { imageFormat, type Page, record, restore } from "./storage/image.ts";

/** What the contents belong to. */
export interface IndexFileHead {
  /** Names the cluster and the node. */
  readonly owner: string;
  readonly name: string;
  readonly definition: string;
  /** The contents have no key that was changed after this log entry. */
  readonly index: number;
  readonly term: number;
}

interface StoredHead extends IndexFileHead {
  readonly build: string;
  readonly texts: string[];
  readonly numberCount: number;
}

/** The message says what is wrong with the file. */
export class IndexFileError extends Error {}

/** No piece is larger. */
export const pieceBytesMax = 256 * 1024;

const magic = "vlotindx";
const prefixBytes = 16;
/** Another build may split words differently. The runtime does that for some languages. */
const build = `${imageFormat} ${vlotVersion} ${vlotCommit} ${Bun.version} ${process.arch}`;

/**
 * The bytes of the file, in pieces. Each must be copied before other work runs. `contents` are recorded at once; the caller must keep them
 * retained and `isBeingSaved` until the last piece.
 */
export function piecesOf(contents: IndexContents, head: IndexFileHead): Iterator<Uint8Array, void> {
  const { numbers, pageLists, regions, texts } = record(contents, null);
  const stored: StoredHead = { ...head, build, texts, numberCount: numbers.length };
  for (const pages of pageLists) {
    numbers.push(pages.length);
    for (const page of pages) numbers.push(2 * page.length + Number(page instanceof Float64Array));
  }
  const json = Buffer.from(JSON.stringify(stored));
  const prefix = Buffer.alloc(prefixBytes);
  prefix.write(magic, "latin1");
  prefix.writeUInt32LE(json.length, 8);
  prefix.writeUInt32LE(numbers.length, 12);
  function* pieces(): Generator<Uint8Array, void, void> {
    const checksum = new Checksum(true);
    for (const part of [prefix, json, Float64Array.from(numbers)]) yield* checksum.over(() => bytesOf(part));
    yield* checksum.written();
    for (const pages of pageLists) for (const page of pages) yield* checksum.over(() => bytesOf(page));
    for (const region of regions) yield* checksum.over(region);
    yield* checksum.written();
  }
  return pieces();
}

/**
 * Reads a file of `sizeBytes`: the caller fills each piece with the file's next bytes. `accept` gets the header before any large allocation.
 * Throws IndexFileError, and what `accept` throws.
 */
export function* piecesToFill(
  sizeBytes: number,
  accept: (head: IndexFileHead) => void,
): Generator<Uint8Array, IndexContents, void> {
  const checksum = new Checksum(false);
  const prefix = Buffer.alloc(prefixBytes);
  yield* checksum.over(() => prefix);
  const [headBytes, count] = [prefix.readUInt32LE(8), prefix.readUInt32LE(12)];
  if (prefix.latin1Slice(0, 8) !== magic || headBytes + 8 * count > Math.min(sizeBytes, 2 ** 30))
    throw corrupt();
  const [json, numbers] = [Buffer.alloc(headBytes), new Float64Array(count)];
  for (const part of [json, numbers]) yield* checksum.over(() => bytesOf(part));
  yield* checksum.compared();
  const head = JSON.parse(json.toString()) as StoredHead;
  const schema = head.build === build ? schemaOf(head.definition) : null;
  if (schema === null) throw new IndexFileError("it was written by another version");
  accept(head);
  const pageLists: Page[][] = [];
  for (let at = head.numberCount; at < count;) {
    const pages: Page[] = [];
    for (let left = numbers[at++]!; left > 0; left--) {
      const form = numbers[at++]!;
      const page = form % 2 === 1 ? new Float64Array((form - 1) / 2) : new Int32Array(form / 2);
      yield* checksum.over(() => bytesOf(page));
      pages.push(page);
    }
    pageLists.push(pages);
  }
  const contents = new IndexContents(schema);
  const data = {
    numbers: Array.from(numbers.subarray(0, head.numberCount)),
    texts: head.texts,
    pageLists,
    parts: null,
  };
  for (const region of restore(contents, data)) yield* checksum.over(region);
  yield* checksum.compared();
  return contents;
}

/** For a file that ends too early, or has a wrong checksum. */
export function corrupt(): IndexFileError {
  return new IndexFileError("it is corrupt");
}

class Checksum {
  #value = 0;
  readonly #isWriting: boolean;

  constructor(isWriting: boolean) {
    this.#isWriting = isWriting;
  }

  /** Yields the bytes in pieces. A piece that is written may change during the next pause, and one that is read is empty before it. */
  *over(view: () => Uint8Array): Generator<Uint8Array, void, void> {
    const { length } = view();
    for (let from = 0; from < length; from += pieceBytesMax) {
      const piece = view().subarray(from, Math.min(length, from + pieceBytesMax));
      if (this.#isWriting) this.#value = Bun.hash.crc32(piece, this.#value);
      yield piece;
      if (!this.#isWriting) this.#value = Bun.hash.crc32(piece, this.#value);
    }
  }

  *written(): Generator<Uint8Array, void, void> {
    yield bytesOf(Uint32Array.of(this.#value));
  }

  *compared(): Generator<Uint8Array, void, void> {
    const stored = new Uint32Array(1);
    yield bytesOf(stored);
    if (stored[0] !== this.#value) throw corrupt();
  }
}

function bytesOf({ buffer, byteLength, byteOffset }: ArrayBufferView): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength);
}
