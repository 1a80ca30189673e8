// Which clients may hold which keys in caches of their own (CLIENT TRACKING), and word to them when one changes. Keys are known
// by name alone, whatever their database, as in Redis.
//
// A client is told by the node that it is connected to. That node sees every change, because it applies the log; the reads may
// be answered elsewhere, see `client-tracking.ts`. While it knows no leader it hears of no changes, so it invalidates all keys:
// no cache is older than the time in which a node misses its leader.
//
// Those keys are invalidated by name, one in each message: Lettuce and Redisson ignore the null that stands for all keys, and Redisson reads
// only the first key of a message. A client with BCAST may also hold keys that it has not read on this connection, so it gets the null too.

import type { Clock } from "../../base/clock.ts";
import { noReply } from "../../resp/no-reply.ts";
import { type Reply } from "../../resp/reply.ts";
import type { ClientTracking } from "./client-tracking.ts";
import { flushMark } from "./key-changes.ts";
import { type Holders, KeyHolders } from "./key-holders.ts";
import type { Outbox } from "./outbox.ts";
import { type OwnWrite, OwnWrites } from "./own-writes.ts";
import { type MessageTarget, PushMessage } from "./push-message.ts";
import { RecentChanges } from "./recent-changes.ts";

/** A connection that may be told, or may get what is meant for another. */
export interface TrackingClient extends MessageTarget {
  readonly id: number;
  /** Where its replies go now. */
  readonly reply: Reply;
  readonly subscriber: { readonly isActive: boolean };
  readonly tracking: ClientTracking | null;
}

export interface TrackingOptions {
  readonly clock: Pick<Clock, "after">;
  readonly outbox: Outbox;
  readonly clientById: (id: number) => TrackingClient | undefined;
  /** tracking-table-max-keys */
  readonly keysMax: () => number;
  /** The key is another shard's, and this node does not hear of its changes. */
  readonly isForeign?: (key: string) => boolean;
}

/** Where a client in RESP2 hears of changes for another one. */
const invalidationChannel = "__redis__:invalidate";

/** More invalidations than this are spread over several turns, so that a full table does not stall the process. */
const itemsPerTurnMax = 5000;

export class Tracking {
  readonly recent = new RecentChanges();
  readonly ownWrites = new OwnWrites();
  readonly #options: TrackingOptions;
  readonly #holders = new KeyHolders();
  /** What the clients with BCAST have read. It is used only when changes have been missed. */
  readonly #broadcastHolders = new KeyHolders();
  readonly #clients = new Set<TrackingClient>();
  /** Those of them that want to hear of all changes under some prefixes. */
  readonly #broadcastTo = new Set<TrackingClient>();
  /** Those with NOLOOP, by where their replies go. */
  readonly #authors = new WeakMap<object, ClientTracking>();
  /** The keys that changed since the last broadcast, each with the author of all those changes; null if there is no such author. */
  #changed = new Map<string, object | null>();
  #isTrimScheduled = false;

  constructor(options: TrackingOptions) {
    this.#options = options;
  }

  get clientCount(): number {
    return this.#clients.size;
  }

  get keyCount(): number {
    return this.#holders.keyCount;
  }

  get itemCount(): number {
    return this.#holders.itemCount;
  }

  /** Whether the key may have changed since it was read without anybody here having heard of it. */
  isForeign(key: string): boolean {
    return this.#options.isForeign?.(key) === true;
  }

