// The reads of a leader, from the turn in which they arrive to their answers (dissertation §6.4): which may start, in which
// round, and from which state they are answered.
//
// A read of a key whose TTL has passed waits for the entry that expires the key (intake.ts). While disks are full, no such entry can be
// written, and the read gets an error. Reads behind open writes then stay in the intake, so that they do not delay other clients' reads.
//
// Reads that a gateway confirms itself need no round. They have their own queue, and wait only for the commit index to be applied.

import { argumentsOf, givenIn } from "../../base/argument-views.ts";
import { assert } from "../../base/assert.ts";
import type { Clock } from "../../base/clock.ts";
import { hasHiddenKeys, keysOf } from "../../engine/keys-of.ts";
import type { UsedKeys } from "../../engine/shard-facts.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { lookAheadMax } from "../../keyspace/table/key-table.ts";
import type { Raft } from "../../raft/raft.ts";
import { type LogIndex, levelOf } from "../../raft/types.ts";
import { errors } from "../../resp/errors.ts";
import type { BlockedRequests } from "../requests/blocked-requests.ts";
import type { Intake } from "../requests/intake.ts";
import { ReadBatch, ReadQueue } from "../requests/read-queue.ts";
import type { RoundWatch } from "../requests/round-watch.ts";
import type { Request, Requester } from "../../engine/requests/request.ts";
import { prefetch } from "../../state-machine/key-prefetch.ts";
import type { LogTime } from "./log-time.ts";
import type { StateMachine } from "../../state-machine/state-machine.ts";
import { endAnswered, handBack } from "../../engine/requests/open-requests.ts";
import { isExpiryPaused } from "../../keyspace/expiry-pause.ts";
import { OpenQueries, type OpenQueriesOptions } from "./open-queries.ts";
import { ReadPrefetch, type ReadPrefetchOptions } from "./read-prefetch.ts";
import { ReadTimeouts } from "./read-timeouts.ts";
import { rulesAt } from "../../base/level-rules.ts";
import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";

/** The longest time for answering reads before other work gets its turn, unless a single read takes longer. */
const answerSliceMs = 10;
/** The same for reads that are answered as they come. */
const atOnceMsMax = 1;
/** The additional time for queries of indexes. A pipeline of them gets only one more answered in each turn. */
const queriesAtOnceMs = 3;

/** A waiter id that means: the read is a query that is still running, and `OpenQueries` sends its reply. */
export const openQueryId = -Infinity;

export interface ReadsOptions extends ReadProofOptions, OpenQueriesOptions, ReadPrefetchOptions {
  readonly raft: Raft;
  readonly clock: Clock;
  readonly time: LogTime;
  readonly intake: Intake;
  readonly stateMachine: StateMachine;
  readonly blocked: BlockedRequests;
  readonly roundWatch: RoundWatch;
  /** Asks for a turn, in which messages leave. */
  readonly wake: () => void;
}

interface ExecuteOptions {
  readonly stillError?: (() => string) | null;
  /** On the monotonic clock. */
  readonly untilMs?: number;
}

/** One for each replica. */
export class Reads {
  readonly #raft: Raft;
  readonly #clock: Clock;
  readonly #time: LogTime;
  readonly #intake: Intake;
  readonly #stateMachine: StateMachine;
  readonly #blocked: BlockedRequests;
  readonly queries: OpenQueries;
  readonly prefetch: ReadPrefetch;
  readonly proof: () => ReadProof;
  readonly #queue = new ReadQueue();
  readonly #withoutRound = new ReadQueue();
  /** An answer may let a client continue, whose next read must not be answered within it. */
  #isAnsweringAtOnce = false;
  readonly #readOptions = { nowMs: 0.5, noTouch: false, user: "" };
  readonly #roundWatch: RoundWatch;
  readonly #timeouts: ReadTimeouts;
  readonly #wake: () => void;
  /** How long reads may still be answered as they come, until the next turn. */
  #atOnceMs = atOnceMsMax;
  #confirmedRound = 0;
  #locksRevision = 0;
  /** The time slice ended before all answerable reads were answered. */
  isBehind = false;
  /** The oldest read cannot be answered until an entry has advanced the clock. */
  waitsForClock = false;
  /** Entries can be written, also those that move the clock. */
  #writable = true;

