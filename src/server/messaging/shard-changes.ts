// Keyspace notifications and client tracking across shards. A node records the changes of its own shard for the nodes of other shards, and
// polls those shards while it has clients that want their changes.

import type { Clock } from "../../base/clock.ts";
import { rulesAt } from "../../base/level-rules.ts";
import { watchFollowerMode } from "../../engine/follower-mode.ts";
import type { ChangeBatch, ChangeCursor, ChangeKind, ChangesPort } from "../../engine/ports/changes-port.ts";
import type { FollowerMode, SubscriptionKind } from "../../engine/ports/client-port.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import type { Config } from "../../config/config.ts";
import { errors } from "../../resp/errors.ts";
import { ChangeBuffer, type Occasion } from "./change-buffer.ts";
import { ChangePollers } from "./change-pollers.ts";
import { markedKeysOf, plainBatchOf } from "./key-changes.ts";
import type { MessageGaps } from "./message-gaps.ts";
import type { Subscriptions } from "./subscriptions.ts";
import type { Tracking } from "./tracking.ts";

export interface ShardChangesOptions {
  readonly config: Config;
  readonly clock: Clock;
  readonly cluster: ClusterPort;
  readonly runId: string;
  readonly subscriptions: Subscriptions;
  readonly tracking: Tracking;
  readonly gaps: MessageGaps;
  /** This node has a leader, and what it applies is new. */
  readonly isCurrent: () => boolean;
  /** `keys.isRead` may have changed. */
  readonly readersChanged: () => void;
}

/** The channel of every keyspace notification begins with one of these. */
const eventPrefixes = ["__key", "__subkey"];

/** One for each node. */
export class ShardChanges implements ChangesPort {
  readonly keys: ChangeBuffer;
  readonly keyReaders: ChangePollers;
  readonly eventReaders: ChangePollers;
  readonly #events: ChangeBuffer;
  readonly #options: ShardChangesOptions;
  readonly #followerMode: () => FollowerMode;
  /** The channels and patterns with subscribers here that a notification can match. */
  readonly #eventNames = new Set<string>();

  constructor(options: ShardChangesOptions) {
    const { cluster, subscriptions, tracking } = options;
    const revision = (): number => cluster.keyspace?.revision ?? 0;
    this.#options = options;
    this.#followerMode = watchFollowerMode(options.config, cluster);
    this.keys = new ChangeBuffer({ ...options, revision, index: () => 0 });
    this.#events = new ChangeBuffer({
      ...options,
      revision,
      index: () => cluster.begunIndex,
      filledAfter: () => ({ revision: cluster.keyspace?.loadedRevision ?? 0, index: cluster.restoredIndex }),
    });
    const missed = (): void => {
      tracking.changesMissed();
      options.clock.endOfTurn(() => tracking.send());
    };
    this.keyReaders = new ChangePollers({
      ...options,
      followerMode: this.#followerMode,
      kind: "keys",
      isWanted: () => tracking.clientCount > 0,
      patienceMs: () => 0,
      heard: (pairs) => tracking.changedElsewhere(pairs),
      missed,
      // Reads that are under way may be older than the polls, and so may the keys that were read meanwhile.
      began: missed,
    });
    const hasEvents = (): boolean => options.config.get("notify-keyspace-events").size > 0;
    this.eventReaders = new ChangePollers({
      ...options,
      followerMode: this.#followerMode,
      kind: "events",
      isWanted: () => this.#eventNames.size > 0,
      // Notifications begin with the first answer, so a subscription that is confirmed without one has to end when it comes.
      patienceMs: () => (hasEvents() ? options.config.get("leader-wait-timeout") : 0),
      heard: (texts) => subscriptions.publishFromElsewhere(texts),
      missed: () => undefined,
      incomplete: (shardId, isFirst) => {
        if (isFirst && !hasEvents()) return;
        // Older builds call a batch incomplete whenever another node answers.
        if (!rulesAt(cluster.shards?.levelOf(shardId) ?? 0).reportsChangeGaps) return;
        options.gaps.disconnect((kind, name) => this.#eventNames.has(`${kind} ${name}`));
      },
      began: () => undefined,
    });
  }

  refusal(): string | null {
    return this.#options.cluster.stateError() ?? (this.#options.isCurrent() ? null : errors.clusterDown);
  }

  read(
    kind: ChangeKind,
    cursor: ChangeCursor,
    readerId: number | null,
    done: (batch: ChangeBatch) => void,
  ): void {
    (kind === "keys" ? this.keys : this.#events).read(cursor, (batch) =>
      done(
        kind === "keys" && readerId !== null
          ? { ...batch, texts: markedKeysOf(batch.changes, readerId) }
          : plainBatchOf(batch),
      ),
    );
  }

  /** Records a keyspace notification; also without a reader, since one may come from a node of this shard that has died. */
  notified(channel: string, message: string, occasion: Occasion): void {
    const { cluster } = this.#options;
    if (this.#events.isRead || (cluster.shards !== null && this.#followerMode() === "standalone"))
      this.#events.add([channel, message], occasion);
  }

  /** This node has not applied some entries, and so lacks their notifications. */
  entriesSkipped(): void {
    this.#events.interrupt();
  }

  /** The number of this node's subscribers to `name` may have changed. */
  subscribersChanged(kind: SubscriptionKind, name: string): void {
    if (!mayMatchEvents(kind, name)) return;
    if (this.#options.subscriptions.listenerCount(kind, name) > 0) this.#eventNames.add(`${kind} ${name}`);
    else this.#eventNames.delete(`${kind} ${name}`);
  }

  /** To be called once a turn. */
  poll(): void {
    // A gateway gets the changes together with the replies, so a read that follows a write is not taken for older than it.
    this.keys.wake();
    this.keyReaders.poll();
    this.eventReaders.poll();
  }

  stop(): void {
    this.keyReaders.stop();
    this.eventReaders.stop();
  }
}

/** Whether a keyspace notification can match a subscription. */
export function mayMatchEvents(kind: SubscriptionKind, name: string): boolean {
  return eventPrefixes.some((prefix) => {
    const start = kind === "pattern" ? name.slice(0, prefix.length).split(/[*?[\\]/, 1)[0]! : prefix;
    return kind !== "shard" && name.startsWith(start) && prefix.startsWith(start);
  });
}
