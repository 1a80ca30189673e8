// INFO's raft sections, field for field those of RedisRaft, and RAFT.INFO, which has the same numbers under the names of
// 2020, without `raft_`.

import { defaultUserName } from "../../engine/permissions/user.ts";
import { userNameOf } from "../../engine/permissions/user-id.ts";
import { featureLevel, vlotCommit, vlotVersion } from "../../base/version.ts";
import { formatAddress } from "../../config/parse-value.ts";
import type { PeerStatus, RaftStatus } from "../../node/status/status.ts";
import { type Field, type PrintedSection, renderSections, type Section } from "./info-section.ts";

/** The sections, each making its fields from a status of the moment. */
export function raftSections(status: () => RaftStatus): readonly Section[] {
  const section = (name: string, fields: (status: RaftStatus) => readonly Field[]): Section => ({
    name,
    title: name,
    family: "raft",
    level: "everything",
    fields: () => fields(status()),
  });
  return [
    section("raft_version", () => [
      ["raft_version", vlotVersion],
      ["raft_git_sha1", vlotCommit],
    ]),
    section("raft_general", general),
    section("raft_leaders", leaders),
    section("raft_log", log),
    section("raft_snapshot", snapshot),
    section("raft_clients", clients),
    section("raft_stats", stats),
  ];
}

/** The text of RAFT.INFO. */
export function raftInfoText(status: RaftStatus): string {
  return renderSections([
    unprefixedSection("Raft", general(status)),
    unprefixedSection("Log", log(status)),
    unprefixedSection("Snapshot", snapshot(status)),
    unprefixedSection("Clients", clients(status)),
    unprefixedSection("Stats", stats(status)),
  ]);
}

function unprefixedSection(title: string, fields: readonly Field[]): PrintedSection {
  return {
    title,
    fields: () => fields.map(([name, value]) => [name.slice("raft_".length), value]),
  };
}

function general(status: RaftStatus): readonly Field[] {
  return [
    ["raft_dbid", status.clusterId],
    ["raft_node_id", status.nodeId],
    ["raft_state", status.state],
    ["raft_role", status.role ?? "(none)"],
    ["raft_is_voting", status.voting === null ? "-" : yesNo(status.voting)],
    ["raft_is_promotable", yesNo(!status.staysLearner)],
    ["raft_is_spare", yesNo(status.isSpare)],
    ["raft_is_witness", yesNo(status.isWitness)],
    ["raft_leader_priority", status.priority],
    ["raft_voted_for", orMinusOne(status.votedFor)],
    ["raft_leader_id", orMinusOne(status.leaderId)],
    ...(status.busyLeader ? [["raft_leader_busy", describeBusy(status.busyLeader)] as const] : []),
    ["raft_current_term", status.currentTerm],
    ["raft_leader_changes", status.leaders.count],
    ["raft_feature_level", featureLevel],
    ["raft_cluster_feature_level", status.clusterLevel],
    ["raft_feature_level_held", yesNo(status.holdsLevel)],
    ...(typeof status.outdatedShards === "number"
      ? [["raft_outdated_shards", status.outdatedShards] satisfies Field]
      : []),
    // It may quote another node's reply.
    ...(status.joinStatus === ""
      ? []
      : [["raft_join_status", status.joinStatus.replace(/[^ -~]/g, "?")] satisfies Field]),
    ...formerMemberFields(status),
    ...keptFields(status),
    ...haltFields(status),
    ...agreementFields(status),
    ["raft_num_nodes", status.nodeCount],
    ["raft_num_voting_nodes", status.votingNodeCount],
    ...copyFields(status),
    ...status.peers.map((peer): Field => [`raft_node${peer.position}`, describePeer(peer)]),
  ];
}

function formerMemberFields({ formerMember }: RaftStatus): readonly Field[] {
  if (formerMember === null) return [];
  return [
    ["raft_former_node_id", formerMember.nodeId],
    ["raft_former_peers", formerMember.others.map(formatAddress).join(",")],
  ];
}

/** The path is last, because it may have commas. */
function keptFields(status: RaftStatus): readonly Field[] {
  return status
    .keptFolders()
    .map(({ path, reason, sizeBytes }, at) => [
      `raft_kept_dir${at}`,
      `bytes=${sizeBytes},reason=${reason},path=${path}`,
    ]);
}

