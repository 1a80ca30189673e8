// DEBUG DIGEST against redis-server: the same data give the same digits.

import { expect, test } from "bun:test";
import { digestOfAll, digestOfValue } from "../../src/commands/debug/redis-digest.ts";
import { pauseSettingOf } from "../../src/keyspace/expiry-pause.ts";
import { CommandHarness } from "../commands/harness.ts";
import { SocketTarget } from "./targets/socket-target.ts";
import { withRedis } from "./targets/with-redis.ts";

const many = Array.from({ length: 600 }, (_, at) => `member:${at}`);

/** All steps at once. */
function digestOf({ keyspace }: CommandHarness): string {
  const steps = digestOfAll(keyspace);
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** One command a line of each type and encoding, in databases 0 and 3. */
const calls: readonly (readonly string[])[] = [
  ["SET", "text", "a\xff\0b"],
  ["SET", "number", "-12"],
  ["SET", "", ""],
  ["SET", "volatile", "v", "EX", "1000"],
  ["APPEND", "text", "more"],
  ["RPUSH", "list", "1", "b", "", "1"],
  ["RPUSH", "long-list", ...many],
  ["SADD", "integers", "3", "1", "2"],
  ["SADD", "set", "b", "a", "3"],
  ["SADD", "large-set", ...many],
  ["HSET", "hash", "b", "1", "a", "2"],
  ["HSET", "large-hash", ...many],
  ["EXPIRE", "large-hash", "1000"],
  ["ZADD", "scores", "0.5", "a", "-3", "b", "1.25", "c", "inf", "d", "-0", "e"],
  ["ZADD", "large-scores", ...many.flatMap((member, at) => [String(at / 8), member])],
  ["XADD", "stream", "5-1", "name", "value", "name", "other"],
  ["XADD", "stream", "18446744073709551615-18446744073709551615", "a", ""],
  ["XGROUP", "CREATE", "stream", "group", "0"],
];

test("scores count with the shortest digits that read back as the same number", () => {
  const h = new CommandHarness();
  const digestWith = (...args: readonly string[]): string => {
    h.runArgs(["ZADD", "scores", ...args]);
    return digestOfValue(h.keyspace.db(0).peek("scores"));
  };
  // As redis-server 7.2.11 answers.
  expect(digestWith("0.1", "a")).toBe("6605f56364a85f2c14bc54c5b4318ac4616eb60a");
  expect(digestWith("-0", "b")).toBe("1a4dd7c1faa9bc1c30a568bcb5b79be848c815d0");
  const more = "1e300 c 3 d inf e -inf f 1.5 g 1e17 h 1e21 i 5e-324 j 123456789.125 k";
  expect(digestWith(...more.split(" "))).toBe("e584c47a726cd320ee904ec5c0d08d00ab249491");
});

test("a key that expires during CLIENT PAUSE counts until the pause ends", () => {
  const h = new CommandHarness();
  h.run("SET soon 1 PX 100");
  const before = digestOf(h);
  h.keyspace.settings.set(pauseSettingOf(1), String(h.nowMs + 1000));
  h.keyspace.beginEntry(h.nowMs + 500);
  expect(digestOf(h)).toBe(before);
  h.keyspace.beginEntry(h.nowMs + 1500);
  expect(digestOf(h)).toBe("0".repeat(40));
});

withRedis(
  "DEBUG DIGEST",
  (redis) => {
    test("gives the digits of redis-server", async () => {
      const server = await SocketTarget.connect("redis-server", { path: redis().socketPath });
      const h = new CommandHarness();
      h.nowMs = Date.now();
      const theirs = async (...args: string[]): Promise<string> =>
        (await server.exchange([["DEBUG", ...args]])).join("");
      expect(await theirs("DIGEST")).toBe(`+${digestOf(h)}\r\n`);
      for (const [dbIndex, args] of [...calls, ["SELECT", "3"], ...calls.slice(0, 2)].entries()) {
        const [reply = ""] = await server.exchange([args]);
        expect([args, reply[0]]).not.toEqual([args, "-"]);
        if (args[0] === "SELECT") h.dbIndex = 3;
        else h.runArgs(args);
        const key = args[0] === "XGROUP" ? "stream" : (args[1] ?? "");
        const value = digestOfValue(h.keyspace.db(h.dbIndex).peek(key));
        expect([dbIndex, args[0], await theirs("DIGEST-VALUE", key)]).toEqual([
          dbIndex,
          args[0],
          `*1\r\n+${value}\r\n`,
        ]);
        expect([dbIndex, args[0], await theirs("DIGEST")]).toEqual([dbIndex, args[0], `+${digestOf(h)}\r\n`]);
      }
      await server.close();
    });
  },
  { args: ["--enable-debug-command", "yes"] },
);
