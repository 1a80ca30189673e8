// The nodes know what the clients of gateways do, and together they count each command once.

import { expect, test } from "bun:test";
import { InfoSections, partsOf } from "../../../src/health/info-fields.ts";
import { long } from "../../support/long-tests.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";

const times = (count, line) => Array.from({ length: count }, () => line);

/** The sum of a field, or of one of its parts, over all running nodes. */
function sumOf(world, field, part) {
  return world.whole.running.reduce((sum, { process }) => {
    const text = new InfoSections(process.server.info(["all", "gateway_clients"])).get(field);
    return sum + Number((part === undefined ? text : partsOf(text).get(part)) || 0);
  }, 0);
}

/** What a dashboard shows: the nodes' own figure, and that of the gateways. */
const totalOf = (world, field, part) => sumOf(world, field, part) + sumOf(world, `gateways_${field}`, part);

long(test)(
  "commands, errors, connections and latency reach the nodes once, with several gateways and shards",
  () => {
    const world = new GatewayWorld({ shards: 2 }).form();
    world.migrate("far", 1);
    const gateways = [world.addGateway(), world.addGateway({ seeds: world.shards[1].machines })];
    for (const gateway of gateways) {
      const talk = world.talk(gateway, "SET {far}text x");
      talk.ask(...times(20, "INCR near"), ...times(3, "INCR {far}text"), "GET");
      talk.ask("MULTI", "DECR near", "LPUSH near x", "EXEC", `EVAL "redis.call('lpush', KEYS[1], 1)" 1 near`);
      talk.ask("ACL GETUSER default", "ACL DRYRUN nobody GET a");
    }
    world.whole.run(2000);
    expect(totalOf(world, "cmdstat_incr", "calls")).toBe(46);
    expect(totalOf(world, "cmdstat_decr", "calls")).toBe(2);
    expect(totalOf(world, "cmdstat_exec", "calls")).toBe(2);
    expect(totalOf(world, "cmdstat_acl|getuser", "calls")).toBe(2);
    expect(totalOf(world, "errorstat_WRONGTYPE", "count")).toBe(4);
    expect(sumOf(world, "gateways_errorstat_ERR", "count")).toBe(8);
    expect(sumOf(world, "gateways_error_replies")).toBe(14);
    // The two commands on users waited for a node.
    expect(sumOf(world, "gateways_latency_buckets", "Infinity")).toBe(60);

    // A reset of one gateway's statistics takes nothing back, and hides nothing that follows.
    gateways[0].serving.server.resetStatistics();
    world.talk(gateways[0], "INCR near");
    world.whole.run(2000);
    expect(totalOf(world, "cmdstat_incr", "calls")).toBe(47);
  },
);

test("latency has the wait for a new leader, but not that for an element, and errors are reported without a leader", () => {
  const world = new GatewayWorld().form();
  const [shard] = world.shards;
  const talk = world.talk(world.addGateway());
  const slowCount = () =>
    sumOf(world, "gateways_latency_buckets", "Infinity") - sumOf(world, "gateways_latency_buckets", "100000");
  talk.ask("SET a 1", "BLPOP none 2", "GET a");
  world.whole.run(2000);
  expect([sumOf(world, "gateways_latency_buckets", "Infinity"), slowCount()]).toEqual([2, 0]);

  const old = shard.leader;
  world.cut(old, [...shard.machines.filter((each) => each !== old), ...world.gateways]);
  expect(talk.ask("INCR a")).toEqual(["2"]);
  old.kill();
  world.whole.run(2000);
  expect([sumOf(world, "gateways_cmdstat_incr", "calls"), slowCount()]).toEqual([1, 1]);

  shard.leader.kill();
  world.whole.run(3000);
  expect(talk.ask("GET a")[0]).toContain("LOADING");
  world.whole.run(2000);
  expect(sumOf(world, "gateways_errorstat_LOADING", "count")).toBe(1);
});

test("a gateway sends no report while its clients are idle, and none on a link of an older level", () => {
  for (const level of [18, 19]) {
    const world = new GatewayWorld().form();
    const gateway = world.addGateway({ featureLevel: level });
    const { requests } = gateway.serving.gateway.links;
    const words = [];
    const tell = requests.tell.bind(requests);
    requests.tell = (link, args) => (words.push(args[0]), tell(link, args));
    world.talk(gateway, "SET a 1");
    world.whole.run(3000);
    expect(words.splice(0).includes("figures")).toBe(level === 19);
    world.whole.run(30_000);
    expect(words).toEqual([]);
  }
});

test("RAFT.ACTIVITY names the keys and clients of gateways, and HOTKEYS on the leader counts their commands", () => {
  const world = new GatewayWorld().form();
  const { leader } = world.shards[0];
  const [gateway, frozen] = [world.addGateway(), world.addGateway()];
  const operator = world.talk(leader, "HOTKEYS START METRICS 1 NET");
  const [busy, calm] = [world.talk(gateway, "CLIENT SETNAME busy"), world.talk(gateway, "SELECT 1")];
  world.whole.run(100);
  frozen.freeze();
  operator.send("RAFT.ACTIVITY");
  world.whole.run(100);
  calm.ask("GET hot");
  busy.ask(...times(9, "GET hot"), "MULTI", "SET hot 1", "SET other 1", "EXEC");
  const [json] = operator.ask();
  const { own, gateways } = JSON.parse(json);
  expect([own.keys, own.clients]).toEqual([[], []]);
  const [{ activity }, silent] = gateways;
  expect(silent.activity).toBeNull();
  expect(activity.keys[0]).toMatchObject({ key: "hot", database: 0, commands: 10, name: "busy" });
  expect(activity.keys.slice(1).map(({ key, database }) => `${database} ${key}`)).toEqual([
    "1 hot",
    "0 other",
  ]);
  expect(activity.clients.map(({ name, commands }) => [name, commands])).toEqual([
    ["busy", 11],
    ["", 1],
  ]);
  expect(operator.ask("HOTKEYS GET")[0]).toMatch(/by-net-bytes\W+hot\W+\d{3}\W+other\W+\d\d\W*$/);

  operator.ask("HOTKEYS STOP");
  expect([leader.process.server.traffic.countsKeys, gateway.serving.server.traffic.countsKeys]).toEqual([
    false,
    false,
  ]);
});
