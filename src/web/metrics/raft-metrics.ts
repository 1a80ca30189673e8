// What Redis does not have: the cluster, its log and its snapshots, as this node sees them.

import type { PeerStatus, RaftStatus } from "../../node/status.ts";
import type { MetricKind, MetricText } from "./metric-text.ts";

/** What is known of encryption. */
export interface CertificateFigures {
  /** Null without one. */
  readonly expiresInSeconds: number | null;
}

type Row = readonly [name: string, kind: MetricKind, help: string, value: (status: RaftStatus) => number];

const rows: readonly Row[] = [
  ["leader", "gauge", "1 on the leader.", ({ role }) => flag(role === "leader")],
  ["has_leader", "gauge", "1 while the node knows a leader.", ({ leaderId }) => flag(leaderId !== 0)],
  ["voting", "gauge", "1 on a voter, 0 on a learner.", ({ voting }) => flag(voting === true)],
  ["term", "gauge", "The current term: it grows with each election.", ({ currentTerm }) => currentTerm],
  [
    "leader_changes_total",
    "counter",
    "Successful elections that this node has seen.",
    ({ leaders }) => leaders.count,
  ],
  ["nodes", "gauge", "Members of the cluster.", ({ nodeCount }) => nodeCount],
  ["voting_nodes", "gauge", "Members that vote.", ({ votingNodeCount }) => votingNodeCount],
  ["last_index", "gauge", "Index of the last entry in the node's log.", ({ log }) => log.currentIndex],
  ["commit_index", "gauge", "Index of the last entry known to be committed.", ({ log }) => log.commitIndex],
  ["applied_index", "gauge", "Index of the last applied entry.", ({ log }) => log.lastAppliedIndex],
  ["apply_lag_entries", "gauge", "Committed entries that are not applied yet.", applyLag],
  [
    "halted",
    "gauge",
    "1 while the node has halted at a command that crashed it twice.",
    ({ halt }) => flag(halt !== null),
  ],
  ["log_bytes", "gauge", "Size of the log files.", ({ log }) => log.fileBytes],
  [
    "disk_full",
    "gauge",
    "1 while the node cannot append to its log because the disk is full.",
    ({ log }) => flag(log.isFull),
  ],
  [
    "pending_proposals",
    "gauge",
    "Writes from this node's clients that are waiting to be committed.",
    ({ log }) => log.clientAttachedEntries,
  ],
  ["snapshot_bytes", "gauge", "Size of the newest snapshot.", ({ snapshot }) => snapshot.sizeBytes],
  [
    "snapshot_index",
    "gauge",
    "Index of the last entry in the newest snapshot.",
    ({ snapshot }) => snapshot.lastIndex,
  ],
  [
    "snapshots_received_total",
    "counter",
    "Snapshots received from other nodes.",
    ({ snapshot }) => snapshot.received,
  ],
  ["proxied_requests_total", "counter", "Commands forwarded to the leader.", ({ proxy }) => proxy.requests],
  [
    "follower_reads_total",
    "counter",
    "Reads that the node answered as a follower.",
    ({ proxy }) => proxy.answeredReads,
  ],
];

const prefix = "vlot_raft_";

/** Adds them all; `nowSeconds` is the time of day. */
export function addRaftMetrics(text: MetricText, status: RaftStatus, nowSeconds: number): void {
  for (const [name, kind, help, valueOf] of rows)
    text.single({ name: prefix + name, kind, help }, valueOf(status));
  const { madeAtSeconds } = status.snapshot;
  if (madeAtSeconds !== null) {
    const help = "Seconds since this process last made a snapshot.";
    text.single({ name: `${prefix}snapshot_age_seconds`, kind: "gauge", help }, nowSeconds - madeAtSeconds);
  }
  addSyncs(text, status);
  addPeers(text, status);
}

/** Adds the time that the certificate has left, if there is one. */
export function addCertificateMetrics(text: MetricText, { expiresInSeconds }: CertificateFigures): void {
  if (expiresInSeconds === null) return;
  const help = "Seconds until the certificate of this node expires.";
  text.single({ name: "vlot_certificate_expires_in_seconds", kind: "gauge", help }, expiresInSeconds);
}

/** Each write waits for one: a disk that fails or is too slow shows here first. */
function addSyncs(text: MetricText, { log }: RaftStatus): void {
  const name = `${prefix}sync_seconds`;
  text.begin({ name, kind: "histogram", help: "Duration of log syncs." });
  for (const [micros, count] of log.syncSteps) text.sample(`${name}_bucket`, count, { le: micros / 1e6 });
  text.sample(`${name}_bucket`, log.syncCount, { le: "+Inf" });
  text.sample(`${name}_sum`, log.syncTotalMicros / 1e6);
  text.sample(`${name}_count`, log.syncCount);
}

/** The other members: links as this node has them, positions as the leader knows them. */
function addPeers(text: MetricText, { peers, role, log }: RaftStatus): void {
  const add = (name: string, help: string, valueOf: (peer: PeerStatus) => number): void => {
    if (peers.length === 0) return;
    text.begin({ name: prefix + name, kind: "gauge", help });
    for (const peer of peers)
      text.sample(prefix + name, valueOf(peer), { node: peer.id, address: `${peer.host}:${peer.port}` });
  };
  add("peer_connected", "1 while the node is connected to that member.", ({ state }) =>
    flag(state === "connected"),
  );
  if (role !== "leader") return;
  add("peer_lag_entries", "Entries that are not on that member's disk yet.", ({ matchIndex }) =>
    Math.max(0, log.currentIndex - matchIndex),
  );
  add("peer_disk_full", "1 while that member's disk is full.", ({ isFull }) => flag(isFull));
}

function applyLag({ log }: RaftStatus): number {
  return Math.max(0, log.commitIndex - log.lastAppliedIndex);
}

function flag(value: boolean): number {
  return value ? 1 : 0;
}
