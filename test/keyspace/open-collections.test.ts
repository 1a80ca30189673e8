// The reused objects of small collections, when a collection grows, shrinks, moves and goes within one script.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { CommandHarness } from "../commands/harness.ts";
import { addMemoryTier } from "../support/memory-tier.ts";

const large = "x".repeat(20_000);
const keys = ["a", "b", "c"];
const kinds = [
  { add: (key, text) => ["RPUSH", key, text], remove: (key) => ["LPOP", key] },
  { add: (key, text) => ["SADD", key, text], remove: (key, text) => ["SREM", key, text] },
  { add: (key, text) => ["HSET", key, text, text], remove: (key, text) => ["HDEL", key, text] },
  { add: (key, text) => ["ZADD", key, "1", text], remove: (key, text) => ["ZREM", key, text] },
];
const script = `for _, call in ipairs(cjson.decode(ARGV[1])) do redis.pcall(unpack(call)) end`;

const dumps = (h) => keys.map((key) => Bun.hash(h.runArgs(["DUMP", key])));

function randomCall(random, { add, remove }) {
  const [key, other] = [keys[random.below(3)], keys[random.below(3)]];
  const text = [large, "s"][random.below(2)];
  const calls = [add(key, text), remove(key, text)];
  calls.push(...calls, ["RENAME", key, other], ["COPY", key, other, "REPLACE"], ["DEL", key]);
  return calls[random.below(calls.length)];
}

test.each([...kinds, { ...kinds[0], hasTier: true }])(
  "a script leaves what its commands leave one by one: %#",
  (kind) => {
    const random = new SeededRandom(1);
    const [scripted, single] = [new CommandHarness(), new CommandHarness()];
    if (kind.hasTier) addMemoryTier(scripted.keyspace);
    for (let round = 0; round < 150; round++) {
      const calls =
        round < 2
          ? [kind.add("a", large), kind.remove("a", large), kind.add("c", "s")]
          : Array.from({ length: 8 }, () => randomCall(random, kind));
      scripted.runArgs(["EVAL", script, "3", ...keys, JSON.stringify(calls)]);
      for (const call of calls) single.runArgs(call);
      expect(dumps(scripted)).toEqual(dumps(single));
      for (const h of [scripted, single]) h.runArgs(["DEL", ...keys.slice(round % 2)]);
    }
  },
);
