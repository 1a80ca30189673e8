// What one client listens to. A client that listens to nothing, as most, holds no more than this object.

import type { SubscriberPort, SubscriptionKind } from "../../engine/ports/client-port.ts";
import type { MessageTarget } from "./push-message.ts";
import type { Subscriptions } from "./subscriptions.ts";

const kinds: readonly SubscriptionKind[] = ["channel", "pattern", "shard"];

/** Owned by its client, which calls `clear` when it goes. */
export class Subscriber implements SubscriberPort {
  /** It listens to something; read for each of the client's commands. */
  isActive = false;
  readonly #subscriptions: Subscriptions;
  readonly #target: MessageTarget;
  #names: Readonly<Record<SubscriptionKind, Set<string>>> | null = null;
  /** The kinds and names of the subscriptions that get no messages. */
  #muted: Set<string> | null = null;

  constructor(subscriptions: Subscriptions, target: MessageTarget) {
    this.#subscriptions = subscriptions;
    this.#target = target;
  }

  get hasMuted(): boolean {
    return this.#muted !== null && this.#muted.size > 0;
  }

  names(kind: SubscriptionKind): readonly string[] {
    return this.#names === null ? [] : [...this.#names[kind]];
  }

  count(kind: SubscriptionKind): number {
    return this.#names === null ? 0 : this.#names[kind].size;
  }

  add(kind: SubscriptionKind, name: string): void {
    this.#names ??= { channel: new Set(), pattern: new Set(), shard: new Set() };
    this.#names[kind].add(name);
    this.#subscriptions.add(kind, name, this.#target);
    this.isActive = true;
  }

  remove(kind: SubscriptionKind, name: string): void {
    if (this.#names === null || !this.#names[kind].delete(name)) return;
    this.#muted?.delete(`${kind} ${name}`);
    this.#subscriptions.remove(kind, name, this.#target);
    if (kinds.some((any) => this.count(any) > 0)) return;
    this.#names = null;
    this.isActive = false;
  }

  /** Stops the messages of the subscriptions that `isLost` names. They remain in `names` and `count` until they are removed. */
  mute(isLost: (kind: SubscriptionKind, name: string) => boolean): void {
    if (!this.isActive) return;
    for (const kind of kinds)
      for (const name of this.names(kind).filter((each) => isLost(kind, each))) {
        (this.#muted ??= new Set()).add(`${kind} ${name}`);
        this.#subscriptions.remove(kind, name, this.#target);
      }
  }

  clear(): void {
    for (const kind of kinds) for (const name of this.names(kind)) this.remove(kind, name);
  }
}