  constructor(options: ReadsOptions) {
    this.#raft = options.raft;
    this.#clock = options.clock;
    this.#time = options.time;
    this.#intake = options.intake;
    this.#stateMachine = options.stateMachine;
    this.#blocked = options.blocked;
    this.queries = new OpenQueries(options);
    this.prefetch = new ReadPrefetch(options);
    this.proof = readProofOf(options);
    this.#roundWatch = options.roundWatch;
    this.#timeouts = new ReadTimeouts({ ...options, reads: this });
    this.#wake = options.wake;
  }

  /** A majority has confirmed all rounds up to `round`, as far as this node led when they began. */
  confirmed(round: number): void {
    if (round > this.#confirmedRound) this.#confirmedRound = round;
  }

  /** Joins the round that confirms a read which arrives now; null if this node cannot serve. Its messages leave with the next `Ready`. */
  requestRound(): number | null {
    const round = this.#raft.canServe
      ? requestRead(this.#raft, this.proof(), this.#clock.monotonicMs())
      : null;
    if (round !== null && !this.isConfirmed(round)) this.#roundWatch.begin();
    return round;
  }

  isConfirmed(round: number): boolean {
    return round <= this.#confirmedRound;
  }

  /** Reads have started that are not answered yet. */
  get isWaiting(): boolean {
    return !this.#queue.isEmpty || !this.#withoutRound.isEmpty || this.#timeouts.isWaiting;
  }

  /**
   * Answers a read immediately if it needs no confirmation by other nodes, no entry and no expiry, and its requester has nothing else under
   * way. That cuts the latency of a single client by a tenth. False if the read has to be submitted.
   */
  answerAtOnce(read: Request): boolean {
    const { appliedIndex, isLoaded, nextDeadlineMs } = this.#stateMachine;
    if (this.#isAnsweringAtOnce) return false;
    const extraMs = read.command.queriedIndex === undefined ? 0 : queriesAtOnceMs;
    if (
      this.#atOnceMs + extraMs <= 0 ||
      !this.#writable ||
      !isLoaded ||
      appliedIndex < this.#raft.commitIndex
    )
      return false;
    // The only voter always has a lease, whatever `quorum-reads` says.
    const proof = this.#raft.leaseEndMs === Infinity ? "lease" : this.proof();
    if (proof === "majority" || !this.prefetch.isReady(read)) return false;
    const startMs = this.#clock.monotonicMs();
    const isLeading = requestRead(this.#raft, proof, startMs) === 0;
    // The core may have asked for the next lease.
    if (this.#raft.hasReady) this.#wake();
    const nowMs = this.#clock.wallMs();
    if (!isLeading || nextDeadlineMs <= nowMs) return false;
    read.requester.open.put(read, "reads");
    this.#isAnsweringAtOnce = true;
    this.#atOnceMs -= this.#answerOne(read, this.run(read, nowMs), startMs) - startMs;
    this.#isAnsweringAtOnce = false;
    if (this.#atOnceMs <= 0) this.#wake();
    return true;
  }

  /** Starts the reads of this turn. `writable`: entries can be written, also those that move the clock. */
  start(writable: boolean): void {
    this.#writable = writable;
    this.#atOnceMs = atOnceMsMax;
    this.#timeouts.start();
    if (!this.#intake.hasReads) return;
    const arrivedMs = this.#clock.wallMs();
    const unready = this.prefetch.unready(this.#intake.reads);
    if (unready.size > 0) this.#intake.filterReads((read) => !unready.has(read));
    const ready = writable ? this.#withoutDue(arrivedMs) : this.#intake.takeReadsWithoutWrites();
    if (unready.size > 0) this.#intake.putBackReads(unready);
    const time = { arrivedMs, clockStands: !writable };
    const reads = this.#raft.canServe ? this.#startWithoutRound(ready, time) : ready;
    if (reads.length === 0) return;
    // The clock is read after the reads have arrived: a lease may have ended while this process was stalled.
    const round = requestRead(this.#raft, this.proof(), this.#clock.monotonicMs());
    if (round === null || !this.#raft.canServe)
      for (const read of unready.size === 0 ? reads : [...reads, ...this.#intake.takeReads()]) handBack(read);
    else this.#queue.push(new ReadBatch(round, this.#indexFor(reads), reads, time));
    if (round !== null && round > this.#confirmedRound) this.#roundWatch.begin();
  }

  /** Starts the reads that their gateways confirm, and returns the others. */
  #startWithoutRound(
    reads: readonly Request[],
    time: Pick<ReadBatch, "arrivedMs" | "clockStands">,
  ): readonly Request[] {
    if (!reads.some(needsNoRound)) return reads;
    const own = reads.filter(needsNoRound);
    assert(own.every(followsNoWrite), "a read without a round to wait for no open write");
    this.#withoutRound.push(new ReadBatch(0, this.#raft.commitIndex, own, time));
    return own.length === reads.length ? [] : reads.filter((read) => !needsNoRound(read));
  }

  /** All reads of this turn but those of keys whose deadline has passed: they wait for the entry that expires them. */
  #withoutDue(nowMs: number): readonly Request[] {
    if (!this.#anyDue(nowMs)) return this.#intake.takeReads();
    return this.#intake.moveDueReads((read) => this.#readsExpiredKey(read, nowMs));
  }

  /** What must be applied before the reads: all that is committed, and what their requesters wrote before. */
  #indexFor(reads: readonly Request[]): LogIndex {
    for (let i = 0; i < reads.length; i++) {
      if (reads[i]!.requester.open.hasBatched) return this.#raft.lastIndex;
    }
    return this.#raft.commitIndex;
  }

  #anyDue(nowMs: number): boolean {
    return this.#stateMachine.keyspace.nextDeadlineMs <= nowMs;
  }

  #readsExpiredKey(read: Request, nowMs: number): boolean {
    const { keyspace } = this.#stateMachine;
    const { command, dbIndex } = read;
    if (command.usedKeys !== undefined) return hasExpiredKey(keyspace, command.usedKeys(read.args), nowMs);
    const args = givenIn(read);
    const keys = keysOf(command, args);
    // A command without keys (DBSIZE, SCAN, …) sees them all, and SORT_RO may see any.
    if (keys.length === 0 || hasHiddenKeys(command)) return true;
    for (let at = 0; at < keys.length; at++)
      if (keyspace.isExpiredAt(dbIndex, argumentsOf(args)[keys[at]!]!, nowMs)) return true;
    return false;
  }

  /**
   * Answers the reads that are confirmed and applied. Reads of keys that are due but cannot be expired get `stillError`. True if any was
   * answered.
   */
  answer(stillError: () => string): boolean {
    this.isBehind = false;
    this.waitsForClock = false;
    this.#takeBackLocked();
    const hasAnswered = this.#answerFrom(this.#withoutRound, stillError);
    const hasAnsweredRound = this.#answerFrom(this.#queue, stillError);
    return this.#timeouts.answer() || hasAnswered || hasAnsweredRound;
  }

  #answerFrom(queue: ReadQueue, stillError: () => string): boolean {
    if (queue.isEmpty) return false;
    let answered = false;
    const untilMs = this.#clock.monotonicMs() + answerSliceMs;
    const nowMs = this.#clock.wallMs();
    const applied = this.#stateMachine.appliedIndex;
    for (;;) {
      const batch = queue.takeAnswerable(this.#confirmedRound, applied);
      if (batch === null) return answered;
      const clockStands = batch.clockStands || !this.#writable;
      if (!clockStands && this.#cameAfterDeadline(batch)) {
        queue.putBack(batch);
        this.waitsForClock = true;
        return answered;
      }
      answered = true;
      const { requests, round, index } = batch;
      const stillErrorNow = clockStands && this.#anyDue(nowMs) ? stillError : null;
      const rest = this.execute(requests, nowMs, { stillError: stillErrorNow, untilMs });
      if (rest.length === 0) continue;
      queue.putBack(new ReadBatch(round, index, rest, batch));
      const { requester } = rest[0]!;
      if (requester.isOutputFull === true) this.#takeBackReadsOf(new Set([requester]));
      this.isBehind = true;
      return true;
    }
  }

  /** Reads whose keys have been locked since they were admitted go back with all others of their requesters, to wait for the lock. */
  #takeBackLocked(): void {
    const transactions = this.#stateMachine.keyspace.shard?.transactions;
    if (transactions === undefined || transactions.revision === this.#locksRevision) return;
    this.#locksRevision = transactions.revision;
    const reads = this.#openReads;
    const locked = new Set(
      reads.filter((read) => this.#stateMachine.isLocked(read)).map(({ requester }) => requester),
    );
    if (locked.size > 0) this.#takeBackReadsOf(locked);
  }

  /** Each requester's are in their order. */
  get #openReads(): readonly Request[] {
    return [...this.#withoutRound.requests, ...this.#queue.requests, ...this.#intake.reads];
  }

  #takeBackReadsOf(requesters: ReadonlySet<Requester>): void {
    const reads = this.#openReads;
    const isKept = ({ requester }: Request): boolean => !requesters.has(requester);
    this.#queue.filter(isKept);
    this.#withoutRound.filter(isKept);
    this.#intake.filterReads(isKept);
    reads.filter((read) => !isKept(read)).forEach(handBack);
  }

  /**
   * Answers the reads from the applied state, on a leader or a follower. Returns those that are left at `untilMs`, or from the first whose
   * requester has too many unsent replies: the caller hands that requester's reads back. The requesters count the reads as pending.
   * A key that is due at `nowMs` but not expired yet is returned as it is, unless `stillError` is given.
   */
  execute(
    reads: readonly Request[],
    nowMs: number,
    { stillError = null, untilMs = Infinity }: ExecuteOptions = {},
  ): readonly Request[] {
    let startMs = this.#clock.monotonicMs();
    for (let at = 0; at < reads.length; at++) {
      if (at % lookAheadMax === 0) prefetch(this.#stateMachine.keyspace, reads, at);
      const read = reads[at]!;
      if (read.requester.isOutputFull === true && !read.requester.isClosed) return reads.slice(at);
      const isRefused = stillError !== null && this.#readsExpiredKey(read, nowMs);
      if (isRefused) read.requester.reply.error(stillError());
      startMs = this.#answerOne(read, isRefused ? 0 : this.run(read, nowMs), startMs);
      if (startMs >= untilMs) return reads.slice(at + 1);
    }
    return [];
  }

  /** `read` has begun at `startMs`, and has just run with the result `waiterId`. Returns the time. */
  #answerOne(read: Request, waiterId: number, startMs: number): number {
    const { requester } = read;
    const endMs = this.#clock.monotonicMs();
    read.tookMs = endMs - startMs;
    if (waiterId === 0) endAnswered(read);
    else if (waiterId !== openQueryId) {
      this.#blocked.add(waiterId, read);
      if (requester.isClosed) this.#stateMachine.endRead(waiterId, "drop");
    }
    return endMs;
  }

  /** The requesters that read a key which is due at `nowMs` but not expired yet. */
  whoReadsDueKeys(requests: readonly Request[], nowMs: number): ReadonlySet<Requester> {
    const due = new Set<Requester>();
    if (!this.#anyDue(nowMs)) return due;
    for (const read of requests) if (this.#readsExpiredKey(read, nowMs)) due.add(read.requester);
    return due;
  }

  /**
   * Whether a read arrived after the expiry time of its key, which the replicated clock has not reached yet. A write that was in flight when
   * the read arrived may have set that time. The reads then wait for the clock, which advances by the next tick.
   */
  #cameAfterDeadline({ arrivedMs, requests }: ReadBatch): boolean {
    if (!this.#anyDue(arrivedMs)) return false;
    const { keyspace } = this.#stateMachine;
    const isStopped = isExpiryPaused(keyspace, keyspace.clockMs) || keyspace.isExpiryBlocked;
    if (keyspace.clockMs >= Math.floor(arrivedMs) && isStopped) return false;
    return requests.some((request) => this.#readsExpiredKey(request, arrivedMs));
  }

  /** Executes a read here and now; `nowMs` is the wall clock. Returns its number as a waiter when its answer is yet to come, else 0. */
  run(request: Request, nowMs: number): number {
    if (request.command.queriedIndex !== undefined)
      return this.queries.begin(request, nowMs) ? 0 : openQueryId;
    const { reply, noTouch, userId } = request.requester;
    const options = this.#readOptions;
    // The log's time ends a wait, and may be ahead of both the wall clock and the last entry.
    options.nowMs = request.command.waits?.(request.args) === true ? this.#time.nowMs() : nowMs;
    options.noTouch = noTouch;
    options.user = userId;
    const { keyspace } = this.#stateMachine;
    const { revision } = keyspace;
    const waiterId = this.#stateMachine.read(request, reply, options);
    assert(keyspace.revision === revision, "a command that is not logged to change nothing");
    return waiterId;
  }

  /** This node no longer leads: all reads are handed back to their requesters, and rounds start over. */
  takeBackAll(): void {
    this.#confirmedRound = 0;
    this.#timeouts.deposed();
    for (const batch of [...this.#withoutRound.takeAll(), ...this.#queue.takeAll()])
      batch.requests.forEach(handBack);
    this.#intake.takeReads().forEach(handBack);
  }

  /** Gives up the reads that wait for more than `index` to be applied, and those before them. */
  giveUpBeyond(index: LogIndex): void {
    for (const { requests } of this.#queue.takeBeyond(index)) {
      for (const request of requests) {
        request.requester.reply.error(errors.timeoutNoQuorum);
        endAnswered(request);
      }
    }
  }
}

function needsNoRound({ requester }: Request): boolean {
  return requester.confirmsReads === true;
}

function followsNoWrite({ requester }: Request): boolean {
  return !requester.open.hasBatched;
}

function hasExpiredKey(keyspace: Keyspace, { keys }: UsedKeys, nowMs: number): boolean {
  return keys.some(({ dbIndex, key }) => keyspace.isExpiredAt(dbIndex, key, nowMs));
}

// How a leader proves that it still leads when it answers reads: by the option `quorum-reads`, as far as the cluster and the machine allow
// that.

/** A confirmation by a majority; the lease grants of a majority; or no proof. */
export type ReadProof = "majority" | "lease" | "none";

export interface ReadProofOptions {
  readonly config: Config;
  readonly raft: Pick<Raft, "membership">;
  readonly clock: Pick<Clock, "mayStandStill">;
  readonly logger: Logger;
}

/**
 * The proof in effect. `lease` falls back to a majority until all members support leases, and where the monotonic clock can stop while time
 * passes.
 */
export function readProofOf({ config, raft, clock, logger }: ReadProofOptions): () => ReadProof {
  const wanted = config.watch("quorum-reads");
  let isTold = false;
  return () => {
    const word = wanted();
    if (word === "no") return "none";
    if (word === "yes" || !rulesAt(levelOf(raft.membership)).grantsLeases) return "majority";
    if (clock.mayStandStill !== true) return "lease";
    if (!isTold)
      logger.warning(
        "Using quorum reads despite quorum-reads lease: this machine's clock does not advance while its host suspends it",
      );
    isTold = true;
    return "majority";
  };
}

/** Joins a read round of the core, or none: see `Raft.requestRead`. */
function requestRead(raft: Raft, proof: ReadProof, nowMs: number): number | null {
  if (proof === "lease") return raft.requestLeasedRead(nowMs);
  return proof === "majority" ? raft.requestRead(nowMs) : raft.requestTrustedRead(nowMs);
}
