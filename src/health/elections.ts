// Who has led, as the nodes remember it: each keeps the last changes that it has seen, and none from before its start.

import { partsOf } from "./info-fields.ts";
import { type NodeAnswer, type NodeView, numberOf } from "./node-view.ts";

export interface Election {
  readonly term: number;
  /** The address of who was elected; `node 7` when that is no member any more. */
  readonly leader: string;
  /** Since 1970, by the clock of a node that has seen it. */
  readonly atSeconds: number;
}

/** What all of them remember, the newest first. */
export function electionsIn(
  answers: readonly NodeAnswer[],
  nodes: readonly Pick<NodeView, "id" | "address">[],
): readonly Election[] {
  const addresses = new Map(nodes.map(({ id, address }) => [String(id), address]));
  const byTerm = new Map<number, Election>();
  for (const { info } of answers)
    for (const value of info.section("raft_leaders").values()) {
      const change = partsOf(value);
      const term = numberOf(change.get("term") ?? "");
      const id = change.get("id") ?? "";
      if (term === null || byTerm.has(term)) continue;
      const leader = addresses.get(id) ?? `node ${id}`;
      byTerm.set(term, { term, leader, atSeconds: numberOf(change.get("since") ?? "") ?? 0 });
    }
  return [...byTerm.values()].sort((a, b) => b.term - a.term);
}
