// The context in which the stored part of a cross-shard transaction runs. It differs from the context of the entry that runs the
// part.

import type { Caller } from "../../keyspace/waiters.ts";
import type { AllShardsView } from "./all-shards-view.ts";
import type { Obstacle } from "./attempts.ts";
import type { FoundCall } from "./footprint.ts";

export interface PartScope {
  /** The transaction's time. */
  readonly atMs: number;
  readonly caller: Caller;
  /** Decides which keys a command may use, instead of slot ownership; null if slot ownership decides. */
  readonly refusalOf: ((call: FoundCall) => Obstacle | null) | null;
  /** Seeds the random numbers, so that they are the same in each round of the transaction. */
  readonly seed?: readonly [number, number];
  /** Set if all shards are locked, and commands on all keys cover them. */
  readonly allShards?: AllShardsView | undefined;
  /** The part is the whole transaction, and has one command. */
  readonly isOneCommand: boolean;
  /** The part is one SORT, and all keys that its patterns name are locked and present on this shard. */
  readonly hasPatternKeys: boolean;
}
