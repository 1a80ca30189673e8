// A node that belongs to a cluster, at work: its replica, its links to the others, and the conclusions that are drawn
// when role, leader or membership change. It begins with the node's files and ends when the node leaves or stops.
// part-builders.ts builds the larger parts, and part-table.ts lists those that react to its events.

import type { Clock } from "../../base/clock.ts";
import { type LevelRules, rulesAt } from "../../base/level-rules.ts";
import type { Unblocking } from "../../commands/waiting/unblock.ts";
import { onLinkRulesChanged } from "../../config/link-security.ts";
import { isWitness } from "../../config/witness-role.ts";
import type { ExecutionEvents } from "../../engine/execution-events.ts";
import type { LinkJudge } from "../../peer/connection.ts";
import { awaitedNodes } from "../membership/copies.ts";
import { JoinCheck } from "../membership/join-check.ts";
import { Reachability } from "../membership/reachability.ts";
import { StalledFollowers } from "../membership/stalled-followers.ts";
import { VoterCount } from "../membership/voter-count.ts";
import { MemorySpace } from "../space/memory-space.ts";
import { StateRelease } from "../repair/state-release.ts";
import { roleProblem } from "../witness/role-check.ts";
import { SlowWitnesses } from "../witness/slow-witnesses.ts";
import { Witness } from "../witness/witness.ts";
import type { Transport } from "../../peer/transport.ts";
import type { Raft } from "../../raft/raft.ts";
import { levelOf, type Member, type Message, type NodeId, noNode } from "../../raft/types.ts";
import { errors } from "../../resp/errors.ts";
import { witnessErrors } from "../../resp/witness-errors.ts";
import type { SnapshotStore } from "../../storage/snapshots/snapshot-store.ts";
import { haltErrors } from "../../resp/halt-errors.ts";
import { awaitedVoterCount } from "../membership/bootstrap-quorum.ts";
import { Administration } from "../membership/administration.ts";
import type { Archiver } from "../archiving/archiver.ts";
import { BlockedRequests } from "../requests/blocked-requests.ts";
import type { Compactor } from "../snapshots/compactor.ts";
import { CopyWaits } from "../requests/copy-waits.ts";
import { followOptions, tlsPortOf, transportOptionsOf } from "../configured.ts";
import { DataLoading, type LoadingStatus } from "../replica/data-loading.ts";
import { describeMember } from "../membership/cluster-view.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { HaltRecovery } from "../repair/halt-recovery.ts";
import { ApplyGuard } from "../replica/apply-guard.ts";
import { ApplyLag } from "../replica/apply-lag.ts";
import { LeaderLimits } from "../limits/leader-limits.ts";
import { CatchUp } from "../followers/catch-up.ts";
import { FollowerReads } from "../followers/follower-reads.ts";
import { IdleCheckpoint } from "../replica/idle-checkpoint.ts";
import type { Indexing } from "../search/indexing.ts";
import { LogRoom } from "../replica/log-room.ts";
import type { ClusterMemberOptions } from "./member-options.ts";
import {
  newArchiver,
  newCompactor,
  newExchange,
  newIndexing,
  newProxyOrigin,
  newProxyTarget,
  newTiering,
  newTransport,
  newUnheardAnswers,
  spaceReportsOf,
} from "./part-builders.ts";
import { isLevelHeld } from "../../keyspace/level-hold.ts";
import { allowedLevel } from "../membership/feature-level.ts";
import { Parts } from "../jobs/parts.ts";
import { LeaderPriority } from "../membership/leader-priority.ts";
import { MemberUsers } from "./member-users.ts";
import { OwnSnapshot } from "./own-snapshot.ts";
import { partTable } from "./part-table.ts";
import { OwnSettings } from "../jobs/own-settings.ts";
import type { ProxyOrigin } from "../../forwarding/proxy-origin.ts";
import type { ProxyTarget } from "../../forwarding/proxy-target.ts";
import { ReadIndexService } from "../followers/read-index-service.ts";
import { Relocation } from "../membership/relocation.ts";
import { Replica } from "../replica/replica.ts";
import type { Disposition, Request, Requester } from "../../engine/requests/request.ts";
import type { SnapshotExchange } from "../snapshots/snapshot-exchange.ts";
import { SnapshotLending } from "../snapshots/snapshot-lending.ts";
import { Sharding } from "../../coordination/sharding.ts";
import { SharedSettings } from "../replica/shared-settings.ts";
import { DiskSpace } from "../snapshots/disk-space.ts";
import { EntryGate } from "../space/entry-gate.ts";
import { StaleReads } from "../followers/stale-reads.ts";
import { startRaft } from "../replica/start-raft.ts";
import { StateMachine } from "../../state-machine/state-machine.ts";
import { StoppedScripts } from "../limits/stopped-scripts.ts";
import { Ticks } from "../jobs/ticks.ts";
import type { UnheardAnswers } from "../../forwarding/unheard-answers.ts";
import { WriteTrace } from "../requests/write-trace.ts";
import { queryDefaultsOf } from "../../engine/query-defaults.ts";
import { FollowerQueries } from "../search/follower-queries.ts";
import type { Tiering } from "../tier/tiering.ts";
import { MemberReports } from "../agreement/member-reports.ts";
import { ProgressWatch } from "../agreement/progress-watch.ts";
import { ValueRepair } from "../repair/value-repair.ts";
import { corruptionRefusalOf } from "../replica/corrupt-entries.ts";

