// Fills the records of `status.ts` from a node at work.

import { scriptStatusOf } from "../../commands/scripting/status.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { indexesOf } from "../../search/indexes.ts";
import type { ClusterMember } from "../member/cluster-member.ts";
import { priorityOf } from "../membership/leader-priority.ts";
import type {
  KeyspaceStatus,
  Mismatch,
  PeerStatus,
  RaftStatus,
  SnapshotStatus,
  TierStatus,
} from "./status.ts";
import { describedName } from "../../search/index-names.ts";
import { refusals } from "../../peer/hello.ts";
import { type NodeId, witnessCountOf } from "../../raft/types.ts";

/** What INFO tells of a member. */
type ShownMember = Pick<
  ClusterMember,
  | "archiver"
  | "compactor"
  | "exchange"
  | "followerReads"
  | "id"
  | "holdsLevel"
  | "level"
  | "limits"
  | "loadingStatus"
  | "members"
  | "memory"
  | "proxyOrigin"
  | "raft"
  | "replica"
  | "reports"
  | "sharding"
  | "snapshots"
  | "space"
  | "stalledFollowers"
  | "tlsPortOf"
  | "trace"
  | "transport"
>;

const noCopies = { currentCopies: null, awaitedIds: [], slowWitnessIds: [], droppedForIds: [] } as const;

/** `nowMs` is the monotonic clock. */
export function raftStatusOf(
  { agreement, state, clusterId, leaders }: Pick<RaftStatus, "agreement" | "clusterId" | "leaders" | "state">,
  member: ShownMember | null,
  nowMs: number,
): RaftStatus {
  const raft = member?.raft;
  const replica = member?.replica;
  const members = member?.members ?? [];
  const own = members.find(({ id }) => id === member?.id);
  return {
    agreement,
    clusterId,
    nodeId: member?.id ?? 0,
    state,
    role: raft?.role ?? null,
    voting: member === null ? null : own?.voting === true,
    staysLearner: own?.staysLearner === true,
    isSpare: own?.isSpare === true,
    isWitness: own?.isWitness === true,
    priority: member === null ? 0 : priorityOf(member.replica.stateMachine.keyspace.settings, member.id),
    votedFor: raft?.votedFor ?? 0,
    leaderId: raft?.leaderId ?? 0,
    busyLeader: member?.transport.busy.reportOf(member.raft.leaderId) ?? null,
    currentTerm: raft?.currentTerm ?? 0,
    leaders,
    clusterLevel: member?.level ?? 0,
    holdsLevel: member?.holdsLevel === true,
    outdatedShards: member?.sharding.definitions.outdatedCount ?? null,
    nodeCount: members.length,
    votingNodeCount: members.filter(({ voting }) => voting).length,
    witnessCount: witnessCountOf(members),
    ...noCopies,
    ...nothingPending,
    peers: member === null ? [] : peersOf(member, nowMs),
    loading: member?.loadingStatus ?? null,
    halt: replica?.guard.halt ?? null,
    log: {
      entryCount: replica === undefined ? 0 : replica.log.lastIndex - replica.log.firstIndex + 1,
      currentIndex: raft?.lastIndex ?? 0,
      commitIndex: raft?.commitIndex ?? 0,
      lastAppliedIndex: replica?.stateMachine.appliedIndex ?? 0,
      fileBytes: replica?.log.sizeBytes ?? 0,
      mappedBytes: replica?.log.mappedBytes ?? 0,
      isFull: replica?.isDiskFull ?? false,
      // The mapped log serves for a cache: nothing is held in memory besides it.
      cacheBytes: 0,
      cacheEntries: 0,
      clientAttachedEntries: replica?.pendingProposals ?? 0,
      syncCount: replica?.syncs.count ?? 0,
      syncMaxMicros: replica?.syncs.maxMicros ?? 0,
      syncAverageMicros: replica?.syncs.averageMicros ?? 0,
      syncTotalMicros: replica?.syncs.totalMicros ?? 0,
      syncSteps: replica?.syncs.steps() ?? [],
      slowSyncs: slowSyncsOf(member, nowMs),
      longWait: longWaitOf(member, nowMs),
    },
    disk: diskOf(member),
    memory: memoryOf(member),
    snapshot: snapshotOf(member, nowMs),
    crossShard: member?.sharding.crossShardStatus ?? null,
    archive: member?.archiver?.status ?? null,
    proxy: proxyOf(member),
    counts: {
      appendEntriesReceived: replica?.appendEntriesReceived ?? 0,
      appendEntriesWithEntriesReceived: replica?.appendEntriesWithEntriesReceived ?? 0,
      installSnapshotReceived: 0,
      applyThrottled: replica?.syncs.applyThrottled ?? 0,
    },
  };
}

