// Loads that redis-benchmark cannot make: pipelined transactions, and BullMQ.

import { Queue, Worker } from "bullmq";
import { encodeRequests } from "../../../src/resp/request-encoder.ts";
import { runBatches } from "./batches.ts";
import { closedLoop } from "./closed-loop.ts";
import { keyName } from "./fill.ts";

const batchCount = 1000;
const stride = 7919;
const transactionReply = `+OK\r\n${"+QUEUED\r\n".repeat(3)}*3\r\n${"+OK\r\n".repeat(3)}`;

/** A request is MULTI, three SETs and EXEC. */
export function runTransactions(port, load, requests) {
  const { pipeline, valueBytes, keys } = load;
  const set = (number) => ["SET", keyName((number * stride) % keys), "x".repeat(valueBytes)];
  const transaction = (number) => [
    ["MULTI"],
    set(3 * number),
    set(3 * number + 1),
    set(3 * number + 2),
    ["EXEC"],
  ];
  const batches = Array.from({ length: batchCount }, (_, batch) => ({
    requests: encodeRequests(
      Array.from({ length: pipeline }, (_unused, at) => transaction(batch * pipeline + at)).flat(),
    ),
    replyBytes: pipeline * transactionReply.length,
  }));
  return runBatches(port, { ...load, requests }, batches);
}

const optionsOf = (port, { db }) => ({ connection: { host: "127.0.0.1", port, db } });
const jobOf = ({ valueBytes }) => ({
  name: "job",
  data: { text: "x".repeat(valueBytes) },
  opts: { removeOnComplete: true },
});

/** `load.clients` producers share one connection, and each adds one job at a time. */
export async function addJobs(port, load, requests) {
  const queue = new Queue("added", optionsOf(port, load));
  const { name, data, opts } = jobOf(load);
  await queue.waitUntilReady();
  const add = () => queue.add(name, data, opts);
  const report = await closedLoop(
    Array.from({ length: load.clients }, () => add),
    { requests, pipeline: 1 },
  );
  await queue.close();
  return report;
}

/** Fills the queue for `processJobs`. */
export async function fillQueue(port, load, requests) {
  const queue = new Queue("processed", optionsOf(port, load));
  for (let left = requests; left > 0; left -= batchCount)
    await queue.addBulk(Array.from({ length: Math.min(left, batchCount) }, () => jobOf(load)));
  await queue.close();
}

/** One worker with `load.clients` jobs at a time. A job's latency is from the start of its work until its completion is acknowledged. */
export async function processJobs(port, load, requests) {
  const worker = new Worker("processed", () => Promise.resolve(performance.now()), {
    ...optionsOf(port, load),
    concurrency: load.clients,
    autorun: false,
  });
  const latenciesMs = [];
  const done = Promise.withResolvers();
  worker.on("error", done.reject);
  worker.on("completed", (_job, startedMs) => {
    if (latenciesMs.push(performance.now() - startedMs) === requests) done.resolve();
  });
  await worker.waitUntilReady();
  const startedMs = performance.now();
  worker.run().catch(done.reject);
  await done.promise;
  const perSecond = (1000 * requests) / (performance.now() - startedMs);
  await worker.close();
  latenciesMs.sort((one, other) => one - other);
  const at = (part) => latenciesMs[Math.ceil(part * requests) - 1];
  return { perSecond, p50Ms: at(0.5), p99Ms: at(0.99), p999Ms: at(0.999) };
}
