// Times with a unit, such as `5m` or `1.5s`, in options and in the flags of subcommands.

/** What a bare number counts. */
export type TimeUnit = "ms" | "s";

/** In lower case only: elsewhere `M` means months. */
const lengthsMs: Readonly<Record<string, bigint>> = {
  ms: 1n,
  s: 1000n,
  m: 60_000n,
  h: 3_600_000n,
  d: 86_400_000n,
};

/** For messages. */
export const timeUnitNames: Readonly<Record<TimeUnit, string>> = { ms: "milliseconds", s: "seconds" };
export const timeUnitList = "ms, s, m, h or d";

/** How many of `unit` a time such as `5m` has. Null if `text` is no number with a unit, and "fraction" if the count is not whole. */
export function parseTime(text: string, unit: TimeUnit): bigint | "fraction" | null {
  const parts = /^(\d{1,20})(?:\.(\d{1,20}))?(ms|s|m|h|d)$/.exec(text);
  if (parts === null) return null;
  const [, whole = "", fraction = "", given = ""] = parts;
  const dividend = BigInt(whole + fraction) * lengthsMs[given]!;
  const divisor = 10n ** BigInt(fraction.length) * lengthsMs[unit]!;
  return dividend % divisor === 0n ? dividend / divisor : "fraction";
}
