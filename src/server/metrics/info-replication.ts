// The Replication section of INFO: Raft members and Redis replicas in the words of Redis' replication. Offsets are those of the
// replication stream while there is one, and otherwise positions in the Raft log.

import { memberOffset, type RedisReplicaPort } from "../../engine/ports/redis-replicas.ts";
import type { Address } from "../../config/option.ts";
import type { ReplicationStream } from "../../keyspace/replication/replication-stream.ts";
import type { PeerStatus, RaftStatus } from "../../node/status/status.ts";
import type { Field } from "./info-section.ts";
import type { ClusterNodeView } from "../../shard-state/views/node-view.ts";

/** What concerns Redis replicas. */
export interface StreamFigures {
  readonly stream: ReplicationStream | null;
  readonly redisReplicas: readonly RedisReplicaPort[];
  readonly backlogBytes: number;
}

/** The fields of the section. */
export function replicationFields(
  raft: RaftStatus,
  nodes: readonly ClusterNodeView[],
  figures: StreamFigures,
): readonly Field[] {
  const { stream, redisReplicas } = figures;
  const addressOf = (peer: PeerStatus): Address => nodes.find(({ id }) => id === peer.id) ?? peer;
  const offsetAt = (index: number): number => memberOffset(index, raft.log.lastAppliedIndex, stream?.offset);
  const offset = offsetAt(raft.log.lastAppliedIndex);
  const followers =
    raft.role === "leader" && !raft.isWitness
      ? raft.peers.filter(({ isWitness, state }) => state === "connected" && !isWitness)
      : [];
  const lines = [
    ...followers.map(
      (peer) =>
        `ip=${addressOf(peer).host},port=${addressOf(peer).port},state=online,offset=${offsetAt(peer.matchIndex)},lag=${Math.max(0, peer.silentSeconds)}`,
    ),
    ...redisReplicas.map(
      ({ host, port, state, acknowledgedOffset, lagSeconds }) =>
        `ip=${host},port=${port},state=${state},offset=${acknowledgedOffset},lag=${lagSeconds},type=redis`,
    ),
  ];
  const common: readonly Field[] = [
    ["connected_slaves", lines.length],
    ...lines.map((line, at): Field => [`slave${at}`, line]),
    ["master_failover_state", "no-failover"],
    ...history(raft, offset, figures),
    ["connected_redis_replicas", redisReplicas.length],
  ];
  if (raft.role === "leader" && !raft.isWitness) return [["role", "master"], ...common];
  const leader = raft.peers.find((peer) => peer.id === raft.leaderId && !peer.isWitness);
  const { host, port } = leader === undefined ? { host: "", port: 0 } : addressOf(leader);
  const isUp = leader?.state === "connected";
  return [
    ["role", "slave"],
    ["master_host", host],
    ["master_port", port],
    ["master_link_status", isUp ? "up" : "down"],
    ["master_last_io_seconds_ago", isUp ? leader.silentSeconds : -1],
    ["master_sync_in_progress", Number(raft.snapshot.isReceiving)],
    ["slave_read_repl_offset", offsetAt(raft.log.currentIndex)],
    ["slave_repl_offset", offset],
    // By 0 Redis says that a replica must not become master.
    ["slave_priority", raft.voting === true && !raft.isWitness ? 100 : 0],
    ["slave_read_only", 1],
    ["replica_announced", 1],
    ...common,
  ];
}

/** Which history the data belong to: the same on all nodes of a cluster, as among the replicas of a Redis. */
function history(
  raft: RaftStatus,
  offset: number,
  { stream, backlogBytes }: StreamFigures,
): readonly Field[] {
  const startOffset = stream?.backlog.startOffset ?? offset;
  return [
    ["master_replid", stream?.id ?? raft.clusterId.padEnd(40, "0")],
    ["master_replid2", "".padEnd(40, "0")],
    ["master_repl_offset", offset],
    ["second_repl_offset", -1],
    ["repl_backlog_active", Number(stream !== null)],
    ["repl_backlog_size", backlogBytes],
    // Redis numbers the bytes from 1.
    ["repl_backlog_first_byte_offset", stream === null ? 0 : startOffset + 1],
    ["repl_backlog_histlen", offset - startOffset],
  ];
}
