// The change feeds of a keyspace, and the changes that they have yet to get. This file decides which changes count;
// engine/feeds/writer.ts names and appends them when the command ends.
//
// A change counts on the shard that serves the key's slot. While a slot changes owners, no shard serves it, but its keys can still
// expire or be evicted on either side. Those events are held, and are appended by the shard that serves the slot next.

import { slotOfKey } from "../../shard-state/pins.ts";
import { hasSlot, slotCount } from "../../shard-state/slots.ts";
import { type ChangeEvent, type ChangeSubscriber, isAutomatic } from "../change-events.ts";
import type { KeyEntry } from "../key-entry.ts";
import type { Keyspace } from "../keyspace.ts";
import { type Feed, type KeyEvents, matchesKey, omittedEvent, parseDefinition } from "./feed.ts";
import { isTaggedStreamKey, streamKeyIn } from "./stream-names.ts";

export type RecordedChange = Readonly<Pick<ChangeEvent, "change" | "dbIndex" | "event" | "key">>;

export interface NamedChange {
  readonly dbIndex: number;
  readonly key: string;
  readonly event: string;
}

/** Beyond so many in one transaction, an event of another shard's key replaces an earlier one of the same name. It bounds a log entry. */
const foreignEventsMax = 100_000;

export class Feeds implements ChangeSubscriber {
  /** In the order of their definition. */
  all: readonly Feed[] = [];
  /** Replicated; the events of keys whose slot is changing owners, by `database:key`. */
  readonly held = new Map<string, KeyEvents>();

  // The rest is empty or false between commands.
  /** Changes of the running command. */
  recorded: RecordedChange[] = [];
  /** Changes that are ready to be appended. */
  named: NamedChange[] = [];
  /** Databases that the running command has flushed or swapped. */
  emptied: number[] = [];
  /** This shard is the home of a transaction, and has the keys of other shards. */
  isGathering = false;
  readonly #foreign = new Map<string, KeyEvents>();
  #foreignCount = 0;

  /** False in tools that change a keyspace without running commands. */
  hasWriter = false;
  readonly #keyspace: Keyspace;
  /** By feed: includes the keys of all its stored streams. Built when first needed. */
  readonly #streamKeys = new Map<string, Set<string>>();

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  get(name: string): Feed | undefined {
    return this.all.find((feed) => feed.name === name);
  }

  /** To be called when a definition of kind `feed` has changed. */
  redefined(): void {
    this.#keyspace.savepoint?.onRollback(this.saved());
    this.all = [...this.#keyspace.definitions.entries("feed")].flatMap(([name, text]) => {
      const definition = parseDefinition(name, text);
      const cursor = this.get(name)?.cursor ?? { key: null, sequence: 0, idMs: 0, idCount: 0 };
      return definition === null ? [] : Object.assign(definition, { cursor });
    });
    for (const name of this.#streamKeys.keys())
      if (this.get(name) === undefined) this.#streamKeys.delete(name);
    this.#subscribe();
    if (this.all.length > 0) return;
    this.held.clear();
    this.recorded = [];
    this.named = [];
  }

  /** Between two commands: returns what restores the feeds as they are now, without their streams. */
  saved(): () => void {
    const { all } = this;
    const cursors = all.map(({ cursor }) => ({ ...cursor }));
    const held = Array.from(this.held, ([id, each]): [string, KeyEvents] => [
      id,
      { ...each, events: [...each.events] },
    ]);
    return () => {
      this.all = all;
      for (const [at, { cursor }] of all.entries()) Object.assign(cursor, cursors[at]);
      this.held.clear();
      for (const [id, each] of held) this.held.set(id, each);
      this.#subscribe();
    };
  }

