// Prefetches the keys of the next commands into the CPU cache. Nearly all commands name a key first, and the key table finds several keys
// faster together than one by one. With 100,000 keys that takes two fifths off the time of a SET (test/bench/keyspace.ts).

import type { Arguments } from "../base/argument-views.ts";
import type { ByteString } from "../base/byte-range.ts";
import type { Call } from "../engine/call.ts";
import { unwatchedCallsIn } from "../engine/transactions/codec.ts";
import type { Database } from "../keyspace/database.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { lookAheadMax } from "../keyspace/table/key-table.ts";

/** Longer ones are rarely keys, and would take time of their own. */
const keyLengthMax = 128;

const keys = new Array<ByteString>(lookAheadMax).fill("");
let keyCount = 0;

/** Tells the keyspace of `calls` in `[from, to)`, up to `lookAheadMax` of them and up to the first one for another database. */
export function prefetch(keyspace: Keyspace, calls: readonly Call[], from: number, to = calls.length): void {
  const end = Math.min(to, from + lookAheadMax);
  if (end - from < 2) return;
  const { dbIndex } = calls[from]!;
  const db = keyspace.db(dbIndex);
  for (let at = from; at < end && calls[at]!.dbIndex === dbIndex; at++) {
    const call = calls[at]!;
    const args = call.views?.all ?? call.args;
    if (call.command.isTransaction === true) addKeysOfTransaction(db, args);
    // The keys of a script follow its name and their count.
    else addKey(db, args, call.command.script === undefined ? 1 : 3);
  }
  flush(db);
}

function addKeysOfTransaction(db: Database, args: Arguments): void {
  const calls = unwatchedCallsIn(args);
  for (let left = lookAheadMax; left > 0 && calls?.next() === true; left--) addKey(db, args, calls.from + 1);
}

function addKey(db: Database, args: Arguments, place: number): void {
  if (keyCount === lookAheadMax) flush(db);
  keys[keyCount++] = place < args.length && args[place]!.length <= keyLengthMax ? args[place]! : "";
}

function flush(db: Database): void {
  db.lookAhead(keys, keyCount);
  keyCount = 0;
}
