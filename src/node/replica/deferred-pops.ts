// Keeps the pops of idle workers out of a leader's log. A write that finds nothing to take (`DataCommand.findsNothing`) is deferred, and runs
// as a read instead. Until it is answered it has had no effect, so it can still be logged at any time:
//
//   submitted ──► confirmed, and earlier writes applied ──► runs as a read ──► answered
//       │                     │                                   └──────────► blocked on this node alone, like XREAD (read-timeouts.ts)
//       └─────────────────────┴───────────────────────────────────────┴──────► logged
//
// In any doubt, such as before a write that may use the key of a pop, all pops are logged in the order of their arrival. So the log has every
// blocked client before the write that serves it. docs/internals/safety.md has the argument.

import { assert } from "../../base/assert.ts";
import { argumentsOf, givenIn } from "../../base/argument-views.ts";
import type { Clock } from "../../base/clock.ts";
import { orCorrupt } from "../../base/corrupt-value.ts";
import { unblockCommand } from "../../commands/waiting/unblock.ts";
import { keysOf } from "../../engine/keys-of.ts";
import { needsMemory } from "../../engine/limits/memory-guard.ts";
import { timeoutMsOf } from "../../engine/requests/call-timeout.ts";
import { ownWrite } from "../../engine/requests/own-call.ts";
import { endAnswered, handBack } from "../../engine/requests/open-requests.ts";
import type { PassedFrom, Request, Requester } from "../../engine/requests/request.ts";
import { allKeysOf } from "../../engine/slots/confined-calls.ts";
import type { CommandTable } from "../../engine/table.ts";
import { isOutOfMemory } from "../../keyspace/memory-limit.ts";
import { argsForTheRest } from "../../keyspace/waiters.ts";
import type { Raft } from "../../raft/raft.ts";
import type { LogIndex } from "../../raft/types.ts";
import type { BlockedRequests } from "../requests/blocked-requests.ts";
import type { Intake } from "../requests/intake.ts";
import type { Fullness } from "./fullness.ts";
import type { LogTime } from "./log-time.ts";
import type { Reads } from "./reads.ts";
import type { ProposalQueue } from "../requests/proposal-queue.ts";
import { UncommittedPops } from "./uncommitted-pops.ts";
import { SeenTimeWriter } from "./seen-time-writer.ts";
import type { StateMachine } from "../../state-machine/state-machine.ts";

export interface DeferredPopsOptions {
  readonly blocked: BlockedRequests;
  readonly clock: Clock;
  readonly commands: CommandTable;
  readonly fullness: Pick<Fullness, "refusesWrites">;
  readonly intake: Intake;
  readonly proposals: ProposalQueue;
  readonly raft: Pick<Raft, "lastIndex">;
  readonly reads: Reads;
  readonly stateMachine: StateMachine;
  readonly time: LogTime;
  /** Asks for a turn. */
  readonly wake: () => void;
}

/** One write that is not in the log, until it is answered, logged or handed back. */
interface DeferredPop {
  readonly request: Request;
  /** All that it names, including the destination of a move. */
  readonly keys: readonly string[];
  /** It runs once this entry is applied and this round of heartbeats is confirmed; null until they are known. */
  index: LogIndex | null;
  round: number | null;
  /** Its number as a blocked read; 0 until it has run. */
  waiterId: number;
}

/** So many writes may pass the pops. A busy log gains little from deferring, and each write has to look up its keys. */
const passingWritesMax = 256;
/** Beyond so many names of keys, no write may pass. */
const keysMax = 10_000;
/**
 * A forwarded pop with a longer timeout is logged with the next write of any key. If the leader is lost, the sender must learn that the pop
 * was not executed, and a replica cannot tell that of the time before its snapshot (forwarding/kept-replies.ts).
 */
const forwardedTimeoutMsMax = 10_000;

const noOperation: readonly string[] = [unblockCommand.name, "0", "drop"];

/** One for each replica. A write costs O(its keys) while a pop or a seen-time is deferred, and otherwise nothing. */
export class DeferredPops {
  readonly uncommitted: UncommittedPops;
  readonly #options: DeferredPopsOptions;
  /** In the order of arrival. A requester has one at most. */
  readonly #pops = new Map<Requester, DeferredPop>();
  /** Those that have not run yet. */
  readonly #new = new Set<DeferredPop>();
  /** The keys that pops have named, in any database, since there last were no pops. */
  readonly #keys = new Set<string>();
  /** How many more writes of other keys may pass. */
  #passesLeft = passingWritesMax;
  readonly #seenTimes: SeenTimeWriter;
  /** The requesters that were told that they are blocked before their pop was logged. */
  readonly #blockedEarly = new WeakSet<Requester>();
  /** See `logAsReturned`. */
  #returned: PassedFrom[] = [];

