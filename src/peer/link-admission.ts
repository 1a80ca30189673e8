// Which hellos a member accepts. Besides the ids and the version, it checks that the sender is not a copy of another member's disk:
//
//   - The process at the end of our own link to a member is that member. Any other process with its id is refused.
//   - Without such a link, a process at the member's recorded address is accepted, as after a restart. A process at another address is
//     accepted once the recorded one has been silent for `claimDelayMs` (outgoing-peer.ts).
//   - The cluster names must be equal. So that a running cluster can be given one, no name matches any name on a node that is where it has
//     joined, as no copy is. Below level 17, where they were not checked, different names only hold the level.

import { rulesAt } from "../base/level-rules.ts";
import { isNodeId } from "../raft/types.ts";
import {
  claimedAddress,
  type Hello,
  isSameAddress,
  levelOfVersion,
  peerVersionOf,
  refusals,
} from "./hello.ts";
import type { OutgoingPeer } from "./outgoing-peer.ts";
import type { LinkEnvironment } from "./transport-options.ts";

/** What a member knows about the sender of a hello. */
export interface Sender {
  readonly isRemoved: boolean;
  /** Undefined for a node that is not known as a member. */
  readonly peer: OutgoingPeer | undefined;
}

/** Why the node that says `hello` is not let in, as an error reply without its dash; null when it is. */
export function helloRefusal(environment: LinkEnvironment, hello: Hello, sender: Sender): string | null {
  const { clusterId, nodeId, featureLevel, clusterLevel } = environment;
  const newest = peerVersionOf(featureLevel);
  if (hello.version < peerVersionOf(1) || hello.version > newest) return refusals.version(newest);
  if (hello.clusterId !== clusterId) return refusals.cluster;
  if (hello.to !== nodeId) return refusals.target;
  if (!isNodeId(hello.from) || hello.from === nodeId) return refusals.source;
  if (sender.isRemoved) return refusals.removed;
  const level = levelOfVersion(hello.version);
  if (level < clusterLevel()) return refusals.level(level, clusterLevel());
  if (environment.process === undefined) return null;
  if (!isNameAccepted(environment, hello, sender)) return refusals.name;
  return sender.peer?.refusalOf(hello) ?? null;
}

/** Whether the sender has told its cluster name, and that is not this node's. */
export function hasOtherName({ options }: LinkEnvironment, { clusterName }: Hello): boolean {
  return clusterName !== undefined && clusterName !== options.clusterName;
}

function isNameAccepted(environment: LinkEnvironment, hello: Hello, { peer }: Sender): boolean {
  const { clusterLevel, options } = environment;
  if (!hasOtherName(environment, hello)) return true;
  const claimed = claimedAddress(hello);
  const hasSenderMoved = peer !== undefined && claimed !== null && !isSameAddress(claimed, peer.member);
  if (hasSenderMoved || options.place === "moving") return false;
  if (!rulesAt(clusterLevel()).comparesMembers) return true;
  return (
    peer !== undefined &&
    options.place === "original" &&
    [hello.clusterName, options.clusterName].includes("")
  );
}
