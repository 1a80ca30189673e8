// Random writes and deletions on each value type, after which the memory that the process retains is measured. Prints a report as JSON.
//
//     npx bun test/commands/growth/churn.ts <seed> <keys>

import { fullGC, heapSize } from "bun:jsc";
import { flatCopyOf } from "../../../src/base/byte-strings.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import type { ValueType } from "../../../src/values/value.ts";
import { valueTypeNames } from "../../../src/values/table.ts";
import { InProcessTarget } from "../../differential/targets/in-process-target.ts";
import { range } from "./stored.ts";

const random = new SeededRandom(Number(process.argv[2]));
const keyCount = Number(process.argv[3]);

/** A key has so many elements: few, packed, or a large collection. */
const sizes = [3, 40, 600];
const largeBytes = 250_000;

const pick = (choices) => choices[random.below(choices.length)];
const text = (at) => `element:${at}:`.padEnd(pick([12, 20, 20, 40]), "x");
const most = (all) => all.filter((_, at) => at > 0 && random.below(20) > 0);

/**
 * For a key, its elements and a large text. `fill` writes the elements, and passes the large text through the key so that only a small part
 * of a large argument or value stays. `thin` deletes most of the elements.
 */
const workloads = {
  string: {
    fill: (key, all, large) => [
      ...pick([
        [
          ["SET", key, large],
          ["SET", key, all[0]],
        ],
        [
          ["SET", "large", large],
          ["EVAL", "redis.call('SET', KEYS[1], redis.call('GETRANGE', 'large', 0, 40))", "1", key],
        ],
        [
          ["SETRANGE", key, "50000", "x"],
          ["BITOP", "AND", key, "none"],
        ],
        [["MSET", key, all[0], "large", large]],
      ]),
      ...all.slice(0, 100).map((each) => ["APPEND", key, each]),
      ["MSET", ...all.slice(0, 100).flatMap((each, at) => [`${key}:${at}`, each])],
    ],
    thin: (key, all) => [["DEL", "large", ...most(all.slice(0, 100).map((_, at) => `${key}:${at}`))]],
  },
  list: {
    fill: (key, all, large) => [
      [pick(["LPUSH", "RPUSH"]), key, large, ...all],
      pick([
        ["LREM", key, "1", large],
        ["LREM", key, "-1", large],
      ]),
      ["LSET", key, "1", large],
      ["LSET", key, "1", all[1]],
    ],
    thin: (key, all) => pick([[["LTRIM", key, "1", "2"]], most(all).map((each) => ["LREM", key, "1", each])]),
  },
  set: {
    fill: (key, all, large) => [
      ["SADD", key, large, ...all],
      ["SREM", key, large],
      ["SADD", `${key}:n`, ...all.map((_, at) => `${at}`)],
    ],
    thin: (key, all) => [
      pick([
        ["SREM", key, "none", ...most(all)],
        ["SPOP", key, `${all.length - 2}`],
      ]),
      ["SPOP", `${key}:n`, `${all.length - 1}`],
    ],
  },
  hash: {
    fill: (key, all, large) => [
      ["HSET", key, all[0], large, large, "1", ...all.slice(1).flatMap((each) => [each, each])],
      ["HSET", key, all[0], "1"],
      ["HDEL", key, large],
      ...pick([[], [], [["HEXPIRE", key, "9000", "FIELDS", `${all.length}`, ...all]]]),
    ],
    thin: (key, all) => [["HDEL", key, "none", ...most(all)]],
  },
  zset: {
    fill(key, all, large) {
      // In ascending order, these become the first members of the tree's nodes.
      const ranks = [0, 104, 208].filter((rank) => rank < all.length);
      const members = all.map((each, at) => (ranks.includes(at) ? `${at}${large}` : each));
      return [
        ["ZADD", key, ...members.flatMap((each, at) => [`${at}`, each])],
        ...ranks.map((at) =>
          pick([
            ["ZREM", key, members[at]],
            ["ZREMRANGEBYSCORE", key, `${at}`, `${at}`],
          ]),
        ),
        ...range(10, () => ["ZADD", key, `${random.below(all.length)}`, pick(all)]),
      ];
    },
    thin: (key, all) => [
      pick([
        ["ZREM", key, "none", ...most(all)],
        ["ZREMRANGEBYRANK", key, "1", "-2"],
        ["ZPOPMIN", key, `${all.length - 2}`],
      ]),
    ],
  },
  stream: {
    fill: (key, all, large) => [
      ["XADD", key, "0-1", "f", large],
      ...all.slice(0, 150).map((each, at) => ["XADD", key, `${at + 1}-1`, "f", each]),
      ["XDEL", key, "0-1"],
      ["XGROUP", "CREATE", key, "group", "0"],
      ["XREADGROUP", "GROUP", "group", all[0], "STREAMS", key, ">"],
    ],
    thin(key, all) {
      const ids = most(all.slice(0, 150).map((_, at) => `${at + 1}-1`));
      return [
        ["XACK", key, "group", "0-1", ...ids],
        pick([
          ["XDEL", key, "0-1", ...ids],
          ["XTRIM", key, "MAXLEN", "2"],
        ]),
      ];
    },
  },
  "rejson-rl": {
    fill: (key, all, large) => [
      ["JSON.SET", key, "$", JSON.stringify({ [all[0]]: all[0], list: all, text: all[1], large })],
      ["JSON.DEL", key, "$.large"],
      ...pick([
        [
          ["JSON.MERGE", key, "$", JSON.stringify({ [all[1]]: all[2], large })],
          ["JSON.MERGE", key, "$", '{"large":null}'],
        ],
        [
          ["JSON.ARRAPPEND", key, "$.list", JSON.stringify([all[2], large])],
          ["JSON.ARRPOP", key, "$.list[-1]"],
        ],
        range(20, () => ["JSON.STRAPPEND", key, "$.list[*]", '"x"']),
      ]),
    ],
    thin: (key) => [
      pick([
        ["JSON.ARRTRIM", key, "$.list", "0", "1"],
        ["JSON.DEL", key, "$.list[2:]"],
        ["JSON.CLEAR", key, "$.list"],
      ]),
    ],
  },
  "mbbloom--": {
    fill: (key, all, large) => [
      ["BF.INSERT", key, "CAPACITY", "10", "EXPANSION", "3000", "ITEMS", large, ...all],
    ],
    // A filter cannot shrink.
    thin: (key) => [
      ["BF.ADD", "small", "a"],
      ["COPY", "small", key, "REPLACE"],
    ],
  },
  "tsdb-type": {
    fill: (key, all, large) => [
      ["TS.CREATE", key, "LABELS", "large", large],
      ["TS.MADD", ...range(4 * all.length, (at) => [key, `${10 * at}`, `${random.below(1000) / 7}`]).flat()],
      ["TS.ALTER", key, "LABELS", "id", key, "kind", all[0]],
    ],
    thin: (key, all) => [["TS.DEL", key, "15", `${38 * all.length}`]],
  },
  trietype0: {
    fill: (key, all, large) => [
      ["FT.SUGADD", key, "large", "1", "PAYLOAD", large],
      ...all.map((each) => ["FT.SUGADD", key, pick([each, each.toUpperCase()]), "1", "PAYLOAD", each]),
      ["FT.SUGDEL", key, "large"],
    ],
    thin: (key, all) =>
      most(all).flatMap((each) => [each, each.toUpperCase()].map((name) => ["FT.SUGDEL", key, name])),
  },
  mbbloomcf: {
    fill: (key, all, large) => [
      ["CF.RESERVE", key, "2", "BUCKETSIZE", "1", "EXPANSION", "256"],
      ["CF.INSERT", key, "ITEMS", large, ...all],
    ],
    thin: (key, all) => [...all.map((each) => ["CF.DEL", key, each]), ["CF.COMPACT", key]],
  },
  "cmsk-type": {
    fill: (key, all, large) => [
      ["CMS.INITBYDIM", key, `${10 * all.length}`, "5"],
      ["CMS.INCRBY", key, ...[large, ...all].flatMap((each) => [each, "1"])],
    ],
    thin: (key) => [
      ["DEL", key],
      ["CMS.INITBYDIM", key, "10", "2"],
    ],
  },
  "topk-type": {
    fill: (key, all, large) => [
      ["TOPK.RESERVE", key, `${all.length}`, `${4 * all.length}`, "4", "0.9"],
      ["TOPK.ADD", key, large, ...all, ...all],
    ],
    thin: (key) => [
      ["DEL", key],
      ["TOPK.RESERVE", key, "3"],
    ],
  },
  "tdis-type": {
    fill: (key, all) => [
      ["TDIGEST.CREATE", key, "COMPRESSION", `${all.length}`],
      ["TDIGEST.ADD", key, ...range(6 * all.length, (at) => `${at}`)],
      ["TDIGEST.QUANTILE", key, "0.5"],
    ],
    thin: (key) => [["TDIGEST.MERGE", key, "1", key, "COMPRESSION", "5"]],
  },
} satisfies Record<ValueType, object>;

