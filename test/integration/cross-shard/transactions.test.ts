// Commands with keys on several shards, on the built executable, together with the features that they meet.

import { expect } from "bun:test";
import { freePorts } from "../../support/free-ports.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { long } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { until } from "../../support/until.ts";

const fieldOf = async (node, name) =>
  new RegExp(`^cross_shard_${name}:(.*)\r$`, "m").exec(await node.ask("INFO", "crossshard"))[1];
const keysOf = (shards, name) => shards.shards.map((_, at) => shards.keyOn(at, name));

async function readsWriteNoEntry({ shards, client }) {
  const keys = keysOf(shards, "read");
  await client.ask("MSET", ...keys.flatMap((key) => [key, key]));
  const leaders = shards.shards.map(({ nodes }) => nodes[0]);
  const indexes = () => Promise.all(leaders.map((node) => node.field("current_index")));
  await until("the last entries of that write and of the migrations", async () => {
    const earlier = await indexes();
    // A migration that has given up its slots may wait 200 ms before it frees them.
    await Bun.sleep(1000);
    return String(await indexes()) === String(earlier);
  });
  const before = await indexes();
  expect(await client.ask("MGET", ...keys)).toEqual(keys);
  expect((await client.askAll([["MULTI"], ...keys.map((key) => ["GET", key]), ["EXEC"]])).at(-1)).toEqual(
    keys,
  );
  expect(await indexes()).toEqual(before);
}

async function watchSeesOtherShards({ shards, client, other }) {
  const [a, b, c] = keysOf(shards, "watch");
  const transaction = [["MULTI"], ["INCR", a], ["INCR", b], ["EXEC"]];
  await client.ask("WATCH", a, c);
  await other.ask("SET", c, "changed");
  expect((await client.askAll(transaction)).at(-1)).toBeNull();
  await client.ask("WATCH", a, c);
  expect((await client.askAll(transaction)).at(-1)).toEqual([1, 1]);
}

async function blockingPopsOnce({ shards, client, other }) {
  const keys = keysOf(shards, "queue");
  const pops = [client, other].map((each) => each.ask("BRPOP", ...keys, "0"));
  const pusher = await shards.nodes[0].connect();
  await until("a blocked client", async () => /blocked_clients:1/.test(await pusher.ask("INFO", "clients")));
  await pusher.ask("LPUSH", keys[2], "one");
  expect(await Promise.race(pops)).toEqual([keys[2], "one"]);
  await pusher.ask("LPUSH", keys[1], "two");
  expect((await Promise.all(pops)).map(([, element]) => element).sort()).toEqual(["one", "two"]);
  // A client that has ended its input gets the reply of a pop that need not wait.
  const replies = pusher.askAll([["RPUSH", keys[1], "three"], ["BRPOP", ...keys, "0"], ["PING"]]);
  pusher.halfClose();
  expect(await replies).toEqual([1, [keys[1], "three"], "PONG"]);
}

async function scriptsUseAnyKeys({ shards, client }) {
  const [a, b, c] = keysOf(shards, "script");
  const library =
    "#!lua name=bank\nredis.register_function('pay', function(keys) redis.call('DECR', keys[1]) return redis.call('INCR', keys[2]) end)";
  expect(await client.ask("FUNCTION", "LOAD", library)).toBe("bank");
  expect(await client.ask("FCALL", "pay", "2", a, c)).toBe(1);
  const read = `return redis.call('GET', '${b}')`;
  const readLate = `redis.call('DECR', KEYS[1]) ${read}`;
  expect(await client.ask("EVAL", read, "2", a, c)).toBeNull();
  expect(await client.ask("EVAL", read, "1", a)).toBeNull();
  expect(await client.ask("EVAL", readLate, "2", a, c)).toBeNull();
  expect(await client.ask("EVAL", readLate, "1", a)).toBeNull();
  expect(await client.ask("MGET", a, b, c)).toEqual(["-3", null, "1"]);
}

async function sortReadsOtherShards({ client }) {
  const ids = ["1", "2", "3", "4", "5", "6"];
  await client.ask("RPUSH", "ids", ...ids);
  await client.ask("MSET", ...ids.flatMap((id) => [`weight:${id}`, `-${id}`, `name:${id}`, `n${id}`]));
  const names = ids.map((id) => `n${id}`).reverse();
  expect(await client.ask("SORT_RO", "ids", "BY", "weight:*", "GET", "name:*")).toEqual(names);
  expect(await client.ask("SORT", "ids", "BY", "weight:*", "GET", "name:*", "STORE", "name:2")).toBe(6);
  expect(await client.ask("LRANGE", "name:2", "0", "-1")).toEqual(names);
}

async function mergeWithoutSourceFindsItsShard({ shards, client }) {
  const keys = keysOf(shards, "merged");
  for (const key of keys) expect(await client.ask("PFMERGE", key)).toBe("OK");
  expect(await client.ask("EXISTS", ...keys)).toBe(3);
  const merge = `return redis.call('PFMERGE', '${keys[1]}')`;
  expect(await client.ask("EVAL", merge, "1", keys[0])).toBe("OK");
  expect(await client.ask("EXISTS", ...keys)).toBe(3);
  const afterWrite = `redis.call('PFADD', KEYS[1], 'x') ${merge}`;
  expect(await client.ask("EVAL", afterWrite, "1", keys[0])).toBe("OK");
  expect(await client.ask("PFCOUNT", keys[0])).toBe(1);
}

