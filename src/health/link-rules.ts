// Members that run, but do not reach each other.

import type { Finding } from "./finding.ts";
import type { NodeView } from "./node-view.ts";

/** A node that has just started is still opening its links. */
export const uptimeSecondsMin = 3;

/** Whether a node that does not answer this tool runs all the same: another member has a link to it. */
export function isReachedByOthers({ id, isAway }: NodeView, nodes: readonly NodeView[]): boolean {
  return isAway && id !== null && nodes.some(({ linkedIds }) => linkedIds.includes(id));
}

/** As `isReachedByOthers`, but a link that the node has opened counts too. */
export function isHeardByOthers(node: NodeView, nodes: readonly NodeView[]): boolean {
  const { id, isAway } = node;
  return (
    isReachedByOthers(node, nodes) ||
    (isAway && id !== null && nodes.some(({ callingIds }) => callingIds.includes(id)))
  );
}

/** The advice for such a node. */
export const heardAdvice =
  "It runs, because other members have links with it, so do not replace it. Check the network between this machine and that node, or run vlot doctor on another machine.";

/** One finding for each pair of running members without a link. */
export function cutLinks(nodes: readonly NodeView[]): readonly Finding[] {
  const running = nodes.filter((node) =>
    node.isAway
      ? isReachedByOthers(node, nodes)
      : node.problem === null && (node.uptimeSeconds ?? 0) >= uptimeSecondsMin,
  );
  return running.flatMap((one, at) =>
    running
      .slice(at + 1)
      .flatMap((other) => (lacks(one, other) || lacks(other, one) ? cutLink(one, other, nodes) : [])),
  );
}

function lacks(one: NodeView, other: NodeView): boolean {
  return other.id !== null && one.cutIds.includes(other.id);
}

function cutLink(one: NodeView, other: NodeView, nodes: readonly NodeView[]): Finding {
  const leads = ({ id }: NodeView): boolean => nodes.some(({ leaderId }) => leaderId === id);
  const follower = leads(one) ? other : leads(other) ? one : null;
  const effect =
    follower !== null
      ? `${follower.address} gets no writes from the leader${follower.isWitness ? "" : ", and cannot serve its own clients"}.`
      : "Neither can follow or vote for the other, so one more failure may stop the cluster.";
  return {
    // Manual: `both run, but have no link to each other` Check the network in both directions.
    severity: "risk",
    text: `${one.address} and ${other.address} both run, but have no link to each other. ${effect}`,
    advice:
      "Check the network and the firewalls between the two, in both directions. The log of each node says why its link fails.",
    command: "",
  };
}

/** Members that this tool cannot reach, although other members can. */
export function unreachedFromHere(nodes: readonly NodeView[]): readonly Finding[] {
  return nodes
    .filter((node) => isReachedByOthers(node, nodes) && nodes.some(({ leaderId }) => leaderId === node.id))
    .map(({ address, problem }) => ({
      // Manual: `does not answer from this machine` Other members reach the leader.
      severity: "risk",
      text: `The leader ${address} does not answer from this machine (${problem}), but other members have links to it.`,
      advice: "Check the network between this machine and that node, or run vlot doctor on another machine.",
      command: "",
    }));
}
