// A node as the rest of the server sees it: where requests go, and what commands ask of the cluster. How a node becomes and ceases to be
// a member is in `life/`, the work of a member in `member/`, and Raft's rules are in `raft/`.
// The parts of `ClusterPort` are implemented in `ports/`.

import { formatAddress } from "../config/parse-value.ts";
import { isWitness } from "../config/witness-role.ts";
import type { ClientPort, PeerHello } from "../engine/ports/client-port.ts";
import { type ClusterPort, type WitnessState } from "../engine/ports/cluster-port.ts";
import type { Address } from "../config/option.ts";
import type { HaltPort } from "../engine/ports/halt-port.ts";
import type { Forwarder } from "../forwarding/forwarder.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import { awaitedNodes, currentCopies } from "./membership/copies.ts";
import { askLeaderOf, countCopies } from "./ports/leaders.ts";
import { CopyCounts } from "./requests/copy-counts.ts";
import { type ShardLeaders } from "./requests/leader-questions.ts";
import { witnessStateOf } from "./witness/witness-state.ts";
import { witnessErrors } from "../resp/witness-errors.ts";
import type { Connection, ConnectionHandlers } from "../peer/connection.ts";
import { type Member, type NodeId, noNode } from "../raft/types.ts";
import { errorFor, errors } from "../resp/errors.ts";
import { addressFor, announcedIn, type ClientLink } from "../shard-state/client-address.ts";
import { noPins, type Pins } from "../shard-state/pins.ts";
import type { ShardGossip } from "../shard-state/remote-shard.ts";
import { Shard } from "../shard-state/shard.ts";
import { clusterNodeViews } from "./membership/cluster-view.ts";
import type { Coordinator } from "../coordination/cross-shard/coordinator.ts";
import type { Closing, ClusterMember } from "./member/cluster-member.ts";
import type { SlottedCall } from "../engine/slots/ownership.ts";
import type { ClusterNodeOptions } from "./node-options.ts";
import { gossipOfMember } from "../coordination/shard-gossip.ts";
import type { RemoteShardProxy } from "../forwarding/remote-shard-proxy.ts";
import { isForOwnSlot, slotRefusal } from "../coordination/slot-admission.ts";
import { redirection } from "./requests/redirection.ts";
import type { Disposition, Request, Requester } from "../engine/requests/request.ts";
import type {
  AgreementStatus,
  KeyspaceStatus,
  NodeState,
  RaftStatus,
  StatusSource,
} from "./status/status.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { keyspaceStatusOf, raftStatusOf } from "./status/status-of.ts";
import type { Prospect } from "./life/empty-node.ts";
import { NodeLife } from "./life/node-life.ts";
import { NodeMembership } from "./ports/membership.ts";
import { NodeSnapshots } from "./ports/snapshots.ts";
import { NodeCalls } from "./ports/calls.ts";
import { NodeDiagnostics } from "./ports/diagnostics.ts";
import { type ClusterNodeView, viewFor } from "../shard-state/views/node-view.ts";
import type { Problem } from "../base/problems.ts";
import { refusals } from "../peer/hello.ts";
import { agreementOf } from "./agreement/agreement-status.ts";

export class ClusterNode implements ClusterPort, Forwarder, StatusSource {
  readonly life: NodeLife;
  readonly membership: NodeMembership;
  readonly snapshots: NodeSnapshots;
  readonly calls: NodeCalls;
  readonly diagnostics: NodeDiagnostics;
  readonly leaders: ShardLeaders = {
    ask: (shardId, question, done) => this.#askLeader(shardId, question, done),
  };
  readonly #options: ClusterNodeOptions;
  readonly #copies: CopyCounts;

