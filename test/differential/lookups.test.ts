// INFO's keyspace_hits and keyspace_misses: which lookups count, command by command, against redis-server.

import { expect, test } from "bun:test";
import { CommandGenerator } from "./generator/generator.ts";
import { InProcessTarget } from "./targets/in-process-target.ts";
import { bulkOf } from "./comparison/reply-text.ts";
import { comparableCommands } from "./targets/oracle.ts";
import { SocketTarget } from "./targets/socket-target.ts";
import type { Args } from "./targets/target.ts";
import { withRedis } from "./targets/with-redis.ts";
import { sized } from "../support/long-tests.ts";

const seed = Number(process.env["SEED"] ?? 1);
const commandCount = sized({ quick: 3000, long: 5000 });
const statistics: Args = ["INFO", "stats"];

withRedis(
  "lookups",
  (redis) => {
    test(`count as hits and misses where they do in redis-server (SEED=${seed})`, async () => {
      const theirs = await SocketTarget.connect("redis", { path: redis().socketPath });
      const ours = new InProcessTarget();
      const commands = callsToCompare();
      await Promise.all([
        ours.exchange([["FLUSHALL"]]),
        theirs.exchange([["FLUSHALL"], ["CONFIG", "RESETSTAT"]]),
      ]);
      const replies = await theirs.exchange(commands.flatMap((args) => [args, statistics]));
      await theirs.close();
      const different = [];
      let before = { ours: [0, 0], theirs: [0, 0] };
      for (const [at, args] of commands.entries()) {
        ours.run(args);
        const now = { ours: ours.hitsAndMisses, theirs: hitsAndMisses(replies[at * 2 + 1] ?? "") };
        const counted = { ours: growth(before.ours, now.ours), theirs: growth(before.theirs, now.theirs) };
        if (!Bun.deepEquals(counted.ours, counted.theirs)) different.push({ args, ...counted });
        before = now;
      }
      expect(different.slice(0, 5)).toEqual([]);
      expect(Math.min(...before.ours)).toBeGreaterThan(100);
    });
  },
  { release: "redis-7.2" },
);

/** Without what depends on the moment, and without SCAN, whose steps show other keys on either side. */
function callsToCompare(): Args[] {
  const generator = new CommandGenerator(comparableCommands, seed);
  const commands: Args[] = [];
  while (commands.length < commandCount) {
    const { args, commandName, expiresSoon } = generator.next();
    if (commandName === "scan" || expiresSoon) continue;
    commands.push(args);
  }
  return commands;
}

function hitsAndMisses(reply: string): number[] {
  const field = (name: string): number =>
    Number(new RegExp(`^${name}:(\\d+)\r$`, "m").exec(bulkOf(reply) ?? "")?.[1]);
  return [field("keyspace_hits"), field("keyspace_misses")];
}

function growth(before: readonly number[], now: readonly number[]): number[] {
  return now.map((count, at) => count - (before[at] ?? 0));
}
