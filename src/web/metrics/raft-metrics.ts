// What Redis does not have: the cluster, its log and its snapshots, as this node sees them.

import { type Problem, problems } from "../../base/problems.ts";
import type { RaftStatus } from "../../node/status/status.ts";
import type { MetricText } from "./metric-text.ts";

type Row = readonly [name: string, help: string, value: (status: RaftStatus) => number];

const rows: readonly Row[] = [
  [
    "leader",
    "1 on the leader, unless it is a witness.",
    ({ role, isWitness }) => flag(role === "leader" && !isWitness),
  ],
  [
    "has_leader",
    "1 while the node knows a leader that is not a witness.",
    (status) => flag(hasLeader(status)),
  ],
  ["voting", "1 on a voter, 0 on a learner.", ({ voting }) => flag(voting === true)],
  ["witness", "1 on a witness, which stores the log and has no data.", ({ isWitness }) => flag(isWitness)],
  ["spare", "1 on a spare, which waits to replace a voter.", ({ isSpare }) => flag(isSpare)],
  ["term", "The current term: it grows with each election.", ({ currentTerm }) => currentTerm],
  ["leader_changes_total", "Successful elections that this node has seen.", ({ leaders }) => leaders.count],
  ["nodes", "Members of the cluster.", ({ nodeCount }) => nodeCount],
  ["voting_nodes", "Members that vote.", ({ votingNodeCount }) => votingNodeCount],
  ["witnesses", "Witnesses that vote.", ({ witnessCount }) => witnessCount],
  [
    "awaited_nodes",
    "Data nodes of which one must return before the shard serves again.",
    ({ awaitedIds }) => awaitedIds.length,
  ],
  [
    "dropped_for_nodes",
    "On a witness: data voters that lack log entries which it has dropped.",
    ({ droppedForIds }) => droppedForIds.length,
  ],
  ["last_index", "Index of the last entry in the node's log.", ({ log }) => log.currentIndex],
  ["commit_index", "Index of the last entry known to be committed.", ({ log }) => log.commitIndex],
  ["applied_index", "Index of the last applied entry.", ({ log }) => log.lastAppliedIndex],
  ["apply_lag_entries", "Committed entries that are not applied yet.", applyLag],
  [
    "halted",
    "1 while the node has halted at a command that crashed it twice.",
    ({ halt }) => flag(halt !== null),
  ],
  ["log_bytes", "Size of the log files.", ({ log }) => log.fileBytes],
  [
    "disk_full",
    "1 while the node cannot append to its log because the disk is full.",
    ({ log }) => flag(log.isFull),
  ],
  [
    "disk_nearly_full",
    "1 while the node's disk has no space for more data.",
    ({ disk }) => flag(disk.isNearlyFull),
  ],
  [
    "disk_refuses_growth",
    "1 while this leader refuses commands that add data, because its disk or those of a majority are nearly full.",
    ({ disk }) => flag(disk.refusesGrowth),
  ],
  [
    "disk_missing_bytes",
    "Space to free so that the node can compact its log and take more data.",
    ({ disk }) => disk.missingBytes,
  ],
  [
    "memory_nearly_full",
    "1 while the node's machine or cgroup has no memory for more data.",
    ({ memory }) => flag(memory.isNearlyFull),
  ],
  [
    "memory_refuses_growth",
    "1 while this leader refuses commands that add data, because its memory or that of a majority is nearly full.",
    ({ memory }) => flag(memory.refusesGrowth),
  ],
  [
    "pending_proposals",
    "Writes from this node's clients that are waiting to be committed.",
    ({ log }) => log.clientAttachedEntries,
  ],
  ["snapshot_bytes", "Size of the newest snapshot.", ({ snapshot }) => snapshot.sizeBytes],
  ["snapshot_index", "Index of the last entry in the newest snapshot.", ({ snapshot }) => snapshot.lastIndex],
  ["snapshots_received_total", "Snapshots received from other nodes.", ({ snapshot }) => snapshot.received],
  ["proxied_requests_total", "Commands forwarded to the leader.", ({ proxy }) => proxy.requests],
  ["follower_reads_total", "Reads that the node answered as a follower.", ({ proxy }) => proxy.answeredReads],
];

const prefix = "vlot_raft_";

/** Adds all Raft metrics. `nowSeconds` is the wall clock's time. */
export function addRaftMetrics(text: MetricText, status: RaftStatus, nowSeconds: number): void {
  for (const [name, help, valueOf] of rows) text.single(prefix + name, help, valueOf(status));
  const { madeAtSeconds } = status.snapshot;
  if (madeAtSeconds !== null) {
    const help = "Seconds since this process last made a snapshot.";
    text.single(`${prefix}snapshot_age_seconds`, help, nowSeconds - madeAtSeconds);
  }
  if (status.memory.slackBytes !== null) {
    const help = "Memory that is left for more data on this node; negative if the node lacks some.";
    text.single(`${prefix}memory_left_bytes`, help, status.memory.slackBytes);
  }
  if (status.currentCopies !== null) {
    const help = "Data voters that keep up with this leader's log, including the leader.";
    text.single(`${prefix}current_copies`, help, status.currentCopies);
  }
  text.begin(`${prefix}problem`, "1 while the node has that problem; vlot doctor explains it.");
  for (const problem of Object.keys(problems) as Problem[])
    text.sample(`${prefix}problem`, flag(status.agreement.problems.includes(problem)), { problem });
  addSyncs(text, status);
  addPeers(text, status);
}

/** Each write waits for one: a disk that fails or is too slow shows here first. */
function addSyncs(text: MetricText, { log }: RaftStatus): void {
  const name = `${prefix}sync_seconds`;
  text.begin(name, "Duration of log syncs.", "histogram");
  for (const [micros, count] of log.syncSteps) text.sample(`${name}_bucket`, count, { le: micros / 1e6 });
  text.sample(`${name}_bucket`, log.syncCount, { le: "+Inf" });
  text.sample(`${name}_sum`, log.syncTotalMicros / 1e6);
  text.sample(`${name}_count`, log.syncCount);
}

/** The other members: links as this node has them, positions as the leader knows them. */
function addPeers(text: MetricText, { peers, role, log }: RaftStatus): void {
  const members = peers.map((peer) => ({
    ...peer,
    labels: { node: peer.id, address: `${peer.host}:${peer.port}` },
  }));
  text.each(
    members,
    `${prefix}peer_connected`,
    "1 while the node is connected to that member.",
    ({ state }) => flag(state === "connected"),
  );
  text.each(members, `${prefix}peer_voting`, "1 if that member votes.", ({ voting }) => flag(voting));
  if (role !== "leader") return;
  text.each(members, `${prefix}peer_lag_entries`, "Entries that are not on that member's disk yet.", (peer) =>
    Math.max(0, log.currentIndex - peer.matchIndex),
  );
  text.each(members, `${prefix}peer_disk_full`, "1 while that member's disk is full.", ({ isFull }) =>
    flag(isFull),
  );
}

function hasLeader({ leaderId, role, isWitness, peers }: RaftStatus): boolean {
  if (leaderId === 0) return false;
  return role === "leader" ? !isWitness : !peers.some((peer) => peer.id === leaderId && peer.isWitness);
}

function applyLag({ log }: RaftStatus): number {
  return Math.max(0, log.commitIndex - log.lastAppliedIndex);
}

function flag(value: boolean): number {
  return value ? 1 : 0;
}
