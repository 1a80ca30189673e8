// Applications whose scripts and transactions use keys all over the cluster, without pins, on three shards while a leader is killed. They
// leave the same results as on one redis-server. PYTHON_DRAMATIQ names a Python that has dramatiq.

import { expect } from "bun:test";
import { join } from "node:path";
import { FlowProducer, Worker } from "bullmq";
import { rspamdPath, startRspamd } from "../../applications/rspamd.ts";
import { withRedis } from "../../differential/targets/with-redis.ts";
import { freePorts } from "../../support/free-ports.ts";
import { long, sized } from "../../support/long-tests.ts";
import { startMirroringProxy } from "../../support/mirroring-proxy.ts";
import { RespClient } from "../../support/resp-client.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { until } from "../../support/until.ts";

const [redisPort] = freePorts(1);
const folder = join(import.meta.dir, "../../applications");
const python = process.env["PYTHON_DRAMATIQ"];
const jobCount = 400;

/** `use(place, client, halfway)` runs the application, calls `halfway` once, and returns its results. */
function comparing(use) {
  return comparingBoth((place, [ours, theirs], halfway) =>
    Promise.all([use(place, ours, halfway), use(place, theirs, () => undefined)]),
  );
}

/** As `comparing`, with the clients and the results of the shards and of Redis. */
function comparingBoth(use) {
  return async (place) => {
    const shards = await StandaloneShards.form(place, [1, 3, 1]);
    const [ours, theirs] = await Promise.all(
      [shards.nodes[0].port, redisPort].map((port) => RespClient.connect(port)),
    );
    place.atEnd(() => (ours.close(), theirs.close()));
    await theirs.ask("FLUSHALL");
    const leader = await shards.shards[1].leader();
    const [results, expected] = await use(place, [ours, theirs], () => leader.kill());
    expect(results.length).toBe(expected.length);
    expect(
      results.flatMap((each, at) => (each === expected[at] ? [] : [[each, expected[at]]])).slice(0, 10),
    ).toEqual([]);
    expect([leader.isRunning, expected.length > 0]).toEqual([false, true]);
  };
}

async function flows(_, { port }, halfway) {
  const connection = { host: "127.0.0.1", port };
  const count = sized({ quick: 6, long: 100 });
  const [sums, errors] = [[], []];
  const sumOfChildren = async (job) =>
    void sums.push(Object.values(await job.getChildrenValues()).reduce((a, b) => a + b));
  const workers = [
    new Worker("parents", sumOfChildren, { connection, concurrency: 4 }),
    ...["left", "right"].map(
      (name) => new Worker(name, async ({ data }) => data.number, { connection, concurrency: 4 }),
    ),
  ];
  for (const worker of workers)
    worker.on("error", String).on("failed", (__, error) => errors.push(error.message));
  const producer = new FlowProducer({ connection });
  for (let number = 0; number < count; number++) {
    const children = ["left", "right"].map((queueName) => ({ name: "child", queueName, data: { number } }));
    await producer.add({ name: "parent", queueName: "parents", children });
    if (number === count / 2) await halfway();
  }
  await until("all parents have run", () => sums.length + errors.length >= count, {
    progress: () => sums.length,
  });
  await Promise.all([producer, ...workers].map((each) => each.close()));
  expect(errors).toEqual([]);
  return sums.sort((one, other) => one - other);
}

/** For programs whose jobs fill the hash `results`. */
function jobs(workerCommand, producerCommand) {
  return async (place, client, halfway) => {
    const env = {
      ...process.env,
      REDIS_URL: `redis://127.0.0.1:${client.port}/0`,
      PYTHONDONTWRITEBYTECODE: "1",
    };
    const [worker, producer] = [workerCommand, [...producerCommand, String(jobCount)]].map((command) =>
      Bun.spawn(command, { cwd: folder, env, stdout: "pipe", stderr: "pipe" }),
    );
    const stop = () => Promise.all([worker, producer].map((each) => (each.kill(), each.exited)));
    place.atEnd(async () => void (await stop()));
    const output = Promise.all(
      [worker.stdout, worker.stderr, producer.stderr].map((each) => new Response(each).text()),
    );
    const progress = () => client.ask("HLEN", "results");
    const hasDone = (count) => async () => (await progress()) >= count;
    await until("some jobs are done", hasDone(jobCount / 10), { progress });
    await halfway();
    await until("all jobs are done", hasDone(jobCount), { progress });
    expect(await producer.exited).toBe(0);
    await stop();
    expect((await output).join("\n")).not.toMatch(/TRYAGAIN|TIMEOUT|ERR /);
    return client.ask("HMGET", "results", ...Array.from({ length: jobCount }, (_, at) => String(at)));
  };
}

/** Rspamd guesses a mail's language from a random sample of its words, so two runs would store different tokens. */
async function mails(place, clients, halfway) {
  const learn = await startRspamd(place, await startMirroringProxy(place, clients[0].port, clients[1].port));
  const responses = new Set();
  await Promise.all(
    Array.from({ length: 8 }, async (_, sender) => {
      for (let at = 0; at < 10; at++) {
        responses.add(await learn(1 + 10 * sender + at));
        if (sender === 0 && at === 4) await halfway();
      }
    }),
  );
  expect([...responses]).toEqual(['200 {"success":true}']);
  return Promise.all(clients.map(tokensOf));
}

async function tokensOf(client) {
  const keys = (await client.ask("KEYS", "RS*")).sort();
  expect(await client.ask("HGET", "RS", "learns_spam")).toBe("80");
  const counts = await client.askAll(keys.map((key) => ["HGET", key, "S"]));
  return keys.map((key, at) => `${key} ${counts[at]}`);
}

withRedis(
  "on three shards without pins",
  () => {
    long(scenario)("BullMQ flows", comparing(flows));
    if (Bun.which("sidekiq") !== null) {
      const worker = ["sidekiq", "-r", "./sidekiq_jobs.rb", "-q", "critical", "-q", "default"];
      long(scenario)("Sidekiq", comparing(jobs(worker, ["ruby", "sidekiq_jobs.rb"])));
    }
    if (python !== undefined) {
      const worker = [python, "-m", "dramatiq", "dramatiq_jobs"];
      long(scenario)("Dramatiq", comparing(jobs(worker, [python, "dramatiq_jobs.py"])));
    }
    if (rspamdPath !== null) long(scenario)("Rspamd", comparingBoth(mails));
  },
  { args: ["--port", String(redisPort), "--bind", "127.0.0.1"] },
);
