// Pinned databases on three shards, through a follower of a shard that does not have them.

import { expect } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { Cluster } from "../../support/cluster.ts";
import { long } from "../../support/long-tests.ts";
import { Pace } from "../../support/pace.ts";
import type { RespClient } from "../../support/resp-client.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

/** Of database 3, which begins on the first of three shards. */
const slot = keySlot("3");
const names = Array.from({ length: 30 }, (_, at) => `k${at}`);
const fill = "for i = 0, 29 do redis.call('SET', 'k' .. i, i) end return redis.call('DBSIZE')";

async function clientOf(node: VlotProcess, dbIndex: number): Promise<RespClient> {
  const client = await node.connect();
  await client.ask("SELECT", String(dbIndex));
  return client;
}

async function changePins(node: VlotProcess, ...args: string[]): Promise<void> {
  await until("a change of the pins", async () => (await node.ask("CLUSTER", ...args)) === "OK");
}

async function scanAll(client: RespClient): Promise<string[]> {
  const found: string[] = [];
  let cursor = "0";
  do {
    const [next, keys] = (await client.ask("SCAN", cursor, "COUNT", "7")) as [string, string[]];
    found.push(...keys);
    cursor = next;
  } while (cursor !== "0");
  return found.toSorted();
}

async function expectWhole(client: RespClient): Promise<void> {
  expect(await client.ask("DBSIZE")).toBe(30);
  expect(((await client.ask("KEYS", "*")) as string[]).toSorted()).toEqual(names.toSorted());
  expect(await scanAll(client)).toEqual(names.toSorted());
  expect(await client.ask("MGET", ...names)).toEqual(names.map((name) => name.slice(1)));
}

long(scenario)("a pinned database is one slot, which migrates as a unit", async (place) => {
  const shards = await StandaloneShards.form(place, [1, 2, 1]);
  const [first, , follower, last] = shards.nodes as [VlotProcess, VlotProcess, VlotProcess, VlotProcess];
  const [client, other, waiter] = await Promise.all([follower, last, last].map((node) => clientOf(node, 3)));
  expect(String(await follower.ask("CLUSTER", "PINDB", "0"))).toContain("database 0 cannot be pinned");
  await client!.ask("SET", shards.keyOn(2, "used"), "1");
  await until("the refusal", async () =>
    /has keys/.test(String(await follower.ask("CLUSTER", "PINDB", "3"))),
  );
  await client!.ask("FLUSHDB");

  const list = shards.keyOn(2, "list");
  const popped = waiter!.ask("BLPOP", list, "0");
  await until("the client waits", async () =>
    /blocked_clients:1/.test(String(await last.ask("INFO", "clients"))),
  );
  await changePins(follower, "PINDB", "3");
  await client!.ask("RPUSH", list, "job");
  expect(await popped).toEqual([list, "job"]);
  for (const node of shards.nodes) expect(await node.ask("CLUSTER", "PINNEDDBS")).toEqual([[3, slot]]);

  expect(await client!.ask("EVAL", fill, "0")).toBe(30);
  const sha = String(await client!.ask("SCRIPT", "LOAD", fill));
  expect(await other!.ask("EVALSHA", sha, "0")).toBe(30);
  await expectWhole(client!);
  expect(await (await clientOf(first, 3)).ask("CLUSTER", "COUNTKEYSINSLOT", String(slot))).toBe(30);
  await client!.ask("RPUSH", list, "2", "11", "1");
  expect(await client!.ask("SORT", list, "BY", "k*", "GET", "k*")).toEqual(["1", "2", "11"]);

  // The key's slot in database 0 is on the last shard.
  expect(await client!.ask("MOVE", list, "0")).toBe(1);
  expect(await follower.ask("COPY", list, "copy", "DB", "3")).toBe(1);
  expect([await last.ask("LLEN", list), await other!.ask("LLEN", "copy")]).toEqual([3, 3]);
  await client!.ask("WATCH", "copy");
  await other!.ask("DEL", "copy");
  const transaction = (...lines: string[][]): Promise<unknown> =>
    Promise.all([["MULTI"], ...lines, ["EXEC"]].map((line) => client!.ask(...line))).then((all) =>
      all.at(-1),
    );
  expect(await transaction(["SET", "k1", "lost"], ["DBSIZE"])).toBeNull();
  expect(await transaction(["GET", "k1"], ["DBSIZE"])).toEqual(["1", 30]);

  await shards.migrate([slot, slot], 0, 2);
  await expectWhole(client!);
  // A shard that joins later forwards commands while it has no slots, and then takes the database.
  const newcomer = await (
    await Cluster.form(place, 1, { flags: ["--follower-mode", "standalone"], prefix: "new-" })
  ).leader();
  expect(await newcomer.ask("CLUSTER", "MEET", "127.0.0.1", String(first.port))).toBe("OK");
  const late = await clientOf(newcomer, 3);
  await until("the new shard knows the pin", async () => (await late.ask("GET", "k7")) === "7");
  const id = String(await newcomer.ask("CLUSTER", "MYID"));
  const migration = ["CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", String(slot), String(slot), "NODE", id];
  await until("the migration begins", async () => (await last.ask(...migration)) === "OK");
  await until("the migration ends", async () =>
    /\r\n.*keys=30/.test(String(await newcomer.ask("INFO", "keyspace"))),
  );
  await expectWhole(late);
  await expectWhole(client!);

  await until("the refusal", async () => /has keys/.test(String(await first.ask("CLUSTER", "UNPINDB", "3"))));
  expect(await client!.ask("FLUSHDB")).toBe("OK");
  await changePins(first, "UNPINDB", "3");
  expect(await client!.ask("MSET", ...names.flatMap((name) => [name, name.slice(1)]))).toBe("OK");
  await expectWhole(other!);
  expect(await follower.ask("CLUSTER", "PINNEDDBS")).toEqual([]);
  expect(new Set(await shards.shards[1]!.digests()).size).toBe(1);
});

