// What operators see of cross-shard commands on one node.

import type { ShardId } from "../../shard-state/slot-table.ts";

/** Since the start of the node, for the commands that it has coordinated. */
export interface CrossShardCounts {
  /** Answered, whatever the reply. */
  commands: number;
  /** Their durations together, but for the time after a blocking command has begun to wait. */
  commandsMs: number;
  /** Reads that needed no locks. */
  reads: number;
  commits: number;
  /** Attempts that were given up and, unless the time was up, repeated. */
  retries: number;
}

/** Since the start of the node, while it has led its shard. */
export interface LockWaits {
  /** How often a command was held back for a lock. */
  count: number;
  /** For how long at least one command was held. */
  totalMs: number;
}

/** The transactions that this node's shard has not ended. */
export interface Unresolved {
  readonly preparedCount: number;
  /** Commits that some other shard may not have finished. */
  readonly decisionCount: number;
  /** The part that has been prepared for longest, as far as this node has seen. */
  readonly oldest: { readonly id: string; readonly home: ShardId; readonly ageMs: number } | null;
}

export interface CrossShardStatus {
  readonly counts: Readonly<CrossShardCounts>;
  readonly lockWaits: Readonly<LockWaits>;
  readonly unresolved: Unresolved;
}
