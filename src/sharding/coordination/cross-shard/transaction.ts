// Runs a transaction on whichever shards have its keys, attempt after attempt: a client never sees a retry.

import type { Task } from "../../../archive/task.ts";
import { elementsIn, errorReply, isErrorReply } from "../../../engine/slots/encoded-replies.ts";
import type { FoundCall } from "../../../engine/slots/footprint.ts";
import { type InnerCall, transactionArgs } from "../../../engine/transactions/codec.ts";
import { pinGuard } from "../../../engine/transactions/watch-tokens.ts";
import {
  type CrossShardTransaction,
  pinnedDatabaseOf,
  type Plan,
  planOf,
} from "../../entries/cross-shard/plan.ts";
import { keysOf } from "../../../engine/keys-of.ts";
import { crossShardErrors } from "../../../resp/cross-shard-errors.ts";
import { errorFor } from "../../../resp/errors.ts";
import { validateArgs } from "../../entries/cross-shard/reads.ts";
import type { ShardId } from "../../state/slot-table.ts";
import { afterRefusal, type Attempt, type AttemptResult } from "./attempt.ts";
import { provideScripts } from "./scripts.ts";
import { ask, timeoutAtOf, pause, type Session } from "./session.ts";
import { isTransient, isUnknownOutcome } from "../shard-calls.ts";
import { Findings, TwoPhaseCommit } from "./two-phase-commit.ts";
import { validatedRead } from "./validated-read.ts";

/** After so many reads whose keys changed in between, the keys are locked. */
const validatedReadsMax = 3;
/** So many attempts follow each other without a pause. */
const quickAttemptsMax = 6;
const pauseMsMax = 20;
/** Longer arguments that are no keys or channels mean nothing to permissions. */
const checkedBytesMax = 256;
const discarded = `-${errorFor.transactionDiscarded("")}`;

/** Returns the encoded reply of EXEC. The user needs the permission for `checked`. */
export function* runTransaction(
  session: Session,
  transaction: CrossShardTransaction,
  checkedCalls: readonly FoundCall[] = transaction.calls,
): Task<string> {
  const untilMs = timeoutAtOf(session);
  const checked = checkedCalls.map(withoutValues);
  const findings = new Findings();
  const isWrite = transaction.calls.some(
    ({ command }) => command.flags.includes("write") || command.isLogged === true,
  );
  for (let count = 1; ; count++) {
    const known = session.layout();
    const layout =
      findings.owners.size === 0
        ? known
        : { ...known, owners: [...findings.owners.union(new Set(known.owners))] };
    const plan = planOf(session.commands, transaction, layout, findings.home);
    if (typeof plan === "string") return errorReply(plan);
    const attempt = { session, plan, checked, untilMs };
    const pinned = pinnedDatabaseOf(transaction, layout.pins);
    const guard = pinned === null ? null : pinGuard(pinned);
    const steps =
      guard === null
        ? plan.steps
        : transaction.calls.map((call) => ({ ...call, shardId: layout.shardOf(guard) }));
    let result: AttemptResult;
    if (!(yield* provideScripts(session, steps))) result = "later";
    else if (guard !== null) {
      const args = transactionArgs([guard, ...transaction.watched], transaction.calls, isWrite);
      result = yield* onOneShard(attempt, layout.shardOf(guard), args);
    } else if (!isWrite && isPlainRead(plan) && count <= validatedReadsMax)
      result = yield* validatedRead(attempt);
    else if (isWrite && plan.shares.size === 1 && !plan.isClusterWide && plan.gathering === null)
      result = yield* onOneShard(
        attempt,
        plan.home,
        transactionArgs(transaction.watched, transaction.calls, true),
      );
    else result = yield* withLocks(attempt, findings);
    if (typeof result !== "string") return result.reply;
    session.counts.retries++;
    const isQuick = result === "again" && count < quickAttemptsMax;
    if (!isQuick && session.clock.monotonicMs() >= untilMs) return errorReply(crossShardErrors.notExecuted);
    if (!isQuick) yield* pause(session, Math.min(count, pauseMsMax));
  }
}

/** As `runTransaction` for one command; returns its reply. */
export function* runCommand(session: Session, call: FoundCall, checked: FoundCall = call): Task<string> {
  return onlyReplyIn(yield* runTransaction(session, { watched: [], calls: [call] }, [checked]));
}

/** The reply of a command, given that of a transaction which has no other. */
export function onlyReplyIn(reply: string): string {
  if (reply.startsWith(discarded)) return `-${reply.slice(discarded.length)}`;
  return isErrorReply(reply) ? reply : elementsIn(reply)[0]!;
}

function isPlainRead({ gathering, probes, shares }: Plan): boolean {
  return gathering === null && probes.length === 0 && ![...shares.values()].some(({ isWhole }) => isWhole);
}

/** A transaction waits for conflicting ones of this node, and for a shard that has stopped answering, before it locks anything. */
function* withLocks(attempt: Attempt, findings: Findings): Task<AttemptResult> {
  const { plan, session, untilMs } = attempt;
  const { conflicts, requester, silentShards } = session;
  const queued = yield* conflicts.enter(plan, requester, untilMs);
  if (typeof queued === "string") return { reply: errorReply(queued) };
  const shardId = queued.shardIds.find((id) => silentShards.has(id));
  const result = shardId === undefined ? yield* new TwoPhaseCommit(attempt, findings).run() : "later";
  conflicts.leave(queued, typeof result !== "string");
  if (shardId === undefined) return result;
  const args = validateArgs({ keys: [], isWhole: false }, []);
  const reply = yield* ask(session, { shardId, args, untilMs, abortAtMs: untilMs, isRepeatable: true });
  if (reply === null || isTransient(reply)) return "later";
  silentShards.delete(shardId);
  return "again";
}

/** One log entry or read, which checks the permissions itself. */
function* onOneShard(
  { session, untilMs }: Attempt,
  shardId: ShardId,
  args: readonly string[],
): Task<AttemptResult> {
  const reply = yield* ask(session, {
    shardId,
    args,
    untilMs,
    protocol: session.requester.reply.protocol,
  });
  return reply === null || (isErrorReply(reply) && !isUnknownOutcome(reply))
    ? afterRefusal(reply)
    : { reply };
}

function withoutValues({ command, args, dbIndex }: FoundCall): InnerCall {
  if (command.group === "pubsub" || args.every(({ length }) => length <= checkedBytesMax))
    return { args, dbIndex };
  const keys = new Set(keysOf(command, args));
  return { dbIndex, args: args.map((arg, at) => (keys.has(at) ? arg : arg.slice(0, checkedBytesMax))) };
}
