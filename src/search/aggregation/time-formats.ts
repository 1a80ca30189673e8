// `timefmt` and `parsetime`: the common specifiers of C's strftime and strptime, in UTC and in English.

import type { Budget } from "../../base/budget.ts";
import { notSupported, SearchError } from "../limits.ts";

/** What `parseTime` has read so far. */
interface Fields {
  year: number;
  /** From 1. */
  month: number;
  day: number;
  hour: number;
  minute: number;
  second: number;
  isAfternoon: boolean;
}

type Reader = readonly [pattern: RegExp, take: (fields: Fields, text: string) => boolean];

const patternBytesMax = 1024;
const dayMs = 86_400_000;
const stepsPerSpecifier = 20;
const months = "January February March April May June July August September October November December".split(
  " ",
);
const days = "Sunday Monday Tuesday Wednesday Thursday Friday Saturday".split(" ");

const abbreviations: Readonly<Record<string, string>> = {
  c: "%a %b %e %H:%M:%S %Y",
  D: "%m/%d/%y",
  F: "%Y-%m-%d",
  h: "%b",
  n: "\n",
  r: "%I:%M:%S %p",
  R: "%H:%M",
  t: "\t",
  T: "%H:%M:%S",
  x: "%m/%d/%y",
  X: "%H:%M:%S",
};

const writers: Readonly<Record<string, (date: Date) => string | number>> = {
  "%": () => "%",
  a: (date) => days[date.getUTCDay()]!.slice(0, 3),
  A: (date) => days[date.getUTCDay()]!,
  b: (date) => months[date.getUTCMonth()]!.slice(0, 3),
  B: (date) => months[date.getUTCMonth()]!,
  C: (date) => padded(date.getUTCFullYear() / 100),
  d: (date) => padded(date.getUTCDate()),
  e: (date) => String(date.getUTCDate()).padStart(2),
  G: (date) => thursdayOf(date).getUTCFullYear(),
  H: (date) => padded(date.getUTCHours()),
  I: (date) => padded(date.getUTCHours() % 12 || 12),
  j: (date) => padded(dayOfYear(date) + 1, 3),
  m: (date) => padded(date.getUTCMonth() + 1),
  M: (date) => padded(date.getUTCMinutes()),
  p: (date) => (date.getUTCHours() < 12 ? "AM" : "PM"),
  s: (date) => date.getTime() / 1000,
  S: (date) => padded(date.getUTCSeconds()),
  u: (date) => date.getUTCDay() || 7,
  U: (date) => padded((dayOfYear(date) + 7 - date.getUTCDay()) / 7),
  V: (date) => padded(dayOfYear(thursdayOf(date)) / 7 + 1),
  w: (date) => date.getUTCDay(),
  W: (date) => padded((dayOfYear(date) + 8 - (date.getUTCDay() || 7)) / 7),
  y: (date) => padded(date.getUTCFullYear() % 100),
  Y: (date) => date.getUTCFullYear(),
  z: () => "+0000",
  Z: () => "GMT",
};

const twoDigits = / *\d\d?/y;
const dayName: Reader = [namePattern(days), () => true];
const monthName: Reader = [
  namePattern(months),
  (fields, text) => (fields.month = 1 + months.findIndex((name) => name.toLowerCase().startsWith(text))) > 0,
];

/** `take` gets the text in lower case, and says whether it is in range. */
const readers: Readonly<Record<string, Reader>> = {
  "%": [/%/y, () => true],
  a: dayName,
  A: dayName,
  b: monthName,
  B: monthName,
  d: numberReader("day", 1, 31),
  e: numberReader("day", 1, 31),
  H: numberReader("hour", 0, 23),
  I: [twoDigits, (fields, text) => (fields.hour = Number(text) % 12) >= 0 && Number(text) <= 12],
  m: numberReader("month", 1, 12),
  M: numberReader("minute", 0, 59),
  p: [/[ap]m/iy, (fields, text) => (fields.isAfternoon = text === "pm") || text === "am"],
  S: numberReader("second", 0, 61),
  y: [twoDigits, (fields, text) => (fields.year = Number(text) + (Number(text) < 69 ? 2000 : 1900)) > 0],
  Y: [/ *\d{1,4}/y, (fields, text) => (fields.year = Number(text)) >= 0],
};

/** Of the whole seconds since 1970; null beyond the range of dates. */
export function dateOf(seconds: number): Date | null {
  const date = new Date(Math.trunc(seconds) * 1000);
  return Number.isNaN(date.getTime()) ? null : date;
}

/** From 0. */
export function dayOfYear(date: Date): number {
  return (date.getTime() - new Date(date).setUTCMonth(0, 1)) / dayMs;
}

/** Throws SearchError for an unknown specifier. */
export function formatTime(date: Date, pattern: string, budget: Budget): string {
  return expanded(pattern, budget).replace(/%([^]?)/g, (specifier, letter: string) => {
    const write = writers[letter];
    if (write === undefined) throw notSupported(`${specifier} in timefmt`);
    return String(write(date));
  });
}

/** Seconds since 1970, or null if `text` does not start as `pattern` says. As in C, what is not given is day 0 of January 1900. */
export function parseTime(text: string, pattern: string, budget: Budget): number | null {
  const fields: Fields = { year: 1900, month: 1, day: 0, hour: 0, minute: 0, second: 0, isAfternoon: false };
  let at = 0;
  for (const [part, letter] of expanded(pattern, budget).matchAll(/%([^]?)|[^]/g)) {
    if (letter !== undefined) {
      const reader = readers[letter];
      if (reader === undefined) throw notSupported(`${part} in parsetime`);
      const [expected, take] = reader;
      expected.lastIndex = at;
      const found = expected.exec(text)?.[0];
      if (found === undefined || !take(fields, found.toLowerCase())) return null;
      at += found.length;
    } else if (isSpace(part)) while (isSpace(text[at] ?? "")) at++;
    else if (text[at++] !== part) return null;
  }
  const { year, month, day, hour, minute, second, isAfternoon } = fields;
  const dayStartMs = new Date(0).setUTCFullYear(year, month - 1, day);
  return dayStartMs / 1000 + (isAfternoon ? (hour % 12) + 12 : hour) * 3600 + minute * 60 + second;
}

function expanded(pattern: string, budget: Budget): string {
  if (pattern.length > patternBytesMax)
    throw new SearchError(`ERR a time format is limited to ${patternBytesMax} bytes`);
  const result = pattern.replace(
    /%([^])/g,
    (specifier, letter: string) => abbreviations[letter] ?? specifier,
  );
  budget.spend(result.length * stepsPerSpecifier);
  return result;
}

function isSpace(character: string): boolean {
  return character === " " || (character >= "\t" && character <= "\r");
}

function padded(value: number, length: number = 2): string {
  return String(Math.floor(value)).padStart(length, "0");
}

/** Of the same ISO week, whose year and number it decides. */
function thursdayOf(date: Date): Date {
  return new Date(date.getTime() + (4 - (date.getUTCDay() || 7)) * dayMs);
}

function namePattern(names: readonly string[]): RegExp {
  return new RegExp([...names, ...names.map((name) => name.slice(0, 3))].join("|"), "iy");
}

function numberReader(name: Exclude<keyof Fields, "isAfternoon">, min: number, max: number): Reader {
  return [twoDigits, (fields, text) => (fields[name] = Number(text)) >= min && Number(text) <= max];
}
