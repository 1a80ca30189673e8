// What clients send while a log is recorded. A step is `{ pipeline }`, sent by the main connection, or `{ aside }`, a command that waits or
// subscribes on a connection of its own. A server refuses what its feature level does not have, so one workload serves all levels.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { SeededRandom } from "../../src/base/random.ts";
import { splitArguments } from "../../src/base/split-arguments.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandGenerator } from "../differential/generator/generator.ts";
import { table } from "./replay.ts";
import { dumpOf } from "../../src/rdb/dump.ts";

const generatedCount = 350;
const pipelineLengthMax = 8;
const range = (length, make) => Array.from({ length }, (_, at) => make(at)).flat();
const pipelineOf = (...lines) => ({ pipeline: lines.map((line) => splitArguments(line)) });
const aside = (line) => ({ aside: splitArguments(line) });

/** `address` is the server's own, as host and port. */
export function workload({ seed, address, stopsScript }) {
  const random = new SeededRandom(seed);
  const generator = new CommandGenerator(
    allCommands.filter(
      ({ group }) =>
        ![
          "json",
          "search",
          "bf",
          "cf",
          "cms",
          "topk",
          "tdigest",
          "timeseries",
          "suggestion",
          "server",
          "cluster",
        ].includes(group),
    ),
    seed,
  );
  return [
    ...everyWrite(),
    ...blockedClients(),
    ...growingCollections(),
    ...generated(generator, random),
    // Effects are derived from here on.
    pipelineOf("CHANGEFEED CREATE changes MAXLEN 20 VALUES", "ACL SETUSER reader on >secret ~a* +@read"),
    aside("PSYNC ? -1"),
    ...generated(generator, random),
    ...documents(),
    ...restrictedToDatabases(),
    pipelineOf("CHANGEFEED DROP changes", "ACL DELUSER reader", "SWAPDB 0 2", "FLUSHDB", "FLUSHALL"),
    pipelineOf("SET m v", `MIGRATE ${address.join(" ")} m 3 5000`),
    pipelineOf("CLUSTER PINDB 7", "SELECT 7", "MSET p 1 q 2", "DEL p q", "SELECT 0", "CLUSTER UNPINDB 7"),
    ...(stopsScript ? [stoppedScript()] : []),
    ...eviction(),
    pipelineOf("RAFT.FOLLOW BEGIN i", "RAFT.FOLLOW RUN i '' 1 0 3 SET f v", "SET f w", "RAFT.FOLLOW END i"),
  ];
}

/** Below feature level 18 the user is refused, and `default` runs the commands. */
function restrictedToDatabases() {
  const script = `EVAL "redis.call('SELECT', 2) return {redis.pcall('INCR', 'n'), redis.pcall('SELECT', 0)}" 0`;
  return [
    pipelineOf(
      "ACL SETUSER tenant on >secret ~* +@all db=1,2 (~* +@all db=0)",
      "FT.CREATE shared SCHEMA t TAG",
    ),
    pipelineOf("AUTH tenant secret", `EVAL "return redis.pcall('XADD', 'changes', '*', 'f', 'v')" 0`),
    pipelineOf("ACL SETUSER tenant clearselectors", "SELECT 1", "SET t 1", "COPY t t DB 2", script),
    pipelineOf(
      "FT.DROPINDEX shared",
      "MULTI",
      "ACL SETUSER tenant db=2",
      "INCR t",
      "SELECT 2",
      "INCR t",
      "EXEC",
    ),
    pipelineOf("RESET", "ACL DELUSER tenant"),
  ];
}

