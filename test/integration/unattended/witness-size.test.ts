// What a witness needs of its machine does not grow with the data.

import { expect } from "bun:test";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { longest, sized } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { untilServes, WitnessSite } from "../../support/witness-site.ts";

const dataBytes = sized({ quick: 2 ** 28, long: 2 ** 31 });
const logSizeBytes = dataBytes / 8;
const residentBytesMax = 120e6;
const value = "x".repeat(16 * 1024);
const batchCount = 64;
const writerCount = 4;

function peakResidentBytes({ pid }) {
  return 1024 * Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "latin1"))[1]);
}

function directoryBytes(path) {
  const sizeOf = (name) => statSync(join(path, name), { throwIfNoEntry: false })?.size ?? 0;
  return readdirSync(path, { recursive: true }).reduce((sum, name) => sum + sizeOf(name), 0);
}

longest(scenario)("a witness stays small beside much data, also while a data node is away", async (place) => {
  const site = await WitnessSite.form(place, {
    // Snapshots of the data nodes would take most of the test's time.
    flags: ["--log-segment-size", "64mb", "--log-max-file-size", "0", "--election-timeout", "5000"],
    witnessFlags: ["--witness-log-size", String(logSizeBytes)],
  });
  const { witness } = site;
  const { leader, follower } = await site.whole();
  await untilServes(leader);
  const clients = await Promise.all(Array.from({ length: writerCount }, () => leader.connect()));
  let keyCount = 0;
  let diskBytes = 0;
  const sampler = setInterval(() => (diskBytes = Math.max(diskBytes, directoryBytes(witness.directory))), 20);
  place.atEnd(() => clearInterval(sampler));
  const fillTo = (part) =>
    Promise.all(
      clients.map(async (client) => {
        while (keyCount * value.length < part * dataBytes) {
          const writes = Array.from({ length: batchCount }, () => ["SET", `key:${keyCount++}`, value]);
          expect(await client.askAll(writes)).toEqual(writes.map(() => "OK"));
        }
      }),
    );

  await fillTo(0.5);
  await follower.stop();
  await fillTo(0.8);
  const residentBytes = [peakResidentBytes(witness)];
  // It starts again with all the log that it may keep.
  await witness.kill();
  await witness.start();
  await untilServes(leader);
  await fillTo(0.85);
  await follower.start();
  await fillTo(0.9);
  await follower.untilApplied(Number(await leader.field("commit_index")));
  await until("the witness to drop its backlog", () => directoryBytes(witness.directory) < logSizeBytes / 2);

  // It leads, and sends a backlog.
  await follower.stop();
  await fillTo(1);
  await leader.kill();
  await follower.start();
  await until("the data node to lead", async () => (await follower.field("role")) === "leader", {
    progress: () => follower.field("last_applied_index"),
  });
  await follower.untilApplied(Number(await follower.field("current_index")));
  expect(await follower.ask("DBSIZE")).toBe(keyCount);
  residentBytes.push(peakResidentBytes(witness));

  const [before, after, disk, logSize] = [...residentBytes, diskBytes, logSizeBytes].map((bytes) =>
    Math.round(bytes / 1e6),
  );
  console.log(
    `witness: peak RSS ${before} MB, ${after} MB after its restart; ${disk} MB on disk for ${logSize} MB of log`,
  );
  expect(Math.max(...residentBytes)).toBeLessThan(residentBytesMax);
  expect(diskBytes).toBeGreaterThan(logSizeBytes);
  expect(diskBytes).toBeLessThanOrEqual(2 * logSizeBytes);
});
