// Runs a transaction on whichever shards have its keys, attempt after attempt: a client never sees a retry. Only the time in which a shard
// is unavailable counts towards `leader-wait-timeout`, and not the time in which other transactions have the locks.

import { callback, type Task } from "../../base/task.ts";
import { goesThroughLog } from "../../engine/command.ts";
import {
  type CallOutcome,
  isTransient,
  keysLackedBy,
  outcomeOfError,
  unsent,
} from "../../engine/slots/call-outcome.ts";
import { bodyOf, isErrorReply } from "../../engine/slots/encoded-replies.ts";
import { type FoundCall, isScript, namedKeysOf } from "../../engine/slots/footprint.ts";
import { prefixToPin } from "../../engine/slots/missing-keys.ts";
import { routingKeysOf } from "../../engine/slots/named-keys.ts";
import { keysTakenBy } from "../../engine/slots/reserved-keys.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";
import { type InnerCall, transactionArgs } from "../../engine/transactions/codec.ts";
import { pinGuard } from "../../engine/transactions/watch-tokens.ts";
import { exceedsReplyLimit } from "../../forwarding/reply-limits.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import {
  type CrossShardTransaction,
  pinnedDatabaseOf,
  type Plan,
  planOf,
  transactionKeysMax,
} from "../../shard-entries/cross-shard/plan.ts";
import { keysOf } from "../../engine/keys-of.ts";
import { mayReachOtherKeys } from "../../engine/slots/attempts.ts";
import { errorFor } from "../../resp/errors.ts";
import { validateArgs } from "../../shard-entries/cross-shard/reads.ts";
import { LockSet } from "../../shard-state/lock-set.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import { afterRefusal, type Attempt, type AttemptResult } from "./attempt.ts";
import type { Queued } from "./conflict-queue.ts";
import { awaitEvictions } from "./eviction-waits.ts";
import { awaitSlotOwners } from "./gossip-waits.ts";
import { Rounds, roundsMax } from "./rounds.ts";
import { provideScripts } from "./scripts.ts";
import { ask, pause, replyCopyCount, rulesOfAllShards, type Session, timeoutAtOf } from "./session.ts";
import { batchMemberOf, runBatch } from "./transaction-batches.ts";
import { Findings, TwoPhaseCommit } from "./two-phase-commit.ts";
import { validatedRead } from "./validated-read.ts";

/** After so many reads whose keys changed in between, the keys are locked. */
const validatedReadsMax = 3;
/** This many attempts follow each other without a pause. */
const quickAttemptsMax = 6;
const pauseMsMax = 20;
const reservedPauseMs = 5;
/** After so many rounds, a transaction whose client has disconnected is given up. Before that, a client need not wait for the reply. */
const unheardRoundsMax = 16;
/** Longer arguments that are no keys or channels mean nothing to permissions. */
const checkedBytesMax = 256;
const discarded = `-${errorFor.transactionDiscarded("")}`;

/** Returns the encoded reply of EXEC. The user needs the permission for `checked`. */
export function* runTransaction(
  session: Session,
  transaction: CrossShardTransaction,
  checked: readonly FoundCall[] = transaction.calls,
): Task<string> {
  const { replyLimits } = session;
  const shortened = checked.map(withoutValues);
  const owner = {};
  const run = (): Task<CallOutcome> => {
    const replyBytesMax = rulesOfAllShards(session).limitsHeldReplies
      ? replyLimits.limitFor(owner, replyCopyCount)
      : undefined;
    return new TransactionRun({ ...session, replyBytesMax }, transaction, shortened).run();
  };
  let { reply } = yield* run();
  const isRepeated = exceedsReplyLimit(reply) && !session.requester.isClosed;
  if (isRepeated && (yield* callback<boolean>((begin) => replyLimits.awaitTurn({ owner, begin }))))
    ({ reply } = yield* run());
  replyLimits.release(owner);
  return reply;
}

/** All attempts of one transaction or batch; `run` is called once. */
class TransactionRun {
  readonly #session: Session;
  readonly #given: CrossShardTransaction;
  readonly #checked: readonly InnerCall[];
  readonly #findings: Findings;
  readonly #isWrite: boolean;
  /** It runs in the turn of its first member, and does not wait for a shard. */
  readonly #isBatch: boolean;
  /** On the monotonic clock, without `Findings.waitedMs`. */
  readonly #untilMs: number;
  #mayJoinBatch: boolean;
  /** Of the last attempt. */
  #shardIds: readonly string[] = [];
  /** When it has first given way to a reservation, on the monotonic clock. */
  #gaveWayMs = Infinity;
  /** Its place among the node's conflicting transactions, which it keeps from round to round. */
  #queued: Queued | null = null;

  constructor(session: Session, transaction: CrossShardTransaction, checked: readonly InnerCall[]) {
    const hasRounds = rulesOfAllShards(session).rollsBackScripts;
    this.#session = session;
    this.#given = transaction;
    this.#checked = checked;
    this.#findings = new Findings(hasRounds ? new Rounds(session) : null);
    this.#isWrite = transaction.calls.some(({ command }) => goesThroughLog(command));
    this.#isBatch = transaction.callCounts !== undefined;
    this.#untilMs = timeoutAtOf(session);
    this.#mayJoinBatch = hasRounds && this.#isWrite && session.pop === undefined;
  }

