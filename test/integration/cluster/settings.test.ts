// Options of the data's behaviour on the built executable: told to one node they count on all, whoever leads, and whatever the nodes
// were started with.

import { expect } from "bun:test";
import { Redis as IoRedis } from "ioredis";
import { Cluster } from "../../support/cluster.ts";
import { foundedNode } from "../../support/founded-node.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

const events = "notify-keyspace-events";

/** The value of an option on each node. */
async function valuesOf(nodes: readonly VlotProcess[], name: string): Promise<unknown[]> {
  return Promise.all(nodes.map(async (node) => ((await node.ask("CONFIG", "GET", name)) as string[])[1]));
}

async function untilAll(nodes: readonly VlotProcess[], name: string, value: string): Promise<void> {
  await until(`${name} to be ${value} on all nodes`, async () =>
    (await valuesOf(nodes, name)).every((found) => found === value),
  );
}

/** Gathers the keyspace notifications that a client of `node` hears, and what is published on channels of that form. */
async function listenTo(place: Place, node: VlotProcess): Promise<string[]> {
  const client = new IoRedis(node.port, "127.0.0.1");
  client.on("error", () => undefined);
  place.atEnd(() => client.disconnect());
  const heard: string[] = [];
  client.on("pmessage", (_pattern, channel, message) => heard.push(`${channel} ${message}`));
  await client.psubscribe("__key*__:*");
  return heard;
}

/** The notifications of these changes of a key. */
function about(key: string, ...names: readonly string[]): string[] {
  return names.flatMap((name) => [`__keyspace@0__:${key} ${name}`, `__keyevent@0__:${name} ${key}`]);
}

function limitOfSecond(name: string): Readonly<Record<string, string>> {
  return name === "n2" ? { VLOT_MAXMEMORY: "1gb" } : {};
}

scenario("all nodes publish the changes of keys that one was told to, once each", async (place) => {
  const cluster = await Cluster.form(place, 3);
  const leader = await cluster.leader();
  const [follower, other] = cluster.others(leader) as [VlotProcess, VlotProcess];
  // It redirects other commands.
  const client = await follower.connect();
  expect(await client.ask("CONFIG", "SET", events, "KEA")).toBe("OK");
  expect(await client.ask("CONFIG", "GET", events)).toEqual([events, "AKE"]);
  await untilAll(cluster.nodes, events, "AKE");

  const heard = await Promise.all([follower, other, leader].map((node) => listenTo(place, node)));
  const survivors = heard.slice(0, 2);
  expect(await leader.ask("SET", "a", "1")).toBe("OK");
  expect(await leader.ask("SET", "b", "1", "PX", "20")).toBe("OK");
  await until("word of the expired key", () =>
    heard.every((messages) => messages.includes("__keyevent@0__:expired b")),
  );
  expect(await other.ask("PUBLISH", "__key__:end", "1")).toBeNumber();
  await until("the last message", () => heard.every((messages) => messages.at(-1) === "__key__:end 1"));
  const wanted = [...about("a", "set"), ...about("b", "set", "expire", "expired"), "__key__:end 1"];
  expect(heard).toEqual([wanted, wanted, wanted]);

  await leader.kill();
  const successor = await cluster.leader();
  for (const messages of survivors) messages.length = 0;
  expect(await successor.ask("SET", "c", "1", "PX", "20")).toBe("OK");
  await until("word of it from the next leader", () =>
    survivors.every((messages) => messages.includes("__keyevent@0__:expired c")),
  );
  const afterwards = about("c", "set", "expire", "expired");
  expect(survivors).toEqual([afterwards, afterwards]);
});

