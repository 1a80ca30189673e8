// Nodes that announce an address at which the others do not reach them, and bootstraps that do not end. The rules on members need only what
// 0.17 reports too.

import { isIpAddress, isLoopbackHost } from "../base/ip-address.ts";
import { formatAddress } from "../config/parse-value.ts";
import type { Finding } from "./finding.ts";
import { uptimeSecondsMin } from "./link-rules.ts";
import type { NamedMember } from "./member-roles.ts";
import type { NodeAnswer } from "./node-view.ts";

/** A member, and the nodes that have never reached it. */
interface Unreached {
  readonly member: NamedMember;
  readonly listers: readonly NodeAnswer[];
}

const remedy =
  "From 0.18 on, a node without addr or a cluster-announce option changes to the address that leads to the other nodes by itself. " +
  "Otherwise check the firewalls, or restart it with an address that all nodes reach, in --addr host:port.";

/** Members that are listed where they are not reached. */
export function unreachedMembers(answers: readonly NodeAnswer[]): readonly Finding[] {
  const running = answers.filter(
    ({ info, problem }) => problem === null && Number(info.get("uptime_in_seconds")) >= uptimeSecondsMin,
  );
  const failures = running.flatMap((lister) =>
    lister.peers.flatMap((member) => (member.isNeverReached ? { member, lister } : [])),
  );
  const groups = [...Map.groupBy(failures, ({ member }) => member.id).values()];
  return [
    ...groups.flatMap((group) =>
      unreachedMember({ member: group[0]!.member, listers: group.map(({ lister }) => lister) }, answers),
    ),
    ...running.flatMap(uncalledNode),
  ];
}

function unreachedMember({ member, listers }: Unreached, answers: readonly NodeAnswer[]): readonly Finding[] {
  const own = answers.find(({ info }) => info.get("raft_node_id") === String(member.id));
  const leads = answers.some(({ info }) => info.get("raft_leader_id") === String(member.id));
  const isCalling = listers.some(
    ({ info }) =>
      info.get("raft_leader_id") === String(member.id) ||
      own?.peers.some(({ id, isLinked }) => isLinked && String(id) === info.get("raft_node_id")) === true,
  );
  const hosts = answers.flatMap(({ peers }) => peers.map(({ address }) => address.host));
  const isLoopback = isLoopbackHost(member.address.host);
  const isAmongMachines = !hosts.every(isLoopbackHost);
  const isLearner = !member.kind.isVoter && !member.kind.isNonVoting;
  const leader = listers.find(({ info }) => info.get("raft_role") === "leader");
  if (!isCalling && !(isLoopback && isAmongMachines) && !(isLearner && leader !== undefined)) return [];
  const names = [...new Set(listers.map(({ info }) => `node ${info.get("raft_node_id")}`))].join(" and ");
  const subject = `${leads ? "The leader, node" : "Node"} ${member.id}${leads ? "," : ""}`;
  const kind = isLoopback ? "loopback address" : "address";
  return [
    {
      // Manual: `cannot reach it` A member [announces an address](membership.md#the-address-of-a-node) that other members do not reach.
      severity: leads && isCalling ? "down" : "risk",
      text: `${subject} announces the ${kind} ${formatAddress(member.address)}, at which ${names} cannot reach it. ${effectOf(member, leads, leader)}`,
      advice: isCalling ? remedy : `Check that it runs. ${remedy}`,
      command: "",
    },
  ];
}

/** `leader` is the leader's answer, if that is among the nodes that do not reach the member. */
function effectOf({ kind }: NamedMember, leads: boolean, leader: NodeAnswer | undefined): string {
  if (leads) return "Clients of those nodes fail.";
  if (leader === undefined) return "One more failure may stop the cluster.";
  const isAlone =
    leader.info.get("raft_num_voting_nodes") === "1" && leader.info.get("raft_expected_voters") === "";
  if (isAlone)
    return "It gets no writes and no vote, so the leader acknowledges writes that no other node has.";
  return `It gets no writes${kind.isVoter ? ", so one more failure may stop the cluster" : " and no vote"}.`;
}

function uncalledNode({ address, info }: NodeAnswer): readonly Finding[] {
  const isUncalled =
    info.get("raft_num_nodes") === "0" &&
    info.get("raft_leader_id") === "-1" &&
    info.get("raft_problems").includes("stalled");
  if (!isUncalled) return [];
  const announced = info.get("raft_announced_address");
  return [
    {
      // Manual: `no leader has reached it` A new member [announces an address](membership.md#the-address-of-a-node) that the leader does not reach.
      severity: "down",
      text: `${formatAddress(address)} has been added to a cluster, but no leader has reached it at the address that it announces${announced === "" ? "" : `, ${announced}`}. Its clients fail.`,
      advice: `Check that the cluster has a leader, and that this node's --join names a member. ${remedy}`,
      command: "",
    },
  ];
}

const moveAdvice =
  "A node moves to its new address within seconds, if it reaches a member or a name in its join. " +
  "It cannot if addr, a cluster-announce option, bind or its certificate names the old address: correct that, and restart it. " +
  "If all nodes have new addresses, restart them with --join and one of those.";

/** Running members whose machines have other addresses than those at which they are listed. */
export function movedMembers(answers: readonly NodeAnswer[]): readonly Finding[] {
  const vanished = answers.flatMap(({ info }) => info.get("raft_vanished_address") || []);
  const calling = answers
    .flatMap(({ peers }) => peers)
    .filter(
      ({ address, callingHost, isNeverReached }) =>
        !isNeverReached && isIpAddress(address.host) && !["", address.host].includes(callingHost),
    )
    .filter(({ address }) => !vanished.includes(formatAddress(address)));
  const texts = [
    ...vanished.map((address) => `A node announces ${address}, which its machine no longer has.`),
    ...calling.map(
      ({ address, callingHost, id }) =>
        `Node ${id} runs, and connects from ${callingHost}, but is not reached at ${formatAddress(address)}, where it is listed.`,
    ),
  ];
  // Manual: `which its machine no longer has` The machine has [a new address](membership.md#change-addresses), and the node has not moved yet.
  // Manual: `where it is listed` The same, as another node sees it; or a firewall blocks one direction.
  return [...new Set(texts)].map((text) => ({ severity: "risk", text, advice: moveAdvice, command: "" }));
}

/** A cluster that has too few of the nodes of `bootstrap-expect`, and nodes that its leader does not let join. */
export function missingNodes(answers: readonly NodeAnswer[]): readonly Finding[] {
  const refusals = answers.flatMap(({ info }): readonly Finding[] => {
    const [, cause, advice] = /^\w+ (.*\))\. (.*)$/.exec(info.get("raft_refused_join")) ?? [];
    if (cause === undefined || advice === undefined) return [];
    // Manual: `A node cannot join` The new node and a member do not reach each other.
    return [{ severity: "risk", text: `A node cannot join: ${cause}.`, advice: `${advice}.`, command: "" }];
  });
  const info = answers.find((answer) => answer.info.get("raft_expected_voters") !== "")?.info;
  if (info === undefined) return refusals;
  return [
    {
      // Manual: `The bootstrap is not complete` Too few of the nodes of [`bootstrap-expect`](membership.md#start-a-cluster) vote.
      severity: "down",
      text: `The bootstrap is not complete: ${info.get("raft_num_voting_nodes")} of the ${info.get("raft_expected_voters")} nodes of bootstrap-expect vote, too few to keep a write on a majority. Reads and writes fail.`,
      advice:
        "Start the other nodes, or new ones with --join. If they run, vlot doctor on them says why they have not joined.",
      command: "",
    },
    ...refusals,
  ];
}
