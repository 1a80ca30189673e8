// What clients say within a session beside plain commands on data: transactions, scripts, waiting, messages, and what
// steers the connection. Of each what works and what does not. `<a>` is the ID of the connection `a`.

import type { SeededRandom } from "../../../src/base/random.ts";
import { sha1Hex } from "../../../src/script/script-engine.ts";
import type { Args } from "../targets/target.ts";
import { chance, pick } from "../generator/values.ts";

/** The keys that the command generator fills with lists, sorted sets and streams, so that those who wait are served. */
const lists = ["l1", "l2", "l3"];
const sortedSets = ["z1", "z2", "z3"];
const streams = ["x1", "x2"];
const keys = ["a", "b", "n", "none", "h1", "s1", ...lists, ...sortedSets, ...streams];

const channels = ["news", "sport", "weather"];
const patterns = ["n*", "*r*", "[ns]*"];

/** Scripts that run the command in their arguments. */
export const callingScripts: readonly string[] = [
  "return redis.pcall(unpack(ARGV))",
  "return redis.call(unpack(ARGV))",
  "redis.call('SET', 'a', 'x') return redis.call(unpack(ARGV))",
  "redis.setresp(3) return {redis.pcall(unpack(ARGV))}",
  "local r = redis.pcall(unpack(ARGV)) return type(r)",
  "#!lua flags=no-writes\nreturn redis.pcall(unpack(ARGV))",
  "#!lua flags=allow-stale\nreturn redis.call(unpack(ARGV))",
];

const otherScripts = [
  // How many got it no script may know.
  "redis.call('PUBLISH', 'none', 'script')",
  "return {1, 2.5, 'x', {ok='fine'}, {err='bad'}, false, true}",
  "return redis.error_reply('MY bad')",
  "return redis.pcall('MULTI')",
  "return redis.call('SUBSCRIBE', 'news')",
  "return redis.pcall('SELECT', 1)",
  "error('broken')",
  "error({err='MY table'})",
  "return nothing",
  "x x",
];

export const library: string = [
  "#!lua name=session",
  "redis.register_function('run', function(keys, args) return redis.pcall(unpack(args)) end)",
  "redis.register_function{function_name='look', flags={'no-writes'},",
  "  callback=function(keys, args) return redis.call(unpack(args)) end}",
].join("\n");

/** `call` done by a script or a function. */
export function scripted(call: Args, random: SeededRandom): Args {
  const kind = random.below(10);
  if (kind < 5) return ["EVAL", pick(random, callingScripts), "0", ...call];
  if (kind < 8) return ["EVALSHA", sha1Hex(pick(random, callingScripts)), "0", ...call];
  return ["FCALL", pick(random, ["run", "run", "look"]), "0", ...call];
}

export function scriptCall(random: SeededRandom): Args {
  const script = pick(random, [...callingScripts, ...otherScripts]);
  return pick<Args>(random, [
    ["EVAL", pick(random, otherScripts), "0"],
    ["EVAL", pick(random, otherScripts), "0"],
    // A text of its own: here a read leaves no script behind for EVALSHA.
    ["EVAL_RO", `${script} -- read`, "0", "GET", "a"],
    ["EVAL", script, "1"],
    ["SCRIPT", "LOAD", script],
    ["SCRIPT", "LOAD", script],
    ["SCRIPT", "EXISTS", sha1Hex(script), "x"],
    ["SCRIPT", "FLUSH"],
    ["FUNCTION", "LOAD", "REPLACE", library],
    ["FUNCTION", "LOAD", library],
    ["FUNCTION", "DELETE", "session"],
    ["FCALL_RO", pick(random, ["run", "look"]), "0", "GET", "a"],
  ]);
}

/** What begins, ends and guards a transaction, in and out of place. */
export function transactionCalls(random: SeededRandom): Args[] {
  if (chance(random, 20)) return watchCalls(random);
  const call = pick<Args>(random, [
    ["MULTI"],
    ["MULTI"],
    ["EXEC"],
    ["EXEC"],
    ["EXEC"],
    ["DISCARD"],
    ["UNWATCH"],
    ["EXEC", "x"],
    ["WATCH"],
  ]);
  return [call];
}

/**
 * Keys that are there. One that is not, and is not again when EXEC comes, has changed for Redis if it was there meanwhile; here the
 * state is as it was.
 */
export function watchCalls(random: SeededRandom): Args[] {
  const watched = Array.from({ length: 1 + random.below(3) }, () => pick(random, keys));
  return [...watched.map((key) => ["APPEND", key, ""]), ["WATCH", ...watched]];
}

