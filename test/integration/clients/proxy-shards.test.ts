// follower-mode proxy on a cluster of two shards, on the built executable: plain clients see one big server, whichever node they talk to.

import { expect } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { TestAuthority } from "../../support/certificates.ts";
import { checkOrder, CommandModel } from "../../support/command-model.ts";
import { Cluster } from "../../support/cluster.ts";
import type { RespClient } from "../../support/resp-client.ts";
import { long } from "../../support/long-tests.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

const seed = Number(process.env["SEED"] ?? 1);
const flags = ["--follower-mode", "proxy"];
/** Nobody may get in for that. */
const careless = (): Record<string, string> => ({ NODE_TLS_REJECT_UNAUTHORIZED: "0" });
/** Of clients, and of nodes among each other. */
const password = "secret";
/** Of the clients that go on while something happens to the nodes. */
const pauseMs = 10;
/** Slots from here on are the second shard's. */
const secondFrom = 8192;

interface ShardedCluster {
  readonly first: Cluster;
  readonly second: Cluster;
  readonly nodes: readonly VlotProcess[];
}

/** Two shards of half the slots each. */
async function halves(place: Place, nodesOfFirst = 1): Promise<ShardedCluster> {
  const [first, second] = await Promise.all([
    Cluster.form(place, nodesOfFirst, { flags, password }),
    Cluster.form(place, 1, { flags, password, prefix: "b" }),
  ]);
  const [one, two] = [await first.leader(), await second.leader()];
  expect(await one.ask("ACL", "SETUSER", "reader", "on", "nopass", "~*", "+get")).toBe("OK");
  expect(await one.ask("FUNCTION", "LOAD", library)).toBe("lib");
  await checkForewarning(one);
  expect(await two.ask("CLUSTER", "MEET", "127.0.0.1", String(one.port))).toBe("OK");
  const name = String(await two.ask("CLUSTER", "MYID"));
  await until("the shards know each other", async () =>
    String(await one.ask("CLUSTER", "NODES")).includes(name),
  );
  const range = [String(secondFrom), "16383"];
  expect(await one.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", ...range, "NODE", name)).toBe("OK");
  const nodes = [...first.nodes, ...second.nodes];
  await until("all nodes know the owners", async () => {
    const slots = await Promise.all(nodes.map((node) => node.ask("CLUSTER", "SLOTS")));
    return slots.every((rows) => (rows as unknown[]).length === 2);
  });
  return { first, second, nodes };
}

/** One of the keys that the shard has. */
function keyOf(shard: "first" | "second"): string {
  const isThere = (key: string): boolean => keySlot(key) < secondFrom === (shard === "first");
  return keys.find(isThere) ?? "";
}

const library = "#!lua name=lib\nredis.register_function('where', function(keys) return keys[1] end)";

/** Names with keys of both shards in turn. */
const keys = Array.from({ length: 100 }, (_, at) => `key:${at}`);

long(scenario)(
  `plain clients see one big server, whichever node they talk to (SEED=${seed})`,
  async (place) => {
    const shardedCluster = await halves(place, 3);
    const { first, second } = shardedCluster;
    const [one, two] = [await first.leader(), await second.leader()];
    const [near, far] = [keyOf("first"), keyOf("second")];
    await checkKeys(shardedCluster);
    const client = await one.connect();
    await checkRefusals(client, { near, far });
    await checkTransactions(client, two, { near, far });
    await checkCopies(client, { near, far });
    await checkScripts(client, far);
    const onFollower = await first.others(one)[0]!.connect();
    for (let count = 0; count < 10; count++) {
      const sha = String(await onFollower.ask("SCRIPT", "LOAD", `return ${count}`));
      expect(await onFollower.ask("EVALSHA", sha, "1", far)).toBe(count);
    }
    await checkWaiting(one, two, far);
    await checkDefinitions(client, two, far);
    await checkMoves(shardedCluster);
    await checkDeath(shardedCluster);
  },
);

scenario("links to other shards are encrypted where all links are", async (place) => {
  // Nodes with these flags take no others.
  const encrypted = [...new TestAuthority(place).flags(), "--tls-cluster", "yes", ...flags];
  const options = { flags: encrypted, envOf: careless };
  const [first, second] = await Promise.all([
    Cluster.form(place, 1, options),
    Cluster.form(place, 1, { ...options, prefix: "b" }),
  ]);
  const [one, two] = [await first.leader(), await second.leader()];
  expect(await two.ask("CLUSTER", "MEET", "127.0.0.1", String(one.port))).toBe("OK");
  expect(await two.ask("SET", "key", "value")).toBe("OK");
  expect(await one.ask("GET", "key")).toBe("value");
});

/** Any node answers for any key, in a pipeline for all shards. */
async function checkKeys({ nodes, first, second }: ShardedCluster): Promise<void> {
  for (const node of nodes) {
    const client = await node.connect();
    const written = await client.askAll(keys.map((key, at) => ["SET", key, `${node.port}:${at}`]));
    expect(new Set(written)).toEqual(new Set(["OK"]));
    const read = await client.askAll(keys.map((key) => ["GET", key]));
    expect(read).toEqual(keys.map((_, at) => `${node.port}:${at}`));
  }
  const sizes = [await (await first.leader()).ask("DBSIZE"), await (await second.leader()).ask("DBSIZE")];
  expect(Math.min(...sizes.map(Number))).toBeGreaterThan(0);
  expect(sizes.reduce((sum: number, size) => sum + Number(size), 0)).toBe(keys.length);
}

/** What is refused has its place among the answers. */
async function checkRefusals(client: RespClient, { near, far }: Keys): Promise<void> {
  const commands = [
    ["SET", far, "1"],
    ["MGET", near, far],
    ["INCR", far],
    ["LPUSH", far, "x"],
    ["SET", near, "2"],
    ["GET", far],
  ];
  expect(await client.askAll(commands)).toEqual([
    "OK",
    "-CROSSSLOT Keys in request don't hash to the same slot",
    2,
    "-WRONGTYPE Operation against a key holding the wrong kind of value",
    "OK",
    "2",
  ]);
}

/** Slots move there and back, and no client notices. */
async function checkMoves({ first, second, nodes }: ShardedCluster): Promise<void> {
  const random = new SeededRandom(seed);
  let isOver = false;
  const work = nodes.map(async (node, at) => {
    const client = await node.connect();
    const model = new CommandModel(`c${at}`, new SeededRandom(random.below(2 ** 31)));
    while (!isOver) {
      await checkOrder(client, model, 1);
      await Bun.sleep(pauseMs);
    }
  });
  const moved = moveBackAndForth(await first.leader(), await second.leader());
  await Promise.race([moved, Promise.all(work)]);
  isOver = true;
  await Promise.all(work);
}

async function moveBackAndForth(one: VlotProcess, two: VlotProcess): Promise<void> {
  const slots = ["0", String(secondFrom - 1)];
  for (const [from, to] of [
    [one, two],
    [two, one],
  ] as const) {
    const name = String(await to.ask("CLUSTER", "MYID"));
    expect(await from.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", ...slots, "NODE", name)).toBe("OK");
    await until("the move ends", async () => {
      const moves = (await from.ask("CLUSTER", "GETSLOTMIGRATIONS")) as unknown[][];
      return moves.every((move) => String(move[17]) === "success");
    });
  }
}

/** When the leader of another shard dies, nothing is done twice, or lost after its answer. */
async function checkDeath({ first, second }: ShardedCluster): Promise<void> {
  const [node] = second.nodes;
  const lists = Array.from({ length: 6 }, (_, at) => `{${keyOf("first")}}${at}`);
  let isOver = false;
  const written = lists.map(async (key) => {
    const client = await node?.connect();
    const outcomes = new Map<string, unknown>();
    for (let count = 0; !isOver; count++) {
      const tokens = Array.from({ length: 5 }, (_, each) => `<${5 * count + each}>`);
      const replies = await client?.askAll(tokens.map((token) => ["APPEND", key, token]));
      for (const [each, token] of tokens.entries()) outcomes.set(token, replies?.[each]);
      await Bun.sleep(pauseMs);
    }
    return outcomes;
  });
  const appended = async (): Promise<number> => Number(await first.running[1]?.field("commit_index"));
  const begun = await appended();
  await until("writes flow", async () => (await appended()) > begun + 20);
  await (await first.leader()).kill();
  await first.leader();
  const reached = await appended();
  await until("writes flow again", async () => (await appended()) > reached + 20);
  isOver = true;
  for (const [at, outcomes] of (await Promise.all(written)).entries()) {
    const value = String(await node?.ask("GET", lists[at] ?? ""));
    let from = 0;
    for (const [token, reply] of outcomes) {
      const found = value.indexOf(token, from);
      if (found < 0) expect(reply).toBe("-TIMEOUT no reply from leader");
      else from = found + token.length;
      expect(value.indexOf(token)).toBe(value.lastIndexOf(token));
    }
  }
}

interface Keys {
  /** Of the shard that the client is connected to. */
  readonly near: string;
  readonly far: string;
}

/** MULTI, EXEC and WATCH, of keys of the other shard. */
async function checkTransactions(client: RespClient, other: VlotProcess, { near, far }: Keys): Promise<void> {
  await client.ask("SET", far, "1");
  expect(await client.askAll([["MULTI"], ["INCR", far], ["PING"], ["GET", far], ["EXEC"]])).toEqual([
    "OK",
    "QUEUED",
    "QUEUED",
    "QUEUED",
    [2, "PONG", "2"],
  ]);
  expect(await client.askAll([["MULTI"], ["INCR", far], ["SET", near, "3"], ["EXEC"]])).toEqual([
    "OK",
    "QUEUED",
    "QUEUED",
    "-CROSSSLOT Keys in request don't hash to the same slot",
  ]);
  const guarded = [["MULTI"], ["INCR", far], ["EXEC"]];
  expect(await client.ask("WATCH", far)).toBe("OK");
  expect(await client.askAll(guarded)).toEqual(["OK", "QUEUED", [3]]);
  expect(await client.ask("WATCH", far)).toBe("OK");
  await other.ask("SET", far, "7");
  expect(await client.askAll(guarded)).toEqual(["OK", "QUEUED", null]);
}

/** Copies of what another shard has written: that one is a single node. */
async function checkCopies(client: RespClient, { near, far }: Keys): Promise<void> {
  expect(await client.ask("SET", near, "1")).toBe("OK");
  expect(await client.ask("SET", far, "1")).toBe("OK");
  expect(await client.ask("WAIT", "1", "50")).toBe(0);
}

/** A script that only the asked node's shard has been told. */
async function checkScripts(client: RespClient, far: string): Promise<void> {
  const sha = String(await client.ask("SCRIPT", "LOAD", "return redis.call('SET', KEYS[1], ARGV[1])"));
  expect(await client.ask("EVALSHA", sha, "1", far, "by script")).toBe("OK");
  expect(await client.ask("GET", far)).toBe("by script");
  const unknown = "-NOSCRIPT No matching script. Please use EVAL.";
  expect(await client.ask("EVALSHA", "0".repeat(40), "1", far)).toBe(unknown);
  // What was sent behind it is never executed before it.
  const append = String(await client.ask("SCRIPT", "LOAD", "return redis.call('APPEND', KEYS[1], 'x')"));
  const [appended, seen] = await client.askAll([
    ["EVALSHA", append, "1", far],
    ["GET", far],
  ]);
  expect(seen).toBe(appended === unknown ? "by script" : "by scriptx");
}

/** A cluster of one shard tells which commands need that. */
async function checkForewarning(node: VlotProcess): Promise<void> {
  const client = await node.connect();
  await client.askAll([
    ["MSET", "{a}1", "1", "{a}2", "2"],
    ["DEL", "{a}1", "{a}2", "b"],
    ["MULTI"],
    ["GET", "a"],
    ["GET", "b"],
    ["EXEC"],
    ["SWAPDB", "1", "2"],
    ["MGET", "a", "b"],
    ["MGET", "a", "b"],
  ]);
  expect(await client.ask("INFO", "cluster")).toContain(
    "cluster_one_shard_calls:mget=2,del=1,swapdb=1,exec=1\r\n",
  );
}

/** Users and functions are the same on all shards. */
async function checkDefinitions(client: RespClient, other: VlotProcess, far: string): Promise<void> {
  expect(await client.ask("FCALL", "where", "1", far)).toBe(far);
  const reader = await other.connect();
  expect(await reader.ask("AUTH", "reader", "any")).toBe("OK");
  expect(await reader.ask("SET", far, "x")).toContain("-NOPERM");
  expect(await client.ask("ACL", "DELUSER", "reader")).toBe(1);
  await until(
    "the user is gone everywhere",
    async () => (await other.ask("ACL", "GETUSER", "reader")) === null,
  );
  await until("nobody lacks anything", async () => (await other.field("outdated_shards")) === "0");
}

async function checkWaiting(one: VlotProcess, two: VlotProcess, far: string): Promise<void> {
  const [client, operator] = await Promise.all([one.connect(), one.connect()]);
  await client.ask("DEL", far);
  const popped = client.ask("BLPOP", far, "0");
  await until("the client waits", () => hasBlocked(one));
  await two.ask("RPUSH", far, "a", "b");
  expect(await popped).toEqual([far, "a"]);
  await client.ask("DEL", far);
  const clientId = String(await client.ask("CLIENT", "ID"));
  const unblocked = client.ask("BLPOP", far, "0");
  await until("the client waits", async () => (await operator.ask("CLIENT", "UNBLOCK", clientId)) === 1);
  expect(await unblocked).toBeNull();
  // Its time runs out where the key is.
  expect(await client.ask("BLPOP", far, "0.05")).toBeNull();
  // Nothing is taken for a client that has gone.
  const leaving = client.ask("BLPOP", far, "0").catch(() => null);
  await until("the client waits", () => hasBlocked(one));
  client.close();
  await leaving;
  await two.ask("RPUSH", far, "kept");
  await until(
    "the element is there",
    async () => (await two.ask("LRANGE", far, "0", "-1"))?.toString() === "kept",
  );
}

/** Whether a client waits for a key at the node. */
async function hasBlocked(node: VlotProcess): Promise<boolean> {
  return !String(await node.ask("INFO", "clients")).includes("blocked_clients:0");
}

scenario("standalone mode refuses what would cover only one shard", async (place) => {
  const { nodes } = await halves(place);
  const [node] = nodes as [VlotProcess];
  expect(await node.ask("CONFIG", "SET", "follower-mode", "standalone")).toBe("OK");
  const client = await node.connect();
  expect(await client.ask("SET", keyOf("second"), "v")).toBe("OK");
  await client.ask("CLUSTER", "INFO");
  expect(await client.ask("SYNC")).toContain("would cover only one of the cluster's shards");
  expect(await client.ask("DBSIZE")).toBe(1);
  expect(await client.ask("SSUBSCRIBE", keyOf("second"))).toStartWith("-ERR the shard channel");
  expect(await client.ask("GET", keyOf("second"))).toBe("v");
  await client.ask("CLUSTER", "NODES");
  expect(await client.ask("DBSIZE")).toBe(0);
});
