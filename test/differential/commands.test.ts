// Every data command against redis-server: random sequences, equal replies to the byte, equal state at the end.
// SEED=n repeats a run, COUNT=n makes it longer, GROUP=hash takes the commands of one group and the generic ones. VLOT_PORT=n takes the server on that loopback port, whose data are
// flushed, in place of the command layer in this process.

import { expect, test } from "bun:test";
import { Comparison, type ComparisonResult } from "./comparison/comparison.ts";
import { CommandGenerator } from "./generator/generator.ts";
import { InProcessTarget } from "./targets/in-process-target.ts";
import { comparableCommands } from "./targets/oracle.ts";
import { realServers } from "./targets/real-servers.ts";
import { SocketTarget } from "./targets/socket-target.ts";
import type { Target } from "./targets/target.ts";
import { withRedis } from "./targets/with-redis.ts";
import { long, sized } from "../support/long-tests.ts";
import { addMemoryTier } from "../support/memory-tier.ts";

const seed = Number(process.env["SEED"] ?? 1);
const count = Number(process.env["COUNT"] ?? sized({ quick: 10_000, long: 50_000 }));
const group = process.env["GROUP"];
/** Without Redis 7.2, the installed server is asked the commands on strings, whose replies are the same in every version since 7.0. */
const has72 = realServers["redis-7.2"].path !== null;
const commands = comparableCommands.filter(
  (command) =>
    (has72 || command.group === "string") &&
    (group === undefined || [group, "generic"].includes(command.group)),
);
const differencesMax = 8;
/** Each command must succeed and fail at least this often; a shorter run proves too little to ask for it. */
const coverageMin = 5;
const coverageCountMin = 200_000;

withRedis(
  "data commands",
  (redis) => {
    for (const protocol of ["2", "3"] as const) {
      test(`answer as redis-server does over RESP${protocol} (SEED=${seed})`, async () => {
        const result = await compare(redis().socketPath, protocol);
        expect(result.differences.join("\n\n")).toBe("");
        if (count >= coverageCountMin) expect(uncovered(result)).toEqual([]);
      });
    }
    long(test)(`answer the same with nearly every value in the tier (SEED=${seed})`, async () => {
      const ours = new InProcessTarget();
      addMemoryTier(ours.keyspace);
      const result = await compare(redis().socketPath, "2", ours);
      expect(result.differences.join("\n\n")).toBe("");
      expect(ours.keyspace.counters.coldAccesses).toBeGreaterThan(count / 20);
    });
  },
  { release: has72 ? "redis-7.2" : "any" },
);

async function compare(
  path: string,
  protocol: "2" | "3",
  inProcess = new InProcessTarget(),
): Promise<ComparisonResult> {
  const vlotPort = process.env["VLOT_PORT"];
  const ours: Target =
    vlotPort === undefined
      ? inProcess
      : await SocketTarget.connect("vlot", { port: Number(vlotPort), host: "127.0.0.1" });
  const theirs = await SocketTarget.connect("redis", { path });
  const clean = [["HELLO", protocol], ["FLUSHALL"], ["FUNCTION", "FLUSH"], ["SCRIPT", "FLUSH"]];
  await Promise.all([ours.exchange(clean), theirs.exchange(clean)]);
  const generator = new CommandGenerator(commands, seed + Number(protocol));
  const half = Math.ceil(count / 2);
  const result = await new Comparison({
    ours,
    theirs,
    generator,
    count: half,
    differencesMax,
    ignoresEncodings: !has72,
  }).run();
  await Promise.all([ours.close(), theirs.close()]);
  return result;
}

/** Commands that the run has not shown to work and to fail alike. */
function uncovered(result: ComparisonResult): string[] {
  const missing: string[] = [];
  for (const [name, { succeeded, failed }] of result.coverage) {
    if (succeeded < coverageMin || failed < coverageMin)
      missing.push(`${name}: ${succeeded} ok, ${failed} errors`);
  }
  return missing;
}