/** Calls that succeed, of the commands for which random arguments rarely do. */
function everyWrite() {
  const payload = dumpOf(10).replaceAll(
    /./gs,
    (char) => `\\x${char.charCodeAt(0).toString(16).padStart(2, "0")}`,
  );
  const library = `"#!lua name=l\\nredis.register_function('f', function(k) return redis.call('INCR', k[1]) end)"`;
  return [
    pipelineOf(`FUNCTION LOAD ${library}`, "FCALL f 1 n", "FUNCTION DELETE l", "FUNCTION FLUSH"),
    pipelineOf('FUNCTION RESTORE "\\x0a\\x00\\x5d\\x9b\\x5c\\x40\\x0f\\x7f\\xa2\\xda"', "SCRIPT FLUSH"),
    pipelineOf("SCRIPT LOAD 'return 1'", "EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0"),
    pipelineOf("CONFIG SET notify-keyspace-events KEA", "CONFIG SET stream-node-max-entries 4"),
    pipelineOf(
      "SET w 1",
      "WATCH w none",
      "MULTI",
      "INCR w",
      "GET w",
      "EXEC",
      "PFADD p a",
      "PFDEBUG TODENSE p",
    ),
    pipelineOf("WATCH w", "DEL w p", "MULTI", "INCR w", "EXEC", "SET e v PX 1", "HSET e2 f v g w"),
    pipelineOf("HPEXPIRE e2 1 FIELDS 1 f", "PUBLISH c m", "SPUBLISH c m"),
    pipelineOf("ZADD ez 1 a 2 b", "ZREMRANGEBYRANK ez 0 0", `RESTORE-ASKING er 0 "${payload}"`),
    pipelineOf("XADD ex 1-0 f v", "XADD ex 2-0 f v", "XSETID ex 3-0", "XIDMPRECORD ex p m 1-0"),
    pipelineOf("XGROUP CREATE ex g 0", "XREADGROUP GROUP g c STREAMS ex >", "XNACK ex g FAIL IDS 1 1-0"),
    pipelineOf("XACKDEL ex g IDS 1 1-0", "XDELEX ex IDS 1 2-0"),
    aside("SUBSCRIBE c"),
  ];
}

function blockedClients() {
  const waits = [
    ...["BLPOP q 0", "BRPOP q 0", "BLMOVE q r LEFT RIGHT 0", "BRPOPLPUSH r t 0", "BLMPOP 0 1 t LEFT COUNT 2"],
    ...["BZPOPMIN zq 0", "BZPOPMAX zq 0", "BZMPOP 0 1 zq MIN", "XREADGROUP GROUP g c BLOCK 0 STREAMS xq >"],
    "BLPOP never 0",
  ];
  return [
    pipelineOf("XGROUP CREATE xq g $ MKSTREAM"),
    ...waits.map(aside),
    pipelineOf("RPUSH q 1 2 3 4", "ZADD zq 1 a 2 b 3 c 4 d", "XADD xq 1-1 f v", "BLPOP none 0.001"),
    pipelineOf("CLIENT KILL TYPE normal"),
  ];
}

/** Each type grows past the limits of its compact encodings one element at a time, and shrinks again. */
function growingCollections() {
  const count = 132;
  const calls = (make) => ({ pipeline: Array.from({ length: count }, (_, at) => splitArguments(make(at))) });
  const both = (...makers) => makers.map(calls);
  return [
    ...both(
      (at) => `HSET gh f${at} ${"v".repeat(at % 40)}${at}`,
      (at) => `HDEL gh f${at * 2}`,
    ),
    ...both(
      (at) => `SADD gs ${at < 100 ? at * 37 ** (at % 7) : `m${at}`}`,
      () => "SPOP gs",
    ),
    ...both(
      (at) => `ZADD gz ${(at * 7) % 13}.5 m${at}`,
      () => "ZPOPMIN gz",
    ),
    ...both(
      (at) => `LPUSH gl ${"e".repeat(at)}0`,
      () => "RPOP gl",
    ),
    ...both(
      (at) => `XADD gx ${at + 1}-0 f${at >> 5} ${at}`,
      (at) => `XDEL gx ${at * 2}-0`,
    ),
    {
      pipeline: [
        ["SADD", "gi", ...range(512, (at) => `${at}`)],
        ["SADD", "gi", "512"],
        ["SPOP", "gi", "3"],
      ],
    },
    { pipeline: [100, 5000, 70_000, 70_000].map((length) => ["SET", "gv", "v".repeat(length)]) },
    pipelineOf("APPEND gv w", "DEL gh gs gz gl gx gi gv"),
  ];
}

