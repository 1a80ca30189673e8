// What clients can send to small machines, or fail to read from them. Three nodes with a token and a gateway, each in a memory cgroup.

import { expect } from "bun:test";
import { Queue, Worker } from "bullmq";
import { encodeRequest, encodeRequests } from "../../../src/resp/request-encoder.ts";
import { range } from "../../commands/growth/stored.ts";
import { ClientSocket } from "../../support/client-socket.ts";
import { startRedis } from "../../support/live-import.ts";
import { longest } from "../../support/long-tests.ts";
import { canLimitMemory } from "../../support/memory-cgroup.ts";
import { scenario } from "../../support/scenario.ts";
import { smallCluster } from "../../support/small-cluster.ts";
import { until } from "../../support/until.ts";

const megabyte = 2 ** 20;
const megabytes = 512;
/** About what the nodes hold when data arrive slowly. */
const fullMegabytes = 350;
const isOom = (reply) => typeof reply === "string" && reply.startsWith("-OOM ");
const layouts = {
  "three nodes": {},
  "two shards": { shardCount: 2, megabytes: megabytes + 100 },
  "a tier": { tier: "64mb" },
};

/** Defines a scenario that ends with equal replicas, working writes, and no process killed. */
function onSmallMachines(title, options, body) {
  if (!canLimitMemory()) return;
  longest(scenario)(title, async (place) => {
    const site = await smallCluster(place, { megabytes, ...options });
    const leader = await site.cluster.leader();
    const client = await site.gateway.connect();
    try {
      const exits = [...site.nodes, site.gateway.child].map(({ exited }) => exited);
      await Promise.race([body({ ...site, place, leader, client, options }), ...exits]);
    } finally {
      if (process.env["SWEEP_TRACE"] !== undefined) console.log(title, site.takePeaks());
      expect(site.killed()).toEqual([]);
    }
    expect(new Set(await site.cluster.digests()).size).toBe(1);
    expect(await client.ask("FLUSHALL")).toBe("OK");
    await until("writes work", async () => (await client.ask("SET", "again", "v")) === "OK");
  });
}

/** Adds strings of 10 kB until they are refused, or have `megabytesMax`. */
async function fill(client, megabytesMax = Infinity) {
  const value = "x".repeat(10_000);
  for (let at = 0; at * value.length < megabytesMax * megabyte; at += 100) {
    const replies = await client.askAll(range(100, (step) => ["SET", `k${at + step}`, value]));
    if (replies.some(isOom)) return;
  }
}

async function pushList(client, key, listMegabytes) {
  const elements = range(1024, () => "e".repeat(1024));
  for (let at = 0; at < listMegabytes; at++) expect(await client.ask("RPUSH", key, ...elements)).toBeNumber();
}

/** A connection that reads nothing. */
async function deafClient(place, port, bytes) {
  const socket = new ClientSocket();
  await socket.open(port, {}, { data: () => undefined, closed: () => undefined });
  place.atEnd(() => socket.raw.terminate());
  socket.raw.pause();
  socket.send(bytes);
}

for (const [name, layout] of Object.entries(layouts)) {
  onSmallMachines(
    `a union of a large sorted set is stored or refused, with ${name}`,
    layout,
    async ({ client }) => {
      const count = 1_000_000;
      for (let from = 0; from < count; from += 1000)
        await client.ask(
          "ZADD",
          "{a}scores",
          ...range(1000, (at) => [`${from + at}`, `member:${from + at}`]).flat(),
        );
      await fill(client, 170);
      for (const key of ["top", "second", "third", "fourth"]) {
        const reply = await client.ask("ZUNIONSTORE", `{a}${key}`, "1", "{a}scores");
        expect(await client.ask("ZCARD", `{a}${key}`)).toBe(isOom(reply) ? 0 : reply);
        if (!isOom(reply)) expect(reply).toBe(count);
      }
    },
  );

  for (const way of ["gateway", "leader"])
    onSmallMachines(
      `clients that send large values to the ${way} are slowed down, with ${name}`,
      layout,
      async (site) => {
        const value = "v".repeat(megabyte);
        const countMax = 1.5 * megabytes;
        let count = 0;
        let refusedAt = Infinity;
        const write = async (number) => {
          const client = await site[way].connect();
          for (let at = 0; count < countMax; at++) {
            const reply = await client.ask("SET", `k${number}:${at}`, value);
            if (isOom(reply)) return void (refusedAt = Math.min(refusedAt, count));
            expect(reply).toBe("OK");
            count++;
          }
        };
        await Promise.all(range(50, write));
        if (process.env["SWEEP_TRACE"] !== undefined) console.log({ refusedAt, count });
        expect(refusedAt).toBeGreaterThan((site.options.tier === undefined ? 0.75 : 2) * fullMegabytes);
      },
    );

  onSmallMachines(
    `a list that fills most of a node is read or refused, with ${name}`,
    layout,
    async (site) => {
      const listMegabytes = 255;
      // In the first shard, whose leader is compared below. That of another shard on the machine may hand over: the reply does not follow it.
      const key = "{b}events";
      await pushList(site.client, key, listMegabytes);
      expect(await site.leader.ask("INFO", "keyspace", "raft_general")).toContain("db0:keys=1,");
      const reply = await site.client.ask("LRANGE", key, "0", "-1");
      if (!isOom(reply)) expect(reply.length).toBe(1024 * listMegabytes);
      expect(await site.client.ask("LLEN", key)).toBe(1024 * listMegabytes);
      const isAccepted = async () => (await site.client.ask("SET", "after", "v")) === "OK";
      await until("the memory of the reply is free again", isAccepted, { stallMs: 10_000 });
      expect(await site.cluster.leader()).toBe(site.leader);
    },
  );
}

