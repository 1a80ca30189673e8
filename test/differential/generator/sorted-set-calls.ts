// What the generator must know of sorted sets beyond the facts of their commands: how they become large, and which of them
// ranges by the bytes of members may be asked of.

import type { SeededRandom } from "../../../src/base/random.ts";
import type { Args } from "../targets/target.ts";
import { chance, pick, randomFloat } from "./values.ts";

/**
 * ZRANGEBYLEX and its kin mean something only where all members have one score; in a large set with others, redis-server's
 * answer depends on chance. So these commands get keys of their own, which no other touches.
 */
const equalScoreKeys = ["equal:1", "equal:2"];

/** More than 128 in one call make a large set, even when they are the same. */
const pairsMax = 140;

/** `args` themselves, or in their place another call of the same command. */
export function sortedSetCall(args: Args, random: SeededRandom): Args {
  const name = args[0]?.toLowerCase() ?? "";
  const key = pick(random, equalScoreKeys);
  const isByText = /^z.*lex/.test(name) || args.some((arg) => arg.toLowerCase() === "bylex");
  const keyAt = name === "zrangestore" ? 2 : 1;
  if (isByText) return args.length > keyAt ? args.with(keyAt, key) : args;
  if (name === "zrem" && args.length > 1 && chance(random, 20)) return args.with(1, key);
  if (name !== "zadd" || args.length < 4 || chance(random, 60)) return args;
  return chance(random, 30)
    ? manyMembers(key, random, () => "1.5")
    : manyMembers(args[1] ?? "", random, anyScore);
}

function manyMembers(key: string, random: SeededRandom, score: (random: SeededRandom) => string): Args {
  const pairs = Array.from({ length: 1 + random.below(pairsMax) }, () => [
    score(random),
    `m${random.below(400)}`,
  ]);
  return ["ZADD", key, ...pairs.flat()];
}

/** Often the same. */
function anyScore(random: SeededRandom): string {
  return chance(random, 70) ? String(random.below(30)) : randomFloat(random);
}
