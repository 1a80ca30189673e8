// Transactions that wait for the same keys commit together: the one whose turn has come runs those behind it too, in their order and each
// with its own reply and its own limit on work. If that fails without having changed anything, each runs alone.

import type { Task } from "../../base/task.ts";
import { CallReport, readsIndirectly, type ReportedCall, reportMessage } from "../../engine/call-report.ts";
import { type CallOutcome, outcomeOf } from "../../engine/slots/call-outcome.ts";
import { elementsIn } from "../../engine/slots/encoded-replies.ts";
import { isScript } from "../../engine/slots/named-keys.ts";
import type { InnerCall } from "../../engine/transactions/codec.ts";
import { limitBytesMax } from "../../forwarding/reply-limits.ts";
import type { CrossShardTransaction, Plan } from "../../shard-entries/cross-shard/plan.ts";
import type { AttemptResult } from "./attempt.ts";
import { claim, type Queued } from "./conflict-queue.ts";
import { batchBytesMax, fittingCount } from "./pipeline-batches.ts";
import type { Session } from "./session.ts";

/** A transaction that may commit together with others. */
export interface BatchMember {
  readonly session: Session;
  readonly transaction: CrossShardTransaction;
  readonly checked: readonly InnerCall[];
  /** Only transactions of the same kind can be in one batch. */
  readonly kind: string;
  /** Its share of the most that a batch holds. */
  readonly load: number;
}

/** Runs a transaction while its first member has the turn. */
export type BatchRunner = (
  member: Pick<BatchMember, "checked" | "session" | "transaction">,
) => Task<CallOutcome>;

/** A part runs without a pause. */
const callsMax = 8192;
const membersMax = 256;
const scriptsMax = 32;

/** Null unless the transaction splits by key or has scripts. Values that stay where they are for others would travel in a batch. */
export function batchMemberOf(member: Omit<BatchMember, "kind" | "load">, plan: Plan): BatchMember | null {
  const { calls, listings, watched } = member.transaction;
  const { author = null, noTouch, reply, userId } = member.session.requester;
  const scriptCount = calls.filter(isScript).length;
  // For CLIENT TRACKING: a batch does not tell which member has changed a key, or which keys its scripts have read.
  const wantsReads = member.session.reported.report?.wantsReads === true;
  if (author !== null || (wantsReads && calls.some(({ command }) => readsIndirectly(command)))) return null;
  if (watched.length > 0 || listings !== undefined || plan.isClusterWide || plan.probes.length > 0)
    return null;
  if (plan.gathering === null ? [...plan.shares.values()].some(({ isWhole }) => isWhole) : scriptCount === 0)
    return null;
  // A feed's entry would show a value that has travelled as it is after all of them.
  if (plan.gathering !== null && member.session.keyspace().feeds.all.some(({ hasValues }) => hasValues))
    return null;
  let bytes = 0;
  for (const { args } of calls) for (const { length } of args) bytes += length;
  return {
    ...member,
    kind: `${plan.gathering === null} ${noTouch} ${reply.protocol} ${userId}`,
    load: Math.max(1 / membersMax, calls.length / callsMax, scriptCount / scriptsMax, bytes / batchBytesMax),
  };
}

/** `first` has its turn. Returns its result; null if no other can join it. */
export function* runBatch(first: Queued, run: BatchRunner): Task<AttemptResult | null> {
  const others = first.member === null ? [] : joining(first, first.member);
  if (others.length === 0) return null;
  const resumes = others.map(claim);
  const members = [first, ...others].map(({ member }) => member!);
  const reported: ReportedCall = {};
  const outcome = yield* run({
    session: { ...first.member!.session, reported, replyBytesMax: sumOfLimits(members) },
    transaction: joined(members.map(({ transaction }) => transaction)),
    checked: members.flatMap(({ checked }) => checked),
  });
  const results = resultsOf(outcome, members.length);
  if (results[0] !== "alone") passReport(reported.report ?? null, members);
  for (const [at, resume] of resumes.entries()) resume(results[at + 1]!);
  return results[0]!;
}

/** Undefined if that is as good as no limit. */
function sumOfLimits(members: readonly BatchMember[]): number | undefined {
  const bytes = members.reduce((sum, { session }) => sum + (session.replyBytesMax ?? Infinity), 0);
  return bytes >= limitBytesMax ? undefined : bytes;
}

function joining(first: Queued, member: BatchMember): readonly Queued[] {
  const { conflicts, silentShards } = member.session;
  const others = conflicts
    .waitingBehind(first)
    .filter(
      (other) => other.member?.kind === member.kind && !other.shardIds.some((id) => silentShards.has(id)),
    );
  return others.slice(0, fittingCount([member, ...others.map((other) => other.member!)]) - 1);
}

function joined(transactions: readonly CrossShardTransaction[]): CrossShardTransaction {
  const isGathered = transactions.some(({ undeclaredKeys }) => undeclaredKeys !== undefined);
  return {
    watched: [],
    calls: transactions.flatMap(({ calls }) => calls),
    callCounts: transactions.map(({ calls }) => calls.length),
    ...(isGathered && { undeclaredKeys: transactions.flatMap(({ undeclaredKeys }) => undeclaredKeys ?? []) }),
  };
}

function resultsOf(outcome: CallOutcome, count: number): readonly AttemptResult[] {
  if (outcome.kind === "done") return elementsIn(outcome.reply).map(outcomeOf);
  return Array.from({ length: count }, () => (outcome.kind === "unknown" ? outcome : "alone"));
}

/** Any member may have published the messages. All have the same user, for which a denial is logged once. */
function passReport(report: CallReport | null, members: readonly BatchMember[]): void {
  for (const [shardId, index] of report?.published ?? [])
    for (const { session } of members) reportMessage(session.reported, shardId, index);
  for (const denial of report?.denials ?? [])
    (members[0]!.session.reported.report ??= new CallReport(false)).addDenial(denial);
}
