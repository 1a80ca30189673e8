// The notifications of keys that expire or are evicted while their slot changes owners. Both shards have such a key, and neither knows yet
// which of them serves it next. So each holds its notifications, and the shard that serves the slot next publishes them:
//
//   source   holds them from FENCE on, and sends them with ACCEPT. It publishes them after LIFT, and drops them after RELEASE.
//   target   holds those of staged keys, until the source sends the key again or deletes it. It publishes the rest after ACCEPT.

import { rulesAt } from "../base/level-rules.ts";
import type { OutgoingMigration } from "../shard-state/migration.ts";
import { slotOfKey } from "../shard-state/pins.ts";
import { levelOfShard } from "../shard-state/remote-levels.ts";
import type { SlotStanding } from "../shard-state/shard.ts";
import { hasSlot, type SlotRange } from "../shard-state/slots.ts";
import { more, type PartReader, type PartSteps, type PartWriter } from "../values/collections/collection.ts";
import { ChangeEvent, type ChangeSubscriber, type KeyChange } from "./change-events.ts";
import { databaseCount } from "./database-count.ts";
import type { KeyEvents } from "./feeds/feed.ts";
import { isLeftBehind } from "./fenced-keys.ts";
import type { Keyspace } from "./keyspace.ts";
import type { Staging } from "./staging.ts";

/** It bounds ACCEPT. Beyond it, the source publishes at once. Changing it needs a feature level. */
const fencedBytesMax = 4 * 1024 * 1024;
const bytesPerEvent = 16;

/** An event is a `KeyChange`; if a field of a hash has expired, a space and that field follow. */
interface Held extends KeyEvents {
  /** Its share of `fencedBytesMax`; 0 for a staged key. */
  fencedBytes: number;
}

