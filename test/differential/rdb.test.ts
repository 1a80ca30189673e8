// RDB files against redis-server: each side reads what the other has written, to the last byte and with equal content.

import { expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { KeyspaceImport, type ImportReport } from "../../src/rdb/keyspace-import.ts";
import { writeRdb } from "../../src/rdb/rdb-writer.ts";
import { contentOf } from "../support/value-content.ts";
import { contentInRedis } from "./targets/redis-content.ts";
import { RedisServer } from "./targets/redis-server.ts";
import { SocketTarget } from "./targets/socket-target.ts";
import type { Args } from "./targets/target.ts";
import { withRedis } from "./targets/with-redis.ts";

const farMs = 4_000_000_000_123;
const chunkBytes = 1000;

/** Small and large values of each type, so that each is written in all forms that this Redis has. */
const commands: readonly Args[] = [
  ["SET", "int", "12345"],
  ["SET", "int64", "9223372036854775807"],
  ["SET", "binary", "\x00\xff\r\n"],
  ["SET", "12", "-7"],
  ["SET", "compressible", "abcabcabd".repeat(10_000), "PXAT", String(farMs)],
  ["SET", "gone", "soon", "PXAT", "1000"],
  ["RPUSH", "list:small", "a", "1", "-70000"],
  ["RPUSH", "list:large", ...many("element")],
  ["RPUSH", "list:long", "x".repeat(20_000), "y"],
  ["SADD", "set:integers", "1", "2", "70000", "5000000000"],
  ["SADD", "set:small", "a", "b"],
  ["SADD", "set:large", ...many("member")],
  ["ZADD", "zset:small", "1", "a", "2.5", "b", "-inf", "c"],
  ["ZADD", "zset:large", ...many("member").flatMap((member, at) => [String(at / 3), member])],
  ["HSET", "hash:small", "f", "v", "g", "1"],
  ["HSET", "hash:large", ...many("field").flatMap((field) => [field, field])],
  ["XADD", "stream", "1-1", "f", "v"],
  ...many("entry").map((entry, at): Args => ["XADD", "stream", `2-${at + 1}`, "f", entry, "g", "1"]),
  ["XDEL", "stream", "2-5"],
  ["XGROUP", "CREATE", "stream", "group", "0"],
  ["XGROUP", "CREATE", "stream", "idle", "$"],
  ["XREADGROUP", "GROUP", "group", "alice", "COUNT", "70", "STREAMS", "stream", ">"],
  ["XREADGROUP", "GROUP", "group", "bob", "COUNT", "1", "STREAMS", "stream", ">"],
  ["XGROUP", "CREATECONSUMER", "stream", "group", "carol"],
  ["PFADD", "hyperloglog", ...many("x")],
  ["PEXPIREAT", "hash:small", String(farMs)],
  ["FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('f', function() return 1 end)"],
  ["SELECT", "9"],
  ["SET", "elsewhere", "1"],
  ["SELECT", "0"],
];

function many(name: string): string[] {
  return Array.from({ length: 1000 }, (_, at) => `${name}:${at}`);
}

async function ask(redis: RedisServer, ...args: readonly Args[]): Promise<readonly string[]> {
  const client = await SocketTarget.connect("redis", { path: redis.socketPath });
  const replies = await client.exchange(args);
  await client.close();
  return replies;
}

function imported(path: string): { readonly keyspace: Keyspace; readonly report: ImportReport } {
  const keyspace = new Keyspace(16);
  keyspace.beginEntry(Date.now());
  const running = new KeyspaceImport(keyspace);
  const file = readFileSync(path);
  for (let at = 0; at < file.length; at += chunkBytes) running.push(file.subarray(at, at + chunkBytes));
  return { keyspace, report: running.finish() };
}

withRedis("RDB files", (redis) => {
  test.each([
    ["compressed", ["CONFIG", "SET", "rdbcompression", "yes"]],
    ["not compressed", ["CONFIG", "SET", "rdbcompression", "no"]],
    ["with idle times", ["CONFIG", "SET", "maxmemory-policy", "allkeys-lru"]],
    ["with frequencies", ["CONFIG", "SET", "maxmemory-policy", "allkeys-lfu"]],
    ["in other forms", ["CONFIG", "SET", "hash-max-listpack-entries", "0", "zset-max-listpack-entries", "0"]],
  ])("that redis-server wrote are read to their end: %s", async (_, setting) => {
    const replies = await ask(redis(), ["FLUSHALL"], ["FUNCTION", "FLUSH"], setting, ...commands, ["SAVE"]);
    expect(replies.filter((reply) => reply.startsWith("-"))).toEqual([]);
    const { keyspace, report } = imported(redis().dumpPath);
    expect(report).toMatchObject({
      stored: 18,
      libraries: [expect.stringContaining("#!lua name=")],
      isAppendOnlyBase: false,
      leftOut: new Map(),
    });
    const client = await SocketTarget.connect("redis", { path: redis().socketPath });
    for (const { key, value, expireAtMs } of keyspace.db(0).listing.entries()) {
      const [deadline] = await client.exchange([["PEXPIRETIME", key]]);
      expect([key, contentOf(value)]).toEqual([key, await contentInRedis(client, key)]);
      expect([key, deadline]).toEqual([key, `:${expireAtMs === 0 ? -1 : expireAtMs}\r\n`]);
    }
    await client.close();
    expect(keyspace.db(9).peek("elsewhere")?.value).toBe(1);
  });

  test("that we wrote are loaded by redis-server and come back the same", async () => {
    await ask(redis(), ["FLUSHALL"], ...commands, ["SAVE"]);
    const { keyspace } = imported(redis().dumpPath);
    const values = [
      0,
      -1,
      127,
      -129,
      32_768,
      2 ** 31,
      2 ** 53 - 1,
      "",
      "042",
      "\x00\xff",
      "x".repeat(200_000),
    ];
    for (const [at, value] of values.entries()) {
      const entry = keyspace.db(at % 3).set(`key:${at}`, value);
      if (at % 2 === 0) keyspace.db(at % 3).setExpiry(entry, farMs + at);
    }
    for (let at = 0; at < 20_000; at++) keyspace.db(15).set(String(at), `value:${at}`);
    const dump = Buffer.concat([...writeRdb(keyspace, { nowMs: Date.now(), usedMemoryBytes: 1_000_000 })]);

    const loading = await RedisServer.start({ dump });
    try {
      const check = Bun.spawnSync(["redis-check-rdb", loading.dumpPath]);
      expect([check.exitCode, check.stdout.toString()]).toEqual([
        0,
        expect.stringContaining("RDB looks OK!"),
      ]);
      writeFileSync(loading.dumpPath, "");
      expect(await ask(loading, ["SAVE"])).toEqual(["+OK\r\n"]);
      expect(allOf(imported(loading.dumpPath).keyspace)).toEqual(allOf(keyspace));
    } finally {
      await loading.stop();
    }
  });
});

/** Keys, values and deadlines by database, in an order of their own. */
function allOf({ databases }: Keyspace): unknown {
  return databases.map((database) =>
    [...database.listing.entries()]
      .map(({ key, value, expireAtMs }) => [key, contentOf(value), expireAtMs] as const)
      .sort(([a], [b]) => (a < b ? -1 : 1)),
  );
}
