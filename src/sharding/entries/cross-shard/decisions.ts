// The entries that end a cross-shard transaction: RAFT.COMMIT, RAFT.RESOLVE and RAFT.FORGET in the home's log, and RAFT.FINISH in
// a participant's log; and the read RAFT.RENEW, which postpones the end. A duplicate or late entry only repeats the answer.

import { rulesAt } from "../../../base/level-rules.ts";
import { guaranteesLevel } from "../../../base/version.ts";
import type { Caller } from "../../../keyspace/waiters.ts";
import { errors } from "../../../resp/errors.ts";
import { shardErrors } from "../../../resp/shard-errors.ts";
import { finalSuccessorOf } from "../../state/lost-shard.ts";
import type { Shard } from "../../state/shard.ts";
import type { Decision, PreparedPart } from "../../state/transactions.ts";
import type { DataCommand } from "../../../engine/command.ts";
import type { DataContext } from "../../../engine/context.ts";
import { foundCalls } from "../../../engine/slots/footprint.ts";
import { type Changes, Gathering, hasPatternKeys } from "./gathering.ts";
import {
  type Commit,
  type Ending,
  endingTexts,
  type Outcome,
  outcomeTexts,
  type PartCalls,
  readCommit,
  readEnding,
  readPartCalls,
} from "./messages.ts";
import { answerTexts, entryFacts, openEntry, readFacts, runCalls } from "./parts.ts";
import { runSeparately } from "./pipelines.ts";
import { TextReader } from "../../../engine/slots/text-lists.ts";
import { prefixOfCalls, removeTravelled, storePieces, tooLargeError } from "./travelling-values.ts";

/** An entry's answer apart from the outcome, which is read from the state; or an error. */
type Result =
  { readonly id: string; readonly replies?: readonly string[]; readonly endings?: Decision } | string;

function entry(
  name: string,
  summary: string,
  apply: (context: DataContext, shard: Shard, reader: TextReader) => Result,
): DataCommand {
  return {
    ...entryFacts,
    name,
    summary,
    runsOthers: true,
    run(context, args) {
      const { keyspace, reply } = context;
      const reader = openEntry(context, args);
      if (keyspace.shard === null) return reply.error(shardErrors.notOneOfSeveral);
      const result = apply(context, keyspace.shard, reader);
      if (typeof result === "string") return reply.error(result);
      const { id, endings = new Map() } = result;
      const replies = result.replies ?? keyspace.shard.transactions.repliesOf(id) ?? null;
      const clockMs = Math.ceil(keyspace.clockMs);
      answerTexts(reply, outcomeTexts({ outcome: outcomeOf(keyspace.shard, id), clockMs, replies, endings }));
    },
  };
}

function outcomeOf({ transactions: { decisions, ended } }: Shard, id: string): Outcome["outcome"] {
  if (decisions.has(id) || ended.get(id) === true) return "committed";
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
    if (!reader.isValid || own === undefined) return errors.syntax;
    const part = transactions.prepared.get(id);
    const replies = part?.home === shard.id ? decide(context, shard, part, message) : undefined;
    if (typeof replies === "string") return replies;
    const endings = (gathered.length > 0 ? transactions.decisions.get(id) : undefined) ?? new Map();
    return replies === undefined ? { id, endings } : { id, replies, endings };
  },
);

/** Returns the replies of the home's part, or the error for which the transaction is aborted after all. */
function decide(
  context: DataContext,
  shard: Shard,
  part: PreparedPart,
  message: Commit,
): readonly string[] | string {
  const { id, endings, gathered } = message;
  const own = endings.get(shard.id)!;
  // Separate commands, and the blocked clients that they serve, must find the keys unlocked.
  const { calls, isPipeline } = storedPartOf(part, context.keyspace.level);
  if (isPipeline) shard.transactions.end(id, true, context.keyspace.clockMs);
  const { replies, changes } =
    gathered.length === 0
      ? { replies: runPart(context, part, own), changes: noChanges }
      : runGathered(context, part, own, message);
  shard.transactions.end(id, changes !== null, context.keyspace.clockMs);
  if (changes === null) return tooLargeError(context.keyspace, foundCalls(context.commands, calls));
  const others = [...endings].filter(([shardId]) => shardId !== shard.id);
  const decision = others.map(
    ([shardId, ending]) => [shardId, endingTexts({ ...ending, ...changes.get(shardId) })] as const,
  );
  if (decision.length > 0) shard.transactions.decisions.set(id, new Map(decision));
  shard.transactions.keepReplies(id, replies);
  return replies;
}

const noChanges: ReadonlyMap<string, Changes> = new Map();

const resolve = entry(
  "raft.resolve",
  "Internal: aborts a cross-shard transaction unless it is committed.",
  ({ keyspace }, { lost, transactions }, reader) => {
    const id = reader.text();
    const participant = reader.text();
    if (!reader.isValid) return errors.syntax;
    const decision = transactions.decisions.get(id);
    if (decision === undefined) transactions.end(id, false, keyspace.clockMs);
    const own = [...(decision ?? [])].find(([shardId]) => finalSuccessorOf(lost, shardId) === participant);
    return { id, replies: [], endings: new Map(own === undefined ? [] : [[participant, own[1]]]) };
  },
);

