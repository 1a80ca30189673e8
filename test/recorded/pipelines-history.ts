// A history of three shards with pipelines of scripts, whose transactions commit all their commands or end at each kind of obstacle.

import { StandaloneWorld } from "../sim/shards/standalone-world.ts";

const script = (body, key) => `EVAL "redis.call('RPUSH', KEYS[1], math.random(99)) ${body}" 1 ${key}`;
const scripts = (body = "") => Array.from({ length: 15 }, (_, at) => script(body, `{${"abc"[at % 3]}}list`));

/** `ended` gets the world when the history is over. */
export function pipelinesHistory(ended) {
  const world = new StandaloneWorld([1, 1, 1]);
  const talk = world.connect("an1", "CHANGEFEED CREATE feed MATCH {*");
  world.connect("bn1").send("BLPOP {b}queue 0");
  for (const middle of [
    [script("return redis.call('TIME')", "{b}list"), "SET {c}k v PX 5", script("error('no')", "{c}list")],
    ["MULTI", script("", "{b}list"), "LPOP {b}list", "EXEC", "PUBLISH news text"],
    [script("return redis.call('LLEN', '{c}list')", "{b}list")],
    [script("return redis.call('PUBLISH', 'news', 'text')", "{c}list")],
    [script("for i = 1, 300000 do end", "{a}list")],
    [script("", "{b}queue")],
    Array.from({ length: 30 }, () => script("for i = 1, 180000 do end", "{b}list")),
  ]) {
    // The first command waits until the others have arrived.
    talk.ask("BLPOP {a}nothing 0.02", ...scripts(), ...middle, ...scripts());
    world.whole.run(300);
  }
  ended(world.whole);
  return { failure: null };
}
