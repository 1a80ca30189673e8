// A stream: entries in the order of their IDs, in nodes of up to a hundred, and the consumer groups that read them. Its key
// remains when it is empty.

import { assert } from "../../base/assert.ts";
import type { ByteString } from "../../base/byte-range.ts";
import { addToUint64, type Uint64 } from "../../base/numbers/uint64.ts";
import type { Collection, PartWriter } from "../collections/collection.ts";
import { streamBytes } from "../collections/data-size.ts";
import {
  anyCommand,
  type PageRequest,
  type SharedPart,
  type TableReader,
  type TableWriter,
} from "../pages/forkable.ts";
import { StreamGroups } from "./stream-groups.ts";
import { StreamNodes } from "./stream-nodes.ts";
import { readId, writeGroup, writeId, writeIdempotency, writeUint64 } from "./stream-parts.ts";
import { compareIds, idAfter, maxStreamId, minStreamId, type StreamId } from "./stream-id.ts";
import type { StreamIdempotency } from "./stream-idempotency.ts";
import { type EntryPlace, StreamNode } from "./stream-node.ts";
import { type ReferencePolicy, ReferenceWalk, type StreamRemovals } from "./stream-references.ts";
import { defaultStreamSettings, type StreamSettings } from "./stream-settings.ts";
import type { Visits } from "../collections/visits.ts";

/** As in Redis. A node, which may be one entry, is a single text in snapshots. */
export const entryBytesMax = 0x4000_0000;

/** What it takes to add or remove a node, and for each element of a node that is closed or rewritten; see visits.ts. */
const visitsPerCountedNode = 400;
const visitsPerClosedElement = 7;
const visitsPerCopiedElement = 20;

export interface StreamEntry extends StreamId {
  /** Each followed by its value. */
  readonly fields: readonly string[];
}

/** What to remove from the beginning of a stream. */
export interface StreamTrim {
  /** How many entries to leave, or the first ID that may stay. */
  readonly threshold: number | bigint | StreamId;
  /** Only whole nodes are removed. */
  readonly isApproximate: boolean;
  /** The most entries to remove; 0 = any number. */
  readonly limit: number | bigint;
  /** `keepref` when left out. With the others, `isApproximate` only brings the limit. */
  readonly policy?: ReferencePolicy;
}

/** A key's value of type stream. */
export class StreamValue implements Collection {
  readonly type = "stream";
  readonly encoding = "stream";
  /** Every new entry must have a higher ID. */
  lastId = minStreamId;
  /** The highest ID that XDEL has deleted; 0-0 when it has deleted none. */
  maxDeletedId = minStreamId;
  /** How many entries were ever added, or what XSETID has put in its place. */
  entriesAdded: Uint64 = 0;
  /** Null until idempotent adding is used or configured. */
  idempotency: StreamIdempotency | null = null;
  holders = 0;
  readonly groups: StreamGroups;
  readonly #nodes: StreamNodes;
  #size = 0;
  #firstId = minStreamId;
  readonly #visits: Visits = { count: 0 };

  constructor(nodes: StreamNodes = new StreamNodes(), groups: StreamGroups = new StreamGroups()) {
    this.#nodes = nodes;
    this.groups = groups;
  }

  /** Reads what `writeTables` wrote: the entries. */
  static readTables(reader: TableReader): StreamValue {
    const stream = new StreamValue(StreamNodes.read(reader));
    stream.#firstId = readId(reader);
    stream.#size = reader.double("size");
    return stream;
  }

  get size(): number {
    return this.#size;
  }

  get isSpent(): boolean {
    return false;
  }

  get dataBytes(): number {
    return streamBytes + this.#nodes.dataBytes + this.groups.bytes + (this.idempotency?.dataBytes ?? 0);
  }

  /** The part of `dataBytes` that trimming can free. */
  get entryBytes(): number {
    return this.#nodes.dataBytes;
  }

  get pagedBytes(): number {
    return this.#nodes.dataBytes;
  }

