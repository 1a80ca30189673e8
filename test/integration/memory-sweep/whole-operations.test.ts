// Near the memory limit, a transaction or script runs whole or not at all, and a popped element reaches its client.

import { expect } from "bun:test";
import { range } from "../../commands/growth/stored.ts";
import { until } from "../../support/until.ts";
import { ballastKinds, counted, isRefusal, loopOf, megabyte, transact } from "./counted-site.ts";

const textOf = (at, length) => `${at}`.padStart(length, "x");
const brief = (reply) => Bun.inspect(reply).replace(/\s+/g, " ").slice(0, 160);

for (const kind of ballastKinds) {
  counted(`transactions move members while another program takes memory, among ${kind}`, async (site) => {
    const count = 200_000;
    await site.store("redis.call('SADD', 'pending', text(at, 100))", count);
    await site.addBallast({ kind, leftMegabytes: 50 });
    const moved = [];
    const others = [];
    let [nextAt, refusedCount, isOver] = [0, 0, false];
    const moving = site.withClients(20, async (client) => {
      while (!isOver) {
        const member = textOf(nextAt++ % count, 100);
        const reply = await transact(client, ["SREM", "pending", member], ["SADD", "done", member]);
        if (isRefusal(reply)) refusedCount++;
        else if (Bun.deepEquals(reply, [1, 1])) moved.push(member);
        else if (!Bun.deepEquals(reply, [0, 0])) others.push(reply);
      }
    });
    for (let round = 0; round < 4; round++) {
      const movedCount = moved.length;
      await until("members are moved", () => moved.length > movedCount + 200);
      await site.occupyAll(20);
      const refusedBefore = refusedCount;
      await until("transactions are refused", () => refusedCount > refusedBefore + 200);
      await site.release();
    }
    isOver = true;
    await moving;
    site.trace({ movedCount: moved.length, refusedCount, otherCount: others.length });
    expect(others).toEqual([]);
    return async () => {
      expect((await site.client.ask("SMEMBERS", "done")).toSorted()).toEqual(moved.toSorted());
      expect(await site.client.ask("SCARD", "pending")).toBe(count - moved.length);
      expect(await site.client.ask("SINTERCARD", "2", "pending", "done")).toBe(0);
    };
  });

  counted(`a script that pops a job and stores its result loses none, among ${kind}`, async (site) => {
    const [jobCount, oldCount] = [15_000, 40_000];
    const { client } = site;
    await client.ask("RPUSH", "jobs", ...range(jobCount, String));
    await site.store("redis.call('HSET', 'results', 'old' .. at, text(at, 1000))", oldCount);
    await site.addBallast({ kind });
    const worker =
      "local job = redis.call('LPOP', 'jobs') redis.call('HSET', 'results', job, ARGV[1]) return job";
    const done = [];
    await site.withClients(25, async (own) => {
      for (let at = 0; at < jobCount / 25; at += 10) {
        const replies = await own.askAll(range(10, () => ["EVAL", worker, "0", "r".repeat(2000)]));
        done.push(...replies.filter((reply) => !isRefusal(reply)));
      }
    });
    site.trace({ doneCount: done.length, waitingCount: await client.ask("LLEN", "jobs") });
    expect(done.length).toBeWithin(100, jobCount);
    return async () => {
      const waiting = await client.ask("LRANGE", "jobs", "0", "-1");
      expect(done.length + waiting.length).toBe(jobCount);
      expect([...done.toSorted((a, b) => a - b), ...waiting]).toEqual(range(jobCount, String));
      expect(await client.ask("HLEN", "results")).toBe(oldCount + done.length);
    };
  });
}

counted("a transaction stores a union and deletes its sources, or does neither", async (site) => {
  const { client } = site;
  const count = 250_000;
  await site.store(
    "redis.call('ZADD', 'a', at, 'a' .. text(at, 170)) redis.call('ZADD', 'b', at, 'b' .. text(at, 170))",
    count,
  );
  await site.addBallast({ dataMegabytes: 319 });
  const merge = () => transact(client, ["ZUNIONSTORE", "all", "2", "a", "b"], ["DEL", "a", "b"]);
  const sizes = () => client.askAll(["a", "b", "all"].map((key) => ["ZCARD", key]));
  const reply = await merge();
  site.trace(brief(reply), await sizes());
  expect(reply).toMatch(/^-EXECABORT .*OOM/);
  expect(await sizes()).toEqual([count, count, 0]);
  await site.deleteBallast(1);
  expect(
    await until("the union fits", async () => await merge().then((last) => !isRefusal(last) && last)),
  ).toEqual([2 * count, 2]);
  return async () => expect(await sizes()).toEqual([0, 0, 2 * count]);
});

counted("a transaction reads a list of 245 MB and deletes it, or does neither", async (site) => {
  const { client } = site;
  const count = 245 * 1024;
  await site.store("redis.call('RPUSH', 'events', text(at, 1024))", count);
  const reply = await transact(client, ["LRANGE", "events", "0", "-1"], ["DEL", "events"]);
  site.trace(brief(reply));
  if (!isRefusal(reply)) expect([reply[0].length, reply[1]]).toEqual([count, 1]);
  return async () => expect(await client.ask("LLEN", "events")).toBe(isRefusal(reply) ? count : 0);
});

