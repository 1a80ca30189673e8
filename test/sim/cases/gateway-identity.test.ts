// A gateway serves one cluster and one history.

import { expect, spyOn, test } from "bun:test";
import { featureLevel } from "../../../src/base/version.ts";
import { readinessOf } from "../../../src/gateway/gateway-status.ts";
import { silentLogger } from "../../support/silent-logger.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { VirtualGateway } from "../gateways/virtual-gateway.ts";

/** Separate clusters, each of which has its own prefix under the key `cluster`. */
function clusters({ seed = 1, count = 2, machines = 2, names = [] } = {}) {
  const world = new GatewayWorld({ seed, shards: count, machines });
  for (const [at, shard] of world.shards.entries()) {
    for (const machine of shard.machines) machine.reconfigure({ "cluster-name": names[at] ?? "" });
    shard.formCluster();
    world.talk(shard.leader, `SET cluster ${shard.leader.name[0]}`);
  }
  return world;
}

function launch({ whole }, join, settings = {}) {
  const all = { join: join.map((name) => `${name}:6379`).join(), "leader-wait-timeout": "500", ...settings };
  const warnings = [];
  const loggerOf = spyOn(whole, "loggerOf").mockReturnValue({
    ...silentLogger,
    warning: (line) => warnings.push(line),
  });
  const gateway = new VirtualGateway(whole, { name: "g1", featureLevel, settings: all });
  loggerOf.mockRestore();
  whole.run(1500);
  return Object.assign(gateway, { warnings });
}

function statusOf({ serving }) {
  return readinessOf(serving.gateway).text;
}

test.each([1, 2, 3, 4])("it serves nothing while its addresses disagree, and says why; seed %d", (seed) => {
  const world = clusters({ seed });
  const gateway = launch(world, ["bn1", "an1", "an2"]);
  expect(world.talk(gateway).ask("GET cluster")[0]).toStartWith(
    "-LOADING The addresses in this gateway's join",
  );
  expect(statusOf(gateway)).toMatch(/different clusters: bn1:6379 belongs to \w+, an1:6379 belongs to/);
  expect(gateway.warnings.join()).toMatch(
    /The gateway serves nothing: .*different clusters: bn1:6379 belongs to/,
  );
  world.shards[1].machines[0].kill();
  world.whole.runUntil("the gateway is ready", () => gateway.isReady);
  expect(world.talk(gateway).ask("GET cluster")).toEqual(["a"]);
});

test("cluster-name chooses among the addresses", () => {
  const world = clusters({ names: ["ours", "theirs"] });
  const gateway = launch(world, ["bn1", "bn2", "an1"], { "cluster-name": "ours" });
  expect(world.talk(gateway).ask("GET cluster")).toEqual(["a"]);
  for (const machine of world.shards[0].machines) machine.kill();
  expect(world.talk(gateway).ask("GET cluster")[0]).toStartWith("-LOADING");
  expect(statusOf(gateway)).toContain('no address of join has the cluster-name "ours"');
  expect(statusOf(gateway)).toContain("an1:6379 has not answered");
});

test("it does not serve an open cluster while most addresses refuse its login", () => {
  const world = clusters();
  world.talk(world.shards[0].leader, "ACL SETUSER default >secret");
  const gateway = launch(world, ["an1", "an2", "bn1"]);
  expect(world.talk(gateway).ask("GET cluster")[0]).toStartWith(
    "-LOADING The nodes refuse this gateway's login",
  );
  expect(statusOf(gateway)).toContain("NOAUTH");
});

test("with the nodes' own password, it reports a refused login, not a missing leader", () => {
  const world = new GatewayWorld({
    settings: { "cluster-user": "node", "cluster-password": "of-nodes" },
  }).form();
  const gateway = launch(world, ["an1", "an2"], { "gateway-user": "node", "gateway-password": "of-nodes" });
  expect(world.talk(gateway).ask("GET key")[0]).toStartWith("-LOADING The nodes refuse this gateway's login");
  expect(statusOf(gateway)).toContain("must not use the nodes' cluster-password");
});

