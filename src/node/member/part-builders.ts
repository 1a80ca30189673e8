// Builds the parts of a cluster member that need many of its other parts. They reach those through `member` when they are called, so the
// order of construction does not matter.

import { leaderlessMark } from "../../forwarding/kept-replies.ts";
import { usersOf } from "../../engine/permissions/users.ts";
import type { TransportOptions } from "../../peer/transport-options.ts";
import { Transport } from "../../peer/transport.ts";
import { noNode } from "../../raft/types.ts";
import { Archiver } from "../archiving/archiver.ts";
import { LeaderAnswers } from "../requests/leader-questions.ts";
import { Indexing } from "../search/indexing.ts";
import type { ClusterMemberOptions } from "./member-options.ts";
import { membershipStateOf, peerListenerOf } from "./peer-listener.ts";
import { ProxyOrigin } from "../../forwarding/proxy-origin.ts";
import { ProxyTarget } from "../../forwarding/proxy-target.ts";
import { UnheardAnswers } from "../../forwarding/unheard-answers.ts";
import { allowedLevel } from "../membership/feature-level.ts";
import type { RaftOptions } from "../../raft/options.ts";
import type { ClusterMember } from "./cluster-member.ts";
import { IndexFiles } from "../search/index-files.ts";
import { TemporaryIndexes } from "../search/temporary-indexes.ts";
import { Compactor } from "../snapshots/compactor.ts";
import { SnapshotExchange } from "../snapshots/snapshot-exchange.ts";
import { Tiering } from "../tier/tiering.ts";
import { unusedTierBytesOf } from "../space/entry-allowance.ts";
import { fenceWrites } from "./write-fence.ts";

/** The first request id is drawn below this, which leaves enough ids for the lifetime of a process. */
const requestIdsMax = 2 ** 48;

/** Requeues elements that were popped for clients which have disconnected. */
export function newUnheardAnswers(member: ClusterMember, { logger }: ClusterMemberOptions): UnheardAnswers {
  return new UnheardAnswers({
    logger,
    mayRequeue: () => member.rules.requeuesElements,
    submit: (request) => {
      const { leaderId, role, canServe } = member.raft;
      if (role === "leader")
        return canServe && !member.sharding.locks.holds(request) && member.replica.submitWrite(request);
      return leaderId !== noNode && member.proxyOrigin.submit(request, leaderId);
    },
    sendToOwner: (requeued, done) => member.sharding.sendToOwner(requeued, done),
    forget: (requester) => member.proxyOrigin.forget(requester),
  });
}

/** Forwards the commands of this node's clients to the leader. */
export function newProxyOrigin(member: ClusterMember, options: ClusterMemberOptions): ProxyOrigin {
  const { clock, random } = options;
  return new ProxyOrigin({
    node: member.id,
    firstId: random.below(requestIdsMax),
    clock,
    memory: options.memoryBudget,
    state: member.replica.stateMachine,
    term: () => member.raft.currentTerm,
    lacksLeader: () => !member.hasCurrentLeader,
    isPatient: options.config.watch("standalone"),
    senderTo: (to) => member.transport.proxySenderTo(to),
    leaderProgressMs: (leader) => member.transport.busy.progressMsOf(leader),
    levelOf: () => member.level,
    waiting: member.blocked,
    unheard: member.unheard,
  });
}

/** Takes the commands that other nodes forward. */
export function newProxyTarget(member: ClusterMember, options: ClusterMemberOptions): ProxyTarget {
  const { clock, commands, executedFor } = options;
  const answers = new LeaderAnswers(member, commands);
  return new ProxyTarget({
    answers,
    commands,
    standing: () => proxyStandingOf(member),
    ...(executedFor === undefined ? {} : { executed: executedFor }),
    waitRefusal: () => (member.disposition === "serve" ? member.sharding.holdRefusal : member.waitRefusal),
    users: () => usersOf(member.replica.stateMachine.definitions, commands),
    term: () => member.raft.currentTerm,
    offersAgain(offer) {
      const hasLocks = (member.replica.stateMachine.keyspace.shard?.transactions.prepared.size ?? 0) > 0;
      if (!hasLocks || member.disposition !== "serve") return false;
      clock.endOfTurn(() => member.isStopped || offer());
      return true;
    },
    monotonicMs: () => clock.monotonicMs(),
    argsOfWaiter: (waiterId) => member.replica.stateMachine.argsOfWaiter(waiterId),
    keep: (origin, encoded) => member.blocked.kept.keep(origin, encoded),
    keepDropped: (origin, rest) => member.blocked.kept.keepDropped(origin, rest),
    findOutcomes(session, writes, done) {
      const { blocked, raft, replica, sharding } = member;
      const closeOtherLinks = (): void =>
        sharding.proxy.links.closeOtherSessions(session, (other) =>
          member.proxyTarget.mayHaveSent(other, writes[0]!),
        );
      fenceWrites(member, writes, { link: session, closeOtherLinks }, (openTerm) =>
        done([
          String(member.rules.tracesForwardedWrites ? raft.currentTerm : 0),
          String(replica.stateMachine.appliedIndex),
          ...blocked.kept.outcomesOf(session.from, writes, openTerm),
          ...(member.hasCurrentLeader ? [] : [leaderlessMark]),
        ]),
      );
    },
    writeRefusal: (request) => member.writeRefusal(request),
    readRefusal: (request) => member.sharding.readRefusal(request),
    holds: (request) => member.sharding.holds(request),
    redirection: (call, isOfOtherShard) => member.sharding.redirectionOf(call, isOfOtherShard),
    isMisrouted: (request) => member.sharding.isMisrouted(request),
    forget(requester) {
      answers.forget(requester);
      member.replica.forget(requester);
    },
    logAsReturned: (origin) => member.replica.pops.logAsReturned(origin),
    unblock: (requester, how, done) => member.unblock(requester, how, done),
    submitRead: (request) => member.replica.submitRead(request),
    submitWrite: (request) => member.replica.submitWrite(request),
    announceCommit: () => member.raft.announceCommit(),
  });
}

