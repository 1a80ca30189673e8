// Which clients may hold which keys in caches of their own (CLIENT TRACKING), and word to them when one changes. Keys are known
// by name alone, whatever their database, as in Redis.
//
// A client is told by the node that it is connected to. That node sees every change, because it applies the log; the reads may
// be answered elsewhere, see `client-tracking.ts`. While it knows no leader it hears of no changes, so it has all caches
// emptied: no cache is older than the time in which a node misses its leader.

import type { Reply } from "../../resp/reply.ts";
import type { ClientTracking } from "./client-tracking.ts";
import type { Outbox } from "./outbox.ts";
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
  readonly outbox: Outbox;
  readonly clientById: (id: number) => TrackingClient | undefined;
  /** tracking-table-max-keys */
  readonly keysMax: () => number;
  /** The key is another shard's, and this node does not hear of its changes. */
  readonly isForeign?: (key: string) => boolean;
}

/** Where a client in RESP2 hears of changes for another one. */
const invalidationChannel = "__redis__:invalidate";

/** The author of changes on other shards. */
const otherShard = {};

export class Tracking {
  readonly recent = new RecentChanges();
  readonly #options: TrackingOptions;
  /** Who may hold each key, by number: a client that is gone is found out when the key changes. */
  readonly #holders = new Map<string, Set<number>>();
  /** How many numbers that are. */
  #itemCount = 0;
  readonly #clients = new Set<TrackingClient>();
  /** Those of them that want to hear of all changes under some prefixes. */
  readonly #broadcastTo = new Set<TrackingClient>();
  /** The keys that changed since the last broadcast, and where the reply went of the command that changed each last. */
  #changed = new Map<string, object | null>();

  constructor(options: TrackingOptions) {
    this.#options = options;
  }

  get clientCount(): number {
    return this.#clients.size;
  }

  get keyCount(): number {
    return this.#holders.size;
  }

  get itemCount(): number {
    return this.#itemCount;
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
  }

  remove(client: TrackingClient): void {
    this.#clients.delete(client);
    this.#broadcastTo.delete(client);
    // From here on this node hears of no changes, by which it would find out who is gone.
    if (this.#clients.size === 0) this.#forgetHolders();
  }

  /** `client` has read `key`, and is told when that changes. */
  remember(client: TrackingClient, key: string): void {
    let holders = this.#holders.get(key);
    if (holders === undefined) {
      holders = new Set();
      this.#holders.set(key, holders);
    }
    if (!holders.has(client.id)) this.#itemCount++;
    holders.add(client.id);
    const keysMax = this.#options.keysMax();
    if (keysMax === 0) return;
    // Who held the key that was read first longest ago has to forget it, as if it had changed.
    for (const oldest of this.#holders.keys()) {
      if (this.#holders.size <= keysMax) return;
      this.#tellHolders(oldest, null);
    }
  }

  /** `client` is no longer told when `key` changes. False if it did not hold the key. */
  release(client: TrackingClient, key: string): boolean {
    const holders = this.#holders.get(key);
    if (holders?.delete(client.id) !== true) return false;
    this.#itemCount--;
    if (holders.size === 0) this.#holders.delete(key);
    return true;
  }

  /** A key has changed by a command whose reply goes to `author`; null when no command of a client here has done it. */
  keyChanged(key: string, author: object | null): void {
    if (this.#clients.size === 0) return;
    this.recent.note(key);
    this.#tellHolders(key, author);
    if (this.#broadcastTo.size > 0) this.#changed.set(key, author);
  }

  /** Keys of another shard have changed; to be called between replies. */
  changedElsewhere(keys: readonly string[]): void {
    this.broadcast();
    for (const key of keys) this.keyChanged(key, otherShard);
    this.broadcast();
    this.send();
  }

  /** Whatever clients hold may have changed. */
  allChanged(): void {
    if (this.#clients.size === 0) return;
    this.recent.noteAll();
    this.#forgetHolders();
    const message = invalidation(null);
    for (const client of this.#clients) this.#send(client, message);
  }

  /** Tells those who want to hear of all changes under some prefixes; to be called once a turn. */
  broadcast(): void {
    if (this.#changed.size === 0) return;
    const changed = this.#changed;
    this.#changed = new Map();
    const authors = new Set(changed.values());
    const keysUnder = this.#byPrefix(changed.keys());
    // Most want the same as others: it is encoded once.
    const messages = new Map<string, PushMessage>();
    for (const client of this.#broadcastTo) {
      // Changes of other shards are broadcast by themselves.
      if (client.followsRedirects === true && authors.size === 1 && authors.has(otherShard)) continue;
      const isSpared = client.tracking?.noLoop === true && authors.has(client.reply);
      for (const prefix of client.tracking?.prefixes ?? []) {
        let keys = keysUnder.get(prefix) ?? [];
        if (isSpared) keys = keys.filter((key) => changed.get(key) !== client.reply);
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
    this.#send(client, invalidation(keys));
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

  #forgetHolders(): void {
    this.#holders.clear();
    this.#itemCount = 0;
  }

  #tellHolders(key: string, author: object | null): void {
    const holders = this.#holders.get(key);
    if (holders === undefined) return;
    this.#holders.delete(key);
    this.#itemCount -= holders.size;
    const message = invalidation([key]);
    for (const id of holders) {
      const client = this.#options.clientById(id);
      if (client === undefined || client.tracking === null || client.tracking.isBroadcast) continue;
      if (client.tracking.noLoop && author === client.reply) continue;
      this.#send(client, message);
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
  });
}

function brokenRedirect(redirectId: number): PushMessage {
  return new PushMessage((reply) => {
    reply.push(2);
    reply.bulk("tracking-redir-broken");
    reply.integer(redirectId);
  });
}
