// Advice for one of several shards that may be lost. RAFT.CLUSTER INIT and `vlot recover` would make a separate cluster that claims all slots.

import type { Finding } from "./finding.ts";
import { recoverAdvice } from "./findings.ts";
import type { NodeView } from "./node-view.ts";

/** `findings` are about the shard of `nodes`, judged as a cluster by itself; `allNodes` are those of all shards. */
export function withRejoinAdvice(
  findings: readonly Finding[],
  nodes: readonly NodeView[],
  allNodes: readonly NodeView[],
): readonly Finding[] {
  const other = allNodes.find(({ role, problem }) => role === "leader" && problem === null);
  const command = `vlot restore SOURCE --dir DIRECTORY --rejoin ${other?.address ?? "NODE"}`;
  if (nodes.length > 0 && nodes.every(({ role }) => role === "uninitialized"))
    return [
      {
        severity: "down",
        text: `The shard has lost its data: ${nodes.map(({ address }) => address).join(", ")} started with an empty directory.`,
        advice:
          "If the old directories still exist, start the nodes on them. Otherwise replace the shard from an archive or a backup. Do not bootstrap a new cluster on these nodes.",
        command,
      },
    ];
  const rejoinAdvice = `If the shard's disks are gone for good, replace it from an archive, a backup or the directory of one of its nodes: ${command}`;
  const isAway = nodes.every((node) => node.isAway);
  return findings.map((finding) => {
    if (finding.advice.includes(recoverAdvice))
      return { ...finding, advice: `${finding.advice.replace(` ${recoverAdvice}`, "")} ${rejoinAdvice}` };
    return isAway && finding.severity === "down"
      ? { ...finding, advice: `${finding.advice} ${rejoinAdvice}` }
      : finding;
  });
}
