// Who listens to which channels on this node, by channel; by client it is in `subscriber.ts`. Every message published in the
// cluster comes by here, in the order of the log, and is encoded once however many listen.

import { matchesGlob } from "../../base/glob.ts";
import type { SubscriptionKind } from "../../engine/ports/client-port.ts";
import type { SubscriptionsPort } from "../../engine/ports/server-port.ts";
import type { ClientLink } from "../../shard-state/client-address.ts";
import type { Outbox } from "./outbox.ts";
import { type MessageTarget, PushMessage } from "./push-message.ts";

type Listeners = Map<string, Set<MessageTarget>>;

export class Subscriptions implements SubscriptionsPort {
  readonly #outbox: Outbox;
  /** Is told when the number of listeners to a name may have changed. */
  readonly #changed: (kind: SubscriptionKind, name: string) => void;
  readonly #listeners: Readonly<Record<SubscriptionKind, Listeners>> = {
    channel: new Map(),
    pattern: new Map(),
    shard: new Map(),
  };

  constructor(outbox: Outbox, changed: (kind: SubscriptionKind, name: string) => void = () => undefined) {
    this.#outbox = outbox;
    this.#changed = changed;
  }

  get isEmpty(): boolean {
    return Object.values(this.#listeners).every(({ size }) => size === 0);
  }

  names(kind: SubscriptionKind): Iterable<string> {
    return this.#listeners[kind].keys();
  }

  count(kind: SubscriptionKind): number {
    return this.#listeners[kind].size;
  }

  listenerCount(kind: SubscriptionKind, name: string): number {
    return this.#listeners[kind].get(name)?.size ?? 0;
  }

  add(kind: SubscriptionKind, name: string, target: MessageTarget): void {
    const listeners = this.#listeners[kind].get(name);
    if (listeners === undefined) this.#listeners[kind].set(name, new Set([target]));
    else listeners.add(target);
    this.#changed(kind, name);
  }

  remove(kind: SubscriptionKind, name: string, target: MessageTarget): void {
    const listeners = this.#listeners[kind].get(name);
    if (listeners?.delete(target) === true && listeners.size === 0) this.#listeners[kind].delete(name);
    this.#changed(kind, name);
  }

  /**
   * Posts a message to all who listen to `channel`, and returns how many times it will be received: a client that listens
   * to the channel and to patterns that match gets it for each.
   */
  publish(channel: string, message: string, isSharded: boolean, choose = everybody): number {
    const { channel: channels, pattern: patterns, shard } = this.#listeners;
    const listeners = (isSharded ? shard : channels).get(channel);
    let count = 0;
    if (listeners !== undefined) {
      this.#outbox.post(messageOf([isSharded ? "smessage" : "message", channel, message]), choose(listeners));
      count += listeners.size;
    }
    if (isSharded || patterns.size === 0) return count;
    for (const [pattern, matching] of patterns) {
      if (!matchesGlob(pattern, channel)) continue;
      this.#outbox.post(messageOf(["pmessage", pattern, channel, message]), choose(matching));
      count += matching.size;
    }
    return count;
  }

  /** Hands on another shard's keyspace notifications, channels and messages in turn; to be called between replies. */
  publishFromElsewhere(texts: readonly string[]): void {
    for (let at = 0; at + 1 < texts.length; at += 2)
      this.publish(texts[at]!, texts[at + 1]!, false, plainClients);
    this.#outbox.send();
  }

  /** As `publish`, for a message whose text depends on how the listener is connected. */
  publishToEach(channel: string, messageFor: (link: ClientLink) => string): void {
    const post = (head: readonly string[], listeners: Iterable<MessageTarget>): void => {
      for (const target of listeners)
        this.#outbox.post(messageOf([...head, channel, messageFor(target.link ?? {})]), [target]);
    };
    post(["message"], this.#listeners.channel.get(channel) ?? []);
    for (const [pattern, matching] of this.#listeners.pattern)
      if (matchesGlob(pattern, channel)) post(["pmessage", pattern], matching);
  }
}

function everybody(listeners: Iterable<MessageTarget>): Iterable<MessageTarget> {
  return listeners;
}

function plainClients(listeners: Iterable<MessageTarget>): Iterable<MessageTarget> {
  return [...listeners].filter(({ followsRedirects }) => followsRedirects !== true);
}

function messageOf(parts: readonly string[]): PushMessage {
  return new PushMessage((reply) => {
    reply.push(parts.length);
    for (const part of parts) reply.bulk(part);
  });
}
