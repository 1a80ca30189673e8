// What a savepoint must not prevent: scripts that change all data of a machine of the advised size, and emptying a full cluster.

import { expect } from "bun:test";
import { range } from "../../commands/growth/stored.ts";
import { until } from "../../support/until.ts";
import { ballastKinds, counted, isRefusal, loopOf, machineMegabytes, transact } from "./counted-site.ts";

/** docs/guide/sizing.md: twice the data, plus 150 MB. */
const advisedMegabytes = (machineMegabytes - 150) / 2;

/**
 * `add` stores element `at`, and `count` of them have about the advised size. Each of `rewrites` changes element `at`. `isNew` is a Lua
 * expression that holds for an element that was rewritten, and `size` the command that counts all.
 */
const shapes = {
  hash: {
    add: "redis.call('HSET', 'value', 'f' .. at, 'o' .. text(at, 430))",
    count: 400_000,
    rewrites: {
      overwrites: "redis.call('HSET', 'value', 'f' .. at, 'n' .. text(at, 430))",
      // A value of another length is stored in another place.
      resizes: "redis.call('HSET', 'value', 'f' .. at, 'n' .. text(at, at % 5 == 0 and 430 or 420))",
      replaces:
        "redis.call('HDEL', 'value', 'f' .. at) redis.call('HSET', 'value', 'f' .. at, 'n' .. text(at, 430))",
    },
    isNew: "redis.call('HGET', 'value', 'f' .. at):find('^nx+' .. at .. '$')",
    size: ["HLEN", "value"],
  },
  "sorted set": {
    add: "redis.call('ZADD', 'value', at, text(at, 400))",
    count: 400_000,
    rewrites: { rescores: "redis.call('ZADD', 'value', -1 - at, text(at, 400))" },
    isNew: "tonumber(redis.call('ZSCORE', 'value', text(at, 400))) == -1 - at",
    size: ["ZCARD", "value"],
  },
  list: {
    add: "redis.call('RPUSH', 'value', 'o' .. text(at, 900))",
    count: 200_000,
    rewrites: {
      overwrites: "redis.call('LSET', 'value', at, 'n' .. text(at, 900))",
      rotates: "redis.call('RPUSH', 'value', 'n' .. redis.call('LPOP', 'value'):sub(2))",
    },
    isNew: "redis.call('LINDEX', 'value', at) == 'n' .. text(at, 900)",
    size: ["LLEN", "value"],
  },
  set: {
    add: "redis.call('SADD', 'value', 'o' .. text(at, 435))",
    count: 400_000,
    rewrites: {
      replaces:
        "redis.call('SREM', 'value', 'o' .. text(at, 435)) redis.call('SADD', 'value', 'n' .. text(at, 435))",
    },
    isNew: "redis.call('SISMEMBER', 'value', 'n' .. text(at, 435)) == 1",
    size: ["SCARD", "value"],
  },
  stream: {
    add: "redis.call('XADD', 'value', '1-' .. at, 'f', text(at, 430))",
    count: 400_000,
    rewrites: {
      replaces:
        "redis.call('XDEL', 'value', '1-' .. at) redis.call('XADD', 'value', '2-' .. at, 'f', text(at, 430))",
    },
    isNew: "#redis.call('XRANGE', 'value', '2-' .. at, '2-' .. at) == 1",
    size: ["XLEN", "value"],
  },
  "million keys": {
    add: "redis.call('SET', 'key:' .. at, 'o' .. text(at, 100))",
    count: 1_000_000,
    rewrites: {
      overwrites: "redis.call('SET', 'key:' .. at, 'n' .. text(at, 100))",
      resizes: "redis.call('SET', 'key:' .. at, 'n' .. text(at, 120))",
      replaces: "redis.call('DEL', 'key:' .. at) redis.call('SET', 'key:' .. at, 'n' .. text(at, 100))",
    },
    isNew: "redis.call('GET', 'key:' .. at):find('^nx+' .. at .. '$')",
    size: ["DBSIZE"],
  },
};
const sampleCount = 1000;