  #subscribe(): void {
    this.#keyspace.changes.subscribe("feeds", this.all.length > 0 ? this : null);
  }

  /** To be called when keys have entered database 0 without a change event. */
  forgetStreamKeys(): void {
    this.#streamKeys.clear();
  }

  /** The feed that has a key of database 0 as one of its streams. */
  ownerOf(key: string): Feed | undefined {
    for (const feed of this.all) if (key === feed.name || isTaggedStreamKey(feed.name, key)) return feed;
    return undefined;
  }

  /** The stored keys that are named as the feed's streams, sorted. The first call looks into every slot, also on one shard: a restore can merge shards. */
  streamsOf({ name }: Feed): readonly KeyEntry[] {
    const database = this.#keyspace.db(0);
    let keys = this.#streamKeys.get(name);
    if (keys === undefined) {
      const possible = Array.from({ length: slotCount }, (_, slot) => streamKeyIn(name, slot));
      keys = new Set([name, ...possible.filter((key) => database.peekStored(key) !== undefined)]);
      this.#streamKeys.set(name, keys);
    }
    return [...keys].sort().flatMap((key) => database.peek(key) ?? []);
  }

  /** Whether eviction must leave the key: it is a feed's stream, and no client has given it a TTL. */
  isSpared(dbIndex: number, entry: KeyEntry): boolean {
    if (this.all.length === 0 || dbIndex !== 0) return false;
    return entry.expireAtMs === 0 && entry.type === "stream" && this.ownerOf(entry.key) !== undefined;
  }

  /** How many keys `isSpared` holds for. */
  get sparedCount(): number {
    return this.all.flatMap((feed) => this.streamsOf(feed)).filter((entry) => this.isSpared(0, entry)).length;
  }

  keyChanged({ change, dbIndex, event, key, origin }: ChangeEvent): void {
    const owner = dbIndex === 0 ? this.ownerOf(key) : undefined;
    if (owner !== undefined) {
      if (change === "created") this.#streamKeys.get(owner.name)?.add(key);
      return;
    }
    if (!this.hasWriter || !this.#isMatched(key)) return;
    const { pins, shard } = this.#keyspace;
    const slot = shard === null ? 0 : slotOfKey(pins, dbIndex, key);
    const standing = shard?.standingOf(slot) ?? "served";
    const recorded = { change, dbIndex, key, event };
    // A key that is copied between shards has not changed. One that is removed as it is accepted has expired on its way.
    const isCopy = origin !== "command" && origin !== "cleanup";
    if (standing === "served") {
      if (!isCopy || change === "expired") this.recorded.push(recorded);
      else if (origin === "accept" && change === "removed")
        this.recorded.push({ ...recorded, change: "expired" });
    } else if (this.isGathering && !isCopy) this.recorded.push(recorded);
    else if (standing === "fenced") this.#holdIfAutomatic(recorded);
    else if (this.isStaging(slot)) this.#stagedKeyChanged(recorded);
  }

  keyNoticed(notice: ChangeEvent): void {
    if (notice.event !== "" && notice.event !== "new") this.keyChanged(notice);
  }

  databaseChanged(dbIndex: number): void {
    if (this.hasWriter) this.emptied.push(dbIndex);
    // Only a swap leaves keys behind.
    if (dbIndex === 0 && this.#keyspace.db(0).size > 0) this.forgetStreamKeys();
  }

  /** Makes events ready to be appended. */
  add({ dbIndex, key, events }: KeyEvents): void {
    if (this.all.length > 0) for (const event of events) this.named.push({ dbIndex, key, event });
  }

  /** While `isGathering`: takes the changes of other shards' keys out of `named`. */
  setForeignAside(): void {
    const { pins, rules, shard } = this.#keyspace;
    this.named = this.named.filter(({ dbIndex, key, event }) => {
      if (shard?.isOwnInTransaction(slotOfKey(pins, dbIndex, key), rules) !== false) return true;
      const { events } = this.#foreign.getOrInsert(`${dbIndex}:${key}`, { dbIndex, key, events: [] });
      const isRepeated = ++this.#foreignCount > foreignEventsMax && removeLast(events, event);
      if (isRepeated && rules.completesFeedEntries) {
        removeLast(events, omittedEvent);
        events.push(omittedEvent);
      }
      events.push(event);
      return false;
    });
  }

  /** What has been set aside for these keys. */
  foreignEventsOf(keys: readonly Omit<KeyEvents, "events">[]): KeyEvents[] {
    return keys.flatMap(({ dbIndex, key }) => this.#foreign.get(`${dbIndex}:${key}`) ?? []);
  }

  /** A flush of the database has made what was set aside for its keys pointless. */
  dropForeignEvents(dbIndex: number): void {
    for (const [id, events] of this.#foreign) if (events.dbIndex === dbIndex) this.#foreign.delete(id);
  }

  endGathering(): void {
    this.isGathering = false;
    this.#foreign.clear();
    this.#foreignCount = 0;
  }

  /** Whether the keys of an incoming stepwise migration of that slot are in the databases. */
  isStaging(slot: number): boolean {
    return this.#keyspace.stagings.values().some(({ slots }) => hasSlot(slots, slot));
  }

  #isMatched(key: string): boolean {
    for (const feed of this.all) if (matchesKey(feed, key)) return true;
    return false;
  }

  /** A key that arrives after its expiry time is removed. So is one that the source has deleted, which ACCEPT tells apart. */
  #stagedKeyChanged(recorded: RecordedChange): void {
    const { change, dbIndex, key } = recorded;
    if (change === "created") this.held.delete(`${dbIndex}:${key}`);
    else if (change === "removed") this.held.set(`${dbIndex}:${key}`, { dbIndex, key, events: ["expired"] });
    else this.#holdIfAutomatic(recorded);
  }

  #holdIfAutomatic({ change, dbIndex, key, event }: RecordedChange): void {
    if (!isAutomatic(change, event)) return;
    const held = this.held.getOrInsert(`${dbIndex}:${key}`, { dbIndex, key, events: [] });
    held.events.push(event ?? change);
    if (change === "emptied") held.events.push("del");
  }
}

/** False if there is no such event. */
function removeLast(events: string[], event: string): boolean {
  const at = events.lastIndexOf(event);
  if (at >= 0) events.splice(at, 1);
  return at >= 0;
}
