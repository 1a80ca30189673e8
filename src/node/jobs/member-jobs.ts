// The background jobs of a member, in the order in which they run.

import { awaitedText } from "../../resp/witness-errors.ts";
import type { ClusterMember } from "../member/cluster-member.ts";
import type { ClusterMemberOptions } from "../member/member-options.ts";
import { awaitedNodes } from "../membership/copies.ts";
import { raiseLevel } from "../membership/feature-level.ts";
import type { LeaderPriority } from "../membership/leader-priority.ts";
import type { RemovalCheck } from "../membership/removal-check.ts";
import { SlowDiskHandover } from "../replica/slow-disk-handover.ts";
import { DeletedFiles } from "../space/deleted-files.ts";
import type { Witness } from "../witness/witness.ts";
import { busyNotice } from "./busy-notice.ts";
import { LostSubscribers } from "./lost-subscribers.ts";
import type { Job } from "./scheduler.ts";

export interface MemberJobsOptions extends ClusterMemberOptions {
  readonly member: ClusterMember;
  readonly leaderPriority: LeaderPriority;
  readonly removalCheck: RemovalCheck;
}

export function memberJobs(options: MemberJobsOptions): readonly Job[] {
  const { events, member, removalCheck } = options;
  const { archiver, witness } = member;
  const deletedFiles = new DeletedFiles({ ...options, failed: (error) => events.failed(error) });
  return [
    { tick: () => forgetGoneClients(member) },
    { tick: () => member.lag.update() },
    { tick: () => member.reports.tick() },
    { tick: () => member.progress.tick() },
    { tick: () => member.unheard.retry() },
    { tick: () => member.copyWaits.check() },
    { tick: () => deletedFiles.poll() },
    { tick: () => member.space.tick() },
    ...(witness === null ? dataJobs(options) : [witnessJob(member, witness)]),
    awaitedNodesWarning(options),
    { tick: () => removalCheck.tick() },
    { tick: () => member.reachability.tick() },
    { tick: () => member.stalledFollowers.tick() },
    { tick: () => raiseLevel(member, options) },
    { tick: () => endLateRequests(options) },
    { tick: () => member.administration.tick() },
    { tick: () => member.haltRecovery.poll() },
    { tick: () => member.valueRepair.poll() },
    { tick: () => member.ownSettings.poll() },
    ...(witness === null ? [{ tick: () => options.leaderPriority.tick() }] : []),
    { tick: () => member.voterCount.tick() },
    { tick: () => member.compactor.tick() },
    { tick: () => member.lending.tick() },
    { tick: () => member.exchange.sources.poll() },
    ...(archiver === null ? [] : [polled(archiver, () => true)]),
    { tick: () => member.checkpoint.look() },
  ];
}

function dataJobs(options: MemberJobsOptions): readonly Job[] {
  const { member } = options;
  const { indexing, limits, memory, raft, replica, sharding } = member;
  const slowDiskHandover = new SlowDiskHandover({ ...options, replica });
  const lostSubscribers = new LostSubscribers(member);
  return [
    { tick: () => memory.tick(), applied: { isInUse: () => memory.isLimited, run: () => memory.sample() } },
    {
      tick: () => limits.poll(),
      applied: { isInUse: () => raft.role === "leader", run: () => limits.applied() },
    },
    polled(sharding, () => replica.stateMachine.keyspace.shard !== null),
    polled(indexing, () => indexing.isInUse),
    { tick: () => member.tiering.poll() },
    { tick: () => slowDiskHandover.tick() },
    { tick: () => lostSubscribers.poll() },
    { tick: () => member.slowWitnesses.tick() },
    busyNotice(member, options.clock),
  ];
}

/** A job that does the same at a tick and after applied entries. */
function polled(part: { poll(): void }, isInUse: () => boolean): Job {
  const run = (): void => part.poll();
  return { tick: run, applied: { isInUse, run } };
}

/** A witness compacts its log so often that it cannot wait for a tick. */
function witnessJob({ compactor }: ClusterMember, witness: Witness): Job {
  return {
    tick: () => witness.poll(),
    applied: { isInUse: () => compactor.triggers.isLogLong, run: () => compactor.poll() },
  };
}

function forgetGoneClients({ blocked, raft, replica }: ClusterMember): void {
  if (raft.canServe) for (const requester of blocked.takeGone()) replica.forget(requester);
}

function endLateRequests({ config, member }: MemberJobsOptions): void {
  const [responseMs, leaderMs] = [config.get("proxy-response-timeout"), config.get("leader-wait-timeout")];
  member.followerReads.checkTimeouts(responseMs);
  member.proxyOrigin.checkTimeouts(responseMs, leaderMs);
  member.proxyTarget.checkHeld(leaderMs);
  member.proxyTarget.dropStranded(config.get("election-timeout") / 4);
}

/** Logs for which nodes the cluster waits, whenever that changes. */
function awaitedNodesWarning(options: MemberJobsOptions): Job {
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
