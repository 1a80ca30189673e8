// Writes that cannot be executed when their entry is applied are sent again, and keep their place in their connection: scripts that lack a
// key, and commands that would take the element of a client that blocks on several shards.

import { expect, test } from "bun:test";
import { long, sized } from "../../support/long-tests.ts";
import { StandaloneWorld } from "../shards/standalone-world.ts";

const script = (body, ...rest) => `EVAL "${body}" ${rest.join(" ")}`;
/** Appends to a log on shard b what it finds under a key that it does not declare. */
const append = (key) =>
  `EVAL "return redis.call('RPUSH', KEYS[1], redis.call('GET', ARGV[1]))" 1 {b}log ${key}`;
const read = (key) =>
  `EVAL_RO "return {redis.call('GET', KEYS[1]), redis.call('GET', ARGV[1])}" 1 {b}near ${key}`;

/** The leader of shard b, one of its followers, and a node of another shard. */
const places = {
  leader: (world) => world.shards[1].leader.name,
  follower: (world) => world.shards[1].machines.find((each) => each !== world.shards[1].leader).name,
  "other shard": () => "an1",
};

function digestsOf(world) {
  world.whole.run(300);
  return new Set(world.shards[1].running.map(({ name }) => world.connect(name).ask("DEBUG DIGEST")[0]));
}

function worldWithScript(placeOf) {
  const world = new StandaloneWorld([1, 3, 1]);
  const talk = world.connect(placeOf(world), "MSET {b}near near {c}far far", append("{b}near"), "DEL {b}log");
  return { world, talk };
}

for (const [place, placeOf] of Object.entries(places)) {
  test(`on the ${place}, a pipelined script that first needs another shard runs in its place`, () => {
    const { world, talk } = worldWithScript(placeOf);
    const replies = talk.ask(
      append("{b}near"),
      append("{c}far"),
      "LLEN {b}log",
      "RPUSH {b}log 3",
      "MULTI",
      append("{b}near"),
      "EXEC",
      "LRANGE {b}log 0 -1",
    );
    expect(replies.join(" ")).toBe("1 2 2 3 OK QUEUED [4] [near, far, 3, near]");
    expect(digestsOf(world).size).toBe(1);
  });

  test(`on the ${place}, no write passes such a script, whenever it arrives`, () => {
    for (const delayMs of sized({ quick: [0.3], long: [0.05, 0.2, 0.5, 1, 2] })) {
      const { world, talk } = worldWithScript(placeOf);
      talk.send(append("{c}far"));
      for (let number = 2; number < 6; number++) {
        world.whole.run(delayMs);
        talk.send(`RPUSH {b}log ${number}`);
      }
      expect(talk.ask("LRANGE {b}log 0 -1")).toEqual(["1", "2", "3", "4", "5", "[far, 2, 3, 4, 5]"]);
    }
  });

  test(`on the ${place}, a script that only reads does not see the write behind it when it runs again`, () => {
    const { talk } = worldWithScript(placeOf);
    talk.ask(read("{b}near"));
    expect(talk.ask("SET {b}x 1", read("{c}far"), "SET {b}near later")).toEqual(["OK", "[near, far]", "OK"]);
  });

  long(test)(
    `on the ${place}, nothing that is sent with a push takes the element of a blocked client`,
    () => {
      const world = new StandaloneWorld([1, 3, 1]);
      const [blocked, talk] = [world.connect("cn1"), world.connect(placeOf(world))];
      const takers = [
        [["LPOP {b}q"], "(nil)"],
        [["DEL {b}q"], "0"],
        [["SET {b}q text", "DEL {b}q"], "OK 1"],
        [["BLPOP {b}q 0.05"], "(nil)"],
        [["LMOVE {b}q {b}other LEFT LEFT"], "(nil)"],
        [["LMOVE {b}q {a}other LEFT LEFT"], "(nil)"],
        [["MULTI", "LPOP {b}q", "EXEC"], "OK QUEUED [(nil)]"],
        [["MULTI", "LPOP {b}q", "GET {a}none", "EXEC"], "OK QUEUED QUEUED [(nil), (nil)]"],
        [[script("return redis.call('LPOP', KEYS[1])", 1, "{b}q")], "(nil)"],
        [[script("return redis.call('LPOP', '{b}q')", 1, "{b}x")], "(nil)"],
        [[script("return redis.call('LPOP', '{b}' .. 'q')", 2, "{a}x", "{c}x")], "(nil)"],
        [["SET {a}x 1", "SET {c}x 1", "LPOP {b}q", "SET {a}x 2"], "OK OK (nil) OK"],
        [["FLUSHALL"], "OK"],
      ];
      for (const [lines, expected] of takers) {
        blocked.send("BLPOP {c}q {b}q 5");
        world.whole.run(300);
        delaySignal(world);
        const replies = talk.ask("RPUSH {b}q job", ...lines, "RPUSH {b}q second");
        expect([lines, replies.join(" "), blocked.ask()]).toEqual([
          lines,
          `1 ${expected} 1`,
          ["[{b}q, job]"],
        ]);
        talk.ask("DEL {b}q");
      }
      expect(digestsOf(world).size).toBe(1);
    },
  );
}

