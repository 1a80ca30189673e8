// The first thing that an operator on call wants to know: whether writes work, and which node leads.

import type { Finding, Severity } from "./finding.ts";
import type { NodeView } from "./node-view.ts";

export interface Headline {
  /** Of the worst finding that matters now. */
  readonly state: "well" | Exclude<Severity, "hint">;
  readonly text: string;
  /** A sentence below it. */
  readonly detail: string;
}

/** Sums up what was found at these nodes, of so many shards. */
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
      : `${leaders[0]?.address ?? "No node"} is the leader`;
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
