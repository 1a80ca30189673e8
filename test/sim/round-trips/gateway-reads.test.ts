// The round trips of reads through a gateway: alone, and before writes.

import { expect, test } from "bun:test";
import { ruleLevels } from "../../../src/base/level-rules.ts";
import { long } from "../../support/long-tests.ts";
import { DistantWorld, roundTripMs } from "./distant-world.ts";

const times = (count, linesAt) => Array.from({ length: count }, (_, at) => linesAt(at)).flat();
const elements = (count, textAt) => times(count, textAt).join(" ");

let shared: DistantWorld | undefined;

/** For the tests that cause no fault. */
function sharedWorld() {
  if (shared !== undefined) return shared;
  shared = new DistantWorld({ isWatched: false });
  shared.talk("leader", "HSET small a 1", `HSET large ${elements(4000, (at) => `field${at} ${at}`)}`);
  shared.talk("leader", `ZADD ranks ${elements(4000, (at) => `${at} member${at}`)}`);
  return shared;
}

/** Of pipelines on a new connection. */
const countOf = (distant, ...pipelines) => distant.count(distant.talk("gateway"), ...pipelines);

/** Sends one command each millisecond. Returns the longest wait of the last third, in round trips. */
function longestWait({ gateway, world: { whole } }, lineAt) {
  const client = whole.connect(gateway.name);
  const count = 15 * roundTripMs;
  const waitsMs = [];
  for (let at = 0; at < count; at++) {
    const sentMs = whole.time.nowMs;
    client.send(lineAt(at).split(" "), () => waitsMs.push(whole.time.nowMs - sentMs));
    whole.run(1);
  }
  whole.runUntil("all replies", () => waitsMs.length === count);
  return Math.round((2 * Math.max(...waitsMs.slice(-count / 3))) / roundTripMs) / 2;
}

test("the first write of a gateway takes two round trips, and a read one", () => {
  const distant = sharedWorld();
  expect(countOf(distant, ["SET k v"])).toEqual({ roundTrips: 2, replies: ["OK"] });
  expect(countOf(distant, ["GET k"])).toEqual({ roundTrips: 1, replies: ["v"] });
  const reads = ["HGETALL small", "DBSIZE", "MULTI", "GET k", "EXEC", `EVAL_RO "return 1" 0`];
  expect(countOf(distant, reads).roundTrips).toBe(1);
});

test("the first pipeline of a connection takes two round trips with small reads before its writes", () => {
  const distant = sharedWorld();
  const counting = times(10, (at) => ["GET n", `SET n ${at}`]);
  const counted = times(10, (at) => [at === 0 ? "(nil)" : String(at - 1), "OK"]);
  expect(countOf(distant, counting)).toEqual({ roundTrips: 2, replies: counted });
  for (const [read, reply] of [
    ["HGETALL small", "[a, 1]"],
    ["HGET large field7", "7"],
    ["ZRANGE ranks 0 1", "[member0, member1]"],
    ["LLEN small", "-WRONGTYPE Operation against a key holding the wrong kind of value"],
  ]) {
    const pipeline = times(10, () => [read, "EXPIRE small 1000"]);
    expect(countOf(distant, pipeline)).toEqual({ roundTrips: 2, replies: times(10, () => [reply, "1"]) });
  }
});

test("a large read stays out of the log, and the write behind it waits for its reply", () => {
  const distant = sharedWorld();
  const { log } = distant.world.shards[0].leader.process.node.member.replica;
  for (const read of ["HGETALL large", "ZRANGE ranks 0 -1", "HRANDFIELD small -100000", "KEYS small"]) {
    const { lastIndex } = log;
    const { replies, roundTrips } = countOf(distant, [read, "GET x", "SET x 1", "GET x", "DEL x"]);
    expect(replies.slice(1)).toEqual(["(nil)", "OK", "1", "1"]);
    expect(roundTrips, read).toBeWithin(3, 8);
    const logged = times(log.lastIndex - lastIndex, (at) => Buffer.from(log.body(lastIndex + 1 + at))).join();
    expect([logged.includes("SET"), logged.includes(read.split(" ")[0])]).toEqual([true, false]);
  }
});

test("a logged read is counted once, also after a trial", () => {
  const distant = sharedWorld();
  const { counters } = distant.world.shards[0].leader.process.node.keyspace;
  const talk = distant.talk("gateway", "CONFIG RESETSTAT");
  const before = counters.hits;
  talk.ask("HGET large field7", "SET k v");
  expect(counters.hits - before).toBe(1);
  distant.world.whole.run(500);
  expect(talk.ask("INFO commandstats")[0]).toContain("cmdstat_hget:calls=1,");
  expect(distant.talk("leader").ask("INFO commandstats")[0]).not.toContain("cmdstat_hget:");
});

