// BullMQ on full machines whose free memory comes and goes. Each job is in exactly one queue at any time, and is completed once in the end.

import { expect } from "bun:test";
import { Queue, Worker } from "bullmq";
import { range } from "../../commands/growth/stored.ts";
import { until } from "../../support/until.ts";
import { ballastKinds, counted, isRefusal, transact } from "./counted-site.ts";

const jobCount = 10_000;
const idAt = (at) => `job-${at}`;
const lists = ["wait", "active"];
const sortedSets = ["delayed", "prioritized", "completed", "failed"];

/** The IDs in each queue, as of one moment. Null if there is no memory for them. */
async function queuesOf(client) {
  const replies = await transact(
    client,
    ...lists.map((name) => ["LRANGE", `bull:jobs:${name}`, "0", "-1"]),
    ...sortedSets.map((name) => ["ZRANGE", `bull:jobs:${name}`, "0", "-1"]),
  );
  if (isRefusal(replies) || replies.some(isRefusal)) return null;
  return Object.fromEntries([...lists, ...sortedSets].map((name, at) => [name, replies[at]]));
}

/** Returns the size of each queue. */
async function expectEachOnce(site, ids) {
  const queues = await until("the queues are read", () => queuesOf(site.client));
  const all = Object.values(queues).flat();
  const sizes = Object.fromEntries(Object.entries(queues).map(([name, { length }]) => [name, length]));
  const found = new Set(all);
  const faults = {
    lostCount: ids.difference(found).size,
    unknownCount: found.difference(ids).size,
    duplicateCount: all.length - found.size,
  };
  site.trace(JSON.stringify({ ...sizes, ...faults }));
  expect(faults).toEqual({ lostCount: 0, unknownCount: 0, duplicateCount: 0 });
  return sizes;
}

for (const kind of ballastKinds)
  counted(`BullMQ loses no job while memory comes and goes, among ${kind}`, async (site) => {
    const connection = { host: "127.0.0.1", port: site.gateway.port, maxRetriesPerRequest: null };
    const queue = new Queue("jobs", { connection });
    // BullMQ counts a refused result as a failed attempt.
    const optionsAt = (at) => ({ jobId: idAt(at), delay: 1, priority: 1 + (at % 10), attempts: 1000 });
    for (let from = 0; from < jobCount; from += 500)
      await queue.addBulk(range(500, (at) => ({ name: "job", data: {}, opts: optionsAt(from + at) })));
    const ids = new Set(range(jobCount, idAt));
    await site.addBallast({ kind });
    await site.occupy(20);

    const completed = [];
    const errors = [];
    const worker = new Worker("jobs", async (job) => job.id.padEnd(500), {
      connection,
      concurrency: 16,
      // A job whose result was refused stays active until its lock expires.
      lockDuration: 3000,
      stalledInterval: 1000,
      maxStalledCount: 1_000_000,
      runRetryDelay: 50,
    });
    site.place.atEnd(() => Promise.all([worker.close(true), queue.close()]));
    worker.on("completed", ({ id }) => completed.push(id));
    worker.on("error", ({ message }) => errors.push(message));
    let nextAt = jobCount;
    const produce = async () => {
      const jobs = range(50, () => optionsAt(nextAt++));
      const adding = jobs.map((options) => queue.add("job", {}, options));
      for (const outcome of await Promise.allSettled(adding))
        if (outcome.status === "fulfilled") ids.add(outcome.value.id);
        else errors.push(outcome.reason.message);
    };

    for (let round = 0; round < 5; round++) {
      const errorCount = errors.length;
      await until("the worker is refused", () => errors.length > errorCount + 5);
      await produce();
      await site.release();
      await expectEachOnce(site, ids);
      if (round === 0) await site.deleteBallast(0.2);
      const completedCount = completed.length;
      await until("jobs are completed", () => completed.length > completedCount + 300);
      await Promise.all([produce(), site.occupyAll(4 * (round + 1))]);
    }
    await site.release();
    await site.deleteBallast(0.5);
    await until("all jobs are completed", () => completed.length >= ids.size, {
      progress: () => completed.length,
    });
    await worker.close();
    await queue.close();
    site.trace(
      { jobCount: ids.size, errorCount: errors.length },
      new Set(errors.map((text) => text.replace(/\d+/g, "").slice(0, 70))),
    );
    expect(completed.toSorted()).toEqual([...ids].toSorted());
    return async () => expect((await expectEachOnce(site, ids)).completed).toBe(ids.size);
  });
