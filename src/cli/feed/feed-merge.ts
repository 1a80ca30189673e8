// Merges the streams of a change feed so that the entries of each key are in order.
//
// Later changes of a key have higher IDs, in whichever stream they are. So it is enough to merge by ID, provided that no earlier entry is
// unknown. An entry is therefore handed out only if one listing has shown it, and a later, complete listing has shown how far all other
// streams reach: every entry that precedes it was appended before that later listing began.

import { droppedEvent } from "../../keyspace/feeds/feed.ts";
import type { FeedSource, ListedStream, Listing, SourceEntry } from "./feed-source.ts";

/** The last entry of one stream that was handed out. */
export interface StreamPosition {
  readonly id: string;
  readonly seq: number;
}

export type FeedItem =
  | { readonly kind: "entry"; readonly stream: string; readonly entry: SourceEntry }
  /** `missed` is null if the stream's numbering has started over, or the feed was dropped here. */
  | {
      readonly kind: "gap";
      readonly stream: string;
      readonly afterSeq: number;
      readonly missed: number | null;
    };

const start: StreamPosition = { id: "0-0", seq: 0 };
/** Bounds the memory, and what is printed again after a crash. */
const itemsPerStepMax = 2000;

export class FeedMerge {
  /** By stream; as of the items that `step` has returned. */
  readonly positions: Map<string, StreamPosition>;
  /** The last step has left entries, which the next one need not wait for. */
  hasMore = false;
  /** The feed is gone, so nothing follows once `hasMore` is false. */
  isDropped = false;
  readonly #source: FeedSource;
  /** By stream, the entries that were read and not handed out, the newest first. */
  readonly #unread = new Map<string, SourceEntry[]>();
  /** By stream, the last ID in the previous listing. */
  #confirmed = new Map<string, string>();
  #first: Listing | null = null;

  constructor(source: FeedSource, positions: ReadonlyMap<string, StreamPosition>) {
    this.#source = source;
    this.positions = new Map(positions);
  }

  /** Whether all entries have been handed out that the streams had at the first step. */
  get isCaughtUp(): boolean {
    const isDone = ({ key, lastId }: ListedStream): boolean =>
      !this.#confirmed.has(key) ||
      compareIds(this.#positionOf(key).id, lastId) >= 0 ||
      compareIds(this.#confirmed.get(key)!, lastId) < 0;
    return this.#first?.streams.every(isDone) === true;
  }

  /** The next items; often none. */
  async step(): Promise<FeedItem[]> {
    const listing = await this.#source.list();
    const items: FeedItem[] = [];
    this.hasMore = false;
    this.isDropped = listing.isDropped === true;
    if (!listing.isComplete) return items;
    this.#first ??= listing;
    for (const stream of listing.streams) await this.#fill(stream, items);
    for (let next = this.#oldest(listing); next !== undefined; next = this.#oldest(listing)) {
      const unread = this.#unread.get(next.key)!;
      const isConfirmed = compareIds(unread.at(-1)!.id, this.#confirmed.get(next.key) ?? start.id) <= 0;
      this.hasMore = !isConfirmed || items.length >= itemsPerStepMax;
      if (this.hasMore) break;
      this.#handOut(next.key, unread.pop()!, items);
      if (unread.length === 0) await this.#fill(next, items);
    }
    this.#confirmed = new Map(listing.streams.map(({ key, lastId }) => [key, lastId]));
    return items;
  }

  #positionOf(key: string): StreamPosition {
    return this.positions.get(key) ?? start;
  }

  /** Afterwards the stream has unread entries, or its position is at its listed end. */
  async #fill({ key, lastId, lastSequence }: ListedStream, items: FeedItem[]): Promise<void> {
    if ((this.#unread.get(key)?.length ?? 0) > 0) return;
    let { id, seq } = this.#positionOf(key);
    // The stream was replaced by one with lower IDs.
    if (lastSequence > seq && compareIds(lastId, id) < 0 && lastId !== start.id) id = start.id;
    const isAhead = compareIds(lastId, id) > 0;
    const entries = isAhead ? await this.#source.read(key, id, lastId) : [];
    this.#unread.set(key, entries.toReversed());
    if (entries.length > 0) return;
    if (lastSequence > seq)
      items.push({ kind: "gap", stream: key, afterSeq: seq, missed: lastSequence - seq });
    seq = Math.max(seq, lastSequence);
    this.positions.set(key, { id: isAhead ? lastId : id, seq });
  }

  /** The stream whose next entry has the lowest ID. */
  #oldest({ streams }: Listing): ListedStream | undefined {
    let oldest: { readonly stream: ListedStream; readonly id: string } | undefined;
    for (const stream of streams) {
      const id = this.#unread.get(stream.key)?.at(-1)?.id;
      if (id !== undefined && (oldest === undefined || compareIds(id, oldest.id) < 0))
        oldest = { stream, id };
    }
    return oldest?.stream;
  }

  /** Skips an entry that a client has added. */
  #handOut(stream: string, entry: SourceEntry, items: FeedItem[]): void {
    const afterSeq = this.#positionOf(stream).seq;
    const seq = Number(entry.fields.get("seq"));
    const isOwn = Number.isSafeInteger(seq) && entry.fields.has("event");
    this.positions.set(stream, { id: entry.id, seq: isOwn ? seq : afterSeq });
    if (!isOwn) return;
    if (seq !== afterSeq + 1)
      items.push({ kind: "gap", stream, afterSeq, missed: seq > afterSeq ? seq - afterSeq - 1 : null });
    if (entry.fields.get("event") === droppedEvent)
      items.push({ kind: "gap", stream, afterSeq: seq - 1, missed: null });
    else items.push({ kind: "entry", stream, entry });
  }
}

/** Both are as the server writes them: without leading zeros, and with parts of up to 64 bits. */
function compareIds(a: string, b: string): number {
  const order = a.indexOf("-") - b.indexOf("-");
  if (order !== 0 || a === b) return order;
  const isSameMs = b.startsWith(a.slice(0, a.indexOf("-")));
  if (isSameMs && a.length !== b.length) return a.length - b.length;
  return a < b ? -1 : 1;
}
