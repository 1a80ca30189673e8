// Findings about the automatic replacement of voters by spares: the options `voter-count` and `dead-member-timeout`.

import type { Finding } from "./finding.ts";
import type { NodeView } from "./node-view.ts";
import { cliFor } from "./phrases.ts";

/** About the nodes of one shard. None if the user may not read options. */
export function spareProblems(nodes: readonly NodeView[]): readonly Finding[] {
  const leader = nodes.find(({ role }) => role === "leader");
  if (leader === undefined) return [];
  const replacesVoters = sharedNumber(leader, "dead-member-timeout") > 0;
  if (sharedNumber(leader, "voter-count") === 0) return replacesVoters ? [timeoutIgnored(leader, nodes)] : [];
  const unreplaced = votersWithoutSpare(nodes).map(({ address, isWitness }): Finding => ({
    // Manual: `No spare can replace` With [`voter-count`](membership.md#replace-nodes-automatically), a voter does not answer, and no spare has its role.
    severity: "risk",
    text: `No spare can replace the ${isWitness ? "witness" : "data node"} ${address}, which does not answer. It remains a voter.`,
    advice:
      `Restart it, or start a new node with ${isWitness ? "--role witness " : ""}--join ${leader.address}. ` +
      (replacesVoters
        ? "The leader replaces the voter when the new node has caught up and dead-member-timeout has passed."
        : "The leader replaces voters automatically only if dead-member-timeout is set."),
    command: "",
  }));
  return [...unreplaced, ...voterCountProblems(leader, nodes), ...timeoutTooShort(leader)];
}

function voterCountProblems(leader: NodeView, nodes: readonly NodeView[]): readonly Finding[] {
  const wanted = sharedNumber(leader, "voter-count");
  if (wanted === 1 && nodes.length > 1)
    return [
      {
        // Manual: `voter-count is 1` There are several members, but only one votes.
        severity: "risk",
        text: `voter-count is 1, although there are ${nodes.length} members: writes are acknowledged from one disk, and no other node takes over if ${leader.address} fails.`,
        advice: "Set voter-count to 3 or more, and run at least that many nodes.",
        command: `${cliFor(leader)} CONFIG SET voter-count 3`,
      },
    ];
  // A learner is about to become a voter.
  const count = nodes.filter(({ isNonVoting }) => !isNonVoting).length;
  if (count >= wanted) return [];
  return [
    {
      // Manual: `but the cluster has only` There are fewer voters than `voter-count`. It is a risk if there is only one.
      severity: count === 1 ? "risk" : "hint",
      text: `voter-count is ${wanted}, but the cluster has only ${count === 1 ? "1 voter, so writes are acknowledged from one disk" : `${count} voters`}.`,
      advice: `Start more nodes with --join ${leader.address}, or lower voter-count. The leader promotes a spare when it has caught up; a witness only as the first one beside two data nodes.`,
      command: "",
    },
  ];
}

/** Few nodes restart in less time than this. */
const deadMemberTimeoutMsMin = 10_000;

function timeoutTooShort(leader: NodeView): readonly Finding[] {
  const timeoutMs = sharedNumber(leader, "dead-member-timeout");
  if (timeoutMs === 0 || timeoutMs >= deadMemberTimeoutMsMin) return [];
  return [
    {
      // Manual: `dead-member-timeout is only` It is below 10 seconds.
      severity: "hint",
      text: `dead-member-timeout is only ${timeoutMs} milliseconds: a restart takes longer, so a node that restarts can be removed from the cluster.`,
      advice:
        "The unit is milliseconds. Set more than a machine takes to reboot and open its log, such as five minutes:",
      command: `${cliFor(leader)} CONFIG SET dead-member-timeout 300000`,
    },
  ];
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
    // Manual: `dead-member-timeout has no effect` `voter-count` is not set.
    severity: "hint",
    text: "dead-member-timeout has no effect, because voter-count is 0: no voter is replaced automatically.",
    advice: "Set voter-count to the number of voters that the cluster should keep, and start a spare.",
    command: `${cliFor(leader)} CONFIG SET voter-count ${voterCount}`,
  };
}
