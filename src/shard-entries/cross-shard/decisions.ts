// The entries that end a cross-shard transaction: RAFT.COMMIT, RAFT.RESOLVE and RAFT.FORGET in the home's log, and RAFT.FINISH in
// a participant's log; and the read RAFT.RENEW, which postpones the end. A duplicate or late entry only repeats the answer.

import { assert } from "../../base/assert.ts";
import { guaranteesLevel } from "../../base/version.ts";
import { type DataCommand, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import type { ShardFacts } from "../../engine/shard-facts.ts";
import { foundCalls } from "../../engine/slots/named-keys.ts";
import type { TextReader } from "../../engine/slots/text-lists.ts";
import type { InnerCall } from "../../engine/transactions/codec.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { errors } from "../../resp/errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { finalSuccessorOf } from "../../shard-state/remote-shard.ts";
import type { Shard } from "../../shard-state/shard.ts";
import { type Decision, isReservation, type PreparedPart } from "../../shard-state/transactions.ts";
import { permitsCommit, permitsFinish, restrictedCommit } from "./gateway-rules.ts";
import { type GatheredResult, GatheredRound, runGathered } from "./gathered-runs.ts";
import {
  type Commit,
  type Ending,
  endingTexts,
  type Needs,
  type Outcome,
  outcomeTexts,
  readCommit,
  readLastEnding,
} from "./messages.ts";
import { answerTexts, entryFacts, openEntry, readFacts } from "./parts.ts";
import { runPart, type StoredPart, storedPartOf } from "./stored-parts.ts";

/** An entry's answer apart from the outcome, which is read from the state; or an error. */
type Result =
  | {
      readonly id: string;
      readonly replies?: readonly string[];
      readonly endings?: Decision;
      readonly needs?: Needs;
    }
  | string;

function entry(
  name: string,
  summary: string,
  apply: (context: DataContext, shard: Shard, reader: TextReader) => Result,
  gatewayFacts: Pick<ShardFacts, "decidesTransaction" | "permitsGateway" | "restrictedForGateway"> = {},
): DataCommand {
  return dataCommand({
    ...entryFacts,
    ...gatewayFacts,
    name,
    summary,
    runsOthers: true,
    run(context, args) {
      const { keyspace, reply } = context;
      const reader = openEntry(context, args);
      if (keyspace.shard === null) return reply.error(shardErrors.notOneOfSeveral);
      const result = apply(context, keyspace.shard, reader);
      if (typeof result === "string") return reply.error(result);
      const { id, endings = new Map(), needs = null } = result;
      const replies = result.replies ?? keyspace.shard.transactions.repliesOf(id) ?? null;
      const clockMs = Math.ceil(keyspace.clockMs);
      answerTexts(
        reply,
        outcomeTexts({ outcome: outcomeOf(keyspace.shard, id), clockMs, replies, endings, needs }),
      );
    },
  });
}

function outcomeOf({ transactions }: Shard, id: string): Outcome["outcome"] {
  const { decisions, ended } = transactions;
  if (decisions.has(id) || ended.get(id) === true || transactions.repliesOf(id) !== undefined)
    return "committed";
  return ended.has(id) ? "aborted" : "unknown";
}

const commit = entry(
  "raft.commit",
  "Internal: commits a cross-shard transaction.",
  (context, shard, reader) => {
    const message = readCommit(reader);
    const { id, gathered } = message;
    const { transactions } = shard;
    const own = message.endings.get(shard.id);
    const isTooNew = message.readOnly != null && !context.keyspace.rules.guardsGatheredKeys;
    if (!reader.isValid || own === undefined || isTooNew) return errors.syntax;
    if (message.endings.values().some((ending) => isEndingTooNew(context, ending))) return errors.syntax;
    const part = transactions.ended.has(id) ? undefined : transactions.prepared.get(id);
    const result =
      part?.home === shard.id
        ? decide(context, shard, storedPartOf(id, part, context.keyspace.level), message)
        : { id };
    if (typeof result === "string") return result;
    return {
      ...result,
      endings: (gathered.length > 0 ? transactions.decisions.get(id) : undefined) ?? new Map(),
    };
  },
  { decidesTransaction: true, permitsGateway: permitsCommit, restrictedForGateway: restrictedCommit },
);

/** Older builds cannot read it. */
function isEndingTooNew({ keyspace }: DataContext, { calls, triedCount }: Ending): boolean {
  const { triesPipelines, widensPipelines } = keyspace.rules;
  return triedCount !== undefined && !(calls.length > 0 ? widensPipelines : triesPipelines);
}

/** Runs the home's part, and commits the transaction unless that fails. */
function decide(
  context: DataContext,
  { id: own, transactions }: Shard,
  part: StoredPart,
  message: Commit,
): Result {
  const { id, endings } = message;
  assert(part.home === own && !transactions.ended.has(id), "only the home to decide, and only once");
  // Separate commands, and the blocked clients that they serve, must find the keys unlocked.
  if (part.isPipeline) transactions.end(id, true, context.keyspace.clockMs);
  const { replies, changes, failure } = runAtHome(context, part, message);
  if (failure !== null && typeof failure !== "string") {
    transactions.abortRound(id);
    return { id, needs: failure };
  }
  transactions.end(id, failure === null, context.keyspace.clockMs);
  if (failure !== null) return failure;
  const decision = [...endings]
    .filter(([shardId]) => shardId !== own)
    .map(([shardId, ending]) => [shardId, endingTexts({ ...ending, ...changes.get(shardId) })] as const);
  if (decision.length > 0) transactions.decisions.set(id, new Map(decision));
  transactions.keepReplies(id, replies, isBlockingPop(context, part.calls, endings.get(own)!.calls));
  return { id, replies };
}

function isBlockingPop(
  { commands }: DataContext,
  stored: readonly InnerCall[],
  late: readonly InnerCall[],
): boolean {
  if (stored.length + late.length !== 1) return false;
  return foundCalls(commands, [...stored, ...late])[0]?.command.requeue !== undefined;
}

function runAtHome(context: DataContext, part: StoredPart, message: Commit): GatheredResult {
  const ending = message.endings.get(part.home)!;
  if (message.isGathered === true) return new GatheredRound(context, part, message).run(ending.atMs);
  // Only a round can be rolled back.
  if (message.readOnly != null)
    return { replies: [], changes: new Map(), failure: crossShardErrors.gatewayMayNotChange };
  if (message.gathered.length > 0) return runGathered(context, part, ending.atMs, message);
  return { ...runPart(context, part, ending, false), changes: new Map() };
}

/** As `Transactions.end`. After a reservation, the clients that are blocked on its key are tried again. */
export function endPart(keyspace: Keyspace, id: string, isCommitted: boolean): PreparedPart | undefined {
  const part = keyspace.shard?.transactions.end(id, isCommitted, keyspace.clockMs);
  for (const key of isReservation(id) ? (part?.keys ?? []) : [])
    for (const { index } of keyspace.databases) keyspace.waiters.keyReleased(index, key);
  return part;
}

const resolve = entry(
  "raft.resolve",
  "Internal: aborts a cross-shard transaction unless it is committed.",
  ({ keyspace }, { lost, transactions }, reader) => {
    const id = reader.text();
    const participant = reader.text();
    if (!reader.isValid) return errors.syntax;
    const decision = transactions.decisions.get(id);
    if (decision === undefined) endPart(keyspace, id, false);
    const own = [...(decision ?? [])].find(([shardId]) => finalSuccessorOf(lost, shardId) === participant);
    return { id, replies: [], endings: new Map(own === undefined ? [] : [[participant, own[1]]]) };
  },
);

const finish = entry(
  "raft.finish",
  "Internal: runs or drops a prepared part of a cross-shard transaction.",
  (context, { transactions }, reader) => {
    const id = reader.text();
    const ending = reader.flag() ? readLastEnding(reader) : null;
    if (!reader.isValid || (ending !== null && isEndingTooNew(context, ending))) return errors.syntax;
    if (transactions.decisions.has(id)) return { id };
    const part = endPart(context.keyspace, id, ending !== null);
    if (part === undefined || ending === null) return { id };
    assert(!transactions.prepared.has(id), "a part to run once, and after its locks are released");
    const { replies } = runPart(context, storedPartOf(id, part, context.keyspace.level), ending, true);
    transactions.keepReplies(id, replies);
    return { id, replies };
  },
  { decidesTransaction: true, permitsGateway: permitsFinish },
);

/** A read, so that waiting transactions add no entries to the log that they wait for. Only the leader needs to know of it. */
export const renewCommand = dataCommand({
  ...readFacts,
  name: "raft.renew",
  summary: "Internal: tells that the coordinator of a transaction is alive.",
  since: "0.15.0",
  level: guaranteesLevel,
  usedKeys: () => ({ keys: [], isWhole: false }),
  permitsGateway: () => true,
  run({ keyspace: { clockMs, shard }, reply }, [, , id = ""]) {
    if (shard === null) return reply.error(shardErrors.notOneOfSeveral);
    shard.transactions.renew(id);
    const outcome = outcomeOf(shard, id);
    answerTexts(
      reply,
      outcomeTexts({ outcome, clockMs: Math.ceil(clockMs), replies: [], endings: new Map() }),
    );
  },
});

const forget = dataCommand({
  ...entryFacts,
  name: "raft.forget",
  summary: "Internal: forgets cross-shard transactions that all shards have finished.",
  complexity: "O(N) with N transactions",
  permitsGateway: () => true,
  run(context, args) {
    for (const id of openEntry(context, args).textList())
      context.keyspace.shard?.transactions.decisions.delete(id);
    context.reply.ok();
  },
});

export const decisionCommands: readonly DataCommand[] = [renewCommand, commit, resolve, finish, forget];
