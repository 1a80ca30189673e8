// What an error advises about pins is followed word by word, and the command then succeeds.

import { expect } from "bun:test";
import { long, longest } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { until } from "../../support/until.ts";

const lengths = `redis.call('INCR', KEYS[1])
  return redis.call('STRLEN', KEYS[1] .. ARGV[1]) + redis.call('STRLEN', KEYS[1] .. ARGV[2])`;

/** Two shards have a key of that size each. Returns the call of a script that uses both, and the pin that its error proposes. */
async function refusedScript(place, bytes) {
  const shards = await StandaloneShards.form(place, [1, 1, 1]);
  const client = await shards.nodes[0].connect();
  const keys = [1, 2].map((at) => shards.keyOn(at, "tasks"));
  for (const key of keys) await client.ask("SETRANGE", key, String(bytes - 1), "x");
  const call = ["EVAL", lengths, "1", "tasks", ...keys.map((key) => key.slice("tasks".length))];
  const [, prefix] = /more than 16 MB .* CLUSTER PINPREFIX "(.*)" /.exec(await client.ask(...call));
  return { call, client, pin: ["CLUSTER", "PINPREFIX", prefix], shards };
}

/** Repeats the pipeline while it begins with TRYAGAIN: a migration goes on for a moment after its slots have changed their owner. */
function finalReplies(client, commands) {
  return until("the migrations have ended", async () => {
    const replies = await client.askAll(commands);
    return !replies[0].startsWith("-TRYAGAIN ") && replies;
  });
}

long(scenario)("the proposed pin covers the declared key too", async (place) => {
  const { call, client, pin } = await refusedScript(place, 17e6);
  expect(await finalReplies(client, [pin, call, ["GET", "tasks"]])).toEqual(["OK", 34e6, "1"]);
});

longest(scenario)("a pin of too much data is accepted after the proposed migrations", async (place) => {
  const { call, client, pin, shards } = await refusedScript(place, 68e6);
  const advice = /leader of shard (\w+) for each of the slots ([\d ]+)$/;
  const [refusal] = await finalReplies(client, [pin]);
  const [, shardId, slots] = advice.exec(refusal);
  const infos = await Promise.all(shards.nodes.map((node) => node.ask("INFO", "raft")));
  const leader = shards.nodes[infos.findIndex((info) => info.includes(`dbid:${shardId}`))];
  for (const slot of slots.split(" "))
    expect(await leader.ask("CLUSTER", "MIGRATION", "IMPORT", slot, slot)).toMatch(/^\w+$/);
  await until("the pin is accepted", async () => (await client.ask(...pin)) === "OK");
  expect(await client.askAll([call, ["GET", "tasks"]])).toEqual([136e6, "1"]);
});