onSmallMachines(
  "maxmemory that the machines cannot hold changes nothing of that",
  { flags: ["--maxmemory", `${megabytes - 20}mb`] },
  async (site) => {
    const value = "v".repeat(megabyte);
    const write = async (number) => {
      const client = await site.gateway.connect();
      for (let at = 0; !isOom(await client.ask("SET", `k${number}:${at}`, value)); at++);
    };
    await Promise.all(range(50, write));
    expect(await site.client.ask("DBSIZE")).toBeGreaterThan(0.75 * fullMegabytes);
  },
);

onSmallMachines(
  "a cache with half of the memory refuses nothing",
  { flags: ["--maxmemory", `${megabytes / 2}mb`, "--maxmemory-policy", "allkeys-lru"] },
  async (site) => {
    const write = async (number) => {
      const client = await site.gateway.connect();
      const value = "v".repeat(number % 2 === 0 ? 100_000 : 2000);
      for (let at = 0; at < 8 * megabytes; at += 16) {
        const replies = await client.askAll(range(16, (step) => ["SET", `k${number}:${at + step}`, value]));
        expect(replies.filter((reply) => reply !== "OK")).toEqual([]);
      }
    };
    await Promise.all(range(8, write));
  },
);

onSmallMachines("the requests of a pipeline wait while its replies do", {}, async (site) => {
  await pushList(site.client, "events", 3);
  await fill(site.client);
  for (const server of [site.gateway, site.leader, site.cluster.others(site.leader)[0]]) {
    const client = await server.connect();
    const reads = range(250, () =>
      client.call("LRANGE", "events", "0", "-1").then(({ items, text }) => text ?? items.length),
    );
    expect(new Set(await Promise.all(reads))).toEqual(new Set([3 * 1024]));
  }
});

onSmallMachines("a full node serves thousands of connections", {}, async (site) => {
  await fill(site.client);
  const clients = [];
  while (clients.length < 3800) clients.push(...(await Promise.all(range(100, () => site.leader.connect()))));
  const replies = await Promise.all(clients.map((client, at) => client.ask("GET", `k${at}`)));
  expect(new Set(replies.map((reply) => reply.length))).toEqual(new Set([10_000]));
});

onSmallMachines(
  "clients that do not read are closed before a full node or a gateway runs out of memory",
  {},
  async (site) => {
    await pushList(site.client, "events", 1);
    await fill(site.client);
    for (const { port } of [site.leader, site.gateway])
      for (let at = 0; at < 12; at++)
        await deafClient(site.place, port, encodeRequest(["SUBSCRIBE", "news"]));
    await until(
      "they are subscribed",
      async () => (await site.client.ask("PUBSUB", "NUMSUB", "news"))[1] >= 12,
    );
    const message = "m".repeat(20_000);
    for (let at = 0; at < 30; at++) await site.client.askAll(range(100, () => ["PUBLISH", "news", message]));
    const reads = encodeRequests(range(200, () => ["LRANGE", "events", "0", "-1"]));
    for (const { port } of [site.leader, site.gateway])
      for (let at = 0; at < 40; at++) await deafClient(site.place, port, reads);
    for (let at = 0; at < 300; at++) expect(await site.client.ask("STRLEN", "k1")).toBe(10_000);
  },
);

