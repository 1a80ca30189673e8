// Three shards against one redis-server: random commands with keys that have no hash tags, through a leader and through a follower,
// while slots migrate.

import { expect } from "bun:test";
import { Comparison } from "../../differential/comparison/comparison.ts";
import { CommandGenerator } from "../../differential/generator/generator.ts";
import { comparableCommands } from "../../differential/targets/oracle.ts";
import { SocketTarget } from "../../differential/targets/socket-target.ts";
import { withRedis } from "../../differential/targets/with-redis.ts";
import { sized } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";

const seed = Number(process.env["SEED"] ?? 1);
const count = Number(process.env["COUNT"] ?? sized({ quick: 500, long: 10_000 }));
/** A connection that sends one of the others is taken for a cluster client. */
const commands = comparableCommands.filter(({ group }) => group !== "cluster");

withRedis(
  "three shards",
  (redis) => {
    scenario(`answer as one redis-server does (SEED=${seed})`, 60 + count / 20, async (place) => {
      const shards = await StandaloneShards.form(place, [1, 2, 1]);
      const stopMigrating = shards.keepMigrating();
      const nodes = [shards.shards[0]!.nodes[0]!, shards.shards[1]!.nodes[1]!];
      for (const [at, { port }] of nodes.entries()) {
        const ours = await SocketTarget.connect("vlot", { host: "127.0.0.1", port });
        const theirs = await SocketTarget.connect("redis", { path: redis().socketPath });
        const clean = [["HELLO", String(2 + at)], ["FLUSHALL"], ["FUNCTION", "FLUSH"], ["SCRIPT", "FLUSH"]];
        await Promise.all([ours.exchange(clean), theirs.exchange(clean)]);
        const generator = new CommandGenerator(commands, seed + at);
        const result = await new Comparison({ ours, theirs, generator, count, differencesMax: 5 }).run();
        expect(result.differences.join("\n\n")).toBe("");
        await Promise.all([ours.close(), theirs.close()]);
      }
      expect(await stopMigrating()).toBeGreaterThan(0);
    });
  },
  { release: "redis-7.2" },
);