function slowSyncsOf(member: ShownMember | null, nowMs: number): RaftStatus["log"]["slowSyncs"] {
  if (member === null) return null;
  const { hardStateWriter, sync, syncs } = member.replica;
  return syncs.slowSyncs(Math.max(sync.pendingMs, hardStateWriter.pendingMs), nowMs);
}

function longWaitOf(member: ShownMember | null, nowMs: number): RaftStatus["log"]["longWait"] {
  const last = member?.trace.longWaits.last ?? null;
  return last === null ? null : { ...last.wait, agoMs: nowMs - last.endedMs };
}

function snapshotOf(member: ShownMember | null, nowMs: number): SnapshotStatus {
  const newest = member?.snapshots.newest;
  const compactor = member?.compactor;
  const stateMachine = member?.replica.stateMachine;
  const making = compactor?.making ?? null;
  return {
    fileName: newest?.path ?? "",
    lastIndex: newest?.point.index ?? 0,
    lastTerm: newest?.point.term ?? 0,
    sizeBytes: newest?.sizeBytes ?? 0,
    tookSeconds: Math.round(compactor?.last?.tookSeconds ?? -1),
    madeAtSeconds: compactor?.last?.atSeconds ?? null,
    changesSince:
      stateMachine === undefined ? 0 : stateMachine.keyspace.revision - stateMachine.savedRevision,
    isLastGood: compactor?.isLastGood ?? true,
    created: compactor?.created ?? 0,
    received: member?.exchange.received ?? 0,
    mergedCount: member?.exchange.mergedCount ?? 0,
    isReceiving: (member?.transport.snapshotReceiver.status ?? null) !== null,
    inProgress:
      making === null
        ? null
        : {
            lastIndex: making.toIndex,
            lastTerm: making.toTerm,
            forSeconds: Math.floor((nowMs - making.sinceMs) / 1000),
          },
  };
}

function peersOf(member: ShownMember, nowMs: number): PeerStatus[] {
  const peers: PeerStatus[] = [];
  const full = new Set(member.raft.peers().flatMap((peer) => (peer.full ? [peer.id] : [])));
  const heardAt = new Map(member.raft.peers().map(({ id, heardMs }) => [id, heardMs]));
  heardAt.set(member.raft.leaderId, member.raft.leaderHeardMs);
  member.members.forEach(
    ({ id, host, port, voting, staysLearner = false, isSpare = false, isWitness = false }, position) => {
      if (id === member.id) return;
      const link = member.transport.statistics(id);
      const connectedMs = link?.lastConnectedMs ?? null;
      const lostMs = link?.state === "connected" ? null : (link?.lastLostMs ?? null);
      const heardMs = heardAt.get(id) ?? -Infinity;
      peers.push({
        silentSeconds: heardMs === -Infinity ? -1 : Math.max(0, Math.floor((nowMs - heardMs) / 1000)),
        position,
        id,
        host,
        port,
        tlsPort: member.tlsPortOf(id),
        state: link?.state ?? "disconnected",
        voting,
        staysLearner,
        isSpare,
        isWitness,
        priority: priorityOf(member.replica.stateMachine.keyspace.settings, id),
        lastConnectedSeconds: connectedMs === null ? -1 : Math.floor((nowMs - connectedMs) / 1000),
        lostSeconds: lostMs === null ? -1 : Math.floor((nowMs - lostMs) / 1000),
        connectErrors: link?.connectErrors ?? 0,
        connects: link?.connectOks ?? 0,
        matchIndex: member.raft.matchIndexOf(id),
        isFull: full.has(id),
        mismatch: mismatchOf(member, id),
        dropsLargePackets: member.stalledFollowers.dropsLargePackets(id),
        callingHost: link?.state === "connected" ? "" : member.transport.callingHostOf(id),
      });
    },
  );
  return peers;
}

