// A history of two shards with pinned prefixes, scripts that run again, subscriber counts of the other shard, and renewed locks.

import { StandaloneWorld } from "../sim/shards/standalone-world.ts";

function prepare({ shards: [first] }) {
  for (const word of ["PINPREFIX", "UNPINPREFIX"])
    first.expectCall("an1", ["CLUSTER", word, "early:"], /^OK$/);
  first.expectCall("an1", ["CONFIG", "SET", "maxmemory", "1gb"], /^OK$/);
}

/** `ended` gets the world when the history is over. */
export function prefixHistory(ended) {
  const world = new StandaloneWorld([1, 1], { settings: { "election-timeout": "300" }, prepare });
  const talk = world.connect("an1", "SET q:{a} 1 EX 1000", "RPUSH q:{b} x y");
  world.connect("bn1", "HELLO 3").subscribe("news");
  const script =
    "redis.call('GET', 'q:{a}') redis.call('RPUSH', 'q:{b}', 'z') return redis.call('PUBLISH', 'news', 1)";
  for (const word of ["PINPREFIX", "UNPINPREFIX"]) {
    talk.ask(`EVAL "${script}" 0`);
    world.whole.runUntil(word, () => talk.ask(`CLUSTER ${word} q:`)[0] === "OK");
  }
  for (const machine of world.whole.machines)
    machine.diskSpeed = { ...machine.diskSpeed, syncMsMin: 50, backgroundMsMax: 51, loopMsMax: 51 };
  talk.ask("RENAME q:{a} q:{b}2");
  world.whole.run(500);
  ended(world.whole);
  return { failure: null };
}