  constructor(options: ClusterNodeOptions) {
    this.#options = options;
    this.life = new NodeLife(options);
    this.membership = new NodeMembership(this.life, options, () => this.leaderError());
    this.snapshots = new NodeSnapshots(this.life, options.clock);
    this.calls = new NodeCalls(this, this.life, options);
    this.diagnostics = new NodeDiagnostics(this.life, { ...options, clock: this.life.clock });
    this.#copies = new CopyCounts({
      ...options,
      homeId: () => this.clusterId,
      remoteShards: () => this.remoteShards,
      certainAtHome: () => this.#present().copyWaits.certainCount,
      count: (_client, shardId, copies, counted) => {
        if (this.#member !== null)
          return countCopies(this.#present(), this.#ifOther(shardId), copies, counted);
        counted(0, true);
        return () => undefined;
      },
    });
  }

  // ── Its life ────────────────────────────────────────────────────────────────────────────────────────────────────

  /**
   * Bootstraps a cluster without slots, for commands that must work before it has any; false when this node has a cluster or is to join one.
   */
  bootstrapWithoutSlots(): boolean {
    const { config } = this.#options;
    const isToJoin = config.get("join").length > 0 || config.get("bootstrap-expect") > 0;
    return !isToJoin && !("error" in this.life.initShard([]));
  }

  /** The node has just started without data, and waits whether a cluster calls it. */
  get isAwaitingCall(): boolean {
    return this.life.opening?.isAwaitingCall === true;
  }

  /** CLIENT PAUSE is in force until `untilMs`. */
  pauseExpiry(untilMs: number): void {
    this.#member?.ownSettings.setPause(untilMs);
  }

  get prospect(): Prospect | null {
    return this.life.prospect;
  }

  // ── Requests ────────────────────────────────────────────────────────────────────────────────────────────────────

  get disposition(): Disposition {
    return this.#member?.disposition ?? (this.life.opening === null ? "refuse" : "wait");
  }

  /** Answers a read right now, when `disposition` is `serve`; false when it has to be submitted. */
  answerAtOnce(request: Request): boolean {
    return this.#present().replica.reads.answerAtOnce(request);
  }

  /** Only when `disposition` is `serve`. */
  submitRead(request: Request): void {
    this.#present().replica.submitRead(request);
  }

  /** Only when `disposition` is `serve`. False: an older read of the same client is still open, try again after it. */
  submitWrite(request: Request): boolean {
    return this.#present().replica.submitWrite(request);
  }

  /** Only when `disposition` is `proxy`: a read may be answered here. False: it cannot go now, try again. */
  submitProxied(request: Request): boolean {
    return this.#present().followerReads.submit(request);
  }

  /** Answers a read from the data here, though this node does not lead; false when the leader has to be asked. */
  answerStale(request: Request): boolean | "later" {
    return (
      this.#member?.witness === null &&
      !this.#member.indexing.isBehindFor(request) &&
      this.#member.staleReads.answer(request)
    );
  }

  /** Entries and proxied requests of this node whose answers are open. */
  get openRequests(): number {
    return this.#member?.openRequests ?? 0;
  }

  /** The node is about to exit, and holds the new data commands of its clients. */
  get isClosing(): boolean {
    return this.#member?.isClosing === true;
  }