counted("a large job that is popped arrives, and any other stays", async (site) => {
  const { client } = site;
  const [jobCount, jobBytes] = [10, 2 * megabyte];
  const pops = {
    counted: async () => [await client.ask("RPOP", "counted", `${jobCount}`)],
    pipelined: () => client.askAll(range(jobCount, () => ["RPOP", "pipelined"])),
    concurrent: () => site.withClients(jobCount, (own) => own.ask("RPOP", "concurrent")),
    transaction: async () => [await transact(client, ...range(jobCount, () => ["RPOP", "transaction"]))],
    script: async () => [await client.ask("EVAL", `return redis.call('RPOP', 'script', ${jobCount})`, "0")],
  };
  for (const key of Object.keys(pops))
    await site.store(`redis.call('LPUSH', '${key}', text(at, ${jobBytes}))`, jobCount, 1);
  const arrived = {};
  for (const [key, pop] of Object.entries(pops)) {
    await site.addBallast();
    // That leaves about 18 MB beyond the reserve.
    await site.occupy(25);
    await site.leftMegabytes();
    const replies = await pop();
    arrived[key] = replies
      .filter((reply) => !isRefusal(reply))
      .flat()
      .map((job) => job.replace(/^x+/, ""));
    site.trace(key, brief(arrived[key]), brief(replies.find(isRefusal)), await client.ask("LLEN", key));
    await site.release();
  }
  expect(arrived.pipelined).not.toBeEmpty();
  return async () => {
    for (const [key, jobs] of Object.entries(arrived)) {
      expect(jobs.toSorted()).toEqual(range(jobs.length, String));
      expect(await client.ask("LLEN", key)).toBe(jobCount - jobs.length);
    }
  };
});

counted("a script that pops a job and then exceeds its steps is rolled back", async (site) => {
  const { client } = site;
  await client.ask("RPUSH", "jobs", "first", "second");
  expect(await client.ask("CONFIG", "SET", "script-max-steps", "10000000")).toBe("OK");
  const reply = await client.ask(
    "EVAL",
    "redis.call('SET', 'taken', redis.call('LPOP', 'jobs')) while true do end",
    "0",
  );
  site.trace(reply);
  expect(reply).toMatch(/^-.*script-max-steps/);
  return async () =>
    expect(
      await client.askAll([
        ["LRANGE", "jobs", "0", "-1"],
        ["GET", "taken"],
      ]),
    ).toEqual([["first", "second"], null]);
});

counted("a transaction frees the temporary bitmaps that it deletes", async (site) => {
  const { client } = site;
  await site.store(`redis.call('SET', 'bits' .. at, string.rep('\\255', ${8 * megabyte}))`, 2, 1);
  await site.addBallast({ dataMegabytes: 185 });
  const round = [
    ["BITOP", "AND", "tmp", "bits0", "bits1"],
    ["BITCOUNT", "tmp"],
    ["DEL", "tmp"],
  ];
  const reply = await transact(client, ...range(30, () => round).flat(), ["INCR", "runs"]);
  expect(reply).toEqual([...range(30, () => [8 * megabyte, 64 * megabyte, 1]).flat(), 1]);
  return async () => expect(await client.ask("MGET", "tmp", "runs")).toEqual([null, "1"]);
});

/** Values of about 35 MB: the statement that adds an element, their number, one write to all pages, and a figure before and after that write. */
const copied = {
  hash: {
    add: "redis.call('HSET', 'hash', 'f' .. at, text(at, 1000))",
    count: 36_000,
    write: (key) => ["HDEL", key, ...range(9000, (at) => `f${4 * at}`)],
    read: "HLEN",
    figures: [36_000, 27_000],
  },
  zset: {
    add: "redis.call('ZADD', 'zset', at % 4, text(at, 500))",
    count: 60_000,
    write: (key) => ["ZREMRANGEBYSCORE", key, "0", "0"],
    read: "ZCARD",
    figures: [60_000, 45_000],
  },
  list: {
    add: "redis.call('RPUSH', 'list', at % 4 == 0 and 'old' or text(at, 1000))",
    count: 48_000,
    write: (key) => ["LREM", key, "0", "old"],
    read: "LLEN",
    figures: [48_000, 36_000],
  },
  string: {
    add: "redis.call('APPEND', 'string', string.rep('\\0', 3999) .. '\\1')",
    count: 9000,
    write: (key) => ["BITFIELD", key, ...range(9000, (at) => ["SET", "u8", `#${4000 * at}`, "1"]).flat()],
    read: "BITCOUNT",
    figures: [9000, 18_000],
  },
};

