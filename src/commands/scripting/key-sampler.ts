// While one shard has all slots, looks at some runs of each script for keys that a second shard would separate, so that an operator can be
// warned before adding one (keyspace/prefix-use.ts). It changes no result.

import type { DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { keysOf } from "../../engine/keys-of.ts";
import { prefixToPin } from "../../engine/slots/missing-keys.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Program } from "../../script/script-engine.ts";
import { isPinned, slotOfKey } from "../../sharding/state/pins.ts";
import { declaredKeysOf } from "./script-keys.ts";

/** The first runs of a script are all sampled, and then one in so many. */
const runsPerSample = 32;
/** Bounds the time of a sample, which no step limit counts. */
const callsPerSampleMax = 64;
const declaredKeysMax = 64;

const runCounts = new WeakMap<Program, { count: number }>();

/** For one run. */
export class KeySampler {
  readonly #keyspace: Keyspace;
  readonly #declared: readonly string[];
  readonly #slots: ReadonlySet<number>;
  #callsLeft = callsPerSampleMax;

  /** Null for a run that is not sampled. `args` are those of EVAL or FCALL. */
  static of(
    { dbIndex, keyspace }: DataContext,
    program: Program,
    args: readonly string[],
  ): KeySampler | null {
    const runs = runCounts.get(program) ?? { count: 0 };
    if (runs.count++ === 0) runCounts.set(program, runs);
    if (runs.count > runsPerSample && runs.count % runsPerSample !== 0) return null;
    if (keyspace.shard?.servesAllSlots === false || isPinned(keyspace.pins, dbIndex)) return null;
    const keys = declaredKeysOf(args);
    return keys.length > declaredKeysMax ? null : new KeySampler(keyspace, keys);
  }

  private constructor(keyspace: Keyspace, declared: readonly string[]) {
    this.#keyspace = keyspace;
    this.#declared = declared;
    this.#slots = new Set(declared.map((key) => slotOfKey(keyspace.pins, 0, key)));
    if (this.#slots.size > 1) this.#record(declared, "travelled");
  }

  /** False once it has seen enough. */
  called(command: DataCommand, args: readonly string[]): boolean {
    const { pins } = this.#keyspace;
    const key = Array.from(keysOf(command, args), (at) => args[at] ?? "").find(
      (each) => !this.#slots.has(slotOfKey(pins, 0, each)),
    );
    if (key !== undefined) this.#record([key, ...this.#declared], "undeclared");
    return key === undefined && --this.#callsLeft > 0;
  }

  #record(keys: readonly string[], kind: "undeclared" | "travelled"): void {
    const { clockMs, counters } = this.#keyspace;
    counters.prefixes.record(prefixToPin(this.#keyspace, keys), kind, clockMs);
  }
}
