// The life cycle of a node: uninitialized, joining, a member, removed. How it becomes a member is in `empty-node.ts`, what a member does
// in `member/cluster-member.ts`, and what the rest of the server sees of the cluster in `cluster-node.ts`.
//
//    uninitialized ──INIT──► up            (the first node)
//         │  ▲
//        JOIN └──failed──┐
//         ▼              │
//      joining ──────────┴──added──► up ──removed──► files archived, process exits
//                                    ▲                          ▲
//      replacing ────replaced by a new node                     │
//   (corrupt files) ──────removed meanwhile─────────────────────┘
//
// A member whose disk has been restored goes to `replacing` while it runs, or to `diverged`, from where the operator sends it there.
// A node that leaves at its own client's request is uninitialized again, once its files are archived. So is a removed node of `processes`,
// which no supervisor would restart: it asks to join again, and exits only if the cluster refuses that.

import { formatAddress } from "../../config/parse-value.ts";
import type { InitResult, LifePort } from "../../engine/ports/membership-port.ts";
import { afterReset, type FormerMember } from "../../storage/notes/former-member.ts";
import type { FormerHistory } from "../../storage/set-aside-files.ts";
import { type HistoryVerdict, judgeHistory } from "../agreement/former-history.ts";
import { EmptyNode, type Prospect } from "./empty-node.ts";
import { KeptFolders } from "./kept-folders.ts";
import { reachNode } from "../membership/address-probe.ts";
import { joinTextOf } from "../membership/former-member-search.ts";
import { roleProblem } from "../witness/role-check.ts";
import { LeaderHistory } from "../status/leader-history.ts";
import { assert } from "../../base/assert.ts";
import { randomHex } from "../../base/random.ts";
import type { Address } from "../../config/option.ts";
import { hasFinalRole, type LogIndex, type NodeId, noNode } from "../../raft/types.ts";
import { errors } from "../../resp/errors.ts";
import type { SlotRange } from "../../shard-state/slots.ts";
import type { DataDirectory, NodeFiles } from "../../storage/data-directory.ts";
import { DiskError } from "../../storage/disk/disk.ts";
import { isDamage, StorageError } from "../../storage/errors.ts";
import { bootstrapFields } from "../membership/bootstrap-state.ts";
import { ClusterMember } from "../member/cluster-member.ts";
import { DirectoryOpening } from "./directory-opening.ts";
import { rulesAt } from "../../base/level-rules.ts";
import { ClusterClock } from "../agreement/cluster-clock.ts";
import { copyError, runsAt } from "../membership/address-claim.ts";
import { type HistoryFault, recordHistoryFault } from "../membership/history-fault.ts";
import { InitGuard, type PlaceTaker } from "../membership/init-guard.ts";
import type { ClusterNodeOptions } from "../node-options.ts";
import type { Done } from "../../engine/requests/request.ts";
import { noteDamageAtWork, Replacement } from "../membership/replacement.ts";
import type { NodeState } from "../status/status.ts";

const leaveDelayMs = 300;

/** Lives as long as the process; a node is a member of one cluster at a time. */
export class NodeLife implements LifePort {
  readonly leaders = new LeaderHistory();
  readonly clock: ClusterClock;
  readonly initGuard: InitGuard;
  readonly keptFolders: KeptFolders;
  readonly process: string;

  readonly #options: ClusterNodeOptions;
  readonly #startedMs: number;
  readonly #nonce: string;
  readonly #empty: EmptyNode;
  #opening: DirectoryOpening | null = null;
  #directory: DataDirectory | null = null;
  #member: ClusterMember | null = null;
  #state: Exclude<NodeState, "joining"> = "uninitialized";
  #replacement: Replacement | null = null;
  #isLeaving = false;
  /** CLUSTER RESET has arrived while the node was leaving. */
  #isReset = false;
  /** Answers the pending request to leave; null if the process is to exit after its removal. */
  #left: Done | null = null;
  /** Unsubscribes the member from changes of options. */
  #forgetOptions: () => void = () => undefined;

