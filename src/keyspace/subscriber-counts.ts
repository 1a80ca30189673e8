// How many clients of each node subscribe to which channels. It is replicated, so that PUBLISH and PUBSUB give the same answer on every
// replica, also within a script. Each node reports its own counts through the log (RAFT.SUBSCRIBERS).

import type { Budget } from "../base/budget.ts";
import { matchesGlob } from "../base/glob.ts";
import { more, type PartReader, type PartSteps, type PartWriter } from "../values/collections/collection.ts";

export const subscriptionKinds = ["channel", "pattern", "shard"] as const;
type Kind = (typeof subscriptionKinds)[number];
type Counts = Readonly<Record<Kind, Map<string, number>>>;

/** Gateways have the ids from this one on, above those of all nodes. */
export const gatewayIdMin = 2 ** 32;

export class SubscriberCounts {
  /** Only nodes that have subscribers. */
  readonly #byNode = new Map<number, Counts>();
  readonly #totals = noCounts();
  /** Not replicated: how many reports about each node this object has applied. */
  readonly #reportCounts = new Map<number, number>();

  /** Not replicated: the channels and patterns whose totals have changed. Null while they are not tracked. */
  changed: Readonly<Record<Kind, Set<string>>> | null = null;

  get nodeIds(): Iterable<number> {
    return this.#byNode.keys();
  }

  get isEmpty(): boolean {
    return this.#byNode.size === 0;
  }

  /** What at least one client of any node subscribes to. The order may differ between replicas. */
  names(kind: Kind): Iterable<string> {
    return this.#totals[kind].keys();
  }

  count(kind: Kind): number {
    return this.#totals[kind].size;
  }

  listenerCount(kind: Kind, name: string): number {
    return this.#totals[kind].get(name) ?? 0;
  }

  /** How many times a message to `channel` is delivered. O(number of patterns). */
  receiverCount(channel: string, isSharded: boolean, budget: Budget | null = null): number {
    if (isSharded) return this.listenerCount("shard", channel);
    let count = this.listenerCount("channel", channel);
    for (const [pattern, listeners] of this.#totals.pattern)
      if (matchesGlob(pattern, channel, false, budget)) count += listeners;
    return count;
  }

  /** The counts of one node; undefined if it has no subscribers. */
  ofNode(nodeId: number, kind: Kind): ReadonlyMap<string, number> | undefined {
    return this.#byNode.get(nodeId)?.[kind];
  }

  /** A view of the subscribers of all other nodes. */
  without(nodeId: number): Pick<SubscriberCounts, "count" | "listenerCount" | "names"> {
    const listenerCount = (kind: Kind, name: string): number =>
      this.listenerCount(kind, name) - (this.ofNode(nodeId, kind)?.get(name) ?? 0);
    const names = (kind: Kind): string[] =>
      [...this.names(kind)].filter((name) => listenerCount(kind, name) > 0);
    return { listenerCount, names, count: (kind) => names(kind).length };
  }

  reportCountOf(nodeId: number): number {
    return this.#reportCounts.get(nodeId) ?? 0;
  }

  /** To be called once for each report, so that its node can tell when another has changed its counts. */
  recordReport(nodeId: number): void {
    this.#reportCounts.set(nodeId, this.reportCountOf(nodeId) + 1);
  }

  set(nodeId: number, kind: Kind, name: string, count: number): void {
    const counts = this.#byNode.get(nodeId) ?? noCounts();
    const change = count - (counts[kind].get(name) ?? 0);
    setOrDelete(counts[kind], name, count);
    setOrDelete(this.#totals[kind], name, this.listenerCount(kind, name) + change);
    if (change !== 0 && kind !== "shard") this.changed?.[kind].add(name);
    if (subscriptionKinds.some((each) => counts[each].size > 0)) this.#byNode.set(nodeId, counts);
    else this.#byNode.delete(nodeId);
  }

  /** Forgets all subscribers of a node. O(their channels). */
  clear(nodeId: number): void {
    for (const kind of subscriptionKinds)
      for (const name of this.ofNode(nodeId, kind)?.keys() ?? []) this.set(nodeId, kind, name, 0);
  }

  /** For snapshots and digests; pauses after each name. */
  *write(writer: PartWriter): Generator<void, void, void> {
    writer.number(this.#byNode.size);
    for (const [nodeId, counts] of this.#byNode) {
      writer.number(nodeId);
      for (const kind of subscriptionKinds) {
        writer.number(counts[kind].size);
        for (const [name, count] of counts[kind]) {
          writer.text(name);
          writer.number(count);
          yield;
        }
      }
    }
  }

  /** Reads what `write` wrote into empty counts. Returns the reader of what follows. */
  *read(first: PartReader): PartSteps<PartReader> {
    let reader = first;
    for (let nodes = reader.integer("count of nodes", 0, Number.MAX_SAFE_INTEGER); nodes > 0; nodes--) {
      reader = yield* more(reader);
      const nodeId = reader.integer("node id", 0, Number.MAX_SAFE_INTEGER);
      for (const kind of subscriptionKinds) {
        reader = yield* more(reader);
        for (let left = reader.integer("count of channels", 0, Number.MAX_SAFE_INTEGER); left > 0; left--) {
          reader = yield* more(reader);
          const name = reader.text();
          this.set(nodeId, kind, name, reader.integer("count of subscribers", 1, Number.MAX_SAFE_INTEGER));
        }
      }
    }
    return reader;
  }
}

function noCounts(): Counts {
  return { channel: new Map(), pattern: new Map(), shard: new Map() };
}

function setOrDelete(counts: Map<string, number>, name: string, count: number): void {
  if (count === 0) counts.delete(name);
  else counts.set(name, count);
}
