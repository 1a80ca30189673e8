// What a node tells its supervisor. It is ready when it has loaded its data and knows its leader, or when it belongs to no cluster yet, so
// that clients can bootstrap one or make it join. Until then, its status says what it waits for.

import type { Config } from "../config/config.ts";
import { formatAddress } from "../config/parse-value.ts";
import type { PeerStatus, RaftStatus } from "../node/status/status.ts";
import type { SupervisedStatus } from "./supervision.ts";

export interface NodeProgress extends RaftStatus {
  /** The node opens its directory, or loads what it knows to be committed. It needs no other node for that. */
  readonly isReadingFiles: boolean;
}

const readyText = "Ready to accept connections";
const withoutClusterText = `${readyText}; not in a cluster yet`;

/** A majority that runs elects a leader within so many election timeouts, even after a split vote. */
const electionTimeoutsMax = 5;
/** A leader may have to write a snapshot before it can send anything. */
const catchUpPauseMsMin = 60_000;

/** The node's readiness and its line for `systemctl status`. */
export function supervisedStatusOf(status: NodeProgress, config: Config): SupervisedStatus {
  const text = describe(status);
  if (isServing(status))
    return { serves: true, text, isChanging: status.joinStatus !== "" || status.awaitedIds.length > 0 };
  if (status.isReadingFiles || status.snapshot.isReceiving) return { serves: false, text };
  const electionMs = config.get("connection-timeout") + electionTimeoutsMax * config.get("election-timeout");
  const hasLeader = status.leaderId !== 0 && status.awaitedIds.length === 0;
  const limitMs = hasLeader ? Math.max(electionMs, catchUpPauseMsMin) : electionMs;
  return { serves: false, text, wait: { progress: status.log.lastAppliedIndex, limitMs } };
}

/** Whether `text` is the status of a member that serves clients. */
export function saysServing(text: string): boolean {
  return text.startsWith(readyText) && text !== withoutClusterText;
}

function isServing({ state, leaderId, loading, halt }: RaftStatus): boolean {
  // A halted node counts as started: `systemctl start` must return, so that the operator can go on.
  if (halt !== null || state === "uninitialized" || state === "joining" || state === "diverged") return true;
  return state === "up" && leaderId !== 0 && loading === null;
}

function describe(status: NodeProgress): string {
  const { state, role, leaderId, loading, halt, joinStatus, awaitedIds, peers } = status;
  if (halt !== null)
    return `Halted at a command that crashed it twice (log index ${halt.index}): see vlot doctor`;
  if (joinStatus !== "") return `Waiting to form or join a cluster: ${joinStatus}`;
  if (state === "uninitialized") return withoutClusterText;
  if (state === "joining") return "Joining a cluster";
  if (state === "diverged") return "Stopped with writes that the cluster has lost: see vlot doctor";
  if (state === "replacing") return "Files are corrupt: waiting to be replaced";
  if (state === "loading") return "Opening the data directory";
  if (status.isReadingFiles && loading !== null)
    return `Loading data: ${Math.floor((100 * loading.loadedBytes) / Math.max(1, loading.totalBytes))} %`;
  if (awaitedIds.length > 0)
    return `Waiting for a data node with the current data: ${addressesOf(peers.filter(({ id }) => awaitedIds.includes(id)))}`;
  if (leaderId === 0) return describeElection(status);
  if (loading !== null) return "Catching up with the leader";
  return `${readyText}; ${role === "leader" ? "leader" : `follower of node ${leaderId}`}`;
}

function describeElection({ peers, votingNodeCount }: RaftStatus): string {
  const missing = peers.filter(({ state, voting }) => voting && state !== "connected");
  const reachableCount = votingNodeCount - missing.length;
  if (missing.length === 0 || 2 * reachableCount > votingNodeCount) return "Waiting for a leader";
  return `Waiting for a majority: ${reachableCount} of ${votingNodeCount} voters are reachable; no connection to ${addressesOf(missing)}`;
}

function addressesOf(peers: readonly PeerStatus[]): string {
  return peers.map(formatAddress).join(", ");
}
