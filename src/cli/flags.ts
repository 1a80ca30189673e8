// Flags of the subcommands, which are few: each names its own and everything else is an error.

import { isIpAddress } from "../base/ip-address.ts";
import { usageError } from "../config/config-error.ts";
import { splitCommandLine } from "../config/flags.ts";
import type { Address } from "../config/option.ts";
import { parseAddress } from "../config/parse-value.ts";
import { parseTime, timeUnitList } from "../config/time-value.ts";
import { parseSafeInteger } from "../base/numbers/parse-integer.ts";

export interface SubcommandFlags {
  readonly words: readonly string[];
  /** Text by name; "" for a flag without a value. */
  readonly flags: ReadonlyMap<string, string>;
}

/** Splits a subcommand's arguments; throws ConfigError for a flag that is not among `known`, and a word too many. */
export function subcommandFlags(
  name: string,
  args: readonly string[],
  known: readonly string[],
  wordsMax: number,
): SubcommandFlags {
  const { words, flags: given } = splitCommandLine(args);
  const flags = [...given];
  const texts = new Map<string, string>();
  const rest: string[] = [...words];
  for (const { name: flag, values } of flags) {
    if (!known.includes(flag)) {
      const allowed = known.map((word) => `--${word}`).join(", ");
      throw usageError(`vlot ${name} has no flag --${flag}; it has ${allowed}`, "UNKNOWN_FLAG");
    }
    const takesValue = !switches.has(flag);
    if (takesValue && values.length === 0) throw usageError(`--${flag} needs a value`, "BAD_VALUE");
    texts.set(flag, takesValue ? (values[0] ?? "") : "");
    const more = values.slice(takesValue ? 1 : 0);
    // A word such as `-h` is never a host or a file.
    const after = more.some((word) => /^-.$/.test(word))
      ? splitCommandLine(more)
      : { words: more, flags: [] };
    rest.push(...after.words);
    flags.push(...after.flags);
  }
  if (rest.length > wordsMax) {
    // It may be an address with a password.
    const shown = rest[wordsMax]?.replace(/^(\w+:\/\/).*@/s, "$1");
    throw usageError(`unexpected argument '${shown}'`);
  }
  return { words: rest, flags: texts };
}

/** The answer to `--help`; resolves to the exit status. */
export function printUsage(usage: string): Promise<number> {
  console.log(usage);
  return Promise.resolve(0);
}

/** Flags without a value, in any subcommand. */
const switches: ReadonlySet<string> = new Set([
  "allow-partial",
  "as-is",
  "ca",
  "deep",
  "dry-run",
  "finalize",
  "follow",
  "force",
  "force-new-cluster",
  "gateway",
  "help",
  "hold",
  "insecure",
  "json",
  "keys-only",
  "leader",
  "no-pin",
  "no-raw",
  "once",
  "pause-source",
  "pin",
  "promote",
  "quiet",
  "raw",
  "rdb",
  "replace",
  "skip-damaged",
  "skip-unsupported",
  "slots",
  "stdin",
  "tls",
  "yes",
]);

/** Whether the flag of that name takes no value. */
export function isSwitch(name: string): boolean {
  return switches.has(name);
}

/** A whole number from `min` on; throws ConfigError with the range otherwise. */
export function numberFlag(flag: string, text: string, min: number, max: number): number {
  const value = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN;
  if (value >= min && value <= max) return value;
  throw usageError(`--${flag} takes a whole number from ${min} to ${max}`, "BAD_VALUE");
}

/** A time such as `90` or `5m`, in seconds; throws ConfigError with the range otherwise. */
export function secondsFlag(flag: string, text: string, min: number, max: number): number {
  const seconds = Number(/^\d{1,16}$/.test(text) ? text : (parseTime(text, "s") ?? Number.NaN));
  if (seconds >= min && seconds <= max) return seconds;
  throw usageError(
    `--${flag} takes a whole number of seconds from ${min} to ${max}, or such a time with the unit ${timeUnitList}`,
    "BAD_VALUE",
  );
}

/** `host:port`, `host`, `:port` or `port`; what is missing is taken from 127.0.0.1:6379. */
export function addressArgument(text: string): Address {
  if (isIpAddress(text)) return { host: text, port: defaultPort };
  const port = /^:?(\d{1,5})$/.exec(text)?.[1] ?? (text === "" ? defaultPort : null);
  const address = parseAddress(port === null ? text : `127.0.0.1:${port}`, defaultPort);
  if (address !== null) return address;
  throw usageError(`'${text}' is not a valid address: use host:port`);
}

const defaultPort = 6379;

/** The log index that a flag gives; null without the flag. Throws ConfigError. */
export function indexFlag(flag: string, flags: ReadonlyMap<string, string>): number | null {
  const text = flags.get(flag);
  if (text === undefined) return null;
  const index = parseSafeInteger(text) ?? 0;
  if (index > 0) return index;
  throw usageError(`--${flag} takes a log index, a whole number from 1`, "BAD_VALUE");
}
