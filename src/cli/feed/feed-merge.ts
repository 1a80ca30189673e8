// Merges the streams of a change feed so that the entries of each key are in order.
//
// Later changes of a key have higher IDs, in whichever stream they are. So it is enough to merge by ID, provided that no earlier entry is
// unknown. An entry is therefore handed out only if one listing has shown it, and a later, complete listing has shown how far all other
// streams reach: every entry that precedes it was appended before that later listing began. If a client has raised the IDs of a stream,
// the field `order` has the ID that counts.

import { droppedEvent, joinedEvent, movedEvent } from "../../keyspace/feeds/feed.ts";
import type { FeedSource, ListedStream, Listing, SourceEntry } from "./feed-source.ts";

/** The last entry of one stream that was handed out. */
export interface StreamPosition {
  readonly id: string;
  readonly seq: number;
  /** The stream had ended and was read to its end, so nothing is missed if it is deleted. */
  readonly ended?: true;
}

export type FeedItem =
  | { readonly kind: "entry"; readonly stream: string; readonly entry: SourceEntry }
  /** `missed` is null if the stream's numbering has started over, the stream is gone, or its shard did not have the feed for a time. */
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
  /** The last step has changed which positions are `ended`. */
  hasEndedStream = false;
  /** The feed is gone, so nothing follows once `hasMore` is false. */
  isDropped = false;
  readonly #source: FeedSource;
  /** By stream, the entries that were read and not handed out, the newest first. */
  readonly #unread = new Map<string, SourceEntry[]>();
  /** The streams of the previous listing. */
  #confirmed = new Map<string, ListedStream>();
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
      compareIds(this.#confirmed.get(key)!.lastId, lastId) < 0;
    return this.#first?.streams.every(isDone) === true;
  }

  /** The next items; often none. */
  async step(): Promise<FeedItem[]> {
    const listing = await this.#source.list();
    const items: FeedItem[] = [];
    this.hasMore = false;
    this.hasEndedStream = false;
    this.isDropped = listing.isDropped === true;
    if (!listing.isComplete) return items;
    this.#first ??= listing;
    const listed = new Map(listing.streams.map((stream) => [stream.key, stream]));
    for (const key of new Set([...this.positions.keys(), ...this.#confirmed.keys()]))
      if (!listed.has(key)) this.#forget(key, items);
    for (const stream of listing.streams) await this.#fill(stream, items);
    for (let next = this.#oldest(listing); next !== undefined; next = this.#oldest(listing)) {
      const unread = this.#unread.get(next.key)!;
      const isConfirmed =
        compareIds(unread.at(-1)!.id, this.#confirmed.get(next.key)?.lastId ?? start.id) <= 0;
      this.hasMore = !isConfirmed || items.length >= itemsPerStepMax;
      if (this.hasMore) break;
      this.#handOut(next.key, unread.pop()!, items);
      if (unread.length === 0) await this.#fill(next, items);
    }
    this.#confirmed = listed;
    return items;
  }

  /** A client has deleted the stream, and no shard continues it. One that never had an entry disappears when its slot migrates. */
  #forget(stream: string, items: FeedItem[]): void {
    const { ended, seq } = this.#positionOf(stream);
    const hadEntries = seq > 0 || (this.#confirmed.get(stream)?.lastSequence ?? 0) > 0;
    if (hadEntries && ended !== true) items.push({ kind: "gap", stream, afterSeq: seq, missed: null });
    this.positions.delete(stream);
    this.#unread.delete(stream);
  }

  #positionOf(key: string): StreamPosition {
    return this.positions.get(key) ?? start;
  }

  /** Afterwards the stream has unread entries, or its position is at its listed end. */
  async #fill({ key, isCurrent, lastId, lastSequence }: ListedStream, items: FeedItem[]): Promise<void> {
    if ((this.#unread.get(key)?.length ?? 0) > 0) return;
    const position = this.#positionOf(key);
    let { id, seq } = position;
    // The stream was replaced by one with lower IDs.
    if (lastSequence > seq && compareIds(lastId, id) < 0 && lastId !== start.id) id = start.id;
    const isAhead = compareIds(lastId, id) > 0;
    const entries = isAhead ? await this.#source.read(key, id, lastId) : [];
    this.#unread.set(key, entries.toReversed());
    const isEnded = !isCurrent && entries.length === 0;
    this.hasEndedStream ||= isEnded !== (position.ended === true);
    if (entries.length > 0) return void this.positions.set(key, { id: position.id, seq });
    const hasStartedOver = isCurrent && lastSequence < seq;
    if (lastSequence > seq || hasStartedOver) {
      items.push({
        kind: "gap",
        stream: key,
        afterSeq: seq,
        missed: hasStartedOver ? null : lastSequence - seq,
      });
      seq = lastSequence;
    }
    this.positions.set(key, {
      id: isAhead || hasStartedOver ? lastId : id,
      seq,
      ...(isEnded && { ended: true }),
    });
  }

  /** The stream whose next entry has the lowest ID. */
  #oldest({ streams }: Listing): ListedStream | undefined {
    let oldest: { readonly stream: ListedStream; readonly id: string } | undefined;
    for (const stream of streams) {
      const entry = this.#unread.get(stream.key)?.at(-1);
      const id = entry && (isOfFeed(entry) ? (entry.fields.get("order") ?? entry.id) : start.id);
      if (id !== undefined && (oldest === undefined || compareIds(id, oldest.id) < 0))
        oldest = { stream, id };
    }
    return oldest?.stream;
  }

  /** Skips an entry that a client has added. */
  #handOut(stream: string, entry: SourceEntry, items: FeedItem[]): void {
    const afterSeq = this.#positionOf(stream).seq;
    const seq = Number(entry.fields.get("seq"));
    const isOwn = isOfFeed(entry);
    this.positions.set(stream, { id: entry.id, seq: isOwn ? seq : afterSeq });
    if (!isOwn) return;
    if (seq !== afterSeq + 1)
      items.push({ kind: "gap", stream, afterSeq, missed: seq > afterSeq ? seq - afterSeq - 1 : null });
    const event = entry.fields.get("event");
    if (event === droppedEvent || event === joinedEvent)
      items.push({ kind: "gap", stream, afterSeq: seq - 1, missed: null });
    // The merge finds new streams by itself.
    else if (event !== movedEvent) items.push({ kind: "entry", stream, entry });
  }
}

/** False for an entry that a client has added. */
function isOfFeed({ fields }: SourceEntry): boolean {
  return Number.isSafeInteger(Number(fields.get("seq"))) && fields.has("event");
}

/** Both are as the server writes them: without leading zeros, and with parts of up to 64 bits. */
function compareIds(a: string, b: string): number {
  const order = a.indexOf("-") - b.indexOf("-");
  if (order !== 0 || a === b) return order;
  const isSameMs = b.startsWith(a.slice(0, a.indexOf("-")));
  if (isSameMs && a.length !== b.length) return a.length - b.length;
  return a < b ? -1 : 1;
}
