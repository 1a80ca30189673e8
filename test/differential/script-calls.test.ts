// Every reply that a command can give, by way of a script: what Lua makes of it and what comes back must be the same on redis-server.
// SEED=n repeats a run, COUNT=n makes it longer.

import { expect, test } from "bun:test";
import { Comparison } from "./comparison/comparison.ts";
import { CommandGenerator } from "./generator/generator.ts";
import { InProcessTarget } from "./targets/in-process-target.ts";
import { comparableCommands } from "./targets/oracle.ts";
import { SocketTarget } from "./targets/socket-target.ts";
import type { Args, Target } from "./targets/target.ts";
import { withRedis } from "./targets/with-redis.ts";
import { sized } from "../support/long-tests.ts";

const seed = Number(process.env["SEED"] ?? 1);
const count = Number(process.env["COUNT"] ?? sized({ quick: 2000, long: 10_000 }));
const differencesMax = 8;

/** What differs from node to node is only for scripts that write nothing. */
const refused: readonly string[] = ["freq", "idletime", "usage"];
const commands = comparableCommands
  .filter(
    ({ flags, scope, group }) => scope !== "local" && group !== "scripting" && !flags.includes("noscript"),
  )
  .map((command) =>
    command.scope !== "container"
      ? command
      : { ...command, subcommands: command.subcommands.filter(({ name }) => !refused.includes(name)) },
  );

/** Has each command called by a script, but those that steer the connection. */
class ScriptingTarget implements Target {
  readonly name: string;
  readonly #target: Target;
  readonly #script: string;

  constructor(target: Target, protocol: string) {
    this.name = target.name;
    this.#target = target;
    this.#script = `redis.setresp(${protocol}) return redis.pcall(unpack(ARGV))`;
  }

  exchange(calls: readonly Args[]): Promise<readonly string[]> {
    return this.#target.exchange(
      calls.map((args) => (args[0] === "SELECT" ? args : ["EVAL", this.#script, "0", ...args])),
    );
  }

  close(): Promise<void> {
    return this.#target.close();
  }
}

withRedis(
  "commands called by scripts",
  (redis) => {
    for (const protocol of ["2", "3"]) {
      test(`answer as on redis-server with redis.setresp(${protocol}) (SEED=${seed})`, async () => {
        const targets = [
          new InProcessTarget(),
          await SocketTarget.connect("redis", { path: redis().socketPath }),
        ];
        for (const target of targets) await target.exchange([["HELLO", protocol], ["FLUSHALL"]]);
        const [ours, theirs] = targets.map((target) => new ScriptingTarget(target, protocol));
        if (ours === undefined || theirs === undefined) throw new Error("two targets");
        const generator = new CommandGenerator(commands, seed + Number(protocol));
        const comparison = new Comparison({ ours, theirs, generator, count: count / 2, differencesMax });
        const { differences } = await comparison.run();
        await Promise.all([ours.close(), theirs.close()]);
        expect(differences.join("\n\n")).toBe("");
      });
    }
  },
  { release: "redis-7.2" },
);
