// DUMP and RESTORE against redis-server: random values of every type and encoding, made on one side and restored on the other,
// and the forms that only older versions write. SEED=n repeats a run, COUNT=n takes more values.

import { expect, test } from "bun:test";
import { assert } from "../../src/base/assert.ts";
import { bytesOf, byteStringOf } from "../../src/base/byte-strings.ts";
import { type Random, SeededRandom } from "../../src/base/random.ts";
import type { Value } from "../../src/values/value.ts";
import { dumpOf, isIntact, restoredValue } from "../../src/rdb/dump.ts";
import { awkwardText, commonText } from "../values/collections/texts.ts";
import { checksumOf } from "../rdb/rdb-bytes.ts";
import { values } from "../rdb/values.ts";
import { sized } from "../support/long-tests.ts";
import { contentOf, type ValueContent } from "../support/value-content.ts";
import { contentInRedis } from "./targets/redis-content.ts";
import { bulkOf } from "./comparison/reply-text.ts";
import { InProcessTarget } from "./targets/in-process-target.ts";
import { SocketTarget } from "./targets/socket-target.ts";
import type { Args } from "./targets/target.ts";
import { withRedis } from "./targets/with-redis.ts";

const seed = Number(process.env["SEED"] ?? 1);
const count = Number(process.env["COUNT"] ?? sized({ quick: 60, long: 300 }));

/** Sizes on both sides of the limits at which encodings change. */
const sizes = [1, 3, 20, 127, 128, 129, 512, 513, 2000];

/** Commands that make the key `k`, of a random type. */
function valueCommands(random: Random): Args[] {
  const size = sizes[random.below(sizes.length)] ?? 1;
  const isAwkward = random.below(3) === 0;
  const text = (): string => (isAwkward ? awkwardText(random) : commonText(random, size * 4));
  const texts = Array.from({ length: size }, text);
  switch (random.below(6)) {
    case 0:
      return [["SET", "k", random.below(2) === 0 ? text() : texts.join("").slice(0, 100_000)]];
    case 1:
      return [["RPUSH", "k", ...texts]];
    case 2:
      return [["SADD", "k", ...(random.below(2) === 0 ? texts : texts.map((_, at) => String(at * 70_000)))]];
    case 3:
      return [["HSET", "k", ...texts.flatMap((field) => [field, text()])]];
    case 4:
      return [["ZADD", "k", ...texts.flatMap((member) => [scoreText(random), member])]];
    default:
      return streamCommands(random, texts);
  }
}

function scoreText(random: Random): string {
  const scores = [
    "0",
    "-0",
    "inf",
    "-inf",
    "1e300",
    "0.1",
    "9007199254740993",
    String(random.below(100) / 8),
  ];
  return scores[random.below(scores.length)] ?? "0";
}

function streamCommands(random: Random, texts: readonly string[]): Args[] {
  const lateFrom = random.below(2 * texts.length);
  const entries = texts.map((text, at): Args => {
    const ms = at < lateFrom ? String(at + 1) : "18446744073709551615";
    return ["XADD", "k", `${ms}-${at + 1}`, "f", text, ...(at % 7 === 0 ? ["g", "1"] : [])];
  });
  return [
    ...entries,
    ["XDEL", "k", "1-1", "3-3"],
    ["XGROUP", "CREATE", "k", "first", "0"],
    ["XGROUP", "CREATE", "k", "second", "$"],
    ["XREADGROUP", "GROUP", "first", "alice", "COUNT", "5", "STREAMS", "k", ">"],
    ["XREADGROUP", "GROUP", "first", "bob", "COUNT", "150", "STREAMS", "k", ">"],
    ["XGROUP", "CREATECONSUMER", "k", "second", "carol"],
  ];
}