const target = new InProcessTarget();
const report = {};
// The script engine is not the data's.
runAll([["EVAL", "return", "0"]]);
let heapBytes = await retainedBytes();
for (const type of valueTypeNames) report[type] = await churn(workloads[type]);
console.log(JSON.stringify(report));

async function churn({ fill, thin }) {
  const stages = {};
  const before = heapBytes;
  const note = async (stage) => {
    heapBytes = await retainedBytes();
    stages[stage] = { retainedBytes: heapBytes - before, usedBytes: target.keyspace.dataBytes };
  };
  const seeds = range(keyCount, () => random.uint32());
  const elementsOf = (at) => {
    random.reseed(seeds[at]);
    return range(pick(sizes), text);
  };
  for (let at = 0; at < keyCount; at++) {
    runAll(fill(`key:${at}`, elementsOf(at), `${at}`.padEnd(largeBytes, "y")));
    if (random.below(8) === 0) runAll([["DEL", `key:${random.below(at + 1)}`]]);
  }
  await note("filled");
  for (let at = 0; at < keyCount; at++)
    if (target.keyspace.db(0).peek(`key:${at}`) !== undefined) runAll(thin(`key:${at}`, elementsOf(at)));
  await note("thinned");
  runAll([["FLUSHALL"]]);
  await note("flushed");
  return stages;
}

function runAll(calls) {
  for (const args of calls) {
    // As the request parser makes them: strings of their own.
    const reply = target.run(args.map(flatCopyOf));
    if (reply.startsWith("-")) throw new Error(`${args[0]} ${args[1]}: ${reply}`);
  }
}

async function retainedBytes() {
  target.defragment();
  // A weak reference holds its target until the end of the task.
  await Bun.sleep(0);
  fullGC();
  // With the texts and buffers of all objects.
  return heapSize();
}
