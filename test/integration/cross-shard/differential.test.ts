// Three shards against one redis-server: random commands with keys that have no hash tags, through a leader and through a follower,
// while slots migrate.

import { expect } from "bun:test";
import { Comparison } from "../../differential/comparison/comparison.ts";
import { CommandGenerator } from "../../differential/generator/generator.ts";
import { comparableCommands, laterCommandsOf } from "../../differential/targets/oracle.ts";
import { SocketTarget } from "../../differential/targets/socket-target.ts";
import { withRedis } from "../../differential/targets/with-redis.ts";
import { long, sized } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { inScripts, inTransactions, queued, scriptable, single } from "./comparable-calls.ts";

const seed = Number(process.env["SEED"] ?? 1);
const count = Number(process.env["COUNT"] ?? sized({ quick: 120, long: 1250, soak: 5000 }));

const later = [
  ...laterCommandsOf("redis-8.8").filter(({ name }) => /^(msetex|bitop|zunion|zinter)/.test(name)),
  ...comparableCommands.filter(({ name }) => ["get", "pttl", "del", "sadd", "setbit"].includes(name)),
];

function comparing(redis, commands, wrap = (target) => target) {
  return async (place) => {
    const shards = await StandaloneShards.form(place, [1, 2, 1]);
    const stopMigrating = shards.keepMigrating();
    place.atEnd(() => stopMigrating().then(String, String));
    const [leader, , follower] = shards.nodes;
    for (const [at, { port }] of sized({ quick: [follower], long: [follower, leader] }).entries()) {
      const ours = await SocketTarget.connect("vlot", { host: "127.0.0.1", port });
      const theirs = await SocketTarget.connect("redis", { path: redis().socketPath });
      const clean = [["HELLO", String(2 + at)], ["FLUSHALL"], ["FUNCTION", "FLUSH"], ["SCRIPT", "FLUSH"]];
      await Promise.all([ours.exchange(clean), theirs.exchange(clean)]);
      const generator = new CommandGenerator(commands, seed + at);
      const options = { ours: wrap(ours), theirs: wrap(theirs), generator, count, differencesMax: 5 };
      const result = await new Comparison({ ...options, ignoresEncodings: commands === later }).run();
      expect(result.differences.join("\n\n")).toBe("");
      await Promise.all([ours.close(), theirs.close()]);
    }
    expect(await stopMigrating()).toBeGreaterThan(0);
  };
}

withRedis(
  "three shards",
  (redis) => {
    scenario(`answer as one redis-server does (SEED=${seed})`, comparing(redis, single));
    long(scenario)(`do so in transactions (SEED=${seed})`, comparing(redis, queued, inTransactions));
    long(scenario)(`do so in scripts (SEED=${seed})`, comparing(redis, scriptable, inScripts));
  },
  { release: "redis-7.2" },
);

withRedis(
  "three shards",
  (redis) => long(scenario)(`do so for later commands (SEED=${seed})`, comparing(redis, later)),
  { release: "redis-8.8" },
);