/** Compacts the member's log. */
export function newCompactor(member: ClusterMember, options: ClusterMemberOptions): Compactor {
  return new Compactor({
    ...options,
    disk: options.files.reserve.snapshotDisk,
    replica: member.replica,
    space: member.space,
    tiering: member.tiering,
    isReceiving: () => member.transport.snapshotReceiver.status !== null,
    neededIndex: () => member.exchange.neededIndex,
    backlogIndex: () => member.witness?.neededIndex ?? member.archiver?.unarchivedIndex ?? Infinity,
    keepsLog: () => member.witness !== null && member.leader === undefined,
    backlogBytesMax: () =>
      options.config.get(member.witness === null ? "archive-backlog-size" : "witness-log-size"),
    failed: (error) => options.events.failed(error),
  });
}

/** Null without `archive-url`, and on a witness. */
export function newArchiver(member: ClusterMember, options: ClusterMemberOptions): Archiver | null {
  const { archive, events } = options;
  if (archive === undefined || member.witness !== null) return null;
  return new Archiver({ ...options, archive, member, failed: (error) => events.failed(error) });
}

/** The links to the other members. */
export function newTransport(
  member: ClusterMember,
  options: ClusterMemberOptions,
  linkOptions: TransportOptions,
): Transport {
  const { identity, log } = options.files;
  const { clusterId, nodeId } = identity;
  const allowed = (): number => allowedLevel(options);
  return new Transport(
    {
      ...options,
      clusterId,
      nodeId,
      options: linkOptions,
      clusterLevel: () => member.level,
      allowedLevel: allowed,
    },
    peerListenerOf({ ...options, member }),
    {
      recordsOf: (from, to) => (from >= log.firstIndex && to <= log.lastIndex ? log.records(from, to) : null),
      termAt: (index) => (index >= log.firstIndex && index <= log.lastIndex ? log.termAt(index) : null),
      isKnown: (id) => membershipStateOf(member.raft, id),
    },
    member.exchange,
  );
}

function proxyStandingOf(member: ClusterMember): "serve" | "wait" | "refuse" {
  if (member.disposition === "serve" && member.closing !== "all") return "serve";
  return member.raft.role === "leader" ? "wait" : "refuse";
}

/** The upkeep of the member's search indexes. */
export function newIndexing(member: ClusterMember, options: ClusterMemberOptions): Indexing {
  const wake = (): void => options.clock.endOfTurn(() => member.isStopped || member.indexing.tick());
  return new Indexing({
    ...options,
    indexFiles: new IndexFiles({ ...options, member, wake }),
    temporaryIndexes: new TemporaryIndexes({ ...options, member }),
    completenessChanged: (isIncomplete) => member.ownSettings.setBuilding(isIncomplete),
    keyspace: () => member.replica.stateMachine.keyspace,
    runWaitingQueries: () => member.replica.reads.queries.runWaiting(),
    offerHeld: () => offerHeld(member, options),
  });
}

/** Offers all commands that are held again: those of this node's clients, and forwarded ones. */
function offerHeld(member: ClusterMember, options: ClusterMemberOptions): void {
  member.proxyTarget.standingChanged();
  options.events.changed();
}

/** The tiers of the member's keyspaces. */
export function newTiering(member: ClusterMember, options: ClusterMemberOptions): Tiering {
  return new Tiering({
    ...options,
    disk: options.files.reserve.disk,
    reserve: options.files.reserve,
    deadBytesMax: () => member.space.deadBytesMax,
    lacksSpace: () => member.space.isTierStopped,
    keyspace: () => member.replica.stateMachine.keyspace,
    isRepairExpected: () => member.valueRepair.isExpected,
    found: (hasSearched) => member.valueRepair.wake(hasSearched),
    failed: (error) => {
      member.replica.guard.excuse();
      options.events.failed(error);
    },
  });
}

/** Sends and receives snapshots. */
export function newExchange(member: ClusterMember, options: ClusterMemberOptions): SnapshotExchange {
  return new SnapshotExchange({
    ...options,
    member,
  });
}

/** What the member's acknowledgements say of its disk and its memory. */
export function spaceReportsOf(
  member: ClusterMember,
): Pick<RaftOptions, "capacityBytes" | "growthBytes" | "memoryBytes" | "unusedTierBytes"> {
  return {
    growthBytes: () => (member.witness === null ? member.space.reportedGrowthBytes : Infinity),
    memoryBytes: () => member.memory.reportedGrowthBytes,
    capacityBytes: () => member.memory.reportedCapacityBytes,
    unusedTierBytes: () => unusedTierBytesOf(member.replica.stateMachine.keyspace),
  };
}