/** Replicated, and subscribed while the keyspace is one of several shards. */
export class HeldNotifications implements ChangeSubscriber {
  /** By `database:key`. */
  readonly #byKey = new Map<string, Held>();
  #fencedBytes = 0;
  readonly #keyspace: Keyspace;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  get isEmpty(): boolean {
    return this.#byKey.size === 0;
  }

  keyChanged(changed: ChangeEvent): void {
    const keyspace = this.#keyspace;
    const { change, dbIndex, expiredField, isStaged, origin } = changed;
    const isArriving = origin === "migration" || origin === "accept";
    if (!isArriving && change !== "expired" && change !== "evicted" && expiredField === null) return;
    if (!keyspace.rules.sparesFencedKeys) return;
    if (isArriving) return this.#keyArrived(changed);
    if (keyspace.shard?.outgoingMigrations.size === 0 && !isStaged) return;
    const { key } = changed;
    const held = { dbIndex, key, events: [expiredField === null ? change : `${change} ${expiredField}`] };
    const isHeld = isStaged ? this.#isStaging(held) : this.#mayHoldAsSource(held);
    if (isHeld) keyspace.whenFinal(() => this.#hold(held));
    changed.isWithheld = isHeld || isLeftBehind(keyspace, dbIndex, key);
  }

  databaseChanged(): void {
    // What has expired before a flush is still published.
  }

  /** The source has deleted a staged key, and reports that by itself. */
  forget(dbIndex: number, key: string): void {
    this.#fencedBytes -= this.#byKey.get(`${dbIndex}:${key}`)?.fencedBytes ?? 0;
    this.#byKey.delete(`${dbIndex}:${key}`);
  }

  /** What the source sends with ACCEPT; null if it holds none for that target. */
  sentWithAccept(outgoing: OutgoingMigration): readonly KeyEvents[] | null {
    return this.#holdsFor(outgoing) ? this.#ofSlots(outgoing.slots) : null;
  }

  /**
   * To be called once the target has taken the slots and stored their keys. The events of the source happened before those of the copies
   * here. A source that holds none publishes those of its own copies.
   */
  accepted(slots: readonly SlotRange[], ofSource: readonly KeyEvents[] | null): void {
    for (const held of ofSource ?? []) this.#publish(held);
    if (ofSource === null) for (const { dbIndex, key } of this.#ofSlots(slots)) this.forget(dbIndex, key);
  }

  /** To be called before a staging is accepted: drops the events of the keys that the source has deleted or replaced. */
  dropOutdated(staging: Staging): void {
    for (const { dbIndex, key } of this.#ofSlots(staging.slots))
      if (!staging.hasSmallKey(dbIndex, key)) this.forget(dbIndex, key);
  }

  /** To be called when slots may have changed owners. Publishes the events of the slots that are served, and drops those of other shards. */
  settle(): void {
    for (const held of this.#byKey.values()) {
      const standing = this.#standingOf(held);
      if (standing === "fenced" || (standing === "elsewhere" && this.#isStaging(held))) continue;
      this.forget(held.dbIndex, held.key);
      if (standing === "served") this.#publish(held);
    }
  }

  /** Pauses after each event. */
  *write(writer: PartWriter): Generator<void, void, void> {
    writer.number(this.#byKey.values().reduce((sum, { events }) => sum + events.length, 0));
    for (const { dbIndex, key, events } of this.#byKey.values())
      for (const event of events) {
        writer.number(dbIndex);
        writer.text(key);
        writer.text(event);
        yield;
      }
  }

  /** Reads what `write` wrote. */
  *read(first: PartReader): PartSteps<void> {
    let reader = first;
    for (
      let count = reader.integer("count of notifications", 1, Number.MAX_SAFE_INTEGER);
      count > 0;
      count--
    ) {
      reader = yield* more(reader);
      const dbIndex = reader.integer("database", 0, databaseCount - 1);
      this.#hold({ dbIndex, key: reader.text(), events: [reader.text()] });
    }
  }

  /** A key that arrives after its expiry time is created and removed. */
  #keyArrived({ change, dbIndex, key, origin }: ChangeEvent): void {
    if (change === "created" && origin === "migration") this.forget(dbIndex, key);
    else if (change === "removed") this.#hold({ dbIndex, key, events: ["expired"] });
  }

  #mayHoldAsSource(held: KeyEvents): boolean {
    const { pins, shard } = this.#keyspace;
    const outgoing = shard?.migrationSending(held.dbIndex, held.key, pins);
    if (outgoing?.stage !== "fenced" || !this.#holdsFor(outgoing)) return false;
    return this.#fencedBytes + bytesOf(held) <= fencedBytesMax;
  }

  /** An older target would not publish them. */
  #holdsFor({ target }: OutgoingMigration): boolean {
    const keyspace = this.#keyspace;
    return rulesAt(Math.min(keyspace.level, levelOfShard(keyspace, target))).sparesFencedKeys;
  }

  #hold(added: KeyEvents): void {
    const { dbIndex, key } = added;
    const held = this.#byKey.getOrInsert(`${dbIndex}:${key}`, { dbIndex, key, events: [], fencedBytes: 0 });
    const bytes = this.#standingOf(added) === "fenced" ? bytesOf(added) : 0;
    held.events.push(...added.events);
    held.fencedBytes += bytes;
    this.#fencedBytes += bytes;
  }

  #ofSlots(slots: readonly SlotRange[]): readonly KeyEvents[] {
    const { pins } = this.#keyspace;
    return [...this.#byKey.values()].filter(({ dbIndex, key }) =>
      hasSlot(slots, slotOfKey(pins, dbIndex, key)),
    );
  }

  #publish({ dbIndex, key, events }: KeyEvents): void {
    for (const text of events) {
      const changed = new ChangeEvent();
      const space = text.indexOf(" ");
      changed.change = (space < 0 ? text : text.slice(0, space)) as KeyChange;
      changed.dbIndex = dbIndex;
      changed.name = key;
      if (space >= 0) [changed.event, changed.expiredField] = ["hexpired", text.slice(space + 1)];
      this.#keyspace.observer?.keyChanged(changed);
    }
  }

  #standingOf({ dbIndex, key }: KeyEvents): SlotStanding {
    const { pins, shard } = this.#keyspace;
    return shard?.standingOf(slotOfKey(pins, dbIndex, key)) ?? "served";
  }

  #isStaging({ dbIndex, key }: KeyEvents): boolean {
    const { pins, shard } = this.#keyspace;
    const slot = slotOfKey(pins, dbIndex, key);
    return (
      shard?.incomingMigrations
        .values()
        .some(({ slots, stage }) => stage === "staging" && hasSlot(slots, slot)) === true
    );
  }
}

function bytesOf({ key, events }: KeyEvents): number {
  return events.reduce((sum, event) => sum + bytesPerEvent + key.length + event.length, 0);
}
