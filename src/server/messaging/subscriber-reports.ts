// Keeps this node's part of the replicated subscriber counts (keyspace/subscriber-counts.ts) equal to its real subscribers. One report is
// under way at a time, with the counts that differ from the applied state. When that state has changed in another way (a restart, a
// snapshot, or a leader that took this node for dead), all counts are compared again.
//
// A client's SUBSCRIBE or UNSUBSCRIBE is confirmed once it has been reported, also to the other shards, so that every later PUBLISH counts right. It is confirmed
// without that when there is no leader, or after a second: messages are delivered either way.

import type { Clock, Timer } from "../../base/clock.ts";
import type { SubscriptionKind } from "../../engine/ports/client-port.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import { subscribersCommand } from "../../commands/pubsub/reporting.ts";
import type { SubscriptionsPort } from "../../engine/ports/server-port.ts";
import { type SubscriberCounts, subscriptionKinds } from "../../keyspace/subscriber-counts.ts";

export interface SubscriberReportsOptions {
  readonly clock: Clock;
  readonly cluster: Pick<ClusterPort, "afterRelay" | "calls" | "keyspace" | "nodeId" | "stateError">;
  readonly subscriptions: SubscriptionsPort;
}

const namesPerReportMax = 10_000;
const reportBytesMax = 1024 * 1024;
const retryMs = 100;
const confirmMsMax = 1000;

export class SubscriberReports {
  readonly #options: SubscriberReportsOptions;
  /** The names whose counts may differ from the replicated ones. */
  readonly #changed: Readonly<Record<SubscriptionKind, Set<string>>> = {
    channel: new Set(),
    pattern: new Set(),
    shard: new Set(),
  };
  /** The counts that `#changed` refers to, and how many reports about this node they will have applied. */
  #counts: SubscriberCounts | null = null;
  #reportCount = 0;
  /** A report is scheduled or under way, or has failed a moment ago. */
  #isBusy = false;
  /** The callbacks that wait for the next report, and for the report in flight. */
  readonly #waiting: (() => void)[] = [];
  #reported: (() => void)[] = [];
  #deadline: Timer | null = null;
  #hasFailed = false;
  #isStopped = false;

  constructor(options: SubscriberReportsOptions) {
    this.#options = options;
  }

  /** A client of this node has subscribed to `name`, or unsubscribed. */
  changed(kind: SubscriptionKind, name: string): void {
    if (this.#current === null) {
      this.#counts = null;
      return;
    }
    this.#changed[kind].add(name);
    this.#schedule();
  }

  /** Calls `done` later, when the changes so far are reported. False, without a call, if there is nothing to wait for. */
  afterReport(done: () => void): boolean {
    if (!this.#isBusy || this.#hasFailed) return false;
    this.#waiting.push(done);
    this.#deadline ??= this.#options.clock.after(confirmMsMax, () => this.#giveUp());
    return true;
  }

  /** To be called after entries have been applied. Cheap. */
  poll(): void {
    if (!this.#isBusy && this.#isOutdated(this.#current)) this.#schedule();
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Null while this node cannot report. */
  get #current(): SubscriberCounts | null {
    const { keyspace } = this.#options.cluster;
    return this.#isStopped || keyspace === null || !keyspace.rules.countsSubscribers
      ? null
      : keyspace.subscribers;
  }

  #isOutdated(counts: SubscriberCounts | null): boolean {
    if (counts === null) return false;
    return (
      counts !== this.#counts || counts.reportCountOf(this.#options.cluster.nodeId) !== this.#reportCount
    );
  }

  #schedule(): void {
    if (this.#isBusy) return;
    this.#isBusy = true;
    this.#options.clock.endOfTurn(this.#report);
  }

  readonly #report = (): void => {
    const { cluster } = this.#options;
    const counts = this.#current;
    if (counts === null) return this.#end();
    if (cluster.stateError() !== null) return this.#retryLater();
    if (this.#isOutdated(counts)) this.#compareAll(counts);
    const changes = this.#takeChanges(counts);
    if (changes.length === 0) return this.#end();
    if (subscriptionKinds.every((kind) => this.#changed[kind].size === 0))
      this.#reported = this.#waiting.splice(0);
    this.#reportCount++;
    cluster.calls.write([subscribersCommand.name, String(cluster.nodeId), ...changes], (error) => {
      if (error !== null) return this.#failed(changes);
      this.#hasFailed = false;
      this.#releaseAfterRelay(this.#reported.splice(0));
      this.#deadline?.cancel();
      this.#deadline =
        this.#waiting.length === 0 ? null : this.#options.clock.after(confirmMsMax, () => this.#giveUp());
      // Not within the entry that is being applied.
      this.#options.clock.endOfTurn(this.#report);
    });
  };

  #compareAll(counts: SubscriberCounts): void {
    const { cluster, subscriptions } = this.#options;
    this.#counts = counts;
    this.#reportCount = counts.reportCountOf(cluster.nodeId);
    for (const kind of subscriptionKinds) {
      const changed = this.#changed[kind];
      for (const name of subscriptions.names(kind)) changed.add(name);
      for (const name of counts.ofNode(cluster.nodeId, kind)?.keys() ?? []) changed.add(name);
    }
  }

  /** Kind, name and count of as many changes as one report takes. */
  #takeChanges(counts: SubscriberCounts): string[] {
    const { cluster, subscriptions } = this.#options;
    const changes: string[] = [];
    let sizeBytes = 0;
    for (const kind of subscriptionKinds) {
      const reported = counts.ofNode(cluster.nodeId, kind);
      for (const name of this.#changed[kind]) {
        if (changes.length >= 3 * namesPerReportMax || sizeBytes >= reportBytesMax) return changes;
        this.#changed[kind].delete(name);
        const count = subscriptions.listenerCount(kind, name);
        if (count === (reported?.get(name) ?? 0)) continue;
        changes.push(kind, name, String(count));
        sizeBytes += name.length;
      }
    }
    return changes;
  }

  /** If the report was executed nevertheless, the count of reports shows that. */
  #failed(changes: readonly string[]): void {
    this.#reportCount--;
    for (let at = 0; at < changes.length; at += 3)
      this.#changed[changes[at] as SubscriptionKind].add(changes[at + 1]!);
    this.#retryLater();
  }

  #retryLater(): void {
    this.#giveUp();
    this.#options.clock.after(retryMs, this.#report);
  }

  #giveUp(): void {
    this.#hasFailed = true;
    this.#releaseAll();
  }

  #end(): void {
    this.#isBusy = false;
    this.#hasFailed = false;
    this.#releaseAll();
  }

  #releaseAll(): void {
    this.#deadline?.cancel();
    this.#deadline = null;
    this.#release(this.#reported);
    this.#release(this.#waiting);
  }

  #releaseAfterRelay(waiting: (() => void)[]): void {
    const { cluster } = this.#options;
    const release = (): void => this.#release(waiting);
    const shard = cluster.keyspace?.shard ?? null;
    const hasOthers = shard !== null && shard.remoteShards.size > 0 && waiting.length > 0;
    if (!hasOthers || !cluster.afterRelay(shard.id, null, release)) release();
  }

  #release(waiting: (() => void)[]): void {
    for (const done of waiting.splice(0)) this.#options.clock.endOfTurn(done);
  }
}