test("an endless pipeline does not stall, and its reads take one round trip again after its last write", () => {
  const distant = sharedWorld();
  const mixed = ["HGETALL small", "EXPIRE small 1000", "ZRANGE ranks 0 9", "HINCRBY counts n 1"];
  expect(longestWait(distant, (at) => mixed[at % 4])).toBe(2);
  expect(longestWait(distant, (at) => (at % 60 === 5 ? "INCR e" : "GET e"))).toBe(2);
  expect(longestWait(distant, (at) => (at === 5 ? "INCR e" : "GET e"))).toBe(1);
});

test("a read waits neither for the writes nor for the rounds of other clients", () => {
  const distant = sharedWorld();
  const { whole } = distant.world;
  const [writer, reader] = [distant.talk("leader"), distant.talk("leader")];
  let isBusy = true;
  const work = () => {
    writer.send("INCR other");
    whole.time.after(1, () => writer.send("GET other"));
    reader.send("GET other");
    if (isBusy) whole.time.after(3, work);
  };
  work();
  expect(longestWait(distant, () => "GET other")).toBe(1);
  isBusy = false;
  whole.run(5 * roundTripMs);
});

test("a read of a key whose time has passed waits for its expiry", () => {
  const distant = sharedWorld();
  const talk = distant.talk("gateway");
  for (let ms = 15; ms < 40; ms += 6) {
    distant.talk("leader").send(`SET brief v PX ${ms}`);
    distant.world.whole.run(ms + roundTripMs);
    expect(talk.ask("GET brief", "HGET small a")).toEqual(["(nil)", "1"]);
  }
});

test("AUTH, SELECT and GET take a round trip each, and a silent voter costs little", () => {
  const distant = new DistantWorld({ hasWitness: true });
  const { world, gateway } = distant;
  const { leader, machines } = world.shards[0];
  distant.talk("leader", "SET k v", "ACL SETUSER app on >p ~* +@all");
  const { replies, roundTrips } = countOf(distant, ["AUTH app p"], ["SELECT 0"], ["GET k"]);
  expect({ replies, roundTrips }).toEqual({ roundTrips: 3, replies: ["OK", "OK", "v"] });

  const followers = machines.filter((machine) => machine !== leader);
  for (const follower of followers) {
    const heal = world.cut(gateway, [follower]);
    expect(countOf(distant, ["GET k"]).roundTrips).toBeLessThanOrEqual(4);
    expect(countOf(distant, ["GET k"]).roundTrips).toBe(1);
    heal();
    world.whole.run(1000);
    countOf(distant, ["GET k"]);
  }
  // The leader confirms the reads then.
  world.cut(gateway, followers);
  expect(times(3, () => countOf(distant, ["GET k"])).at(-1)).toEqual({ roundTrips: 2, replies: ["v"] });
});

long(test)("a read takes one round trip on each shard, and one on both takes two", () => {
  const distant = new DistantWorld({ shards: 2 });
  for (const key of ["{a}k", "{b}k"]) {
    const pipeline = times(10, () => [`GET ${key}`, `SET ${key} v`]);
    expect(countOf(distant, pipeline).roundTrips).toBe(2);
    expect(countOf(distant, [`GET ${key}`])).toEqual({ roundTrips: 1, replies: ["v"] });
  }
  expect(countOf(distant, ["MGET {a}k {b}k"])).toEqual({ roundTrips: 2, replies: ["[v, v]"] });
});

long(test)("a relay adds its own round trip, and no other", () => {
  const distant = new DistantWorld();
  const { world, gateway } = distant;
  world.cut(gateway, [world.shards[0].leader]);
  world.whole.run(3000);
  countOf(distant, ["GET k"]);
  expect(countOf(distant, ["GET k"]).roundTrips).toBe(2);
});

long(test.each([{ machines: 1 }, { settings: { "quorum-reads": "lease" } }]))(
  "a gateway asks nobody about a leader whose reads need no round: %j",
  (options) => {
    const distant = new DistantWorld(options);
    const { links } = distant.gateway.serving.gateway;
    expect(links.confirm(links.homeLink())).toBeNull();
    expect(distant.talk("gateway", "SET k v").ask("GET k")).toEqual(["v"]);
  },
);

long(test)("an older gateway leaves its reads to the leader", () => {
  const distant = new DistantWorld();
  const talk = distant.world.talk(
    distant.world.addGateway({ featureLevel: ruleLevels.confirmsOnGateways - 1 }),
    "HSET h a 1",
  );
  expect(distant.count(talk, ["HGET h a"])).toEqual({ roundTrips: 2, replies: ["1"] });
  expect(distant.count(talk, ["HGET h a", "HSET h a 2"])).toEqual({ roundTrips: 2, replies: ["1", "0"] });
  expect(distant.count(talk, ["HVALS h", "DEL h"])).toEqual({ roundTrips: 4, replies: ["[2]", "1"] });
});
