// RAFT.CHANGES: a node of another shard fetches the changes of this shard's keys, for its own clients. It is a long poll that any node
// answers from what it has applied, so it writes no log entry (server/messaging/change-buffer.ts).

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import type { ChangeBatch, ChangeCursor, ChangeKind } from "../../engine/ports/changes-port.ts";
import { errors } from "../../resp/errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { localCommand } from "../../engine/command.ts";
import { raftFacts } from "./facts.ts";
import { nodeRefusal } from "./known-nodes.ts";
import { answerTexts } from "../../shard-entries/cross-shard/parts.ts";

/** The longest time that a poll stays unanswered. */
export const pollWaitMs = 500;

/** The last argument of a poll whose answer is to end with the shard's `usersDigest`. */
export const usersWord = "users";

/** The poll for the changes of `shardId` after `cursor`. */
export function changesArgs(
  shardId: string,
  kind: ChangeKind,
  cursor: ChangeCursor,
  readerId: number | null,
): readonly string[] {
  const numbers = [cursor.count, cursor.revision].concat(readerId ?? []);
  return [changesCommand.name, shardId, kind, cursor.bufferId, ...numbers.map(String)];
}

/** Decodes the answer to a poll. */
export function batchIn(texts: readonly string[]): ChangeBatch {
  const cursor = { bufferId: texts[0] ?? "", count: Number(texts[1]), revision: Number(texts[2]) };
  return { cursor, isComplete: texts[3] === "1", texts: texts.slice(4) };
}

export const changesCommand = localCommand({
  ...raftFacts,
  name: "raft.changes",
  needsData: true,
  since: "0.12.0",
  summary: "Internal: waits for changes of keys, for the clients of another shard.",
  internal: true,
  syntax: "shard-id kind buffer-id count:int revision:int [node-id:int] [word]",
  isAllowedForNodes: true,
  // A subscriber must not get the notifications of earlier writes, which this node may have yet to apply.
  readsReplicated: (_, [, , kind, bufferId]) => kind === "events" && bufferId === "",
  run({ client, cluster, config, reply, server }, [, shardId, kind, bufferId = "", ...numbers]) {
    const [count = null, revision = null, readerId = null] = numbers.map((text) => parseSafeInteger(text));
    const insecure = nodeRefusal(client, config);
    if (insecure !== null) return reply.error(insecure);
    if ((kind !== "keys" && kind !== "events") || count === null || revision === null)
      return reply.error(errors.syntax);
    if (cluster.keyspace?.shard?.id !== shardId) return reply.error(shardErrors.otherShard);
    const refusal = server.shardChanges.refusal();
    if (refusal !== null) return reply.error(refusal);
    const later = client.answerLater();
    server.shardChanges.read(
      kind,
      { bufferId, count, revision },
      readerId,
      ({ cursor, isComplete, texts }) => {
        const head = [cursor.bufferId, String(cursor.count), String(cursor.revision), isComplete ? "1" : "0"];
        const tail = numbers[3] === usersWord ? [String(cluster.keyspace?.editions?.usersDigest ?? 0)] : [];
        later.answer((out) => answerTexts(out, [...head, ...texts, ...tail]));
      },
    );
  },
});
