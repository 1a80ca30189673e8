// Interleaved connections against redis-server: WATCH, MULTI, pipelines, blocking commands, scripts, functions and ACL changes.
// SEED=n repeats a run, COUNT=n sets its number of steps.

import { expect } from "bun:test";
import { firstDifference } from "../../differential/interleaved/interleaving.ts";
import { Schedule } from "../../differential/interleaved/schedule.ts";
import { withRedis } from "../../differential/targets/with-redis.ts";
import { Cluster } from "../../support/cluster.ts";
import { long, longest, sized } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";

const seed = Number(process.env["SEED"] ?? 1);
const stepCount = Number(process.env["COUNT"] ?? sized({ quick: 100, long: 500, soak: 2000 }));
const password = "secret";
const options = { flags: ["--follower-mode", "standalone"], password };

withRedis(
  `interleaved connections (SEED=${seed})`,
  (redis) => {
    const compare = async (nodes, { isMigrating = false, fault } = {}) => {
      const schedule = new Schedule(seed, { isMigrating });
      const run = { nodes, redis: redis(), stepCount, password, fault };
      expect(await firstDifference(schedule, run)).toBe("");
    };

    scenario("on one node", async (place) => compare((await Cluster.form(place, 1, options)).nodes));

    scenario("on followers, while the leader dies", async (place) => {
      const [leader, ...followers] = (await Cluster.form(place, 3, options)).nodes;
      await compare(followers, { fault: () => leader.kill() });
    });

    longest(scenario)("on three shards, and while their slots migrate", async (place) => {
      const shards = await StandaloneShards.form(place, [1, 2, 1], { password });
      await compare(shards.nodes);
      const stopMigrating = shards.keepMigrating();
      place.atEnd(() => stopMigrating().then(String, String));
      await compare(shards.nodes, { isMigrating: true });
      expect(await stopMigrating()).toBeGreaterThan(0);
    });

    long(scenario)("on three shards, while a leader dies", async (place) => {
      const shards = await StandaloneShards.form(place, [1, 3, 1], { password });
      const [first, leader, ...others] = shards.nodes;
      await compare([first, ...others], { fault: () => leader.kill() });
    });
  },
  { release: "redis-7.2" },
);
