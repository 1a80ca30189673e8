// One replica at work: the loop that feeds the Raft core, and does what each `Ready` asks for in the order that safety
// needs. It ties together the core (who decides), the log (what is on disk), the state machine (what it means) and the
// transport (who hears of it), and knows nothing of sockets or clients.
//
// A turn, on the leader:  requests of all clients ──► batch ──► propose ──► Ready
//    Ready:  hard state to disk (hard-state-writer.ts) ──► entries to the log ──► messages out ──► sync in the background
//    sync done or acknowledgements in ──► commit ──► apply in order ──► replies
// While an entry is on its way (group-commit.ts), what arrives is collected: it forms the next one.

import { assert } from "../../base/assert.ts";
import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Unblocking } from "../../commands/waiting/unblock.ts";
import type { Config } from "../../config/config.ts";
import type { Raft } from "../../raft/raft.ts";
import type { AppendEntries, InstallSnapshot } from "../../raft/types.ts";
import { levelOf, type LogIndex, type Message, type Ready, type Term } from "../../raft/types.ts";
import { DiskError } from "../../storage/disk/disk.ts";
import { StorageError } from "../../storage/errors.ts";
import type { HardStateFile } from "../../storage/notes/hard-state.ts";
import type { Log } from "../../storage/log/log.ts";
import type { BlockedRequests } from "../requests/blocked-requests.ts";
import type { ApplyGuard } from "./apply-guard.ts";
import { Applier } from "./applier.ts";
import { EntryReceiver } from "./entry-receiver.ts";
import { CommandFailure } from "../../state-machine/command-failure.ts";
import { EntryRunner } from "./entry-runner.ts";
import { Fullness } from "./fullness.ts";
import { HardStateWriter } from "./hard-state-writer.ts";
import { GroupCommit } from "../requests/group-commit.ts";
import { Intake } from "../requests/intake.ts";
import { LeaderRoutine } from "./leader-routine.ts";
import type { LogRoom } from "./log-room.ts";
import { LogSync } from "./log-sync.ts";
import { LogTime } from "./log-time.ts";
import { PipelineLimit } from "../requests/pipeline-limit.ts";
import { ProposalQueue } from "../requests/proposal-queue.ts";
import { Proposer } from "./proposer.ts";
import { Reads } from "./reads.ts";
import type { ReplicaOptions, ReceivedSnapshot, ReplicaEvents } from "./replica-options.ts";
import { answerUnknown } from "../requests/refusals.ts";
import type { Request, Requester } from "../../engine/requests/request.ts";
import { RoundWatch } from "../requests/round-watch.ts";
import type { LoadedState } from "../../state-machine/state-loader.ts";
import type { StateMachine } from "../../state-machine/state-machine.ts";
import type { SyncStatistics } from "./sync-statistics.ts";
import { DeferredPops } from "./deferred-pops.ts";
import { endLeaderlessWaits } from "./leaderless-waits.ts";
import { isClockDue } from "./due-clock.ts";

/** Longest stretch of applying before other work gets its turn, but for one long command; the second while a leader waits for a sync. */
const applySliceMs = 10;
const awaitedApplySliceMs = 1;

export class Replica {
  readonly raft: Raft;
  readonly log: Log;
  readonly stateMachine: StateMachine;
  readonly guard: ApplyGuard;
  readonly reads: Reads;
  readonly pops: DeferredPops;
  readonly roundWatch: RoundWatch;
  readonly sync: LogSync;
  readonly syncs: SyncStatistics;
  readonly hardStateWriter: HardStateWriter;
  readonly groupCommit: GroupCommit;
  readonly time: LogTime;
  /** AppendEntries heard, and those of them with entries. */
  appendEntriesReceived = 0;
  appendEntriesWithEntriesReceived = 0;
  readonly #config: Config;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #hardState: HardStateFile;
  readonly #room: LogRoom;
  readonly #space: ReplicaOptions["space"];
  readonly #gate: ReplicaOptions["gate"];
  readonly #events: ReplicaEvents;

