// Findings about the copies of a shard's data. A witness votes but has no copy, so a majority can run with one copy, or with none.

import { formatAddress } from "../config/parse-value.ts";
import { emptyNodesText, isEmptyNode, oldDirectoryAdvice, restoreAdvice } from "./empty-nodes.ts";
import type { Finding } from "./finding.ts";
import type { MemberKind, NamedMember } from "./member-roles.ts";
import { addressesOf } from "./phrases.ts";

/** What a node reports about the copies. */
export interface CopiesView {
  /** The data voters that keep up with the log. Null on all nodes but a leader that has data. */
  readonly currentCopies: number | null;
  /** It is a witness that has won an election, and has not transferred leadership to a data node yet. */
  readonly isLeadingWitness: boolean;
  /** While a witness leads and no data voter can catch up from it: the data nodes of which one must return. */
  readonly awaitedNodes: readonly AwaitedNode[];
  /** On a witness: the ids of the data voters that lack log entries which it has dropped. */
  readonly droppedForIds: readonly number[];
  /** On a leader: the ids of the witnesses that have not kept up with the writes lately. */
  readonly slowWitnessIds: readonly number[];
}

interface AwaitedNode {
  readonly id: number;
  /** Null if the reporting node does not list that member. */
  readonly address: string | null;
}

interface Member extends CopiesView, MemberKind {
  readonly address: string;
  readonly id: number | null;
  readonly role: string;
  readonly problem: string | null;
}

/** `field` returns "" for a missing field of INFO. `peers` are the members that the same node lists. */
export function copiesIn(field: (name: string) => string, peers: readonly NamedMember[]): CopiesView {
  const copies = field("raft_current_copies");
  const idsIn = (name: string): readonly number[] => field(name).split(",").filter(Boolean).map(Number);
  return {
    currentCopies: copies === "" ? null : Number(copies),
    isLeadingWitness: field("raft_is_witness") === "yes" && field("raft_role") === "leader",
    droppedForIds: idsIn("raft_dropped_for_nodes"),
    slowWitnessIds: idsIn("raft_slow_witnesses"),
    awaitedNodes: idsIn("raft_awaited_nodes").map((id) => {
      const peer = peers.find((each) => each.id === id);
      return { id, address: peer === undefined ? null : formatAddress(peer.address) };
    }),
  };
}

/** About the nodes of one shard; at most one finding. */
export function copyProblems(nodes: readonly Member[]): readonly Finding[] {
  const leader = nodes.find(({ role }) => role === "leader");
  if (leader !== undefined) return [...onlyCopy(leader, nodes), ...slowWitnesses(leader, nodes)];
  const awaited = awaitedAmong(nodes);
  if (awaited.length > 0) return [dataNodeAwaited(awaited, nodes)];
  const witness = nodes.find(({ isLeadingWitness }) => isLeadingWitness);
  return witness === undefined ? [] : [handoverPending(witness)];
}

/** The data nodes for which the shard waits. Only the witness that leads knows them exactly. */
export function awaitedAmong(nodes: readonly Member[]): readonly AwaitedNode[] {
  if (nodes.some(({ role }) => role === "leader")) return [];
  const reporter =
    nodes.find(({ isLeadingWitness }) => isLeadingWitness) ??
    nodes.find(({ awaitedNodes }) => awaitedNodes.length > 0);
  return reporter?.awaitedNodes ?? [];
}

function onlyCopy(leader: Member, nodes: readonly Member[]): readonly Finding[] {
  const voters = nodes.filter((node) => node.isVoter && node !== leader);
  if (leader.currentCopies !== 1 || voters.length === 0) return [];
  const outdated = voters.filter(({ isWitness }) => !isWitness);
  const fact = `Only one copy of the data is current, on ${leader.address}.`;
  if (outdated.length === 0)
    return [
      {
        // Manual: `No other voter has data` The other voters are [witnesses](witnesses.md).
        severity: "risk",
        text: `${fact} No other voter has data: if that node fails, reads and writes stop, and if its disk is lost, the data are lost.`,
        advice: `Add a data node by starting it with --join ${leader.address}. If voter-count is set, it must allow another voter.`,
        command: "",
      },
    ];
  const droppedForIds = voters.flatMap((node) => node.droppedForIds);
  const isDropped =
    droppedForIds.length > 0 && outdated.every(({ id }) => id === null || droppedForIds.includes(id));
  const outlook = isDropped
    ? `The witness no longer has all writes that ${addressesOf(outdated)} ${outdated.length === 1 ? "lacks" : "lack"}, so those writes depend on one disk. If ${leader.address} fails, reads and writes stop until it returns; if its disk is lost, those writes are lost.`
    : "If that node fails, reads and writes stop until it returns or another data node has caught up.";
  const kept =
    !isDropped && outdated.length < voters.length
      ? " A witness keeps the missing log entries only up to witness-log-size. Beyond that, the newer writes depend on this one disk."
      : "";
  return [
    {
      // Manual: `Only one copy of the data is current` The other data nodes are down or behind. The text says if the witness has dropped writes that they lack.
      severity: "risk",
      text: `${fact} ${outlook}`,
      advice: `Start or reconnect ${addressesOf(outdated)}, or wait until ${outdated.length === 1 ? "it has" : "one of them has"} caught up. Do not stop ${leader.address} before that.${kept}`,
      command: "",
    },
  ];
}

