// Shards that stop at the same time, while more transactions wait than could run before the exit.

import { expect, test } from "bun:test";
import { Talk } from "./talk.ts";
import { ThreeShards } from "./three-shards.ts";
import { long } from "../../support/long-tests.ts";

const jobCount = 200;
const clientCount = 100;
const syncMs = 40;
const popScript = "return redis.call('RPOP', KEYS[1]) or redis.call('RPOP', ARGV[1])";
const transaction = ["MULTI", "LLEN {c}", "RPOP {a}", "EXEC"];

/** What each client sends before and after the jobs are pushed to `{a}`. The queue `{c}` is empty, and on another shard. */
const takes = {
  BRPOP: { before: ["BRPOP {c} {a} 0"], after: [] },
  "a script with an undeclared key": { before: [], after: [`EVAL "${popScript}" 1 {c} {a}`] },
  "a transaction": { before: ["WATCH {c}"], after: transaction },
  "a pop behind a transaction": { before: ["WATCH {c}"], after: [...transaction, "RPOP {a}"] },
};

/** The two shards of one node each get SIGTERM while their clients contend for jobs on slow disks. */
function contended(settings, { before, after }) {
  const { world, shards } = new ThreeShards(settings);
  const machines = [shards[1].leader, shards[2].leader];
  const admin = new Talk(world, machines[1].name);
  const clients = Array.from({ length: clientCount }, (_, at) => new Talk(world, machines[at % 2].name));
  for (const client of clients) client.send(...before);
  world.run(500);
  for (const machine of machines)
    machine.diskSpeed = {
      ...machine.diskSpeed,
      syncMsMin: syncMs,
      backgroundMsMax: syncMs + 1,
      loopMsMax: syncMs + 1,
    };
  admin.ask(`LPUSH {a} ${Array.from({ length: jobCount }, (_, at) => `job-${at}`).join(" ")}`);
  for (const client of clients) client.send(...after);
  world.run(400);
  for (const machine of machines) machine.process.terminate();
  return { admin, clients, machines, world };
}

function expectEachJobOnce(clients, admin) {
  const replies = clients.flatMap((client) => client.ask());
  const [left] = admin.ask("LRANGE {a} 0 -1");
  const jobs = [...replies, left].flatMap((reply) => reply.match(/job-\d+/g) ?? []);
  expect([jobs.length, new Set(jobs).size]).toEqual([jobCount, jobCount]);
  expect(replies.filter((reply) => reply.startsWith("-"))).toEqual([]);
  expect(replies).toContain("lost");
}

for (const settings of [{ "follower-mode": "standalone" }, { standalone: "yes" }])
  for (const [name, take] of Object.entries(takes))
    long(test)(
      `no job is lost, and the exit is not delayed: ${name}, with the option ${Object.keys(settings)}`,
      () => {
        const { clients, machines, world } = contended(settings, take);
        const signalMs = world.time.nowMs;
        world.runUntil("the exits", () => machines.every(({ isRunning }) => !isRunning));
        const exitMs = world.time.nowMs - signalMs;
        for (const machine of machines) machine.start();
        world.run(10_000);
        expectEachJobOnce(clients, new Talk(world, machines[1].name));
        // The attempts under way take a few syncs. The waiting transactions would take hundreds.
        expect(exitMs).toBeLessThan(20 * syncMs);
      },
    );

test("after SHUTDOWN ABORT, transactions run again, and CLIENT UNBLOCK gives its error", () => {
  const { admin, clients, machines, world } = contended({ standalone: "yes" }, takes.BRPOP);
  const admins = [new Talk(world, machines[0].name), admin];
  world.run(100);
  for (const each of admins) expect(each.ask("SHUTDOWN ABORT")).toEqual(["OK"]);
  for (const client of clients) client.send("PING");
  world.run(30_000);
  expectEachJobOnce(clients, admin);
  const [id, reply] = admin.ask("CLIENT ID", "MSET {a}x 1 {c}x 1");
  expect(reply).toBe("OK");
  admin.send("BRPOP {c} {a}empty 0");
  world.run(1000);
  expect(new Talk(world, machines[1].name).ask(`CLIENT UNBLOCK ${id} ERROR`)).toEqual(["1"]);
  expect(admin.ask()[0]).toStartWith("-UNBLOCKED");
});
