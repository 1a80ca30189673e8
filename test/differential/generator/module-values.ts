// Arguments for the commands on probabilistic types and suggestion dictionaries, which no redis-server here has.

import type { SeededRandom } from "../../../src/base/random.ts";
import type { CommandGroup } from "../../../src/engine/command.ts";

const rates = ["0.01", "0.1", "0.5", "1e-9", "1e-322"];
const texts = ["a", "ab", "Ab", "abc", "b", "\xc3\xa9", "\xc3\x89a", "\xc3\xa8", "\xff", "a\0b", "m1", "m12"];

const sizes = ["1", "2", "7"];
const shares = ["0.01", "0.5", "0.9"];
const keysOf = (prefix: string): string[] => [`${prefix}1`, `${prefix}2`];

/** By group and argument. Capacities are small, so that filters scale. */
const choices: Readonly<Partial<Record<CommandGroup, Readonly<Record<string, readonly string[]>>>>> = {
  bf: {
    key: ["bf1", "bf2", "bf3"],
    capacity: ["1", "2", "5", "40"],
    expansion: ["0", "1", "2", "3"],
    error: rates,
    error_rate: rates,
    iterator: ["0", "1", "2", "4", "9", "17"],
    item: Array.from({ length: 300 }, (_, at) => `item${at}`),
  },
  cf: {
    key: keysOf("cf"),
    capacity: ["4", "16", "40"],
    bucketsize: ["1", "2"],
    expansion: ["0", "1", "2"],
    item: texts,
  },
  cms: {
    ...{ key: keysOf("cms"), source: keysOf("cms"), destination: keysOf("cms") },
    ...{ width: ["7"], depth: ["2"], error: shares, probability: shares, increment: sizes, weight: sizes },
  },
  topk: {
    key: keysOf("topk"),
    topk: sizes,
    width: sizes,
    depth: sizes,
    decay: shares,
    increment: sizes,
    item: texts,
  },
  tdigest: {
    key: keysOf("td"),
    source: keysOf("td"),
    destination: keysOf("td"),
    compression: sizes,
    quantile: shares,
  },
  suggestion: { key: ["sug1", "sug2"], string: texts, prefix: texts, max: ["1", "3", "100"] },
};

/** A likely value for the argument of that name; null for any other, and now and then. */
export function moduleValueFor(group: CommandGroup, name: string, random: SeededRandom): string | null {
  const values = choices[group]?.[name];
  return values === undefined || random.below(25) === 0 ? null : values[random.below(values.length)]!;
}
