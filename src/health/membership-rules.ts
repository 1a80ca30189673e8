// What is wrong with the members of one shard: their number, and their addresses.

import { shellWord } from "../base/quoting.ts";
import { formatAddress } from "../config/parse-value.ts";
import { isEmptyNode, oldDirectoryAdvice } from "./empty-nodes.ts";
import type { Finding } from "./finding.ts";
import { heardAdvice, isHeardByOthers } from "./link-rules.ts";
import type { NodeAnswer, NodeView } from "./node-view.ts";
import { addressesOf, cliFor } from "./phrases.ts";
import { sharedNumber } from "./spare-rules.ts";

/** Voters whose answers are missing. `busyHint` adds to the advice about one of them. */
export function nodesAway(
  nodes: readonly NodeView[],
  busyHint: (node: NodeView) => string,
): readonly Finding[] {
  const leader = nodes.find(({ role }) => role === "leader");
  if (leader === undefined) return [];
  const voters = nodes.filter(({ isVoter }) => isVoter);
  const running = voters.filter(({ isAway }) => !isAway);
  const margin = running.length - (Math.floor(voters.length / 2) + 1);
  const outlook = outlookOf(margin, running.filter(({ isWitness }) => !isWitness).length);
  const away = nodes.filter(({ isAway, isNonVoting }) => isAway && !isNonVoting);
  const isHeard = (node: NodeView): boolean => isHeardByOthers(node, nodes);
  const silent = away
    .filter((node) => !isHeard(node))
    .map((node): Finding => ({
      // Manual: `does not answer (` A voter is down. Start it, or [replace it](membership.md#add-or-replace-a-node).
      severity: "risk",
      text: `${node.isWitness ? "The witness " : ""}${node.address} does not answer (${node.problem}). ${outlook}`,
      advice:
        (isEmptyNode(node)
          ? `${oldDirectoryAdvice} Otherwise let it join as a new node, with --join ${leader.address}.`
          : `Restart the node; it catches up automatically. If its disk is lost, replace it with a new node.${busyHint(node)}`) +
        (node.problem === "connection closed"
          ? " With TLS, check its clock and its log first: a node whose clock is wrong refuses all certificates."
          : "") +
        (node.id === null
          ? ""
          : " If the node is permanently gone, remove it, because it still counts as a member:"),
      command: node.id === null ? "" : `vlot remove ${node.id} --node ${shellWord(leader.address)}`,
    }));
  return [...silent, ...away.filter(isHeard).map((node) => heardByOthers(node, busyHint(node)))];
}

function heardByOthers({ address, isWitness, problem }: NodeView, hint: string): Finding {
  return {
    // Manual: `but other members hear it` The voter runs. The network between this machine and it fails, or it is busy.
    severity: "risk",
    text: `${isWitness ? "The witness " : ""}${address} does not answer (${problem}), but other members hear it.`,
    advice: heardAdvice + hint,
    command: "",
  };
}

/** `margin` is the number of running voters beyond a majority. */
function outlookOf(margin: number, dataVoterCount: number): string {
  if (margin < 0) return "Fewer than a majority of the nodes answer.";
  if (margin === 0) return "If one more node fails, writes fail.";
  return dataVoterCount > 1
    ? "The cluster can tolerate one more failure."
    : "If the last data node fails, writes fail.";
}

/** Non-voting replicas and spares that do not answer, or are far behind. Writes do not wait for them. */
export function nonVotingReplicas(
  nodes: readonly NodeView[],
  isBehind: (node: NodeView) => boolean,
): readonly Finding[] {
  return nodes
    .filter((node) => node.isNonVoting && (node.isAway || isBehind(node)))
    .map(({ address, isAway, isSpare, lag, problem }) => ({
      // Manual: `Writes do not depend on it` A spare or a [non-voting replica](sites.md#non-voting-replicas) is down or behind.
      severity: "risk",
      text: `The ${isSpare ? "spare" : "non-voting replica"} ${address} ${isAway ? `does not answer (${problem})` : `is ${lag} log entries behind`}. Writes do not depend on it, but ${isSpare ? "it cannot replace a voter now" : "a recovery from it would lose what it has not received"}.`,
      advice: isAway
        ? "Restart the node; it catches up automatically. If it is permanently gone, remove it with vlot remove, or it keeps the feature level from rising."
        : "Check the node's disk and CPU, and the bandwidth between it and the leader.",
      command: "",
    }));
}

