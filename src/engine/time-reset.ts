// Applies RAFT.RESET_TIME, the only entry at which the keyspace's clock goes back. It visits every key, in steps between which the node
// does other work. Expiry times are changed by ordinary commands, so feeds, Redis replicas and WATCH learn of them as usual.

import { assert } from "../base/assert.ts";
import type { Database } from "../keyspace/database.ts";
import { shiftPauses } from "../keyspace/expiry-pause.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { resetSetting } from "../keyspace/reset-record.ts";
import { noReply } from "../resp/no-reply.ts";
import { nobody } from "./call.ts";
import type { Execution } from "./execution.ts";

export interface ClockChange {
  readonly fromMs: number;
  readonly toMs: number;
  /** Expiry times move with the clock. */
  readonly keepsTtls: boolean;
}

type Steps = Generator<void, void, undefined>;

const keysPerStep = 128;

/** To be called in an entry that was begun at `fromMs`. O(keys + fields with a TTL), in constant memory. */
export function* resetTime(execution: Execution, change: ClockChange): Steps {
  const { keyspace } = execution;
  // Keys that have expired must not be seen again.
  for (let revision = -1; revision !== keyspace.revision; yield) {
    revision = keyspace.revision;
    execution.advanceClock(change.fromMs);
  }
  const actual = { ...change, fromMs: keyspace.clockMs };
  // Their clients send them again, with the rest of their timeouts.
  for (const { id } of [...keyspace.waiters.all()]) execution.end(id, null);
  setClockBack(keyspace, actual);
  for (const database of keyspace.databases) {
    let cursor = 0;
    do {
      const step = database.listing.scan(cursor, keysPerStep, true);
      cursor = step.cursor;
      for (const key of step.entries.map((entry) => entry.key))
        yield* shiftKey(execution, database, key, actual);
      yield;
    } while (cursor !== 0);
  }
}

function setClockBack(keyspace: Keyspace, { fromMs, toMs }: ClockChange): void {
  const { feeds, replicationStream, settings } = keyspace;
  keyspace.setClockBack(toMs);
  settings.set(resetSetting, String(fromMs));
  shiftPauses(settings, fromMs - toMs);
  // The streams' ids stay ahead, so each new entry gets the field `order`.
  for (const { cursor } of feeds.all) cursor.idMs = Math.min(cursor.idMs, toMs);
  if (replicationStream === null) return;
  replicationStream.keptUntilMs = Math.max(0, replicationStream.keptUntilMs - (fromMs - toMs));
  replicationStream.pingedAtMs = Math.min(replicationStream.pingedAtMs, toMs);
}

function* shiftKey(execution: Execution, database: Database, key: string, change: ClockChange): Steps {
  const { following, shard } = execution.keyspace;
  const { fromMs, toMs, keepsTtls } = change;
  const { accessedMs = 0, expireAtMs = 0 } = database.peekStored(key, true) ?? {};
  const shifted = (atMs: number): number => (atMs <= fromMs ? 1 : atMs - (keepsTtls ? fromMs - toMs : 0));
  // An import has the expiry times of its source. A cross-shard transaction runs with those that it has read.
  if (following === null && shard?.transactions.locks.has(key) !== true) {
    if (expireAtMs !== 0 && shifted(expireAtMs) !== expireAtMs)
      run(execution, database, ["PEXPIREAT", key, String(shifted(expireAtMs))]);
    // A field keeps its rank, because all earlier ones have moved as far.
    for (let rank = 0, count = 1; ; count++) {
      const field = database.fieldExpiryAt(key, rank);
      if (field === null || shifted(field.atMs) === field.atMs) break;
      run(execution, database, ["HPEXPIREAT", key, String(shifted(field.atMs)), "FIELDS", "1", field.name]);
      if (field.atMs > fromMs) rank++;
      if (count % keysPerStep === 0) yield;
    }
  }
  const entry = database.peekStored(key, true);
  if (entry === undefined) return;
  // Otherwise eviction would take the key for the most recently used.
  entry.accessedMs = accessedMs > toMs + 1 ? Math.max(0, accessedMs - (fromMs - toMs)) : accessedMs;
}

function run(execution: Execution, { index }: Database, args: readonly string[]): void {
  const { commands, keyspace } = execution;
  const found = commands.lookup(args);
  assert(found.kind === "command" && found.command.scope === "data", "a data command");
  keyspace.openCollections.beginCommand(false);
  execution.replay(
    { command: found.command, args, dbIndex: index, caller: nobody },
    keyspace.clockMs,
    noReply,
  );
  keyspace.openCollections.endCommand();
}
