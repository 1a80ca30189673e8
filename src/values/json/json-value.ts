// The JSON document of a key. A large one is always a tree. A small one is packed into one string unless it has been used lately, so that
// millions of them are little work for the garbage collector: as its compact text, or as CBOR if the text is longer than the document
// counts, as with many floats. Nothing that a client can observe depends on which form it has.

import type { Budget } from "../../base/budget.ts";
import { bytesOf, flatCopyOf } from "../../base/byte-strings.ts";
import {
  type Collection,
  more,
  type PartReader,
  type PartSteps,
  type PartWriter,
} from "../collections/collection.ts";
import { announceCopyOf } from "../pages/before-copy.ts";
import { noParts, type SharedPart } from "../pages/forkable.ts";
import { pageGrowth } from "../pages/page.ts";
import { requireUnlessSmall } from "../working-memory.ts";
import { decodeCbor, encodeCbor } from "./cbor.ts";
import { formatJson, formatStored, jsonPieces } from "./format.ts";
import { JsonObject } from "./json-object.ts";
import { copyOf, isContainer, type Json, JsonError } from "./json.ts";
import { parseJson, PieceParser } from "./parse.ts";
import { Size, valueBytes } from "./sizes.ts";

/** By `sizeOf`: documents up to this size can be packed. */
export const packedBytesMax = 8 * 1024;
/** The value itself and its text's head. */
const documentBytes = 80;
/** The copy of an array or object, with its place in the set of copies; and of a member, with the lists that a Map is made from. */
const copyBytes = 128;
const copiedMemberBytes = 128;

const cborBuffer = Buffer.allocUnsafeSlow(2 * packedBytesMax);

/** A large document has no pages. Its forks share the tree, and a side copies an array or object before it first changes it. */
export class JsonValue implements Collection, Packable {
  holders = 0;
  /** At least one of the two is there. */
  #packed: string | null = null;
  #root: Json | undefined;
  #isCbor = false;
  #bytes = 0;
  /** Known while there is a tree. */
  #overheadBytes = 0;
  #unpacked: Unpacked | null = null;
  #isHeld = false;
  /** Counts the documents that may have parts of this tree; null if no other has had any. */
  #sharing: { holders: number } | null = null;
  /** While the tree is shared: the containers that this document has copied since the last fork. */
  #copies: WeakSet<object> | null = null;

  /** `root` belongs to the document from now on. */
  static of(root: Json, size: Size = Size.of(root)): JsonValue {
    const value = new JsonValue();
    value.store(root, size);
    return value;
  }

