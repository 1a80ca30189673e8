// A history of three shards with scripts that are rolled back and run in rounds, transactions that commit together, and reservations.

import { StandaloneWorld } from "../sim/shards/standalone-world.ts";

const script = (body, key) => `EVAL "redis.call('INCR', KEYS[1]) ${body}" 1 ${key}`;
const addJob = script(
  "return redis.call('HSET', '{b}' .. redis.call('GET', KEYS[1]), 'f', math.random(9))",
  "{a}id",
);

/** `ended` gets the world when the history is over. */
export function roundsHistory(ended) {
  const world = new StandaloneWorld([1, 1, 1]);
  const talk = world.connect(
    "an1",
    "CHANGEFEED CREATE feed MATCH {*",
    "SADD {c}set 1 2 3",
    "SET {c}text v EX 1000",
  );
  const talks = Array.from({ length: 4 }, () => world.connect("an1"));
  for (const lines of [[addJob], ["MULTI", "INCR {a}hot", "INCR {b}other", "EXEC"]]) {
    for (const each of talks) each.send(...lines);
    for (const each of talks) each.ask();
  }
  for (const other of ["{c}text", "{a}id"])
    talk.ask("MULTI", script("", "{b}own"), script(`return redis.call('GET', '${other}')`, "{c}own"), "EXEC");
  for (const call of [
    "'KEYS', '{*'",
    "'SCAN', 0",
    "'RANDOMKEY'",
    "'SORT', '{c}set', 'GET', '{b}*->f'",
    "'PEXPIRE', '{b}1', 500000",
    "'PERSIST', '{c}text'",
    "'SCAN', 0, 'TYPE', 'hash'",
    "'DEL', redis.call('RANDOMKEY')",
    "'FLUSHDB'",
  ])
    talk.ask(script(`return redis.call(${call})`, "{a}own"));
  for (const each of talks) each.send("BLPOP {b}queue {c}queue 0");
  world.whole.run(50);
  talk.ask("RPUSH {c}queue 1 2 3 4");
  for (const each of talks) each.ask();
  world.whole.run(500);
  ended(world.whole);
  return { failure: null };
}