long(scenario)("no write is lost while a database is pinned and unpinned", async (place) => {
  // KEYS and the changes of the pins all lock every shard, and wait for each other.
  const shards = await StandaloneShards.form(place, [1, 2, 1], { flags: ["--leader-wait-timeout", "25000"] });
  const state = { isOver: false, changes: 0, rounds: 0 };
  const work = async (node: VlotProcess, at: number): Promise<void> => {
    const [writer, reader] = await Promise.all(
      [node, shards.nodes[(at + 1) % 4]!].map((each) => clientOf(each, 3)),
    );
    // PINDB is refused while the database has keys, so all writers must often pause at once, also on a busy machine.
    const pace = new Pace(40);
    for (let round = 0; !state.isOver; round++, state.rounds++) {
      const key = `${at}-${round}`;
      expect(await writer!.ask("SET", key, "1")).toBe("OK");
      expect(await reader!.ask("KEYS", key)).toEqual([key]);
      expect(await reader!.ask("GETDEL", key)).toBe("1");
      await pace.pause();
    }
  };
  const change = async (): Promise<void> => {
    for (; state.changes < 60 && !state.isOver; state.changes++)
      await changePins(shards.nodes[state.changes % 4]!, state.changes % 2 === 0 ? "PINDB" : "UNPINDB", "3");
  };
  await Promise.all(
    [change(), ...shards.nodes.map(work)].map((task) => task.finally(() => (state.isOver = true))),
  );
  expect(state.rounds).toBeGreaterThan(20);
});

long(scenario)(
  "a database that was pinned with keys stays whole when a shard is added, in any follower mode",
  async (place) => {
    const clusters = await Promise.all(["a-", "b-"].map((prefix) => Cluster.form(place, 2, { prefix })));
    const [[first, follower], [second, other]] = clusters.map(({ nodes }) => nodes) as [
      [VlotProcess, VlotProcess],
      [VlotProcess, VlotProcess],
    ];
    expect(await (await clientOf(first, 3)).ask("EVAL", fill, "0")).toBe(30);
    expect(await first.ask("CLUSTER", "PINDB", "3")).toBe("OK");
    expect(await second.ask("CLUSTER", "MEET", "127.0.0.1", String(first.port))).toBe("OK");
    const migration = [
      "CLUSTER",
      "MIGRATESLOTS",
      "SLOTSRANGE",
      "0",
      "8191",
      "NODE",
      String(await second.ask("CLUSTER", "MYID")),
    ];
    await until("the migration begins", async () => (await first.ask(...migration)) === "OK");
    await until(
      "the migration ends",
      async () => ((await follower.ask("CLUSTER", "SLOTS")) as unknown[]).length === 2,
    );
    for (const [at, mode] of ["redirect", "auto", "proxy"].entries()) {
      expect(await follower.ask("CONFIG", "SET", "follower-mode", mode)).toBe("OK");
      await changePins(follower, "PINDB", String(4 + at));
      const reply = await (await clientOf(follower, 3)).ask("MGET", ...names);
      expect(reply).toEqual(
        mode === "redirect" ? `-MOVED ${slot} ${second.address}` : names.map((name) => name.slice(1)),
      );
    }
    await other.stop();
    await other.start();
    await until(
      "the restarted node",
      async () => ((await other.ask("CLUSTER", "PINNEDDBS")) as unknown[]).length === 4,
    );
    expect(new Set(await clusters[1]!.digests()).size).toBe(1);
  },
);

scenario("indexes cover their own database, pinned or not, also after a migration", async (place) => {
  const shards = await StandaloneShards.form(place, [1, 2]);
  const [first, , follower] = shards.nodes as [VlotProcess, VlotProcess, VlotProcess];
  await changePins(follower, "PINDB", "3");
  const databases = [0, 3, 5];
  const clients = await Promise.all(databases.map((dbIndex) => clientOf(follower, dbIndex)));
  for (const [at, client] of clients.entries()) {
    expect(await client.ask("FT.CREATE", "i", "SCHEMA", "n", "NUMERIC")).toBe("OK");
    await client.askAll(names.slice(at * 10).map((name) => ["HSET", name, "n", String(databases[at])]));
  }
  const sums = ["FT.AGGREGATE", "i", "*", "GROUPBY", "1", "@n", "REDUCE", "COUNT", "0", "AS", "c"];
  const expectOwnDocuments = async (): Promise<void> => {
    for (const [at, dbIndex] of databases.entries()) {
      const client = await clientOf(first, dbIndex);
      expect(await client.ask(...sums)).toEqual([1, ["n", String(dbIndex), "c", String(30 - at * 10)]]);
      expect(await client.ask("FT._LIST")).toEqual(["i"]);
      expect(((await client.ask("FT.INFO", "i")) as string[]).slice(0, 2)).toEqual(["index_name", "i"]);
    }
  };
  await expectOwnDocuments();
  await shards.migrate([slot, slot], 0, 1);
  await expectOwnDocuments();

  const [zero, pinned, spread] = clients as [RespClient, RespClient, RespClient];
  expect(await pinned.ask("FT.DROPINDEX", "i", "DD")).toBe("OK");
  expect(await Promise.all(clients.map((client) => client.ask("DBSIZE")))).toEqual([30, 0, 10]);
  expect(await spread.ask("FLUSHDB")).toBe("OK");
  for (const client of [pinned, spread, zero])
    expect(await client.ask(...sums)).toEqual([1, ["n", "0", "c", "30"]]);
});
