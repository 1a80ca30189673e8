// Workers on the built executable: rolling restarts lose no job.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { freePortRow } from "../../support/free-ports.ts";
import { longest } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

/** Sends commands to `node` until `next` has none, and connects again whenever the connection ends. */
async function repeat(node, next, answered) {
  let client = null;
  for (let args = await next(); args !== null; args = await next())
    try {
      client ??= await node.connect();
      answered(await client.ask(...args), args);
    } catch {
      client = null;
      await Bun.sleep(20);
    }
}

async function haveEvenShares(nodes) {
  for (const node of nodes) {
    const client = await node.connect();
    const [, [[first, last]]] = await client.ask("RAFT.SHARDGROUP", "GET");
    client.close();
    if (Math.abs(last - first - 16_384 / nodes.length) > 2) return false;
  }
  return true;
}

longest(scenario)(
  "workers that loop on BRPOP at every node lose no job in rolling restarts",
  async (place) => {
    const flags = ["--standalone", "yes", "--shutdown-drain-timeout", "100"];
    const { nodes } = await Cluster.form(place, 3, { flags });
    const [acknowledged, taken] = [new Set(), []];
    const state = { count: 0, isProducing: true, isWorking: true };
    const push = () => (state.isProducing ? ["LPUSH", "jobs", String(++state.count)] : null);
    const pop = () => (state.isWorking ? ["BRPOP", "jobs", "1"] : null);
    const producers = nodes.map((node) =>
      repeat(node, push, (reply, args) => typeof reply === "number" && acknowledged.add(args[2])),
    );
    const workers = [...nodes, ...nodes, ...nodes].map((node) =>
      repeat(node, pop, (reply) => Array.isArray(reply) && taken.push(reply[1])),
    );
    for (const node of [...nodes, ...nodes]) {
      const wanted = taken.length + 200;
      await until("more jobs", () => (taken.length >= wanted ? true : null));
      await node.stop();
      await node.start();
      await until("the node serves", async () =>
        typeof (await node.ask("LLEN", "jobs")) === "number" ? true : null,
      );
    }
    state.isProducing = false;
    await Promise.all(producers);
    await until("an empty queue", async () => ((await nodes[0].ask("LLEN", "jobs")) === 0 ? true : null));
    state.isWorking = false;
    await Promise.all(workers);
    expect([...acknowledged.difference(new Set(taken))]).toEqual([]);
    expect(taken.length).toBe(new Set(taken).size);
  },
);

longest(scenario)(
  "workers on several shards lose no job when all shards are restarted at once",
  async (place) => {
    const port = freePortRow(3);
    const flags = ["--init", "--processes", "3", "--standalone", "yes"];
    const host = new VlotProcess(place, { name: "host", port, flags });
    const nodes = [0, 1, 2].map((at) => ({ connect: () => place.connect(port + at) }));
    // Each is on another shard.
    const queues = ["a", "b", "c"];
    const [acknowledged, taken] = [new Set(), []];
    const state = { count: 0, isProducing: true, isWorking: true };
    const push = async () => {
      // Pushes are much faster than pops on several shards.
      while (state.isProducing && acknowledged.size - taken.length > 10) await Bun.sleep(10);
      return state.isProducing ? ["LPUSH", queues[state.count % 3], String(++state.count)] : null;
    };
    const pop = () => (state.isWorking ? ["BRPOP", ...queues, "1"] : null);
    await host.start();
    const producer = repeat(
      nodes[0],
      push,
      (reply, args) => typeof reply === "number" && acknowledged.add(args[2]),
    );
    const workers = [...nodes, ...nodes].map((node) =>
      repeat(node, pop, (reply) => Array.isArray(reply) && taken.push(reply[1])),
    );
    const restart = async (count) => {
      for (let left = count; left > 0; left--) {
        const wanted = taken.length + 30;
        await until("more jobs", () => taken.length >= wanted);
        expect(await host.stop()).toBe(0);
        await host.start();
      }
    };
    // A shutdown can interrupt the handover of the initial slots. The commands that wait for it are not executed, and get no reply.
    await restart(3);
    await until("even shares of the slots", () => haveEvenShares(nodes));
    const { length: unevenLength } = host.log;
    await restart(6);
    state.isProducing = false;
    await producer;
    const progress = () => taken.length;
    await until("empty queues", async () => (await host.ask("EXISTS", ...queues)) === 0, { progress });
    state.isWorking = false;
    await Promise.all(workers);
    expect([...acknowledged.difference(new Set(taken))]).toEqual([]);
    expect(taken.length).toBe(new Set(taken).size);
    expect(host.log.slice(unevenLength)).not.toContain("with open replies");
  },
);