counted("one write to all of a value needs no memory for its COPY", async (site) => {
  const { client } = site;
  for (const [key, { add, count }] of Object.entries(copied)) {
    await site.store(add, count);
    expect(await client.ask("COPY", key, `${key}:copy`)).toBe(1);
  }
  await site.addBallast({ leftMegabytes: 10 });
  for (const [key, { write }] of Object.entries(copied))
    expect(await client.ask(...write(key))).not.toSatisfy(isRefusal);
  return async () => {
    for (const [key, { figures, read }] of Object.entries(copied))
      expect(
        await client.askAll([
          [read, `${key}:copy`],
          [read, key],
        ]),
      ).toEqual(figures);
  };
});

counted("a change feed on other keys does not make a union count more", async (site) => {
  const { client } = site;
  const count = 250_000;
  expect(await client.ask("CHANGEFEED", "CREATE", "changes", "MATCH", "user:*", "VALUES")).toBe("OK");
  await site.store("redis.call('ZADD', 'scores', at, text(at, 170))", count);
  await site.addBallast({ dataMegabytes: 200 });
  expect(await client.ask("ZUNIONSTORE", "top", "1", "scores")).toBe(count);
  await client.ask("DEL", "top");
  await site.settle();
  const reply = await transact(client, ["ZUNIONSTORE", "top", "1", "scores"], ["SET", "user:1", "Ada"]);
  expect(reply).toEqual([count, "OK"]);
  return async () =>
    expect(
      await client.askAll([
        ["ZCARD", "top"],
        ["XLEN", "changes"],
      ]),
    ).toEqual([count, 1]);
});

/** Data that a script cannot rewrite within the memory, which shows only after it has taken most of that. */
const outgrown = {
  "small keys": {
    count: 1_500_000,
    add: "redis.call('SET', 'key:' .. at, pad(100))",
    rewrites: [
      "redis.call('SET', 'key:' .. at, pad(120))",
      "redis.call('RENAME', 'key:' .. at, 'new:' .. at)",
      "redis.call('PERSIST', 'key:' .. at) redis.call('SET', 'key:' .. at, 'v', 'NX')",
      "redis.call('HSET', 'new:' .. at, 'f', pad(60), 'g', pad(60))",
    ],
    isOld: "redis.call('GET', 'key:' .. at) == pad(100)",
    size: ["DBSIZE"],
  },
  "a hash": {
    count: 420_000,
    add: "redis.call('HSET', 'hash', at, pad(430))",
    rewrites: [
      "redis.call('HSET', 'hash', at * 7919 % 420000, pad(at % 2 == 0 and 430 or 700))",
      "redis.call('HDEL', 'hash', at * 7919 % 420000) redis.call('ZADD', 'new', at, text(at, 600))",
    ],
    isOld: "redis.call('HGET', 'hash', at) == pad(430)",
    size: ["HLEN", "hash"],
  },
};

for (const [name, { add, count, isOld, rewrites, size }] of Object.entries(outgrown))
  counted(`a script that outgrows the memory while it rewrites ${name} is rolled back`, async (site) => {
    const { client } = site;
    await site.store(add, count);
    const leftMegabytes = await site.leftMegabytes();
    for (const rewrite of rewrites) {
      const reply = await client.ask(...loopOf(rewrite, 0, count));
      site.trace(reply);
      expect(reply).toSatisfy(isRefusal);
      await until("most memory is free again", async () => (await site.leftMegabytes()) > leftMegabytes / 2);
    }
    const sample = loopOf(`local at = at * ${count / 1000} assert(${isOld})`, 0, 1000);
    return async () => expect(await client.askAll([size, sample])).toEqual([count, 1]);
  });

/** Each pass gives all values another length, so the places that they leave are of no use for the next one. */
const resized = {
  "small keys": {
    count: 300_000,
    write: "redis.call('SET', 'key:' .. at, pad(length))",
    length: "redis.call('STRLEN', 'key:' .. at)",
  },
  "the fields of a hash": {
    count: 300_000,
    write: "redis.call('HSET', 'hash', at, pad(length))",
    length: "redis.call('HSTRLEN', 'hash', at)",
  },
  "the fields of many hashes": {
    count: 300_000,
    write: "redis.call('HSET', 'hash:' .. at % 1000, at, pad(length))",
    length: "redis.call('HSTRLEN', 'hash:' .. at % 1000, at)",
  },
};

for (const [name, { count, length, write }] of Object.entries(resized))
  counted(`a script that resizes ${name} again and again stays within its charge`, async (site) => {
    const { client } = site;
    await site.store(`local length = 400 ${write}`, count);
    await site.settle();
    const randomPasses = `local length = 400 + 17 * math.ceil((at + 1) / ${count})
      local at = math.random(${count}) - 1 ${write}`;
    const lastPass = `local length = 440 local at = at % ${count} * 7919 % ${count} ${write}`;
    const script = `if at < ${5 * count} then ${randomPasses} else ${lastPass} end`;
    expect(await client.ask(...loopOf(script, 0, 6 * count))).toBe(1);
    return async () => expect(await client.ask(...loopOf(`assert(${length} == 440)`, 0, count))).toBe(1);
  });
