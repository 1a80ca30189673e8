// Each change of a key is announced once, right after it was made, to the subscribers of its keyspace. A node on which no feature needs
// that has no subscribers. A subscriber must not change the keyspace while it is called.

import { asString, type ByteString } from "../base/byte-range.ts";
import type { ValueType } from "../values/value.ts";

/**
 * `changed`: the value has changed. `emptied`: the last element was removed, and the key with it. `removed`: deleted, as by DEL.
 * `evicted`: deleted to free memory. `expired` is announced when the key is freed, which may be after a later command of the same
 * entry.
 */
export type KeyChange =
  "created" | "changed" | "emptied" | "removed" | "expired" | "evicted" | "deadlineSet" | "deadlineCleared";

/**
 * On whose behalf keys change. Expiry and eviction can happen under any origin, so they are kinds of change.
 *
 * - `command`: a client's command, or the start of an entry
 * - `transaction`: values are copied between the shards of a cross-shard transaction
 * - `migration`: an incoming slot migration stages keys
 * - `accept`: its keys become this shard's
 * - `cleanup`: the keys of an abandoned migration are removed
 * - `loss`: a key gets a lost value (records/cold-records.ts)
 */
export type ChangeOrigin = "command" | "transaction" | "migration" | "accept" | "cleanup" | "loss";

/** One change. The object is reused, so a subscriber copies what it keeps. */
export class ChangeEvent {
  change: KeyChange = "changed";
  dbIndex = 0;
  /** The key, as the command has it. */
  name: ByteString = "";
  /**
   * The name of the keyspace notification, if neither the kind of change nor the command determines it; "" for a change without
   * one.
   */
  event: string | undefined = undefined;
  origin: ChangeOrigin = "command";
  /** The type of the value, if a command has created the key or has deleted it first (`Database.setAnew`). */
  createdAs: ValueType | null = null;
  /** The field of a hash whose expiry is the change. */
  expiredField: string | null = null;
  /** The expiry or eviction of a key that an incoming slot migration has staged. Clients hear of it later, if at all. */
  isStaged = false;
  /** The change gets no notification now, because its slot changes owners. Set by held-notifications.ts. */
  isWithheld = false;
  /** Of the key before the change; meaningless for one that is created. */
  oldVersion = 0;
  sequence = 0;

  get key(): string {
    return (this.name = asString(this.name));
  }
}

export interface ChangeSubscriber {
  keyChanged(event: ChangeEvent): void;
  /** A named event that goes with a change and is no change itself (`Database.notice`). */
  keyNoticed?(event: ChangeEvent): void;
  /** All keys of a database were removed at once, or became those of another (SWAPDB). */
  databaseChanged(dbIndex: number): void;
}

/** The order of the calls. Indexes and clients belong to one node. The others build replicated state, so their order is fixed. */
const roles = ["indexes", "feeds", "migrations", "held", "waiters", "clients", "effects"] as const;

export type SubscriberRole = (typeof roles)[number];

/** The subscribers of one keyspace, at most one in each role. */
export class ChangeEvents {
  /** Filled by `Timeline` before it calls `announce` or `announceNotice`. */
  readonly next = new ChangeEvent();
  /** Whether the read of a missing key is an event. */
  announcesMisses = true;
  readonly #byRole: (ChangeSubscriber | null)[] = roles.map(() => null);
  #subscribers: readonly ChangeSubscriber[] = [];

  get hasSubscribers(): boolean {
    return this.#subscribers.length > 0;
  }

  get origin(): ChangeOrigin {
    return this.next.origin;
  }

  /** Replaces the subscriber in that role; null leaves none. */
  subscribe(role: SubscriberRole, subscriber: ChangeSubscriber | null): void {
    const at = roles.indexOf(role);
    if (this.#byRole[at] === subscriber) return;
    this.#byRole[at] = subscriber;
    this.#subscribers = this.#byRole.filter((each) => each !== null);
  }

  /** The changes that `change` makes have that origin. */
  withOrigin(origin: ChangeOrigin, change: () => void): void {
    const outer = this.next.origin;
    this.next.origin = origin;
    try {
      change();
    } finally {
      this.next.origin = outer;
    }
  }

  announce(): void {
    const subscribers = this.#subscribers;
    for (let at = 0; at < subscribers.length; at++) subscribers[at]!.keyChanged(this.next);
  }

  announceNotice(): void {
    for (const subscriber of this.#subscribers) subscriber.keyNoticed?.(this.next);
  }

  announceDatabase(dbIndex: number): void {
    for (const subscriber of this.#subscribers) subscriber.databaseChanged(dbIndex);
  }
}

/** Whether notifications and invalidations tell of the change. Keys that only move between shards have not changed for clients. */
export function isVisibleToClients({ origin, isStaged }: ChangeEvent): boolean {
  return origin === "command" && !isStaged;
}

/** Whether no command has asked for the change. */
export function isAutomatic(change: KeyChange, event: string | undefined): boolean {
  return change === "expired" || change === "evicted" || event === "hexpired";
}
