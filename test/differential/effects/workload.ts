// Random log entries for the test of effects: the generator's commands, alone, in scripts and in transactions, with short TTLs, pauses of
// expiry, evictions, restored payloads and commands that wait. Equal seeds give equal entries.

import { SeededRandom } from "../../../src/base/random.ts";
import { allCommands } from "../../../src/commands/all-commands.ts";
import type { Command } from "../../../src/engine/command.ts";
import { evictionOf } from "../../../src/commands/server/eviction.ts";
import { requeueArgs } from "../../../src/commands/waiting/requeue.ts";
import { transactionArgs } from "../../../src/engine/transactions/codec.ts";
import type { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { dumpOf } from "../../../src/rdb/dump.ts";
import { HashValue } from "../../../src/values/hash/hash-value.ts";
import { CommandGenerator } from "../generator/generator.ts";
import { StreamRound } from "../generator/redis8-stream-calls.ts";
import { chance, pick } from "../generator/values.ts";
import type { Args } from "../targets/target.ts";
import type { Entry } from "./effect-source.ts";

/** In the year 2100: a real server, like a replica, then expires nothing by itself. */
const startMs = 4_102_444_800_000;
const callsPerStream = 150;

/** The servers that replay the effects have no modules. */
const leftOut: ReadonlySet<string> = new Set([
  "cluster",
  "bf",
  "cf",
  "cms",
  "topk",
  "tdigest",
  "timeseries",
  "suggestion",
]);
const writes = allCommands.filter(({ group }) => !leftOut.has(group)).flatMap(writesOf);

function writesOf(command: Command): Command[] {
  if (command.scope !== "container")
    return command.flags.includes("write") || command.group === "pubsub" ? [command] : [];
  return [{ ...command, subcommands: command.subcommands.filter(({ flags }) => flags.includes("write")) }];
}

export class Workload {
  readonly #keyspace: Keyspace;
  readonly #random: SeededRandom;
  readonly #generator: CommandGenerator;
  #streams: StreamRound;
  #streamCalls = 0;
  #queued: Args[] = [];
  #nowMs = startMs;
  #dbIndex = 0;

  constructor(keyspace: Keyspace, seed: number) {
    this.#keyspace = keyspace;
    this.#random = new SeededRandom(seed);
    this.#generator = new CommandGenerator(writes, seed);
    this.#streams = new StreamRound(this.#random);
  }

  next(): Entry {
    const random = this.#random;
    this.#nowMs += random.below(4);
    if (!this.#generator.isAmidst && chance(random, 1)) this.#dbIndex = chance(random, 80) ? 0 : 1;
    return { stampMs: this.#nowMs, dbIndex: this.#dbIndex, args: this.#wrappedCall() };
  }

  #wrappedCall(): Args {
    const random = this.#random;
    if (chance(random, 1)) return this.#internalCall();
    if (chance(random, 8)) return ["EVAL", "return redis.pcall(unpack(ARGV))", "0", ...this.#call()];
    if (!chance(random, 5)) return this.#call();
    const calls = Array.from({ length: 1 + random.below(5) }, () => this.#call());
    return transactionArgs(
      [],
      calls.map((args) => ({ dbIndex: this.#dbIndex, args })),
    );
  }

  #call(): Args {
    const random = this.#random;
    const queued = this.#queued.shift();
    if (queued !== undefined) return queued;
    if (this.#generator.isAmidst || chance(random, 72)) return this.#generator.next().args;
    return chance(random, 65) ? this.#streamCall() : this.#callOnExistingKey();
  }

  #streamCall(): Args {
    const isMissing = this.#keyspace.db(this.#dbIndex).peek("s") === undefined;
    if (!isMissing && ++this.#streamCalls < callsPerStream) return this.#streams.next();
    this.#streamCalls = 0;
    this.#streams = new StreamRound(this.#random);
    this.#queued = this.#streams.beginning();
    return this.#call();
  }

  #callOnExistingKey(): Args {
    const random = this.#random;
    const entry = this.#keyspace.db(this.#dbIndex).listing.randomEntry(random);
    if (entry === undefined) return ["SET", "k", "v"];
    const { key, value } = entry;
    const soonMs = String(1 + random.below(60));
    if (value instanceof HashValue && chance(random, 70))
      return ["HPEXPIRE", key, pick(random, [soonMs, "5000"]), "FIELDS", "1", value.fieldAt(value.first())];
    return pick(random, [
      ["PEXPIRE", key, soonMs],
      ["PEXPIRE", key, soonMs],
      ["RESTORE", key, pick(random, ["0", soonMs]), dumpOf(value)!, "REPLACE"],
      ["BLPOP", key, `${key}2`, "0.1"],
      ["XREADGROUP", "GROUP", "g", "waiting", "BLOCK", "100", "STREAMS", "s", ">"],
    ]);
  }

  #internalCall(): Args {
    const random = this.#random;
    const key = this.#keyspace.db(this.#dbIndex).listing.randomEntry(random)?.key ?? "k";
    return pick(random, [
      evictionOf(this.#keyspace.revision, [key]),
      requeueArgs(["BLMPOP", "0", "1", key, "LEFT"], [key, "a", "b"]),
      requeueArgs(["BZPOPMIN", key, "0"], [key, "a", "1.5"]),
      // As CLIENT PAUSE: expired keys stay stored.
      ["RAFT.SETTINGS", "SET", "paused-until 1", String(this.#nowMs + 400)],
    ]);
  }
}