test("it stops serving the only cluster that had answered, when another address disagrees", () => {
  const world = clusters();
  for (const machine of world.shards[0].machines) machine.kill();
  const gateway = launch(world, ["an1", "an2", "bn1"]);
  const client = world.talk(gateway, "PING");
  expect(gateway.warnings.join()).toContain(
    "too few addresses of join confirm it: an1:6379 has not answered",
  );
  for (const machine of world.shards[0].machines) machine.start();
  world.whole.run(1500);
  expect(client.ask("GET cluster")).toEqual(["lost"]);
  expect(statusOf(gateway)).toContain("different clusters");
});

test("it keeps to its cluster through an outage, although one address has passed to another", () => {
  const world = clusters();
  const [own, other] = world.shards;
  other.machines[0].kill();
  const gateway = launch(world, ["an1", "an2", "bn1"]);
  const client = world.talk(gateway, "PING");
  other.machines[0].start();
  for (const machine of own.machines) machine.kill();
  world.whole.run(1500);
  expect(client.ask("GET cluster")[0]).toStartWith("-LOADING");
  for (const machine of own.machines) machine.start();
  world.whole.runUntil("the gateway is ready", () => gateway.isReady);
  expect(client.ask("GET cluster")).toEqual(["a"]);
});

test("the addresses of two shards of one cluster agree", () => {
  const world = new GatewayWorld({ shards: 2 }).form();
  const gateway = world.addGateway({ seeds: world.shards.map(({ machines }) => machines[0]) });
  expect(world.talk(gateway).ask("INCR counter")).toEqual(["1"]);
});

test.each([
  ["ours", "b"],
  ["theirs", "-LOADING"],
])("it changes over to a new cluster at its address only if that has the same name: %s", (name, expected) => {
  const world = clusters({ machines: 1, names: ["ours", name] });
  const { network } = world.whole;
  network.balancers.set("cluster", () => "an1");
  const gateway = launch(world, ["cluster"]);
  const client = world.talk(gateway, "PING");
  world.shards[0].machines[0].kill();
  network.balancers.set("cluster", () => "bn1");
  world.whole.run(1500);
  expect(world.talk(gateway).ask("GET cluster")[0]).toStartWith(expected);
  expect(client.ask("PING")).toEqual([name === "ours" ? "lost" : "PONG"]);
});

test.each([
  ["a lower term", { restarts: 2, laterWrites: 0 }],
  ["the same term, and further ahead", { restarts: 1, laterWrites: 30 }],
  ["a higher term, and further ahead", { restarts: 0, laterWrites: 30 }],
])("it starts over when a node returns from an older disk with %s", (_, { restarts, laterWrites }) => {
  const world = new GatewayWorld({ machines: 1, isWatched: false }).form();
  const [node] = world.shards[0].machines;
  const gateway = world.addGateway();
  const image = node.disk.copy();
  const client = world.talk(gateway, "PING");
  for (let left = restarts; left > 0; left--) {
    node.kill();
    node.start();
    expect(client.ask("INCR counter")).toEqual([String(restarts - left + 1)]);
  }
  client.ask("ACL SETUSER guest on >p +@all ~* &*", "SET lost 1");
  const guest = world.talk(gateway, "AUTH guest p");
  world.whole.run(500);
  const heal = world.cut(gateway, [node]);
  node.cutPower();
  node.putBack(image);
  node.start();
  const direct = world.talk(node);
  for (let left = laterWrites; left > 0; left--) direct.ask("INCR later");
  heal();
  world.whole.run(2000);
  expect([...guest.ask("MONITOR"), ...client.ask("PING")]).toEqual(["lost", "lost"]);
  const subscriber = world.talk(gateway, "HELLO 3");
  subscriber.subscribe("news");
  const replies = world.talk(gateway).ask("GET lost", "PUBLISH news hello", "AUTH guest p");
  expect(replies).toEqual(["(nil)", "1", expect.stringContaining("WRONGPASS")]);
  world.whole.run(50);
  expect(subscriber.takePushes()).toEqual(["[message, news, hello]"]);
});
