// Values for the arguments of stream commands, and what else random calls of them need to meet on entries and groups.

import type { ArgumentSpec } from "../../../src/engine/syntax-line.ts";
import type { SeededRandom } from "../../../src/base/random.ts";
import type { Args } from "../targets/target.ts";
import { chance, pick } from "./values.ts";

const groups = ["g", "g", "g", "g", "h", "nogroup"];
const consumers = ["c", "c", "d", "e\r\n"];
const oddIds = [
  "0",
  "0-0",
  "-",
  "+",
  "$",
  ">",
  "*",
  "5-",
  "+5-+1",
  "5-01",
  "5--1",
  "5--01",
  "05",
  "(5",
  "5 ",
  " 5",
  "18446744073709551615",
  "18446744073709551616",
  "9007199254740993-9007199254740993",
  "18446744073709551615-*",
  "18446744073709551615-18446744073709551615",
  "9007199254740992-*",
];
const counts = ["1", "1", "2", "3", "10", "100", "0", "-1", "9223372036854775807", "x"];
const timesMs = ["0", "0", "0", "-1", "1000000000000", "9223372036854775807", "-9223372036854775808"];

/** A value for the argument of that name; null when it is not special to streams. */
export function streamValueFor({ name, multiple }: ArgumentSpec, random: SeededRandom): string | null {
  switch (name) {
    case "id":
      if (multiple === true) return idFor(random);
      // Of XADD, which finds a place for the first, and of XGROUP, which does not know it.
      return chance(random, 60) ? "9-*" : lowId(random);
    case "seen-id":
      return chance(random, 70) ? pick(random, ["0", ">", ">", "9-10"]) : idFor(random);
    case "last-id":
    case "lastid":
    case "max-deleted-id":
      return idFor(random);
    case "start":
    case "end":
      if (chance(random, 60)) return name === "start" ? "-" : "+";
      return (chance(random, 20) ? "(" : "") + idFor(random);
    case "threshold":
      // A count is as good an ID, behind all entries.
      return chance(random, 15) ? String(random.below(350)) : lowId(random);
    case "group":
      return pick(random, groups);
    case "consumer":
      return pick(random, consumers);
    case "count":
      return pick(random, counts);
    case "entries-read":
    case "entriesread":
      return pick(random, ["0", "0", "3", "-1", "-2"]);
    case "min-idle-time":
    case "ms":
      return pick(random, timesMs);
    // Of BLOCK: more would hold up the test.
    case "milliseconds":
      return "1";
    default:
      return null;
  }
}

function lowId(random: SeededRandom): string {
  return chance(random, 95) ? `${9 - random.below(2)}-${random.below(20)}` : pick(random, oddIds);
}

function idFor(random: SeededRandom): string {
  const kind = random.below(100);
  if (kind < 90) return `9-${random.below(pick(random, [5, 10, 30, 200]))}`;
  return kind < 96 ? `${random.below(10)}-${random.below(3)}` : pick(random, oddIds);
}

/** Whether the reply depends on the clock or would not come for long. */
export function isIncomparable(commandName: string, args: Args): boolean {
  switch (commandName) {
    case "xadd":
      return args.slice(2, -2).includes("*");
    case "xread":
    case "xreadgroup":
      // The ID `+` is of Redis 7.4: see ../redis8-streams.test.ts.
      if (args.includes("+")) return true;
      return args.some(
        (arg, at) => arg.toLowerCase() === "block" && /^(0|[1-9][0-9]+|[2-9])$/.test(args[at + 1] ?? ""),
      );
    case "xclaim":
      // The highest count of deliveries stays, as in Redis 8.8; in Redis 7.2 the next delivery makes it negative.
      return passesDuringRun(args[4]) || /retrycount 9223372036854775807/i.test(args.join(" "));
    case "xautoclaim":
      return passesDuringRun(args[4]);
    case "xpending":
      return passesDuringRun(args[4]) && args[3]?.toLowerCase() === "idle";
    default:
      return false;
  }
}

/** Whether an entry may have been idle for so many milliseconds on one side and not on the other. */
function passesDuringRun(idleMs = ""): boolean {
  return /^[1-9][0-9]{0,8}$/.test(idleMs);
}

/** How many more entries come with each: enough for several nodes, which in one of the streams hold only a few. */
const moreEntries = 10;
const longValue = "long".repeat(250);

/** Commands to run before: one of the groups is made, and entries come in numbers, or there would be little to read. */
export function preparationsFor(commandName: string, args: Args): readonly Args[] {
  const [, key = "", group = ""] = args;
  switch (commandName) {
    case "eval_ro":
      // Redis keeps the script, and vlot does not, as a read must change nothing.
      return [["SCRIPT", "LOAD", key]];
    case "xadd":
      return args.length > 2
        ? Array.from({ length: moreEntries }, () => ["XADD", key, "9-*", "a", key === "x3" ? longValue : "1"])
        : [];
    case "xclaim":
    case "xautoclaim":
      return args.length > 3 ? groupPreparations(key, group) : [];
    case "xreadgroup": {
      const groupAt = args.findIndex((arg) => arg.toLowerCase() === "group");
      const streamsAt = args.findIndex((arg) => arg.toLowerCase() === "streams");
      const keys = args.slice(streamsAt + 1, streamsAt + 1 + (args.length - streamsAt) / 2);
      return keys.flatMap((each) => groupPreparations(each, args[groupAt + 1] ?? ""));
    }
    default:
      return [];
  }
}

function groupPreparations(key: string, group: string): Args[] {
  return group === "g" ? [["XGROUP", "CREATE", key, group, "0", "MKSTREAM"]] : [];
}