for (const [name, { add, count, isNew, rewrites, size }] of Object.entries(shapes))
  for (const [verb, rewrite] of Object.entries(rewrites))
    counted(`one script ${verb} all of a ${name} on machines of the advised size`, async (site) => {
      const { client } = site;
      await site.store(add, count);
      await site.settle();
      site.trace(await site.dataMegabytes(), await site.leftMegabytes());
      expect(await site.dataMegabytes()).toBeWithin(0.93 * advisedMegabytes, advisedMegabytes);
      // In a scattered order, no page of the old value is free before the end. Lists and streams have their own order.
      const order = ["list", "stream"].includes(name) ? "" : `local at = at * 7919 % ${count}`;
      expect(await client.ask(...loopOf(`${order} ${rewrite}`, 0, count))).toBe(1);
      const sample = `local at = at * ${count / sampleCount} assert(${isNew})`;
      return async () =>
        expect(await client.askAll([size, loopOf(sample, 0, sampleCount)])).toEqual([count, 1]);
    });

counted("one script deletes a million keys on machines of the advised size", async (site) => {
  const { add, count } = shapes["million keys"];
  await site.store(add, count);
  expect(await site.client.ask(...loopOf("redis.call('DEL', 'key:' .. at)", 0, count))).toBe(1);
  return async () => expect(await site.client.ask("DBSIZE")).toBe(0);
});

const elementCount = 50_000;
const batchSize = 1000;
const numberOf = (text) => Number(/\d+$/.exec(text)[0]);
const script = (text) => (client) => client.ask("EVAL", text, "0");
const repeated =
  (...command) =>
  (client) =>
    transact(client, ...range(batchSize, () => command));
const popLoop = (call) =>
  script(`local all = {} for at = 1, ${batchSize} do all[at] = ${call} end return all`);

/** By key: how element `at` is stored, and ways to remove a batch, which reply with the removed elements. The first have the least memory. */
const queues = {
  set: {
    add: "redis.call('SADD', 'set', text(at, 900))",
    takes: [repeated("SPOP", "set"), script(`return redis.call('SPOP', 'set', ${batchSize})`)],
  },
  zset: {
    add: "redis.call('ZADD', 'zset', (at * 7919) % 10007, text(at, 900))",
    takes: [
      async (client) => {
        const ranks = ["zset", "0", `${batchSize - 1}`];
        const reply = await transact(client, ["ZRANGE", ...ranks], ["ZREMRANGEBYRANK", ...ranks]);
        return Array.isArray(reply) ? reply[0] : reply;
      },
      popLoop("redis.call('ZPOPMIN', 'zset')[1]"),
    ],
  },
  hash: {
    add: "redis.call('HSET', 'hash', at, text(at, 900))",
    takes: [
      script(`local fields = redis.call('HRANDFIELD', 'hash', ${batchSize})
        redis.call('HDEL', 'hash', unpack(fields)) return fields`),
    ],
  },
  stream: {
    add: "redis.call('XADD', 'stream', '1-' .. at, 'f', text(at, 900))",
    takes: [
      script(`local ids = {}
        for at, entry in ipairs(redis.call('XRANGE', 'stream', '-', '+', 'COUNT', ${batchSize})) do ids[at] = entry[1] end
        redis.call('XDEL', 'stream', unpack(ids)) return ids`),
    ],
  },
  list: {
    add: "redis.call('RPUSH', 'list', text(at, 900))",
    takes: [repeated("LPOP", "list"), popLoop("redis.call('RPOP', 'list')")],
  },
};

for (const kind of ballastKinds)
  counted(
    `scripts and transactions drain collections in batches on machines full of ${kind}`,
    async (site) => {
      const { client } = site;
      for (const { add } of Object.values(queues)) await site.store(add, elementCount);
      await site.addBallast({ kind });
      for (const [key, { takes }] of Object.entries(queues)) {
        const taken = [];
        for (let batch = 0; taken.length < elementCount; batch++) {
          // The runtime's own memory varies by 30 MB under this load, so a batch may be refused for a moment.
          const reply = await until(`batch ${batch} of the ${key} fits`, async () => {
            const last = await takes[batch % takes.length](client);
            if (isRefusal(last)) site.trace(key, batch, last);
            return !isRefusal(last) && last;
          });
          expect(reply.length).toBe(batchSize);
          taken.push(...reply.map(numberOf));
        }
        expect(taken.toSorted((a, b) => a - b)).toEqual(range(elementCount, (at) => at));
      }
      await until("writes work", async () => (await client.ask("SET", "again", "v")) === "OK");
      return async () =>
        expect(
          await client.askAll([
            ["EXISTS", ...Object.keys(queues)],
            ["XLEN", "stream"],
          ]),
        ).toEqual([1, 0]);
    },
  );
