// Nodes without a cluster: new ones, and those that have started with an empty directory at the address of a member.

import type { Finding } from "./finding.ts";
import { cliFor } from "./phrases.ts";

/** The start of a member's problem when such a node answers at its address. */
export const emptyNodeText = "a node without a cluster";

/** Not while other shards serve: `vlot recover` would separate a shard from them. */
export const recoverAdvice = "If their disks are gone for good, see vlot recover --help.";

/** In place of `recoverAdvice` when no data node is known to have its files. */
export const restoreAdvice =
  "If no data node has its files, restore the archive or a backup (see vlot restore --help): a witness has no data.";

interface Member {
  readonly problem: string | null;
}

interface NewNode {
  readonly address: string;
  readonly isWitness: boolean;
  readonly joinStatus: string;
  readonly formerPeers: readonly string[] | null;
}

/** Whether an empty node runs at this member's address. */
export function isEmptyNode({ problem }: Member): boolean {
  return problem?.startsWith(emptyNodeText) === true;
}

/** The finding about a node that was asked directly, and has no cluster. */
export function withoutCluster(node: NewNode | undefined): Finding {
  const text = "This node belongs to no cluster yet.";
  if (node?.formerPeers != null) return formerMember(node, node.formerPeers[0]);
  if (node !== undefined && node.joinStatus !== "")
    return {
      // Manual: `It waits to join one` The node does not reach the nodes of `join`, or they refuse it.
      severity: "down",
      text: `${text} It waits to join one: ${node.joinStatus}`,
      advice: node.joinStatus.includes("cluster-token")
        ? "Do not bootstrap it. All nodes need the same cluster-token: where it is missing or differs, run install.sh again with VLOT_CLUSTER_TOKEN (sudo drops that variable without -E), or correct the option and restart the node."
        : "Do not bootstrap it. Check that the nodes in its --join run and can be reached, and run vlot doctor on one of them. If it has lost its data, start it on its old directory if that still exists.",
      command: "",
    };
  if (node?.isWitness === true)
    return {
      // Manual: `A witness cannot bootstrap a cluster` Start it with `join`.
      severity: "down",
      text,
      advice:
        "A witness cannot bootstrap a cluster. Start it with --join and the addresses of the data nodes.",
      command: "",
    };
  return {
    // Manual: `This node belongs to no cluster yet` See [start a cluster](membership.md#start-a-cluster).
    severity: "down",
    text,
    advice:
      "If it was started with --join or --bootstrap-expect, do not bootstrap it: its log says which nodes it is waiting for, and why. If it belonged to a shard that has lost its data, do not bootstrap it: use vlot restore with --rejoin. Otherwise bootstrap a cluster on one node only, and join the other nodes to it.",
    command: `${cliFor(node ?? { address: "NODE" })} RAFT.CLUSTER INIT`,
  };
}

function formerMember(node: NewNode, peer: string | undefined): Finding {
  return {
    // Manual: `has left its cluster, and serves no clients` See [start a removed node again](membership.md#start-a-removed-node-again).
    severity: "down",
    text: `${node.address} has left its cluster, and serves no clients: ${node.joinStatus}`,
    advice:
      "If the cluster still runs, do not bootstrap this node: that would make a second, empty cluster. Run vlot doctor on a member. If the node was removed on purpose, stop it. To add it again, name any member:",
    command: `${cliFor(node)} RAFT.CLUSTER JOIN ${peer ?? "HOST:PORT"}`,
  };
}

/** A sentence about members at whose addresses empty nodes run. */
export function emptyNodesText(addresses: readonly string[]): string {
  return addresses.length === 1
    ? `An empty node runs at ${addresses[0]}, without the files of the member that had this address.`
    : `Empty nodes run at ${addresses.join(", ")}, without the files of the members that had these addresses.`;
}

/** What to try first about empty nodes. */
export const oldDirectoryAdvice =
  "If the old data directory of an empty node still exists, restart the node on that directory.";
