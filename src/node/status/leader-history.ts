// The recent leaders as this node saw them, so that operators can tell a stable cluster from one with frequent elections.

import type { NodeId, Term } from "../../raft/types.ts";
import { noNode } from "../../raft/types.ts";

export interface LeaderChange {
  /** Seconds since 1970, by this node's clock. */
  readonly atSeconds: number;
  readonly term: Term;
  readonly leaderId: NodeId;
}

const changesMax = 20;

export class LeaderHistory {
  /** The newest last. */
  readonly changes: LeaderChange[] = [];
  /** All changes since the process started. */
  count = 0;

  /** To be called whenever the leader may have changed; does nothing if it has not. */
  record(term: Term, leaderId: NodeId, wallMs: number): void {
    if (leaderId === noNode || this.changes.at(-1)?.term === term) return;
    this.changes.push({ atSeconds: Math.floor(wallMs / 1000), term, leaderId });
    this.count++;
    if (this.changes.length > changesMax) this.changes.shift();
  }
}
