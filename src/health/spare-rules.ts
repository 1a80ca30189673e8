// Findings about the automatic replacement of voters by spares: the options `voter-count` and `dead-member-timeout`.

import type { Finding } from "./finding.ts";
import type { NodeView } from "./node-view.ts";
import { cliAddress } from "./phrases.ts";

/** About the nodes of one shard. None if the user may not read options. */
export function spareProblems(nodes: readonly NodeView[]): readonly Finding[] {
  const leader = nodes.find(({ role }) => role === "leader");
  if (leader === undefined) return [];
  const replacesVoters = sharedNumber(leader, "dead-member-timeout") > 0;
  if (sharedNumber(leader, "voter-count") === 0) return replacesVoters ? [timeoutIgnored(leader, nodes)] : [];
  return votersWithoutSpare(nodes).map(({ address, isWitness }) => ({
    severity: "risk",
    text: `No spare can replace the ${isWitness ? "witness" : "data node"} ${address}, which does not answer. It remains a voter.`,
    advice:
      `Restart it, or start a new node with ${isWitness ? "--role witness " : ""}--join ${leader.address}. ` +
      (replacesVoters
        ? "The leader replaces the voter when the new node has caught up and dead-member-timeout has passed."
        : "The leader replaces voters automatically only if dead-member-timeout is set."),
    command: "",
  }));
}

/** A cluster-wide option as this node has it; 0 if it is off or unknown. */
export function sharedNumber(
  { sharedOptions }: Pick<NodeView, "sharedOptions">,
  name: "voter-count" | "dead-member-timeout",
): number {
  return Number(sharedOptions?.[name] ?? 0);
}

/** The voters that do not answer, beyond the number of running spares with their role. */
function votersWithoutSpare(nodes: readonly NodeView[]): readonly NodeView[] {
  return [...Map.groupBy(nodes, ({ isWitness }) => isWitness).values()].flatMap((alike) => {
    const spareCount = alike.filter(({ isSpare, isAway }) => isSpare && !isAway).length;
    return alike.filter(({ isVoter, isAway }) => isVoter && isAway).slice(spareCount);
  });
}

function timeoutIgnored(leader: NodeView, nodes: readonly NodeView[]): Finding {
  const voterCount = nodes.filter(({ isVoter }) => isVoter).length;
  return {
    severity: "hint",
    text: "dead-member-timeout has no effect, because voter-count is 0: no voter is replaced automatically.",
    advice: "Set voter-count to the number of voters that the cluster should keep, and start a spare.",
    command: `redis-cli ${cliAddress(leader)} CONFIG SET voter-count ${voterCount}`,
  };
}
