// What a cluster keeps alike on all shards while shards come and go.

import { expect, test } from "bun:test";
import { StandaloneWorld } from "../shards/standalone-world.ts";

const settings = { "election-timeout": "300" };

test("PUBLISH counts the receivers of all shards at once, also in scripts, transactions and pipelines", () => {
  const world = new StandaloneWorld([3, 3, 1], { settings });
  for (const name of ["an2", "bn3", "cn1"]) world.connect(name, "HELLO 3").subscribe("news");
  world.connect("bn2", "HELLO 3").subscribe("n*", "PSUBSCRIBE");
  for (const { name } of world.whole.machines) {
    const talk = world.connect(name);
    expect(talk.ask("PUBLISH news x", "PUBLISH none x", "PUBLISH other x")).toEqual(["4", "1", "0"]);
    expect(talk.ask(`EVAL "return redis.call('PUBLISH', 'news', 'x')" 1 {c}k`)).toEqual(["4"]);
    expect(talk.ask("MULTI", "PUBLISH news x", "EXEC").at(-1)).toBe("[4]");
    expect(talk.ask("SET {a}k 1", "SET {b}k 1", "PUBLISH news x", "SET {c}k 1")[2]).toBe("4");
    expect(talk.ask("PUBSUB NUMSUB news")).toEqual(["[news, 3]"]);
  }
  const publisher = world.connect("an1");
  for (const count of [1, 2, 3]) {
    world.connect("cn1", "HELLO 3").subscribe("late");
    expect(publisher.ask("PUBLISH late x")).toEqual([String(count)]);
  }
});

test("the counts of another shard follow its failover, and survive a restart from a snapshot", () => {
  const world = new StandaloneWorld([1, 3], { settings });
  for (const name of ["bn1", "bn2", "bn3"]) world.connect(name, "HELLO 3").subscribe("news");
  world.connect("an1", "SAVE");
  world.whole.machine("an1").kill();
  world.whole.machine("an1").start();
  const publisher = world.connect("an1");
  expect(publisher.ask("PUBLISH news x")).toEqual(["3"]);
  world.shards[1].leader.kill();
  world.whole.runUntil("one receiver less", () => publisher.ask("PUBLISH news x")[0] === "2");
});

test("SUBSCRIBE is confirmed while another shard is down, which gets the count when it is back", () => {
  const world = new StandaloneWorld([1, 1], { settings });
  world.whole.machine("bn1").kill();
  const startMs = world.whole.time.nowMs;
  world.connect("an1", "HELLO 3").subscribe("news");
  expect(world.whole.time.nowMs - startMs).toBeLessThan(400);
  world.whole.machine("bn1").start();
  const publisher = world.connect("bn1");
  world.whole.runUntil("the count", () => publisher.ask("PUBLISH news x")[0] === "1");
});

test("a shard gets the cluster-wide options before its first slots, and keeps those that it has set", () => {
  const world = new StandaloneWorld([1, 1], {
    prepare({ shards }) {
      shards[0].tryCall("an1", ["CONFIG", "SET", "maxmemory", "1gb", "notify-keyspace-events", "Ex"]);
      shards[1].tryCall("bn1", ["CONFIG", "SET", "maxmemory", "2gb"]);
    },
  });
  expect(world.connect("bn1").ask("CONFIG GET maxmemory", "CONFIG GET notify-keyspace-events")).toEqual([
    "[maxmemory, 2147483648]",
    "[notify-keyspace-events, xE]",
  ]);
});

test("the stream of a feed tells its readers when its slot migrates", () => {
  const world = new StandaloneWorld([1, 1]);
  const talk = world.connect("an1");
  world.whole.runUntil("the feed", () => talk.ask("CHANGEFEED CREATE {a}feed")[0] === "OK");
  const moved = /event, feed-moved, advice, .*CHANGEFEED LIST/;
  world.migrate("a", 1);
  expect(talk.ask("XRANGE {a}feed - +")[0]).toMatch(moved);
  // The second shard gives away all its slots.
  talk.ask("SET {b}k v");
  const stream = world.keyspaceOf("bn1").feeds.get("{a}feed").cursor.key;
  for (const tag of ["a", "b"]) world.migrate(tag, 0);
  expect(talk.ask(`XREVRANGE ${stream} + - COUNT 1`)[0]).toMatch(moved);
});

for (const level of [11, 13])
  test(`FT.SEARCH names the upgrade as the cause while a shard is at level ${level}`, () => {
    for (const levels of [
      [15, level],
      [level, 15],
    ]) {
      const world = new StandaloneWorld([1, 1], { levels });
      for (const name of ["an1", "bn1"])
        expect([levels, name, world.connect(name).ask("FT.SEARCH i *")[0]]).toEqual([
          levels,
          name,
          expect.stringMatching(/feature level/),
        ]);
    }
  });

test("a shard is reported as outdated ten seconds after it has first missed a change", () => {
  const world = new StandaloneWorld([1, 1], { traceLinesMax: 10_000 });
  const { whole } = world;
  const isReported = () => whole.trace.lines.some((line) => line.includes("outdated ACL users"));
  whole.run(11_000);
  whole.machine("bn1").kill();
  world.connect("an1").send("ACL SETUSER reader on");
  whole.run(9000);
  expect(isReported()).toBe(false);
  whole.runUntil("the warning", isReported);
});