const mismatches: ReadonlyMap<string | undefined, Mismatch> = new Map([
  [refusals.cluster, "other-cluster"],
  [refusals.target, "other-node"],
  [refusals.name, "other-name"],
]);

function mismatchOf({ reports, transport }: ShownMember, id: NodeId): Mismatch | null {
  if (reports.history.contradicts(id)) return "other-history";
  return transport.hasOtherName(id)
    ? "other-name"
    : (mismatches.get(transport.statistics(id)?.failure) ?? null);
}

function proxyOf(member: ShownMember | null): RaftStatus["proxy"] {
  // To the leader, and to other shards.
  const passedOn = member === null ? [] : [member.proxyOrigin, member.sharding.proxy.counts];
  return {
    requests: passedOn.reduce((sum, { requests }) => sum + requests, 0),
    answeredReads: member?.followerReads.answered ?? 0,
    failedRequests: passedOn.reduce((sum, { failedRequests }) => sum + failedRequests, 0),
    failedResponses: passedOn.reduce((sum, { failedResponses }) => sum + failedResponses, 0),
    outstanding: passedOn.reduce((sum, { outstandingCount }) => sum + outstandingCount, 0),
  };
}

function diskOf(member: ShownMember | null): RaftStatus["disk"] {
  return {
    isNearlyFull: member?.space.isNearlyFull ?? false,
    refusesGrowth: member?.limits.diskGrowth.isReached ?? false,
    missingBytes: member?.space.missingBytes ?? 0,
    reserveBytes: member?.space.reserveBytes ?? 0,
  };
}

function memoryOf(member: ShownMember | null): RaftStatus["memory"] {
  member?.memory.refresh();
  return {
    isProtected: member?.memory.isProtected ?? false,
    isNearlyFull: member?.memory.isNearlyFull ?? false,
    refusesGrowth: member?.limits.memoryGrowth.isReached ?? false,
    slackBytes: member?.memory.slackBytes ?? null,
  };
}

/** The databases of a keyspace that hold keys. */
export function keyspaceStatusOf(
  keyspace: Keyspace | null,
  nowMs: number,
  tier: TierStatus | null = null,
): KeyspaceStatus {
  const used = (keyspace?.databases ?? []).filter(({ size }) => size > 0);
  const shortSinceMs = keyspace?.counters.shortSinceMs ?? 0;
  const shortNowMs = shortSinceMs === 0 ? 0 : Math.max(0, Math.floor(nowMs - shortSinceMs));
  return {
    databases: used.map((database) => ({
      index: database.index,
      keys: database.size,
      expires: database.volatileSize,
      averageTtlMs: database.averageTtl(nowMs),
    })),
    expiredKeys: keyspace?.counters.expired ?? 0,
    evictedKeys: keyspace?.counters.evicted ?? 0,
    shortMs: Math.floor(keyspace?.counters.shortMs ?? 0) + shortNowMs,
    shortNowMs,
    hits: keyspace?.counters.hits ?? 0,
    misses: keyspace?.counters.misses ?? 0,
    scripts: scriptStatusOf(keyspace?.definitions ?? null),
    prefixes: (keyspace?.counters.prefixes.unpinned(keyspace.pins) ?? []).map(({ lastMs, ...counts }) =>
      Object.assign(counts, { agoMs: Math.max(0, nowMs - lastMs) }),
    ),
    search: keyspace === null ? null : searchStatusOf(keyspace),
    tier,
  };
}

function searchStatusOf(keyspace: Keyspace): KeyspaceStatus["search"] {
  if (keyspace.definitions.count("index") === 0) return null;
  const { all, bytes } = indexesOf(keyspace);
  return {
    indexCount: all.length,
    bytes,
    buildingCount: all.filter(({ isBuilding }) => isBuilding).length,
    changedKeyCount: all.reduce((sum, { changedCount }) => sum + changedCount, 0),
    failureCount: all.reduce((sum, { contents }) => sum + contents.failures.count, 0),
    suspendedNames: all
      .filter(({ suspension }) => suspension !== null)
      .map(({ name }) => describedName(name)),
  };
}

/** The node's life cycle fills these in. */
const nothingPending = { joinStatus: "", formerMember: null, keptFolders: () => [] } as const;
