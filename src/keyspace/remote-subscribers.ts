// How many clients of other shards subscribe to which channels and patterns. It is replicated, so that PUBLISH counts them also within a
// script. The leader of each other shard sends its totals (coordination/subscriber-gossip.ts).

import type { Budget } from "../base/budget.ts";
import type { Shard } from "../shard-state/shard.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import { more, type PartReader, type PartSteps, type PartWriter } from "../values/collections/collection.ts";
import { SubscriberCounts } from "./subscriber-counts.ts";

/** A shard channel has subscribers on one shard only. */
export const remoteKinds = ["channel", "pattern"] as const;

/** The kind, the name and the total. */
export type RemoteCount = readonly [(typeof remoteKinds)[number], string, number];

export interface SubscriberUpdate {
  /** The update has the totals that changed after this index of the source's log; with 0, it has all. */
  readonly fromIndex: number;
  /** It has the totals at this index. */
  readonly toIndex: number;
  readonly counts: readonly RemoteCount[];
}

/** A shard's totals are stored as the counts of this node. */
const wholeShard = 0;

export class RemoteSubscribers {
  readonly #byShard = new Map<ShardId, { index: number; readonly counts: SubscriberCounts }>();

  get isEmpty(): boolean {
    return this.#byShard.size === 0;
  }

  /** As `SubscriberCounts.receiverCount`, for the shards that `shard` has beside itself. */
  receiverCount(shard: Shard | null, channel: string, budget: Budget): number {
    let count = 0;
    for (const [id, { counts }] of this.#byShard)
      if (shard?.remoteShards.has(id) === true) count += counts.receiverCount(channel, false, budget);
    return count;
  }

  /** A pattern comes once for each shard that has it. */
  *patterns(): Generator<string, void, undefined> {
    for (const { counts } of this.#byShard.values()) yield* counts.names("pattern");
  }

  /** An update that is older than the stored totals is ignored. False if an earlier update is missing. */
  update(source: ShardId, { fromIndex, toIndex, counts }: SubscriberUpdate): boolean {
    const known = this.#byShard.get(source);
    if (toIndex < (known?.index ?? 0)) return true;
    if (fromIndex > (known?.index ?? 0)) return false;
    const totals = fromIndex === 0 || known === undefined ? new SubscriberCounts() : known.counts;
    for (const [kind, name, count] of counts) totals.set(wholeShard, kind, name, count);
    this.#byShard.set(source, { index: toIndex, counts: totals });
    return true;
  }

  /** Forgets the shards that have left the cluster or were lost. */
  prune({ departed, lost }: Shard): void {
    for (const id of this.#byShard.keys()) if (departed.has(id) || lost.has(id)) this.#byShard.delete(id);
  }

  /** For snapshots and digests. */
  *write(writer: PartWriter): Generator<void, void, void> {
    writer.number(this.#byShard.size);
    for (const [id, { index, counts }] of this.#byShard) {
      writer.text(id);
      writer.number(index);
      yield* counts.write(writer);
    }
  }

  /** Reads what `write` wrote into an empty object. */
  *read(first: PartReader): PartSteps<void> {
    let reader = first;
    for (let left = reader.integer("count of shards", 0, Number.MAX_SAFE_INTEGER); left > 0; left--) {
      reader = yield* more(reader);
      const id = reader.text();
      const index = reader.integer("index of subscriber counts", 0, Number.MAX_SAFE_INTEGER);
      const counts = new SubscriberCounts();
      reader = yield* counts.read(reader);
      this.#byShard.set(id, { index, counts });
    }
  }
}
