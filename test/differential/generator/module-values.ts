// Arguments for the commands on Bloom filters and suggestion dictionaries, which no redis-server here has.

import type { SeededRandom } from "../../../src/base/random.ts";
import type { CommandGroup } from "../../../src/engine/command.ts";

const rates = ["0.01", "0.1", "0.5", "1e-9", "1e-322"];
const texts = ["a", "ab", "Ab", "abc", "b", "\xc3\xa9", "\xc3\x89a", "\xc3\xa8", "\xff", "a\0b", "m1", "m12"];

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
  suggestion: { key: ["sug1", "sug2"], string: texts, prefix: texts, max: ["1", "3", "100"] },
};

/** A likely value for the argument of that name; null for any other, and now and then. */
export function moduleValueFor(group: CommandGroup, name: string, random: SeededRandom): string | null {
  const values = choices[group]?.[name];
  return values === undefined || random.below(25) === 0 ? null : values[random.below(values.length)]!;
}