const finish = entry(
  "raft.finish",
  "Internal: runs or drops a prepared part of a cross-shard transaction.",
  (context, { transactions }, reader) => {
    const id = reader.text();
    const ending = reader.flag() ? { ...readEnding(reader), events: reader.keyEvents() } : null;
    if (!reader.isValid) return errors.syntax;
    if (transactions.decisions.has(id)) return { id };
    const part = transactions.end(id, ending !== null, context.keyspace.clockMs);
    if (part === undefined || ending === null) return { id };
    const replies = runPart(context, part, ending);
    transactions.keepReplies(id, replies);
    return { id, replies };
  },
);

/** A read, so that waiting transactions add no entries to the log that they wait for. Only the leader needs to know of it. */
export const renewCommand: DataCommand = {
  ...readFacts,
  name: "raft.renew",
  summary: "Internal: tells that the coordinator of a transaction is alive.",
  since: "0.15.0",
  level: guaranteesLevel,
  usedKeys: () => ({ keys: [], isWhole: false }),
  run({ keyspace: { clockMs, shard }, reply }, [, , id = ""]) {
    if (shard === null) return reply.error(shardErrors.notOneOfSeveral);
    shard.transactions.renew(id);
    const outcome = outcomeOf(shard, id);
    answerTexts(
      reply,
      outcomeTexts({ outcome, clockMs: Math.ceil(clockMs), replies: [], endings: new Map() }),
    );
  },
};

const forget: DataCommand = {
  ...entryFacts,
  name: "raft.forget",
  summary: "Internal: forgets cross-shard transactions that all shards have finished.",
  complexity: "O(N) with N transactions",
  run(context, args) {
    for (const id of openEntry(context, args).textList())
      context.keyspace.shard?.transactions.decisions.delete(id);
    context.reply.ok();
  },
};

export const decisionCommands: readonly DataCommand[] = [renewCommand, commit, resolve, finish, forget];

interface StoredPart extends PartCalls {
  readonly caller: Caller;
}

function storedPartOf({ texts }: PreparedPart, level: number): StoredPart {
  const reader = new TextReader(texts);
  const caller = {
    user: reader.text(),
    noMemory: reader.flag(),
    mayRunLong: true,
    seesOneServer: rulesAt(level).logsStandaloneClients,
  };
  return { caller, ...readPartCalls(reader) };
}

/** Runs a committed part as of the transaction's time. Returns the replies of its calls. */
export function runPart(context: DataContext, part: PreparedPart, ending: Ending): readonly string[] {
  const { keyspace } = context;
  const { caller, protocol, isPipeline, calls } = storedPartOf(part, keyspace.level);
  if (isPipeline) return runSeparately(context, calls, protocol, caller);
  const found = foundCalls(context.commands, calls);
  const scope = {
    atMs: ending.atMs,
    caller,
    refusalOf: null,
    isOneCommand: false,
    hasPatternKeys: hasPatternKeys(part, found),
  };
  return context.within(scope, () => {
    if (ending.pieces.length > 0) context.feedWriter.keepEntriesOf(part.keys);
    for (const events of ending.events ?? []) keyspace.feeds.add(events);
    // The home has sent the notifications for these keys; clients that cache them here have yet to be told.
    context.effects.recordResultsOf(() =>
      keyspace.changes.withOrigin("transaction", () => {
        for (const key of ending.removed) removeTravelled(keyspace, key);
        storePieces(keyspace, ending.pieces);
      }),
    );
    if (ending.removed.length + ending.pieces.length > 0)
      for (const key of part.keys) keyspace.db(0).notice(key, "");
    return runCalls(context, ending.runsPart ? [...calls, ...ending.calls] : ending.calls, protocol);
  });
}

function runGathered(
  context: DataContext,
  part: PreparedPart,
  { atMs }: Ending,
  { gathered }: Commit,
): { readonly replies: readonly string[]; readonly changes: ReadonlyMap<string, Changes> | null } {
  const { caller, protocol, calls } = storedPartOf(part, context.keyspace.level);
  const found = foundCalls(context.commands, calls);
  const { clockMs, counters } = context.keyspace;
  counters.prefixes.record(prefixOfCalls(context.keyspace, found), "travelled", clockMs);
  const gathering = new Gathering(context.keyspace, gathered, part, found);
  const scope = {
    atMs,
    caller,
    refusalOf: gathering.refusalOf,
    isOneCommand: calls.length === 1,
    hasPatternKeys: hasPatternKeys(part, found),
  };
  return context.within(scope, () => {
    gathering.begin();
    context.effects.isForeign = gathering.isForeign;
    const replies = runCalls(context, calls, protocol);
    const changes = gathering.changes();
    gathering.end();
    context.effects.isForeign = null;
    return { replies, changes };
  });
}