  readonly #intake = new Intake();
  readonly #proposer: Proposer;
  readonly #blocked: BlockedRequests;
  readonly #runner: EntryRunner;
  readonly #applier: Applier;
  readonly #receiver: EntryReceiver;
  readonly #routine: LeaderRoutine;
  #turnScheduled = false;
  /** The term that this node leads, 0 while it leads none. */
  #ledTerm: Term = 0;
  /** The one before, until it is certain that nothing of it can follow; else 0. */
  #lastLedTerm: Term = 0;
  readonly #fullness: Fullness;
  /** While the core decides about it. */
  #receivedSnapshot: ReceivedSnapshot | null = null;
  /** The latest entries from a new leader, until its term is durable here. */
  #deferred: { readonly message: AppendEntries; readonly records: Uint8Array } | null = null;
  /** Entries that wait for disk space. The leader would send them again only after a timeout. */
  #waiting: { readonly message: AppendEntries; readonly records: Uint8Array } | null = null;
  readonly pipelineLimit: PipelineLimit;
  #stopped = false;
  #applyTarget: LogIndex = 0;

  constructor(options: ReplicaOptions) {
    this.raft = options.raft;
    this.#routine = new LeaderRoutine(options.raft);
    this.log = options.log;
    this.stateMachine = options.stateMachine;
    this.guard = options.guard;
    this.#config = options.config;
    this.#clock = options.clock;
    this.time = new LogTime(options.clock, this);
    this.#logger = options.logger;
    this.#hardState = options.hardState;
    this.#room = options.room;
    this.#space = options.space;
    this.#gate = options.gate;
    this.#fullness = new Fullness(options);
    this.#blocked = options.blocked;
    this.#events = options.events;
    this.sync = new LogSync({
      ...options,
      fsync: this.#config.watch("log-fsync"),
      events: {
        stable: () => this.#handleReady(),
        stableLater: () => this.#synced(),
        failed: (error) => this.#fail(error),
      },
    });
    this.syncs = this.sync.statistics;
    const saved = (error: DiskError | null, tookMs: number): void => this.#hardStateSaved(error, tookMs);
    this.hardStateWriter = new HardStateWriter({ ...options, saved });
    this.groupCommit = new GroupCommit({ ...options, sync: this.sync, wake: () => this.#schedule() });
    this.roundWatch = new RoundWatch({ ...options, wake: () => this.#schedule() });
    const wake = (): void => this.#schedule();
    const fetched = (): void => {
      wake();
      this.#events.fetched?.();
    };
    const { roundWatch, time } = this;
    this.reads = new Reads({ ...options, intake: this.#intake, roundWatch, time, wake, fetched });
    const queues = { intake: this.#intake, proposals: new ProposalQueue(), reads: this.reads };
    this.pipelineLimit = new PipelineLimit(this.#intake, queues.proposals, () => this.pendingBytes);
    const parts = { ...queues, fullness: this.#fullness, time, wake };
    this.pops = new DeferredPops({ ...options, ...parts });
    this.#proposer = new Proposer({
      ...options,
      ...parts,
      groupCommit: this.groupCommit,
      reserve: (bodyBytes) => this.#ask((room) => room.admits(bodyBytes)) === true,
      handleReady: () => this.#handleReady(),
    });
    this.#runner = new EntryRunner({
      ...options,
      reads: this.reads,
      forget: (requester) => this.forget(requester),
      isLeading: () => this.#ledTerm !== 0,
    });
    const failed = (error: unknown): void => this.#fail(error);
    this.#applier = new Applier(this, {
      ...options,
      runner: this.#runner,
      proposer: this.#proposer,
      wake,
      halted: () => this.#events.halted?.(),
      failed,
    });
    this.#receiver = new EntryReceiver({ ...options, askRoom: (question) => this.#ask(question), failed });
  }

  /** Entries proposed here that have not been applied, with clients that wait for them. */
  get pendingProposals(): number {
    return this.#proposer.pendingCount;
  }

  /** This node leads, and so many writes wait for a majority that no more are taken until something commits. */
  get isThrottled(): boolean {
    return this.#ledTerm !== 0 && this.#proposer.isThrottled;
  }

  /** This node's log takes no commands for want of space on the disk. */
  get isDiskFull(): boolean {
    return this.#room.room !== "all";
  }

  /** This node leads, and its log or those of a majority are full. */
  get refusesWrites(): boolean {
    return this.#fullness.refusesWrites;
  }

  /** Bytes of the entries that are not applied yet. */
  get unappliedBytes(): number {
    const { firstIndex, lastIndex } = this.log;
    return this.log.sizeBytesAfter(
      Math.max(firstIndex - 1, Math.min(this.stateMachine.appliedIndex, lastIndex)),
    );
  }

  /** The same with the writes that are not proposed yet, and how many entries those will be. */
  get pendingBytes(): number {
    return this.unappliedBytes + this.#intake.sizeBytes;
  }

  get pendingBatches(): number {
    return this.#intake.batchCount;
  }

  /** A batch of `bytes` takes no more writes. */
  limitBatches(bytes: number): void {
    this.#intake.batchBytesLimit = bytes;
  }

  /** Takes up work: the only voter of a cluster leads at once, and a founder's first entries are on disk on return. */
  begin(): void {
    this.raft.tick(this.#clock.monotonicMs());
    this.#handleReady();
    if (this.raft.role !== "leader") return;
    this.sync.now();
    this.#apply();
  }

  /** Applies the rest of the entry at hand, if some is left: whoever compares states needs whole ones. */
  finishEntry(): void {
    if (!this.stateMachine.isWithinEntry) return;
    this.#applier.applyUpTo(this.stateMachine.appliedIndex + 1, Infinity);
    this.#schedule();
  }

  /** Stops for good: nothing is written, sent or answered any more. */
  stop(): void {
    this.#stopped = true;
    this.reads.queries.stop();
    this.sync.stop();
    this.hardStateWriter.stop();
  }

  /** Puts what is in the log now on disk soon, also with log-fsync off. */
  syncSoon(): void {
    // A turn may call this again, so one that has nothing to sync would never be the last.
    if (this.sync.want()) this.#schedule();
  }

  // ── Requests ────────────────────────────────────────────────────────────────────────────────────────────────────

  /**
   * Takes a write, on a leader that can serve. False when an older read of the same requester is still under way: the
   * write must not overtake it, so try again once that is answered. The same holds for its older writes under `pipelineLimit`.
   */
  submitWrite(request: Request): boolean {
    if (this.pipelineLimit.holds(request)) return false;
    const { refusesWrites } = this.#fullness;
    if (this.pops.take(request)) this.groupCommit.hasReturned(request.requester);
    else if (!(refusesWrites ? this.#fullness.refuse(request) : this.#intake.addWrite(request))) return false;
    else if (!refusesWrites) this.groupCommit.gathered(request.requester);
    this.#schedule();
    return true;
  }

  /** As `Intake.sequenceOf`. */
  sequenceOf(requester: Requester): ReturnType<Intake["sequenceOf"]> {
    return this.#intake.sequenceOf(requester);
  }

  /** Takes a read, on a leader that can serve. */
  submitRead(request: Request): void {
    this.pops.logOf(request.requester);
    this.#intake.addRead(request);
    this.#schedule();
  }

  // ── Input from peers, timers and the disk ───────────────────────────────────────────────────────────────────────

  /** A message from a peer; `records` are the entries' bytes, which may be changed and are not used after the return. */
  receive(message: Message, records: Uint8Array | null): void {
    if (this.#hasFailed()) return;
    if (message.kind === "AppendEntries") this.appendEntriesReceived++;
    if (message.kind !== "AppendEntries" || records === null) return this.#step(message, null);
    this.appendEntriesWithEntriesReceived++;
    if (message.term <= this.hardStateWriter.durableTerm) return this.#step(message, records);
    // A term has to be on disk before its entries. Until then the message counts as a heartbeat.
    this.#step({ ...message, lastEntryIndex: message.prevLogIndex }, null);
    if (message.term === this.raft.currentTerm)
      this.#deferred = { message, records: new Uint8Array(records) };
  }

  #hardStateSaved(error: DiskError | null, tookMs: number): void {
    if (error !== null) return this.#fail(error);
    if (this.#hasFailed()) return;
    this.sync.noteHardStateSync(tookMs);
    this.#noticeSavingVote();
    const deferred = this.#deferred;
    if (deferred !== null && deferred.message.term <= this.hardStateWriter.durableTerm) {
      this.#deferred = null;
      this.#step(deferred.message, deferred.records);
    }
    this.#events.changed();
  }

  #noticeSavingVote(): void {
    const { isSavingVote } = this.hardStateWriter;
    if (isSavingVote !== this.raft.isSavingVote)
      this.raft.setSavingVote(isSavingVote, this.#clock.monotonicMs());
  }

  #step(message: Message, records: Uint8Array | null): void {
    const hasEntries = message.kind === "AppendEntries" && records !== null;
    const complete = hasEntries ? this.#receiver.withEntries(message, records) : message;
    if (complete === null) return;
    if (hasEntries && this.#receiver.isWaiting) this.#keepWaiting(message, records);
    const refusal = this.raft.step(complete, this.#clock.monotonicMs());
    if (refusal !== null)
      this.#logger.verbose(`Ignored ${message.kind} from node ${message.from}: ${refusal}`);
    const isNews = this.raft.hasReady && !(message.kind === "AppendEntries" && this.#isUpToDate);
    this.#handleReady();
    if (isNews || this.#hasWaiting) this.#schedule();
  }

  #keepWaiting(message: AppendEntries, records: Uint8Array): void {
    this.#waiting = { message, records: new Uint8Array(records) };
    this.#gate.resumeSoon();
  }

  /** Offers the entries again that wait for disk space. */
  resume(): void {
    if (this.#hasFailed()) return;
    this.#schedule();
    const waiting = this.#waiting;
    if (waiting === null || this.#gate.awaitsSpace()) return;
    this.#waiting = null;
    if (waiting.message.term === this.raft.currentTerm) this.#step(waiting.message, waiting.records);
  }

  /** On a follower: all that it has heard of is stored and applied, and a heartbeat is done with its answer. */
  get #isUpToDate(): boolean {
    const { commitIndex, lastIndex, stableIndex } = this.raft;
    return this.#ledTerm === 0 && stableIndex === lastIndex && commitIndex === this.stateMachine.appliedIndex;
  }

  /** Whether anything waits here that a turn might take further, though the core has no news. */
  get #hasWaiting(): boolean {
    const intake = this.#intake;
    if (this.pops.isWaiting) return true;
    return !intake.isBatchEmpty || intake.hasReads || this.reads.isWaiting || this.#fullness.refusesWrites;
  }

  /** A snapshot has arrived, for which `message` stands; true if it took the place of log and state. */
  receiveSnapshot(message: InstallSnapshot, received: ReceivedSnapshot): boolean {
    if (this.#hasFailed()) return false;
    this.#receivedSnapshot = received;
    this.receive(message, null);
    const isInstalled = this.#receivedSnapshot === null;
    this.#receivedSnapshot = null;
    return isInstalled;
  }

  /** Ends a halt or a repair: continues from another state, after a committed entry of this log that is not before the applied one. */
  resumeFrom(state: Omit<LoadedState, "size">): void {
    if (state.head.point.index > this.stateMachine.appliedIndex) this.#proposer.giveUpAll();
    this.stateMachine.restore(state);
    this.raft.applied(state.head.point.index);
    this.#events.restored();
    this.#schedule();
  }

  /** Time has passed. */
  tick(): void {
    if (this.#hasFailed()) return;
    this.#ask((room) => {
      if (!this.#gate.refuses(room.wantedBytes)) room.retry(this.#ledTerm !== 0);
      room.keepReserve(this.raft.membership);
    });
    if (this.#stopped) return;
    const nowMs = this.#clock.monotonicMs();
    this.raft.tick(nowMs);
    this.#handleReady();
    this.guard.rest();
    this.#expireDueKeys();
    this.#proposer.giveUpStalled(nowMs, this.#ledTerm !== 0);
    endLeaderlessWaits(this, this.#blocked, this.#config, nowMs);
    this.#schedule();
  }

  /** Some input was given to the core directly: do what it asks for. */
  settle(): void {
    if (this.#stopped) return;
    this.#handleReady();
    this.#schedule();
  }

  #schedule(): void {
    if (this.#turnScheduled) return;
    this.#turnScheduled = true;
    this.#clock.endOfTurn(this.#endOfTurn);
  }

  readonly #endOfTurn = (): void => {
    this.#turnScheduled = false;
    this.#turn();
  };

  /** A leader's own sync mostly ends before that of a follower, and then nothing follows from it. */
  #synced(): void {
    const { log, raft, stateMachine } = this;
    const isAwaitingOthers =
      raft.commitIndex === stateMachine.appliedIndex && raft.commitIndex < log.lastIndex;
    const isIdle = !raft.hasReady && !this.#hasWaiting && log.durableIndex === log.lastIndex;
    if (this.#ledTerm === 0 || !isAwaitingOthers || !isIdle) this.#turn();
  }

  #turn(): void {
    if (this.#hasFailed()) return;
    // For the reason for which they were refused, which may be gone.
    this.#proposer.answerRefusedWrites();
    this.#fullness.update();
    this.reads.start(!this.#fullness.refusesWrites);
    const { lastIndex } = this.log;
    const { appliedIndex } = this.stateMachine;
    this.#proposer.flush();
    this.pops.start();
    this.#handleReady();
    this.#applier.prefetch();
    if (this.#stopped) return;
    this.sync.begin();
    this.#apply();
    // Reads that had to wait for those before them may start now.
    const hasPopped = this.pops.run();
    const hasAnswered = this.reads.answer(this.#fullness.error) || hasPopped;
    if (this.reads.isBehind || (hasAnswered && this.#intake.hasReads)) this.#schedule();
    // The turn in which a new entry commits does this.
    const hasOnlyProposed =
      this.log.lastIndex > lastIndex && !hasAnswered && this.raft.commitIndex === appliedIndex;
    if (!hasOnlyProposed) this.#events.repliesWritten();
    this.groupCommit.answered(this.stateMachine.appliedIndex);
    if (!this.#space.isTight) this.log.prepareAhead();
  }

  /** Once the earliest deadline has passed, moves the replicated clock, also when nobody writes. True if it shall move. */
  #expireDueKeys(): boolean {
    const isDue = !this.#fullness.refusesWrites && isClockDue(this);
    if (isDue) this.#intake.requestClock();
    return isDue;
  }

  // ── Ready ───────────────────────────────────────────────────────────────────────────────────────────────────────

  #handleReady(): void {
    const raft = this.raft;
    if (!raft.hasReady) return;
    while (raft.hasReady && !this.#stopped) {
      const ready = raft.ready();
      this.#routine.note(ready);
      this.#handleOne(ready);
      if (raft.room !== this.#room.room) raft.setRoom(this.#room.room, this.#clock.monotonicMs());
    }
    if (this.#routine.takeIsUnchanged(this.isThrottled)) return;
    this.#noticeSavingVote();
    this.#noticeRole();
    this.#events.changed();
  }

  #handleOne(ready: Ready): void {
    try {
      this.#hardState.requireLevel(levelOf(this.raft.membership));
      this.hardStateWriter.store(ready);
      if (ready.snapshot !== null) {
        // A leader that has to step down for the snapshot can tell only before what becomes of those who wait here.
        this.#noticeRole();
        this.#restore();
      }
      const first = ready.entries[0];
      if (first !== undefined) {
        if (first.index <= this.log.lastIndex) this.#events.truncating();
        this.log.append(ready.entries);
        this.#room.keepReserve(this.raft.membership);
      }
    } catch (error) {
      this.#fail(error);
      return;
    }
    this.reads.confirmed(ready.confirmedRound);
    const messages = ready.messages;
    try {
      // Entries leave as they read back from the log, which may find them damaged.
      for (let i = 0; i < messages.length; i++) this.hardStateWriter.send(messages[i] as Message);
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Puts the received snapshot in the place of everything. */
  #restore(): void {
    const received = this.#receivedSnapshot;
    assert(received !== null, "a snapshot that the core was told of");
    this.#receivedSnapshot = null;
    this.#events.truncating();
    received.install();
    this.stateMachine.restore(received.state);
    answerUnknown({ requests: this.#runner.abandon(), refusal: null });
    this.#proposer.giveUpAll();
    this.#events.restored();
    if (this.isDiskFull) this.#room.begin(this.raft.membership);
  }

  /** Whether this node has stopped, or has to: a sync in the background may have failed that nobody waits for. */
  #hasFailed(): boolean {
    if (!this.#stopped && this.log.failure !== null) this.#fail(this.log.failure);
    return this.#stopped;
  }

  #fail(error: unknown): void {
    if (!(error instanceof DiskError || error instanceof StorageError || error instanceof CommandFailure))
      throw error;
    this.stop();
    this.#events.failed(error);
  }

  /** Asks for room and tells the core what there is; null when the disk failed and this node stops. */
  #ask<Answer>(question: (room: LogRoom) => Answer): Answer | null {
    try {
      return question(this.#room);
    } catch (error) {
      this.#fail(error);
      return null;
    } finally {
      this.raft.setRoom(this.#room.room, this.#clock.monotonicMs());
    }
  }

  #noticeRole(): void {
    const ledTerm = this.raft.role === "leader" ? this.raft.currentTerm : 0;
    if (ledTerm === this.#ledTerm) return;
    const previousTerm = this.#ledTerm;
    const deposed = previousTerm !== 0;
    this.#ledTerm = ledTerm;
    if (!deposed) return;
    this.#lastLedTerm = previousTerm;
    // What was not proposed can be done again; what was has an outcome that only the log will tell.
    this.reads.takeBackAll();
    this.stateMachine.dropReads();
    this.pops.deposed();
    this.#proposer.deposed();
    this.#takeBackBlocked();
  }

  // ── Apply ───────────────────────────────────────────────────────────────────────────────────────────────────────

  /** The last turn has left committed entries unapplied: they take long, or wait for cold values. */
  get isApplyLate(): boolean {
    return this.stateMachine.appliedIndex < this.#applyTarget;
  }

  #apply(): void {
    const machine = this.stateMachine;
    const target = (this.#applyTarget = Math.min(this.raft.commitIndex, this.log.lastIndex));
    if (machine.appliedIndex >= target || !machine.isLoaded || this.#stopped) return;
    const isAwaited = this.#ledTerm === 0 && this.sync.isUnderWay;
    const startMs = this.#clock.monotonicMs();
    const endMs = this.#applier.applyUpTo(target, startMs + (isAwaited ? awaitedApplySliceMs : applySliceMs));
    if (endMs === null) return;
    this.guard.applied();
    this.#takeBackBlocked();
    this.raft.applied(machine.appliedIndex);
    this.#events.applied(machine.appliedIndex, endMs - startMs);
    this.#handleReady();
    // An entry frees a thousand keys: a million with one deadline must not wait for a tick each time.
    if (machine.keyspace.isBehind && this.#expireDueKeys()) this.#schedule();
  }

  // ── Requests that wait for keys ─────────────────────────────────────────────────────────────────────────────────

  /**
   * A leader that was replaced, and has applied all that it ever wrote, knows that nobody will be served any more who waits since
   * its term: they can ask elsewhere at once, also when this node never hears of the next leader.
   */
  #takeBackBlocked(): void {
    const { log, stateMachine } = this;
    if (this.#lastLedTerm === 0 || this.#ledTerm !== 0 || stateMachine.appliedIndex !== log.lastIndex) return;
    const isLast = stateMachine.appliedTerm === this.#lastLedTerm;
    this.#lastLedTerm = 0;
    if (isLast) this.#blocked.takeBackAll((waiterId) => stateMachine.argsOfWaiter(waiterId));
  }

  /** The requester has gone: what it waits for is to go to somebody else. */
  forget(requester: Requester): void {
    this.pops.forget(requester);
    if (this.#blocked.count > 0) this.unblock(requester, "drop", () => undefined);
  }

  /** Ends the waiting of a requester; see `BlockedRequests.unblock`. */
  unblock(requester: Requester, how: Unblocking, done: (hasWaited: boolean) => void): void {
    if (how !== "drop" && this.pops.afterLogging(requester, () => this.unblock(requester, how, done))) return;
    const endRead = (waiterId: number): boolean => this.stateMachine.endRead(waiterId, how);
    const submitWrite = (request: Request): boolean => this.submitWrite(request);
    this.#blocked.unblock(requester, how, { endRead, submitWrite }, done);
  }
}
