// Who has led the cluster lately, as this node saw it: how operators tell a calm cluster from one whose leader wanders.

import type { NodeId, Term } from "../raft/types.ts";
import { noNode } from "../raft/types.ts";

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
  /** All there were since the process began. */
  count = 0;

  /** To be called whenever it may have changed; knows by itself whether it has. */
  record(term: Term, leaderId: NodeId, wallMs: number): void {
    if (leaderId === noNode || this.changes.at(-1)?.term === term) return;
    this.changes.push({ atSeconds: Math.floor(wallMs / 1000), term, leaderId });
    this.count++;
    if (this.changes.length > changesMax) this.changes.shift();
  }
}
