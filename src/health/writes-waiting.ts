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
      text: `Writes wait for ${whom}, which is too slow: one took ${totalMs} ms, for the disk ${diskMs}, the network ${networkMs}, processors ${processorMs}.`,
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
    return { advice: "See who else writes to its disk, or give it a quicker one.", command: "iostat -x 1" };
  if (processorMs >= networkMs)
    return {
      advice: "See which of its commands take long, and which other processes compete with it.",
      command: `redis-cli ${cliAddress(culprit)} SLOWLOG GET`,
    };
  return {
    advice:
      "See whether the way to it loses packets, or is longer than you believe. A node that stands still looks the same.",
    command: `redis-cli ${cliAddress(culprit)} --latency`,
  };
}
