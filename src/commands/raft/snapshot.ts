// RAFT.SNAPSHOT: how a client reads all data of the cluster as they are at one moment (`vlot backup`). The node that leads makes
// a file and lends it; the client reads it in pieces, from the same node, on any connection, and gives it back.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { type LocalCommand, localCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { quiesceCommand } from "../../shard-entries/cross-shard/quiesce.ts";
import { raftFacts } from "./facts.ts";

/** Longest piece of a snapshot in one reply, in bytes. */
const countMax = 1024 * 1024;

const snapshot = localCommand({
  ...raftFacts,
  name: "raft.snapshot",
  databases: "all",
  summary: "Exports a snapshot of all data, which the client reads in chunks.",
  complexity: "O(N) with N bytes of data to create a snapshot; O(1) to read a piece",
  syntax:
    "operation=<CREATE <[format=<RDB | MEMBER>]> | READ <id offset:int count:int> | CLOSE id | QUIESCE milliseconds:int>",
  isAllowedForNodes: true,
  forward(_context, [, word = "", ...rest]) {
    if (word.toLowerCase() !== "quiesce" || rest.length !== 1) return null;
    return { args: [quiesceCommand.name, ...rest], answer: ({ client }, encoded) => client.pass(encoded) };
  },
  run(context, args) {
    const word = (args[1] as string).toLowerCase();
    if (word === "create" && args.length <= 3) runCreate(context, args[2]);
    else if (word === "read" && args.length === 5) runRead(context, args);
    else if (word === "close" && args.length === 3) runClose(context, args[2] as string);
    else context.reply.error(errorFor.wrongArity("raft.snapshot"));
  },
});

/** Answers id, index of the last entry covered, size in bytes, CRC-32; and 1 if it may lack values, because they are corrupt. */
function runCreate({ reply, client, cluster }: LocalContext, word: string | undefined): void {
  const format =
    word === undefined
      ? "snapshot"
      : (["rdb", "member"] as const).find((each) => each === word.toLowerCase());
  if (format === undefined) return reply.error(errors.syntax);
  const error =
    cluster.stateError() ?? (format === "member" ? null : cluster.leaderError(client.link.isEncrypted));
  if (error !== null) return reply.error(error);
  const later = client.answerLater();
  cluster.snapshots.lendSnapshot(format, (result) =>
    later.answer((out) => {
      if ("error" in result) return out.error(result.error);
      out.array(result.mayLackValues === true ? 5 : 4);
      out.bulk(result.id);
      out.integer(result.index);
      out.integer(result.sizeBytes);
      out.integer(result.checksum);
      if (result.mayLackValues === true) out.integer(1);
    }),
  );
}

/** Answers the bytes from `offset` on: fewer than `count` only at the end, where there are none. */
function runRead({ client, reply, cluster: { snapshots } }: LocalContext, args: readonly string[]): void {
  const offset = parseSafeInteger(args[3] as string);
  const count = parseSafeInteger(args[4] as string);
  if (offset === null || offset < 0) return reply.error(errors.offsetOutOfRange);
  if (count === null || count < 1 || count > countMax) return reply.error(errors.snapshotCount);
  const id = args[2] as string;
  const read = (): ((out: typeof reply) => void) => {
    const piece = snapshots.readSnapshot(id, offset, count);
    return (out) => (piece === null ? out.error(errors.snapshotNotLent) : out.bulk(piece));
  };
  const retry = (): void => {
    if (snapshots.isSnapshotReadable(id, offset, count, retry)) later.answer(read());
  };
  if (snapshots.isSnapshotReadable(id, offset, count, retry)) return read()(reply);
  const later = client.answerLater();
}

function runClose({ reply, cluster }: LocalContext, id: string): void {
  if (cluster.snapshots.giveBackSnapshot(id)) reply.ok();
  else reply.error(errors.snapshotNotLent);
}

export const snapshotCommands: readonly LocalCommand[] = [snapshot];