/** A voter that answers has a higher `leader-priority` than the leader. */
export function leaderNotPreferred(nodes: readonly NodeView[]): readonly Finding[] {
  const leader = nodes.find(({ role, problem }) => role === "leader" && problem === null);
  const preferred = nodes.find(
    ({ isVoter, isWitness, priority }) => isVoter && !isWitness && priority > (leader?.priority ?? Infinity),
  );
  if (leader === undefined || preferred === undefined) return [];
  return [
    {
      // Manual: `has leader-priority` The [preferred leader](sites.md#the-preferred-leader) does not lead.
      severity: "hint",
      text: `The leader ${leader.address} has leader-priority ${leader.priority}, and ${preferred.address} has ${preferred.priority}.`,
      advice:
        "From feature level 13 on, the preferred node takes over a few seconds after it has caught up, unless its disk is full or stalled. After a failed attempt it waits longer. To transfer leadership now:",
      command: `${cliFor(leader)} RAFT.TRANSFER_LEADER ${preferred.id}`,
    },
  ];
}

/** An even number of voters survives no more failures than one voter less, and two survive none. */
export function evenVoters(all: readonly NodeView[]): readonly Finding[] {
  const nodes = all.filter(({ isNonVoting }) => !isNonVoting);
  const count = nodes.filter(({ isVoter }) => isVoter).length;
  // A node that is joining is about to make the number odd.
  if (count === 0 || count % 2 === 1 || count < nodes.length || nodes.some(({ isAway }) => isAway)) return [];
  const isLimited = nodes.some((node) => sharedNumber(node, "voter-count") === count);
  const add = isLimited ? `Set voter-count to ${count + 1}. Unless there is a spare, add` : "Add";
  return [
    {
      // Manual: `There are two voters` An even number of voters tolerates no more failures than one voter fewer. It is a hint from four on.
      severity: count === 2 ? "risk" : "hint",
      text:
        count === 2
          ? "There are two voters: if either fails, reads and writes stop."
          : `There are ${count} voters, which tolerate no more failures than ${count - 1} voters.`,
      advice: `${add} a node by starting it with --join ${nodes[0]?.address}${count === 2 ? "" : ", or remove one"}.`,
      command: "",
    },
  ];
}

/** Nodes on which a hold keeps the cluster below what their build can do. */
export function levelHeld(nodes: readonly NodeView[]): readonly Finding[] {
  const holding = nodes.filter(({ heldLevel }) => heldLevel !== null);
  const [first] = holding;
  if (first === undefined) return [];
  return [
    {
      // Manual: `The feature level is held` `vlot restart --hold` or `max-feature-level` [keeps newer features off](upgrades.md#feature-levels).
      severity: "hint",
      text: `The feature level is held at ${first.heldLevel} on ${addressesOf(holding)}: newer features are off.`,
      advice: "When you no longer need to roll back, release it. That cannot be undone.",
      command: `vlot restart ${first.address} --finalize`,
    },
  ];
}

/** Followers whose MOVED names an address of their own. */
export function selfRedirects(answers: readonly NodeAnswer[]): readonly Finding[] {
  return answers.flatMap(({ address, info, settings }): readonly Finding[] => {
    const mode = settings?.get("follower-mode") ?? "redirect";
    if (info.get("master_host") === "" || (mode !== "redirect" && mode !== "auto")) return [];
    const leader = formatAddress({ host: info.get("master_host"), port: Number(info.get("master_port")) });
    const announced = formatAddress({
      host:
        settings?.get("cluster-announce-client-ipv4") ||
        settings?.get("cluster-announce-client-ipv6") ||
        address.host,
      port: Number(settings?.get("cluster-announce-client-port")) || address.port,
    });
    if (leader !== formatAddress(address) && leader !== announced) return [];
    return [
      {
        // Manual: `which is its own address` A follower and the leader announce the same address to clients.
        severity: "down",
        text: `${formatAddress(address)} redirects clients to ${leader}, which is its own address, so clients never reach the leader.`,
        advice:
          "Give each node a unique address, with addr or the cluster-announce options. Behind one load balancer, use standalone yes.",
        command: "",
      },
    ];
  });
}
