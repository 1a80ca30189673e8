// While one shard has all slots, looks at some runs of each script for keys that a second shard would separate, so that an operator can be
// warned before adding one (keyspace/prefix-use.ts). It changes no result.

import { type Arguments, type GivenArguments, stringsOf } from "../../base/argument-views.ts";
import type { DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { keysOf } from "../../engine/keys-of.ts";
import { prefixToPin } from "../../engine/slots/missing-keys.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Program } from "../../script/script-engine.ts";
import { isPinned, slotOfKey } from "../../shard-state/pins.ts";
import { declaredKeysOf } from "./script-keys.ts";

/** The first runs of a script are all sampled, and then one in so many. */
const runsPerSample = 32;
/** Bounds the time of a sample, which no step limit counts. */
const callsPerSampleMax = 64;
const declaredKeysMax = 64;
const keysMax = 256;

const runCounts = new WeakMap<Program, { count: number }>();

/** For one run, until `end`. */
export class KeySampler {
  readonly #keyspace: Keyspace;
  /** The declared keys, and then those that the calls have named. */
  readonly #keys: string[];
  readonly #declaredCount: number;
  #callsLeft = callsPerSampleMax;

  /** Null for a run that is not sampled. `args` are those of EVAL or FCALL. */
  static of({ dbIndex, keyspace }: DataContext, program: Program, args: Arguments): KeySampler | null {
    const runs = runCounts.get(program) ?? { count: 0 };
    if (runs.count++ === 0) runCounts.set(program, runs);
    if (runs.count > runsPerSample && runs.count % runsPerSample !== 0) return null;
    if (keyspace.shard?.servesAllSlots === false || isPinned(keyspace.pins, dbIndex)) return null;
    const keys = declaredKeysOf(args);
    return keys.length > declaredKeysMax ? null : new KeySampler(keyspace, keys);
  }

  private constructor(keyspace: Keyspace, declared: readonly string[]) {
    this.#keyspace = keyspace;
    this.#keys = [...declared];
    this.#declaredCount = declared.length;
  }

  called(command: DataCommand, args: GivenArguments): void {
    if (this.#callsLeft-- <= 0) return;
    const texts = stringsOf(args);
    for (const at of keysOf(command, texts))
      if (this.#keys.length < keysMax) this.#keys.push(texts[at] ?? "");
  }

  /** Records a prefix that covers all keys that it has seen. */
  end(): void {
    const { clockMs, counters, pins } = this.#keyspace;
    const slots = this.#keys.map((key) => slotOfKey(pins, 0, key));
    const declaredSlots = new Set(slots.slice(0, this.#declaredCount));
    const hasUndeclared = slots.some((slot) => !declaredSlots.has(slot));
    if (!hasUndeclared && declaredSlots.size <= 1) return;
    const prefix = prefixToPin(this.#keyspace, this.#keys);
    if (declaredSlots.size > 1) counters.prefixes.record(prefix, "travelled", clockMs);
    if (hasUndeclared) counters.prefixes.record(prefix, "undeclared", clockMs);
  }
}
