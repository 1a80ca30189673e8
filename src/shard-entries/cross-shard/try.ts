// RAFT.TRY: a participant tries its prepared part of a pipeline with scripts (pipelined-scripts.ts). It changes no key, but is logged, because
// the revision counts on through a rollback. A duplicate or late entry does no harm.

import { pipelinedScriptsLevel } from "../../base/version.ts";
import { dataCommand } from "../../engine/command.ts";
import type { TextReader } from "../../engine/slots/text-lists.ts";
import { userNameOf } from "../../engine/permissions/user-id.ts";
import { errors } from "../../resp/errors.ts";
import { isReservation } from "../../shard-state/transactions.ts";
import { requestWriter } from "./messages.ts";
import { answerTexts, entryFacts, openEntry } from "./parts.ts";
import { type Trial, trialStops, tryPipeline } from "./pipelined-scripts.ts";
import { storedPartOf } from "./stored-parts.ts";

/** The reply of RAFT.TRY. */
export interface Tried extends Pick<Trial, "stop"> {
  /** How many of the part's calls may be committed. */
  readonly count: number;
  /** As `Transactions.waitingCount`. Only the leader knows it, and it is used only to choose when to have a transaction. */
  readonly waitingCount: number;
}

/** `atMs` is the time of the transaction: the latest of the shards' clocks at PREPARE. */
export function tryArgs(atMs: number, id: string): readonly string[] {
  return requestWriter(tryCommand.name, atMs).text(id).texts;
}

/** Reads the reply of RAFT.TRY. */
export function readTried(reader: TextReader): Tried {
  return {
    count: reader.number(),
    waitingCount: reader.number(),
    stop: trialStops[reader.number(trialStops.length - 1)]!,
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
    if (!reader.isValid) return reply.error(errors.syntax);
    const prepared = isReservation(id) ? undefined : keyspace.shard?.transactions.prepared.get(id);
    const part = prepared === undefined ? null : storedPartOf(id, prepared, keyspace.level);
    const { replies, stop }: Trial =
      part?.isPipeline === true && userNameOf(part.caller.user) === userNameOf(caller.user)
        ? tryPipeline(context, part, Number(args[1]))
        : { replies: [], stop: "state" };
    const numbers = [
      replies.length,
      keyspace.shard?.transactions.waitingCount ?? 0,
      trialStops.indexOf(stop),
    ];
    answerTexts(reply, numbers.map(String));
  },
});
