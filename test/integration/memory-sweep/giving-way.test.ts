// Cursors, slot migrations, snapshots and search indexes on a node that has no memory for what they keep.

import { expect } from "bun:test";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { keySlot } from "../../../src/base/key-slot.ts";
import { fileNameOf } from "../../../src/node/search/index-store.ts";
import { range } from "../../commands/growth/stored.ts";
import { Cluster } from "../../support/cluster.ts";
import { longest } from "../../support/long-tests.ts";
import { canLimitMemory } from "../../support/memory-cgroup.ts";
import { scenario } from "../../support/scenario.ts";
import { smallCluster } from "../../support/small-cluster.ts";
import { until } from "../../support/until.ts";

const megabyte = 2 ** 20;
const define = canLimitMemory() ? longest(scenario) : () => undefined;

/** One node of 512 MB, and a client of its gateway. */
async function smallNode(place) {
  const flags = ["--log-max-file-size", "0"];
  const site = await smallCluster(place, { megabytes: 512, machineCount: 1, flags });
  const [node] = site.nodes;
  const client = await site.gateway.connect();
  /** Fails as soon as the node is gone, instead of waiting for it. */
  const whileAlive = (work) =>
    Promise.race([work, node.exited.then(() => Promise.reject(new Error("the node was killed")))]);
  return { site, node, client, whileAlive };
}

/** Fills the hash with 130 MB, and returns the HDEL of one field in each of its pages. Shorter values would leave without a copy. */
async function fillHash(client, key) {
  const value = "v".repeat(1100);
  for (let from = 0; from < 120_000; from += 200)
    expect(await client.ask("HSET", key, ...range(200, (at) => [`f${from + at}`, value]).flat())).toBe(200);
  return ["HDEL", key, ...range(30_000, (at) => `f${4 * at}`)];
}

/** Leaves the node with so much memory, as if another program had taken the rest. */
async function leave({ site, node }, megabytes) {
  const cgroup = site.cgroups[node.name];
  let usedBytes = Infinity;
  await until("the process has stopped shrinking", async () => {
    const beforeBytes = usedBytes;
    await node.ask("MEMORY", "PURGE");
    await Bun.sleep(200);
    usedBytes = cgroup.usedBytes;
    return usedBytes > beforeBytes - megabyte;
  });
  await cgroup.occupy((512 - megabytes) * megabyte - usedBytes);
}

define("a cursor gives way to a write to all of a document", async (place) => {
  const small = await smallNode(place);
  const { client, node, whileAlive } = small;
  const write = await fillHash(client, "doc:large");
  await client.ask("FT.CREATE", "i", "PREFIX", "1", "doc:", "SCHEMA", "n", "NUMERIC");
  for (const [n, key] of ["doc:small", "doc:large"].entries()) await client.ask("HSET", key, "n", String(n));
  const reader = await node.connect();
  const [, cursor] = await reader.ask(..."FT.AGGREGATE i * LOAD 1 f4 WITHCURSOR COUNT 1".split(" "));
  await leave(small, 70);
  expect(await whileAlive(client.ask(...write))).toBe(30_000);
  const page = await whileAlive(reader.ask("FT.CURSOR", "READ", "i", String(cursor)));
  expect(Bun.inspect(page)).toMatch(/no memory for the old values|v{1000}/);
  expect(await client.ask("HLEN", "doc:large")).toBe(90_001);
});

