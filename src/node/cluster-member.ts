// A node that belongs to a cluster, at work: its replica, its links to the others, and the conclusions that are drawn
// when role, leader or membership change. It begins with the node's files and ends when the node leaves or stops.

import {
  explainedWaitsLevel,
  redis8Level,
  sessionsLevel,
  sharedSettingsLevel,
  snapshotLevel,
} from "../base/version.ts";
import { usersOf } from "../commands/acl/users.ts";
import type { ExecutionEvents } from "../commands/execution.ts";
import { noStanding } from "../peer/heartbeats/busy-messages.ts";
import type { TransportOptions } from "../peer/transport-options.ts";
import { Transport } from "../peer/transport.ts";
import type { Raft } from "../raft/raft.ts";
import {
  levelOf,
  type Member,
  type Message,
  type NodeId,
  noNode,
  type Role,
  type Term,
} from "../raft/types.ts";
import { errors } from "../resp/errors.ts";
import type { SnapshotStore } from "../storage/snapshots/snapshot-store.ts";
import { haltErrors } from "../resp/halt-errors.ts";
import { Administration } from "./membership/administration.ts";
import { BlockedRequests } from "./requests/blocked-requests.ts";
import { Compactor } from "./snapshots/compactor.ts";
import { CopyWaits } from "./requests/copy-waits.ts";
import { followOptions, onLinksEncrypted, tlsPortOf, transportOptionsOf } from "./configured.ts";
import { DataLoading, type LoadingStatus } from "./replica/data-loading.ts";
import { describeMember } from "./membership/cluster-view.ts";
import { formatAddress } from "../config/parse-value.ts";
import { HaltRecovery } from "./halt-recovery.ts";
import { ApplyGuard } from "./replica/apply-guard.ts";
import { LeaderLimits } from "./leader-limits.ts";
import { LostSubscribers } from "./lost-subscribers.ts";
import { raiseLevel } from "./membership/feature-level.ts";
import { CatchUp } from "./followers/catch-up.ts";
import { FollowerReads } from "./followers/follower-reads.ts";
import { IdleCheckpoint } from "./replica/idle-checkpoint.ts";
import { LogRoom } from "./replica/log-room.ts";
import type { ClusterMemberOptions, MemberDisposition } from "./member-options.ts";
import { OwnSettings } from "./own-settings.ts";
import { membershipStateOf, peerListenerOf } from "./peer-listener.ts";
import { ProxyOrigin } from "./followers/proxy-origin.ts";
import { ProxyTarget } from "./followers/proxy-target.ts";
import { ReadIndexService } from "./followers/read-index-service.ts";
import { Relocation } from "./membership/relocation.ts";
import { Replica } from "./replica/replica.ts";
import type { Request } from "./requests/request.ts";
import { SnapshotExchange } from "./snapshots/snapshot-exchange.ts";
import { SnapshotLending } from "./snapshots/snapshot-lending.ts";
import { type Loading, loadState } from "./replica/state-loader.ts";
import { Sharding } from "./shards/sharding.ts";
import { SharedSettings } from "./replica/shared-settings.ts";
import { SlowDiskHandover } from "./replica/slow-disk-handover.ts";
import { StaleReads } from "./followers/stale-reads.ts";
import { startRaft } from "./replica/start-raft.ts";
import { StateMachine } from "./replica/state-machine.ts";
import { StoppedScripts } from "./stopped-scripts.ts";
import { Ticks } from "./ticks.ts";
import { UnheardAnswers } from "./requests/unheard-answers.ts";
import { UsersInForce } from "./replica/users-in-force.ts";
import { WriteTrace } from "./requests/write-trace.ts";

/** Numbers of requests begin below this, which leaves enough for any life of a node. */
const requestIdsMax = 2 ** 48;

