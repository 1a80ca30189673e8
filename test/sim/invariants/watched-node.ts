// One life of one member of a cluster, looked at after each of its steps and whenever something leaves it: its core, its
// log, its state machine, and what its disk holds for sure. A look costs little when nothing has changed, and else as much
// as has: each entry is looked at once when it is appended, committed, synced and applied.

import type { ClusterMember } from "../../../src/node/member/cluster-member.ts";
import {
  type LogIndex,
  type Membership,
  type NodeId,
  noNode,
  type Role,
  type Term,
} from "../../../src/raft/types.ts";
import { LogDamagedError } from "../../../src/storage/errors.ts";
import type { Log } from "../../../src/storage/log/log.ts";
import { recordProblem } from "../../../src/storage/log/record.ts";
import type { MemoryDisk } from "../../storage/memory-disk.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import type { VirtualProcess } from "../world/virtual-process.ts";
import type { ClusterRecord } from "./cluster-record.ts";
import { DurableHardState, type DurableState } from "./durable-hard-state.ts";
import { DurableLog } from "./durable-log.ts";
import { SnapshotWatch } from "./snapshot-watch.ts";
import { Violation } from "./violation.ts";
import { checkWitnessCount, WitnessWatch } from "./witness-watch.ts";

const nodeDirectory = "/data/node";

export class WatchedNode {
  readonly name: string;
  readonly id: NodeId;
  readonly isWitness: boolean;
  readonly member: ClusterMember;
  readonly cluster: ClusterRecord;
  readonly disk: MemoryDisk;
  readonly durableLog: DurableLog;
  readonly hardState: DurableHardState;
  /** What was durable when its process ended; null before. */
  hardStateAtEnd: DurableState | null = null;
  readonly #process: VirtualProcess;
  readonly #snapshots: SnapshotWatch;
  readonly #witness: WitnessWatch | null;
  /** Of the entries seen, and of what the first one follows. */
  readonly #checksums = new Map<LogIndex, number>();
  #firstIndex: LogIndex;
  #lastIndex: LogIndex;
  #lastTerm: Term = 0;
  #commitIndex: LogIndex = 0;
  #appliedIndex: LogIndex = 0;
  #stableIndex: LogIndex = 0;
  #currentTerm: Term = 0;
  #votedFor: NodeId = noNode;
  #role: Role | null = null;
  #membership: Membership | null = null;
  #membershipsSeen: LogIndex = 0;
  #isAlive = true;
  /** A reply can leave after its leader has stepped down, and with that given up the lease. */
  #lastLeaseEndMs = 0;
  /** Set once the disk was damaged: how far what is left of it proves that the log was on it. */
  #provenIndex: LogIndex | null = null;

  constructor(
    machine: VirtualMachine,
    process: VirtualProcess,
    member: ClusterMember,
    cluster: ClusterRecord,
  ) {
    this.name = machine.name;
    this.id = member.id;
    this.member = member;
    this.cluster = cluster;
    this.#process = process;
    this.disk = machine.disk;
    this.durableLog = new DurableLog(machine.disk, `${nodeDirectory}/log`);
    this.hardState = new DurableHardState(machine.disk, `${nodeDirectory}/hard-state`);
    this.isWitness = machine.isWitness;
    this.#witness = this.isWitness ? new WitnessWatch(this, process.config.get("witness-log-size")) : null;
    this.#snapshots = new SnapshotWatch(this);
    const { log } = member.replica;
    this.#firstIndex = log.firstIndex;
    this.#lastIndex = log.firstIndex - 1;
    this.#checksums.set(this.#lastIndex, log.crcAt(this.#lastIndex));
    this.#snapshots.look(member);
    this.#checkSurvived();
    cluster.nodes.set(this.id, this);
  }

  /** False with `log-fsync no`, which gives durability up. */
  get syncs(): boolean {
    return this.#process.config.get("log-fsync");
  }

  /** False with `quorum-reads no`, which gives up reading the newest value. */
  get confirmsReads(): boolean {
    return this.#process.config.get("quorum-reads") !== "no";
  }

