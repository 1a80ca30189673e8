// Job queues that know one Redis address, unchanged, on a gateway while each server is killed in turn.
// PYTHON_APPLICATIONS names a Python that has celery, rq and django-redis.

import { expect } from "bun:test";
import { join } from "node:path";
import { JobQueue } from "../../applications/job-queue.ts";
import { Cluster } from "../../support/cluster.ts";
import { startGateway } from "../../support/gateway-process.ts";
import { long } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { faults, inTurn } from "./faults.ts";

const python = process.env["PYTHON_APPLICATIONS"];
const program = join(import.meta.dir, "../../applications/python_applications.py");

/** `done` tells how much work has been done. */
async function killEachDuring(cluster, done) {
  const proceed = async () => {
    const wanted = done() + 2;
    await until("more work", () => done() >= wanted);
  };
  await proceed();
  await inTurn(cluster, faults.killed, { proceed });
}

long(scenario)("BullMQ sees no error, and runs each job once", async (place) => {
  const cluster = await Cluster.form(place, 3);
  const { port } = await startGateway(place, cluster.nodes);
  const connection = { host: "127.0.0.1", port, retryStrategy: () => null };
  const queue = new JobQueue({ name: "gateway", connection, prefix: "bull" });
  await killEachDuring(cluster, () => queue.pulse.count);
  expect(queue.shift.problems).toBe("");
  expect(await queue.finish()).toEndWith(" 0 of them again");
});

if (python !== undefined)
  long(scenario)("Celery, RQ and django-redis keep working", async (place) => {
    const cluster = await Cluster.form(place, 3);
    const { port } = await startGateway(place, cluster.nodes);
    const start = (role, options) =>
      place.adopt(Bun.spawn([python, program, String(port), role], { stderr: "inherit", ...options }));
    const workers = ["celery", "rq"].map((role) => start(role, { stdout: "ignore" }));
    const driver = start("driver", { stdin: "pipe", stdout: "pipe" });
    const progress = { rounds: 0 };
    const reading = (async () => {
      for await (const chunk of driver.stdout) progress.rounds += chunk.filter((byte) => byte === 10).length;
    })();
    await killEachDuring(cluster, () => (driver.exitCode === null ? progress.rounds : Infinity));
    expect(workers.map(({ exitCode }) => exitCode)).toEqual([null, null]);
    await driver.stdin.end();
    await reading;
    expect(await driver.exited).toBe(0);
  });
