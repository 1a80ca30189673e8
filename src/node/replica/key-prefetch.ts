// Commands that are about to run, by the dozen: nearly all name a key first, and the database finds those faster when it hears of
// them together. With 100,000 keys that takes two fifths off the time of a SET (test/bench/keyspace.ts).

import type { Keyspace } from "../../keyspace/keyspace.ts";
import { lookAheadMax } from "../../keyspace/table/key-table.ts";

/** What is known of a command before it runs. */
export interface PrefetchedCall {
  readonly args: readonly string[];
  readonly dbIndex: number;
}

/** Longer ones are rarely keys, and would take time of their own. */
const keyLengthMax = 128;

const keys: string[] = [];

/**
 * Tells the keyspace of the next commands of `calls` from position `from` on, up to the first one for another database. Returns
 * the position from which on it wants to hear more.
 */
export function prefetch(keyspace: Keyspace, calls: readonly PrefetchedCall[], from: number): number {
  const first = calls[from];
  const to = Math.min(calls.length, from + lookAheadMax);
  if (first === undefined || to - from < 2) return to;
  let at = from;
  for (; at < to; at++) {
    const { args, dbIndex } = calls[at] as PrefetchedCall;
    if (dbIndex !== first.dbIndex) break;
    const key = args[isScriptCall(args) ? 3 : 1] ?? "";
    keys[at - from] = key.length <= keyLengthMax ? key : "";
  }
  keyspace.db(first.dbIndex).lookAhead(keys, at - from);
  return at;
}

/** EVAL, FCALL and their variants, by the first two letters: their keys follow the script and a count. A wrong guess only costs time. */
function isScriptCall(args: readonly string[]): boolean {
  if (args.length < 4) return false;
  const letters = (args[0]!.charCodeAt(0) << 8) | args[0]!.charCodeAt(1) | 0x2020;
  return letters === 0x6576 || letters === 0x6663;
}
