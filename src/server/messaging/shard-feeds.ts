// Keyspace notifications and client tracking across shards. A node records the changes of its own shard for the nodes of other shards, and
// polls those shards while it has clients that want their changes.

import type { Clock } from "../../base/clock.ts";
import type { ClusterPort } from "../../commands/cluster-port.ts";
import type { SubscriptionKind } from "../../commands/context.ts";
import type { FeedBatch, FeedCursor, FeedKind, FeedPort } from "../../commands/cross-shard/changes.ts";
import type { Config } from "../../config/config.ts";
import { errors } from "../../resp/errors.ts";
import { ChangeFeed } from "./change-feed.ts";
import { FeedReaders } from "./feed-readers.ts";
import type { Subscriptions } from "./subscriptions.ts";
import type { Tracking } from "./tracking.ts";

export interface ShardFeedsOptions {
  readonly config: Config;
  readonly clock: Clock;
  readonly cluster: ClusterPort;
  readonly runId: string;
  readonly subscriptions: Subscriptions;
  readonly tracking: Tracking;
  /** This node has a leader, and what it applies is new. */
  readonly isCurrent: () => boolean;
  /** `keys.isRead` may have changed. */
  readonly readersChanged: () => void;
}

/** Begins the channel of every keyspace notification. */
const eventPrefix = "__key";

/** One for each node. */
export class ShardFeeds implements FeedPort {
  readonly keys: ChangeFeed;
  readonly keyReaders: FeedReaders;
  readonly eventReaders: FeedReaders;
  readonly #events: ChangeFeed;
  readonly #options: ShardFeedsOptions;
  /** The channels and patterns with subscribers here that a notification can match. */
  readonly #eventNames = new Set<string>();

  constructor(options: ShardFeedsOptions) {
    const { cluster, subscriptions, tracking } = options;
    const revision = (): number => cluster.keyspace?.revision ?? 0;
    this.#options = options;
    this.keys = new ChangeFeed({ ...options, revision });
    this.#events = new ChangeFeed({ ...options, revision });
    this.keyReaders = new FeedReaders({
      ...options,
      kind: "keys",
      isWanted: () => tracking.clientCount > 0,
      heard: (keys) => tracking.changedElsewhere(keys),
      missed() {
        tracking.allChanged();
        options.clock.endOfTurn(() => tracking.send());
      },
      // Reads that are under way may be older than the feeds.
      began: () => tracking.recent.noteAll(),
    });
    this.eventReaders = new FeedReaders({
      ...options,
      kind: "events",
      isWanted: () => this.#eventNames.size > 0,
      heard: (texts) => subscriptions.publishFromElsewhere(texts),
      missed: () => undefined,
      began: () => undefined,
    });
  }

  refusal(): string | null {
    return this.#options.cluster.stateError() ?? (this.#options.isCurrent() ? null : errors.clusterDown);
  }

  read(kind: FeedKind, cursor: FeedCursor, done: (batch: FeedBatch) => void): void {
    (kind === "keys" ? this.keys : this.#events).read(cursor, done);
  }

  /** Records a keyspace notification; also without a reader, since one may come from a node of this shard that has died. */
  notified(channel: string, message: string, isLogged: boolean): void {
    const { cluster, config } = this.#options;
    if (this.#events.isRead || (cluster.shards !== null && config.get("follower-mode") === "standalone"))
      this.#events.add([channel, message], isLogged);
  }

  /** The number of this node's subscribers to `name` may have changed. */
  subscribersChanged(kind: SubscriptionKind, name: string): void {
    const start =
      kind === "pattern" ? name.slice(0, eventPrefix.length).split(/[*?[\\]/, 1)[0]! : eventPrefix;
    if (kind === "shard" || !name.startsWith(start) || !eventPrefix.startsWith(start)) return;
    if (this.#options.subscriptions.listenerCount(kind, name) > 0) this.#eventNames.add(`${kind} ${name}`);
    else this.#eventNames.delete(`${kind} ${name}`);
  }

  /** To be called once a turn. */
  look(): void {
    this.keyReaders.look();
    this.eventReaders.look();
  }

  stop(): void {
    this.keyReaders.stop();
    this.eventReaders.stop();
  }
}
