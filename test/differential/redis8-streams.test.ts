// Streams against Redis 8.8: random calls that meet on a few entries, groups and producers, and payloads exchanged in both directions.
// SEED=n repeats a run, ROUNDS=n makes it longer.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { shown } from "./comparison/comparison.ts";
import { bulkOf } from "./comparison/reply-text.ts";
import { streamSettingsCall, StreamRound } from "./generator/redis8-stream-calls.ts";
import { InProcessTarget } from "./targets/in-process-target.ts";
import { SocketTarget } from "./targets/socket-target.ts";
import type { Args, Target } from "./targets/target.ts";
import { withRedis } from "./targets/with-redis.ts";

const seed = Number(process.env["SEED"] ?? 1);
const rounds = Number(process.env["ROUNDS"] ?? 10);
const callsPerRound = 200;
const describeAll: Args = ["XINFO", "STREAM", "s", "FULL", "COUNT", "0"];

/** The fields of Redis 8 in XINFO STREAM where they have nothing to tell; vlot leaves them out then. */
const unusedFields = [
  ["idmp-duration", 100],
  ["idmp-maxsize", 100],
  ["pids-tracked", 0],
  ["iids-tracked", 0],
  ["iids-added", 0],
  ["iids-duplicates", 0],
] as const;

function fieldText(name: string, value: number): string {
  return `$${name.length}\r\n${name}\r\n:${value}\r\n`;
}

/** Takes out what follows the clock. */
function withoutTimes([name]: Args, reply: string): string {
  const timeless = reply.replace(/:1[0-9]{12}\r\n/g, ":time\r\n");
  // The idle time stands before the count of deliveries.
  return /^(XREADGROUP|XPENDING)$/.test(name!)
    ? timeless.replace(/:[0-9]{1,5}\r\n(?=:)/g, ":idle\r\n")
    : timeless;
}

/** Replaces the header of a map, or of the array that stands for it, by one with so many fields less. */
function shortened(fields: number): (match: string, mark: string, count: string, rest: string) => string {
  return (_, mark, count, rest) => `${mark}${Number(count) - (mark === "%" ? fields : 2 * fields)}${rest}`;
}

function withoutUnusedFields(reply: string): string {
  return reply
    .replace(unusedFields.map(([name, value]) => fieldText(name, value)).join(""), "")
    .replace(/^([*%])(\d+)(\r\n\$6\r\nlength)/, shortened(unusedFields.length))
    .replaceAll(fieldText("nacked-count", 0), "")
    .replace(/([*%])(16|8)(\r\n\$4\r\nname)/g, shortened(1));
}

/** Runs the calls on both, and fails at the first reply that differs. */
async function compare(ours: Target, theirs: Target, calls: readonly Args[]): Promise<void> {
  const [ourReplies, theirReplies] = await Promise.all([ours.exchange(calls), theirs.exchange(calls)]);
  for (const [at, args] of calls.entries()) {
    const vlot = withoutTimes(args, ourReplies[at]!);
    const whole = withoutTimes(args, theirReplies[at]!);
    const redis = args[0] === "XINFO" && !vlot.includes("idmp-duration") ? withoutUnusedFields(whole) : whole;
    if (vlot !== redis)
      console.log(
        calls
          .slice(0, at + 1)
          .map(shown)
          .join("\n"),
      );
    expect(vlot).toBe(redis);
  }
}

/** Gives each side the stream of the other. */
async function swapPayloads(ours: Target, theirs: Target): Promise<void> {
  const payloads = await Promise.all([ours, theirs].map((target) => target.exchange([["DUMP", "s"]])));
  for (const [at, target] of [theirs, ours].entries()) {
    const restore = ["RESTORE", "s", "0", bulkOf(payloads[at]![0]!)!, "REPLACE"];
    expect(await target.exchange([restore])).toEqual(["+OK\r\n"]);
  }
}

withRedis(
  "streams",
  (redis) => {
    async function connect(protocol: string): Promise<readonly [Target, Target]> {
      const targets = [
        new InProcessTarget(),
        await SocketTarget.connect("redis", { path: redis().socketPath }),
      ] as const;
      for (const target of targets) await target.exchange([["HELLO", protocol], ["FLUSHALL"]]);
      return targets;
    }

    test.each(["2", "3"])(`answer as Redis 8.8 does over RESP%s (SEED=${seed})`, async (protocol) => {
      const [ours, theirs] = await connect(protocol);
      const random = new SeededRandom(2 * seed + Number(protocol));
      for (let left = rounds; left > 0; left--) {
        const round = new StreamRound(random);
        await ours.exchange([streamSettingsCall(round.nodeEntriesMax)]);
        await theirs.exchange([["CONFIG", "SET", "stream-node-max-entries", round.nodeEntriesMax]]);
        const calls = Array.from({ length: callsPerRound }, () => round.next());
        await compare(ours, theirs, [...round.beginning(), ...calls, describeAll]);
      }
      await theirs.close();
    });

    test("released entries and idempotency records mean the same in the other server's payload", async () => {
      const [ours, theirs] = await connect("2");
      await theirs.exchange([["CONFIG", "SET", "stream-node-max-entries", "100"]]);
      // The hash of IDMPAUTO has an algorithm for each range of lengths.
      const adding = [0, 5, 60, 200, 3000].map((length) => `XADD s IDMPAUTO p * f ${"v".repeat(length)} g 1`);
      const retries = [...adding, "XADD s IDMP q m * f v"].map((line) => line.split(" "));
      const released = "XNACK s g FAIL IDS 3 9000000000000-2 9000000000000-3 9000000000000-1 FORCE";
      await compare(ours, theirs, [...new StreamRound(new SeededRandom(seed)).beginning(), ...retries]);
      await swapPayloads(ours, theirs);
      await compare(ours, theirs, [...retries, describeAll, released.split(" ")]);
      await swapPayloads(ours, theirs);
      await compare(ours, theirs, [describeAll, "XREADGROUP GROUP g c CLAIM 0 STREAMS s >".split(" ")]);
      await theirs.close();
    });
  },
  { release: "redis-8.8" },
);
