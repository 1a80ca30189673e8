// A gateway coordinates cross-shard transactions, and so supplies the values of gathered keys. None of that changes a key that its user may
// only read.

import { expect, test } from "bun:test";
import { commitArgs, prepareArgs } from "../../../src/shard-entries/cross-shard/messages.ts";
import { piecesOf } from "../../../src/shard-entries/cross-shard/travelling-values.ts";
import { roundId } from "../../../src/shard-state/transactions.ts";
import { harnessWith } from "../../commands/harness.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { ownRequestsOf } from "../gateways/own-requests.ts";
import { long } from "../../support/long-tests.ts";

const named = (key) => ({ dbIndex: 0, key });
const callsOf = (...lines) => lines.map((line) => ({ dbIndex: 0, args: line.split(" ") }));

/** The encoding of `key` after these commands. */
function forged(key, ...lines) {
  const harness = harnessWith();
  for (const { args } of callsOf(...lines)) harness.runArgs(args);
  return piecesOf(harness.keyspace, [named(key)]);
}

/** The keys with the tag `far` are on the second shard, and all others on the gateway's home. */
function twoShards(rules = "~app:* %R~shared:* +@all -@admin") {
  const world = new GatewayWorld({ shards: 2 }).form();
  world.migrate("far", 1);
  const machine = world.addGateway();
  const admin = world.talk(machine, `ACL SETUSER app on >app ${rules}`, "SET shared:own real");
  for (const key of ["shared:stream", "shared:{far}"])
    admin.ask(`XADD ${key} 1 f real`, `XGROUP CREATE ${key} g 0`);
  const client = world.talk(machine, "AUTH app app");
  const { send } = ownRequestsOf(world.whole, machine);
  const [home, far] = world.shards.map(({ leader }) => leader.process.node);
  const atMs = Math.ceil(home.keyspace.clockMs);
  const id = roundId(atMs, { series: "0123456789abcdef", number: 1 });
  const prepare = (calls, user = "app") => {
    const empty = { keys: [], checked: [], watched: [], probes: [], sent: [], overwritten: [] };
    const part = { ...empty, id, home: home.clusterId, calls, protocol: 2, sentBytesMax: 0 };
    return send(user, ...prepareArgs(0, part));
  };
  const commit = (gathered, { calls = [], isGathered = true } = {}) => {
    const ending = { atMs, runsPart: true, calls, pieces: [], removed: [] };
    const endings = new Map([home, far].map(({ clusterId }) => [clusterId, ending]));
    const all = gathered.map((each) => ({
      shardId: far.clusterId,
      existing: [],
      keys: [],
      pieces: [],
      ...each,
    }));
    return send("app", ...commitArgs(0, { id, endings, gathered: all, isGathered }));
  };
  return { admin, client, commit, home, prepare };
}

const keys = [named("shared:own")];
const pieces = forged("shared:own", "SET shared:own forged");

long(
  test.each([
    ["is gathered twice", [{ keys, pieces }, { keys }]],
    ["comes after its value", [{ pieces }, { keys }]],
  ]),
)("a key of the home keeps its value if its name %s", (_how, gathered) => {
  const { admin, commit, prepare } = twoShards();
  expect(prepare([])).toContain("prepared");
  const reply = commit(gathered);
  expect([admin.ask("GET shared:own"), reply.split(" ")[0]]).toEqual([["real"], "-TRYAGAIN"]);
});

long(test.each([true, false]))(
  "a forged stream that XREADGROUP changes is not sent to its shard, in a round: %p",
  (isGathered) => {
    const { commit, home, prepare } = twoShards();
    const key = "shared:{far}";
    const stream = forged(key, `XADD ${key} 1 f forged`, `XGROUP CREATE ${key} g 0`);
    expect(prepare(callsOf(`XREADGROUP GROUP g c STREAMS ${key} >`))).toContain("prepared");
    expect(commit([{ keys: [named(key)], pieces: stream }], { isGathered })).toStartWith("-NOPERM ");
    expect(home.keyspace.shard.transactions.decisions.size).toBe(0);
  },
);

test("a user without XREADGROUP cannot have it run as a step", () => {
  const { prepare } = twoShards("~* +@read");
  expect(prepare(callsOf("XREADGROUP GROUP g c STREAMS shared:stream >"))).toStartWith("-NOPERM ");
});

test("a user cannot add a script to the transaction of another", () => {
  const { admin, commit, prepare } = twoShards();
  expect(prepare([], "default")).toContain("prepared");
  const calls = callsOf("EVAL redis.call('set','shared:own','forged') 0");
  expect(commit([], { calls, isGathered: false })).toStartWith("-TRYAGAIN ");
  expect(admin.ask("GET shared:own")).toEqual(["real"]);
});

long(test)("clients still read such keys in gathered transactions, and flush them if they may", () => {
  const { admin, client } = twoShards();
  admin.ask("SADD shared:{far}set a b", "PFADD shared:{far}count a b c");
  expect(
    client.ask(
      "SUNIONSTORE app:set shared:{far}set shared:{far}missing",
      `EVAL "return redis.call('INCRBY', KEYS[1], redis.call('PFCOUNT', 'shared:{far}count'))" 1 app:1`,
      `EVAL "redis.call('SCARD', 'shared:{far}set') return redis.call('FLUSHALL')" 1 app:1`,
    ),
  ).toEqual(["2", "3", "OK"]);
  expect(admin.ask("DBSIZE")).toEqual(["0"]);
});