export function connectionCall(random: SeededRandom): Args {
  const database = pick(random, ["0", "0", "0", "1", "1", "16", "x"]);
  return pick<Args>(random, [
    ["SELECT", database],
    ["SELECT", database],
    ["HELLO", pick(random, ["2", "3", "3", "4", "x"])],
    ["HELLO", "3", "SETNAME", pick(random, ["me", "a b"])],
    ["HELLO"],
    ["RESET"],
    ["PING"],
    ["PING", "hello"],
    ["PING", "a", "b"],
    ["ECHO", "a\r\nb"],
    ["CLIENT", "SETNAME", pick(random, ["me", "you", "", "a b"])],
    ["CLIENT", "GETNAME"],
    ["CLIENT", "NO-EVICT", pick(random, ["on", "off", "x"])],
    ["CLIENT", "TRACKING", pick(random, ["on", "on", "off"])],
    ["CLIENT", "GETREDIR"],
    ["CLIENT", "UNBLOCK", "999999"],
    ["CLIENT", "UNBLOCK", pick(random, ["<a>", "<b>"]), pick(random, ["TIMEOUT", "ERROR"])],
    ["READONLY", "x"],
    ["QUIT"],
  ]);
}

/** Silence for a while or for one reply; only together, so that the end can be told. */
export function silentCalls(between: readonly Args[], random: SeededRandom): Args[] {
  return chance(random, 50)
    ? [["CLIENT", "REPLY", "OFF"], ...between, ["CLIENT", "REPLY", "ON"]]
    : [["CLIENT", "REPLY", "SKIP"], ...between, ["PING"]];
}

export function messageCall(random: SeededRandom): Args {
  const channel = pick(random, channels);
  const pattern = pick(random, patterns);
  return pick<Args>(random, [
    ["SUBSCRIBE", channel],
    ["SUBSCRIBE", ...channels],
    ["UNSUBSCRIBE", channel],
    ["UNSUBSCRIBE"],
    ["PSUBSCRIBE", pattern],
    ["PUNSUBSCRIBE", pattern],
    ["PUNSUBSCRIBE"],
    ["SSUBSCRIBE", channel],
    ["SUNSUBSCRIBE"],
    ["PUBLISH", channel, "text"],
    ["PUBLISH", channel, ""],
    ["PUBLISH", channel, "text"],
    ["PUBLISH", channel, "text"],
    ["SPUBLISH", channel, "text"],
    ["PUBSUB", "NUMSUB", ...channels],
    ["PUBSUB", "NUMPAT"],
    ["PUBLISH", channel],
  ]);
}

export function wrongCall(random: SeededRandom): Args {
  return pick<Args>(random, [
    ["NOSUCH", "a", "b"],
    ["GET"],
    ["GET", "a", "b"],
    [""],
    ["CLIENT", "NOSUCH"],
    ["CLIENT"],
    ["SET", "a"],
    ["CONFIG", "GET"],
    ["EVAL", "return 1"],
    ["OBJECT", "FREQ"],
    ["get\r\nx", "y\0"],
  ]);
}

/** One that waits for one of the keys that others fill, and what it needs. `seconds` is 0 for ever. */
export function waitingCalls(seconds: string, hasStreams: boolean, random: SeededRandom): Args[] {
  const list = pick(random, lists);
  const set = pick(random, sortedSets);
  const stream = pick(random, streams);
  const milliseconds = String(Number(seconds) * 1000);
  const readGroup = ["XREADGROUP", "GROUP", "g", "me", "BLOCK", milliseconds, "STREAMS", stream, ">"];
  if (hasStreams && chance(random, 15)) return [readGroup];
  const call = pick<Args>(random, [
    ["BLPOP", list, pick(random, lists), seconds],
    ["BRPOP", list, seconds],
    ["BLMOVE", list, pick(random, lists), "LEFT", "RIGHT", seconds],
    ["BRPOPLPUSH", list, pick(random, lists), seconds],
    ["BLMPOP", seconds, "2", list, pick(random, lists), "LEFT", "COUNT", "2"],
    ["BZPOPMIN", set, pick(random, sortedSets), seconds],
    ["BZPOPMAX", set, seconds],
    ["BZMPOP", seconds, "1", set, "MIN"],
    ["XREAD", "BLOCK", milliseconds, "STREAMS", stream, "$"],
  ]);
  return [call];
}
