// Findings about cross-shard transactions that keep their locks.

import type { Finding } from "./finding.ts";
import { durationText } from "./phrases.ts";

/** The transaction that has held its locks in a node's shard for longest. */
export interface UnresolvedView {
  readonly id: string;
  /** The id of the shard that decides it. */
  readonly home: string;
  readonly ageSeconds: number;
  /** Of all transactions that hold locks there. */
  readonly count: number;
}

interface ReportingNode {
  readonly address: string;
  readonly role: string;
  readonly unresolved: UnresolvedView | null;
}

/** Longer than a failover of the home and the wait before it is asked. */
const ageSecondsMax = 5;

/** Null while there is none. `field` returns "" for a missing field of INFO. */
export function unresolvedIn(field: (name: string) => string): UnresolvedView | null {
  const id = field("cross_shard_oldest_id");
  if (id === "") return null;
  return {
    id,
    home: field("cross_shard_oldest_home"),
    ageSeconds: Number(field("cross_shard_oldest_usec")) / 1e6,
    count: Number(field("cross_shard_prepared")),
  };
}

/** About the nodes of one shard. One without a leader has a finding of its own. */
export function unresolvedTransactions(nodes: readonly ReportingNode[]): readonly Finding[] {
  return nodes.flatMap(({ address, role, unresolved }): readonly Finding[] => {
    if (role !== "leader" || unresolved === null || unresolved.ageSeconds < ageSecondsMax) return [];
    const { id, home, ageSeconds, count } = unresolved;
    const others = count > 1 ? `, and ${count - 1} more hold locks` : "";
    return [
      {
        severity: "down",
        text: `Cross-shard transaction ${id} has been unresolved on ${address} for ${durationText(ageSeconds)}${others}. Commands and scripts on the locked keys fail with TRYAGAIN.`,
        advice: `Only shard ${home} can decide it. Give that shard a leader that ${address} can reach, and the locks are released. If it is lost for good, replace it (vlot restore --rejoin).`,
        command: "",
      },
    ];
  });
}