  /** Reads what `write` wrote. */
  static *read(first: PartReader): PartSteps<JsonValue> {
    const value = new JsonValue();
    let reader = yield* more(first);
    value.#bytes = reader.integer("size of a JSON document", valueBytes, Number.MAX_SAFE_INTEGER);
    reader = yield* more(reader);
    let piece = reader.text();
    if (value.#isSmall && piece.length <= value.#bytes) {
      value.#packed = piece;
      return value;
    }
    const parser = new PieceParser();
    let root: Json;
    try {
      for (parser.add(piece); !value.#isSmall && piece !== ""; parser.add(piece)) {
        reader = yield* more(reader);
        piece = reader.text();
      }
      root = parser.end();
    } catch (error) {
      throw error instanceof JsonError ? reader.damage("a JSON document that cannot be parsed") : error;
    }
    const { size } = parser;
    if (value.#isSmall && size.bytes <= packedBytesMax) value.#packAsCbor(root);
    else value.store(root, new Size(Math.max(value.#bytes, size.bytes), size.overheadBytes));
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

  get overheadBytes(): number {
    return this.#isSmall ? 0 : this.#overheadBytes;
  }

  get pagedBytes(): number {
    return 0;
  }

  get sharedParts(): readonly SharedPart[] {
    return this.#sharing === null ? noParts : [{ free: () => this.#leaveSharing() }];
  }

  /** `sizeOf` the root. O(1). */
  get bytes(): number {
    return this.#bytes;
  }

  /** Another document may have parts of the tree. */
  get isShared(): boolean {
    if (this.#sharing?.holders === 1) this.#leaveSharing();
    return this.#sharing !== null;
  }

  /** The root, to be changed; what is in it needs `owned`. Call `store` before anything else reads the document. */
  get ownRoot(): Json {
    if (this.isShared) this.#root = this.owned(this.#root!);
    return this.root;
  }

  /** `json`, a part of the tree, if it may be changed. Otherwise a copy with the same children, which is to take its place. */
  owned(json: Json): Json {
    if (!isContainer(json) || !this.isShared || this.#copies?.has(json) === true) return json;
    const bytes =
      copyBytes + (Array.isArray(json) ? json.length * valueBytes : json.size * copiedMemberBytes);
    announceCopyOf(bytes);
    if (!this.isShared) return json;
    pageGrowth.copiedBytes += bytes;
    const copy = Array.isArray(json) ? json.slice() : new JsonObject(json.members().slice());
    (this.#copies ??= new WeakSet()).add(copy);
    return copy;
  }

  /** The tree, not to be changed. */
  get root(): Json {
    if (this.#root !== undefined) return this.#root;
    const root = this.transientRoot;
    this.#root = root;
    this.#overheadBytes = Size.of(root).overheadBytes;
    this.#keepUnpacked();
    return root;
  }

  /** A new object with the size of `root`. */
  get rootSize(): Size {
    return this.#root === undefined ? Size.of(this.root) : new Size(this.#bytes, this.#overheadBytes);
  }

  /** The tree for one reading, such as by a scan of all documents: a packed document stays packed. */
  get transientRoot(): Json {
    if (this.#root !== undefined) return this.#root;
    return this.#isCbor ? decodeCbor(bytesOf(this.#packed!)) : parseJson(this.#packed!);
  }

  /** The compact text; throws JsonError if it is too long for a reply. */
  get text(): string {
    return this.#packed === null || this.#isCbor ? formatJson(this.transientRoot) : this.#packed;
  }

  /** As `text`, for a reply; with `isListed` as the only element of an array. Throws BudgetError too. */
  textWithin(budget: Budget, isListed: boolean): string {
    if (this.#isSmall) return isListed ? `[${this.text}]` : this.text;
    return formatStored(isListed ? [this.#root!] : this.#root!, budget);
  }

  /** Keeps `root`, its tree, from being packed until `store` is called. */
  hold(root: Json): void {
    this.#root = root;
    this.#isHeld = true;
  }

  /** The document is `root` now. */
  store(root: Json, size: Size): void {
    this.#isHeld = false;
    this.#packed = null;
    this.#root = root;
    this.#bytes = size.bytes;
    this.#overheadBytes = size.overheadBytes;
    if (!this.#isSmall) return;
    // A small document shares nothing, because it may be packed or dropped without being freed.
    if (this.isShared) this.#root = copyOf(root);
    this.#leaveSharing();
    this.#keepUnpacked();
  }

  /** For the list of unpacked documents. One that is held or has become large stays as it is. */
  pack(): void {
    this.#unpacked = null;
    if (this.#isHeld || !this.#isSmall) return;
    if (this.#packed === null) this.#packTree(this.#root!);
    this.#root = undefined;
  }

  /** For another key. With a fork, later changes of either would copy parts of the tree, and no replica could know that in advance. Throws BudgetError. */
  copy(budget: Budget): JsonValue {
    if (this.#isSmall) return this.fork();
    const size = this.rootSize;
    requireUnlessSmall(budget, size.memoryBytes);
    return JsonValue.of(copyOf(this.#root!), size);
  }

  fork(): JsonValue {
    if (!this.#isSmall) {
      const fork = JsonValue.of(this.#root!, this.rootSize);
      fork.#sharing = this.#sharing ??= { holders: 1 };
      fork.#sharing.holders++;
      this.#copies = null;
      return fork;
    }
    const copy = new JsonValue();
    copy.#bytes = this.#bytes;
    copy.#packed = this.#packed;
    copy.#isCbor = this.#isCbor;
    if (copy.#packed === null) copy.#packTree(this.#root!);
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

  #leaveSharing(): void {
    if (this.#sharing !== null) this.#sharing.holders--;
    this.#sharing = this.#copies = null;
  }

  #keepUnpacked(): void {
    const bytes = this.#bytes + this.#overheadBytes;
    if (this.#unpacked === null) this.#unpacked = addUnpacked(this, bytes);
    else resizeUnpacked(this.#unpacked, bytes);
  }

  #packTree(root: Json): void {
    const text = formatJson(root);
    if (text.length > this.#bytes) return this.#packAsCbor(root);
    this.#packed = flatCopyOf(text);
    this.#isCbor = false;
  }

  #packAsCbor(root: Json): void {
    this.#packed = cborBuffer.latin1Slice(0, encodeCbor(root, cborBuffer, 0));
    this.#isCbor = true;
  }
}

// The small documents that are trees because they were used lately. When they take too much memory together, the oldest are packed. The
// list refers to them weakly, so it does not keep a document whose key is gone.

export interface Packable {
  pack(): void;
}

/** A document's place in the list. */
export interface Unpacked {
  readonly document: WeakRef<Packable>;
  bytes: number;
  newer: Unpacked | null;
}

const totalBytesMax = 32 * 1024 * 1024;
/** A place itself takes memory, and the garbage collector's time. */
const placeBytesMin = 1024;

let oldest: Unpacked | null = null;
let newest: Unpacked | null = null;
let totalBytes = 0;

/** `document.pack` will be called once, during a later call of a function of this file. */
function addUnpacked(document: Packable, bytes: number): Unpacked {
  const place: Unpacked = { document: new WeakRef(document), bytes: 0, newer: null };
  if (newest === null) oldest = place;
  else newest.newer = place;
  newest = place;
  resizeUnpacked(place, bytes);
  return place;
}

/** It may pack any other document that is older. */
function resizeUnpacked(place: Unpacked, bytes: number): void {
  const counted = Math.max(bytes, placeBytesMin);
  totalBytes += counted - place.bytes;
  place.bytes = counted;
  while (totalBytes > totalBytesMax && oldest !== place) packOldest();
}

function packOldest(): void {
  const place = oldest!;
  oldest = place.newer;
  totalBytes -= place.bytes;
  place.document.deref()?.pack();
}
