// The exact effects of commands. test/differential/effects.test.ts checks on real servers that they reproduce the data.

import { expect, test } from "bun:test";
import { splitArguments } from "../../../src/base/split-arguments.ts";
import { elementCommands } from "../../../src/engine/effects/rebuilding.ts";
import { contentOf } from "../../support/value-content.ts";
import { CommandHarness, startMs } from "../../commands/harness.ts";
import { EffectLog } from "./effect-log.ts";

const now = startMs;
const stream = "XADD x 1 f v, XADD x 2 f v, XADD x 3 f v, XGROUP CREATE x g 0";
const read = `${stream}, XREADGROUP GROUP g c COUNT 2 STREAMS x >`;
const library = `"#!lua name=l\\nredis.register_function('f', function() end)"`;

/** Commands, of which the last is looked at, and its steps. */
const cases: readonly (readonly [commands: string, ...steps: string[]])[] = [
  ["set k v", "set k v"],
  ["SET k v NX EX 2 GET", `SET k v PXAT ${now + 2000}`],
  ["SET k v, SET k w NX"],
  ["SET k v, SET k w IFEQ v", "SET k w"],
  ["SET k v, SET k w PXAT 1", "DEL k"],
  ["PSETEX k 5 v", `SET k v PXAT ${now + 5}`],
  ["MSETEX 2 a 1 b 2 PX 5", `SET a 1 PXAT ${now + 5}; SET b 2 PXAT ${now + 5}`],
  ["SET k v, GETDEL k", "DEL k"],
  ["SET k v, DELEX k IFEQ v", "DEL k"],
  ["SET k v EX 9, GETEX k PERSIST", "PERSIST k"],
  ["SET k v, EXPIRE k 3 NX", `PEXPIREAT k ${now + 3000}`],
  ["SET k v, PEXPIREAT k 9223372036854775807", "PEXPIREAT k 9223372036854775807"],
  ["SET k v, EXPIRE k -1", "DEL k"],
  ["SET k 1, INCRBYFLOAT k 0.5", "SET k 1.5 KEEPTTL"],
  ["SET k v, INCR k"],
  ["DEL k"],
  ["SET a c, SET b A, BITOP DIFF d a b", 'SET d "'],
  ["SET a c, BITOP OR d a b", "BITOP OR d a b"],
  ["BITFIELD b INCRBY u8 #1 300 GET u8 0", "BITFIELD b SET u8 8 44"],
  ["XGROUP CREATE x g $ MKSTREAM", "XGROUP CREATE x g 0-0 ENTRIESREAD -1 MKSTREAM"],
  [`${stream}, XSETID x 9`, "XSETID x 9-0 ENTRIESADDED 3 MAXDELETEDID 0-0"],
  ["PFADD p a", "SET p <bytes>"],
  ["PFADD p a, PFDEBUG TODENSE p, PFADD p b", "PFADD p b"],
  ["PFADD p a, PFCOUNT p"],
  ["HSET h f 1, HINCRBYFLOAT h f 0.5", "HSET h f 1.5"],
  ["HSETEX h PX 5 FIELDS 1 f 1, HINCRBYFLOAT h f 1", `HSET h f 2; HPEXPIREAT h ${now + 5} FIELDS 1 f`],
  ["HSET h f 1, HEXPIRE h 1 NX FIELDS 2 f none", `HPEXPIREAT h ${now + 1000} FIELDS 1 f`],
  ["HSET h f 1, HEXPIRE h 0 FIELDS 1 f", "HDEL h f"],
  ["HSET h f 1, HGETDEL h FIELDS 1 f", "HDEL h f"],
  ["SADD s a, SPOP s", "SREM s a"],
  ["SADD s a b, SPOP s 5", "DEL s"],
  ["RPUSH l a b, BLMPOP 0 2 none l RIGHT COUNT 9", "RPOP l 2"],
  ["BLPOP l 0, RPUSH l a", "RPUSH l a", "LPOP l"],
  ["BRPOPLPUSH l m 0, RPUSH l a", "RPUSH l a", "LMOVE l m RIGHT LEFT"],
  ["BZPOPMAX z 0, ZADD z 0x10 a", "ZADD z 16 a", "ZPOPMAX z"],
  ["RAFT.GIVEBACK 3 l a b BLMPOP 0 1 l LEFT", "LPUSH l b a"],
  ["ZADD z 1 a, ZINCRBY z 0.5 a", "ZADD z 1.5 a"],
  ["ZADD z 1 a 2 b 3 c, ZREMRANGEBYSCORE z (1 inf", "ZREMRANGEBYRANK z 1 2"],
  ["ZADD z 1 a, ZUNIONSTORE u 1 z", "RESTORE u 0 <bytes> REPLACE ABSTTL"],
  ["RPUSH l 1, SORT l"],
  ["XADD x * f v", `XADD x ${now}-0 f v`],
  [`${stream}, XADD x MINID 3 4 f v`, "XADD x MAXLEN = 2 4-0 f v"],
  [`${stream}, XTRIM x MAXLEN ~ 0`, "XTRIM x MAXLEN = 0"],
  [
    read,
    `XGROUP CREATECONSUMER x g c; XCLAIM x g c 0 1-0 2-0 TIME ${now} RETRYCOUNT 1 FORCE JUSTID; XGROUP SETID x g 2-0 ENTRIESREAD 2`,
  ],
  [
    `${read}, XDEL x 1, XAUTOCLAIM x g c 0 0`,
    `XACK x g 1-0; XCLAIM x g c 0 2-0 TIME ${now} RETRYCOUNT 2 FORCE JUSTID`,
  ],
  [`${read}, XNACK x g FAIL IDS 1 1`, "XCLAIM x g  0 1-0 TIME 0 RETRYCOUNT 1 FORCE JUSTID"],
  [`${read}, XACKDEL x g IDS 2 1 3`, "XACK x g 1-0; XDEL x 1-0"],
  [`${read}, XTRIM x MAXLEN 2 DELREF`, "XACK x g 1-0; XTRIM x MAXLEN = 2"],
  [
    `${read}, XACK x g 2, XTRIM x MAXLEN 0 ACKED`,
    "XDEL x 2-0; XTRIM x MAXLEN = 2; XSETID x 3-0 MAXDELETEDID 0-1",
  ],
  ["XGROUP CREATE x g 0 MKSTREAM, XREADGROUP GROUP g c BLOCK 0 STREAMS x >", "XGROUP CREATECONSUMER x g c"],
  ["SET k v, RAFT.EVICT 99 k", "DEL k"],
  ["SET k v, MOVE k 2", "MOVE k 2"],
  ["SWAPDB 0 1", "SWAPDB 0 1"],
  ["FLUSHDB", "FLUSHDB"],
  ["PUBLISH c m", "PUBLISH c m"],
  [`FUNCTION LOAD ${library}`, "FUNCTION LOAD REPLACE <bytes>"],
  [`FUNCTION LOAD ${library}, FUNCTION DELETE l`, "FUNCTION DELETE l"],
  ["FUNCTION FLUSH"],
  [
    `EVAL "redis.call('incr','a') redis.call('select',1) redis.call('incr','b') error('x')" 0`,
    "incr a; 1: incr b",
  ],
  ["RAFT.FOLLOW BEGIN i, RAFT.FOLLOW RUN i '' 1 0 5 SET k v PXAT 5", "SET k v PXAT 5"],
];