interface Noted {
  readonly role: Role | null;
  readonly leaderId: NodeId;
  readonly currentTerm: Term;
  readonly isFull: boolean;
  readonly isTermDurable: boolean;
}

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
  readonly exchange: SnapshotExchange;
  readonly lending: SnapshotLending;
  readonly staleReads: StaleReads;
  readonly sharding: Sharding;
  readonly trace: WriteTrace;
  readonly readIndexService: ReadIndexService;
  readonly ticks: Ticks;
  readonly stoppedScripts: StoppedScripts;
  readonly haltRecovery: HaltRecovery;
  readonly ownSettings: OwnSettings;
  readonly #limits: LeaderLimits;
  disposition: MemberDisposition = "wait";
  readonly checkpoint: IdleCheckpoint;
  /** The leader of now, or the last one known. */
  lastLeaderId: NodeId = noNode;
  /** Whom this node, as a leader, told last to take over. */
  #successorId: NodeId = noNode;
  readonly #options: ClusterMemberOptions;
  readonly #blocked: BlockedRequests;
  readonly #followerMode: () => string;
  readonly #users: UsersInForce;
  readonly #relocation: Relocation;
  #members: readonly Member[] = [];
  #loading: Loading | null = null;
  /** What the log last said of this node's part. */
  #noted: Noted = { role: null, leaderId: noNode, currentTerm: 0, isFull: false, isTermDurable: true };
  readonly #dataLoading: DataLoading;
  readonly #slowDiskHandover: SlowDiskHandover;
  readonly #lostSubscribers = new LostSubscribers(this);
  #stopped = false;

  constructor(options: ClusterMemberOptions) {
    const { config, clock, logger, random, files } = options;
    const { identity, log } = files;
    const { clusterId, nodeId } = identity;
    this.#options = options;
    this.id = nodeId;
    const room = new LogRoom(log, clock, logger);
    this.raft = startRaft(options, room);
    this.trace = new WriteTrace({
      ...options,
      id: nodeId,
      commitIndex: () => this.raft.commitIndex,
      mayTell: () => this.level >= explainedWaitsLevel,
    });
    this.copyWaits = new CopyWaits(this.raft, clock);
    this.checkpoint = new IdleCheckpoint({ ...options, raft: this.raft });
    this.unheard = this.#newUnheardAnswers();
    this.#blocked = new BlockedRequests(clock, this.unheard);
    const linkOptions = transportOptionsOf(config, formatAddress(identity.address));
    this.#relocation = new Relocation({ ...options, ...files, member: this, links: linkOptions });
    this.exchange = new SnapshotExchange({ ...options, snapshots: files.snapshots, member: this });
    this.transport = this.#newTransport(linkOptions);
    this.stoppedScripts = new StoppedScripts(options);
    this.replica = this.#newReplica(room);
    const { stateMachine } = this.replica;
    this.#dataLoading = new DataLoading({ clock, files, raft: this.raft, stateMachine });
    this.ticks = new Ticks({ ...options, member: this, look: () => this.#look() });
    this.staleReads = new StaleReads({
      ...options,
      raft: this.raft,
      stateMachine: this.replica.stateMachine,
      ageMsMax: config.watch("follower-read-max-age"),
    });
    this.#slowDiskHandover = new SlowDiskHandover({ ...options, replica: this.replica });
    this.#limits = new LeaderLimits({ ...options, member: this });
    this.ownSettings = new OwnSettings({ ...options, member: this });
    this.haltRecovery = new HaltRecovery({ ...options, member: this });
    const doorOpened = (): void => this.#doorOpened();
    this.sharding = new Sharding({ ...options, member: this, linkOptions, doorOpened });
    this.#users = new UsersInForce({ ...files, ...options.events, logger });
    this.compactor = new Compactor({
      ...options,
      replica: this.replica,
      worker: options.snapshotWorker,
      isAllowed: () => this.level >= snapshotLevel,
      neededIndex: () => this.exchange.neededIndex,
      failed: (error) => options.events.failed(error),
    });
    this.lending = new SnapshotLending({ ...options, worker: options.snapshotWorker, member: this });
    this.administration = new Administration({ member: this, config, clock, logger, random, log, clusterId });
    this.proxyOrigin = this.#newProxyOrigin();
    this.replica.stateMachine.passed = this.proxyOrigin;
    this.proxyTarget = this.#newProxyTarget();
    this.#followerMode = config.watch("follower-mode");
    config.onChange("follower-mode", () => this.#changed());
    this.followerReads = new FollowerReads(this, clock);
    this.catchUp = new CatchUp({ ...options, member: this });
    this.readIndexService = new ReadIndexService(this, clock);
    followOptions(config, this.raft, linkOptions);
    onLinksEncrypted(config, () => this.#stopped || this.transport.closePlainLinks());
  }

  #newUnheardAnswers(): UnheardAnswers {
    return new UnheardAnswers({
      mayGiveBack: () => this.level >= sharedSettingsLevel,
      submit: (request) => {
        const { leaderId, role, canServe } = this.raft;
        if (role === "leader") return canServe && this.replica.submitWrite(request);
        return leaderId !== noNode && this.proxyOrigin.submit(request, leaderId);
      },
      sendOn: (givenBack, done) => this.sharding.sendOn(givenBack, done),
      forget: (requester) => this.proxyOrigin.forget(requester),
    });
  }

  #newProxyOrigin(): ProxyOrigin {
    const { clock, random } = this.#options;
    return new ProxyOrigin({
      node: this.id,
      firstId: random.below(requestIdsMax),
      clock,
      state: this.replica.stateMachine,
      term: () => (this.level >= sessionsLevel ? this.raft.currentTerm : 0),
      send: (to, request) => this.transport.sendProxyRequest(to, request),
      sendsReports: () => this.level >= redis8Level,
      closeClient: (to, clientId) => this.transport.sendProxyClientClosed(to, clientId),
      waiting: this.#blocked,
      unheard: this.unheard,
    });
  }

  #newProxyTarget(): ProxyTarget {
    const { clock, commands, executedFor } = this.#options;
    return new ProxyTarget({
      commands,
      standing: () => this.#proxyStanding,
      ...(executedFor === undefined ? {} : { executed: executedFor }),
      waitRefusal: () => this.waitRefusal,
      users: () => usersOf(this.replica.stateMachine.definitions, commands),
      term: () => this.raft.currentTerm,
      monotonicMs: () => clock.monotonicMs(),
      isWaitingKnown: () => this.level >= sessionsLevel,
      argsOfWaiter: (waiterId) => this.replica.stateMachine.argsOfWaiter(waiterId),
      writeRefusal: (request) => this.writeRefusal(request),
      holds: (request) => this.sharding.holds(request),
      redirection: (call, isOfOtherShard) => this.sharding.redirectionOf(call, isOfOtherShard),
      forget: (requester) => this.replica.forget(requester),
      unblock: (requester, how, done) => this.replica.unblock(requester, how, done),
      submitRead: (request) => this.replica.submitRead(request),
      submitWrite: (request) => this.replica.submitWrite(request),
      send: (session, response) => this.transport.sendProxyResponse(session, response),
    });
  }

  #newTransport(linkOptions: TransportOptions): Transport {
    const { identity, log } = this.#options.files;
    const { clusterId, nodeId } = identity;
    return new Transport(
      { ...this.#options, clusterId, nodeId, options: linkOptions, clusterLevel: () => this.level },
      peerListenerOf({ ...this.#options, member: this }),
      {
        recordsOf: (from, to) =>
          from >= log.firstIndex && to <= log.lastIndex ? log.records(from, to) : null,
        isKnown: (id) => membershipStateOf(this.raft, id),
      },
      this.exchange,
    );
  }

  #newReplica(room: LogRoom): Replica {
    const { commands, config, events, files, heartbeats, logger } = this.#options;
    const blocked = this.#blocked;
    const settings = new SharedSettings(config, logger);
    const execution: ExecutionEvents = {
      waiting: blocked,
      published: (channel, message, isSharded, isRelayed) => {
        if (!isSharded && !isRelayed) this.sharding.published(channel, message);
        return events.published(channel, message, isSharded, isRelayed);
      },
      innerCalls: events.innerCalls,
      settingsChanged: (told) => {
        // Clients of the other nodes wait for them to come as far.
        this.raft.announceCommit();
        settings.follow(told);
      },
      logged: (level, text) => logger[level](text),
      progressed: () => heartbeats?.progressed(),
      stoppedScripts: this.stoppedScripts,
    };
    const stateMachine = new StateMachine(commands, execution);
    return new Replica({
      ...this.#options,
      ...files,
      raft: this.raft,
      room,
      blocked,
      stateMachine,
      guard: new ApplyGuard({ ...this.#options, raft: this.raft, stateMachine }),
      holdsWrites: () => this.compactor.holdsWrites,
      trace: this.trace,
      send: this.trace.sending((message) => this.#send(message)),
      events: {
        changed: () => this.#changed(),
        repliesWritten: () => events.repliesWritten(),
        truncating: () => this.transport.dropQueuedEntries(),
        applied: (index, tookMs) => {
          this.compactor.applied(tookMs);
          if (this.trace.isOn) this.trace.mark("applied", index);
          this.administration.applied(index);
          this.proxyOrigin.applied();
          this.wake();
          this.#dataLoading.applied();
          this.ticks.forWaiters();
          this.#followUsers();
          this.followerReads.applied();
          this.catchUp.applied();
          if (this.disposition === "wait") this.#changed();
          this.#limits.look();
          this.sharding.look();
        },
        restored: () => {
          // This node's own snapshot may still be on its way into memory, where it would undo the newer one.
          this.#loading?.cancel();
          this.compactor.abandon();
          this.administration.restored();
          this.#followUsers();
          this.proxyOrigin.restored();
          this.#blocked.restored(this.replica.stateMachine);
        },
        failed: (error) => events.failed(error),
      },
    });
  }

  #followUsers(): void {
    if (!this.#users.follow(this.replica.stateMachine)) return;
    this.raft.announceCommit();
    this.followerReads.usersChanged();
  }

  /** Takes up work. A cluster of one serves as soon as this returns. */
  begin(): void {
    this.#loadSnapshot();
    this.replica.begin();
    this.#changed();
    this.ticks.tick();
  }

  /** Reads the state that the log goes on from; what follows is applied after that. */
  #loadSnapshot(): void {
    const { events, files, logger } = this.#options;
    const { snapshots } = files;
    const { stateMachine } = this.replica;
    const snapshot = snapshots.newest;
    if (snapshot === null) return;
    stateMachine.awaitState(snapshot.point.index);
    this.#loading = loadState(this.#options, snapshot.path, (outcome) => {
      if (outcome instanceof Error) return events.failed(outcome);
      snapshots.noteChecksum(outcome.size.checksum);
      stateMachine.restore(outcome);
      this.#followUsers();
      logger.notice(`Loaded the snapshot at entry ${snapshot.point.index}`);
      this.settle();
    });
  }

  /** Ends all work; nothing is sent, written or answered any more. */
  stop(): void {
    this.#stopped = true;
    this.ticks.stop();
    this.catchUp.stop();
    this.#loading?.cancel();
    this.exchange.stop();
    this.lending.stop();
    this.sharding.stop();
    this.compactor.stop();
    this.#relocation.stop();
    this.replica.stop();
    this.replica.guard.rest();
    this.transport.stop();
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
    return this.#dataLoading.isReplaying;
  }

  /** This node does not have its data yet. */
  get isLoading(): boolean {
    return !this.#dataLoading.isDone;
  }

  /** Null once this node has its data. */
  get loadingStatus(): LoadingStatus | null {
    return this.#dataLoading.statusAfter(this.#loading?.readBytes ?? 0);
  }

  /** The error reply to a command that has waited for a leader as long as it may. */
  get waitRefusal(): string {
    if (this.replica.isThrottled) return errors.throttled;
    return this.haltError ?? (this.isReplaying ? errors.loading : errors.clusterDown);
  }

  /** The error reply to what needs this node's data while it has halted at a command; null while it has not. */
  get haltError(): string | null {
    const { halt } = this.replica.guard;
    return halt === null ? null : haltErrors.halted(halt.index, halt.position);
  }

  /** The error reply to a write that must not enter the log of this leader; null for others. */
  writeRefusal(request: Request): string | null {
    const { keyspace } = this.replica.stateMachine;
    return (
      this.#limits.refusalOf(request) ??
      this.stoppedScripts.refusalOf(request, keyspace) ??
      this.sharding.refusalOf(request)
    );
  }

  /** The feature level at which the cluster runs. */
  get level(): number {
    return levelOf(this.raft.membership);
  }

  memberOf(id: NodeId): Member | undefined {
    return this.#members.find((member) => member.id === id);
  }

  /** Where encrypted connections reach a member; 0 when there is no such port, or none is known. */
  tlsPortOf(id: NodeId): number {
    return id === this.id ? tlsPortOf(this.#options.config) : this.transport.tlsPortOf(id);
  }

  /** The leader of now; undefined while there is none, or none that is known as a member. */
  get leader(): Member | undefined {
    return this.memberOf(this.raft.leaderId);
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
    if (message.kind === "TimeoutNow") this.#successorId = message.to;
    if (message.kind === "InstallSnapshot") this.exchange.deliver(message);
    else this.transport.send(message);
  }

  // ── Time ────────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Does what the time has come for, but for the replica's part. */
  #look(): void {
    const { config } = this.#options;
    if (this.raft.canServe) for (const requester of this.#blocked.takeGone()) this.replica.forget(requester);
    this.unheard.retry();
    this.copyWaits.check();
    this.#limits.look();
    this.sharding.look();
    this.#slowDiskHandover.tick();
    this.#lostSubscribers.look();
    raiseLevel(this, this.#options);
    this.followerReads.checkTimeouts(config.get("proxy-response-timeout"));
    this.proxyOrigin.checkTimeouts(config.get("proxy-response-timeout"), config.get("leader-wait-timeout"));
    this.proxyTarget.checkHeld(config.get("leader-wait-timeout"));
    this.administration.tick();
    this.haltRecovery.look();
    this.ownSettings.look();
    this.compactor.tick();
    this.lending.tick();
    this.checkpoint.look();
  }

  /** Entries and proxied requests of this node whose answers are open. */
  get openRequests(): number {
    const passedOn = this.proxyOrigin.outstandingCount + this.sharding.proxy.counts.outstandingCount;
    return this.replica.pendingProposals + passedOn + this.followerReads.openCount;
  }

  /** Requests here that wait for keys. */
  get blockedRequests(): number {
    return this.#blocked.count;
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
    this.#noticeRole();
    this.#noticeMembers();
    this.administration.leaderMayHaveChanged();
    this.followerReads.changed();
    this.catchUp.changed();
    this.readIndexService.settle();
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

  get #proxyStanding(): "serve" | "wait" | "refuse" {
    if (this.disposition === "serve") return "serve";
    return this.raft.role === "leader" ? "wait" : "refuse";
  }

  /** Commands that were held may go on. */
  #doorOpened(): void {
    // Followers send on by what they have applied.
    this.raft.announceCommit();
    this.proxyTarget.standingChanged();
    this.#options.events.changed();
  }

  #currentDisposition(): MemberDisposition {
    if (this.raft.role === "leader") return this.#canServe ? "serve" : "wait";
    // Whoever was removed hears of no other leader: its clients have nothing to wait for.
    if (this.leader === undefined) return this.raft.isRemoved ? "redirect" : "wait";
    return this.#followerMode() === "redirect" ? "redirect" : "proxy";
  }

  #noticeRole(): void {
    const { role, leaderId, currentTerm } = this.raft;
    const noted = this.#noted;
    const isFull = this.replica.isDiskFull;
    const isSame = role === noted.role && leaderId === noted.leaderId && currentTerm === noted.currentTerm;
    const isTermDurable = this.replica.hardStateWriter.durableTerm === currentTerm;
    if (isSame && isFull === noted.isFull && isTermDurable === noted.isTermDurable) return;
    this.#noted = { role, leaderId, currentTerm, isFull, isTermDurable };
    // The heartbeat thread must not speak in a term that a crash could undo.
    this.transport.setStanding(isTermDurable ? { term: currentTerm, leaderId, isFull } : noStanding);
    if (isSame) return;
    this.wake();
    if (leaderId !== noNode) this.lastLeaderId = leaderId;
    const leader = leaderId === noNode ? "no leader" : `leader is node ${leaderId}`;
    this.#options.logger.notice(`Raft: ${role} in term ${currentTerm}, ${leader}`);
  }

  #noticeMembers(): void {
    const { members } = this.raft.membership;
    if (members !== this.#members) {
      this.#members = members;
      // First, as the hello of each link says where this node is.
      this.#relocation.look();
      this.transport.setMembers(members);
      if (members.length > 0)
        this.#options.logger.notice(`Raft: members are ${members.map(describeMember).join(", ")}`);
      this.#options.events.changed();
    }
    if (this.raft.isRemoved) this.#options.events.removed();
  }
}