  get sharedParts(): readonly SharedPart[] {
    return this.idempotency === null
      ? [this.#nodes, this.groups]
      : [this.#nodes, this.groups, this.idempotency];
  }

  /** See visits.ts. */
  get visits(): number {
    return this.#visits.count;
  }

  /** Counts work on its groups or idempotency records as visits. */
  addVisits(count: number): void {
    this.#visits.count += count;
  }

  /** Whether it has state that builds below feature level 10 do not know. O(groups). */
  get isExtended(): boolean {
    return this.idempotency !== null || this.groups.from().some((group) => group.isExtended);
  }

  /** Whether a group has pending entries without a consumer. O(groups). */
  get hasReleasedEntries(): boolean {
    return this.groups.from().some((group) => group.releasedCount > 0);
  }

  /** Of the first entry; 0-0 when there is none. */
  get firstId(): StreamId {
    return this.#firstId;
  }

  get nodeCount(): number {
    return this.#nodes.all.size;
  }

  /** How many nodes Redis' radix tree would have. */
  get radixTreeSize(): number {
    return this.#nodes.radixTreeSize;
  }

  /** From the first to the last; the stream must not change meanwhile. */
  nodes(): Generator<StreamNode, void, void> {
    return this.#nodes.all.from();
  }

  /**
   * Adds an entry, whose ID is above `lastId`. Its fields, each followed by its value, are `texts` from the index `from` on, and have
   * at most {@link entryBytesMax}. O(1).
   */
  append(
    id: StreamId,
    texts: readonly ByteString[],
    from = 0,
    settings: StreamSettings = defaultStreamSettings,
  ): void {
    assert(compareIds(id, this.lastId) > 0, "a higher ID than all before");
    let node = this.#nodes.all.last;
    if (node === undefined || !node.hasRoom(textBytesOf(texts, from), settings)) {
      node?.close();
      // For `highestId`, which has to walk the node if it becomes the last one again.
      this.#visits.count += visitsPerClosedElement * (node?.elementCount ?? 0);
      node = StreamNode.for(id, texts, from, node);
      this.#insertNode(node);
    } else node = this.#nodes.ownLast();
    const oldBytes = node.dataBytes;
    node.append(id, texts, from);
    this.#nodes.dataBytes += node.dataBytes - oldBytes;
    this.#size += 1;
    if (this.#size === 1) this.#firstId = id;
    this.lastId = id;
    this.entriesAdded = addToUint64(this.entriesAdded, 1);
  }

  /**
   * To be called before an entry with `id` is appended. XSETID may have set the last ID below deleted entries that are still in
   * the last nodes; they are removed, because searches rely on ascending IDs.
   */
  dropDeletedFrom(id: StreamId): void {
    for (let node = this.#nodes.all.last; node !== undefined; node = this.#nodes.all.last) {
      if (compareIds(node.highestId, id) < 0) return;
      this.#visits.count += visitsPerCopiedElement * node.elementCount;
      const rest = this.#nodes.all.find(node)!.withoutDeleted();
      this.#removeNode(node);
      if (rest !== null) return this.#insertNode(rest);
    }
  }

  /** Adds a node with its entries at the end. No other node may have a higher ID. The counters are left to the caller. */
  appendNode(node: StreamNode): void {
    this.#insertNode(node, true);
    this.#size += node.size;
    if (node.size > 0 && this.#size === node.size) this.#findFirst();
  }

  /** The entries in `[from, to]`, in order. The stream must not change meanwhile. O(log n) to begin. */
  *entries(from = minStreamId, to = maxStreamId): Generator<StreamEntry, void, void> {
    // A client that polls usually finds nothing new, and would otherwise scan the whole last node.
    if (compareIds(from, this.lastId) > 0) return;
    const first = this.#nodes.nodeFor(from);
    for (const node of this.#nodes.all.from(first)) {
      if (node !== first) this.#nodes.readAhead(node);
      for (const entry of node.entries(this.#visits)) {
        if (entry.isDeleted || compareIds(entry, from) < 0) continue;
        if (compareIds(entry, to) > 0) return;
        yield { ms: entry.ms, seq: entry.seq, fields: node.fieldsOf(entry) };
      }
    }
  }

  /** The same from the last on. */
  *entriesBackwards(from = minStreamId, to = maxStreamId): Generator<StreamEntry, void, void> {
    for (let node = this.#nodes.nodeFor(to); node !== undefined; node = this.#nodes.all.before(node)) {
      for (const entry of node.entriesBackwards(this.#visits)) {
        if (entry.isDeleted || compareIds(entry, to) > 0) continue;
        if (compareIds(entry, from) < 0) return;
        yield { ms: entry.ms, seq: entry.seq, fields: node.fieldsOf(entry) };
      }
    }
  }

  find(id: StreamId): StreamEntry | undefined {
    const node = this.#nodes.nodeFor(id);
    const place = node && placeOf(node, id, this.#visits);
    if (node === undefined || place === undefined) return undefined;
    return { ms: place.ms, seq: place.seq, fields: node.fieldsOf(place) };
  }

  has(id: StreamId): boolean {
    const node = this.#nodes.nodeFor(id);
    return node !== undefined && placeOf(node, id, this.#visits) !== undefined;
  }

  /** False when there is no such entry. */
  delete(id: StreamId): boolean {
    const node = this.#nodes.nodeFor(id);
    const place = node && placeOf(node, id, this.#visits);
    if (node === undefined || place === undefined) return false;
    if (node.size === 1) this.#removeNode(node);
    else this.#deleteFrom(node, [place]);
    this.#size -= 1;
    if (compareIds(id, this.maxDeletedId) > 0) this.maxDeletedId = { ms: id.ms, seq: id.seq };
    if (compareIds(id, this.#firstId) === 0) this.#findFirst();
    return true;
  }

  /** How many entries were removed. With a policy other than `keepref`, they are recorded in `removals`. */
  trim(trim: StreamTrim, removals: StreamRemovals | null = null): number {
    const { threshold, isApproximate, limit, policy = "keepref" } = trim;
    if (policy !== "keepref") return this.#trimEach(trim, policy, removals);
    const { nodeCount, size: sizeBefore } = this;
    const isByLength = typeof threshold !== "object";
    for (let node = this.#nodes.all.first; node !== undefined; node = this.#nodes.all.first) {
      if (isByLength && this.#size <= threshold) break;
      if (limit !== 0 && sizeBefore - this.#size + node.size > limit) break;
      const goesWhole = isByLength
        ? this.#size - node.size >= threshold
        : compareIds(lastPlaceOf(node, this.#visits), threshold) < 0;
      if (!goesWhole) {
        if (!isApproximate) this.#trimWithin(node, threshold);
        break;
      }
      this.#size -= node.size;
      this.#removeNode(node);
    }
    if (this.#size < sizeBefore) this.#findFirst();
    if (this.nodeCount < nodeCount) this.#nodes.readAhead(minStreamId);
    return sizeBefore - this.#size;
  }

  /** The last node, those of IDs, and the two from which a group reads on. */
  prefetch(name: string, text: string, request: PageRequest): void {
    const nodes = this.#nodes;
    const id = name === "group" ? this.groups.find({ name: text })?.lastId : idOfArgument(name, text);
    const node = name === anyCommand ? nodes.all.last : id && nodes.nodeFor(id);
    if (node !== undefined) request(node.page);
    const after = name === "group" ? idAfter(id ?? maxStreamId) : null;
    const next = after === null ? undefined : nodes.all.atOrAfter(after);
    if (next !== undefined) request(next.page);
  }

  fork(): StreamValue {
    const fork = new StreamValue(this.#nodes.fork(), this.groups.fork());
    fork.#size = this.#size;
    fork.#firstId = this.#firstId;
    fork.lastId = this.lastId;
    fork.maxDeletedId = this.maxDeletedId;
    fork.entriesAdded = this.entriesAdded;
    fork.idempotency = this.idempotency?.fork() ?? null;
    return fork;
  }

  /** In the order that `StreamBuilder` asks for. */
  *write(writer: PartWriter): Generator<void, void, void> {
    writer.number(this.nodeCount);
    for (const node of this.nodes()) {
      yield;
      writeId(writer, node);
      writer.bulkSlice(node.page.read(), 0, node.page.length);
    }
    yield;
    writer.number(this.#size);
    yield* this.#writeRest(writer, this.isExtended);
  }

  writeTables(writer: TableWriter): void {
    this.#nodes.write(writer);
    writeId(writer, this.#firstId);
    writer.number(this.#size);
  }

  writeUnpaged(writer: PartWriter): Generator<void, void, void> {
    return this.#writeRest(writer, true);
  }

  *#writeRest(writer: PartWriter, isExtended: boolean): Generator<void, void, void> {
    writeId(writer, this.lastId);
    writeId(writer, this.maxDeletedId);
    writeUint64(writer, this.entriesAdded);
    writer.number(this.groups.size);
    for (const group of this.groups.from()) {
      yield;
      yield* writeGroup(writer, group, isExtended);
    }
    if (isExtended) yield* writeIdempotency(writer, this.idempotency);
  }

  #insertNode(node: StreamNode, isLast = false): void {
    this.#visits.count += visitsPerCountedNode;
    this.#nodes.add(node, isLast);
  }

  #removeNode(id: StreamId): void {
    this.#visits.count += visitsPerCountedNode;
    this.#nodes.delete(id);
  }

  /** Returns the node as it is afterwards. */
  #deleteFrom(shared: StreamNode, entries: readonly EntryPlace[]): StreamNode {
    const node = this.#nodes.own(shared);
    const oldBytes = node.dataBytes;
    node.delete(entries);
    this.#nodes.dataBytes += node.dataBytes - oldBytes;
    return node;
  }

  /** Deletes from the beginning of a node what is not to stay, and what `references` do not keep. Returns the node as it is afterwards. */
  #trimWithin(node: StreamNode, threshold: StreamTrim["threshold"], references?: ReferenceWalk): StreamNode {
    const deleted: EntryPlace[] = [];
    for (const entry of node.entries(this.#visits)) {
      const stays =
        typeof threshold === "object"
          ? compareIds(entry, threshold) >= 0
          : this.#size - deleted.length <= threshold;
      if (stays) break;
      if (!entry.isDeleted && references?.release(entry) !== false) deleted.push(entry);
    }
    this.#size -= deleted.length;
    return this.#deleteFrom(node, deleted);
  }

  /** Trims entry by entry, as the references of groups allow. */
  #trimEach(
    { threshold, limit }: StreamTrim,
    policy: Exclude<ReferencePolicy, "keepref">,
    removals: StreamRemovals | null,
  ): number {
    const sizeBefore = this.#size;
    const isByLength = typeof threshold !== "object";
    if (isByLength && this.#size <= threshold) return 0;
    const references = new ReferenceWalk(this.groups.from(), policy, this.#firstId, this.#visits);
    references.removals = removals;
    const emptied: StreamNode[] = [];
    for (const node of this.#nodes.all.from()) {
      if ((isByLength && this.#size <= threshold) || references.keepsAllFrom(node)) break;
      if (limit !== 0 && sizeBefore - this.#size + node.size > limit) break;
      const mayGoWhole = isByLength
        ? this.#size - node.size >= threshold
        : compareIds(lastPlaceOf(node, this.#visits), threshold) < 0;
      const { size } = this.#trimWithin(node, threshold, references);
      if (!mayGoWhole) break;
      if (size === 0) emptied.push(node);
    }
    for (const node of emptied) this.#removeNode(node);
    if (this.#size < sizeBefore) this.#findFirst();
    return sizeBefore - this.#size;
  }

  #findFirst(): void {
    this.#firstId = minStreamId;
    for (const node of this.#nodes.all.from()) {
      for (const { ms, seq, isDeleted } of node.entries(this.#visits)) {
        if (isDeleted) continue;
        this.#firstId = { ms, seq };
        return;
      }
    }
  }
}

/** The length of the texts from the index `from` on. */
export function textBytesOf(texts: readonly ByteString[], from: number): number {
  let total = 0;
  for (let index = from; index < texts.length; index++) total += texts[index]!.length;
  return total;
}

function placeOf(node: StreamNode, id: StreamId, visits: Visits): EntryPlace | undefined {
  const entry = node.firstFrom(id, visits);
  return entry === undefined || entry.isDeleted || compareIds(entry, id) > 0 ? undefined : entry;
}

/** The last entry of a node, be it deleted or not. */
function lastPlaceOf(node: StreamNode, visits: Visits): StreamId {
  for (const entry of node.entriesBackwards(visits)) return entry;
  return node;
}

/** About the ID that an argument of a command stands for, if it is one; only for prefetching. */
function idOfArgument(name: string, text: string): StreamId | undefined {
  if (name !== "id" && name !== "start" && name !== "end") return undefined;
  if (text === "-") return minStreamId;
  const [ms = NaN, seq = 0] = text.replace("(", "").split("-", 2).map(Number);
  return ms >= 0 && seq >= 0 ? { ms, seq } : undefined;
}
