// RAFT.TRY: a participant tries its prepared part of a pipeline with scripts (pipelined-scripts.ts), or another part whose trial at
// PREPARE is outdated. It changes no key, but is logged, because the revision counts on through a rollback. A duplicate or late entry does no harm.

import { pipelinedScriptsLevel } from "../../base/version.ts";
import { dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { bytesOfTexts, type TextReader, TextWriter } from "../../engine/slots/text-lists.ts";
import { userNameOf } from "../../engine/permissions/user-id.ts";
import { errors } from "../../resp/errors.ts";
import { isReservation } from "../../shard-state/transactions.ts";
import { requestWriter } from "./messages.ts";
import { answerTexts, entryFacts, openEntry } from "./parts.ts";
import { type Trial, trialStops, tryPipeline } from "./pipelined-scripts.ts";
import { canBeRolledBack, type StoredPart, storedPartOf, tryPart } from "./stored-parts.ts";

const publishWord = "publish";
const againWord = "again";

/** The reply of RAFT.TRY. */
export interface Tried extends Pick<Trial, "messages" | "stop"> {
  /** How many of the part's calls may be committed. */
  readonly count: number;
  /** As `Transactions.waitingCount`. Only the leader knows it, and it is used only to choose when to have a transaction. */
  readonly waitingCount: number;
}

/** `atMs` is the time of the transaction: the latest of the shards' clocks at PREPARE. `mayPublish` needs the rule `widensPipelines`. */
export function tryArgs(atMs: number, id: string, mayPublish: boolean): readonly string[] {
  const writer = requestWriter(tryCommand.name, atMs).text(id);
  return (mayPublish ? writer.text(publishWord) : writer).texts;
}

/** For a part that is no pipeline, with the rule `undoesOperations`. The reply has the size of the part's replies, or is a limit's error. */
export function tryAgainArgs(atMs: number, id: string): readonly string[] {
  return requestWriter(tryCommand.name, atMs).text(id).text(againWord).texts;
}

/** Reads the reply of RAFT.TRY. */
export function readTried(reader: TextReader): Tried {
  return {
    count: reader.number(),
    waitingCount: reader.number(),
    stop: trialStops[reader.number(trialStops.length - 1)]!,
    messages: new Map(reader.isAtEnd ? [] : reader.calls().map((message) => [reader.number(), message])),
  };
}

export const tryCommand = dataCommand({
  ...entryFacts,
  name: "raft.try",
  summary: "Internal: tries a prepared part of a transaction or pipeline, and rolls it back.",
  since: "0.18.0",
  level: pipelinedScriptsLevel,
  runsOthers: true,
  // The calls are those of a PREPARE, which has been checked.
  permitsGateway: (_args, rights) => rights.hasUser,
  run(context, args) {
    const { caller, keyspace, reply } = context;
    const reader = openEntry(context, args);
    const id = reader.text();
    const mayPublish = reader.skips(publishWord) && keyspace.rules.widensPipelines;
    const isAgain = reader.skips(againWord) && keyspace.rules.undoesOperations;
    if (!reader.isValid) return reply.error(errors.syntax);
    const prepared = isReservation(id) ? undefined : keyspace.shard?.transactions.prepared.get(id);
    const part = prepared === undefined ? null : storedPartOf(id, prepared, keyspace.level);
    const isOwn = part !== null && userNameOf(part.caller.user) === userNameOf(caller.user);
    if (isAgain) return tryAgain(context, isOwn && !part.isPipeline ? part : null, Number(args[1]));
    const { messages, replies, stop }: Trial =
      isOwn && part.isPipeline
        ? tryPipeline(context, part, Number(args[1]), mayPublish)
        : { replies: [], stop: "state", messages: new Map() };
    if (replies.length > 0) keyspace.shard!.transactions.reserveMemory(id, context.room.peakBytes);
    const writer = new TextWriter()
      .number(replies.length)
      .number(keyspace.shard?.transactions.waitingCount ?? 0)
      .number(trialStops.indexOf(stop));
    if (messages.size > 0) writer.calls([...messages.values()]);
    for (const at of messages.keys()) writer.number(at);
    answerTexts(reply, writer.texts);
  },
});

/** The COMMIT of a part that is no longer prepared fails anyway. */
function tryAgain(context: DataContext, part: StoredPart | null, atMs: number): void {
  const { attempts, keyspace, reply, room } = context;
  if (part === null || !attempts.needsLimits || !canBeRolledBack(context, part.calls))
    return answerTexts(reply, ["0"]);
  const { failure, replies } = tryPart(context, part, atMs, false);
  if (typeof failure === "string") return reply.error(failure);
  keyspace.shard!.transactions.reserveMemory(part.id, room.peakBytes);
  answerTexts(reply, [String(bytesOfTexts(replies))]);
}