onSmallMachines(
  "a request or transaction that does not fit gets an error, and its connection stays usable",
  { gatewayMegabytes: 4 * megabytes },
  async (site) => {
    const large = "v".repeat(0.4 * megabytes * megabyte);
    for (const server of [site.leader, site.gateway]) {
      const client = await server.connect();
      const replies = await client.askAll([
        ["SET", "a", "1"],
        ["SET", "large", large],
        ["INCR", "a"],
      ]);
      expect(replies).toEqual(["OK", expect.stringMatching(/^-OOM /), 2]);
      expect(await client.ask("DEL", ...range(200_000, String), "a")).toBe(1);
      const manyArguments = 20_000 * megabytes;
      client.send(
        Buffer.from(`*${manyArguments + 1}\r\n$3\r\nDEL\r\n${"$2\r\nab\r\n".repeat(manyArguments)}`),
      );
      expect((await client.next()).text).toStartWith("OOM command needs");
    }
    const client = await site.leader.connect();
    await client.ask("MULTI");
    const value = "v".repeat(50_000);
    for (let at = 0; at < megabytes / 4; at++) await client.askAll(range(100, () => ["SET", "a", value]));
    expect(await client.ask("EXEC")).toStartWith("-EXECABORT");
    expect(await client.ask("DBSIZE")).toBe(0);
  },
);

onSmallMachines("requests that never end hold up no other client", {}, async (site) => {
  const begun = encodeRequest(["SET", "k", "v".repeat(2 * megabyte)]).subarray(0, -10);
  for (let at = 0; at < megabytes; at++) await deafClient(site.place, site.leader.port, begun);
  const client = await site.leader.connect();
  for (let at = 0; at < 20; at++)
    expect(await client.ask("EXISTS", "v".repeat(100_000))).toSatisfy((reply) => reply === 0 || isOom(reply));
});

const outcomeOf = (work) =>
  work.then(
    () => "done",
    ({ message }) => message.split(" ")[0],
  );

/** What BullMQ can do with a queue after `makeFull`, while a job is running. */
async function emptyQueue(port, makeFull) {
  const connection = { host: "127.0.0.1", port, maxRetriesPerRequest: null };
  const queue = new Queue("jobs", { connection });
  await queue.addBulk(range(300, (at) => ({ name: "job", data: { at } })));
  const worker = new Worker("jobs", null, { connection, lockDuration: 600_000 });
  const running = await worker.getNextJob("token");
  await makeFull();
  const outcomes = {
    add: await outcomeOf(queue.add("job", {})),
    finish: await outcomeOf(running.moveToCompleted("r".repeat(2000), "token", false)),
    next: await outcomeOf(worker.getNextJob("token", { block: false })),
    counts: await queue.getJobCounts(),
    clean: await outcomeOf(queue.clean(0, 100, "wait")),
    obliterate: await outcomeOf(queue.obliterate({ force: true })),
    drain: await outcomeOf(queue.drain()),
    lastCounts: await queue.getJobCounts(),
  };
  await worker.close(true);
  await queue.close();
  return outcomes;
}

onSmallMachines(
  "a full cluster is emptied by its workers as a Redis above maxmemory is",
  {},
  async (site) => {
    const { client, gateway, place } = site;
    const redis = await place.connect(await startRedis(place));
    const onRedis = await emptyQueue(redis.port, () => redis.ask("CONFIG", "SET", "maxmemory", "1"));
    const jobCount = 30 * megabytes;
    await client.ask("RPUSH", "work", ...range(jobCount, String));
    await client.askAll([
      ["XADD", "events", "1-1", "a", "b"],
      ["XGROUP", "CREATE", "events", "group", "0"],
      ["SET", "lock", "mine"],
    ]);
    const worker = [
      "EVAL",
      "return redis.call('hset', 'results', redis.call('lpop', 'work'), ARGV[1])",
      "0",
      "r".repeat(2000),
    ];
    const useUpReserve = async () => {
      await fill(client);
      while (!(await client.askAll(range(100, () => worker))).every(isOom));
      const [doneCount, leftCount] = await client.askAll([
        ["HLEN", "results"],
        ["EVAL", "return redis.call('llen', 'work')", "0"],
      ]);
      expect(doneCount + leftCount).toBe(jobCount);
      const release = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end";
      expect(await client.ask("EVAL", release, "1", "lock", "mine")).toBe(1);
      expect(await client.ask("XREADGROUP", "GROUP", "group", "me", "STREAMS", "events", ">")).toHaveLength(
        1,
      );
    };
    expect(onRedis).toMatchObject({ add: "OOM", drain: "done", lastCounts: { waiting: 0 } });
    expect(await emptyQueue(gateway.port, () => fill(client))).toEqual(onRedis);
    await useUpReserve();
  },
);
