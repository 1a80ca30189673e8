// How a node without a cluster becomes a member: it bootstraps a cluster or joins one, as its options or a command say. A directory
// that has belonged to a member bootstraps one only on an operator's command (membership/former-member-search.ts).

import { randomHex } from "../../base/random.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { isWitness } from "../../config/witness-role.ts";
import type { InitResult } from "../../engine/ports/membership-port.ts";
import type { Done } from "../../engine/requests/request.ts";
import { type NodeId, noNode } from "../../raft/types.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { witnessErrors } from "../../resp/witness-errors.ts";
import type { SlotRange } from "../../shard-state/slots.ts";
import type { DataDirectory } from "../../storage/data-directory.ts";
import { afterReset, type FormerMember } from "../../storage/notes/former-member.ts";
import type { Identity } from "../../storage/notes/identity.ts";
import type { ClusterClock } from "../agreement/cluster-clock.ts";
import { firstSlotsOf } from "../configured.ts";
import { credentialsOf } from "../../calls/credentials.ts";
import { AddressChoice } from "../membership/address-choice.ts";
import { drawNodeId } from "../membership/administration.ts";
import type { BootstrapState } from "../membership/bootstrap-state.ts";
import { Bootstrap } from "../membership/bootstrap.ts";
import { bootstrapLevel } from "../membership/feature-level.ts";
import { firstState } from "../membership/first-state.ts";
import type { ForeignCall, ForeignCalls } from "../membership/foreign-calls.ts";
import { FormerMemberSearch, type SearchCause } from "../membership/former-member-search.ts";
import { Joiner, type JoinFailure, type JoinRequest } from "../membership/join.ts";
import { newNodeId, placeProblem, placeRequest } from "../membership/new-node.ts";
import type { ClusterNodeOptions } from "../node-options.ts";

/** How long JOIN waits for this node to become a voter before it answers anyway. */
const joinSettleMs = 2000;

/** The ids that a cluster bootstrapped by this node would have. */
export interface Prospect {
  readonly clusterId: string;
  readonly nodeId: NodeId;
}

export interface EmptyNodeOptions extends ClusterNodeOptions {
  readonly clock: ClusterClock;
  /** Random for each start, so that this process can recognize a connection to itself. */
  readonly nonce: string;
  readonly life: {
    /** The directory is open, and has no node. */
    isEmpty(): boolean;
    directory(): DataDirectory | null;
    calls(): ForeignCalls;
    /** `work` may throw DiskError or StorageError, which stops the node. */
    useDisk(work: () => void): void;
    /** The directory has the files of a new member. */
    created(): void;
  };
}

/** One for each process. It does nothing while the node belongs to a cluster. */
export class EmptyNode {
  readonly #options: EmptyNodeOptions;
  readonly #choice: AddressChoice;
  /** Chosen at the first request. */
  #prospect: Prospect | null = null;
  #joiner: Joiner | null = null;
  #bootstrap: Bootstrap | null = null;
  /** Null unless this node is a former member that wants a cluster. */
  #search: FormerMemberSearch | null = null;
  /** The request under way is that search's, and gives way to an operator's command. */
  #isSearchJoining = false;
  /** Answers the pending JOIN. */
  #joined: Done | null = null;
  #lastJoinFailure = "";
  #isJoining = false;
  /** The bootstrap waits for the options of its cluster. */
  #isCopying = false;

  constructor(options: EmptyNodeOptions) {
    this.#options = options;
    this.#choice = new AddressChoice(options);
  }

  /** The address that this node announces while it has no cluster. */
  get address(): Address {
    return this.#choice.address;
  }

  /** A request for a place in a cluster is under way. */
  get isJoining(): boolean {
    return this.#isJoining;
  }

