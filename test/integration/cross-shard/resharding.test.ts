// `vlot shard add` and `vlot shard remove` under a job queue with its default settings.

import { expect } from "bun:test";
import { JobQueue } from "../../applications/job-queue.ts";
import { Cluster } from "../../support/cluster.ts";
import { long, longest, sized } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { until } from "../../support/until.ts";

const flags = ["--follower-mode", "standalone"];
const keys = Array.from({ length: 200 }, (_, at) => `key:${at}`);

async function succeeds(place, ...args) {
  const { status, output, errors } = await runVlot(place, args);
  expect({ status, errors }).toEqual({ status: 0, errors: "" });
  return output;
}

long(scenario)("a cluster grows and shrinks with one command each, while BullMQ runs", async (place) => {
  const size = sized({ quick: 1, long: 3 });
  const first = await Cluster.form(place, size, { flags: [...flags, "--maxmemory", "1gb"], prefix: "a" });
  const second = await Cluster.start(place, size, { prefix: "b" });
  const [node] = first.nodes;
  await node.ask("CONFIG", "SET", "notify-keyspace-events", "Ex");
  await node.ask("MSET", ...keys.flatMap((key) => [key, key]));
  const queue = new JobQueue({
    name: "mail",
    connection: { host: "127.0.0.1", port: node.port },
    prefix: "bull",
  });
  await until("a job", async () => String(await node.ask("INFO", "cluster")).includes("prefix=bull:"));

  const add = ["shard", "add", node.address, ...second.addresses];
  expect(await succeeds(place, ...add, "--dry-run")).toMatch(
    /undeclared keys with the prefix "bull:"[^]*Migrate 8192 slots/,
  );
  const undecided = await runVlot(place, add);
  expect([undecided.status, undecided.errors]).toEqual([1, expect.stringContaining("--pin")]);
  expect(await second.nodes[0].field("state")).toBe("uninitialized");
  await succeeds(place, ...add, "--pin");
  expect(await succeeds(place, ...add)).not.toContain("Migrate");
  const added = second.nodes.at(-1);
  expect(await added.ask("MGET", ...keys)).toEqual(keys);
  expect(await added.ask("CONFIG", "GET", "maxmemory")).toEqual(["maxmemory", String(2 ** 30)]);
  expect(await added.ask("CONFIG", "GET", "notify-keyspace-events")).toEqual([
    "notify-keyspace-events",
    "xE",
  ]);
  expect((await runVlot(place, ["doctor", node.address])).output).not.toContain("differs between shards");
  await added.ask("RAFT.CONFIG", "SET", "maxmemory", "2gb");
  expect((await runVlot(place, ["doctor", node.address])).output).toContain(
    "maxmemory differs between shards",
  );

  const remove = ["shard", "remove", node.address, added.address];
  await succeeds(place, ...remove);
  expect(await succeeds(place, ...remove)).toContain("nothing to remove");
  await queue.finish();
  expect(queue.shift.problems).toBe("");
  expect(await node.ask("MGET", ...keys)).toEqual(keys);
  expect(await node.ask("SWAPDB", "1", "2")).toBe("OK");
  expect((await runVlot(place, remove.with(3, node.address))).errors).toContain("no other shard");
});

longest(scenario)(
  "the first shard can be removed, also with a dead node and after an interruption",
  async (place) => {
    const first = await Cluster.form(place, 3, { flags, prefix: "a" });
    const second = await Cluster.start(place, 3, { flags, prefix: "b" });
    await first.nodes[0].ask("MSET", ...keys.flatMap((key) => [key, key]));
    await second.nodes[0].ask("CLUSTER", "MEET", "127.0.0.1", String(first.ports[0]));
    expect(await succeeds(place, "shard", "add", first.addresses[1], ...second.addresses)).toContain(
      "Continue",
    );
    await first.nodes[0].kill();
    await succeeds(place, "shard", "remove", second.addresses[1], first.addresses[1]);
    expect(await second.nodes[2].ask("MGET", ...keys)).toEqual(keys);
    expect(await second.nodes[2].ask("CLUSTER", "SHARDS")).toHaveLength(1);
  },
);

scenario("wait tells when a shard has slots, and remove refuses slots that do not fit", async (place) => {
  const forming = ["a", "b"].map((prefix) =>
    Cluster.form(place, 1, { flags: [...flags, "--maxmemory", "2000000"], prefix }),
  );
  const [first, second] = (await Promise.all(forming)).map(({ nodes }) => nodes[0]);
  await second.ask("CLUSTER", "MEET", "127.0.0.1", String(first.port));
  const early = await runVlot(place, ["wait", second.address, "--slots", "--timeout", "0"]);
  expect([early.status, early.errors]).toEqual([
    1,
    expect.stringContaining("not all shards have their slots"),
  ]);
  const slot = String(await first.ask("CLUSTER", "KEYSLOT", "large"));
  const name = await second.ask("CLUSTER", "MYID");
  await until(
    "the slot migrates",
    async () => (await first.ask("CLUSTER", "SETSLOT", slot, "NODE", name)) === "OK",
  );
  await succeeds(place, "wait", second.address, "--slots");
  await first.ask("MSET", "large", "x".repeat(1_400_000), "other", "x".repeat(1_000_000));
  const { status, errors } = await runVlot(place, ["shard", "remove", first.address, second.address]);
  expect([status, errors]).toEqual([1, expect.stringContaining(`slot ${slot} with 1.4 MB`)]);
});

long(scenario)(
  "a shard is removed by the sizes of its slots, and not at all if one does not fit",
  async (place) => {
    const shards = await StandaloneShards.form(place, [1, 1, 1], { flags: ["--maxmemory", "2000000"] });
    const [first, second, leaving] = shards.nodes;
    await succeeds(place, "wait", leaving.address, "--shards", "3");
    const tooFew = await runVlot(place, ["wait", first.address, "--shards", "4", "--timeout", "0"]);
    expect([tooFew.status, tooFew.errors]).toEqual([1, expect.stringContaining("has 3 of 4 shards")]);
    const client = await first.connect();
    await until(
      "the prefix is pinned",
      async () => (await client.ask("CLUSTER", "PINPREFIX", "big:")) === "OK",
    );
    const slot = await first.ask("CLUSTER", "KEYSLOT", "big:0");
    const owner = [0, 1, 2].find((at) => slot <= shards.slotsOf(at)[1]);
    if (owner !== 2) await shards.migrate([slot, slot], owner, 2);
    for (const at of [0, 1]) await client.ask("SET", shards.keyOn(at, "a"), "x".repeat(1_000_000));
    expect(await first.ask("DEBUG", "POPULATE", "14", "big", "100000")).toBe("OK");

    const remove = ["shard", "remove", first.address, leaving.address];
    const layout = await leaving.ask("CLUSTER", "SLOTS");
    const refused = await runVlot(place, remove);
    expect([refused.status, refused.output]).toEqual([1, ""]);
    expect(refused.errors).toContain(`slot ${slot} with 1.4 MB (pinned prefix`);
    expect(await leaving.ask("CLUSTER", "SLOTS")).toEqual(layout);

    await first.ask("DEL", shards.keyOn(1, "a"));
    await succeeds(place, ...remove);
    expect([await second.ask("CLUSTER", "COUNTKEYSINSLOT", String(slot)), await first.ask("DBSIZE")]).toEqual(
      [14, 15],
    );
  },
);