/** Whose new data commands a node holds before it exits: those of its own clients, or also those that other nodes forward. */
export type Closing = "no" | "clients" | "all";

export class ClusterMember {
  readonly id: NodeId;
  readonly raft: Raft;
  readonly replica: Replica;
  readonly transport: Transport;
  readonly administration: Administration;
  readonly proxyOrigin: ProxyOrigin;
  readonly proxyTarget: ProxyTarget;
  readonly unheard: UnheardAnswers;
  readonly copyWaits: CopyWaits;
  readonly followerReads: FollowerReads;
  readonly catchUp: CatchUp;
  readonly compactor: Compactor;
  readonly space: DiskSpace;
  readonly memory: MemorySpace;
  readonly stateRelease: StateRelease;
  /** Null without `archive-url`. */
  readonly archiver: Archiver | null;
  readonly exchange: SnapshotExchange;
  readonly lending: SnapshotLending;
  readonly staleReads: StaleReads;
  readonly sharding: Sharding;
  readonly indexing: Indexing;
  readonly tiering: Tiering;
  readonly followerQueries: FollowerQueries;
  readonly trace: WriteTrace;
  readonly readIndexService: ReadIndexService;
  readonly ticks: Ticks;
  readonly lag: ApplyLag;
  readonly stoppedScripts: StoppedScripts;
  readonly haltRecovery: HaltRecovery;
  readonly valueRepair: ValueRepair;
  readonly ownSettings: OwnSettings;
  readonly blocked: BlockedRequests;
  readonly limits: LeaderLimits;
  readonly reports: MemberReports;
  readonly progress: ProgressWatch;
  readonly slowWitnesses: SlowWitnesses;
  readonly voterCount: VoterCount;
  /** Null on a data node. */
  readonly witness: Witness | null;
  disposition: Disposition = "wait";
  closing: Closing = "no";
  readonly checkpoint: IdleCheckpoint;
  /** The leader of now, or the last one known. */
  lastLeaderId: NodeId = noNode;
  /** Whom this node, as a leader, told last to take over. */
  #successorId: NodeId = noNode;
  readonly #options: ClusterMemberOptions;
  readonly relocation: Relocation;
  readonly reachability: Reachability;
  readonly stalledFollowers: StalledFollowers;
  readonly joinCheck: JoinCheck;
  readonly gate: EntryGate;
  readonly dataLoading: DataLoading;
  readonly ownSnapshot: OwnSnapshot;
  readonly users: MemberUsers;
  readonly leaderPriority: LeaderPriority;
  #members: readonly Member[] = [];
  #sendsToWitnesses = false;
  readonly #parts: Parts;
  #stopped = false;

