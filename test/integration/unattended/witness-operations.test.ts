// What a witness answers, what the subcommands do with it, and what is refused because of it.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { long } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";
import {
  asWitness,
  expectKeys,
  untilField,
  untilServes,
  WitnessSite,
  writeKeys,
} from "../../support/witness-site.ts";

const keys = { count: 100, valueBytes: 1000 };

async function startNode(place, name, flags) {
  const node = new VlotProcess(place, { name, port: freePorts(1)[0], flags });
  await node.start();
  return node;
}

const portsIn = (instances) => instances.map((fields) => Number(fields[fields.indexOf("port") + 1]));

long(scenario)("clients are never sent to a witness, and WAIT does not count it", async (place) => {
  const site = await WitnessSite.form(place);
  const { witness } = site;
  const { leader, follower } = await site.whole();
  await untilServes(leader);
  const client = await leader.connect();
  const waits = [
    ["SET", "key", "1"],
    ["WAIT", "1", "0"],
    ["WAIT", "2", "100"],
    ["WAITAOF", "1", "2", "100"],
  ];
  expect(await client.askAll(waits)).toEqual(["OK", 1, 1, [1, 1]]);

  const moved = `-MOVED 12539 ${leader.address}`;
  const asked = await witness.connect();
  expect(await asked.askAll([["GET", "key"], ["READONLY"], ["GET", "key"]])).toEqual([moved, "OK", moved]);
  expect(await asked.ask("WAIT", "1", "0")).toStartWith("-ERR this node is a witness");
  expect((await leader.ask("ROLE"))[2].map(([, port]) => Number(port))).toEqual([follower.port]);
  expect((await witness.ask("ROLE")).slice(0, 3)).toEqual(["slave", "127.0.0.1", leader.port]);
  for (const node of site.nodes) {
    const [[, , ...servers]] = await node.ask("CLUSTER", "SLOTS");
    expect(servers.map(([, port]) => port)).toEqual([leader.port, follower.port]);
    expect(JSON.stringify(await node.ask("CLUSTER", "SHARDS"))).not.toContain(`,${witness.port},`);
    const lines = (await node.ask("CLUSTER", "NODES")).trim().split("\n");
    expect(lines.filter((line) => line.includes(witness.address))).toEqual(
      node === witness ? [expect.stringMatching(/ myself,master .* connected$/)] : [],
    );
    const master = await node.ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster");
    expect(master).toEqual(["127.0.0.1", String(leader.port)]);
    expect(portsIn(await node.ask("SENTINEL", "REPLICAS", "mymaster"))).toEqual([follower.port]);
    expect(portsIn(await node.ask("SENTINEL", "SENTINELS", "mymaster"))).toHaveLength(2);
  }

  await follower.stop();
  expect(
    await client.askAll([
      ["SET", "key", "2"],
      ["WAIT", "1", "100"],
    ]),
  ).toEqual(["OK", 0]);
});

long(scenario)("changes that would leave the data without a voter are refused", async (place) => {
  const site = await WitnessSite.form(place);
  const { leader, follower } = await site.whole();
  const [leaderId, followerId, witnessId] = await Promise.all(
    [leader, follower, site.witness].map((node) => node.field("node_id")),
  );
  expect(await leader.ask("RAFT.TRANSFER_LEADER", witnessId)).toStartWith(
    "-ERR the target node is a witness",
  );
  const [second, third] = await Promise.all(["w2", "w3"].map((name) => startNode(place, name, asWitness)));
  expect(await second.ask("RAFT.CLUSTER", "INIT")).toStartWith("-ERR this node is a witness");
  expect(await second.ask("RAFT.CLUSTER", "JOIN", leader.address)).toBe("OK");
  await untilField(leader, "num_voting_nodes", "4");
  const majority = "most of the voters would be witnesses";
  expect(await third.ask("RAFT.CLUSTER", "JOIN", leader.address)).toStartWith("-ERR");
  await until("the reason in the log", () => third.log.includes(majority));
  expect(await leader.ask("SET", "key", "1")).toBe("OK");
  for (const verb of ["REMOVE", "DEMOTE"])
    expect(await leader.ask("RAFT.NODE", verb, followerId)).toContain(majority);
  expect(await leader.ask("RAFT.NODE", "REMOVE", await second.field("node_id"))).toBe("OK");

  await follower.stop();
  expect(await leader.ask("SET", "key", "2")).toBe("OK");
  await untilField(leader, "current_copies", "1");
  for (const id of [leaderId, witnessId])
    for (const verb of ["REMOVE", "DEMOTE"]) expect(await leader.ask("RAFT.NODE", verb, id)).toStartWith("-");
  expect(await leader.field("num_voting_nodes")).toBe("3");
  expect(await leader.ask("GET", "key")).toBe("2");
});

