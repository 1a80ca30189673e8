// What the generator must know of the commands on strings and hashes that came after Redis 7.2, beyond their facts.

import type { SeededRandom } from "../../../src/base/random.ts";
import { digestOf } from "../../../src/commands/strings/comparison.ts";
import type { Args } from "../targets/target.ts";
import { chance, pick } from "./values.ts";

/** Few, so that comparisons hold and sums reach their bounds. */
const likelyValues = ["0", "1", "7", "-3", "100", "2.5", "abc"];

/** A value for the argument of that name; null for any other. */
export function laterValueFor(name: string, random: SeededRandom): string | null {
  if (name.endsWith("-digest")) {
    const digest = digestOf(pick(random, likelyValues));
    return chance(random, 80) ? digest : digest.toUpperCase();
  }
  const isLikely = /^if..-value$|bound$/.test(name) && chance(random, 85);
  return isLikely ? pick(random, likelyValues) : null;
}

/** A command to run before, which gives the key of a comparison a value that it may well be compared with. */
export function laterPreparations(args: Args, random: SeededRandom): readonly Args[] {
  const compares = args.some((arg) => /^(del)?ifd?(eq|ne)$/i.test(arg));
  if (!compares || args[1] === undefined || chance(random, 40)) return [];
  const value = /^delifeq$/i.test(args[0] ?? "") ? args[2] : undefined;
  return [["SET", args[1], value ?? pick(random, likelyValues)]];
}

/** Whether the call is an error in Redis 7.2 and has a meaning since, or is one that a later server answers twice. */
export function hasNoReference(commandName: string, args: Args): boolean {
  // Valkey's short form is in test/commands/scripts.
  if (commandName === "bitcount") return args.length === 3;
  const digestAt = args.findLastIndex((arg) => /^ifd(eq|ne)$/i.test(arg)) + 1;
  return (
    commandName === "set" &&
    digestAt > 0 &&
    args[digestAt]?.length !== 16 &&
    args.some((arg) => /^get$/i.test(arg))
  );
}
