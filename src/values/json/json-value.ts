// The JSON document of a key. A large one is always a tree. A small one is packed as its compact text unless it has been used lately, so
// that millions of them are one string each for the garbage collector. Nothing that a client can observe depends on which form it has.

import {
  type Collection,
  more,
  type PartReader,
  type PartSteps,
  type PartWriter,
} from "../../keyspace/collections/collection.ts";
import { formatJson, jsonPieces } from "./format.ts";
import { copyOf, type Json, JsonError, sizeOf, valueBytes } from "./json.ts";
import { parseJson } from "./parse.ts";

/** By `sizeOf`: documents up to this size can be packed, and so many bytes of them stay unpacked. */
export const packedBytesMax = 8 * 1024;
const unpackedBytesMax = 64 * 1024 * 1024;
/** What an unpacked document counts at least: a tree of any size has several objects. */
const unpackedBytesMin = 1024;
/** The value itself and its text's head. */
const documentBytes = 80;

export class JsonValue implements Collection {
  /** The small documents that are unpacked, oldest first, with the bytes that each counts. */
  static readonly #unpacked = new Map<JsonValue, number>();
  static #oldest = JsonValue.#unpacked.entries();
  static #unpackedBytes = 0;

  /** At least one of the two is there. */
  #text: string | null = null;
  #root: Json | undefined;
  #bytes = 0;

  /** `root` belongs to the document from now on. */
  static of(root: Json, bytes: number = sizeOf(root)): JsonValue {
    const value = new JsonValue();
    value.store(root, bytes);
    return value;
  }

  /** Reads what `write` wrote. */
  static *read(first: PartReader): PartSteps<JsonValue> {
    const value = new JsonValue();
    let reader = yield* more(first);
    value.#bytes = reader.integer("size of a JSON document", valueBytes, Number.MAX_SAFE_INTEGER);
    const pieces: string[] = [];
    do {
      reader = yield* more(reader);
      pieces.push(reader.text());
    } while (!value.#isSmall && pieces.at(-1) !== "");
    if (value.#isSmall) value.#text = pieces[0]!;
    else value.#root = parseStored(pieces.join(""), reader);
    return value;
  }

  get type(): "rejson-rl" {
    return "rejson-rl";
  }

  get encoding(): "raw" {
    return "raw";
  }

  /** An upper bound of the count of its values. */
  get size(): number {
    return Math.floor(this.#bytes / valueBytes);
  }

  get isSpent(): boolean {
    return false;
  }

  get dataBytes(): number {
    return documentBytes + this.#bytes;
  }

  /** `sizeOf` the root. O(1). */
  get bytes(): number {
    return this.#bytes;
  }

  /** The tree. Whoever changes it calls `store` before anything else reads the document. */
  get root(): Json {
    if (this.#root !== undefined) return this.#root;
    const root = parseJson(this.#text!);
    this.#root = root;
    this.#keepUnpacked();
    return root;
  }

  /** The tree for one reading, such as by a scan of all documents: a packed document stays packed. */
  get transientRoot(): Json {
    return this.#root === undefined ? parseJson(this.#text!) : this.#root;
  }

  /** The compact text; throws JsonError if it is too long for a reply. */
  get text(): string {
    return this.#text ?? formatJson(this.#root!);
  }

  /** The document is `root` now, whose `sizeOf` is `bytes`. */
  store(root: Json, bytes: number): void {
    this.#text = null;
    this.#root = root;
    this.#bytes = bytes;
    if (this.#isSmall) this.#keepUnpacked();
    else this.#leaveUnpacked();
  }

  copy(): JsonValue {
    const copy = new JsonValue();
    copy.#bytes = this.#bytes;
    if (this.#isSmall) copy.#text = this.text;
    else copy.#root = copyOf(this.#root!);
    return copy;
  }

  /** Its size; then the text of a small document, or that of a large one in pieces, of which the last is empty. */
  *write(writer: PartWriter): Generator<void, void, void> {
    writer.number(this.#bytes);
    if (this.#isSmall) {
      writer.text(this.text);
      return yield;
    }
    for (const piece of jsonPieces(this.#root!)) {
      writer.text(piece);
      yield;
    }
    writer.text("");
  }

  get #isSmall(): boolean {
    return this.#bytes <= packedBytesMax;
  }

  #keepUnpacked(): void {
    const unpacked = JsonValue.#unpacked;
    const bytes = Math.max(this.#bytes, unpackedBytesMin);
    const before = unpacked.get(this) ?? 0;
    if (bytes === before) return;
    JsonValue.#unpackedBytes += bytes - before;
    unpacked.set(this, bytes);
    while (JsonValue.#unpackedBytes > unpackedBytesMax) {
      // One iterator for all time: a new one would pass over the places of all deleted entries again.
      const next = JsonValue.#oldest.next();
      if (next.done === true) JsonValue.#oldest = unpacked.entries();
      else if (next.value[0] !== this) next.value[0].#pack();
    }
  }

  #pack(): void {
    this.#leaveUnpacked();
    // The copy is flat; what the formatter returns is a tree of string pieces.
    this.#text ??= Buffer.from(formatJson(this.#root!), "latin1").toString("latin1");
    this.#root = undefined;
  }

  #leaveUnpacked(): void {
    JsonValue.#unpackedBytes -= JsonValue.#unpacked.get(this) ?? 0;
    JsonValue.#unpacked.delete(this);
  }
}

function parseStored(text: string, reader: PartReader): Json {
  try {
    return parseJson(text);
  } catch (error) {
    throw error instanceof JsonError ? reader.damage("a JSON document that cannot be parsed") : error;
  }
}