function slowWitnesses({ slowWitnessIds }: Member, nodes: readonly Member[]): readonly Finding[] {
  return nodes
    .filter(({ id }) => id !== null && slowWitnessIds.includes(id))
    .map(({ address }) => ({
      // Manual: `has not kept up with the writes of the last minute` The [witness](witnesses.md#while-a-data-node-is-away) is too slow, so a failover would be slow.
      severity: "risk",
      text: `The witness ${address} has not kept up with the writes of the last minute. While a data node is down, every write waits for the witness, so a failover would be slow.`,
      advice:
        "Give the witness a link and a disk that carry your writes, or write less. Until a data node fails, writes do not depend on it.",
      command: "",
    }));
}

function dataNodeAwaited(awaited: readonly AwaitedNode[], nodes: readonly Member[]): Finding {
  const text = `Reads and writes fail: the cluster waits for ${namesOf(awaited)}. No reachable data node has the current data, and the witness no longer has the log entries that they lack.`;
  const empty = nodes
    .filter((node) => isEmptyNode(node) && awaited.some(({ address }) => address === node.address))
    .map(({ address }) => address);
  const running = nodes.filter(
    ({ id, problem }) => problem === null && awaited.some((each) => each.id === id),
  );
  if (running.length > 0)
    return {
      // Manual: `runs, but has no link to a majority` The only node with the current data is cut off.
      severity: "down",
      text: `${text} ${running.map(({ address }) => address).join(", ")} runs, but has no link to a majority.`,
      advice: "Restore the network between that node and the others. Do not remove or replace the node.",
      command: "",
    };
  if (empty.length === 0)
    return {
      // Manual: `the cluster waits for` The witness has dropped entries, so the named node [must return](witnesses.md#while-a-data-node-is-away).
      severity: "down",
      text,
      advice: `Start ${awaited.length === 1 ? "that node" : "one of those nodes"} with its data directory, or restore network connectivity; the cluster then continues without losing data. Do not remove or replace the node. If its disk is gone for good, see vlot recover --help: a recovery from another data node loses the writes that it lacks.`,
      command: "systemctl start vlot",
    };
  const stopped = awaited.filter(({ address }) => address === null || !empty.includes(address));
  const start = stopped.length === 0 ? "" : `Start ${namesOf(stopped)} with its data directory. `;
  const lastResort = nodes.some((node) => !node.isWitness && !isEmptyNode(node))
    ? "Otherwise the newest writes are on no data node: restore the archive or a backup (see vlot restore --help), or recover from another data node and lose the writes that it lacks (see vlot recover --help)."
    : restoreAdvice;
  return {
    // Manual: `No reachable data node has the current data` The node that must return runs with an empty directory.
    severity: "down",
    text: `${text} ${emptyNodesText(empty)}`,
    advice: `${start}${oldDirectoryAdvice} ${lastResort}`,
    command: stopped.length === 0 ? "" : "systemctl start vlot",
  };
}

function namesOf(awaited: readonly AwaitedNode[]): string {
  return awaited
    .map(({ id, address }) => `node ${id}${address === null ? "" : ` (${address})`}`)
    .join(" or ");
}

function handoverPending({ address }: Member): Finding {
  return {
    // Manual: `leads until a data node has received them` The witness passes its entries on, which takes a few seconds.
    severity: "down",
    text: `Reads and writes wait: the witness ${address} has the newest log entries, and leads until a data node has received them.`,
    advice:
      "This usually takes a few seconds. If it persists, start the data nodes that are down, and check the logs and disks of those that run.",
    command: "",
  };
}