  /** What the clock of its process shows. */
  get clockMs(): number {
    return this.#process.clock.monotonicMs();
  }

  /** Whether it may answer reads without asking anybody; false once its process is gone. */
  get hasLease(): boolean {
    return this.#isAlive && this.member.raft.leaseEndMs > Math.max(this.clockMs, 0);
  }

  /** Whether the lease that it has, or had when it last led, goes beyond `clockMs`. */
  hasHadLeaseAt(clockMs: number): boolean {
    // 0 means no lease. The clock of a process that is busy until after a change of its rate can read below 0 from outside.
    return Math.max(this.member.raft.leaseEndMs, this.#lastLeaseEndMs) > Math.max(clockMs, 0);
  }

  /** Whether another node may have answered what came to this one. */
  get isProxying(): boolean {
    return this.#process.config.get("follower-mode") !== "redirect";
  }

  get electionTimeoutMs(): number {
    return this.#process.config.get("election-timeout");
  }

  /** It led its term when it was looked at last, and does not any more, in the same term. */
  get hasLeftOffice(): boolean {
    const { role, currentTerm } = this.member.raft;
    return this.#role === "leader" && role !== "leader" && currentTerm === this.#currentTerm;
  }

  /** Index of the newest entry that is part of what its clients are told. */
  get appliedIndex(): LogIndex {
    const { appliedIndex, isWithinEntry } = this.member.replica.stateMachine;
    return isWithinEntry ? appliedIndex + 1 : appliedIndex;
  }

  /** The disk was damaged from outside, or a damaged one is left alone. */
  noteDamage(): void {
    this.hardState.noteDamage();
    this.#provenIndex = Math.max(this.hardState.securedIndex, this.durableLog.provenIndex());
  }

  /** The process is gone, and so is what was not on disk. */
  stopped(): void {
    this.#isAlive = false;
    this.hardStateAtEnd = this.hardState.stored;
    this.durableLog.checkAgain();
    if (this.#provenIndex !== null) this.noteDamage();
    // The interrupted step may have committed one configuration and written the next, which the restarted node has in its log.
    const { raft } = this.member;
    if (raft.role === "leader" && raft.membership !== this.#membership) this.cluster.invariants.check(raft);
  }

  /** Looks at the node at the end of a step. */
  lookAtStep(): void {
    const { raft, replica } = this.member;
    this.look();
    this.#lastLeaseEndMs = raft.role === "leader" ? raft.leaseEndMs : this.#lastLeaseEndMs;
    // Between steps somebody may damage it.
    this.hardState.read();
    if (raft.lastIndex === replica.log.lastIndex) return;
    throw new Violation(
      6,
      `${this.name} has a log up to entry ${replica.log.lastIndex}, and a core that was told of ${raft.lastIndex}`,
    );
  }

  /** Looks at all that has changed since the last time. */
  look(): void {
    const { raft, replica } = this.member;
    const { log } = replica;
    // In the middle of handling a Ready the core is ahead of the log.
    if (raft.lastIndex !== log.lastIndex) return;
    this.#snapshots.look(this.member);
    this.#witness?.look();
    const hasNewEntries =
      log.lastIndex !== this.#lastIndex ||
      log.firstIndex !== this.#firstIndex ||
      log.termAt(log.lastIndex) !== this.#lastTerm;
    const hasNewTerm = raft.currentTerm !== this.#currentTerm || raft.votedFor !== this.#votedFor;
    const hasCommitted = raft.commitIndex !== this.#commitIndex;
    const hasNewPart = raft.role !== this.#role || raft.membership !== this.#membership;
    const hasStored = raft.stableIndex !== this.#stableIndex;
    if (hasNewEntries) this.#lookAtLog(log);
    if (hasNewEntries || hasNewTerm || hasCommitted || hasNewPart || hasStored) this.#lookAtCore();
    // A leader may begin a change in the very step in which the one before it commits.
    if (hasNewEntries) this.#lookAtConfigurations(log);
    if (hasCommitted && raft.commitIndex > this.cluster.reference.machine.appliedIndex)
      this.cluster.reference.advance(log, raft.commitIndex);
    if (replica.stateMachine.appliedIndex !== this.#appliedIndex) this.#lookAtState();
  }

  // ── The log ─────────────────────────────────────────────────────────────────────────────────────────────────────

  #lookAtLog(log: Log): void {
    const lastIndex = this.#lastIndex;
    const startIndex = log.firstIndex - 1;
    let kept = Math.min(lastIndex, log.lastIndex);
    // One that was damaged since is no other one.
    const isOther = (index: LogIndex): boolean =>
      log.crcAt(index) !== this.#checksums.get(index) &&
      (index === startIndex || problemAt(log, index) === null);
    while (kept >= startIndex && isOther(kept)) kept--;
    if (kept < startIndex && log.firstIndex !== this.#firstIndex) this.#lookAtNewBeginning(log);
    else if (kept < lastIndex) this.#lookAtTruncation(kept);
    for (let index = Math.max(kept, startIndex) + 1; index <= log.lastIndex; index++)
      this.#lookAtEntry(log, index);
    if (kept >= startIndex && log.firstIndex > this.#firstIndex) this.#witness?.dropped(startIndex);
    this.#firstIndex = log.firstIndex;
    this.#lastIndex = log.lastIndex;
    this.#lastTerm = log.termAt(log.lastIndex);
  }

  /** The log does not go on from what it was: a snapshot has taken its place. */
  #lookAtNewBeginning(log: Log): void {
    const index = log.firstIndex - 1;
    if (index < this.#commitIndex) {
      throw new Violation(
        9,
        `${this.name} begins its log anew behind entry ${index}, having known ${this.#commitIndex} as committed`,
      );
    }
    this.#checksums.set(index, log.crcAt(index));
    this.durableLog.forget();
    this.#membershipsSeen = index;
  }

  #lookAtTruncation(index: LogIndex): void {
    if (index < this.#commitIndex && !this.cluster.damaged.has(this.id)) {
      throw new Violation(
        6,
        `${this.name} drops or overwrites what follows entry ${index}, having known ${this.#commitIndex} as committed`,
      );
    }
    this.durableLog.truncateAfter(index);
    this.#membershipsSeen = Math.min(this.#membershipsSeen, index);
  }

  #lookAtEntry(log: Log, index: LogIndex): void {
    const problem = problemAt(log, index);
    if (problem !== null)
      throw new Violation(12, `${this.name} has taken entry ${index} into its log, which is bad: ${problem}`);
    const term = log.termAt(index);
    // Recovery would take the hard state for an old copy.
    if (term !== this.#lastTerm && term > (this.hardState.stored?.currentTerm ?? Infinity))
      throw new Violation(2, `${this.name} has entry ${index} in its log before its disk has term ${term}`);
    const crc = log.crcAt(index);
    this.#checksums.set(index, crc);
    this.cluster.log.note(index, term, crc, this.name);
    this.#witness?.appended(index);
  }

  #lookAtConfigurations(log: Log): void {
    const records = log.memberships();
    const covered = this.member.snapshots.newest?.membership;
    let at = records.length;
    while (at > 0 && (records[at - 1]?.index ?? 0) > this.#membershipsSeen) at--;
    for (; at < records.length; at++) {
      const record = records[at];
      if (record === undefined) break;
      const isNext = covered !== undefined && covered.index < record.index;
      this.cluster.invariants.configured(records[at - 1] ?? (isNext ? covered : undefined), record);
      checkWitnessCount(record.membership.members, this.name);
      this.#membershipsSeen = record.index;
    }
  }

  /** What was on disk and committed in an earlier life is there in this one. */
  #checkSurvived(): void {
    const before = this.cluster.nodes.get(this.id);
    if (before === undefined) return;
    const { log } = this.member.replica;
    const { invariants } = this.cluster;
    const isDamaged = before.#provenIndex !== null;
    const owed = before.#provenIndex ?? before.durableLog.lastIndex;
    this.#provenIndex = before.#provenIndex;
    const { coveredIndex } = before.#snapshots;
    let index = Math.max(coveredIndex, Math.min(owed, invariants.committedIndex));
    // What was on its disk beyond that may have been for others to overwrite.
    while (index > coveredIndex && before.durableLog.termFoundAt(index) !== invariants.committedTermAt(index))
      index--;
    const isThere =
      index < log.firstIndex ||
      (index <= log.lastIndex && log.termAt(index) === invariants.committedTermAt(index));
    if (isThere) return;
    throw new Violation(
      isDamaged ? 12 : 5,
      `${this.name} starts as node ${this.id} with entries up to ${log.lastIndex}, although ${index} was committed and on its disk`,
    );
  }

  // ── The core ────────────────────────────────────────────────────────────────────────────────────────────────────

  #lookAtCore(): void {
    const { raft } = this.member;
    const { invariants } = this.cluster;
    this.#checkStable(raft.stableIndex);
    const isElected = raft.role === "leader" && invariants.leaderOf(raft.currentTerm) === undefined;
    invariants.check(raft);
    if (isElected) {
      this.cluster.checkElection(raft, this.name);
      this.cluster.checkLeases(raft.currentTerm);
    }
    this.#commitIndex = raft.commitIndex;
    this.#stableIndex = raft.stableIndex;
    this.#currentTerm = raft.currentTerm;
    this.#votedFor = raft.votedFor;
    this.#role = raft.role;
    this.#membership = raft.membership;
  }

  #checkStable(index: LogIndex): void {
    if (index === this.#stableIndex || !this.syncs || this.holds(index)) return;
    throw new Violation(
      7,
      `${this.name} counts its log as stored up to entry ${index}; its disk holds it up to ${this.durableLog.lastIndex}`,
    );
  }

  /** Whether this node's disk holds everything up to `index` for sure, in the log or in a snapshot. */
  holds(index: LogIndex): boolean {
    if (index <= this.#snapshots.coveredIndex || this.cluster.damaged.has(this.id)) return true;
    const found = this.durableLog.at(index);
    return found !== null && found.crc === this.#checksums.get(index);
  }

  /** The same of the entry of `term` at `index`, whatever the log holds now. */
  keeps(index: LogIndex, term: Term): boolean {
    const isInLog = (): boolean => this.durableLog.at(index)?.term === term;
    return index <= this.#snapshots.coveredIndex || isInLog() || index <= this.#snapshots.installingIndex;
  }

  // ── The state ───────────────────────────────────────────────────────────────────────────────────────────────────

  #lookAtState(): void {
    const { stateMachine } = this.member.replica;
    const { invariants, reference } = this.cluster;
    const { appliedIndex, isLoaded, isWithinEntry } = stateMachine;
    // It is being read from a snapshot, or an entry is applied in part.
    if (!isLoaded || isWithinEntry) return;
    const knownIndex = Math.min(this.member.raft.commitIndex, invariants.committedIndex);
    if (appliedIndex > knownIndex)
      throw new Violation(8, `${this.name} has applied entry ${appliedIndex}; committed is ${knownIndex}`);
    if (appliedIndex < this.#appliedIndex)
      throw new Violation(
        9,
        `${this.name} goes back from the state after entry ${this.#appliedIndex} to ${appliedIndex}`,
      );
    const { tier } = stateMachine.keyspace;
    if (this.#process.hasDamagedTier || (tier !== null && this.cluster.damaged.has(this.id))) return;
    // Otherwise the walk would write pages, and could meet a power cut outside the node's steps.
    if (tier !== null) tier.pages.limitBytes = Infinity;
    if (!this.isWitness) reference.compare(stateMachine, this.name);
    this.#appliedIndex = appliedIndex;
  }
}

/** What is wrong with the record at `index`, as it is read back; null when nothing is. */
function problemAt(log: Log, index: LogIndex): string | null {
  try {
    const [record] = log.records(index, index);
    if (record === undefined) return "missing";
    return recordProblem(record, new DataView(record.buffer, record.byteOffset, record.length), 0);
  } catch (error) {
    if (!(error instanceof LogDamagedError)) throw error;
    return error.message;
  }
}