  constructor(options: DeferredPopsOptions) {
    this.#options = options;
    this.uncommitted = new UncommittedPops(options);
    this.#seenTimes = new SeenTimeWriter(options);
    options.blocked.readEnded = (requester) => this.#remove(requester);
  }

  /** A turn may take some pop further. */
  get isWaiting(): boolean {
    return this.#new.size > 0;
  }

  /** Takes a write if it can be deferred. Otherwise logs what must precede it, and returns false. */
  take(request: Request): boolean {
    this.logOf(request.requester);
    request.isDeferred = request.command.findsNothing !== undefined && this.#mayDefer(request);
    if (request.isDeferred) this.#defer(request);
    else if (this.#pops.size > 0 || this.#seenTimes.isDeferred) this.#logBefore(request);
    return request.isDeferred;
  }

  /** Logs the requester's pop, if it has one, so that its next request can follow. */
  logOf(requester: Requester): void {
    if (this.#pops.size > 0 && this.#pops.has(requester)) this.#logAll();
  }

  /** The requester has gone. A pop that has not run yet goes the way of any write. */
  forget(requester: Requester): void {
    if (this.#pops.get(requester)?.waiterId === 0) this.#logAll();
  }

  /** If the requester's blocked pop is on its way into the log: calls `then` once it has been applied, and returns true. */
  afterLogging(requester: Requester, then: () => void): boolean {
    const { blocked, intake, wake } = this.#options;
    if (!requester.open.hasBatched || blocked.waiterIdOf(requester) !== 0) return false;
    if (!this.#blockedEarly.delete(requester)) return false;
    intake.addWrite(ownWrite(unblockCommand, noOperation, then));
    wake();
    return true;
  }

  /** A follower's link is lost, perhaps with the end of a pop that was never logged. It learns from the log that it can send the pop again. */
  logAsReturned(origin: PassedFrom): void {
    this.#returned.push(origin);
    this.#options.wake();
  }

  /** To be called in each turn, right after writes were proposed. */
  start(): void {
    const { fullness, intake, raft, reads } = this.#options;
    if (this.#new.size > 0) {
      for (const pop of this.#new) {
        if (intake.isBatchEmpty) pop.index ??= raft.lastIndex;
        pop.round ??= reads.requestRound();
        // The writes before it may never be applied, and it gets their error.
        if (pop.round === null || fullness.refusesWrites) this.#logAll();
      }
    }
    if (this.#returned.length > 0 && intake.isBatchEmpty) this.#logReturned();
    this.#seenTimes.tick();
  }

  /** Runs the pops whose turn has come. To be called between commands. True if any has run. */
  run(): boolean {
    if (this.#new.size === 0) return false;
    const { reads, stateMachine } = this.#options;
    let hasRun = false;
    for (const pop of this.#new) {
      if ((pop.index ?? Infinity) > stateMachine.appliedIndex) break;
      if (!reads.isConfirmed(pop.round ?? Infinity)) continue;
      if (this.#mayRunAsRead(pop)) this.#runAsRead(pop);
      else this.#logAll();
      hasRun = true;
    }
    return hasRun;
  }

  /** This node no longer leads, and has dropped its blocked reads: hands back the remaining pops. */
  deposed(): void {
    this.#returned = [];
    this.#options.stateMachine.keyspace.seenTimes.clear();
    for (const { request } of [...this.#new]) {
      this.#remove(request.requester);
      handBack(request);
    }
  }

  // ── Deferring ───────────────────────────────────────────────────────────────────────────────────────────────────

  /** Only a guess, because earlier writes may be unapplied, and a command may be running. */
  #mayDefer(request: Request): boolean {
    const { fullness, stateMachine } = this.#options;
    const { requester, returnable } = request;
    if (requester.open.count > 0 || returnable !== "no" || requester.needsLoggedPops === true) return false;
    return stateMachine.keyspace.rules.defersPops && !fullness.refusesWrites && this.#findsNothing(request);
  }

  #findsNothing(request: Request): boolean {
    const { keyspace } = this.#options.stateMachine;
    return request.command.findsNothing!(keyspace, request.dbIndex, argumentsOf(givenIn(request)));
  }

  #defer(request: Request): void {
    request.keepOnlyStrings();
    const { args, command, origin, requester } = request;
    const keys = keysOf(command, args).map((at) => args[at]!);
    const pop: DeferredPop = { request, keys, index: null, round: null, waiterId: 0 };
    requester.open.put(request, "reads");
    this.#pops.set(requester, pop);
    this.#new.add(pop);
    const isLong = origin !== null && (timeoutMsOf(request) ?? 0) > forwardedTimeoutMsMax;
    // Another write could exceed `maxmemory`, and the blocked pop would then be refused when it is logged.
    if (isLong || needsMemory(request) || this.#keys.size > keysMax) this.#passesLeft = 0;
    else for (const key of keys) this.#keys.add(key);
  }

  /** False also where a logged command may be refused, or a write could serve it without naming its keys. */
  #mayRunAsRead({ keys, request }: DeferredPop): boolean {
    const { blocked, clock, stateMachine } = this.#options;
    const { isLoaded, keyspace } = stateMachine;
    if (!isLoaded || keyspace.following !== null || keyspace.hasLostKeys) return false;
    if ((keyspace.shard?.outgoingMigrations.size ?? 0) > 0 || stateMachine.isLocked(request)) return false;
    if (needsMemory(request) && isOutOfMemory(keyspace, keyspace.limits)) return false;
    const nowMs = clock.wallMs();
    if (keys.some((key) => keyspace.isExpiredAt(request.dbIndex, key, nowMs))) return false;
    const sources = request.command.movedEnds === undefined ? keys : keys.slice(0, 1);
    if (sources.some((key) => blocked.isDestination(key))) return false;
    return orCorrupt(() => this.#findsNothing(request)) === true;
  }

  #runAsRead(pop: DeferredPop): void {
    const { blocked, clock, reads, stateMachine } = this.#options;
    const { request } = pop;
    const { requester } = request;
    this.#new.delete(pop);
    const startMs = clock.monotonicMs();
    pop.waiterId = reads.run(request, clock.wallMs());
    request.tookMs = clock.monotonicMs() - startMs;
    if (pop.waiterId === 0) {
      this.#remove(requester);
      return endAnswered(request);
    }
    blocked.add(pop.waiterId, request);
    if (requester.isClosed) stateMachine.endRead(pop.waiterId, "drop");
  }

  #remove(requester: Requester): void {
    this.#new.delete(this.#pops.get(requester)!);
    if (!this.#pops.delete(requester) || this.#pops.size > 0) return;
    this.#keys.clear();
    this.#passesLeft = passingWritesMax;
  }

  // ── Logging ─────────────────────────────────────────────────────────────────────────────────────────────────────

  #logBefore(write: Request): void {
    const { commands, fullness } = this.#options;
    // It is about to be refused.
    if (fullness.refusesWrites) return;
    const keys = this.#passesLeft-- > 0 ? allKeysOf(commands, write) : null;
    this.#seenTimes.log(keys);
    if (keys === null || keys.some((key) => this.#keys.has(key))) this.#logAll();
  }

  #logAll(): void {
    const { blocked, intake, stateMachine, time, wake } = this.#options;
    const { waiters } = stateMachine.keyspace;
    for (const { request, waiterId } of this.#pops.values()) {
      const waiter = waiters.get(waiterId);
      assert(
        request.isDeferred && request.requester.open.count === 1,
        "a deferred pop to be its requester's only request",
      );
      this.#remove(request.requester);
      if (waiter !== undefined) {
        request.args = argsForTheRest(waiter.wait, time.nowMs());
        this.uncommitted.add(request, waiter.wait.deadlineMs - time.nowMs());
        waiters.remove(waiter);
        blocked.release(waiterId);
        this.#blockedEarly.add(request.requester);
      } else request.requester.open.remove(request);
      request.isDeferred = false;
      const isAdded = intake.addWrite(request);
      assert(isAdded, "no read to be open before a deferred pop");
      wake();
    }
    this.#passesLeft = passingWritesMax;
  }

  /** Every replica returns a command unexecuted that continues a sequence before the entry has begun one (`Call.returnable`). */
  #logReturned(): void {
    const { intake, wake } = this.#options;
    for (const origin of this.#returned.splice(0)) {
      const request = ownWrite(unblockCommand, noOperation, () => undefined);
      request.origin = origin;
      request.returnable = "next";
      intake.addWrite(request);
    }
    wake();
  }
}
