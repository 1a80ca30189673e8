// Commands that are about to run, by the dozen: nearly all name a key first, and the database finds those faster when it hears of
// them together. With 100,000 keys that takes two fifths off the time of a SET (test/bench/keyspace.ts).

import type { ByteString } from "../../base/byte-range.ts";
import type { Call } from "../../engine/call.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { lookAheadMax } from "../../keyspace/table/key-table.ts";

/** Longer ones are rarely keys, and would take time of their own. */
const keyLengthMax = 128;

const keys = new Array<ByteString>(lookAheadMax).fill("");

/** Tells the keyspace of the first `count` of `calls`, at most `lookAheadMax`, up to the first one for another database. */
export function prefetch(keyspace: Keyspace, calls: readonly Call[], count: number): void {
  if (count < 2) return;
  const { dbIndex } = calls[0]!;
  let at = 0;
  for (; at < count && calls[at]!.dbIndex === dbIndex; at++) {
    const call = calls[at]!;
    const args = call.views?.all ?? call.args;
    // The keys of a script follow its name and their count.
    const place = call.command.script === undefined ? 1 : 3;
    keys[at] = place < args.length && args[place]!.length <= keyLengthMax ? args[place]! : "";
  }
  keyspace.db(dbIndex).lookAhead(keys, at);
}
