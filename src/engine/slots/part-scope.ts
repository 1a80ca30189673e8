// The circumstances under which the stored part of a cross-shard transaction runs, which are not those of the entry that runs it.

import type { Caller } from "../../keyspace/waiters.ts";
import type { FoundCall } from "./footprint.ts";

export interface PartScope {
  /** The transaction's time. */
  readonly atMs: number;
  readonly caller: Caller;
  /** Decides which keys a command may use, in the place of the slots' owners; null where those decide. */
  readonly refusalOf: ((call: FoundCall) => string | null) | null;
  /** The part is one SORT, and all keys that its patterns name are locked and here. */
  readonly hasPatternKeys: boolean;
}