  /** Different prefixes that clients want broadcasts of. */
  get prefixCount(): number {
    const prefixes = new Set<string>();
    for (const { tracking } of this.#clients)
      for (const prefix of tracking?.prefixes ?? []) prefixes.add(prefix);
    return prefixes.size;
  }

  /** The client wants to be told from now on. */
  add(client: TrackingClient): void {
    this.#clients.add(client);
    if (client.tracking?.isBroadcast === true) this.#broadcastTo.add(client);
    if (client.tracking?.noLoop === true && client.reply !== noReply)
      this.#authors.set(client.reply, client.tracking);
  }

  remove(client: TrackingClient): void {
    this.#clients.delete(client);
    this.#broadcastTo.delete(client);
    if (this.#broadcastTo.size === 0) this.#broadcastHolders.clear();
    if (this.#clients.size > 0) return;
    // From here on this node hears of no changes, by which it would find out who is gone.
    this.#holders.clear();
    this.ownWrites.clear();
  }

  /** `client` has read `key`, and is told when that changes. */
  remember(client: TrackingClient, key: string): void {
    const table = this.#tableOf(client);
    table.add(key, client.id, this.recent.advance());
    if (!this.#isTrimScheduled && table.hasDue(this.#options.keysMax())) this.trim();
  }

  /** `client` is no longer told when `key` changes. False if it did not hold the key. */
  release(client: TrackingClient, key: string): boolean {
    return this.#holders.release(key, client.id);
  }

  /** The write that a command is, if it runs here for a client with NOLOOP. A blocked command is known by its `reply` only. */
  writeOf(author: object | null, reply: object): OwnWrite | null {
    const known = this.#clients.size === 0 ? null : (author ?? this.#authors.get(reply) ?? null);
    return known === null ? null : { author: known, moment: this.recent.advance() };
  }

  /** A key has changed. `write` is null unless a client of this process with NOLOOP has changed it. */
  keyChanged(key: string, write: OwnWrite | null): void {
    if (this.#clients.size === 0) return;
    const author = write?.author ?? null;
    this.recent.note(key, author);
    const holders = this.#holders.take(key);
    // A doubted key may also have been changed by others.
    if (holders !== undefined) this.#tellHolders(key, holders, this.#holders.hasDoubted ? null : write);
    if (this.#broadcastTo.size === 0) return;
    // The author is not told, and so keeps the key.
    if (author === null) this.#broadcastHolders.take(key);
    this.#changed.set(key, this.#changed.has(key) && this.#changed.get(key) !== author ? null : author);
  }

  /** Takes the changes of another shard (key-changes.ts); to be called between replies. */
  changedElsewhere(pairs: readonly string[]): void {
    this.broadcast();
    for (let at = 0; at + 1 < pairs.length; at += 2) {
      const mark = pairs[at]!;
      if (mark === flushMark) this.flushed();
      else this.keyChanged(pairs[at + 1]!, mark === "" ? null : this.ownWrites.get(Number(mark)));
    }
    this.broadcast(true);
    this.send();
  }

  /** A database has been flushed. */
  flushed(): void {
    if (this.#clients.size === 0) return;
    this.recent.noteAll();
    for (const table of [this.#holders, this.#broadcastHolders]) if (!table.hasDoubted) table.clear();
    const message = invalidation(null);
    for (const client of this.#clients) this.#send(client, message);
  }

  /** Any key may have changed without a call of `keyChanged`. To be called both when such a time begins, and when it ends. */
  changesMissed(): void {
    if (this.#clients.size === 0) return;
    this.recent.noteAll();
    this.#holders.doubtAll();
    this.#broadcastHolders.doubtAll();
    this.trim();
    const message = invalidation(null);
    for (const client of this.#broadcastTo)
      if (client.tracking?.isConfirmed === true) this.#send(client, message);
  }

  /** As `changesMissed`, for one client. O(all tracked keys). */
  changesMissedBy(client: TrackingClient): void {
    const table = this.#tableOf(client);
    const keys = table.keysOf(client.id);
    for (const key of keys) table.release(key, client.id);
    this.tell(client, keys);
    if (table === this.#broadcastHolders) this.tell(client, null);
  }

  /** Invalidates the keys that are doubted, and the oldest ones above tracking-table-max-keys. The rest follows in later turns. */
  trim(): void {
    const { clock, keysMax } = this.#options;
    const tables = [this.#holders, this.#broadcastHolders];
    for (const table of tables)
      table.takeDue(keysMax(), itemsPerTurnMax, (key, holders) =>
        this.#tellHolders(key, holders, null, table),
      );
    if (this.#isTrimScheduled || !tables.some((table) => table.hasDue(keysMax()))) return;
    this.#isTrimScheduled = true;
    clock.after(1, () => {
      this.#isTrimScheduled = false;
      this.trim();
      this.send();
    });
  }

  /** Tells those who want to hear of all changes under some prefixes; to be called once a turn. */
  broadcast(isOfOtherShard: boolean = false): void {
    if (this.#changed.size === 0) return;
    const changed = this.#changed;
    this.#changed = new Map();
    const authors = new Set(changed.values());
    const keysUnder = this.#byPrefix(changed.keys());
    // Most want the same as others: it is encoded once.
    const messages = new Map<string, PushMessage>();
    for (const client of this.#broadcastTo) {
      if (client.followsRedirects === true && isOfOtherShard) continue;
      const isSpared = client.tracking?.noLoop === true && authors.has(client.tracking);
      for (const prefix of client.tracking?.prefixes ?? []) {
        let keys = keysUnder.get(prefix) ?? [];
        if (isSpared) keys = keys.filter((key) => changed.get(key) !== client.tracking);
        if (keys.length === 0) continue;
        const message = (isSpared ? undefined : messages.get(prefix)) ?? invalidation(keys);
        if (!isSpared) messages.set(prefix, message);
        this.#send(client, message);
      }
    }
    this.send();
  }

  /** Hands on what `tell` has made ready; between commands. */
  send(): void {
    this.#options.outbox.send();
  }

  /** Has `client`, or the one that hears for it, forget `keys`; null for all. */
  tell(client: TrackingClient, keys: readonly string[] | null): void {
    if (keys === null) this.#send(client, invalidation(null));
    else for (const key of keys) this.#send(client, invalidation([key]));
  }

  #send(client: TrackingClient, message: PushMessage): void {
    const { tracking } = client;
    if (tracking === null) return;
    const { outbox, clientById } = this.#options;
    const { redirectId } = tracking;
    const target = redirectId === 0 ? client : clientById(redirectId);
    if (target === undefined) {
      tracking.isRedirectBroken = true;
      if (client.protocol === 3) outbox.post(brokenRedirect(redirectId), [client]);
      // In RESP2 only who listens to channels expects anything unasked.
    } else if (target.protocol === 3 || (redirectId !== 0 && target.subscriber.isActive)) {
      outbox.post(message, [target]);
    }
  }

  /** `keys` in order under each prefix that somebody wants broadcasts of; O(1) for each key and length of prefixes. */
  #byPrefix(keys: Iterable<string>): Map<string, string[]> {
    const under = new Map<string, string[]>();
    const lengths = new Set<number>();
    for (const { tracking } of this.#broadcastTo) {
      for (const prefix of tracking?.prefixes ?? []) {
        under.set(prefix, []);
        lengths.add(prefix.length);
      }
    }
    for (const key of [...keys].sort()) {
      for (const length of lengths) if (length <= key.length) under.get(key.slice(0, length))?.push(key);
    }
    return under;
  }

  #tableOf({ tracking }: TrackingClient): KeyHolders {
    return tracking?.isBroadcast === true ? this.#broadcastHolders : this.#holders;
  }

  #tellHolders(key: string, holders: Holders, write: OwnWrite | null, table = this.#holders): void {
    const message = invalidation([key]);
    for (const [id, readMoment] of holders) {
      const client = this.#options.clientById(id);
      if (client?.tracking == null || this.#tableOf(client) !== table) continue;
      if (!client.tracking.noLoop || client.tracking !== write?.author) this.#send(client, message);
      // As in Redis, the client's own write ends the tracking of the key. But a later read may have been answered before the change arrived.
      else if (readMoment > write.moment) table.add(key, id, readMoment);
    }
  }
}

/** Has a cache forget `keys`; null for all. */
function invalidation(keys: readonly string[] | null): PushMessage {
  return new PushMessage((reply) => {
    if (reply.protocol === 3) {
      reply.push(2);
      reply.bulk("invalidate");
    } else {
      reply.push(3);
      reply.bulk("message");
      reply.bulk(invalidationChannel);
    }
    if (keys === null) return reply.nil();
    reply.array(keys.length);
    for (const key of keys) reply.bulk(key);
  }, true);
}

function brokenRedirect(redirectId: number): PushMessage {
  return new PushMessage((reply) => {
    reply.push(2);
    reply.bulk("tracking-redir-broken");
    reply.integer(redirectId);
  });
}
