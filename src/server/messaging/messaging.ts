// Everything that this process pushes to its clients: messages and changes of keys from its source, in log order, and other clients'
// commands for MONITOR. The pushes that a command causes are sent after its reply has been written.

import type { Clock } from "../../base/clock.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";
import type { Config } from "../../config/config.ts";
import { lostBy } from "../../engine/permissions/channel-loss.ts";
import type { ClientPort, SubscriptionKind } from "../../engine/ports/client-port.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import { Monitors } from "./monitors.ts";
import { Outbox } from "./outbox.ts";
import { SentinelEvents } from "./sentinel-events.ts";
import { Subscriptions } from "./subscriptions.ts";
import { Tracking, type TrackingClient } from "./tracking.ts";

/** Calls `done` later. False, without a call, if there is nothing to wait for. */
export type MessageWait = (done: () => void) => boolean;

/** The shards whose messages concern a change of subscriptions: all for keyspace notifications, and its owner for a shard channel. */
export type OtherShards = "all" | ReadonlySet<string>;

/** Where messages and changes of keys come from: the log that a node applies, or the links of a gateway. */
export interface MessageSource {
  /** The number of this process's subscribers to `name` may have changed. */
  subscribersChanged(kind: SubscriptionKind, name: string): void;
  /** What a change of subscriptions waits for: the end of a gap in the messages, which may yet be filled. */
  afterGap?(done: () => void): boolean;
  /** It also waits for the messages that these shards have committed, as `ClusterPort.catchUp` does for the own one. */
  afterOtherShards(shards: OtherShards, done: () => void): boolean;
  /** What the reply to a change of subscriptions waits for. */
  readonly afterSubscribing: readonly MessageWait[];
  /** What it also waits for if the client has subscribed to keyspace notifications. */
  readonly afterSubscribingToEvents?: MessageWait;
  /** Some client has switched tracking or MONITOR on or off. */
  trackingChanged(): void;
  /** What the reply to CLIENT TRACKING ON waits for. */
  afterTracking(done: () => void): boolean;
  /** As `TrackingOptions.isForeign`. */
  isForeign(key: string): boolean;
  /** A client's data command is about to be handed on. Cheap. */
  beforeCommand(): void;
  /** The pushes of a command are about to be sent. Cheap. */
  beforeSending(): void;
  /** Called once a turn. */
  poll(): void;
  stop(): void;
}

/** By id. */
export type MessagingClients = ReadonlyMap<number, ClientPort & { readonly inbox: TrackingClient }>;

export interface MessagingOptions {
  readonly config: Config;
  readonly clock: Clock;
  readonly memoryBudget: MemoryBudget;
  /** Null on a gateway, which is no Sentinel. */
  readonly node: { readonly cluster: ClusterPort } | null;
  readonly clients: MessagingClients;
  readonly messageSource: (messaging: Messaging, clients: MessagingClients) => MessageSource;
}

export class Messaging {
  readonly outbox: Outbox = new Outbox();
  readonly subscriptions = new Subscriptions(this.outbox, (kind, name) =>
    this.source.subscribersChanged(kind, name),
  );
  readonly tracking: Tracking;
  readonly monitors: Monitors;
  readonly source: MessageSource;
  readonly #sentinelEvents: SentinelEvents | null;
  readonly #clients: MessagingClients;

  constructor(options: MessagingOptions) {
    const { config, clock, clients } = options;
    this.#clients = clients;
    this.monitors = new Monitors(clock);
    this.tracking = new Tracking({
      clock,
      outbox: this.outbox,
      clientById: (id) => clients.get(id)?.inbox,
      keysMax: trackedKeysMaxOf(options),
      isForeign: (key) => this.source.isForeign(key),
    });
    config.onChange("tracking-table-max-keys", () => {
      this.tracking.trim();
      clock.endOfTurn(() => this.tracking.send());
    });
    this.#sentinelEvents =
      options.node &&
      new SentinelEvents({
        config,
        cluster: options.node.cluster,
        // Sentinel events do not go through the log, unlike clients' messages.
        publish: (channel, messageFor) => this.subscriptions.publishToEach(channel, messageFor),
      });
    this.source = options.messageSource(this, clients);
  }

  /** Sends the pushes that logged commands have caused; to be called after a command's reply has been written. */
  send(): void {
    this.source.beforeSending();
    this.outbox.send();
  }

  /** As `send`, and also sends the pushes that no local reply triggers and those that are batched once a turn. */
  endTurn(): void {
    this.source.poll();
    this.send();
    this.tracking.broadcast();
  }

  /** As `ExecutionEvents.restricted`, for the subscriptions that it `concerns`. O(clients). */
  restrict(
    userId: string,
    loss: string,
    concerns: (kind: SubscriptionKind, name: string) => boolean = () => true,
  ): void {
    if (this.subscriptions.isEmpty) return;
    const wasLost = lostBy(loss);
    const isLost = (kind: SubscriptionKind, name: string): boolean =>
      concerns(kind, name) && wasLost(name, kind === "pattern");
    this.outbox.postAction(() => {
      for (const client of this.#clients.values()) if (client.userId === userId) client.loseChannels(isLost);
    });
  }

  /** The client has switched tracking on or off. */
  trackingChanged(client: TrackingClient): void {
    if (client.tracking === null) this.tracking.remove(client);
    else this.tracking.add(client);
    this.source.trackingChanged();
  }

  /** A client has asked for the master by this name. */
  masterAskedFor(name: string): void {
    this.#sentinelEvents?.addName(name);
  }

  /** Sends Sentinel events about changes of the nodes; to be called between replies. */
  publishNodeChanges(): void {
    this.#sentinelEvents?.poll();
    this.outbox.send();
  }
}

/** `tracking-table-max-keys`, or fewer while memory is short. An invalidated key costs its client only a read. */
function trackedKeysMaxOf({ config, memoryBudget }: MessagingOptions): () => number {
  const configured = config.watch("tracking-table-max-keys");
  const bytesPerKey = 200;
  return () => {
    const { isShort, marginBytes } = memoryBudget;
    if (!isShort) return configured();
    return Math.min(configured() || Infinity, Math.ceil(marginBytes / 8 / bytesPerKey));
  };
}
