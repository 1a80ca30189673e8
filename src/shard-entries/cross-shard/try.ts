// RAFT.TRY: a participant tries its prepared part of a pipeline with scripts (pipelined-scripts.ts). It changes no key, but is logged, because
// the revision counts on through a rollback. A duplicate or late entry does no harm.

import { pipelinedScriptsLevel } from "../../base/version.ts";
import { dataCommand } from "../../engine/command.ts";
import { type TextReader, TextWriter } from "../../engine/slots/text-lists.ts";
import { userNameOf } from "../../engine/permissions/user-id.ts";
import { errors } from "../../resp/errors.ts";
import { isReservation } from "../../shard-state/transactions.ts";
import { requestWriter } from "./messages.ts";
import { answerTexts, entryFacts, openEntry } from "./parts.ts";
import { type Trial, trialStops, tryPipeline } from "./pipelined-scripts.ts";
import { storedPartOf } from "./stored-parts.ts";

const publishWord = "publish";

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
  summary: "Internal: tries a prepared part of a pipeline, and rolls it back.",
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
    if (!reader.isValid) return reply.error(errors.syntax);
    const prepared = isReservation(id) ? undefined : keyspace.shard?.transactions.prepared.get(id);
    const part = prepared === undefined ? null : storedPartOf(id, prepared, keyspace.level);
    const { messages, replies, stop }: Trial =
      part?.isPipeline === true && userNameOf(part.caller.user) === userNameOf(caller.user)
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
