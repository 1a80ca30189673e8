// The context in which the stored part of a cross-shard transaction runs. It differs from the context of the entry that runs the
// part.

import type { Caller } from "../../keyspace/waiters.ts";
import type { FoundCall } from "./footprint.ts";
import type { MissingKey } from "./missing-keys.ts";

export interface PartScope {
  /** The transaction's time. */
  readonly atMs: number;
  readonly caller: Caller;
  /** Decides which keys a command may use, instead of slot ownership; null if slot ownership decides. */
  readonly refusalOf: ((call: FoundCall) => MissingKey | string | null) | null;
  /** The part is the whole transaction, and has one command. */
  readonly isOneCommand: boolean;
  /** The part is one SORT, and all keys that its patterns name are locked and present on this shard. */
  readonly hasPatternKeys: boolean;
}