function copyFields({
  awaitedIds,
  currentCopies,
  droppedForIds,
  slowWitnessIds,
  witnessCount,
}: RaftStatus): readonly Field[] {
  const fields: Field[] = [["raft_num_witnesses", witnessCount]];
  if (currentCopies !== null) fields.push(["raft_current_copies", currentCopies]);
  if (awaitedIds.length > 0) fields.push(["raft_awaited_nodes", awaitedIds.join(",")]);
  if (slowWitnessIds.length > 0) fields.push(["raft_slow_witnesses", slowWitnessIds.join(",")]);
  if (droppedForIds.length > 0) fields.push(["raft_dropped_for_nodes", droppedForIds.join(",")]);
  return fields;
}

function haltFields({ halt }: RaftStatus): readonly Field[] {
  if (halt === null) return [["raft_halted", "no"]];
  return [
    ["raft_halted", "yes"],
    ["raft_halted_index", halt.index],
    ["raft_halted_position", halt.position],
    ["raft_halted_command", halt.name],
    ["raft_halted_key", halt.key ?? ""],
    ["raft_halted_db", halt.dbIndex],
    ["raft_halted_user", halt.user ?? ""],
    ...(halt.corruptKey === undefined ? [] : [["raft_halted_corrupt_key", `"${halt.corruptKey}"`] as const]),
  ];
}

function agreementFields({ agreement }: RaftStatus): readonly Field[] {
  const { foreignCall: call, lostWrites: lost, missingIndex } = agreement;
  const fields: Field[] = [
    ["raft_problems", agreement.problems.join(",")],
    ["raft_stalled_ms", agreement.stalledMs],
    ["raft_clock_skew_ms", agreement.clockSkewMs],
    ["raft_time_ahead_ms", agreement.timeAheadMs],
  ];
  if (agreement.takenAddress !== null) fields.push(["raft_taken_address", agreement.takenAddress]);
  if (agreement.vanishedAddress !== null)
    fields.push(["raft_vanished_address", formatAddress(agreement.vanishedAddress)]);
  if (agreement.awaitedVoterCount > 0) fields.push(["raft_expected_voters", agreement.awaitedVoterCount]);
  if (agreement.joinRefusal !== null)
    fields.push(["raft_refused_join", agreement.joinRefusal.replace(/[^ -~]/g, "?")]);
  if (agreement.unreachedAddress !== null)
    fields.push(["raft_announced_address", formatAddress(agreement.unreachedAddress)]);
  if (missingIndex > 0) fields.push(["raft_missing_index", missingIndex]);
  if (lost !== null) {
    const counts = `commands=${lost.commandCount},from_index=${lost.firstIndex}`;
    fields.push(["raft_lost_writes", `${counts},compacted=${yesNo(lost.isCompacted)}`]);
    fields.push(["raft_lost_writes_dir", lost.path]);
  }
  if (call !== null) {
    const caller = `addr=${call.address.host},port=${call.address.port}`;
    fields.push([
      "raft_foreign_call",
      `id=${call.nodeId},${caller},same_name=${yesNo(call.hasSameName !== false)}`,
    ]);
  }
  return fields;
}

function describePeer(peer: PeerStatus): string {
  return (
    `id=${peer.id},state=${peer.state},voting=${yesNo(peer.voting)},addr=${peer.host},port=${peer.port},` +
    `last_conn_secs=${peer.lastConnectedSeconds},conn_errors=${peer.connectErrors},conn_oks=${peer.connects}` +
    (peer.tlsPort === 0 ? "" : `,tls_port=${peer.tlsPort}`) +
    (peer.staysLearner ? ",promotable=no" : "") +
    (peer.isSpare ? ",spare=yes" : "") +
    (peer.isWitness ? ",witness=yes" : "") +
    (peer.priority === 0 ? "" : `,priority=${peer.priority}`) +
    (peer.isFull ? ",full=yes" : "") +
    (peer.dropsLargePackets ? ",large_packets=lost" : "") +
    (peer.lostSeconds < 0 ? "" : `,lost_secs=${peer.lostSeconds}`) +
    (peer.callingHost === "" ? "" : `,calls_from=${peer.callingHost}`) +
    (peer.mismatch === null ? "" : `,mismatch=${peer.mismatch}`)
  );
}

/** The last ones, the newest first. */
function leaders({ leaders: { changes } }: RaftStatus): readonly Field[] {
  return changes
    .toReversed()
    .map(({ atSeconds, term, leaderId }, at): Field => [
      `raft_leader${at}`,
      `id=${leaderId},term=${term},since=${atSeconds}`,
    ]);
}