test.each(cases.map(([commands, ...steps]) => [commands, steps] as const))("%s", (commands, steps) => {
  const h = new CommandHarness();
  const lines = commands.split(/, (?=[A-Z])/);
  for (const line of lines.slice(0, -1)) h.send(splitArguments(line)!);
  const log = new EffectLog(h.effects);
  h.send(splitArguments(lines.at(-1)!)!);
  expect(log.takeSteps()).toEqual(steps);
});

test("elementCommands() builds an equal value of each type", () => {
  const h = new CommandHarness();
  const numbers = Array.from({ length: 1500 }, (_, at) => String(at));
  for (const name of ["RPUSH", "SADD", "ZADD", "HSET"]) h.runArgs([name, name, ...numbers]);
  for (const line of `${read}, XDEL x 2, HEXPIRE HSET 9 FIELDS 1 2`.split(", ")) h.run(line);
  const db = h.keyspace.db(0);
  for (const key of ["RPUSH", "SADD", "ZADD", "HSET", "x"]) {
    const value = db.peek(key)!.object!;
    const content = contentOf(value);
    for (const args of [...elementCommands("copy", value, h.keyspace.level)]) h.runArgs(args);
    expect(contentOf(db.peek("copy")!.value)).toEqual(content);
    h.run("DEL copy");
  }
});
