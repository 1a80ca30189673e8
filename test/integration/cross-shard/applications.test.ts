// Libraries that know only one Redis, unchanged, in database 0 of three shards while the leader of one is killed.
// PYTHON_APPLICATIONS names a Python that has celery, rq and django-redis.

import { expect } from "bun:test";
import { join } from "node:path";
import KeyvRedis from "@keyv/redis";
import Keyv from "keyv";
import { Shift } from "../../applications/application.ts";
import { long, sized } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { until } from "../../support/until.ts";
import { Pace } from "../../support/pace.ts";

const python = process.env["PYTHON_APPLICATIONS"];
const program = join(import.meta.dir, "../../applications/python_applications.py");

/** `rounds` tells how much work has been done. */
async function killLeaderDuring(shards, rounds) {
  await until("some work", () => rounds() >= 2);
  await (await shards.shards[1].leader()).kill();
  const before = rounds();
  await until("more work", () => rounds() >= before + sized({ quick: 2, long: 5 }));
}

long(scenario)("keyv", async (place) => {
  const shards = await StandaloneShards.form(place, [1, 3, 1]);
  const store = new KeyvRedis(`redis://${shards.nodes[0].address}`);
  const keyv = new Keyv({ store, namespace: "cache" });
  const shift = new Shift();
  keyv.on("error", (error) => shift.note(error));
  const keys = Array.from({ length: 30 }, (_, at) => `page:${at}`);
  const progress = { rounds: 0 };
  shift.begin(1, async () => {
    for (const pace = new Pace(0); !shift.isOver; progress.rounds++) {
      await keyv.setMany(keys.map((key) => ({ key, value: progress.rounds })));
      expect(await keyv.getMany(keys)).toEqual(keys.map(() => progress.rounds));
      await (progress.rounds % 2 === 0 ? keyv.clear() : keyv.deleteMany(keys));
      expect(await keyv.hasMany(keys)).toEqual(keys.map(() => false));
      await pace.pause();
    }
  });
  await killLeaderDuring(shards, () => (shift.problems === "" ? progress.rounds : Infinity));
  await shift.end();
  await keyv.disconnect();
  expect(shift.problems).toBe("");
});

if (python !== undefined)
  long(scenario)("Celery, RQ and django-redis", async (place) => {
    const shards = await StandaloneShards.form(place, [1, 3, 1]);
    const start = (role, options) =>
      place.adopt(
        Bun.spawn([python, program, String(shards.nodes[0].port), role], { stderr: "inherit", ...options }),
      );
    const workers = ["celery", "rq"].map((role) => start(role, { stdout: "ignore" }));
    const driver = start("driver", { stdin: "pipe", stdout: "pipe" });
    const progress = { rounds: 0 };
    const reading = (async () => {
      for await (const chunk of driver.stdout) progress.rounds += chunk.filter((byte) => byte === 10).length;
    })();
    await killLeaderDuring(shards, () => (driver.exitCode === null ? progress.rounds : Infinity));
    expect(workers.map(({ exitCode }) => exitCode)).toEqual([null, null]);
    await driver.stdin.end();
    await reading;
    expect(await driver.exited).toBe(0);
  });