async function limitsRefuseBeforeAnyChange({ shards, client }) {
  const [a, b, c] = keysOf(shards, "large");
  for (const key of [a, b]) await client.ask("SETRANGE", key, String(17 << 20), "x");
  for (const args of [
    ["RENAME", a, c],
    ["COPY", a, c],
    ["BITOP", "OR", c, a, b],
  ])
    expect(await client.ask(...args)).toStartWith("-ERR the command would send more than 16 MB");
  const small = keysOf(shards, "small");
  // Not even pcall lets a part of the script take effect.
  const growing =
    "local n = 0 for _, k in ipairs(KEYS) do if type(redis.pcall('SETRANGE', k, 17e6, 'x')) == 'number' then n = n + 1 end end return n";
  expect(await client.ask("EVAL", growing, "3", ...small)).toContain('run CLUSTER PINPREFIX "small:"');
  expect(await client.ask("EXISTS", ...small)).toBe(0);
  const many = Array.from({ length: 100_001 }, (_, at) => `k${at}`);
  expect(await client.ask("DEL", a, ...many)).toContain("100000 keys at most");
  expect(
    await client.askAll([
      ["EXISTS", c],
      ["UNLINK", a, b],
    ]),
  ).toEqual([0, 2]);
}

async function permissionsAndMemoryRefuseAllParts({ shards, client }) {
  const [a, b] = keysOf(shards, "own");
  await client.ask("ACL", "SETUSER", "app", "on", ">secret", "~own:*", "+@all");
  const limited = await shards.nodes[0].connect();
  await limited.ask("AUTH", "app", "secret");
  expect(await limited.ask("MSET", a, "1", shards.keyOn(2, "foreign"), "1")).toStartWith("-NOPERM ");
  // A connection that has asked for the slots configures one shard.
  const operator = await shards.shards[1].nodes[0].connect();
  await operator.askAll([
    ["CLUSTER", "SLOTS"],
    ["CONFIG", "SET", "maxmemory", "1"],
  ]);
  expect(await limited.ask("MSET", a, "1", b, "1")).toStartWith("-OOM ");
  expect(await limited.ask("DEL", a, b)).toBe(0);
  await operator.ask("CONFIG", "SET", "maxmemory", "0");
  expect(await operator.ask("MSET", a, "1", b, "1")).toStartWith("-CROSSSLOT ");
  expect(await limited.ask("MSET", a, "1", b, "1")).toBe("OK");
}

long(scenario)("commands on three shards, through a follower", async (place) => {
  const [metricsPort] = freePorts(1);
  const envOf = (name) => (name === "s1-n2" ? { VLOT_METRICS_PORT: String(metricsPort) } : {});
  const shards = await StandaloneShards.form(place, [1, 2, 1], { password: "shared secret", envOf });
  const follower = shards.shards[1].nodes[1];
  const given = { shards, client: await follower.connect(), other: await shards.nodes[0].connect() };
  await readsWriteNoEntry(given);
  await watchSeesOtherShards(given);
  await blockingPopsOnce(given);
  await scriptsUseAnyKeys(given);
  await sortReadsOtherShards(given);
  await mergeWithoutSourceFindsItsShard(given);
  await limitsRefuseBeforeAnyChange(given);
  await permissionsAndMemoryRefuseAllParts(given);
  expect(Number(await fieldOf(follower, "commits"))).toBeGreaterThan(3);
  expect(Number(await fieldOf(follower, "reads"))).toBeGreaterThan(2);
  const headers = { authorization: `Basic ${btoa("default:shared secret")}` };
  const metrics = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`, { headers })).text();
  expect(metrics).toContain(`\nvlot_cross_shard_commits_total ${await fieldOf(follower, "commits")}\n`);
  expect(metrics).toContain("\nvlot_cross_shard_oldest_seconds ");
});

long(scenario)(
  "locks outlast a restart from a snapshot, and doctor reports them until the home is back",
  async (place) => {
    const flags = ["--election-timeout", "5000", "--leader-wait-timeout", "20000"];
    const shards = await StandaloneShards.form(place, [1, 1, 1], { flags });
    const ids = await Promise.all(shards.nodes.map((node) => node.field("dbid")));
    const [home, participant, last] = [...ids.keys()].sort((one, other) => (ids[one] < ids[other] ? -1 : 1));
    const nodeOf = (at) => shards.nodes[at];
    const keys = keysOf(shards, "locked");
    nodeOf(last).pause();
    const client = await nodeOf(home).connect();
    const write = client.ask("MSET", ...keys.flatMap((key) => [key, "1"])).catch(() => "lost");
    // The first attempt, which locks all shards at once, is soon aborted.
    await until("the lock", async () => Number(await fieldOf(nodeOf(participant), "oldest_usec")) > 1e6);
    await nodeOf(home).kill();
    nodeOf(last).resume();
    expect(await write).toBe("lost");
    expect(await nodeOf(participant).ask("SAVE")).toBe("OK");
    await nodeOf(participant).kill();
    await nodeOf(participant).start(["--leader-wait-timeout", "300"]);
    await until("the refusal", async () =>
      /^-TRYAGAIN .* locked/.test(await nodeOf(participant).ask("GET", keys[participant])),
    );
    const diagnosis = async () => (await runVlot(place, ["doctor", nodeOf(participant).address])).output;
    await until("the finding", async () => (await diagnosis()).includes(`Only shard ${ids[home]}`));
    await nodeOf(home).start();
    await until("the abort", async () => (await nodeOf(last).ask("EXISTS", ...keys)) === 0);
    for (const node of shards.nodes)
      await until("no lock", async () => (await fieldOf(node, "prepared")) === "0");
  },
);
