// Gives a command that blocks on several shards a place among the blocked clients of each key. RAFT.RESERVE waits like any of them. When its
// turn comes, it takes nothing, but reserves the key until the coordinator has run the command and sent RAFT.RELEASE. Meanwhile the later
// clients stay blocked, and commands that may take the element give way (engine/slots/reserved-keys.ts). Reads and pushes do not wait, so a
// reservation is no lock. One whose coordinator has died ends like an abandoned transaction.

import { reservationsLevel } from "../../base/version.ts";
import { type DataCommand, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { TextReader } from "../../engine/slots/text-lists.ts";
import { errors } from "../../resp/errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { endPart } from "../../shard-entries/cross-shard/decisions.ts";
import { permitsUsedKeys } from "../../shard-entries/cross-shard/gateway-rules.ts";
import { requestWriter, reserveName } from "../../shard-entries/cross-shard/messages.ts";
import { entryFacts, openEntry, readFacts, usedKeysIn } from "../../shard-entries/cross-shard/parts.ts";
import { isReservation, type PreparedPart } from "../../shard-state/transactions.ts";
import { type Awaited, awaitedWriter, isReady, readAwaited } from "./await.ts";
import { always } from "./timeout.ts";

/** The replies of RAFT.READY. */
export const readiness = { nothing: 0, available: 1, reserved: 2 } as const;

const facts = { since: "0.16.0", level: reservationsLevel, complexity: "O(N) with N keys" } as const;

/**
 * The RAFT.RESERVE for one shard. Its reply is 1 when a key is reserved, and 0 after RAFT.RELEASE. It ends the reservation `usedId` of the
 * same command, if there is one, and takes over its place.
 */
export function reserveArgs(id: string, usedId: string, awaited: Awaited): readonly string[] {
  return awaitedWriter(reserve.name, awaited).text(usedId).text(id).texts;
}

const reserve = dataCommand({
  ...entryFacts,
  ...facts,
  name: reserveName,
  summary:
    "Internal: waits for its turn among the blocked clients of the keys, and reserves one that has an element.",
  usedKeys: usedKeysIn,
  permitsGateway: permitsUsedKeys,
  waits: always,
  run(context, args) {
    const { keyspace, reply } = context;
    const { shard } = keyspace;
    const reader = new TextReader(args, 2);
    const awaited = readAwaited(reader);
    const [usedId, id] = [reader.text(), reader.text()];
    if (shard === null) return reply.error(shardErrors.notOneOfSeveral);
    if (awaited === null || !isReservation(id) || !context.mayWait) return reply.error(errors.syntax);
    const used = isReservation(usedId) ? shard.transactions.prepared.get(usedId) : undefined;
    if (shard.transactions.ended.has(id) || shard.transactions.prepared.has(id)) reply.integer(0);
    else reserveOrWait(context, args, awaited, used);
    // Last, so that the same waiters are tried again on every replica.
    if (used !== undefined) endPart(keyspace, usedId, false);
  },
});

function reserveOrWait(
  context: DataContext,
  args: readonly string[],
  awaited: Awaited,
  used: PreparedPart | undefined,
): void {
  const { shard, waiters } = context.keyspace;
  const { transactions } = shard!;
  const { group, type } = awaited;
  const formerId = used === undefined ? undefined : Number(used.texts[0]);
  const keys = awaited.keys.map(({ key }) => key);
  const isFree = (key: string): boolean => key === used?.keys[0] || !transactions.reserved.has(key);
  const ready = keys.find((key, at) => isFree(key) && isReady(context, awaited, at));
  if (ready === undefined)
    return context.waitFor({ type, keys, deadlineMs: Infinity, args, group, formerId });
  const texts = [String(formerId ?? (context.retriedId || waiters.nextId()))];
  transactions.prepare(args.at(-1)!, { home: shard!.id, isWhole: false, keys: [ready], texts });
  context.reply.integer(1);
}

/** The RAFT.RELEASE for a RAFT.RESERVE with this id, whose first key is `key`. It is sent in the same database. */
export function releaseArgs(id: string, key: string): readonly string[] {
  return requestWriter(release.name, 0).text(id).text(key).texts;
}

const release = dataCommand({
  ...entryFacts,
  ...facts,
  name: "raft.release",
  summary: "Internal: ends a reservation, or the wait for it.",
  complexity: "O(N) with N clients that have blocked earlier on the key",
  permitsGateway: () => true,
  run(context, args) {
    const reader = openEntry(context, args);
    const [id, key] = [reader.text(), reader.text()];
    if (!reader.isValid || !isReservation(id)) return context.reply.error(errors.syntax);
    if (endPart(context.keyspace, id, false) === undefined) endWait(context, id, key);
    context.reply.ok();
  },
});

function endWait(context: DataContext, id: string, key: string): void {
  for (const { id: waiterId, wait } of context.keyspace.waiters.waitingFor({ dbIndex: context.dbIndex, key }))
    if (wait.args[0] === reserve.name && wait.args.at(-1) === id)
      return void context.end(waiterId, (reply) => reply.integer(0));
}

/** `RAFT.READY key id` replies with a `readiness`. A key that is reserved under that id is available. */
export const readyCommand = dataCommand({
  ...readFacts,
  ...facts,
  name: "raft.ready",
  summary: "Internal: tells whether a key exists, and whether it is reserved for another client.",
  keys: ["RO"],
  complexity: "O(1)",
  syntax: "key id",
  permitsGateway: (args, rights, dbIndex) => rights.mayName({ dbIndex, key: args[1]! }),
  run({ db, keyspace: { shard }, reply }, [, key = "", id = ""]) {
    if (db.peek(key, true) === undefined) return reply.integer(readiness.nothing);
    const isOwn = shard?.transactions.prepared.get(id)?.keys[0] === key;
    reply.integer(
      isOwn || shard?.transactions.reserved.has(key) !== true ? readiness.available : readiness.reserved,
    );
  },
});

export const reservationCommands: readonly DataCommand[] = [reserve, release, readyCommand];