function log({ disk, log: status, memory }: RaftStatus): readonly Field[] {
  const { slowSyncs } = status;
  return [
    ["raft_log_entries", status.entryCount],
    ["raft_current_index", status.currentIndex],
    ["raft_commit_index", status.commitIndex],
    ["raft_last_applied_index", status.lastAppliedIndex],
    ["raft_file_size", status.fileBytes],
    ["raft_disk_full", yesNo(status.isFull)],
    ["raft_disk_nearly_full", yesNo(disk.isNearlyFull)],
    ["raft_disk_refuses_growth", yesNo(disk.refusesGrowth)],
    ["raft_disk_missing_bytes", disk.missingBytes],
    ["raft_disk_reserve_bytes", disk.reserveBytes],
    ["raft_memory_protected", yesNo(memory.isProtected)],
    ["raft_memory_nearly_full", yesNo(memory.isNearlyFull)],
    ["raft_memory_refuses_growth", yesNo(memory.refusesGrowth)],
    ...(memory.slackBytes === null ? [] : [["raft_memory_left_bytes", memory.slackBytes] as const]),
    ["raft_cache_memory_size", status.cacheBytes],
    ["raft_cache_entries", status.cacheEntries],
    ["raft_client_attached_entries", status.clientAttachedEntries],
    ["raft_fsync_count", status.syncCount],
    ["raft_fsync_max_microseconds", Math.round(status.syncMaxMicros)],
    ["raft_fsync_avg_microseconds", Math.round(status.syncAverageMicros)],
    // What a monitor needs to tell how long they take now: of millions, the average says nothing of the last hundred.
    ["raft_fsync_total_microseconds", Math.round(status.syncTotalMicros)],
    ...(slowSyncs === null
      ? []
      : [["raft_slow_fsyncs", `ms=${Math.round(slowSyncs.tookMs)},count=${slowSyncs.count}`] as const]),
    ...(status.longWait === null ? [] : [["raft_last_long_wait", describeWait(status.longWait)] as const]),
  ];
}

function describeBusy({ command, forMs, userId }: NonNullable<RaftStatus["busyLeader"]>): string {
  const user = command === "" ? "" : userNameOf(userId) || defaultUserName;
  const [commandText, userText] = [command, user].map((name) => name.replace(/[^\w.@|:-]/g, "?"));
  return `ms=${forMs},command=${commandText},user=${userText}`;
}

/** In milliseconds. */
function describeWait(wait: NonNullable<RaftStatus["log"]["longWait"]>): string {
  const [total, disk, network, processor, ago] = [
    wait.totalMs,
    wait.diskMs,
    wait.networkMs,
    wait.processorMs,
    wait.agoMs,
  ].map(Math.round);
  return `node=${wait.nodeId},total=${total},disk=${disk},network=${network},processor=${processor},ago=${ago}`;
}

function snapshot({ snapshot: status }: RaftStatus): readonly Field[] {
  return [
    ["raft_snapshot_filename", status.fileName],
    ["raft_snapshot_last_idx", status.lastIndex],
    ["raft_snapshot_last_term", status.lastTerm],
    ["raft_snapshot_size", status.sizeBytes],
    ["raft_snapshot_time_secs", status.tookSeconds],
    ["raft_snapshots_created", status.created],
    ["raft_snapshots_received", status.received],
    ["raft_differences_received", status.mergedCount],
    ["raft_snapshot_in_progress", yesNo(status.inProgress !== null)],
    ["raft_snapshot_in_progress_last_idx", status.inProgress?.lastIndex ?? -1],
    ["raft_snapshot_in_progress_last_term", status.inProgress?.lastTerm ?? -1],
  ];
}

function clients({ proxy }: RaftStatus): readonly Field[] {
  return [
    ["raft_proxy_reqs", proxy.requests],
    ["raft_proxy_answered_reads", proxy.answeredReads],
    ["raft_proxy_failed_reqs", proxy.failedRequests],
    ["raft_proxy_failed_responses", proxy.failedResponses],
    ["raft_proxy_outstanding_reqs", proxy.outstanding],
  ];
}

function stats({ counts }: RaftStatus): readonly Field[] {
  return [
    ["raft_appendreq_received", counts.appendEntriesReceived],
    ["raft_appendreq_with_entry_received", counts.appendEntriesWithEntriesReceived],
    ["raft_snapshotreq_received", counts.installSnapshotReceived],
    ["raft_exec_throttled", counts.applyThrottled],
    // A session is what RedisRaft makes for WATCH; versions of keys make them needless here.
    ["raft_num_sessions", 0],
  ];
}

function yesNo(value: boolean): "yes" | "no" {
  return value ? "yes" : "no";
}

function orMinusOne(id: number): number {
  return id === 0 ? -1 : id;
}
