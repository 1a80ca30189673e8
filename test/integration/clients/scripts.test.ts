// Scripts on three nodes: all know them, all do the same, none is held up for long, and no change of leader forgets them.

import { expect } from "bun:test";
import { Cluster, leaderAmong } from "../../support/cluster.ts";
import { long, longest } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

const count = 500;

scenario("scripts and functions outlive their leader, and all nodes agree", async (place) => {
  const cluster = await Cluster.form(place, 3, { flags: ["--log-max-file-size", "64kb"] });
  const first = await cluster.leader();
  const sha = String(
    await first.ask("SCRIPT", "LOAD", "return redis.call('INCRBY', KEYS[1], math.random(ARGV[1]))"),
  );
  const code = `#!lua name=lib
redis.register_function('add', function(keys, args) return redis.call('RPUSH', keys[1], args[1], redis.call('TIME')[1]) end)`;
  expect(await first.ask("FUNCTION", "LOAD", code)).toBe("lib");
  await first.ask("EVAL", "return 'by EVAL'", "0");

  const client = await first.connect();
  const counts = Array.from({ length: count }, () => client.call("EVALSHA", sha, "1", "n", "1000"));
  expect(new Set(await Promise.all(counts)).size).toBe(count);
  client.close();
  await first.ask("SAVE");

  await first.kill();
  const second = await cluster.leader();
  expect(await second.ask("EVALSHA", sha, "1", "n", "1")).toBeNumber();
  expect(await second.ask("FCALL", "add", "1", "list", "a")).toBe(2);
  expect(await second.ask("EVALSHA", "ea4612ac87ce70082310d63eb71454a8f40e2ec4", "0")).toBe("by EVAL");
  expect(await second.ask("EVAL_RO", "return redis.call('LLEN', KEYS[1])", "1", "list")).toBe(2);

  await first.start();
  expect(new Set(await cluster.digests()).size).toBe(1);
});

long(scenario)("a script that does not end is stopped and rolled back by all nodes", async (place) => {
  const cluster = await Cluster.form(place, 2);
  const leader = await cluster.leader();
  const client = await leader.connect();
  // Repeating nothing uses up a script's steps several times as fast as Lua's instructions do.
  const script =
    "for i = 1, 1000 do redis.call('INCR', 'runs') end while true do local s = (''):rep(1e8) end";
  expect(await client.call("EVAL", script, "0")).toMatchObject({ kind: "error" });
  client.close();
  expect(await (await cluster.settled()).ask("GET", "runs")).toBeNull();
  expect(new Set(await cluster.digests()).size).toBe(1);
});

const jobs = 30_000;

/** What BullMQ does when it drains a queue. */
const drain = `
  local ids = redis.call('LRANGE', KEYS[1], 0, -1)
  for _, id in ipairs(ids) do
    local job = KEYS[1] .. id
    redis.call('HGET', job, 'parent')
    redis.call('EXISTS', job .. ':dependencies')
    redis.call('HEXISTS', job, 'data')
    redis.call('ZREM', KEYS[1] .. ':delayed', id)
    redis.call('HINCRBY', KEYS[1] .. ':counts', 'drained', 1)
    redis.call('DEL', job)
  end
  redis.call('DEL', KEYS[1])
  return #ids`;

longest(scenario)(
  "a script that goes on making calls runs to its end, also when its leader dies",
  async (place) => {
    const cluster = await Cluster.form(place, 3, { flags: ["--election-timeout", "300"] });
    const leader = await cluster.leader();
    const client = await leader.connect();
    await client.ask("RPUSH", "{q}", ...Array.from({ length: jobs }, (_, at) => String(at + 1)));
    const fill = "for i = 1, ARGV[1] do redis.call('HSET', KEYS[1] .. i, 'data', i) end";
    await client.ask("EVAL", fill, "1", "{q}", String(jobs));

    const answer = client.ask("EVAL", drain, "1", "{q}").catch(() => "lost");
    await Bun.sleep(300);
    await leader.kill();
    await answer;
    const next = await until("another leader that serves", async () => {
      const found = await leaderAmong(cluster.others(leader));
      return typeof (await found.ask("DBSIZE")) === "number" ? found : null;
    });
    // Each of the two once: nobody took the place of one that was busy with the script.
    const elections = cluster.nodes.flatMap(({ log }) => log.match(/Raft: leader in term/g) ?? []);
    expect(elections).toHaveLength(2);
    // All of it or nothing: the entry was committed, or it was not and can be given again.
    const left = Number(await next.ask("DBSIZE"));
    expect([1, jobs + 1]).toContain(left);
    if (left > 1) expect(await (await next.connect()).ask("EVAL", drain, "1", "{q}")).toBe(jobs);
    const survivors = cluster.others(leader);
    await until("equal replicas", async () => {
      const states = await Promise.all(survivors.map((node) => node.ask("RAFT.DEBUG", "DIGEST")));
      return new Set(states.map(String)).size === 1;
    });
  },
);
