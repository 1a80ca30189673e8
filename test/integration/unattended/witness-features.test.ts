// A witness together with shards, gateways, security, the archive and the limits of memory.

import { expect } from "bun:test";
import { join } from "node:path";
import { Cluster } from "../../support/cluster.ts";
import { ExactCounters } from "../../support/exact-counters.ts";
import { freePortRow, freePorts } from "../../support/free-ports.ts";
import { startGateway } from "../../support/gateway-process.ts";
import { long, longest } from "../../support/long-tests.ts";
import { redisCliPath } from "../../support/redis-cli.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { securedNodes } from "../../support/secured-nodes.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";
import {
  asWitness,
  expectKeys,
  untilField,
  untilServes,
  untilVoters,
  WitnessSite,
  writeKeys,
} from "../../support/witness-site.ts";

const flags = ["--election-timeout", "500"];
const standalone = [...flags, "--standalone", "yes"];
const keys = { count: 200, valueBytes: 100 };
/** The arguments of redis-cli for a command of the user `app`. */
const as = (password, ...args) => ["--no-auth-warning", "--user", "app", "--pass", password, ...args];

async function infoField(node, section, name) {
  return new RegExp(`^${name}:(.*?)\r$`, "m").exec(await node.ask("INFO", section))?.[1];
}

longest(scenario)(
  "with processes 2, each shard has a witness, and survives the loss of a machine",
  async (place) => {
    const ports = [0, 1, 2].map(() => freePortRow(2));
    const site = await WitnessSite.form(place, { ports, flags: [...standalone, "--processes", "2"] });
    const [m1, m2] = site.dataNodes;
    expect(await runVlot(place, ["wait", m1.address, "--shards", "2", "--timeout", "600"])).toMatchObject({
      status: 0,
    });
    const secondWitness = await place.connect(site.witness.port + 1);
    const votes = async () => /is_voting:yes[^]*is_witness:yes/.test(await secondWitness.ask("RAFT.INFO"));
    await until("the second witness to vote", votes);
    const gateway = await startGateway(place, [site.witness]);
    const counters = new ExactCounters(place, gateway);
    await writeKeys(gateway, keys);
    // The keys a and b are in different shards. A witness is no copy.
    for (const server of [gateway, m1, m2]) {
      const client = await server.connect();
      for (const write of [
        ["SET", "a", "1"],
        ["SET", "b", "1"],
        ["MSET", "a", "2", "b", "2"],
      ]) {
        expect(await client.ask(...write)).toBe("OK");
        expect(await client.ask("WAIT", "2", "100")).toBeLessThanOrEqual(1);
      }
    }
    const counts = [];
    for (const key of ["a", "b"])
      counts.push(
        (
          await (
            await gateway.connect()
          ).askAll([
            ["SET", key, "3"],
            ["WAIT", "1", "0"],
          ])
        )[1],
      );
    expect(counts).toEqual([1, 1]);

    await m1.stop();
    const later = { ...keys, prefix: "later" };
    await writeKeys(gateway, later);
    const client = await gateway.connect();
    for (const key of ["a", "b"])
      expect(
        await client.askAll([
          ["SET", key, "4"],
          ["WAIT", "1", "100"],
        ]),
      ).toEqual(["OK", 0]);
    await counters.verify();
    await m2.stop();
    await m1.start();
    await until("both shards", async () => Bun.deepEquals(await m1.ask("MGET", "a", "b"), ["4", "4"]));
    for (const each of [keys, later]) await expectKeys(gateway, each);
  },
);

longest(scenario)("a rolling restart gives a gateway's clients no error", async (place) => {
  const site = await WitnessSite.form(place, { flags: standalone });
  const counters = new ExactCounters(place, await startGateway(place, site.nodes));
  for (const role of ["leader", "witness", "follower", "leader"]) {
    await counters.more();
    const node = { ...(await site.whole()), witness: site.witness }[role];
    expect(await node.stop()).toBe(0);
    await counters.more();
    await node.start();
  }
  await site.whole();
  await counters.verify();
});

if (redisCliPath !== null)
  long(scenario)("a witness works with TLS, and checks the cluster's users", async (place) => {
    const site = await securedNodes(place);
    const nodes = ["m1", "m2", "witness"].map((name) => site.node(name));
    const [m1, m2, witness] = nodes;
    const common = [
      ...flags,
      "--bootstrap-expect",
      "3",
      "--join",
      nodes.map(({ address }) => address).join(),
    ];
    const start = (node) => site.start(node, ...common, ...(node === witness ? asWitness : []));
    const untilReply = (node, args, reply) =>
      until(`${node.name} to answer ${args.join(" ")}`, async () =>
        (await site.ask(node, ...args)).includes(reply),
      );
    await Promise.all(nodes.map(start));
    for (const node of nodes) await untilReply(node, ["INFO", "raft"], "raft_num_voting_nodes:3");
    expect(await site.ask(witness, "ACL", "SETUSER", "app", "on", ">one", "~app:*", "+@all", "-info")).toBe(
      "OK",
    );
    expect(await site.ask(witness, ...as("one", "ACL", "WHOAMI"))).toBe("app");
    expect(await site.ask(witness, ...as("one", "INFO"))).toStartWith("NOPERM");
    expect(await site.ask(witness, ...as("one", "SET", "app:1", "first"))).toBe("OK");
    expect(await site.ask(witness, "ACL", "SETUSER", "app", "resetpass", ">two")).toBe("OK");
    expect(await site.ask(witness, "AUTH", "app", "one")).toStartWith("WRONGPASS");

    await witness.kill();
    await start(witness);
    await untilReply(witness, ["AUTH", "app", "two"], "OK");
    expect(await site.ask(witness, "AUTH", "app", "one")).toStartWith("WRONGPASS");
    await m1.stop();
    await untilReply(m2, as("two", "SET", "app:2", "second"), "OK");
    await m2.kill();
    await start(m1);
    await untilReply(m1, as("two", "GET", "app:2"), "second");
  });

