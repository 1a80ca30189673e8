// The tier together with other features. A node without a tier gets the same commands, and must give the same replies.

import { expect } from "bun:test";
import { mkdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { Cluster } from "../../support/cluster.ts";
import { foundedNode } from "../../support/founded-node.ts";
import { freePorts } from "../../support/free-ports.ts";
import { long, longest } from "../../support/long-tests.ts";
import { checkMixed, inBatches, mixedValue, tierFigure, writeMixed } from "../../support/mixed-values.ts";
import { RedisReplica } from "../../support/redis-replica.ts";
import type { RespClient } from "../../support/resp-client.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { SmallDisk } from "../../support/small-disk.ts";
import { until } from "../../support/until.ts";

type Commands = readonly (readonly string[])[];

const keyCount = 2000;
const rounds = new Uint8Array(keyCount);
const password = "secret";
const tier = ["--tier-memory", "1mb"];
const numbers = (count: number): number[] => Array.from({ length: count }, (_, at) => at);
const split = (...lines: readonly string[]): Commands => lines.map((line) => line.split(" "));

/** Documents, and the types that `mixedValue` lacks. The last keys are large enough to migrate in steps. */
const otherValues: Commands = [
  ...numbers(300).flatMap((at) => {
    const text = `word${at % 7} ${mixedValue(6, at).texts[0]!.slice(0, 900)}`;
    const vector = [at, at % 5];
    return [
      ["HSET", `h:${at}`, "t", text, "n", String(at), "g", `g${at % 3}`],
      ["JSON.SET", `j:${at}`, "$", JSON.stringify({ t: text, n: at, v: vector })],
      ["BF.ADD", `bloom:${at % 20}`, String(at)],
      ["PFADD", `counter:${at % 3}`, String(at)],
      ["FT.SUGADD", `suggestions:${at % 3}`, `text${at}`, String(at + 1)],
      ["GEOADD", `places:${at % 3}`, String(at / 10), "1", String(at)],
    ];
  }),
  ...split("XGROUP CREATE m4 g 0", "PEXPIREAT m7 9000000000000"),
  ...numbers(4).map((at) => ["RPUSH", `large:${at}`].concat(numbers(600).map((n) => String(n).repeat(200)))),
];

const queries = split(
  "FT.SEARCH hashes word3 SORTBY n LIMIT 0 100",
  "FT.SEARCH hashes word2 SORTBY n RETURN 1 t HIGHLIGHT",
  "FT.SEARCH documents @n:[10,90] SORTBY n LIMIT 0 100",
  "FT.AGGREGATE hashes * LOAD 1 @t APPLY strlen(@t) AS l GROUPBY 1 @g REDUCE SUM 1 @l AS s SORTBY 1 @g",
  "FT.SEARCH documents *=>[KNN,5,@v,$q] PARAMS 2 q \0\0\0\0\0\0\0\0 DIALECT 2",
).map((args) => args.map((arg) => arg.replaceAll(",", " ")));

/** Commands on several keys from `m<10 * row>` on. The last digit of a key decides its type. */
function onSeveralKeys(row: number): Commands {
  const [a, b] = [`m${row}`, `m${row + 1}`];
  return split(
    `MGET ${a}6 ${b}6 ${a}7`,
    `RENAME ${a}0 renamed:${row}`,
    `COPY ${a}5 copied:${row}`,
    `COPY ${a}4 copied-stream:${row}`,
    `LMOVE ${a}1 ${b}1 LEFT RIGHT`,
    `SUNIONSTORE united:${row} ${a}2 ${b}2`,
    `ZUNIONSTORE scored:${row} 2 ${a}3 ${b}3`,
    `BITOP XOR bits:${row} ${a}8 ${b}8`,
    `JSON.MGET ${a}5 ${b}5 $[0]`,
    `PFMERGE counter:${row} counter:0 counter:1 counter:2`,
    `EVAL return{redis.call('GET',KEYS[1]),redis.call('APPEND',KEYS[2],'x')} 2 ${a}9 ${b}9`,
    "MULTI",
    `APPEND ${b}7 x`,
    `HGETALL ${b}0`,
    `XRANGE ${b}4 - +`,
    "EXEC",
    `RPUSH large:${row % 4} ${row}`,
    `HINCRBY h:${row} n 1000`,
    `BF.ADD bloom:${row % 20} more`,
    `FT.SUGGET suggestions:${row % 3} text1`,
  );
}

/** The name, a checksum of the value and the expiry time of each key. */
async function contentsOf(client: RespClient): Promise<string[]> {
  const keys = ((await client.ask("KEYS", "*")) as string[]).sort();
  const replies = await client.askAll(
    keys.flatMap((key) => [
      ["DUMP", key],
      ["PEXPIRETIME", key],
    ]),
  );
  return keys.map((key, at) => `${key} ${Bun.hash(String(replies[2 * at]))} ${String(replies[2 * at + 1])}`);
}

/** Options for TLS between the nodes and on a second port, passwords, the console and an archive. */
async function securedOptions(place: Place) {
  expect((await runVlot(place, ["certs", "--dir", "certs", "127.0.0.1"])).status).toBe(0);
  mkdirSync(`${place.folder}/archive`);
  const file = (name: string): string => `${place.folder}/certs/${name}`;
  const [ca = "", cert, key] = ["ca.crt", "client.crt", "client.key"].map((name) =>
    readFileSync(file(name), "utf8"),
  );
  const archive = `file://${place.folder}/archive`;
  const flags = [
    ...tier,
    ...["--follower-mode", "standalone", "--cluster-enabled", "no", "--archive-url", archive],
    // On a busy machine, one pipeline over all cold values takes longer than the default.
    ...["--proxy-response-timeout", "120000"],
    ...["--tls-cluster", "yes"],
    ...["--tls-ca-cert-file", file("ca.crt"), "--tls-cert-file", file("127.0.0.1.crt")],
    ...["--tls-key-file", file("127.0.0.1.key"), "--log-max-file-size", "4mb"],
  ];
  const ports = new Map<string, number[]>();
  const envOf = (name: string): Record<string, string> => {
    const [tlsPort, webPort] = ports.set(name, freePorts(2)).get(name)!;
    return { VLOT_TLS_PORT: String(tlsPort), VLOT_METRICS_PORT: String(webPort) };
  };
  return { archive, ports, tls: { ca, cert: cert!, key: key! }, options: { flags, password, envOf } };
}

async function expectOnWebPort(port: number): Promise<void> {
  const post = async (path: string, body: object, token = ""): Promise<Record<string, unknown>> => {
    const headers = { "content-type": "application/json", "x-vlot-session": token };
    const request = { method: "POST", headers, body: JSON.stringify(body) };
    return (await fetch(`http://127.0.0.1:${port}/console/${path}`, request)).json();
  };
  const { token } = await post("login", { user: "default", password });
  expect((await post("look", {}, String(token)))["tiers"]).toHaveLength(3);
  const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  expect(metrics).toMatch(/^vlot_tier_cold_bytes\S* \d{7}/m);
}

longest(scenario)(
  "shards with tiers answer, migrate and are restored like one node without",
  async (place) => {
    const { archive, options, ports, tls } = await securedOptions(place);
    const first = await Cluster.form(place, 3, options);
    const added = await Cluster.start(place, 1, { ...options, prefix: "added-" });
    const reference = await (await Cluster.form(place, 1, { prefix: "plain-" })).leader();
    const node = first.nodes[1]!;
    const client = await place.connect(ports.get(node.name)![0]!, { password, tls });
    const plain = await reference.connect();
    const expectSame = async (commands: Commands): Promise<void> => {
      const [replies, wanted] = await Promise.all([client.askAll(commands), plain.askAll(commands)]);
      expect(wanted.filter((reply) => /^-[A-Z]/.test(String(reply)))).toEqual([]);
      expect(replies).toEqual(wanted);
    };
    const vlot = async (...args: readonly string[]): Promise<string> => {
      const { status, output, errors } = await runVlot(place, args, { VLOT_REQUIREPASS: password });
      expect([args, status === 0 ? "" : output + errors]).toEqual([args, ""]);
      return output;
    };
    const load = async (batches: readonly number[][]): Promise<void> => {
      for (const keys of batches)
        await Promise.all([client, plain].map((to) => writeMixed(to, keys, rounds)));
    };
    await load(inBatches(keyCount).slice(0, 1));
    await expectSame(otherValues);
    await load(inBatches(keyCount).slice(1, 10));
    expect(await tierFigure(client, "cold_bytes")).toBeGreaterThan(10e6);
    await expectSame(
      split(
        "FT.CREATE hashes PREFIX 1 h: SCHEMA t TEXT n NUMERIC g TAG",
        "FT.CREATE documents ON JSON PREFIX 1 j: SCHEMA $.n AS n NUMERIC $.v AS v VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2",
      ),
    );
    await expectSame(queries);
    await expectOnWebPort(ports.get(node.name)![1]!);

    const progress = { row: 1, isMigrating: true };
    const adding = vlot("shard", "add", node.address, ...added.addresses, "--no-pin").finally(
      () => (progress.isMigrating = false),
    );
    for (; progress.isMigrating && progress.row < 20; progress.row += 2)
      await expectSame(onSeveralKeys(progress.row));
    await adding;
    for (; progress.row < 30; progress.row += 2) await expectSame(onSeveralKeys(progress.row));
    await expectSame(queries);
    expect(await tierFigure(await added.nodes[0]!.connect(), "cold_bytes")).toBeGreaterThan(3e6);
    const contents = await contentsOf(plain);
    expect(await contentsOf(client)).toEqual(contents);
    expect(new Set(await first.digests()).size).toBe(1);
    const { output } = await runVlot(place, ["doctor", node.address], { VLOT_REQUIREPASS: password });
    expect(output.match(/^Tier of /gm)).toHaveLength(4);

    await Promise.all(
      [...first.others(node), ...added.nodes].map((each) => each.kill().then(() => each.start())),
    );
    await until("both shards", async () => (await client.ask("DBSIZE")) === contents.length);
    await expectSame(queries);
    await until("the archive", async () =>
      (await runVlot(place, ["doctor", node.address], { VLOT_REQUIREPASS: password })).output.includes(
        "Archive: up to date",
      ),
    );
    const restored = await foundedNode(place, "restored", [
      "restore",
      archive,
      ...tier,
      "--bind",
      "127.0.0.1",
    ]);
    expect(await restored.ask("DEBUG", "DIGEST")).toBe(await reference.ask("DEBUG", "DIGEST"));
    await vlot("archive", "verify", archive, "--deep");
    await vlot("shard", "remove", node.address, added.addresses[0]!);
    expect(await contentsOf(client)).toEqual(contents);
  },
);

/** Redis has no JSON. */
const redisKeys = inBatches(keyCount).map((keys) => keys.filter((at) => at % 10 !== 5));

async function remainingKeys(client: RespClient): Promise<number[]> {
  return ((await client.ask("KEYS", "m*")) as string[]).map((key) => Number(key.slice(1)));
}

longest(scenario)("cold values are evicted, and reach a Redis replica", async (place) => {
  const cluster = await Cluster.form(place, 3, {
    flags: ["--follower-mode", "standalone", "--maxmemory", "12mb", "--maxmemory-policy", "allkeys-lru"],
    envOf: (name) => ({ VLOT_TIER_MEMORY: name === "n3" ? "0" : "1mb" }),
  });
  const client = await cluster.nodes[0]!.connect();
  const replica = await RedisReplica.start(place);
  for (const [at, keys] of redisKeys.entries()) {
    await writeMixed(client, keys, rounds);
    if (at === 14) await replica.follow(cluster.nodes[1]!.port);
  }
  await until(
    "the evictions",
    async () =>
      Number(/used_memory:(\d+)/.exec(String(await client.ask("INFO", "memory")))![1]) <= 12 * 2 ** 20,
  );
  const keys = await remainingKeys(client);
  expect(keys.length).toBeWithin(700, 1300);
  expect(await tierFigure(client, "cold_bytes")).toBeWithin(10e6, 13e6);
  await checkMixed(client, keys, rounds);
  await client.askAll(keys.filter((at) => at % 10 === 2).map((at) => ["SUNIONSTORE", `m${at}`, `m${at}`]));
  await client.askAll(keys.filter((at) => at % 10 === 2).map((at) => ["SPOP", `m${at}`]));
  expect(new Set(await cluster.digests()).size).toBe(1);
  const digests = await replica.digests(cluster.nodes[2]!);
  expect(digests.replica).toBe(digests.node);
});

long(scenario)("on a full disk values stay in memory, and leave when there is space", async (place) => {
  const disk = new SmallDisk(place, "n1");
  const node = await (await Cluster.form(place, 1, { flags: disk.flags })).leader();
  const client = await node.connect();
  const batches = inBatches(250);
  for (const keys of batches) await writeMixed(client, keys, rounds);
  const digest = await node.ask("DEBUG", "DIGEST");
  // The tier could use the reserve. The node makes it again from any space that comes free, as after a snapshot that was under way.
  const reserve = `${node.directory}/reserve`;
  await until("a full disk without a reserve", async () => {
    node.pause();
    rmSync(reserve, { force: true });
    disk.fill(node);
    node.resume();
    await Bun.sleep(500);
    return (statSync(reserve, { throwIfNoEntry: false })?.size ?? 0) < 100_000;
  });
  await client.ask("CONFIG", "SET", "tier-memory", "256kb");
  await until("the error", async () => String(await client.ask("INFO", "tier")).includes(disk.code));
  expect((await runVlot(place, ["doctor", node.address])).output).toContain("cannot write to its tier");
  for (const keys of batches) await checkMixed(client, keys, rounds);
  disk.clear(node);
  await until("cold values", async () => (await tierFigure(client, "cold_bytes")) > 2e6);
  disk.fill(node);
  for (const keys of [...batches, ...batches]) await checkMixed(client, keys, rounds);
  await node.kill();
  disk.fill(node);
  await node.start(["--tier-memory", "256kb"]);
  await until("its data", async () => (await node.field("state")) === "up");
  expect(await node.ask("DEBUG", "DIGEST")).toBe(digest);
});
