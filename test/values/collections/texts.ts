// Byte strings at which the forms of collections differ: integers of every size and what only looks like one, lengths around
// every limit.

import type { Random } from "../../../src/base/random.ts";

const integers = [
  0n,
  127n,
  128n,
  4095n,
  4096n,
  32767n,
  32768n,
  8388607n,
  8388608n,
  2147483647n,
  2147483648n,
  9007199254740991n,
  9007199254740992n,
  9223372036854775807n,
];
const almostIntegers = [
  "",
  "-",
  "-0",
  "01",
  "+1",
  " 1",
  "1.0",
  "9223372036854775808",
  "-9223372036854775809",
];
const lengths = [1, 2, 16, 17, 63, 64, 65, 127, 128, 300, 4095, 4096, 5000];

/** All different. */
export const awkwardTexts: readonly string[] = [
  ...new Set([
    ...integers.flatMap((value) => [String(value), String(-value), String(-value - 1n)]),
    ...almostIntegers,
    ...lengths.map((length) => "\xff".repeat(length)),
    "\0",
    "a\0b",
  ]),
];

export function awkwardText(random: Random): string {
  return awkwardTexts[random.below(awkwardTexts.length)] ?? "";
}

/** A text from a small choice, so that equal ones meet; about half are integers. */
export function commonText(random: Random, choice: number): string {
  const value = random.below(choice);
  return value % 2 === 0 ? String(value) : `element:${value}`;
}