  setClosing(closing: Closing): void {
    if (this.#member === null) return;
    this.#member.closing = closing;
    this.#member.proxyTarget.standingChanged();
  }

  /** The requester is gone for good. */
  forget(requester: Requester): void {
    this.#member?.proxyOrigin.forget(requester);
    this.#member?.replica.forget(requester);
    this.#copies.end(requester);
  }

  /** Ends the waiting of a requester's command; `done` is told whether it has waited. */
  unblock(requester: Requester, how: "timeout" | "error", done: (hasWaited: boolean) => void): void {
    const member = this.#member;
    if (member === null || this.#copies.end(requester)) return done(member !== null);
    member.unblock(requester, how, done);
  }

  waitForCopies(who: ClientPort, wanted: number, timeoutMs: number, done: (count: number) => void): void {
    this.#copies.wait(who, { wanted, timeoutMs }, done);
  }

  readonly #askLeader: ShardLeaders["ask"] = (shardId, question, done) => {
    const otherId = this.#ifOther(shardId);
    if (this.#member === null || (otherId === null && this.disposition !== "proxy")) return null;
    return askLeaderOf(this.#present(), otherId, question, done);
  };

  /** Null for this node's own shard. */
  #ifOther(shardId: ShardId): ShardId | null {
    return shardId === this.clusterId ? null : shardId;
  }

  get isWitness(): boolean {
    return isWitness(this.#options.config);
  }

  /** The error reply of a witness to a local command that needs the data. */
  witnessRefusal(link: ClientLink): string {
    const leader = this.#member?.whereToGo;
    return witnessErrors.noData(leader === undefined ? null : formatAddress(this.#seenFrom(leader, link)));
  }

  /** The error reply to a data command while `disposition` is `redirect` or `refuse`. */
  refusal(call: SlottedCall, link: ClientLink): string {
    const leader = this.#member?.whereToGo ?? this.life.replacingLeader;
    if (leader === null) return this.#noClusterError() ?? errors.clusterDown;
    if (this.isWitness && this.#options.config.get("standalone")) return this.witnessRefusal(link);
    const elsewhere = this.shardRefusal(call, link);
    if (elsewhere !== null) return elsewhere;
    return redirection(call, this.pins, this.#seenFrom(leader, link), this.#options.config);
  }

  /** Only when `disposition` is `serve`. The error reply to a write that must not enter the log; null for others. */
  writeRefusal(request: Request): string | null {
    return this.#present().writeRefusal(request);
  }

  /** As `writeRefusal`, for a write that is only queued: where its slots are is decided when it runs. */
  limitRefusal(request: Request): string | null {
    return this.#present().limitRefusal(request);
  }

  /** The error reply to a command for another shard; null for others. */
  shardRefusal(request: SlottedCall, link: ClientLink): string | null {
    const { keyspace } = this;
    return keyspace === null ? null : slotRefusal(keyspace, request, this.#options, link);
  }

  /** As `Sharding.awaitsOwners`. */
  awaitsOwners(call: SlottedCall): boolean {
    return this.#member?.sharding.awaitsOwners(call) === true;
  }

  /** True if the command surely concerns no other shard. */
  isForOwnSlot(request: SlottedCall): boolean {
    const { keyspace } = this;
    return keyspace === null || isForOwnSlot(keyspace, request, this.#options.commands);
  }

  get pins(): Pins {
    return this.keyspace?.pins ?? noPins;
  }

  /** Passes commands on to other shards; null while there are none, and on a witness. */
  get remoteShards(): RemoteShardProxy | null {
    const member = this.#member;
    return member === null || member.witness !== null || member.replica.stateMachine.keyspace.shard === null
      ? null
      : member.sharding.proxy;
  }

  /** Runs commands on several shards; null while there is only one, or below the feature level that has them. */
  get crossShard(): Coordinator | null {
    return this.remoteShards === null || !this.keyspace!.rules.spansSlots
      ? null
      : this.#member!.sharding.coordinator;
  }

  get hasShards(): boolean {
    return this.crossShard !== null;
  }

  get shards(): ClusterPort["shards"] {
    return this.crossShard === null ? null : this.#member!.sharding.all;
  }

  /** The error reply to a command that `holds` has held for too long; null if it is to wait on. */
  holdRefusal(): string | null {
    return this.#member === null ? this.waitRefusal() : this.#member.sharding.holdRefusal;
  }

  /** Only when `disposition` is `serve`. The command has to wait: its slot is on the way to another shard, or its keys are locked. */
  holds(request: Request): boolean {
    return this.#member?.sharding.holds(request) === true;
  }

  /** The error reply to a command that has waited for a leader as long as it may. */
  waitRefusal(): string {
    return this.#member?.waitRefusal ?? this.stateError() ?? errors.clusterDown;
  }

  /** A member's address for a client that is connected by `link`. */
  #seenFrom(listed: Address | Member, link: ClientLink): Address {
    const member = this.#member;
    if (member === null || !("id" in listed)) return listed;
    const { settings } = member.replica.stateMachine.keyspace;
    const own = { host: listed.host, port: listed.port, tlsPort: member.tlsPortOf(listed.id) };
    return addressFor(link, own, announcedIn(settings, this.clusterId, listed.id));
  }

  // ── What commands see and ask ───────────────────────────────────────────────────────────────────────────────────

  get state(): NodeState {
    const member = this.#member;
    return member?.isReplaying === true && member.haltError === null ? "loading" : this.life.state;
  }

  get clusterId(): string {
    return this.life.clusterId;
  }

  get nodeId(): NodeId {
    return this.#member?.id ?? noNode;
  }

  /** The member at work, for those who check it from outside; null before this node is one and after. */
  get member(): ClusterMember | null {
    return this.life.member;
  }

  nowMs(): number {
    return Math.max(this.#member?.replica.time.nowMs() ?? 0, this.life.clock.estimatedMs());
  }

  get currentTerm(): number {
    return this.#member?.raft.currentTerm ?? 0;
  }

  get leading(): boolean {
    return this.#member?.raft.role === "leader" && this.#member.witness === null;
  }

  get hasNewestState(): boolean {
    return this.leading && this.#member!.hasCurrentLeader && !this.#member!.catchUp.mayBeOvertaken;
  }

  get lastLeaderId(): NodeId {
    return this.#member?.lastLeaderId ?? noNode;
  }

  stateError(): string | null {
    return (
      this.#noClusterError() ?? this.#member?.haltError ?? (this.state === "loading" ? errors.loading : null)
    );
  }

  get isLoading(): boolean {
    return this.#member?.isLoading ?? this.life.opening !== null;
  }

  get isBehind(): boolean {
    return this.#member?.isBehind ?? this.life.opening !== null;
  }

  get hasCaughtUp(): boolean {
    return this.#member?.lag.hasCaughtUp === true;
  }

  #noClusterError(): string | null {
    const { state } = this.life;
    if (state === "uninitialized") return errors.noCluster;
    if (state === "replacing") return errors.replacing;
    if (state === "diverged") return errors.diverged;
    return state === "joining" ? errors.noClusterJoining : null;
  }

  leaderError(isEncrypted = false): string | null {
    const member = this.#member;
    const leader = member?.leader;
    if (member === null || leader === undefined) return member?.awaitedError ?? errors.clusterDown;
    if (leader.id !== member.id)
      return errorFor.moved(0, leader.host, this.#seenFrom(leader, { isEncrypted }).port);
    return member.raft.canServe ? null : errors.clusterDown;
  }

  slots(link: ClientLink = {}): readonly ClusterNodeView[] {
    const { clock, config } = this.#options;
    const settings = this.keyspace?.settings ?? new Map<string, string>();
    const views = clusterNodeViews(this.#member, {
      clock,
      config,
      advertised: () => this.life.address,
      clusterId: this.clusterId,
      settings,
    });
    return views.map((view) => viewFor(link, view));
  }

  get halts(): HaltPort | null {
    return this.#member === null ? null : this.#present().haltRecovery;
  }

  catchUp(done: (hasCaughtUp: boolean) => void): boolean {
    return this.#member !== null && this.#present().catchUp.wait(done);
  }

  pushUsers(names: readonly string[], done: (isEverywhere: boolean) => void): boolean {
    return this.#member?.sharding.pushUsers(names, done) === true;
  }

  afterEviction(done: () => void): boolean {
    const member = this.#member;
    return member !== null && member.limits.eviction.wait(member.replica.stateMachine.appliedIndex, done);
  }

  afterOwnParts(done: (haveRun: boolean) => void): boolean {
    this.crossShard?.messages.afterOwnParts(done);
    return this.crossShard !== null;
  }

  afterPrepared(done: () => void): boolean {
    this.crossShard?.messages.afterPrepared(done);
    return this.crossShard !== null;
  }

  afterRelay(shardId: string, index: number | null, done: () => void): boolean {
    if (index === null && this.keyspace?.rules.countsRemoteSubscribers !== true) return false;
    this.crossShard?.messages.afterRelay(
      shardId,
      index ?? this.#member!.replica.stateMachine.appliedIndex,
      done,
    );
    return this.crossShard !== null;
  }

  get stateForWitness(): WitnessState | null {
    return this.#member?.disposition === "serve" ? witnessStateOf(this.#member.replica.stateMachine) : null;
  }

  get sharesSettings(): boolean {
    return this.#member !== null && this.#member.rules.sharesSettings;
  }

  get shardGossip(): ShardGossip | null {
    const member = this.#member;
    if (member === null) return null;
    return gossipOfMember(this.keyspace?.shard ?? Shard.first(this.clusterId), member);
  }

  peerError(hello: PeerHello): string | null {
    const { life } = this;
    if (hello.process === life.process) return refusals.sameProcess;
    life.initGuard.called(hello);
    if (life.initGuard.calls.fromOwnCluster !== null) life.opening?.called();
    if (this.#member === null) return errors.noCluster;
    const { sharding, transport } = this.#member;
    // Its links are to be checked soon.
    if (transport.isContested(hello.from)) this.#member.wake();
    return (hello.channel === "neighbour" ? sharding.proxy.links : transport).refusal(hello);
  }

  /** Takes over a connection whose RAFT.PEER was answered; null when it is refused after all. */
  acceptPeer(connection: Connection, hello: PeerHello): ConnectionHandlers | null {
    if (this.#member === null) return null;
    this.#member.wake();
    const { sharding, transport } = this.#member;
    return (hello.channel === "neighbour" ? sharding.proxy.links : transport).accept(connection, hello);
  }

  raftStatus(): RaftStatus {
    const { state, clusterId } = this;
    const { leaders } = this.life;
    const status = raftStatusOf(
      { agreement: this.#agreement(), state, clusterId, leaders },
      this.#member,
      this.#options.clock.monotonicMs(),
    );
    const member = this.#member;
    return {
      ...status,
      isWitness: this.isWitness,
      currentCopies: member === null ? null : currentCopies(member, this.#options),
      awaitedIds: member === null ? [] : awaitedNodes(member, this.#options).map(({ id }) => id),
      slowWitnessIds: member?.slowWitnesses.slowIds ?? [],
      droppedForIds: member?.witness?.droppedForIds ?? [],
      joinStatus: this.joinStatus,
      formerMember: this.life.formerMember,
      keptFolders: () => this.life.keptFolders.kept,
      loading: this.life.opening?.status ?? status.loading,
    };
  }

  get joinStatus(): string {
    return this.life.joinStatus;
  }

  get problems(): readonly Problem[] {
    return this.#agreement().problems;
  }

  #agreement(): AgreementStatus {
    return agreementOf(this.life, this.#member);
  }

  keyspaceStatus(): KeyspaceStatus {
    return keyspaceStatusOf(this.keyspace, this.life.clock.wallMs(), this.#member?.tiering.status);
  }

  resetKeyspaceCounters(): void {
    this.#member?.tiering.resetCounters();
    this.keyspace?.counters.reset();
  }

  takeLongestSyncMs(): number {
    return this.#member?.replica.syncs.takeLongestMs() ?? 0;
  }

  get keyspace(): Keyspace | null {
    return this.#member?.replica.stateMachine.keyspace ?? null;
  }

  get begunIndex(): number {
    const state = this.#member?.replica.stateMachine;
    return state === undefined ? 0 : state.appliedIndex + Number(state.isWithinEntry);
  }

  get restoredIndex(): number {
    return this.#member?.blocked.kept.restoredIndex ?? 0;
  }

  get #member(): ClusterMember | null {
    return this.life.member;
  }

  #present(): ClusterMember {
    return this.life.wakeMember();
  }
}