  constructor(options: ClusterMemberOptions) {
    const { config, clock, logger, random, files } = options;
    const { identity, log } = files;
    const { clusterId, nodeId } = identity;
    this.#options = options;
    this.id = nodeId;
    const room = new LogRoom(log, clock, logger);
    this.space = new DiskSpace({ ...options, member: this });
    this.memory = new MemorySpace({ ...options, member: this });
    this.stateRelease = new StateRelease({ ...options, member: this });
    this.gate = new EntryGate({ ...options, space: this.space, member: this });
    const fetched = (): void => this.#fetched();
    this.witness = isWitness(config) ? new Witness({ ...options, member: this, fetched }) : null;
    this.slowWitnesses = new SlowWitnesses({ ...options, member: this });
    this.voterCount = new VoterCount({ ...options, member: this });
    this.raft = startRaft(options, room, spaceReportsOf(this));
    this.trace = new WriteTrace({
      ...options,
      id: nodeId,
      commitIndex: () => this.raft.commitIndex,
      mayTell: () => this.rules.reportsSyncTimes,
    });
    this.copyWaits = new CopyWaits(this.raft, clock);
    this.checkpoint = new IdleCheckpoint({ ...options, raft: this.raft });
    this.unheard = newUnheardAnswers(this, options);
    this.blocked = new BlockedRequests(this.#logClock, this.unheard);
    const linkOptions = transportOptionsOf(config, formatAddress(identity.address));
    this.relocation = new Relocation({ ...options, ...files, member: this, links: linkOptions });
    this.reachability = new Reachability({ ...options, member: this });
    this.stalledFollowers = new StalledFollowers({ ...options, member: this });
    this.joinCheck = new JoinCheck({ ...options, member: this });
    this.exchange = newExchange(this, options);
    this.reports = new MemberReports({ ...options, member: this, faultFound: options.events.historyFault });
    this.progress = new ProgressWatch({ ...options, member: this });
    this.transport = newTransport(this, options, linkOptions);
    this.stoppedScripts = new StoppedScripts(options);
    this.followerQueries = new FollowerQueries({ ...options, clusterId, member: this });
    this.replica = this.#newReplica(room);
    const { stateMachine } = this.replica;
    this.tiering = newTiering(this, options);
    this.dataLoading = new DataLoading({ clock, logger, files, raft: this.raft, stateMachine });
    this.lag = new ApplyLag({ clock, config, raft: this.raft, stateMachine, dataLoading: this.dataLoading });
    this.ticks = new Ticks({ ...options, member: this, tickParts: () => this.#parts.tick() });
    this.indexing = newIndexing(this, options);
    const ageMsMax = config.watch("follower-read-max-age");
    const { queries } = this.replica.reads;
    this.staleReads = new StaleReads({ ...options, raft: this.raft, stateMachine, ageMsMax, queries });
    this.limits = new LeaderLimits({ ...options, member: this, offerHeld: () => this.sharding.offerHeld() });
    this.ownSettings = new OwnSettings({ ...options, member: this });
    this.haltRecovery = new HaltRecovery({ ...options, member: this });
    this.valueRepair = new ValueRepair({ ...options, member: this });
    const slotsReopened = (): void => this.#slotsReopened();
    this.sharding = new Sharding({ ...options, member: this, linkOptions, slotsReopened });
    this.compactor = newCompactor(this, options);
    this.archiver = newArchiver(this, options);
    this.lending = new SnapshotLending({ ...options, member: this });
    this.administration = new Administration({ member: this, config, clock, logger, random, log, clusterId });
    this.proxyOrigin = newProxyOrigin(this, options);
    this.replica.stateMachine.passed = this.proxyOrigin.outcomes;
    this.proxyTarget = newProxyTarget(this, options);
    this.followerReads = new FollowerReads(this, clock);
    this.catchUp = new CatchUp({ ...options, member: this });
    this.readIndexService = new ReadIndexService(this, clock, () => this.sharding.lostShards.isHolding);
    this.ownSnapshot = new OwnSnapshot({ ...options, member: this });
    this.users = new MemberUsers(this, options);
    this.leaderPriority = new LeaderPriority({ ...options, member: this });
    this.#parts = this.#newParts();
    followOptions(config, this.raft, linkOptions);
    onLinkRulesChanged(config, (problemOf) => this.#closeLinks(problemOf));
  }

  /** The timeouts of blocked commands are in the log's time, which may be ahead of the wall clock. */
  get #logClock(): Pick<Clock, "monotonicMs" | "wallMs"> {
    const { clock } = this.#options;
    return { monotonicMs: () => clock.monotonicMs(), wallMs: () => this.replica.time.nowMs() };
  }

  #newParts(): Parts {
    const own = { member: this, noticeMembers: () => this.#noticeMembers(), changed: () => this.#changed() };
    return new Parts(Object.values(partTable({ ...this.#options, ...own })));
  }

  #closeLinks(problemOf: LinkJudge): void {
    if (this.#stopped) return;
    this.transport.closeLinks(problemOf);
    this.sharding.proxy.links.closeLinks(problemOf);
  }

  /** A witness has got the state of a data node. */
  #fetched(): void {
    this.users.restored();
    this.catchUp.applied();
  }

  #newReplica(room: LogRoom): Replica {
    const { commands, config, events, files, heartbeats, logger } = this.#options;
    const blocked = this.blocked;
    const settings = new SharedSettings(config, logger);
    const execution: ExecutionEvents = {
      waiting: blocked,
      published: (channel, message, isSharded, isRelayed) => {
        if (!isSharded && !isRelayed) this.sharding.published(channel, message);
        return events.published(channel, message, isSharded, isRelayed);
      },
      restricted: events.restricted,
      innerCalls: events.innerCalls,
      settingsChanged: (told) => settings.follow(told),
      logged: (level, text) => logger[level](text),
      progressed: () => heartbeats?.progressed(),
      running: heartbeats,
      monotonicMs: () => this.#options.clock.monotonicMs(),
      queryDefaults: () => queryDefaultsOf(config),
      stoppedScripts: this.stoppedScripts,
      memoryBudget: this.#options.memoryBudget,
    };
    const stateMachine = new StateMachine(commands, execution);
    stateMachine.kept = blocked.kept;
    blocked.kept.currentIndex = () => stateMachine.appliedIndex + 1;
    stateMachine.backlogBytes = config.watch("repl-backlog-size");
    stateMachine.kept.restored(stateMachine.appliedIndex);
    return new Replica({
      ...this.#options,
      ...files,
      raft: this.raft,
      room,
      space: this.space,
      gate: this.gate,
      blocked,
      stateMachine,
      guard: new ApplyGuard({ ...this.#options, raft: this.raft, stateMachine }),
      askFollowers: (request, done) => this.followerQueries.ask(request, done),
      holdsWrites: () => this.compactor.holdsWrites,
      allowance: () => this.limits.allowance.next(),
      isWritingSnapshot: () => this.compactor.making !== null,
      trace: this.trace,
      send: this.trace.sending((message) => this.#send(message)),
      events: {
        changed: () => this.#changed(),
        repliesWritten: () => events.repliesWritten(),
        fetched: () => this.followerReads.fetched(),
        truncating: () => this.transport.dropQueuedEntries(),
        applied: (index, tookMs) => this.#parts.applied(index, tookMs),
        restored: () => this.#parts.restored(),
        halted: () => this.valueRepair.wake(),
        failed: (error) => events.failed(error),
      },
    });
  }

  /** Takes up work. A cluster of one serves as soon as this returns. */
  begin(): void {
    this.tiering.tick();
    this.ownSnapshot.load();
    this.replica.begin();
    this.#changed();
    this.ticks.tick();
  }

  /** Ends all work; nothing is sent, written or answered any more. */
  stop(): void {
    this.#stopped = true;
    this.#parts.stop();
  }

  get isStopped(): boolean {
    return this.#stopped;
  }

  get snapshots(): SnapshotStore {
    return this.#options.files.snapshots;
  }

  /** The configuration in effect. */
  get members(): readonly Member[] {
    return this.#members;
  }

  /** What this node found on disk at its start, as far as it is known to be committed, is still being applied. */
  get isReplaying(): boolean {
    return this.dataLoading.isReplaying;
  }

  /** This node does not have its data yet. */
  get isLoading(): boolean {
    return !this.dataLoading.isDone;
  }

  /** This node knows that it has much to load or apply, and is at work on that. */
  get isBehind(): boolean {
    if (this.haltError !== null || this.witness !== null) return false;
    const { leaderCommit, leaderId } = this.raft;
    return this.isReplaying || (leaderId !== noNode && leaderCommit > 0 && !this.lag.hasCaughtUp);
  }

  /** Null once this node has its data. */
  get loadingStatus(): LoadingStatus | null {
    return this.dataLoading.statusAfter(this.ownSnapshot.readBytes);
  }

  /** The error reply to a command that has waited for a leader as long as it may. */
  get waitRefusal(): string {
    if (this.replica.isThrottled) return errors.throttled;
    if (this.disposition === "refuse")
      return witnessErrors.noData(this.whereToGo === undefined ? null : formatAddress(this.whereToGo));
    if (this.awaitsVoters) return errors.bootstrapIncomplete;
    return this.awaitedError ?? this.haltError ?? (this.isReplaying ? errors.loading : errors.clusterDown);
  }

  /** As `awaitedVoterCount`. */
  get awaitedVoterCount(): number {
    return awaitedVoterCount(this.raft.membership, this.#options.files.identity);
  }

  /** This node leads, and would serve clients if the cluster had more voters. */
  get awaitsVoters(): boolean {
    return this.raft.role === "leader" && this.#canServe && this.awaitedVoterCount > 0;
  }

  /** The error reply while the cluster waits for a data node; otherwise null. */
  get awaitedError(): string | null {
    const awaited = awaitedNodes(this, this.#options);
    return awaited.length === 0 ? null : witnessErrors.awaitsNodes(awaited);
  }

  /** The error reply to what needs this node's data while it has halted at a command; null while it has not. */
  get haltError(): string | null {
    const { halt } = this.replica.guard;
    if (halt?.corruptKey !== undefined) return haltErrors.haltedAtCorruption(halt.index);
    return halt === null ? null : haltErrors.halted(halt.index, halt.position);
  }

  /** The error reply to a write that must not enter the log of this leader; null for others. */
  writeRefusal(request: Request): string | null {
    return this.limitRefusal(request) ?? this.sharding.admit(request);
  }

  /** The part of `writeRefusal` that does not depend on shards. */
  limitRefusal(request: Request): string | null {
    const { keyspace } = this.replica.stateMachine;
    return (
      this.limits.refusalOf(request) ??
      corruptionRefusalOf(keyspace, this.#options.commands, request) ??
      this.indexing.refusalOf(request) ??
      this.stoppedScripts.refusalOf(request, keyspace)
    );
  }

  /** The feature level at which the cluster runs. */
  get level(): number {
    return levelOf(this.raft.membership);
  }

  /** Those of `level`. */
  get rules(): LevelRules {
    return rulesAt(this.level);
  }

  /** As `RaftStatus.holdsLevel`. */
  get holdsLevel(): boolean {
    return (
      Math.max(this.level, this.hasLevelHold ? 0 : allowedLevel(this.#options)) < this.#options.featureLevel
    );
  }

  /** The applied state has the hold of `vlot restart --hold`. */
  get hasLevelHold(): boolean {
    return isLevelHeld(this.replica.stateMachine.keyspace.settings, this.level);
  }

  memberOf(id: NodeId): Member | undefined {
    return this.#members.find((member) => member.id === id);
  }

  /** Where encrypted connections reach a member; 0 when there is no such port, or none is known. */
  tlsPortOf(id: NodeId): number {
    return id === this.id ? tlsPortOf(this.#options.config) : this.transport.tlsPortOf(id);
  }

  /** The leader of now; undefined while there is none, none that is known as a member, or a witness, which serves nobody. */
  get leader(): Member | undefined {
    const leader = this.memberOf(this.raft.leaderId);
    return leader?.isWitness === true ? undefined : leader;
  }

  get isLedByWitness(): boolean {
    return this.memberOf(this.raft.leaderId)?.isWitness === true;
  }

  /**
   * Where clients are sent: to the leader, and by a leader that was removed, which hears of no other, to the node that it
   * told to take over. Undefined while nobody is known.
   */
  get whereToGo(): Member | undefined {
    return this.leader ?? (this.raft.isRemoved ? this.memberOf(this.#successorId) : undefined);
  }

  /** Something was done to the core from outside: go on from there. */
  settle(): void {
    this.replica.settle();
    this.#changed();
  }

  #send(message: Message): void {
    if (!this.reports.history.allows(message, message.to)) return;
    if (message.kind === "TimeoutNow") this.#successorId = message.to;
    if (message.kind === "InstallSnapshot") this.exchange.deliver(message);
    else if (!this.#isHeldForWitness(message)) this.transport.send(message);
  }

  #isHeldForWitness(message: Message): boolean {
    if (message.kind !== "AppendEntries" || message.lastEntryIndex === message.prevLogIndex) return false;
    return (
      this.#sendsToWitnesses &&
      this.memberOf(message.to)?.isWitness === true &&
      this.slowWitnesses.holds(message)
    );
  }

  /** Ends the waiting of a requester's command; `done` is told whether it has waited. */
  unblock(requester: Requester, how: Unblocking, done: (hasWaited: boolean) => void): void {
    const { blocked, proxyOrigin } = this;
    const isForwarded = proxyOrigin.openCountOf(requester) > 0;
    // A node that exits could not requeue an element that the command gets after all.
    if (this.#options.config.get("standalone") && this.raft.leaderId === noNode && !this.isClosing) {
      const waiterId = (isForwarded ? proxyOrigin : blocked).waiterIdOf(requester);
      if (blocked.unblockWithoutLog(waiterId, how) || this.replica.pops.uncommitted.unblock(requester, how))
        return done(true);
    }
    (isForwarded ? proxyOrigin : this.replica).unblock(requester, how, done);
  }

  /** A leader is known, and an entry of its term has been applied here. */
  get hasCurrentLeader(): boolean {
    return this.raft.leaderId !== noNode && this.replica.stateMachine.appliedTerm === this.raft.currentTerm;
  }

  /** Entries, queries and proxied requests of this node whose answers are open. */
  get openRequests(): number {
    const passedOn = this.proxyOrigin.outstandingCount + this.sharding.proxy.counts.outstandingCount;
    return (
      this.replica.pendingProposals +
      this.replica.reads.queries.count +
      passedOn +
      this.followerReads.openCount +
      this.sharding.coordinator.openCount
    );
  }

  get isClosing(): boolean {
    return this.closing !== "no";
  }

  /** Something is wanted of this node: it looks at its clocks as often as it is configured to. Cheap. */
  wake(): void {
    this.ticks.wake();
  }

  // ── Conclusions ─────────────────────────────────────────────────────────────────────────────────────────────────

  /** Role, leader, membership or settings may have changed. */
  #changed(): void {
    if (this.#stopped) return;
    const leaderBefore = this.lastLeaderId;
    this.#parts.changed();
    const before = this.disposition;
    this.disposition = this.#currentDisposition();
    if (before !== this.disposition) this.proxyTarget.standingChanged();
    else if (leaderBefore === this.lastLeaderId) return;
    this.#options.events.changed();
  }

  get #canServe(): boolean {
    // Permissions are checked by the applied state: it must have all that earlier leaders have acknowledged.
    const hasCaughtUp = this.replica.stateMachine.appliedTerm === this.raft.currentTerm;
    return (
      hasCaughtUp &&
      this.raft.canServe &&
      !this.raft.isTransferring &&
      !this.isReplaying &&
      !this.replica.isThrottled
    );
  }

  /** Commands that were held may go on. */
  #slotsReopened(): void {
    // Followers send on by what they have applied.
    this.raft.announceCommit();
    this.proxyTarget.standingChanged();
    this.#options.events.changed();
  }

  #currentDisposition(): Disposition {
    if (this.raft.role === "leader") return this.#canServe && this.awaitedVoterCount === 0 ? "serve" : "wait";
    // Whoever was removed hears of no other leader: its clients have nothing to wait for.
    if (this.leader === undefined && !this.raft.isRemoved) return "wait";
    // A node finds the outcome of a forwarded write by applying the log, which a witness does not do.
    if (this.witness !== null) return "refuse";
    return this.leader === undefined ? "redirect" : "proxy";
  }

  #noticeMembers(): void {
    const { members } = this.raft.membership;
    if (members !== this.#members) {
      this.#members = members;
      this.#sendsToWitnesses = this.witness === null && members.some((member) => member.isWitness);
      const problem = roleProblem(this.#options, members);
      if (problem !== null) return this.#options.events.failed(problem);
      // First, as the hello of each link says where this node is.
      this.relocation.update();
      this.transport.setMembers(members);
      this.reports.setClock();
      if (members.length > 0)
        this.#options.logger.notice(`Raft: members are ${members.map(describeMember).join(", ")}`);
      this.#options.events.changed();
    }
    if (this.raft.isRemoved) this.#options.events.removed();
  }
}