function generated(generator, random) {
  const steps = [];
  for (let count = 0; count < generatedCount;) {
    const length = 1 + random.below(pipelineLengthMax);
    const calls = Array.from({ length }, () => generator.next().args).filter(isRepeatable);
    count += length;
    const isTransaction = random.below(8) === 0;
    steps.push({
      pipeline: isTransaction ? [["MULTI"], ["INCR", "t"], ...calls, ["EXEC"]] : calls.map(logged),
    });
  }
  return steps;
}

/** Access times are not replicated. */
function isRepeatable(args) {
  return !/^(object (idletime|freq)|debug)/i.test(args.join(" "));
}

/** A read gets into the log inside a script. */
export function logged(args) {
  const found = table.lookup(args);
  if (found.kind === "error" || found.isWrite || found.command.flags.includes("noscript")) return args;
  return ["EVAL", "return redis.pcall(unpack(ARGV))", "0", ...args];
}

function documents() {
  return [
    pipelineOf("FT.CREATE i ON JSON SCHEMA $.a AS a NUMERIC", "FT.ALTER i SCHEMA ADD $.t AS t TAG"),
    pipelineOf("FT.ALIASADD j i", "FT.ALIASUPDATE k i", "FT.ALIASDEL j"),
    ...callsIn("json-replies.txt", "JSON."),
    pipelineOf("FT.SYNUPDATE i g a b", "FT.DICTADD words a b", "FT.DICTDEL words a"),
    pipelineOf("FT.DROPINDEX i DD", "FT.CREATE h PREFIX 1 none: SCHEMA t TEXT", "FT.DROP h"),
    pipelineOf("SELECT 3"),
    ...callsIn("bloom-replies.txt", "BF.").filter(({ pipeline: [args] }) => !args.includes("large")),
    pipelineOf("SELECT 4"),
    ...callsIn("suggestion-replies.txt", "FT.SUG"),
    pipelineOf("SELECT 0"),
  ];
}

export function callsIn(script, prefix) {
  const lines = readFileSync(join(import.meta.dir, "../commands", script), "latin1").split("\n");
  return lines
    .filter((line) => line.startsWith(prefix))
    .map((line) => ({ pipeline: [logged(splitArguments(line))] }));
}

/** The counter tells after how many calls the script was stopped, and so what they were charged. */
function stoppedScript() {
  const calls = [
    "'SET', 's', i",
    "'HSET', 'h', i % 50, 'v'",
    "'HGET', 'h', i % 70",
    "'LPUSH', 'l', i",
    "'RPOP', 'l'",
  ];
  calls.push(
    "'SADD', 'e', 'm' .. i % 90",
    "'ZADD', 'z', i % 7, i % 60",
    "'XADD', 'x', 'MAXLEN', 9, '*', 'f', i",
  );
  const body = calls.map((call) => `redis.call(${call}) redis.call('INCR', 'calls')`).join(" ");
  return pipelineOf(
    "CONFIG SET script-max-steps 10000000",
    `EVAL "for i = 1, 1e9 do ${body} end" 0`,
    "FLUSHALL",
  );
}

function fill(prefix) {
  return range(12, (at) => ({ pipeline: [["SET", `${prefix}${at}`, "v".repeat(3000)]] }));
}

function eviction() {
  return [
    pipelineOf("CONFIG SET maxmemory 20000"),
    ...fill("full"),
    pipelineOf("CONFIG SET maxmemory-policy allkeys-lru"),
    ...fill("evicted"),
    pipelineOf("CONFIG SET maxmemory 0"),
  ];
}
