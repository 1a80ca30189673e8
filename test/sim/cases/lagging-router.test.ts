// A follower that has yet to apply the entries which gave its cluster other shards must not treat its own shard as the whole cluster.

import { expect, test } from "bun:test";
import { StandaloneWorld } from "../shards/standalone-world.ts";

/** A follower misses the entries with which a second shard joins, gets `line`, and then catches up one entry at a time. */
function askLaggingFollower(line, mode = "standalone") {
  const settings = { "follower-mode": mode, "append-req-max-count": "1", "append-req-max-size": "1" };
  let talk;
  let mends;
  const world = new StandaloneWorld([3, 1], {
    settings,
    prepare(unmet) {
      talk = unmet.connect("an3", "GET {a}k");
      mends = ["an1", "an2"].map((name) => unmet.whole.network.cut(name, "an3"));
      unmet.isCutOff = (name) => name === "an3";
    },
  });
  const other = world.connect("bn1", "SET {a}k 1", "SET {b}k 2");
  talk.send(line);
  world.whole.run(5);
  expect(world.keyspaceOf("an3").shard).toBeNull();
  for (const mend of mends) mend();
  return { other, reply: talk.ask()[0] };
}

test.each([
  ["DBSIZE", "2"],
  ["KEYS {b}*", "[{b}k]"],
  ["MSET {a}k 3 {b}k 4", "OK"],
  [`EVAL "return redis.call('INCR', ARGV[1])" 0 {b}k`, "3"],
])("%s on a lagging follower covers all shards", (line, expected) => {
  expect(askLaggingFollower(line).reply).toBe(expected);
});

test("FLUSHALL on a lagging follower empties all shards", () => {
  const { other, reply } = askLaggingFollower("FLUSHALL");
  expect([reply, ...other.ask("EXISTS {a}k {b}k")]).toEqual(["OK", "0"]);
});

test.each(["standalone", "proxy"])(
  "in %s mode, a lagging follower loads a function on all shards",
  (mode) => {
    const library = `"#!lua name=l\\nredis.register_function('one', function() return 1 end)"`;
    const { other } = askLaggingFollower(`FUNCTION LOAD ${library}`, mode);
    expect(other.ask("FCALL one 1 {b}k")).toEqual(["1"]);
  },
);