long(scenario)("a cluster at feature level 16 refuses a witness, and says why", async (place) => {
  const { nodes } = await Cluster.form(place, 2, { flags: ["--max-feature-level", "16"] });
  const refusal = /role witness.* feature level 17/;
  const asked = await startNode(place, "asked", asWitness);
  expect(await asked.ask("RAFT.CLUSTER", "JOIN", nodes[0].address)).toStartWith("-ERR");
  const joining = new VlotProcess(place, { name: "joining", port: freePorts(1)[0] });
  joining.launch([...asWitness, "--join", nodes[0].address]);
  await until("the reason in the log", () => [asked, joining].every(({ log }) => refusal.test(log)));
  expect(await nodes[0].field("num_nodes")).toBe("2");
});

long(scenario)("a node that is restarted with another role exits, and keeps its files", async (place) => {
  const site = await WitnessSite.form(place);
  const { leader, follower } = await site.whole();
  await writeKeys(leader, keys);
  for (const hasSnapshot of [false, true])
    for (const [node, role, advice] of [
      [site.witness, "node", "start it with --role witness"],
      [follower, "witness", "start it without --role witness"],
    ]) {
      if (hasSnapshot) expect(await node.ask("RAFT.DEBUG", "COMPACT")).toBe("OK");
      await node.stop();
      const logLength = node.log.length;
      node.launch(["--role", role]);
      expect(await node.exited).toBe(3);
      expect(node.log.slice(logLength)).toContain(advice);
      await node.start();
      await site.whole();
    }
  const { survivor } = await site.failOver(() => undefined);
  await untilServes(survivor);
  await expectKeys(survivor, keys);
});

long(scenario)("the subcommands never take a witness for a copy of the data", async (place) => {
  const site = await WitnessSite.form(place, { witnessFlags: ["--witness-log-size", "1mb"] });
  const { witness } = site;
  const { leader } = await site.whole();
  await writeKeys(leader, keys);
  expect(await runVlot(place, ["backup", witness.address, "backup"])).toMatchObject({ status: 0 });
  const restored = new VlotProcess(place, { name: "restored", port: freePorts(1)[0] });
  const restore = ["restore", "backup", "--dir", restored.directory, "--addr", restored.address];
  expect(await runVlot(place, restore)).toMatchObject({ status: 0 });
  await restored.start();
  await untilServes(restored);
  await expectKeys(restored, keys);

  await until("a snapshot of the witness", () => witness.log.includes("Compacted the log"));
  expect(await leader.ask("SET", "last", "value")).toBe("OK");
  await witness.untilApplied(Number(await leader.field("commit_index")));
  await witness.stop();
  const naming = expect.stringContaining("witness");
  // The word is also in the directory's name.
  const run = async (...args) =>
    JSON.parse(JSON.stringify(await runVlot(place, args)).replaceAll(witness.directory, "DIR"));
  expect(await run("check", witness.directory)).toMatchObject({ status: 0, output: naming });
  expect(await run("log", witness.directory, "--key", "last")).toMatchObject({
    status: 0,
    output: expect.stringContaining("last"),
  });
  for (const args of [
    ["recover", "--dir", witness.directory, "--force-new-cluster", "--yes"],
    ["restore", witness.directory, "--dir", "nothing"],
  ]) {
    const { status, errors } = await run(...args);
    expect({ hasFailed: status !== 0, errors }).toEqual({ hasFailed: true, errors: naming });
  }
  await witness.start();
  await site.whole();
});
