// Keeps this node's part of the replicated subscriber counts (keyspace/subscriber-counts.ts) equal to its real subscribers. Changes are
// reported at the end of the turn, or earlier if a client's command is about to be logged, so that its PUBLISH counts them. When the applied
// counts have changed in another way (a restart, a snapshot, or a leader that took this node for dead), all counts are compared again.
//
// A client's SUBSCRIBE or UNSUBSCRIBE is confirmed once it has been reported, also to the other shards, so that every later PUBLISH counts right. It is confirmed
// without that when there is no leader, or after a second: messages are delivered either way.

import type { Clock } from "../../base/clock.ts";
import type { SubscriptionKind } from "../../engine/ports/client-port.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import { subscribersCommand } from "../../commands/pubsub/reporting.ts";
import type { SubscriptionsPort } from "../../engine/ports/server-port.ts";
import { type SubscriberCounts, subscriptionKinds } from "../../keyspace/subscriber-counts.ts";

export interface SubscriberReportsOptions {
  readonly clock: Clock;
  readonly cluster: Pick<
    ClusterPort,
    "afterRelay" | "calls" | "isWitness" | "keyspace" | "nodeId" | "stateError"
  >;
  readonly subscriptions: SubscriptionsPort;
}

type Callbacks = (() => void)[];

const namesPerReportMax = 10_000;
const reportBytesMax = 1024 * 1024;
/** While so many reports are under way, further changes are collected. */
const openReportsMax = 64;
const retryMs = 100;
/** A change of subscriptions is confirmed after so long, even if it is not counted yet. */
export const confirmMsMax = 1000;

export class SubscriberReports {
  readonly #options: SubscriberReportsOptions;
  /** The names whose counts have yet to be reported. */
  readonly #changed: Readonly<Record<SubscriptionKind, Set<string>>> = {
    channel: new Set(),
    pattern: new Set(),
    shard: new Set(),
  };
  /** The counts that `#changed` refers to, and how many reports about this node they will have applied. */
  #counts: SubscriberCounts | null = null;
  #reportCount = 0;
  /** For each report under way, oldest first, the callbacks that wait for it. */
  readonly #open: Callbacks[] = [];
  /** The callbacks that wait for the next report. */
  readonly #waiting: Callbacks = [];
  #isScheduled = false;
  /** A report has failed a moment ago, and none is sent. */
  #isPausing = false;
  /** The last report has failed or is overdue: nobody waits for reports until one succeeds. */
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
    const callbacks = this.#hasChanges ? this.#waiting : this.#open.at(-1);
    if (callbacks === undefined || this.#hasFailed) return false;
    callbacks.push(done);
    return true;
  }

  /** A client's command is about to go to the log: the changes so far go before it. Cheap. */
  flush(): void {
    if (this.#isScheduled) this.#report();
  }

  /** To be called after entries have been applied. Cheap. */
  poll(): void {
    if (this.#open.length === 0 && this.#isOutdated(this.#current)) this.#schedule();
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Null while this node cannot report. */
  get #current(): SubscriberCounts | null {
    const { isWitness, keyspace } = this.#options.cluster;
    return this.#isStopped || isWitness || keyspace === null || !keyspace.rules.countsSubscribers
      ? null
      : keyspace.subscribers;
  }

  get #hasChanges(): boolean {
    return subscriptionKinds.some((kind) => this.#changed[kind].size > 0);
  }

  #isOutdated(counts: SubscriberCounts | null): boolean {
    if (counts === null) return false;
    return (
      counts !== this.#counts || counts.reportCountOf(this.#options.cluster.nodeId) !== this.#reportCount
    );
  }

  #schedule(): void {
    if (this.#isScheduled || this.#isPausing) return;
    this.#isScheduled = true;
    this.#options.clock.endOfTurn(() => this.flush());
  }

  #report(): void {
    const counts = this.#current;
    this.#isScheduled = false;
    if (counts === null) return this.#forgetChanges();
    if (this.#options.cluster.stateError() !== null) return this.#retryLater();
    if (this.#open.length === 0 && this.#isOutdated(counts)) this.#compareAll(counts);
    while (this.#hasChanges && this.#open.length < openReportsMax && !this.#isPausing) {
      const changes = this.#takeChanges(counts);
      const callbacks = this.#hasChanges ? [] : this.#waiting.splice(0);
      if (changes.length > 0) this.#send(changes, callbacks);
      else this.#release(callbacks);
    }
    if (this.#open.length === 0 && !this.#isPausing) this.#hasFailed = false;
  }

  #send(changes: readonly string[], callbacks: Callbacks): void {
    const { clock, cluster } = this.#options;
    const deadline = clock.after(confirmMsMax, () => this.#giveUp());
    this.#open.push(callbacks);
    this.#reportCount++;
    cluster.calls.write([subscribersCommand.name, String(cluster.nodeId), ...changes], (error) => {
      deadline.cancel();
      if (error !== null) this.#failed(changes);
      else {
        this.#hasFailed = false;
        this.#releaseAfterRelay(callbacks.splice(0));
      }
      this.#open.splice(this.#open.indexOf(callbacks), 1);
      if (this.#hasChanges) this.#schedule();
    });
  }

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

  /** Kind, name and count of as many changes as one report takes. A count that is applied already is left out, unless a report may yet change it. */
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
        if (this.#open.length === 0 && count === (reported?.get(name) ?? 0)) continue;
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
    if (this.#isPausing) return;
    this.#isPausing = true;
    this.#options.clock.after(retryMs, () => {
      this.#isPausing = false;
      this.#report();
    });
  }

  #giveUp(): void {
    this.#hasFailed = true;
    for (const callbacks of [...this.#open, this.#waiting]) this.#release(callbacks);
  }

  /** All counts are compared when this node can report again. */
  #forgetChanges(): void {
    this.#counts = null;
    for (const kind of subscriptionKinds) this.#changed[kind].clear();
    this.#release(this.#waiting);
  }

  #releaseAfterRelay(callbacks: Callbacks): void {
    const { cluster } = this.#options;
    const release = (): void => this.#release(callbacks);
    const shard = cluster.keyspace?.shard ?? null;
    const hasOthers = shard !== null && shard.remoteShards.size > 0 && callbacks.length > 0;
    if (!hasOthers || !cluster.afterRelay(shard.id, null, release)) release();
  }

  #release(callbacks: Callbacks): void {
    for (const done of callbacks.splice(0)) this.#options.clock.endOfTurn(done);
  }
}