  /** Returns the outcome of EXEC: `unsent` if a shard was unavailable, or the node is closing. */
  *run(): Task<CallOutcome> {
    const session = this.#session;
    const findings = this.#findings;
    for (let count = 1; !session.isClosing();) {
      const [startMs, waitedMs] = [session.clock.monotonicMs(), findings.waitedMs];
      const result = yield* this.#attempt(count);
      const isUnheard = typeof result === "string" && this.#isUnheard;
      if (result !== "next" || isUnheard) this.#release();
      if (typeof result !== "string") return result;
      if (isUnheard) return unsent;
      session.counts.retries++;
      this.#mayJoinBatch &&= result !== "alone";
      if (result === "reserved") {
        this.#gaveWayMs = Math.min(this.#gaveWayMs, startMs);
        yield* pause(session, reservedPauseMs);
      }
      const isFailure = result === "later" || (result === "again" && count >= quickAttemptsMax);
      if (result === "later" || result === "again") count++;
      if (!isFailure || session.proxy.waitsForBusyLeader(this.#shardIds))
        findings.waitedMs = waitedMs + session.clock.monotonicMs() - startMs;
      if (!isFailure) continue;
      if (this.#isBatch || session.clock.monotonicMs() >= this.#untilMs + findings.waitedMs) return unsent;
      yield* pause(session, Math.min(count, pauseMsMax));
    }
    this.#release();
    return unsent;
  }

  get #isUnheard(): boolean {
    const lackCount = this.#findings.rounds?.lackCount ?? 0;
    return (
      lackCount >= unheardRoundsMax && this.#session.requester.hasGone?.(this.#session.reported) === true
    );
  }

  /** With what it has turned out to need. */
  #nextTransaction(): CrossShardTransaction {
    const { rounds } = this.#findings;
    if (rounds?.needs == null) return this.#given;
    const { calls, watched } = this.#given;
    const { pins } = this.#session.keyspace();
    const declared = [...calls.flatMap((call) => routingKeysOf(call, pins)), ...watched];
    const { details, isWhole, keys, listings } = rounds.guesses.select(this.#session, rounds.needs, declared);
    return { ...this.#given, undeclaredKeys: keys, details, ...(isWhole && { listings }) };
  }

  *#attempt(count: number): Task<AttemptResult> {
    const session = this.#session;
    const transaction = this.#nextTransaction();
    const { calls, listings, undeclaredKeys, watched } = transaction;
    if (listings !== undefined && !(yield* awaitSlotOwners(session)))
      return this.#findings.rounds?.guesses.retract("") === true ? "contended" : "later";
    const plan = this.#planOf(transaction);
    if (typeof plan === "string") return outcomeOfError(plan);
    this.#shardIds = [...plan.shares.keys()];
    const attempt = {
      session,
      plan,
      isWrite: this.#isWrite,
      checked: this.#checked,
      untilMs: this.#untilMs + this.#findings.waitedMs,
      taken: this.#takenKeys(),
      leaveQueue: () => this.#release(),
    };
    const layout = session.layout();
    const pinned = undeclaredKeys === undefined ? pinnedDatabaseOf(transaction, layout.pins) : null;
    const guard = pinned === null ? null : pinGuard(pinned);
    const steps =
      guard === null ? plan.steps : calls.map((call) => ({ ...call, shardId: layout.shardOf(guard) }));
    if (!(yield* provideScripts(session, steps))) return "later";
    if (guard !== null)
      return yield* this.#inOneEntry(
        attempt,
        layout.shardOf(guard),
        transactionArgs([guard, ...watched], calls, this.#isWrite),
      );
    if (this.#isBatch || this.#queued !== null)
      return yield* new TwoPhaseCommit(attempt, this.#findings).run();
    if (!this.#isWrite && isPlainRead(plan) && count <= validatedReadsMax)
      return yield* validatedRead(attempt);
    if (this.#isWrite && plan.shares.size === 1 && !plan.isClusterWide && plan.gathering === null)
      return yield* this.#inOneEntry(attempt, plan.home, transactionArgs(watched, calls, true));
    return yield* this.#withLocks(attempt, transaction);
  }

  /** A script may take from any key. A transaction gives way for one `election-timeout`, so that blocked clients cannot starve it. */
  #takenKeys(): LockSet {
    const { clock, config } = this.#session;
    const taken = new LockSet();
    if (!this.#isWrite || clock.monotonicMs() - this.#gaveWayMs >= config.get("election-timeout"))
      return taken;
    const { keys, isWhole } = keysTakenBy(this.#given, true);
    taken.add({ keys, isWhole: isWhole || this.#given.calls.some(isScript) });
    return taken;
  }

  #planOf(transaction: CrossShardTransaction): Plan | string {
    const session = this.#session;
    const { home, owners, rounds } = this.#findings;
    const known = session.layout();
    const layout = owners.size === 0 ? known : { ...known, owners: [...owners.union(new Set(known.owners))] };
    const plan = planOf(session.commands, transaction, layout, {
      home,
      hasRounds: rounds !== null,
      sendsStubs: rounds !== null && rulesOfAllShards(session).sendsStubs,
    });
    const hasTooManyKeys = plan === crossShardErrors.tooManyKeys(transactionKeysMax);
    if (rounds?.needs == null || (!hasTooManyKeys && rounds.lackCount < roundsMax)) return plan;
    const keys = [...transaction.calls.flatMap(namedKeysOf), ...rounds.needs.keys].map(({ key }) => key);
    const prefix = prefixToPin(session.keyspace(), keys);
    return hasTooManyKeys
      ? crossShardErrors.tooManyKeys(transactionKeysMax, prefix)
      : crossShardErrors.tooManyRounds(roundsMax, prefix);
  }

  /** One log entry or read, which checks the permissions itself. */
  *#inOneEntry(
    { session, untilMs }: Attempt,
    shardId: ShardId,
    args: readonly string[],
  ): Task<AttemptResult> {
    const { rounds } = this.#findings;
    const outcome = yield* ask(session, {
      shardId,
      args,
      untilMs,
      protocol: session.requester.reply.protocol,
      replyBytesMax: session.replyBytesMax,
      pop: session.pop,
    });
    if (outcome.kind === "done") yield* awaitEvictions(session, this.#checked, [{ shardId }]);
    if (outcome.kind === "done" || outcome.kind === "unknown") return outcome;
    const keys = this.#given.calls.some(mayReachOtherKeys) ? keysLackedBy(outcome) : null;
    if (keys === null) return afterRefusal(outcome);
    // Below that level, the shard has risen before the others.
    if (rounds === null) return "later";
    rounds.lacked({ keys, certainCount: keys.length, listings: [], isWhole: false });
    return "next";
  }

  /** A transaction waits for conflicting ones of this node, and for a shard that has stopped answering, before it locks anything. */
  *#withLocks(planned: Attempt, transaction: CrossShardTransaction): Task<AttemptResult> {
    const { checked, plan, session } = planned;
    const { clock, conflicts, silentShards } = session;
    const findings = this.#findings;
    const enteredMs = clock.monotonicMs();
    const queued = conflicts.enter(
      plan,
      this.#mayJoinBatch ? batchMemberOf({ checked, session, transaction }, plan) : null,
    );
    this.#queued = queued;
    const ofOther = yield* conflicts.wait(queued);
    if (ofOther !== null) return ofOther;
    if (session.isClosing()) return "contended";
    findings.waitedMs += clock.monotonicMs() - enteredMs;
    const untilMs = this.#untilMs + findings.waitedMs;
    const shardId = queued.shardIds.find((id) => silentShards.has(id));
    if (shardId === undefined)
      return (
        (yield* runBatch(queued, (batch) =>
          new TransactionRun(batch.session, batch.transaction, batch.checked).run(),
        )) ?? (yield* new TwoPhaseCommit({ ...planned, untilMs }, findings).run())
      );
    this.#release();
    const args = validateArgs({ keys: [], isWhole: false }, []);
    const outcome = yield* ask(session, { shardId, args, untilMs, abortAtMs: untilMs, isRepeatable: true });
    if (isTransient(outcome)) return "later";
    silentShards.delete(shardId);
    return "again";
  }

  #release(): void {
    this.#findings.rounds?.release();
    if (this.#queued !== null) this.#session.conflicts.leave(this.#queued);
    this.#queued = null;
  }
}

/** As `runTransaction` for one command; returns its reply. */
export function* runCommand(
  session: Session,
  call: FoundCall,
  undeclaredKeys?: readonly NamedKey[],
): Task<string> {
  const transaction = { watched: [], calls: [call], ...(undeclaredKeys && { undeclaredKeys }) };
  return onlyReplyIn(yield* runTransaction(session, transaction));
}

/** The reply of a command, from the reply of a transaction that has only this command. */
export function onlyReplyIn(reply: string): string {
  if (reply.startsWith(discarded)) return `-${reply.slice(discarded.length)}`;
  // A slice takes no memory, unlike the result of `elementsIn`.
  return isErrorReply(reply) ? reply : bodyOf(reply);
}

function isPlainRead({ gathering, probes, shares }: Plan): boolean {
  return gathering === null && probes.length === 0 && ![...shares.values()].some(({ isWhole }) => isWhole);
}

function withoutValues({ command, args, dbIndex }: FoundCall): InnerCall {
  if (
    command.group === "pubsub" ||
    command.userRules !== undefined ||
    args.every(({ length }) => length <= checkedBytesMax)
  )
    return { args, dbIndex };
  const keys = new Set(keysOf(command, args));
  return { dbIndex, args: args.map((arg, at) => (keys.has(at) ? arg : arg.slice(0, checkedBytesMax))) };
}
