// One-line summaries: of each shard in a list, and of the whole cluster, whether writes work and which node leads.

import type { Finding, Severity } from "./finding.ts";
import { type NodeView, areAllUnreported } from "./node-view.ts";

export interface ShardSummary {
  /** From 1 on, in the order of the view. */
  readonly number: number;
  /** As `0-99,105`; "" for none. */
  readonly slots: string;
  /** Its address; null without one. */
  readonly leader: string | null;
  /** As the leader has them; null without one. */
  readonly keys: number | null;
  readonly memoryBytes: number | null;
  readonly answering: number;
  /** More than half of its nodes answer. */
  readonly hasMajority: boolean;
  /** All but the leader. */
  readonly others: readonly NodeView[];
}

/** One for each shard of a cluster. */
export function shardSummaries(
  shards: readonly { readonly slots: string; readonly nodes: readonly NodeView[] }[],
): readonly ShardSummary[] {
  return shards.map(({ slots, nodes }, at) => {
    const leader = nodes.find(({ role, problem }) => role === "leader" && problem === null);
    const answering = nodes.filter(({ problem }) => problem === null).length;
    const voters = nodes.filter(({ isNonVoting }) => !isNonVoting);
    return {
      number: at + 1,
      slots,
      leader: leader?.address ?? null,
      keys: leader?.keys ?? null,
      memoryBytes: leader?.memoryBytes ?? null,
      answering,
      hasMajority: voters.filter(({ problem }) => problem === null).length * 2 > voters.length,
      others: nodes.filter((node) => node !== leader),
    };
  });
}

export interface Headline {
  /** The severity of the worst finding, not counting hints. */
  readonly state: "well" | Exclude<Severity, "hint">;
  readonly text: string;
  /** A sentence that is shown below `text`: which node leads, and how many nodes answer. */
  readonly detail: string;
}

/** `leader` is the node that has answered as such. */
export function leaderText(leader: NodeView | undefined, nodes: readonly NodeView[]): string {
  if (leader !== undefined) return `${leader.address} is the leader`;
  if (areAllUnreported(nodes)) return "the leader is unknown";
  return nodes.some(({ busyLeader }) => busyLeader !== null) ? "the leader is busy" : "no node is the leader";
}

/** Sums up the findings about all nodes. */
export function headlineOf(
  nodes: readonly NodeView[],
  findings: readonly Finding[],
  shardCount = 1,
): Headline {
  const leaders = nodes.filter(({ role }) => role === "leader");
  const answering = nodes.filter(({ problem }) => problem === null).length;
  const leads =
    shardCount > 1
      ? `${leaders.length} of ${shardCount} shards have a leader`
      : leaderText(leaders[0], nodes).replace(/^(no|the) /, (word) => word[0]!.toUpperCase() + word.slice(1));
  const detail = `${leads}, ${answering} of ${nodes.length} ${nodes.length === 1 ? "node answers" : "nodes answer"}.`;
  const risks = findings.filter(({ severity }) => severity === "risk").length;
  if (findings.some(({ severity }) => severity === "down"))
    return {
      state: "down",
      text: leaders.length > 0 && shardCount > 1 ? "Some writes fail" : "Writes fail",
      detail,
    };
  if (risks === 0) return { state: "well", text: "Writes work", detail };
  const threats = risks === 1 ? "1 risk needs attention" : `${risks} risks need attention`;
  return { state: "risk", text: `Writes work, but ${threats}`, detail };
}
