// The effects of a transaction whose values travel: each shard's effects name its own keys only.

import { expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import {
  commitArgs,
  type Ending,
  finishArgs,
  prepareArgs,
} from "../../../src/shard-entries/cross-shard/messages.ts";
import { piecesOf } from "../../../src/shard-entries/cross-shard/travelling-values.ts";
import { Shard } from "../../../src/shard-state/shard.ts";
import { CommandHarness, startMs } from "../../commands/harness.ts";
import { EffectLog } from "./effect-log.ts";

const id = `${startMs}-1`;
const ending: Ending = { atMs: startMs, runsPart: false, calls: [], pieces: [], removed: [] };

/** A shard that owns `key` alone, and has locked it for the transaction `lines`. */
function prepared(key: string, setup: readonly string[], lines: readonly string[]): CommandHarness {
  const h = new CommandHarness();
  h.keyspace.shard = Shard.bootstrap(key, [{ first: keySlot(key), last: keySlot(key) }]);
  for (const line of setup) if (line.split(" ")[1] === key) h.run(line);
  const calls = lines.map((line) => ({ dbIndex: 0, args: line.split(" ") }));
  const opening = { keys: [{ dbIndex: 0, key }], isWhole: false, checked: [], watched: [], calls };
  const rest = { probes: [], sent: [], sentBytesMax: 0, overwritten: [], needsMemory: false };
  h.runArgs(prepareArgs(startMs, { ...opening, ...rest, protocol: 2, id, home: "home" }));
  return h;
}

test.each([
  [["SET far v PX 9"], ["RENAME far home"], [`SET home v PXAT ${startMs + 9}`], ["DEL far"]],
  [["SADD home a"], ["SUNIONSTORE far home"], [], ["RESTORE far 0 <bytes> REPLACE ABSTTL"]],
  [["RPUSH far a"], ["LMOVE far home LEFT RIGHT"], ["RPUSH home a"], ["DEL far"]],
  [["SADD far a"], ["SMOVE far home a"], ["SADD home a"], ["DEL far"]],
  [[], ["MSET home 1 far 2", "INCR home", "INCR far"], ["SET home 1; INCR home"], ["SET far 3"]],
])("after %j, %j", (setup, lines, atHome, atOther) => {
  const [home, far] = [prepared("home", setup, lines), prepared("far", setup, [])];
  const [homeLog, farLog] = [new EffectLog(home.effects), new EffectLog(far.effects)];
  const keys = [{ dbIndex: 0, key: "far" }];
  const gathered = [{ shardId: "far", keys, pieces: piecesOf(far.keyspace, keys), existing: [] }];
  const endings = new Map(["home", "far"].map((shardId) => [shardId, ending]));
  home.runArgs(commitArgs(startMs, { id, endings, gathered }));
  far.runArgs(finishArgs(startMs, id, home.keyspace.shard!.transactions.decisions.get(id)!.get("far")!));
  expect([homeLog.takeSteps(), farLog.takeSteps()]).toEqual([atHome, atOther]);
});
