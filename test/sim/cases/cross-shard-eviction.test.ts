// Commands on several shards keep the order of eviction-order.test.ts: a client's next command sees the eviction that its write has caused.

import { expect, test } from "bun:test";
import { long, sized } from "../../support/long-tests.ts";
import { Talk } from "./talk.ts";
import { ThreeShards } from "./three-shards.ts";

const cached = `SETEX {b}cached 1000 ${"x".repeat(30_000)}`;
const large = "x".repeat(80_000);
const exceeding = "SETRANGE {b}large 80000 x";

function slowDown(machine) {
  machine.diskSpeed = { ...machine.diskSpeed, syncMsMin: 15, backgroundMsMax: 20, loopMsMax: 20 };
}

/** The shard of `{b}` has slow disks, so that its eviction takes much longer than a read. */
function cluster(maxmemory = "100kb") {
  const { world, shards } = new ThreeShards({ maxmemory, "maxmemory-policy": "volatile-ttl" });
  const [shard, other] = shards;
  for (const machine of shard.machines) slowDown(machine);
  const follower = shard.machines.find((machine) => machine !== shard.leader);
  const names = { leader: shard.leader.name, follower: follower.name, "other shard": other.leader.name };
  return { world, shards, names };
}

const script = (text, ...keys) => `EVAL "${text}" ${keys.length} ${keys.join(" ")}`;
const grow = "redis.call('setrange', '{b}large', 80000, 'x')";

/** Each takes the shard of `{b}` over the limit. */
const writes = {
  "one shard": [exceeding],
  MSET: [`MSET {a}k 1 {b}large ${large} {c}k 1`],
  MULTI: ["MULTI", "INCR {a}n", exceeding, "INCR {c}n", "EXEC"],
  RENAME: [`SET {c}large ${large}`, "RENAME {c}large {b}large"],
  script: [script(`redis.call('incr', KEYS[1]) return ${grow}`, "{c}n", "{b}large")],
  "undeclared key": [script(`return ${grow}`)],
  "failed script": [script(`${grow} return redis.call('lpop', '{b}large')`)],
};

/** Each reply shows whether `{b}cached` exists. */
const reads = {
  "EXISTS {b}cached": "0",
  "EXISTS {b}cached {a}none {c}none": "0",
  "SCAN 0 MATCH *cached COUNT 100000": "[0, []]",
};

for (const role of sized({ quick: ["other shard"], long: ["leader", "follower", "other shard"] }))
  long(test)(`at the ${role}, each read sees the eviction that each write has caused`, () => {
    const { world, names } = cluster();
    const talk = new Talk(world, names[role]);
    for (const [name, lines] of Object.entries(writes))
      for (const [read, reply] of Object.entries(reads)) {
        talk.ask("DEL {b}large", cached);
        for (const line of lines) talk.ask(line);
        expect([name, read, ...talk.ask(read)]).toEqual([name, read, reply]);
      }
    talk.ask("FLUSHALL", cached);
    expect([...talk.ask(exceeding), ...talk.ask("DBSIZE")]).toEqual(["80001", "1"]);
  });

for (const role of ["leader", "follower"])
  long(test)(
    `at the ${role}, the invalidation comes before the reply to a command that is pipelined behind MSET`,
    () => {
      const { world, names } = cluster();
      const talk = new Talk(world, names[role], "HELLO 3", cached, "CLIENT TRACKING on");
      // The change by `cached` may reach this node after its reply.
      world.run(100);
      expect([talk.ask("STRLEN {b}cached").length, talk.takePushes()]).toEqual([1, []]);
      talk.showsPushes = true;
      const replies = talk.ask(...writes.MSET, "EXISTS {b}cached");
      expect(replies.slice(0, -1).sort()).toEqual(["OK", "[invalidate, [{b}cached]]"]);
      expect(replies.at(-1)).toBe("0");
    },
  );

test("a committed write is answered in time although a shard cannot finish its part", () => {
  const { world, shards, names } = cluster();
  const states = shards.map(({ leader }) => leader.process.node.keyspace.shard);
  // The home is the shard with the lowest id.
  const at = states[1].id > states[2].id ? 1 : 2;
  const participant = shards[at].leader;
  slowDown(participant);
  const talk = new Talk(world, names.leader);
  talk.send("MSET {a}k 1 {b}k 1 {c}k 1");
  world.runUntil("the COMMIT", () => states.some(({ transactions }) => transactions.decisions.size > 0));
  expect(states[at].transactions.prepared.size).toBe(1);
  participant.kill();
  world.run(800);
  expect(talk.takeReplies()).toEqual(["OK"]);
});

long(test)("continuous eviction and locks do not starve a read on several shards", () => {
  const { world, names } = cluster("60kb");
  const writers = Array.from({ length: 4 }, () => new Talk(world, names.leader));
  const value = "x".repeat(20_000);
  for (const [at, writer] of writers.entries())
    for (let count = 0; count < 40; count++)
      writer.send(
        "MULTI",
        `SETEX {b}${at}:${count} 1000 ${value}`,
        `INCR {b}n${at}`,
        `INCR {c}n${at}`,
        "EXEC",
      );
  world.run(300);
  for (const role of ["leader", "other shard"])
    expect(new Talk(world, names[role]).ask("EXISTS {b}none {c}none", "EXISTS {b}n0 {a}none")).toEqual([
      "0",
      "1",
    ]);
  expect(writers[0].takeReplies().length).toBeLessThan(100);
  expect(new Talk(world, names.leader).ask("INFO stats")[0]).toMatch(/evicted_keys:[1-9]/);
});