scenario(
  "what the cluster was told goes before what a node was given, also where it joins",
  async (place) => {
    const cluster = await Cluster.form(place, 3, { envOf: limitOfSecond });
    const [first, second] = cluster.nodes as [VlotProcess, VlotProcess];
    expect(await valuesOf(cluster.nodes, "maxmemory")).toEqual(["0", "1073741824", "0"]);
    const told = ["maxmemory", "2gb", "slowlog-max-len", "7"];
    const refusal = "-ERR CONFIG SET failed (possibly related to argument 'slowlog-max-len') - ";
    expect(await first.ask("CONFIG", "SET", ...told.with(3, "many"))).toStartWith(refusal);
    expect(await valuesOf(cluster.nodes, "maxmemory")).toEqual(["0", "1073741824", "0"]);
    expect(await first.ask("CONFIG", "SET", ...told)).toBe("OK");
    await untilAll(cluster.nodes, "maxmemory", "2147483648");
    expect(await valuesOf(cluster.nodes, "slowlog-max-len")).toEqual(["7", "128", "128"]);

    // From a transaction, on a node that leads and on one that does not.
    const others = cluster.others(await cluster.leader());
    for (const [at, node] of [await cluster.leader(), ...others].entries()) {
      const client = await node.connect();
      const value = String(3_000_000_000 + at);
      expect(
        await client.askAll([["MULTI"], ["CONFIG", "SET", "maxmemory", value], ["CLIENT", "ID"], ["EXEC"]]),
      ).toEqual(["OK", "QUEUED", "QUEUED", ["OK", expect.any(Number)]]);
      await untilAll(cluster.nodes, "maxmemory", value);
    }

    expect(await second.ask("SAVE")).toBe("OK");
    await second.kill();
    await second.start();
    const newcomer = await cluster.grow();
    expect(await newcomer.ask("RAFT.CLUSTER", "JOIN", first.address)).toBe("OK");
    await cluster.settled();
    await untilAll(cluster.nodes, "maxmemory", "3000000002");
    expect(new Set(await cluster.digests()).size).toBe(1);
    const said = /Local value of maxmemory \(VLOT_MAXMEMORY\) is overridden/g;
    // Once by each of its processes.
    expect(cluster.nodes.map(({ log }) => log.match(said)?.length ?? 0)).toEqual([0, 2, 0, 0]);

    expect(await newcomer.ask("RAFT.CONFIG", "RESET", "slowlog-max-len")).toStartWith(
      "-ERR 'slowlog-max-len' is",
    );
    expect(await newcomer.ask("RAFT.CONFIG", "RESET", "maxmemory")).toBe("OK");
    await until("the nodes to have their own", async () =>
      Bun.deepEquals(await valuesOf(cluster.nodes, "maxmemory"), ["0", "1073741824", "0", "0"]),
    );
  },
);

scenario("before INIT an option is the node's own; what a cluster was told outlives it", async (place) => {
  const cluster = await Cluster.start(place, 2);
  const [node, second] = cluster.nodes as [VlotProcess, VlotProcess];
  expect(await node.ask("CONFIG", "SET", events, "Ex")).toBe("OK");
  expect(await node.ask("RAFT.CONFIG", "RESET", events)).toStartWith("-NOCLUSTER");
  expect(await node.ask("RAFT.CLUSTER", "INIT")).toStartWith("OK");
  expect(await second.ask("RAFT.CLUSTER", "JOIN", node.address)).toBe("OK");
  expect(await valuesOf(cluster.nodes, events)).toEqual(["xE", ""]);
  expect(await second.ask("CONFIG", "SET", "maxmemory", "1gb")).toBe("OK");
  expect((await runVlot(place, ["backup", node.address, "b"])).status).toBe(0);
  const restored = await foundedNode(place, "restored", ["restore", "b"]);
  expect(await valuesOf([restored], "maxmemory")).toEqual(["1073741824"]);
  expect(await valuesOf([restored], events)).toEqual([""]);

  await Promise.all(cluster.nodes.map((member) => member.kill()));
  const line = ["recover", "--dir", second.directory, "--force-new-cluster", "--yes"];
  expect((await runVlot(place, line)).status).toBe(0);
  await second.start();
  await untilAll([second], "maxmemory", "1073741824");
});
