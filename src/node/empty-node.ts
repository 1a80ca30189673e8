// How a node without a cluster becomes a member: it bootstraps a cluster or joins one, as its options or a command say.

import { randomHex } from "../base/random.ts";
import type { Address } from "../config/option.ts";
import { formatAddress } from "../config/parse-value.ts";
import { isWitness } from "../config/witness-role.ts";
import type { LifePort } from "../engine/ports/membership-port.ts";
import type { Done } from "../engine/requests/request.ts";
import { type NodeId, noNode } from "../raft/types.ts";
import { errorFor, errors } from "../resp/errors.ts";
import { witnessErrors } from "../resp/witness-errors.ts";
import type { SlotRange } from "../shard-state/slots.ts";
import type { DataDirectory } from "../storage/data-directory.ts";
import type { Identity } from "../storage/notes/identity.ts";
import type { ClusterClock } from "./agreement/cluster-clock.ts";
import { credentialsOf, firstSlotsOf } from "./configured.ts";
import { drawNodeId } from "./membership/administration.ts";
import type { BootstrapState } from "./membership/bootstrap-state.ts";
import { Bootstrap } from "./membership/bootstrap.ts";
import { bootstrapLevel } from "./membership/feature-level.ts";
import { firstState } from "./membership/first-state.ts";
import type { ForeignCall, ForeignCalls } from "./membership/foreign-calls.ts";
import { Joiner, type JoinFailure, type JoinRequest } from "./membership/join.ts";
import { newNodeId, placeProblem, placeRequest } from "./membership/new-node.ts";
import type { ClusterNodeOptions } from "./node-options.ts";

/** How long JOIN waits for this node to become a voter before it answers anyway. */
const joinSettleMs = 2000;

/** The ids that a cluster bootstrapped by this node would have. */
export interface Prospect {
  readonly clusterId: string;
  readonly nodeId: NodeId;
}

export type InitResult = ReturnType<LifePort["init"]>;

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
  /** Chosen at the first request. */
  #prospect: Prospect | null = null;
  #joiner: Joiner | null = null;
  #bootstrap: Bootstrap | null = null;
  /** Answers the pending JOIN. */
  #joined: Done | null = null;
  #lastJoinFailure = "";
  #isJoining = false;

  constructor(options: EmptyNodeOptions) {
    this.#options = options;
  }

  /** A request for a place in a cluster is under way. */
  get isJoining(): boolean {
    return this.#isJoining;
  }

  get #isIdle(): boolean {
    return this.#options.life.isEmpty() && !this.#isJoining;
  }

  /** As `RaftStatus.joinStatus`. */
  get joinStatus(): string {
    if (this.#bootstrap?.isActive !== true) return "";
    return (
      this.#joiner?.reason ||
      this.#lastJoinFailure ||
      this.#bootstrap.waitReason ||
      "looking for the other nodes"
    );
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
    if (config.get("init")) init();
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
    this.#joiner?.cancel();
  }

  /** The node has left its cluster. */
  reset(): void {
    this.#prospect = null;
  }

  // ── Bootstrapping ───────────────────────────────────────────────────────────────────────────────────────────────

  /** As `LifePort.init`. */
  init(clusterId: string | undefined, slots: readonly SlotRange[] | null): InitResult {
    if (!this.#isIdle) return { error: errors.clusterAlreadyMember };
    if (!this.#options.config.get("voting")) return { error: errors.nonVotingBootstrap };
    if (isWitness(this.#options.config)) return { error: witnessErrors.bootstrap };
    const misplaced = placeProblem(this.#options);
    if (misplaced !== null) return { error: errorFor.dataNearby(misplaced.message) };
    return { clusterId: this.#bootstrapCluster(clusterId, slots) };
  }

  /** For `init` and `bootstrap-expect`. */
  bootstrapByOption(): void {
    this.#bootstrapCluster(undefined, this.#options.firstSlots);
  }

  #bootstrapCluster(clusterId: string | undefined, slots?: readonly SlotRange[] | null): string {
    const id = clusterId ?? this.#prospect?.clusterId ?? randomHex(this.#options.random, 32);
    const nodeId = this.#prospect?.nodeId ?? newNodeId(this.#options);
    const address = this.#options.advertised(null);
    const bootstrapNode = { id: nodeId, ...address, voting: true };
    const firstSlots = slots ?? firstSlotsOf(this.#options.config);
    this.#becomeMember({ clusterId: id, nodeId, founder: bootstrapNode, address }, firstSlots);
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
      storePromise: (bootstrapNode) => life.useDisk(() => life.directory()?.promiseFounder(bootstrapNode)),
      found: (offsetsMs) => {
        if (!this.#isIdle) return;
        clock.expectVoters(offsetsMs);
        this.bootstrapByOption();
      },
      join: (members) => this.#joinFromBootstrap(members),
    });
  }

  get bootstrapState(): BootstrapState {
    const { advertised, config, life, nonce } = this.#options;
    return {
      // A node that waits to be replaced belongs to a cluster, and must not take part in bootstrapping another.
      member: !life.isEmpty(),
      isNonVoting: !config.get("voting"),
      isWitness: isWitness(config),
      address: formatAddress(advertised(null)),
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
    return this.#isIdle && this.#bootstrap?.promise(address, gaveWay) === true;
  }

  // ── Joining ─────────────────────────────────────────────────────────────────────────────────────────────────────

  /** As `LifePort.join`. */
  join(addresses: readonly Address[], replacedId: NodeId, done: Done): void {
    const misplaced = this.#isIdle ? placeProblem(this.#options) : null;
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

  /** Retried in every round, so each reason for a failure is logged only once. */
  #joinFromBootstrap(members: readonly Address[]): void {
    if (!this.#isIdle) return;
    const failed = ({ reason }: JoinFailure): void => {
      if (reason !== this.#lastJoinFailure) this.#options.logger.warning(`Not joined yet: ${reason}`);
      this.#lastJoinFailure = reason;
    };
    // After its disk has been wiped, a node finds the id of its command line used by the member that is expected here.
    const call = this.#lastJoinFailure.includes(errors.nodeIdUsed)
      ? this.#options.life.calls().fromOwnCluster
      : null;
    const request = { addresses: members, replacedId: noNode, failed };
    this.#join(call === null ? request : { ...request, clusterId: call.clusterId }, () => undefined);
  }

  #join(wanted: JoinRequest, done: Done): void {
    const { addresses, failed } = wanted;
    if (!this.#isIdle) return done(errors.clusterAlreadyMember);
    const { config, clock, logger, network, featureLevel } = this.#options;
    const nodeId =
      wanted.clusterId === undefined ? newNodeId(this.#options) : drawNodeId(this.#options.random);
    const self = this.#options.advertised(null);
    const credentials = credentialsOf(config);
    const timeoutMs = config.get("join-timeout");
    this.#isJoining = true;
    const request = placeRequest(config, nodeId, self, wanted);
    const means = { config, network, clock, logger, credentials, featureLevel };
    this.#joiner = new Joiner({ ...means, request, nodeId, addresses, timeoutMs }, (result) => {
      this.#joiner = null;
      this.#isJoining = false;
      if (result.kind === "failed") {
        failed(result);
        return done(errors.joinFailed);
      }
      logger.notice(`Joined cluster ${result.clusterId} as node ${nodeId} at ${formatAddress(self)}`);
      this.#joined = done;
      this.#becomeMember({ clusterId: result.clusterId, nodeId, founder: null, address: self });
      clock.after(joinSettleMs, () => this.answerJoin());
    });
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
