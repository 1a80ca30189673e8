// A command that follows a write which exceeded maxmemory is answered after the eviction and its invalidations, as in Redis.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { long, sized } from "../../support/long-tests.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";
import { ThreeShards } from "./three-shards.ts";

const cached = `SETEX cached 1000 ${"x".repeat(300_000)}`;
const exceeding = "SETRANGE large 900000 x";
const invalidation = "[invalidate, [cached]]";

/** Slow disks, so that the eviction takes much longer than a read. */
function cluster() {
  const settings = { maxmemory: "1mb", "maxmemory-policy": "volatile-ttl", standalone: "yes" };
  const world = new VirtualWorld({ seed: 1, machines: 3, settings });
  world.formCluster();
  for (const machine of world.machines)
    machine.diskSpeed = { ...machine.diskSpeed, syncMsMin: 15, backgroundMsMax: 20, loopMsMax: 20 };
  const follower = world.machines.find((machine) => machine !== world.leader);
  return { world, names: { leader: world.leader.name, follower: follower.name } };
}

function trackingClient(role) {
  const { world, names } = cluster();
  const talk = new Talk(world, names[role], "HELLO 3");
  for (const line of [cached, "CLIENT TRACKING on", "STRLEN cached"]) talk.ask(line);
  talk.showsPushes = true;
  return talk;
}

test("a client that has not written does not wait at the leader", () => {
  const { world, names } = cluster();
  const other = new Talk(world, names.leader);
  new Talk(world, names.leader, cached).ask(exceeding);
  expect(other.ask("EXISTS cached")).toEqual(["1"]);
});

for (const role of ["leader", "follower"]) {
  test(`the next read at the ${role} sees the eviction`, () => {
    const { world, names } = cluster();
    const talk = new Talk(world, names[role], cached);
    expect([...talk.ask(exceeding), ...talk.ask("EXISTS cached")]).toEqual(["900001", "0"]);
  });

  test.each([
    ["EXISTS cached", "0"],
    ["INCR n", "1"],
    ["PING", "PONG"],
  ])(`at the ${role}, the invalidation comes before the reply to %s`, (line, reply) => {
    const talk = trackingClient(role);
    expect([...talk.ask(exceeding), ...talk.ask(line)]).toEqual(["900001", invalidation, reply]);
  });

  test(`at the ${role}, so it does for pipelined commands, each of which is executed once`, () => {
    const talk = trackingClient(role);
    talk.send("INCR n", exceeding, "EXISTS cached", "INCR n", "EXISTS none", "INCR n", "PING");
    expect(talk.ask()).toEqual(["1", "900001", invalidation, "0", "2", "0", "3", "PONG"]);
  });

  test(`at the ${role}, so it does right after CONFIG SET has turned the limit on`, () => {
    const talk = trackingClient(role);
    talk.ask("CONFIG SET maxmemory 0");
    talk.ask("INCR n");
    talk.ask("CONFIG SET maxmemory 1mb");
    expect(talk.ask(exceeding, "EXISTS cached")).toEqual(["900001", invalidation, "0"]);
  });
}

/** Each step of a pipeline adds 1 to the client's counter, and its last reply has the new value. */
const steps = [
  (key) => [`INCR ${key}`],
  (key) => [`INCR ${key}`, `GET ${key}`],
  (key) => ["MULTI", `INCR ${key}`, "EXEC"],
  (key) => [`EVAL "return redis.call('incr', KEYS[1])" 1 ${key}`],
  (key) => [`RPUSH ${key}:list x`, `BLPOP ${key}:list 0`, `INCR ${key}`],
];

/** Sends a pipeline that exceeds the limit several times. Returns the positions of the replies with the counter. */
function sendPipeline(talk, key, tags, random) {
  const lines = [];
  const positions = Array.from({ length: 12 }, () => {
    const filler = `{${tags[random.below(tags.length)]}}filler${random.below(1e9)}`;
    lines.push(`SETEX ${filler} 1000 ${"x".repeat(random.below(12_000))}x`);
    return lines.push(...steps[random.below(steps.length)](key)) - 1;
  });
  talk.send(...lines);
  return positions;
}

const tight = { maxmemory: "60kb", "maxmemory-policy": "volatile-lru", standalone: "yes" };

function oneShard(seed) {
  const world = new VirtualWorld({ seed, machines: 3, settings: tight });
  world.formCluster();
  return { world, shard: world, tags: ["b"] };
}

function threeShards() {
  const { world, shards } = new ThreeShards(tight);
  return { world, shard: shards[0], tags: ["a", "b", "c"] };
}

for (const build of [oneShard, threeShards])
  long(test.each(sized({ quick: [1], long: [1, 2, 3, 4, 5, 6] })))(
    `pipelines that are returned keep their order and take effect once, also at a failover (${build.name}, seed %d)`,
    (seed) => {
      const { world, shard, tags } = build(seed);
      const random = new SeededRandom(seed);
      const followers = shard.machines.filter((machine) => machine !== shard.leader);
      const { leader } = shard;
      const clients = [leader, ...followers, ...followers].map(({ name }, at) => ({
        talk: new Talk(world, name, "HELLO 3", "CLIENT TRACKING on"),
        key: `{${tags[at % tags.length]}}counter${at}`,
      }));
      for (let round = 0; round < 4; round++) {
        if (round === 2) clients.shift();
        const positions = clients.map(({ key, talk }) => sendPipeline(talk, key, tags, random));
        world.run(random.below(20));
        if (round === 2) leader.kill();
        for (const [at, { talk }] of clients.entries()) {
          const replies = talk.ask();
          expect(replies.filter((reply) => reply.startsWith("-"))).toEqual([]);
          const counts = positions[at].map((position) => Number(/\d+/.exec(replies[position])));
          expect(counts).toEqual(counts.map((_, step) => round * counts.length + step + 1));
        }
      }
      expect(new Talk(world, followers[0].name).ask("INFO stats")[0]).toMatch(/evicted_keys:[1-9]/);
    },
  );