  get #isIdle(): boolean {
    return this.#options.life.isEmpty() && !this.#isJoining;
  }

  /** A former member keeps the options that it has. */
  get #copiesOptions(): boolean {
    return this.#search === null && this.#options.copier?.isPending === true;
  }

  /** As `RaftStatus.joinStatus`. */
  get joinStatus(): string {
    const progress =
      this.#joiner?.reason ||
      this.#lastJoinFailure ||
      this.#bootstrap?.waitReason ||
      "looking for the other nodes";
    return (
      this.#search?.status(progress) ??
      (this.#bootstrap?.isActive === true ? progress : (this.#joiner?.reason ?? ""))
    );
  }

  /** The member that keeps this directory from bootstrapping a cluster by its options; null if there is none, or the node has a cluster. */
  get formerMember(): FormerMember | null {
    const { life } = this.#options;
    const former = life.isEmpty() ? (life.directory()?.formerMember ?? null) : null;
    return former?.mayBootstrap === "yes" ? null : former;
  }

  /** The ids with which this node will bootstrap a cluster unless it is given others; null once it is joining or a member. */
  get prospect(): Prospect | null {
    if (!this.#isIdle) return null;
    this.#prospect ??= { clusterId: randomHex(this.#options.random, 32), nodeId: newNodeId(this.#options) };
    return this.#prospect;
  }

  /** Follows the options at a start; `init` is called for the option of that name. Throws StorageError in the wrong directory. */
  begin(init: () => void): void {
    const { config, logger } = this.#options;
    const addresses = config.get("join");
    const joinsOthers = addresses.length > 0 || config.get("bootstrap-expect") > 0;
    const misplaced = placeProblem(this.#options);
    if (misplaced !== null && (config.get("init") || joinsOthers)) throw misplaced;
    const former = this.formerMember;
    if (config.get("init")) init();
    else if (former !== null && (joinsOthers || former.mayBootstrap === "no")) this.search("start");
    else if (joinsOthers) this.#startBootstrap(addresses);
    else if (misplaced !== null)
      logger.warning(`No cluster yet, and this node will not create one: ${misplaced.message}`);
    else if (isWitness(config)) logger.notice("No cluster yet: join one with RAFT.CLUSTER JOIN host:port");
    else
      logger.notice(
        "No cluster yet: start one with RAFT.CLUSTER INIT, or join one with RAFT.CLUSTER JOIN host:port",
      );
  }

  /** The node has become a member, or exits. */
  stop(): void {
    this.#bootstrap?.stop();
    this.#search = null;
    this.#cancelJoin();
  }

  /** The node has left its cluster. */
  startOver(): void {
    this.#prospect = null;
    this.#lastJoinFailure = "";
  }

  /** As `LifePort.reset`. */
  reset(): boolean {
    const { config, life } = this.#options;
    if (!this.#takesCommand()) return false;
    const former = this.formerMember;
    if (former === null) return true;
    life.useDisk(() => life.directory()?.recordFormerMember(afterReset(former)));
    const followsJoin = this.#search?.cause === "start" && config.get("join").length > 0;
    this.stop();
    if (followsJoin) this.search("start");
    return true;
  }

  /** Whether the node is free for an operator's command. A former member's own request is cancelled for that, and repeated later. */
  #takesCommand(): boolean {
    if (this.#isSearchJoining) this.#cancelJoin();
    return this.#isIdle;
  }

  // ── Bootstrapping ───────────────────────────────────────────────────────────────────────────────────────────────

  /** As `LifePort.initShard`. */
  initShard(slots: readonly SlotRange[]): InitResult {
    if (this.formerMember?.mayBootstrap === "no") return { error: errors.formerMemberBootstrap };
    return this.init(undefined, slots);
  }

  /** As `LifePort.init`. Without `slots`, the cluster owns those of the options. */
  init(clusterId: string | undefined, slots: readonly SlotRange[] | null = null): InitResult {
    if (!this.#takesCommand()) return { error: errors.clusterAlreadyMember };
    if (!this.#options.config.get("voting")) return { error: errors.nonVotingBootstrap };
    if (isWitness(this.#options.config)) return { error: witnessErrors.bootstrap };
    const misplaced = placeProblem(this.#options);
    if (misplaced !== null) return { error: errorFor.dataNearby(misplaced.message) };
    return { clusterId: this.#bootstrapCluster(clusterId, slots) };
  }

  /** For `init` and `bootstrap-expect`. */
  bootstrapByOption(): void {
    const { config, firstSlots } = this.#options;
    const expectedVoters = config.get("bootstrap-expect");
    if (this.formerMember === null) this.#bootstrapCluster(undefined, firstSlots, expectedVoters);
    else this.search("start");
  }

  #bootstrapCluster(
    clusterId: string | undefined,
    slots?: readonly SlotRange[] | null,
    expectedVoters = 0,
  ): string {
    const id = clusterId ?? this.#prospect?.clusterId ?? randomHex(this.#options.random, 32);
    const nodeId = this.#prospect?.nodeId ?? newNodeId(this.#options);
    const address = this.address;
    const bootstrapNode = { id: nodeId, ...address, voting: true };
    const firstSlots = slots ?? firstSlotsOf(this.#options.config);
    const identity = { clusterId: id, nodeId, founder: bootstrapNode, address };
    this.#becomeMember(expectedVoters > 1 ? { ...identity, expectedVoters } : identity, firstSlots);
    this.#options.logger.notice(`Bootstrapped cluster ${id} as node ${nodeId} at ${formatAddress(address)}`);
    return id;
  }

  #startBootstrap(addresses: readonly Address[]): void {
    const { network, clock, logger, config, life } = this.#options;
    this.#bootstrap = new Bootstrap({
      config,
      network,
      clock,
      logger,
      credentials: credentialsOf(config),
      addresses,
      expect: config.get("bootstrap-expect"),
      self: () => this.bootstrapState,
      choice: this.#choice,
      storePromise: (bootstrapNode) => life.useDisk(() => life.directory()?.promiseFounder(bootstrapNode)),
      found: (offsetsMs) => {
        if (!this.#isIdle) return;
        clock.expectVoters(offsetsMs);
        this.bootstrapByOption();
      },
      join: (members) => this.#joinFromBootstrap(members),
      copiesName: () => this.#copiesOptions && config.origin("cluster-name").kind === "default",
    });
  }

  get bootstrapState(): BootstrapState {
    const { config, life, nonce } = this.#options;
    return {
      // A node that waits to be replaced belongs to a cluster, and must not take part in bootstrapping another.
      member: !life.isEmpty(),
      isFormerMember: this.formerMember !== null,
      isNonVoting: !config.get("voting"),
      isWitness: isWitness(config),
      address: formatAddress(this.address),
      nonce,
      clusterName: config.get("cluster-name"),
      promisedTo: life.directory()?.founderPromise ?? "",
    };
  }

  /** As `LifePort.meet`. */
  meet(address: string, nonce: string): readonly string[] {
    return this.#isIdle ? (this.#bootstrap?.survey.introduce(address, nonce) ?? []) : [];
  }

  /** As `LifePort.promiseFounder`. */
  promiseFounder(address: string, gaveWay: readonly string[]): boolean {
    return this.#isIdle && this.formerMember === null && this.#bootstrap?.promise(address, gaveWay) === true;
  }

  // ── Joining ─────────────────────────────────────────────────────────────────────────────────────────────────────

  /** As `LifePort.join`. */
  join(addresses: readonly Address[], replacedId: NodeId, done: Done): void {
    const misplaced = this.#takesCommand() ? placeProblem(this.#options) : null;
    if (misplaced !== null) return done(errorFor.dataNearby(misplaced.message));
    const failed = ({ reason }: JoinFailure): void =>
      this.#options.logger.warning(`Joining failed: ${reason}`);
    this.#join({ addresses, replacedId, failed }, done);
  }

  /** As `PlaceTaker.join`. */
  takePlace({ address, clusterId, hasSameName, nodeId }: ForeignCall, failed: JoinRequest["failed"]): void {
    // Only ADD has the cluster check the name. It replaces the member at the same address too.
    const replacedId = hasSameName === null ? noNode : nodeId;
    this.#join({ addresses: [address], clusterId, replacedId, failed }, () => undefined);
  }

  /** Lets a former member look for a cluster. After a `removal`, it exits if it may not join again. */
  search(cause: SearchCause): void {
    const former = this.formerMember;
    if (former === null || this.#search !== null) return;
    const search = new FormerMemberSearch(former, this.#options.config, cause);
    this.#search = search;
    this.#lastJoinFailure = "";
    if (search.isOver) return this.#endSearch(search);
    this.#startBootstrap(search.addresses);
    this.#options.logger.warning(`This node has no cluster: ${this.joinStatus}`);
  }

  #endSearch({ cause }: FormerMemberSearch): void {
    this.#bootstrap?.stop();
    if (cause === "start")
      return this.#options.logger.warning(`This node has no cluster: ${this.joinStatus}`);
    this.#options.logger.warning(
      "This node was not removed for dead-member-timeout, so it does not join again, and exits",
    );
    this.#options.events.left();
  }

  /** Retried in every round, so each reason for a failure is logged only once. */
  #joinFromBootstrap(members: readonly Address[]): void {
    if (!this.#isIdle) return;
    const search = this.#search;
    const failed = ({ reason, refusals }: JoinFailure): void => {
      search?.refused(refusals);
      if (search?.isOver === true) return this.#endSearch(search);
      if (reason !== this.#lastJoinFailure) this.#options.logger.warning(`Not joined yet: ${reason}`);
      this.#lastJoinFailure = reason;
    };
    if (this.#copiesOptions) return this.#copyOptions(members, failed);
    // After its disk has been wiped, a node finds the id of its command line used by the member that is expected here.
    const call = this.#lastJoinFailure.includes(errors.nodeIdUsed)
      ? this.#options.life.calls().fromOwnCluster
      : null;
    const request = search === null ? { addresses: members, replacedId: noNode } : search.requestFor(members);
    if (request === null) return;
    this.#isSearchJoining = search !== null;
    this.#join({ ...(call !== null && { clusterId: call.clusterId }), ...request, failed }, () => undefined);
  }

  /** The next round joins. */
  #copyOptions(members: readonly Address[], failed: JoinRequest["failed"]): void {
    if (this.#isCopying) return;
    this.#isCopying = true;
    this.#options.copier?.copy(members, true, (reason) => {
      this.#isCopying = false;
      if (reason !== null) failed({ kind: "failed", reason, refusals: [] });
    });
  }

  #join(wanted: JoinRequest, done: Done): void {
    if (!this.#isIdle) return done(errors.clusterAlreadyMember);
    this.#isJoining = true;
    this.#choice.chooseFor(wanted.addresses, () => this.#askForPlace(wanted, done));
  }

  #askForPlace(wanted: JoinRequest, done: Done): void {
    const { addresses, failed } = wanted;
    const { config, clock, logger, network, featureLevel } = this.#options;
    const nodeId =
      wanted.clusterId === undefined ? newNodeId(this.#options) : drawNodeId(this.#options.random);
    const self = this.address;
    const credentials = credentialsOf(config);
    const timeoutMs = config.get("join-timeout");
    const request = placeRequest(config, nodeId, self, wanted);
    const means = { config, network, clock, logger, credentials, featureLevel };
    this.#joiner = new Joiner({ ...means, request, nodeId, addresses, timeoutMs }, (result) => {
      this.#cancelJoin();
      if (result.kind === "failed") {
        failed(result);
        return done(errors.joinFailed);
      }
      logger.notice(`Joined cluster ${result.clusterId} as node ${nodeId} at ${formatAddress(self)}`);
      // A restart would lose an operator's command, so that node copies the options after it has joined.
      const copy = (): void => this.#options.copier?.copy(addresses, false, () => done(null));
      this.#joined = this.#copiesOptions ? copy : done;
      this.#becomeMember({ clusterId: result.clusterId, nodeId, founder: null, address: self });
      clock.after(joinSettleMs, () => this.answerJoin());
    });
  }

  #cancelJoin(): void {
    this.#choice.cancel();
    this.#joiner?.cancel();
    this.#joiner = null;
    this.#isJoining = false;
    this.#isSearchJoining = false;
  }

  /** JOIN is answered when this node is a voter, or after `joinSettleMs`, because a large log takes long to copy. */
  answerJoin(): void {
    const done = this.#joined;
    this.#joined = null;
    done?.(null);
  }

  /**
   * A new cluster starts at this build's feature level, unless `max-feature-level` is lower. A joining node learns the level from
   * the leader.
   */
  #becomeMember(identity: Identity, slots: readonly SlotRange[] | null = null): void {
    const { life } = this.#options;
    const level = identity.founder === null ? 1 : bootstrapLevel(this.#options);
    life.useDisk(() => {
      life.directory()?.create(identity, level, firstState(identity, { ...this.#options, slots }));
      life.created();
    });
  }
}
