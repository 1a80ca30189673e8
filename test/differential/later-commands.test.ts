// The commands and options on strings, hashes, sorted sets and bitmaps that came after Redis 7.2, against Redis 8.8 and Valkey 9.1:
// random sequences, equal replies to the byte, equal state at the end. SEED=n repeats a run, COUNT=n makes it longer.

import { expect, test } from "bun:test";
import type { Command } from "../../src/engine/command.ts";
import { Comparison } from "./comparison/comparison.ts";
import { CommandGenerator, type Sample } from "./generator/generator.ts";
import { InProcessTarget } from "./targets/in-process-target.ts";
import { comparableCommands, laterCommandsOf } from "./targets/oracle.ts";
import { SocketTarget } from "./targets/socket-target.ts";
import { withRedis } from "./targets/with-redis.ts";
import { sized } from "../support/long-tests.ts";

const seed = Number(process.env["SEED"] ?? 1);
const count = Number(process.env["COUNT"] ?? sized({ quick: 3000, long: 6000 }));

/** Streams and polygons have tests of their own, and BITCOUNT has a script. */
const groups: readonly string[] = ["string", "hash", "sorted-set", "bitmap"];
/** Older commands that make and show what the later ones work on. */
const companions: Readonly<Record<"redis-8.8" | "valkey-9.1", readonly string[]>> = {
  "redis-8.8": ["get", "append", "pttl", "hset", "hgetall", "zadd", "sadd", "setbit"],
  "valkey-9.1": ["mset", "get", "zadd", "rpush"],
};

/** Leaves out the cursors and hexadecimal scores that Redis 7.2 takes and the later servers refuse. */
class LaterGenerator extends CommandGenerator {
  override next(): Sample {
    for (;;) {
      const sample = super.next();
      if (sample.commandName === "zadd" && sample.args.some((arg) => arg.startsWith("0x"))) continue;
      if (!sample.commandName.endsWith("scan") || sample.args[2] === "0") return sample;
    }
  }
}

for (const release of ["redis-8.8", "valkey-9.1"] as const) {
  const commands: readonly Command[] = [
    ...laterCommandsOf(release).filter(({ name, group }) => groups.includes(group) && name !== "bitcount"),
    ...comparableCommands.filter(({ name }) => companions[release].includes(name)),
  ];
  withRedis(
    "later commands",
    (server) => {
      test.each(["2", "3"])(`answer as the real server does over RESP%s (SEED=${seed})`, async (protocol) => {
        const ours = new InProcessTarget();
        const theirs = await SocketTarget.connect(release, { path: server().socketPath });
        for (const target of [ours, theirs]) await target.exchange([["HELLO", protocol], ["FLUSHALL"]]);
        const generator = new LaterGenerator(commands, seed + Number(protocol));
        const share = release === "redis-8.8" ? count : Math.max(600, count / 10);
        const options = {
          ours,
          theirs,
          generator,
          count: share,
          differencesMax: 8,
          ignoresEncodings: true,
        };
        const { differences, coverage } = await new Comparison(options).run();
        await theirs.close();
        expect(differences.join("\n\n")).toBe("");
        expect([...coverage].filter(([, { succeeded, failed }]) => Math.min(succeeded, failed) < 5)).toEqual(
          [],
        );
      });
    },
    { release },
  );
}