  constructor(options: ClusterNodeOptions) {
    this.clock = new ClusterClock(options.clock);
    this.#options = { ...options, clock: this.clock };
    const nonce = randomHex(options.random, 32);
    this.process = rulesAt(options.featureLevel).comparesMembers ? nonce : "";
    this.#nonce = nonce;
    this.#startedMs = options.clock.monotonicMs();
    this.#empty = new EmptyNode({
      ...this.#options,
      clock: this.clock,
      nonce,
      life: {
        isEmpty: () => this.#state === "uninitialized",
        directory: () => this.#directory,
        calls: () => this.initGuard.calls,
        useDisk: (work) => this.#useDisk(work),
        created: () => this.#openMember(),
      },
    });
    this.keptFolders = new KeptFolders({ ...this.#options, life: this, opened: () => this.#directory });
    const node: PlaceTaker = {
      standing: () => this.#standing,
      clusterId: () => this.clusterId,
      bootstrap: () => this.#empty.bootstrapByOption(),
      join: (call, failed) => this.#empty.takePlace(call, failed),
      leave: (done) => {
        this.#left = done;
        // A cluster that has no keys and never had another member cannot be missed, so `init` may bootstrap it again.
        this.#archive(this.#standing === "unused" ? "yes" : "no");
      },
    };
    this.initGuard = new InitGuard({ ...options, node });
  }

  /** The running member; null before this node joins and after it leaves. */
  get member(): ClusterMember | null {
    return this.#member;
  }

  /** The member, which must exist. It stops idling, because the caller has work for it. */
  wakeMember(): ClusterMember {
    assert(this.#member !== null, "a member of a cluster");
    this.#member.wake();
    return this.#member;
  }

  /** Does not tell whether a member has loaded its data. */
  get state(): NodeState {
    return this.#empty.isJoining ? "joining" : this.#state;
  }

  get clusterId(): string {
    return this.#directory?.files?.identity.clusterId ?? "";
  }

  /** As in `NodeFiles`; none while the node belongs to no cluster. */
  get requiredPaths(): readonly string[] {
    return this.#directory?.files?.requiredPaths ?? [];
  }

  /** Corruption has been recorded, and the next start will have this node replaced. */
  get isRepairedByRestart(): boolean {
    return (this.#directory?.replacement ?? null) !== null;
  }

  /** The leader of the cluster that is to replace this node; null while none is known. */
  get replacingLeader(): Address | null {
    return this.#replacement?.leader ?? null;
  }

  /** As `RaftStatus.joinStatus`. */
  get joinStatus(): string {
    return this.#empty.joinStatus;
  }

  /** As `RaftStatus.formerMember`. */
  get formerMember(): FormerMember | null {
    return this.joinStatus === "" ? null : this.#empty.formerMember;
  }

  /** The address that this node announces. */
  get address(): Address {
    return this.#member?.relocation.address ?? this.#empty.address;
  }

  /** Null unless the node has diverged. */
  get lostWrites(): Replacement["lostWrites"] {
    return this.#replacement?.lostWrites ?? null;
  }

  get #standing(): ReturnType<PlaceTaker["standing"]> {
    const member = this.#member;
    if (this.state === "uninitialized") return this.#empty.formerMember === null ? "empty" : "former";
    if (member === null) return "other";
    const { databases, shard } = member.replica.stateMachine.keyspace;
    const isAlone = member.raft.membership.usedIds.length === 1 && (shard?.remoteShards.size ?? 0) === 0;
    if (!isAlone || member.isLoading || this.#isLeaving) return "other";
    return databases.some(({ size }) => size > 0) ? "alone" : "unused";
  }

  // ── Start and stop ──────────────────────────────────────────────────────────────────────────────────────────────

  /**
   * Opens the directory and resumes the node's membership. A node with corrupt files has itself replaced, and a node without files
   * follows the flags. `done` gets the error if the directory cannot be used. It is called before this returns, unless the log takes long to read.
   */
  start(done: (error: StorageError | DiskError | null) => void): void {
    this.#state = "loading";
    this.#opening = new DirectoryOpening(
      { ...this.#options, process: this.process || undefined },
      (outcome) => {
        this.#opening = null;
        this.#state = "uninitialized";
        done(outcome instanceof Error ? outcome : this.#resumeOrFail(outcome));
      },
    );
    this.#opening.begin();
  }

  /** Null once the directory is open; there is no member before. */
  get opening(): Pick<DirectoryOpening, "called" | "isAwaitingCall" | "status"> | null {
    return this.#opening;
  }

  #resumeOrFail(directory: DataDirectory): StorageError | DiskError | null {
    try {
      this.#resume(directory);
      return null;
    } catch (error) {
      if (error instanceof DiskError || error instanceof StorageError) return error;
      throw error;
    }
  }

  #resume(directory: DataDirectory): void {
    const { config, logger } = this.#options;
    this.#directory = directory;
    this.keptFolders.changed();
    const { files, damage, replacement } = directory;
    if (damage !== null || replacement !== null) return this.#startReplacement(directory);
    if (files !== null) {
      const members =
        (files.log.memberships().at(-1) ?? files.snapshots.newest?.membership)?.membership.members ?? [];
      const problem = roleProblem({ config, files }, members);
      if (problem !== null) throw problem;
      for (const { path: file, offset, reason } of files.recovery.cuts) {
        logger.warning(`Truncated the unacknowledged tail of ${file} at offset ${offset}: ${reason}`);
      }
      const { clusterId, nodeId } = files.identity;
      logger.notice(
        `Restarting as node ${nodeId} of cluster ${clusterId}; the log ends at index ${files.log.lastIndex}`,
      );
      this.#openMember();
      return;
    }
    this.#empty.begin(() => this.initGuard.begin());
  }

  /** Hands leadership to another voter if this node leads and there is one; `done` is called in any case. */
  prepareShutdown(done: () => void): void {
    const member = this.#member;
    member?.leaderPriority.withdraw();
    if (member === null || member.raft.role !== "leader") return done();
    if (member.members.filter((each) => !each.staysLearner && !each.isWitness).length < 2) return done();
    member.administration.transferLeadership(noNode, (error) => {
      if (error !== null)
        this.#options.logger.warning(
          `Leadership could not be handed over (${error}): the remaining nodes will elect a leader`,
        );
      done();
    });
  }

  /** Stops all work and closes all files; the process may exit. */
  stop(): void {
    this.#opening?.cancel();
    this.initGuard.stop();
    this.keptFolders.stop();
    this.#empty.stop();
    this.#replacement?.stop();
    const member = this.#member;
    member?.stop();
    if (member !== null) this.#useDisk(() => this.#directory?.checkpoint(member.raft.commitIndex));
    this.#member = null;
    this.#directory?.close();
    this.#directory = null;
  }

  #openMember(): void {
    const files = this.#directory?.files;
    assert(files !== null && files !== undefined, "a directory that belongs to a node");
    this.#empty.stop();
    this.#options.config.markPartOfCluster();
    const { config, events } = this.#options;
    this.#forgetOptions = config.gather(() => {
      this.#member = this.#newMember(files);
    });
    this.#state = "up";
    this.keptFolders.changed();
    this.#member?.begin();
    events.changed();
  }

  #newMember(files: NodeFiles): ClusterMember {
    const { events } = this.#options;
    return new ClusterMember({
      ...this.#options,
      clock: this.clock,
      process: this.process === "" ? undefined : { name: this.process, startedMs: this.#startedMs },
      nonce: this.#nonce,
      files,
      checkpoint: (commitIndex) => this.#checkpoint(commitIndex),
      install: (path, size) => void this.#directory?.install(path, size),
      events: {
        ...events,
        changed: () => this.#memberChanged(),
        removed: () => this.#leave(),
        historyFault: (fault) => this.clock.endOfTurn(() => this.#stopForHistory(files, fault)),
        duplicateFound: (other) => {
          const { advertised, directory } = this.#options;
          const listed = this.#member?.memberOf(files.identity.nodeId) ?? files.identity.address;
          events.failed(
            copyError({ ...files.identity, directory, address: advertised(listed) }, runsAt(other)),
          );
        },
        failed: (error) => {
          if (isDamage(error)) this.#recordCorruption(error);
          events.failed(error);
        },
      },
    });
  }

  #checkpoint(commitIndex: LogIndex): void {
    this.#useDisk(() =>
      this.#directory?.checkpoint(commitIndex, (error) => {
        if (error !== null) this.#options.events.failed(error);
      }),
    );
  }

  #memberChanged(): void {
    const member = this.#member;
    if (member !== null)
      this.leaders.record(member.raft.currentTerm, member.raft.leaderId, this.#options.clock.wallMs());
    const own = member?.memberOf(member.id);
    if (hasFinalRole(own) && member?.raft.leaderId !== noNode) this.#empty.answerJoin();
    this.#options.events.changed();
  }

  /** As `MembershipPort.leave`; `remove` has the other members, if there are any, remove this node. */
  leave(remove: (done: Done) => void, done: Done): void {
    const member = this.#member;
    if (member === null || this.#isLeaving || this.#left !== null) return done(errors.leavingAlready);
    this.#left = done;
    if (member.members.length === 1) return this.#leave();
    remove((error) => {
      if (error === null || this.#isLeaving) return;
      this.#left = null;
      done(error);
    });
  }

  #leave(): void {
    if (this.#isLeaving) return;
    this.#isLeaving = true;
    const { clock, logger } = this.#options;
    const ifRemoved = this.#mayRejoinInProcess ? "it joins again if it had timed out" : "it exits";
    const next = this.#left === null ? ifRemoved : "it can join another cluster";
    logger.warning(`This node is no longer a member of its cluster: its files are archived, then ${next}`);
    const hasOthers = (this.#member?.members.length ?? 0) > 1;
    // Wait so that the reply to the removing command, and the commit index for the other members, are sent first.
    clock.after(hasOthers || this.#left === null ? leaveDelayMs : 0, () =>
      this.#archive(this.#isReset ? "by-command" : "no"),
    );
  }

  /** The other nodes of `processes` keep their host running, so its supervisor would not start this one again. */
  get #mayRejoinInProcess(): boolean {
    const raft = this.#member?.raft;
    const isByOperator = raft?.isRemoved === true && raft.membership.timedOutIds?.includes(raft.id) !== true;
    return this.#options.config.get("processes") > 1 && !isByOperator && !this.#isReset;
  }

  #archive(mayBootstrap: FormerMember["mayBootstrap"]): void {
    const { config, logger } = this.#options;
    const member = this.#member;
    const left = this.#left;
    if (member === null) return;
    const mayRejoin = this.#mayRejoinInProcess;
    const peers = left === null && !this.#isReset ? member.members.filter(({ id }) => id !== member.id) : [];
    const others = peers.map((peer) => member.transport.addressOf(peer.id) ?? peer);
    this.#stopMember();
    this.#useDisk(() => {
      this.#directory?.checkpoint(member.raft.commitIndex);
      const path = this.#directory?.archive({ others, join: joinTextOf(config), mayBootstrap });
      logger.notice(`Files of the former member are in ${path}`);
      if (left === null) return this.#removed(mayRejoin);
      this.#startOver();
      left(null);
    });
  }

  /** The files of a removed node have been put aside. */
  #removed(mayRejoin: boolean): void {
    if (!mayRejoin) return this.#options.events.left();
    this.#startOver();
    this.#empty.search("removal");
  }

  #stopMember(): void {
    this.#member?.stop();
    this.#member = null;
    this.#forgetOptions();
    // The old closure would keep the member, and all its data, in memory.
    this.#forgetOptions = () => undefined;
  }

  #startOver(): void {
    const { config, events } = this.#options;
    config.markPartOfCluster(false);
    config.follow(new Map());
    this.keptFolders.changed();
    this.#left = null;
    this.#empty.startOver();
    this.#state = "uninitialized";
    this.#isLeaving = false;
    this.#isReset = false;
    events.changed();
  }

  reset(): boolean {
    if (!this.#isLeaving) return this.#empty.reset();
    this.#isReset = true;
    const directory = this.#directory;
    // A removed node waits for redis-cli after it has archived its files.
    const former = directory?.files === null ? directory.formerMember : null;
    if (former !== null) this.#useDisk(() => directory?.recordFormerMember(afterReset(former)));
    return true;
  }

  // ── Replacing a corrupt node ───────────────────────────────────────────────────────────────────────────────────

  #startReplacement(directory: DataDirectory): void {
    this.#options.config.markPartOfCluster();
    this.#replacement = new Replacement({
      ...this.#options,
      directory,
      events: {
        useDisk: (work) => this.#useDisk(work),
        replaced: () => {
          this.#replacement = null;
          this.#openMember();
        },
        removed: () => {
          this.#replacement = null;
          this.#removed(this.#mayRejoinInProcess);
        },
      },
    });
    this.#state = this.lostWrites === null ? "replacing" : "diverged";
    this.#options.events.changed();
  }

  /** Records the fault, and opens the directory again as a start does. */
  #stopForHistory(files: NodeFiles, fault: HistoryFault): void {
    const { events } = this.#options;
    const directory = this.#directory;
    if (this.#member === null || directory?.files !== files || this.#isLeaving) return;
    const { membership } = this.#member.raft;
    this.#stopMember();
    this.#useDisk(() => {
      const error = recordHistoryFault({ ...this.#options, directory }, fault, membership);
      if (error !== null) throw error;
      this.#directory = null;
      directory.close();
      this.#state = "replacing";
      events.changed();
      this.start((failure) => failure === null || events.failed(failure));
    });
  }

  rejoin(done: Done): void {
    if (this.#state !== "diverged") return this.initGuard.rejoin(done);
    this.#useDisk(() => {
      this.#replacement?.approve();
      this.#state = "replacing";
      done(null);
    });
  }

  #recordCorruption(error: StorageError): void {
    const directory = this.#directory;
    const raft = this.#member?.raft;
    if (directory === null || raft === undefined) return;
    this.#useDisk(() => noteDamageAtWork({ ...this.#options, directory }, error, raft));
  }

  /** A disk error stops the node, because its bootstrap vote or its membership would be uncertain. */
  #useDisk(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof DiskError || error instanceof StorageError)) throw error;
      this.#options.events.failed(error);
    }
  }

  // ── Becoming a member ───────────────────────────────────────────────────────────────────────────────────────────

  init(clusterId: string | undefined): InitResult {
    return this.#empty.init(clusterId);
  }

  initShard(slots: readonly SlotRange[]): InitResult {
    return this.#empty.initShard(slots);
  }

  /** As `EmptyNode.prospect`. */
  get prospect(): Prospect | null {
    return this.#empty.prospect;
  }

  join(addresses: readonly Address[], replacedId: NodeId, done: Done): void {
    this.#empty.join(addresses, replacedId, done);
  }

  compareHistory(former: FormerHistory): HistoryVerdict {
    return this.#member === null ? "unchecked" : judgeHistory(this.#member, this.clusterId, former);
  }

  bootstrapFields(): readonly string[] {
    return bootstrapFields({ ...this.#empty.bootstrapState, address: formatAddress(this.address) });
  }

  reach(address: Address, nonce: string, done: Done): void {
    reachNode({ ...this.#options, nonce: this.#nonce }, address, nonce, done);
  }

  meet(address: string, nonce: string): readonly string[] {
    return this.#empty.meet(address, nonce);
  }

  promiseFounder(address: string, gaveWay: readonly string[]): boolean {
    return this.#empty.promiseFounder(address, gaveWay);
  }
}
