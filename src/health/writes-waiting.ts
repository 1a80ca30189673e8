// A rule: writes are slow because the leader waits for the same node, its own disk included, before a majority has stored them.

import type { Finding } from "./finding.ts";
import type { LongWaitView, NodeView } from "./node-view.ts";
import { cliAddress } from "./phrases.ts";

export function writesWaiting(nodes: readonly NodeView[]): readonly Finding[] {
  const leader = nodes.find(({ role }) => role === "leader");
  const wait = leader?.longWait ?? null;
  const culprit = nodes.find(({ id }) => id === wait?.nodeId);
  if (leader === undefined || wait === null || culprit === undefined) return [];
  const { totalMs, diskMs, networkMs, processorMs } = wait;
  const whom = culprit === leader ? "the leader itself" : culprit.address;
  return [
    {
      severity: "risk",
      text: `Writes wait for ${whom}, which is too slow: one write took ${totalMs} ms (disk ${diskMs}, network ${networkMs}, CPU ${processorMs}).`,
      ...remedyFor(wait, culprit),
    },
  ];
}

/** For what took most of the time. */
function remedyFor(
  { diskMs, networkMs, processorMs }: LongWaitView,
  culprit: NodeView,
): Pick<Finding, "advice" | "command"> {
  if (diskMs >= Math.max(networkMs, processorMs))
    return {
      advice: "Check for other writers on the node's disk, or use a faster disk.",
      command: "iostat -x 1",
    };
  if (processorMs >= networkMs)
    return {
      advice: "Check the node for slow commands, and for other processes that compete for CPU.",
      command: `redis-cli ${cliAddress(culprit)} SLOWLOG GET`,
    };
  return {
    advice:
      "Check the network to the node for packet loss and latency. A stalled node has the same symptoms.",
    command: `redis-cli ${cliAddress(culprit)} --latency`,
  };
}