withRedis(
  "DUMP and RESTORE",
  (redis) => {
    const title = `hand values of all types over, both ways (SEED=${seed})`;
    test(title, async () => {
      const random = new SeededRandom(seed);
      const server = await SocketTarget.connect("redis", { path: redis().socketPath });
      for (let round = 0; round < count; round++) {
        const commands = valueCommands(random);
        await server.exchange([["DEL", "k", "copy"], ...commands]);
        const [theirs = ""] = await server.exchange([["DUMP", "k"]]);
        // A skiplist that is small enough comes back as a listpack, in which no score is -0.
        await server.exchange([["RESTORE", "k", "0", bulkOf(theirs) ?? "", "REPLACE"]]);
        const content = await contentInRedis(server, "k");
        const value = valueIn(bulkOf(theirs) ?? "");
        expect(contentOf(value)).toEqual(content);
        expect(await server.exchange([["RESTORE", "copy", "0", dumpOf(value) ?? ""]])).toEqual(["+OK\r\n"]);
        expect(await contentInRedis(server, "copy")).toEqual(content);
      }
      await server.close();
    });

    const known = values.flatMap(([form, type, bytes, content]): [string, string, ValueContent][] => {
      // Later forms are of later versions than this Redis.
      return form > 19 || content === null
        ? []
        : [[`${type} of form ${form}`, payloadOf(form, bytes), content]];
    });
    test.each(known)("take a %s as redis-server does", async (_, payload, content) => {
      const server = await SocketTarget.connect("redis", { path: redis().socketPath });
      expect(await server.exchange([["RESTORE", "k", "0", payload, "REPLACE"]])).toEqual(["+OK\r\n"]);
      if (!payload.startsWith("\x0f")) expect(await contentInRedis(server, "k")).toEqual(content);
      expect(contentOf(valueIn(payload))).toEqual(content);
      await server.close();
    });
  },
  { release: "redis-7.2" },
);

for (const release of ["redis-8.8", "valkey-9.1"] as const) {
  withRedis(
    "RESTORE",
    (redis) => {
      test(`takes the payloads of all types, and of functions (SEED=${seed})`, async () => {
        const random = new SeededRandom(seed);
        const server = await SocketTarget.connect(release, { path: redis().socketPath });
        const ours = new InProcessTarget();
        const handOver = async (commands: readonly Args[]): Promise<void> => {
          const replies = await server.exchange([["DEL", "k"], ...commands, ["DUMP", "k"]]);
          const restore = ["RESTORE", "k", "0", bulkOf(replies.at(-1) ?? "") ?? "", "REPLACE"];
          for (const target of [ours, server]) expect(await target.exchange([restore])).toEqual(["+OK\r\n"]);
        };
        for (let round = 0; round < count / 10; round++) {
          await handOver(valueCommands(random));
          expect(await contentInRedis(ours, "k")).toEqual(await contentInRedis(server, "k"));
        }
        for (const value of ["short", "long".repeat(20)]) {
          await handOver([
            ["HSET", "k", "a", value, "b", "2"],
            ["HPEXPIREAT", "k", "4000000000000", "FIELDS", "1", "a"],
          ]);
          expect(ours.run(["HPEXPIRETIME", "k", "FIELDS", "2", "a", "b"])).toBe(
            "*2\r\n:4000000000000\r\n:-1\r\n",
          );
        }
        const library = "#!lua name=l\nredis.register_function('f', function() return 7 end)";
        const [, payload = ""] = await server.exchange([
          ["FUNCTION", "LOAD", library],
          ["FUNCTION", "DUMP"],
        ]);
        const calls = [
          ["FUNCTION", "RESTORE", bulkOf(payload) ?? ""],
          ["FCALL", "f", "0"],
        ];
        expect(await ours.exchange(calls)).toEqual(["+OK\r\n", ":7\r\n"]);
        await server.close();
      });
    },
    { release },
  );
}

function valueIn(payload: string): Value {
  const bytes = bytesOf(payload);
  const value = isIntact(bytes) ? restoredValue(bytes) : null;
  assert(value !== null, "a payload with a value");
  return value;
}

function payloadOf(form: number, bytes: string): string {
  const content = bytesOf(`${String.fromCharCode(form)}${bytes}\x09\0`);
  return byteStringOf(Buffer.concat([content, checksumOf(content)]));
}