long(scenario)("the archive has all writes after a failover through the witness", async (place) => {
  const url = `file://${join(place.folder, "archive")}`;
  const site = await WitnessSite.form(place, { flags: [...flags, "--archive-url", url] });
  const parts = ["before", "away", "after"].map((prefix) => ({ prefix, count: 200, valueBytes: 100 }));
  await writeKeys((await site.whole()).leader, parts[0]);
  const { survivor } = await site.failOver((node) => writeKeys(node, parts[1]));
  await untilServes(survivor);
  await writeKeys(survivor, parts[2]);
  const index = Number(await survivor.field("commit_index"));
  const isArchived = async () =>
    Number(await infoField(survivor, "archive", "archive_restorable_index")) >= index;
  await until("the archive to catch up", isArchived);
  await Promise.all([survivor.kill(), site.witness.kill()]);
  expect(await runVlot(place, ["archive", "verify", url])).toMatchObject({ status: 0 });
  const restored = new VlotProcess(place, { name: "restored", port: freePorts(1)[0] });
  const restore = ["restore", url, "--dir", restored.directory, "--addr", restored.address];
  expect(await runVlot(place, restore)).toMatchObject({ status: 0 });
  await restored.start();
  await untilServes(restored);
  for (const part of parts) await expectKeys(restored, part);
});

long(scenario)("evictions at maxmemory reach the other data node through the witness", async (place) => {
  const limit = ["--maxmemory", "2mb", "--maxmemory-policy", "allkeys-lru"];
  const site = await WitnessSite.form(place, { flags: [...flags, ...limit] });
  const { lost, survivor } = await site.failOver((node) =>
    writeKeys(node, { count: 600, valueBytes: 10_000 }),
  );
  await untilServes(survivor);
  await until("the limit", async () => Number(await infoField(survivor, "memory", "used_memory")) <= 2 ** 21);
  expect(await survivor.ask("DBSIZE")).toBeWithin(100, 300);
  expect(await survivor.ask("CONFIG", "SET", "maxmemory", "3mb")).toBe("OK");
  const hasLimit = async () =>
    (await site.witness.ask("CONFIG", "GET", "maxmemory"))[1] === String(3 * 2 ** 20);
  await until("the witness to have the setting", hasLimit);
  await lost.start();
  await site.whole();
  const digests = () => Promise.all(site.dataNodes.map((node) => node.ask("RAFT.DEBUG", "DIGEST")));
  await until("equal data", async () => Bun.deepEquals(...(await digests())));
});

long(scenario)("data nodes with a tier and checkpoints fail over through the witness", async (place) => {
  const site = await WitnessSite.form(place, {
    flags: [...flags, "--tier-memory", "1mb", "--log-max-file-size", "2mb"],
  });
  const parts = ["before", "away"].map((prefix) => ({ prefix, count: 600, valueBytes: 10_000 }));
  // The witness misses so much that it needs a snapshot, and the leader has only a checkpoint.
  const { leader } = await site.whole();
  await site.witness.stop();
  await writeKeys(leader, parts[0]);
  await until("a checkpoint", () => leader.log.includes("Compacted the log: the checkpoint"));
  await site.witness.start();
  await site.witness.untilApplied(Number(await leader.field("commit_index")));
  const { survivor } = await site.failOver((node) => writeKeys(node, parts[1]));
  await untilServes(survivor);
  for (const part of parts) await expectKeys(survivor, part);
});

long(scenario)("a shard with a witness is added and removed", async (place) => {
  const site = await WitnessSite.form(place, { flags: standalone });
  const [m1] = site.dataNodes;
  await writeKeys(m1, keys);
  const added = (await Cluster.start(place, 2, { flags: standalone })).nodes;
  const witness = new VlotProcess(place, {
    name: "w2",
    port: freePorts(1)[0],
    flags: [...standalone, ...asWitness],
  });
  await witness.start();
  // Witnesses are named wherever any node will do.
  const alone = await runVlot(place, ["shard", "add", m1.address, witness.address]);
  expect(alone).toMatchObject({
    status: 1,
    errors: expect.stringContaining("most of the new nodes are witnesses"),
  });
  const addresses = [site.witness, witness, ...added].map(({ address }) => address);
  expect(await runVlot(place, ["shard", "add", ...addresses, "--no-pin"])).toMatchObject({ status: 0 });
  await untilVoters([...added, witness]);
  await untilField(added[0], "num_witnesses", "1");
  await expectKeys(added[0], keys);
  expect(await runVlot(place, ["shard", "remove", site.witness.address, witness.address])).toMatchObject({
    status: 0,
  });
  expect(await witness.exited).toBe(0);
  await Promise.all(added.map((node) => node.kill()));
  await expectKeys(m1, keys);
});
