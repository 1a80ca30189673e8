// Scripts that reach keys of other shards without declaring them.

import { expect, test } from "bun:test";
import { crossShardErrors, scriptNeedsKeyMark } from "../../../src/resp/cross-shard-errors.ts";
import { StandaloneWorld } from "../shards/standalone-world.ts";
import { long } from "../../support/long-tests.ts";

const release =
  "if redis.call('GET', ARGV[1]) == ARGV[2] then return redis.call('DEL', ARGV[1]) end return 0";
const keys = ["{a}lock", "{b}lock", "{c}lock", '"{b}\\r\\n\\x00\\xff\\" in database 7 "'];
const append = (text) => `EVAL "return redis.call('APPEND', ARGV[1], ARGV[2])" 0 {b}text ${text}`;
const newWorld = () => new StandaloneWorld([3, 1, 1]);

long(test)("a lock release that takes its key from ARGV works on any node, for any key, in any form", () => {
  const world = newWorld();
  const [sha] = world.connect("bn1").ask(`SCRIPT LOAD "${release}"`);
  const library = `#!lua name=locks\\nredis.register_function('release', function(KEYS, ARGV) ${release} end)`;
  world.connect("cn1", `FUNCTION LOAD "${library}"`);
  for (const { name } of world.whole.machines) {
    const talk = world.connect(name, "SELECT 2");
    for (const call of [
      `EVAL "${release}" 0`,
      `EVALSHA ${sha} 0`,
      "FCALL release 0",
      `EVAL "${release}" 1 {c}other`,
    ])
      for (const key of keys) {
        talk.ask(`SET ${key} mine`);
        const replies = [`${call} ${key} theirs`, `${call} ${key} mine`, `EXISTS ${key}`].flatMap((line) =>
          talk.ask(line),
        );
        expect([name, call, key, ...replies]).toEqual([name, call, key, "0", "1", "0"]);
      }
  }
});

test("a script sees only its declared keys in KEYS, cannot catch the error, and writes once", () => {
  const talk = newWorld().connect("an1", "MSET {b}x 1 {c}x 2");
  const body =
    "local b = redis.pcall('GET', '{b}x') local c = redis.pcall('GET', '{c}x') redis.call('INCR', KEYS[1]) return {#KEYS, b, c}";
  expect(talk.ask(`EVAL "${body}" 1 {a}n`, "GET {a}n")).toEqual(["[1, 1, 2]", "1"]);
  expect(talk.ask(`EVAL_RO "return redis.call('MGET', '{b}x', '{c}x')" 1 {a}n`)).toEqual(["[1, 2]"]);
});

test("in a pipeline, such scripts keep their order", () => {
  const talk = newWorld().connect("an2");
  talk.ask(append(1), "SET {a}k v", append(2), "APPEND {b}text 3", append(4));
  expect(talk.ask("GET {b}text")).toEqual(["1234"]);
});

test("at feature level 15, after a write or beyond 16 keys, the error names the key and the prefix to pin", () => {
  const world = new StandaloneWorld([1, 1, 1], { levels: [15, 15, 15] });
  const talk = world.connect("an1");
  const [late] = talk.ask(`EVAL "redis.call('INCR', KEYS[1]) return redis.call('GET', 'q:{b}')" 1 q:{a}`);
  expect(late).toMatch(/'q:{b}' is on another shard.* CLUSTER PINPREFIX "q:" to/);
  expect(talk.ask("GET q:{a}")).toEqual(["1"]);
  const readMany = (count) =>
    talk.ask(`EVAL "for i = 1, ${count} do redis.call('GET', 'q:{b}' .. i) end return 1" 1 q:{a}`)[0];
  expect(readMany(16)).toBe("1");
  expect(readMany(17)).toMatch(/was not executed: "q:{b}17" .* CLUSTER PINPREFIX "q:" to/);
  expect(talk.ask("INFO cluster")[0]).toMatch(
    /cluster_unpinned_prefix0:prefix=q:,undeclared=\d+,travelled=\d+/,
  );
});

test.each([`${scriptNeedsKeyMark}\\"{b}k\\" in database 0 is not declared`, crossShardErrors.keysLocked])(
  "a script cannot have itself run again by returning %s",
  (error) => {
    const talk = newWorld().connect("an1");
    expect(
      talk.ask(`EVAL "redis.call('INCR', KEYS[1]) return redis.error_reply(ARGV[1])" 1 {a}n "${error}"`)[0],
    ).toStartWith("-ERR Script was executed and returned");
    expect(talk.ask("GET {a}n")).toEqual(["1"]);
  },
);

test("an undeclared key needs the same permission as on one shard", () => {
  const world = newWorld();
  world.connect("an1", "SET {b}secret x", "ACL SETUSER app on nopass ~{a}* +@all");
  const talk = world.connect("an1", "AUTH app x");
  expect(talk.ask(`EVAL "return redis.call('GET', '{b}secret')" 0`)[0]).toContain("permissions");
});

test("a script runs again with its key, although the leader refuses the write behind it", () => {
  const world = new StandaloneWorld([1, 1]);
  const talk = world.connect("an1", "SET {b}x 1");
  const megabyte = 2 ** 20;
  Object.assign(world.whole.machine("an1").memory, {
    limitBytes: 1000 * megabyte,
    otherBytes: 970 * megabyte,
  });
  world.whole.run(1000);
  // After the first script has run again, the second one and the write reach the leader together.
  const scripts = ["GET", "STRLEN"].map((name) => `EVAL "return redis.call('${name}', ARGV[1])" 1 {a}k {b}x`);
  expect(talk.ask(...scripts, "SET {a}k v", "STRLEN {a}k")).toEqual([
    "1",
    "1",
    expect.stringMatching(/^-OOM /),
    "0",
  ]);
});
