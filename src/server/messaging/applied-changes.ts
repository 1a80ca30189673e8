// The source of a node's messages and changes of keys: the log that it applies, and the polls of other shards.

import type { Clock } from "../../base/clock.ts";
import type { Config } from "../../config/config.ts";
import type { SubscriptionKind } from "../../engine/ports/client-port.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import type { Database } from "../../keyspace/database.ts";
import type { KeyspaceObserver } from "../../keyspace/keyspace-observer.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { slotOfName } from "../../shard-state/pins.ts";
import { KeyWatch } from "./key-watch.ts";
import { MessageGaps } from "./message-gaps.ts";
import type { MessageSource, MessageWait, Messaging, MessagingClients, OtherShards } from "./messaging.ts";
import { mayMatchEvents, ShardChanges } from "./shard-changes.ts";
import { ShardChannels } from "./shard-channels.ts";
import { SubscriberReports } from "./subscriber-reports.ts";

/**
 * `channel` and `shard`: a client has published it. `event`: a keyspace notification. `local-event`: one that only this node has seen.
 * `restriction`: the arguments of `ExecutionEvents.restricted`, in place of a channel and a message.
 */
export type MessageKind = "channel" | "shard" | "event" | "local-event" | "restriction";

export interface AppliedChangesOptions {
  readonly config: Config;
  readonly clock: Clock;
  readonly cluster: ClusterPort;
  readonly runId: string;
  readonly clients: MessagingClients;
  /** Sets the observer of changes to keys; null for none. */
  readonly observe: (observer: KeyspaceObserver | null) => void;
  /** Sends the commit index to the other nodes at once, because their subscribers wait for the same message. */
  readonly announce: () => void;
  /** Whether the entries being applied are from before this process started. Their messages are not delivered again. */
  readonly appliesPastEntries: () => boolean;
  /** Called for every message, including those of past entries. */
  readonly published: (channel: string, message: string, kind: MessageKind) => void;
  /** The running command has had notifications for which `published` was not called. */
  readonly eventsMissed?: () => void;
}

/** One for each node. */
export class AppliedChanges implements MessageSource {
  readonly shardChanges: ShardChanges;
  readonly afterSubscribing: readonly MessageWait[] = [(done) => this.#reports.afterReport(done)];
  readonly afterSubscribingToEvents: MessageWait = (done) => this.shardChanges.eventReaders.afterStart(done);
  readonly #messaging: Messaging;
  readonly #options: AppliedChangesOptions;
  readonly #reports: SubscriberReports;
  readonly #keyWatch: KeyWatch;
  readonly #shardChannels: ShardChannels;
  readonly #gaps: MessageGaps;
  #hasLeader = false;
  #hasHadSubscribers = false;
  /** The state in which the last `poll` found nothing that concerns messages; null if it found something. */
  #plainState: Keyspace | null = null;

  constructor(messaging: Messaging, options: AppliedChangesOptions) {
    const { config, clients } = options;
    const { subscriptions, tracking } = messaging;
    this.#messaging = messaging;
    this.#options = options;
    this.#reports = new SubscriberReports({ ...options, subscriptions });
    this.#gaps = new MessageGaps({ ...options, skipped: () => this.shardChanges.entriesSkipped() });
    this.shardChanges = new ShardChanges({
      ...options,
      gaps: this.#gaps,
      subscriptions,
      tracking,
      isCurrent: () => this.#hasLeader && !options.appliesPastEntries(),
      readersChanged: () => this.trackingChanged(),
    });
    this.#keyWatch = new KeyWatch({
      nodeId: () => options.cluster.nodeId,
      buffer: this.shardChanges.keys,
      tracking,
      eventClasses: config.watch("notify-keyspace-events"),
      revision: () => options.cluster.keyspace?.revision ?? 0,
      publish: (channel, message, occasion) => {
        this.publish(channel, message, occasion === "local" ? "local-event" : "event");
        this.shardChanges.notified(channel, message, occasion);
      },
      eventsMissed: () => {
        if (config.get("notify-keyspace-events").size === 0) return;
        this.shardChanges.entriesSkipped();
        this.#gaps.disconnect(mayMatchEvents);
        options.eventsMissed?.();
      },
    });
    this.#shardChannels = new ShardChannels({ ...options, clients: () => clients.values(), subscriptions });
    config.onChange("notify-keyspace-events", () => {
      this.#keyWatch.classesChanged();
      this.trackingChanged();
    });
  }

  /** Queues a message for this node's subscribers, to be sent when the running command is done. Returns their number. */
  publish(channel: string, message: string, kind: MessageKind): number {
    this.#options.announce();
    this.#options.published(channel, message, kind);
    if (this.#options.appliesPastEntries()) return 0;
    return this.#messaging.subscriptions.publish(channel, message, kind === "shard");
  }

  /** As `ExecutionEvents.restricted`. */
  restrict(userId: string, loss: string): void {
    this.#options.published(userId, loss, "restriction");
    if (!this.#options.appliesPastEntries()) this.#messaging.restrict(userId, loss);
  }

  /** Without a leader no changes arrive, so the clients' caches are invalidated. */
  leaderChanged(hasLeader: boolean): void {
    // The node may have left its cluster, whose data must be freed.
    this.#plainState = null;
    if (this.#hasLeader && !hasLeader) {
      this.#messaging.tracking.changesMissed();
      this.shardChanges.keys.interrupt();
      this.#messaging.tracking.send();
    }
    this.#hasLeader = hasLeader;
  }

  subscribersChanged(kind: SubscriptionKind, name: string): void {
    this.#hasHadSubscribers = true;
    this.#reports.changed(kind, name);
    this.shardChanges.subscribersChanged(kind, name);
  }

  /** Starts or stops observing changes to keys, as clients and options require. */
  trackingChanged(): void {
    this.#options.observe(this.#keyWatch.isNeeded ? this.#keyWatch : null);
  }

  /** A node has only the shard channels of its own shard. */
  afterOtherShards(shards: OtherShards, done: () => void): boolean {
    return shards === "all" && this.shardChanges.eventReaders.afterCommitted(done);
  }

  afterTracking(done: () => void): boolean {
    return this.shardChanges.keyReaders.afterStart(done);
  }

  isForeign(key: string): boolean {
    const { keyspace } = this.#options.cluster;
    if (keyspace?.shard == null || this.shardChanges.keyReaders.hearsAll) return false;
    const { table } = keyspace.shard;
    // Tracking knows keys by name alone, so the key may be in any pinned database.
    const isElsewhere = (database: Database): boolean => {
      const { pinnedSlot } = database.bySlot();
      return pinnedSlot !== null && !table.isOwn(pinnedSlot);
    };
    return (
      !table.isOwn(slotOfName(keyspace.pins, key)) ||
      (keyspace.pins.mask !== 0 && keyspace.databases.some(isElsewhere))
    );
  }

  beforeCommand(): void {
    this.#reports.flush();
  }

  beforeSending(): void {
    this.#keyWatch.tellAll();
  }

  poll(): void {
    const { keyspace } = this.#options.cluster;
    const isPlain = !this.#hasHadSubscribers && keyspace?.shard === null && keyspace.subscribers.isEmpty;
    if (isPlain && keyspace === this.#plainState) return this.shardChanges.keys.wake();
    // Gaps are known only from the first entry on.
    this.#plainState = isPlain && keyspace.clockMs > 0 ? keyspace : null;
    this.#shardChannels.poll();
    this.#gaps.poll();
    this.#reports.poll();
    this.shardChanges.poll();
  }

  stop(): void {
    this.#reports.stop();
    this.shardChanges.stop();
  }
}