/** The clients that block on cn1 hear of their elements late, so that any other command would come first. */
function delaySignal({ shards, whole }) {
  whole.time.after(60, whole.network.cut(shards[1].leader.name, "cn1"));
}

test("a pipeline is executed once and in its order when the leader dies while it returns the commands", () => {
  for (const placeOf of [places.follower, places["other shard"]])
    for (const delayMs of sized({ quick: [0.5, 1.5], long: [0.2, 0.5, 1, 1.5, 2, 3] })) {
      const { world, talk } = worldWithScript(placeOf);
      talk.send(append("{b}near"), append("{c}far"), "LLEN {b}log", "RPUSH {b}log 3");
      world.whole.run(delayMs);
      world.shards[1].leader.kill();
      expect([delayMs, ...talk.ask("LRANGE {b}log 0 -1")]).toEqual([
        delayMs,
        "1",
        "2",
        "2",
        "3",
        "[near, far, 3]",
      ]);
    }
});

test("a blocked client whose element expires before it takes it keeps its place", () => {
  const world = new StandaloneWorld([1, 3, 1]);
  const talks = ["BLPOP {c}q {b}q 0", "BLPOP {b}q 0", "BLPOP {a}q {b}q 0"].map((line) => {
    const talk = world.connect("cn1");
    talk.send(line);
    world.whole.run(300);
    return talk;
  });
  delaySignal(world);
  const producer = world.connect("an1", "MULTI", "RPUSH {b}q gone", "PEXPIRE {b}q 5", "EXEC");
  expect(digestsOf(world).size).toBe(1);
  producer.ask("RPUSH {b}q 0 1 2");
  expect(talks.map((talk) => talk.ask()[0])).toEqual(["[{b}q, 0]", "[{b}q, 1]", "[{b}q, 2]"]);
});

test("a transaction that gives way to the client of a dead node is not refused", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  world.connect("cn1").send("BLPOP {c}q {b}q 0");
  world.whole.run(100);
  world.whole.network.cut("bn1", "cn1");
  const replies = world.connect("an1").ask("RPUSH {b}q job", "LMOVE {b}q {a}other LEFT LEFT");
  expect(replies).toEqual(["1", "job"]);
});

test("a script that is returned behind a failed write gets the error of the writes that follow it", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  const { whole } = world;
  const talk = world.connect("an1", "MSET {b}near near {c}far far", append("{b}near"));
  const { disk } = whole.machine("bn1");
  const probe = world.connect("bn1");
  const isRefused = () => probe.ask(`DEL {b}${"x".repeat(30_000)}`)[0].startsWith("-MISCONF Errors");
  disk.capacityBytes = 0;
  while (!isRefused());
  const heal = whole.network.cut("bn1", "an1");
  talk.send("DEL {b}first");
  whole.run(5);
  disk.capacityBytes = Infinity;
  while (isRefused()) whole.run(5);
  talk.send(append("{c}far"), "SET {a}last 1");
  whole.run(5);
  heal();
  expect(talk.ask().map((reply) => reply.split(" ")[0])).toEqual(["-MISCONF", "-TRYAGAIN", "-TRYAGAIN"]);
});
