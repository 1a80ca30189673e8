// The parts of a cluster member that react to its events (jobs/parts.ts), in the order in which they get each event.
//
// To add a part, give its class the methods for its events, and add a row. Build it in that row, unless other parts need it: then it is a
// field of `ClusterMember`, and the type checker demands the row.

import { announceCopy } from "../../values/pages/before-copy.ts";
import { awaitedText } from "../../resp/witness-errors.ts";
import { busyNotice } from "../jobs/busy-notice.ts";
import { LostSubscribers } from "../jobs/lost-subscribers.ts";
import type { Part } from "../jobs/parts.ts";
import { awaitedNodes } from "../membership/copies.ts";
import { raiseLevel } from "../membership/feature-level.ts";
import { RemovalCheck } from "../membership/removal-check.ts";
import { CommitAnnouncer } from "../replica/commit-announcer.ts";
import { SlowDiskHandover } from "../replica/slow-disk-handover.ts";
import { DeletedFiles } from "../space/deleted-files.ts";
import type { ClusterMember } from "./cluster-member.ts";
import type { ClusterMemberOptions } from "./member-options.ts";
import { RoleAnnouncer } from "./role-announcer.ts";

export interface PartTableOptions extends ClusterMemberOptions {
  readonly member: ClusterMember;
  /** Adopts a new membership. */
  readonly noticeMembers: () => void;
  /** Passes on the event `changed`. */
  readonly changed: () => void;
}

type HasEvents<Field> = keyof NonNullable<Field> & keyof Part extends never ? false : true;

/** The fields of a member that have a method with the name of an event. */
type FieldWithEvents = {
  [Name in keyof ClusterMember]: HasEvents<ClusterMember[Name]> extends true ? Name : never;
}[keyof ClusterMember];

/** A row is null where the member lacks that part. */
type PartTable = Readonly<Record<FieldWithEvents, Part | null> & Record<string, Part | null>>;

/** To be called when all fields of the member exist. */
export function partTable(options: PartTableOptions): PartTable {
  return { ...stateAndRequests(options), ...backgroundWork(options), ...foundations(options) };
}

/** What follows the log and the role. Later parts rely on its results. */
function stateAndRequests({ changed, clock, logger, member, noticeMembers }: PartTableOptions) {
  const { blocked, compactor, raft, replica, ticks, trace } = member;
  return {
    snapshotTriggers: { applied: (_, tookMs) => compactor.triggers.applied(tookMs) },
    trace: { applied: (index) => void (trace.isOn && trace.mark("applied", index)) },
    ownSnapshot: member.ownSnapshot,
    dataLoading: member.dataLoading,
    lag: member.lag,
    roleAnnouncer: new RoleAnnouncer(member, logger),
    members: { changed: noticeMembers },
    administration: member.administration,
    reports: member.reports,
    progress: member.progress,
    // Before `blocked`, which hands back the waiters that have no known outcome.
    forwardedOutcomes: member.proxyOrigin.outcomes,
    blocked: {
      tick() {
        if (raft.canServe)
          for (const drop of blocked.takeDrops(replica.stateMachine)) replica.submitWrite(drop);
      },
      restored: () => blocked.restored(replica.stateMachine),
    },
    // It is the source of the ticks.
    ticks: { applied: () => ticks.applied(), stop: () => ticks.stop() },
    commitAnnouncer: new CommitAnnouncer(clock, replica),
    // Before `users`, which a witness takes from the state that it has fetched.
    witness: member.witness,
    users: member.users,
    followerReads: member.followerReads,
    catchUp: member.catchUp,
    readIndexService: member.readIndexService,
    disposition: { applied: () => void (member.disposition === "wait" && changed()) },
    unheard: member.unheard,
    copyWaits: member.copyWaits,
  } satisfies Record<string, Part | null>;
}

function backgroundWork(options: PartTableOptions) {
  const { clock, events, member } = options;
  const { compactor, replica, tiering } = member;
  const hasData = member.witness === null;
  const withData = (part: Part): Part => (hasData ? part : { stop: () => part.stop?.() });
  return {
    deletedFiles: new DeletedFiles({ ...options, failed: (error) => events.failed(error) }),
    space: member.space,
    memory: withData(member.memory),
    // New keys copy nothing, but they too can need the memory of old values.
    forkHolders: { applied: announceCopy },
    limits: withData(member.limits),
    sharding: withData(member.sharding),
    indexing: withData(member.indexing),
    tiering: withData({ tick: () => tiering.tick() }),
    slowDiskHandover: withData(new SlowDiskHandover({ ...options, replica })),
    lostSubscribers: withData(new LostSubscribers(member)),
    slowWitnesses: withData(member.slowWitnesses),
    busyNotice: withData(busyNotice(member, clock)),
    // A witness compacts its log so often that it cannot wait for a tick.
    witnessLog: hasData
      ? null
      : { applied: () => void (compactor.triggers.isLogLong && compactor.compactIfDue()) },
    awaitedNodesWarning: awaitedNodesWarning(options),
    removalCheck: new RemovalCheck({ ...options, removed: () => events.removed() }),
    reachability: member.reachability,
    stalledFollowers: member.stalledFollowers,
    featureLevel: { tick: () => raiseLevel(member, options) },
    lateRequests: { tick: () => endLateRequests(options) },
    haltRecovery: member.haltRecovery,
    valueRepair: member.valueRepair,
    stateRelease: member.stateRelease,
    ownSettings: member.ownSettings,
    leaderPriority: withData(member.leaderPriority),
    voterCount: member.voterCount,
    compactor,
    lending: member.lending,
    exchange: member.exchange,
    archiver: member.archiver,
    checkpoint: member.checkpoint,
    followerQueries: member.followerQueries,
    gate: member.gate,
    relocation: member.relocation,
  } satisfies Record<string, Part | null>;
}

/** What the other parts use until they have stopped, or have dropped the former state. */
function foundations({ member }: PartTableOptions) {
  const { replica, tiering } = member;
  return {
    // ticks.ts ticks the replica, also while the node is idle, and the replica ticks Raft.
    raft: null,
    replica: {
      stop() {
        replica.stop();
        replica.guard.rest();
      },
    },
    tierFiles: { restored: () => tiering.tick(), stop: () => tiering.stop() },
    transport: member.transport,
  } satisfies Record<string, Part | null>;
}

function endLateRequests({ config, member }: PartTableOptions): void {
  const [responseMs, leaderMs] = [config.get("proxy-response-timeout"), config.get("leader-wait-timeout")];
  member.followerReads.checkTimeouts(responseMs);
  member.proxyOrigin.checkTimeouts(responseMs, leaderMs);
  member.proxyTarget.checkHeld(leaderMs);
  member.proxyTarget.dropStranded(config.get("election-timeout") / 4);
}

/** Logs for which nodes the cluster waits, whenever that changes. */
function awaitedNodesWarning(options: PartTableOptions): Part {
  let lastText = "";
  const tick = (): void => {
    const awaited = awaitedNodes(options.member, options);
    const text = awaited.length === 0 ? "" : awaitedText(awaited);
    if (text !== "" && text !== lastText)
      options.logger.warning(`The cluster cannot serve: ${text}; see vlot doctor`);
    lastText = text;
  };
  return { tick };
}
