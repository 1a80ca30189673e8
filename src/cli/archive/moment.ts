// Times as operators type them.

import { usageError } from "../../config/config-error.ts";
import { timeText } from "./restore-plan.ts";

export interface Moment {
  /** Milliseconds since 1970. */
  readonly atMs: number;
  /** How the text was understood, if it is not an absolute time with a zone; else null. */
  readonly echo: string | null;
  /** It depends on when the command runs. */
  readonly isRelative: boolean;
}

const units: readonly (readonly [names: RegExp, lengthMs: number])[] = [
  [/^(?:s|secs?|seconds?)$/, 1000],
  [/^(?:m|mins?|minutes?)$/, 60_000],
  [/^(?:h|hours?)$/, 3_600_000],
  [/^(?:d|days?)$/, 86_400_000],
  [/^(?:w|weeks?)$/, 604_800_000],
];

const absolute =
  /^(\d{4})-(\d\d)-(\d\d)(?:[T ](\d\d):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?)? ?(Z|UTC|[+-]\d\d(?::?\d\d)?)?$/i;

/** ISO 8601, where a missing zone means this machine's, or "10 minutes ago". Throws ConfigError, which names `flag`. */
export function parseMoment(flag: string, text: string, nowMs: number): Moment {
  const moment = relativeMoment(text.trim(), nowMs) ?? absoluteMoment(text.trim());
  if (moment !== null && moment.atMs >= 0) return moment;
  throw usageError(
    `--${flag} takes a time such as 2026-03-01T14:02:59Z, 2026-03-01T15:02:59+01:00 or "10 minutes ago"`,
    "BAD_VALUE",
  );
}

function relativeMoment(text: string, nowMs: number): Moment | null {
  const [, count, word = ""] = /^(\d{1,9}(?:\.\d{1,3})?) *([a-z]+) +ago$/.exec(text.toLowerCase()) ?? [];
  const unitMs = units.find(([names]) => names.test(word))?.[1];
  if (unitMs === undefined) return null;
  const atMs = Math.floor(nowMs - Number(count) * unitMs);
  return atMs < 0 ? null : { atMs, echo: `"${text}" is ${timeText(atMs)}`, isRelative: true };
}

function absoluteMoment(text: string): Moment | null {
  const match = absolute.exec(text);
  if (match === null) return null;
  const [, year, month, day, hour = "00", minute = "00", second = "00", fraction = "", zone] = match;
  const local = `${year}-${month}-${day}T${hour}:${minute}:${second}.${fraction.padEnd(3, "0").slice(0, 3)}`;
  const asUtcMs = Date.parse(`${local}Z`);
  // The runtime takes February 30 for a day in March.
  if (Number.isNaN(asUtcMs) || timeText(asUtcMs) !== `${local}Z`) return null;
  if (zone === undefined) {
    const atMs = Date.parse(local);
    const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();
    return {
      atMs,
      echo: `${text} has no time zone; assuming ${timeZone}, it is ${timeText(atMs)}`,
      isRelative: false,
    };
  }
  const [, sign, hours = "0", minutes = "0"] = /^([+-])(\d\d):?(\d\d)?$/.exec(zone) ?? [];
  if (Number(hours) > 23 || Number(minutes) > 59) return null;
  return {
    atMs: asUtcMs - (sign === "-" ? -1 : 1) * (60 * Number(hours) + Number(minutes)) * 60_000,
    echo: null,
    isRelative: false,
  };
}