define("a slot migration gives way to a write to all of the key that it sends", async (place) => {
  const small = await smallNode(place);
  const { client, node, site, whileAlive } = small;
  const flags = ["--standalone", "yes", "--cluster-token", site.token];
  const target = await (await Cluster.form(place, 1, { flags, prefix: "target-" })).leader();
  const write = await fillHash(client, "key");
  expect(await target.ask("CLUSTER", "MEET", "127.0.0.1", String(node.port))).toBe("OK");
  const [id, slot] = [await target.ask("CLUSTER", "MYID"), String(keySlot("key"))];
  await leave(small, 70);
  const migrate = ["CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", id];
  await until("the migration begins", async () => (await node.ask(...migrate)) === "OK");
  await until("chunks arrive", async () => Number((await target.info()).get("file_size")) > 4 * megabyte);
  expect(await whileAlive(client.ask(...write))).toBe(30_000);
  const isFreed = async () => (await node.ask("CLUSTER", "COUNTKEYSINSLOT", slot)) === 0;
  await whileAlive(until("the source has freed the key", isFreed));
  expect(await target.ask("HLEN", "key")).toBe(90_000);
  expect(await target.ask("HMGET", "key", "f4", "f119999")).toEqual([null, "v".repeat(1100)]);
});

const documents = {
  "one long array": { element: "1.5", count: 7_000_000, write: "JSON.CLEAR doc $[5]", leftMegabytes: 45 },
  "many arrays": {
    element: "[[[[[[1.5]]]]]]",
    count: 120_000,
    write: "JSON.SET doc $[*][0][0][0][0][0][0] 0",
    leftMegabytes: 100,
  },
};

for (const [name, { count, element, leftMegabytes, write }] of Object.entries(documents))
  define(`a snapshot gives way to a write to a JSON document of ${name}`, async (place) => {
    const small = await smallNode(place);
    const { client, node, whileAlive } = small;
    await client.ask("JSON.SET", "doc", "$", "[]");
    const append = ["JSON.ARRAPPEND", "doc", "$", ...range(20_000, () => element)];
    for (let length = 20_000; length <= count; length += 20_000)
      expect(await client.ask(...append)).toEqual([length]);
    await leave(small, leftMegabytes);
    const [, reply] = await whileAlive((await node.connect()).askAll([["BGSAVE"], write.split(" ")]));
    const stored = await client.ask("JSON.GET", "doc", write.split(" ")[2].replace("*", "5"));
    expect(stored).toBe(String(reply).startsWith("-OOM") ? "[1.5]" : "[0]");
    await whileAlive(until("a snapshot succeeds", async () => (await node.ask("SAVE")) === "OK"));
  });

const vectorCount = 20_000;
const vectorWrite = (id) => ["HSET", `v:${id}`, "v", String(id).padEnd(6144, String(id % 10))];

/** Stores 123 MB of vectors. */
async function fillVectors(client) {
  for (let from = 0; from < vectorCount; from += 100)
    expect(await client.askAll(range(100, (at) => vectorWrite(from + at)))).toEqual(range(100, () => 1));
}

/** Waits until the index is complete, or with `maySuspend` until the node has given it up. */
function untilBuilt({ client, whileAlive }, maySuspend) {
  const hasEnded = async () => {
    const reply = await client.ask("FT.SEARCH", "i", "*", "LIMIT", "0", "0");
    if (typeof reply === "string") return maySuspend && reply.includes("has no memory left for it");
    expect(reply).toEqual([vectorCount]);
    return true;
  };
  return whileAlive(until("the build ends", hasEnded));
}

define(
  "an index that does not fit is suspended, also at a restart, and is built when it fits",
  async (place) => {
    const small = await smallNode(place);
    const { client, node, site } = small;
    const cgroup = site.cgroups[node.name];
    await fillVectors(client);
    await leave(small, 100);
    const create = "FT.CREATE i SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 1536 DISTANCE_METRIC L2";
    expect(await client.ask(...create.split(" "))).toBe("OK");
    await untilBuilt(small, true);
    cgroup.resize(1024 * megabyte);
    await untilBuilt(small, false);

    // At the restart the file of the index fits at first, but not beside the data in the log.
    await until("the index is saved", () =>
      existsSync(join(node.directory, "node", "indexes", fileNameOf("i"))),
    );
    await node.kill();
    cgroup.resize(512 * megabyte);
    await node.start();
    await untilBuilt(small, true);
    expect(await client.ask("DBSIZE")).toBe(vectorCount);
  },
);
