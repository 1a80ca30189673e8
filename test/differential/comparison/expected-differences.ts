// Where vlot's reply may differ from that of the real server, each with its reason. Everything else must be equal to the
// byte. A rule sees only replies that differ; it says what must hold all the same.

import { bytesOf } from "../../../src/base/byte-strings.ts";
import { restoredValue } from "../../../src/rdb/dump.ts";
import { librarySources } from "../../../src/rdb/function-payload.ts";
import { HashValue } from "../../../src/values/hash/hash-value.ts";
import { StreamValue } from "../../../src/values/stream/stream-value.ts";
import type { Value } from "../../../src/values/value.ts";
import { contentOf, type ValueContent } from "../../support/value-content.ts";
import { errors } from "../../../src/resp/errors.ts";
import type { Args } from "../targets/target.ts";
import { bulkOf, elementsOf, integerOf, isError } from "./reply-text.ts";
import { haveCloseScores, sameBesideDigits, samePairsBesideDigits } from "./score-replies.ts";
import { streamDifferences } from "./stream-differences.ts";
import { placeKeys } from "../generator/values.ts";

export interface ExpectedDifference {
  /** Full names as in the table. */
  readonly commands: readonly string[];
  readonly reason: string;
  /** Programs may notice it: the reason stands in docs/reference/differences.md. */
  readonly isLasting?: true;
  /** Whether the difference is the expected one. Times may differ by `toleranceMs`. */
  accepts(ours: string, theirs: string, args: Args, toleranceMs: bigint): boolean;
}

/** The two sides run a command at different moments. */
const toleranceMinMs = 3000;
/** What OBJECT REFCOUNT says of an object that everybody shares. */
const sharedReferences = 2147483647n;

const searches = ["geosearch", "georadius", "georadiusbymember", "georadius_ro", "georadiusbymember_ro"];
/** As GEODIST and WITHDIST tell them. */
const distances = /(?<=\r\n)[0-9]+\.[0-9]{4}(?=\r\n)/g;
/** One in the last decimal, and what floats add to it. */
const distanceTolerance = 0.00011;

const scoreCommands = [
  ...[
    "zadd",
    "zincrby",
    "zscore",
    "zmscore",
    "zpopmin",
    "zpopmax",
    "zmpop",
    "bzpopmin",
    "bzpopmax",
    "bzmpop",
    "zunion",
    "zinter",
    "zdiff",
  ],
  ...["zrange", "zrevrange", "zrangebyscore", "zrevrangebyscore", "zrank", "zrevrank"],
];

const expectedDifferences: readonly ExpectedDifference[] = [
  {
    commands: ["function|dump"],
    reason: "Library source code is not compressed.",
    isLasting: true,
    accepts: (ours, theirs) => {
      const [left, right] = [ours, theirs].map((reply) => librarySources(bytesOf(bulkOf(reply) ?? "")));
      return left !== null && Bun.deepEquals(left, right);
    },
  },
  ...streamDifferences,
  {
    commands: ["ttl", "expiretime"],
    reason: "The two servers run the commands at different milliseconds.",
    accepts: (ours, theirs, _, toleranceMs) => areClose(ours, theirs, toleranceMs / 1000n),
  },
  {
    commands: ["pttl", "pexpiretime"],
    reason:
      "Same as TTL. Also, expiry times after the year 287396 (2^53 ms) are rounded to the nearest double, which is at most 1024 ms off.",
    accepts: (ours, theirs, _, toleranceMs) => areClose(ours, theirs, toleranceMs),
  },
  {
    commands: ["httl", "hexpiretime"],
    reason: "Same as TTL.",
    accepts: (ours, theirs, _, toleranceMs) => areAllClose(ours, theirs, toleranceMs / 1000n),
  },
  {
    commands: ["hpttl", "hpexpiretime"],
    reason: "Same as TTL.",
    accepts: (ours, theirs, _, toleranceMs) => areAllClose(ours, theirs, toleranceMs),
  },
  {
    commands: ["acl|setuser"],
    reason: "A user name must not be empty.",
    isLasting: true,
    accepts: (ours, _, args) => args[2] === "" && ours === `-${errors.userNameLength}\r\n`,
  },
  {
    commands: ["acl|deluser"],
    reason:
      "Same as ACL SETUSER. Also, users survive the FLUSHALL that starts a test run, so Redis still has the previous run's users.",
    accepts: (ours, theirs) => (integerOf(ours) ?? 1n) < (integerOf(theirs) ?? 0n),
  },
  {
    commands: ["keys"],
    reason: "Keys are returned in creation order; Redis uses hash table order.",
    isLasting: true,
    accepts: sameElements,
  },
  {
    commands: ["hkeys", "hvals"],
    reason: "The fields of a large hash are returned in creation order; Redis uses hash table order.",
    isLasting: true,
    accepts: sameElements,
  },
  {
    commands: ["hgetall"],
    reason: "The fields of a large hash are returned in creation order; Redis uses hash table order.",
    isLasting: true,
    accepts: samePairs,
  },
  {
    commands: ["hrandfield"],
    reason:
      "Results are random. Where a count may be negative, one beyond a million is refused; Redis attempts it and can run out of memory.",
    isLasting: true,
    accepts: sameCount,
  },
  {
    commands: ["smembers", "sunion", "sinter", "sdiff"],
    reason: "The members of a large set are returned in insertion order; Redis uses hash table order.",
    isLasting: true,
    accepts: sameElements,
  },
  {
    commands: scoreCommands,
    reason:
      "A score is printed as the shortest text that parses back to the same number; Redis prints different last digits for about one score in 500.",
    accepts: sameBesideDigits,
  },
  {
    commands: ["spop", "srandmember", "zrandmember"],
    reason:
      "Results are random. Where a count may be negative, one beyond a million is refused; Redis attempts it and can run out of memory.",
    isLasting: true,
    accepts: sameCount,
  },
  {
    commands: ["sort", "sort_ro"],
    reason:
      "Elements that compare equal keep the set's order, which in Redis is hash table order. Without STORE, Redis compares strings only up to the first NUL byte.",
    isLasting: true,
    accepts: (ours, theirs, args) =>
      (hasSortTies(args) || (ours + theirs).includes("\0")) &&
      (hasWord(args, "limit") ? sameCount(ours, theirs) : sameElements(ours, theirs)),
  },
  {
    commands: ["scan", "hscan", "sscan", "zscan"],
    reason:
      "Cursor values differ between the servers. Only scans that finish in one call are compared here; other tests cover full iterations.",
    accepts: acceptsScan,
  },
  {
    commands: ["geodist", ...searches],
    reason:
      "A distance about halfway between two four-decimal values may round either way, because the last bit of a sine differs between C libraries.",
    accepts: (ours, theirs) =>
      haveCloseDistances(ours, theirs) && ours.replace(distances, "") === theirs.replace(distances, ""),
  },
  {
    commands: searches,
    reason:
      "Among members at the same distance, COUNT returns the first ones found; in Redis the choice varies with the count.",
    isLasting: true,
    accepts: (ours, theirs, args) =>
      args.some((arg) => arg.toLowerCase() === "count") &&
      sameCount(ours, theirs) &&
      haveCloseDistances(ours, theirs),
  },
  {
    commands: ["dbsize"],
    reason:
      "Expired keys are counted until the next log entry is applied; Redis counts them until it finds and deletes them.",
    isLasting: true,
    accepts: (ours, theirs) => (integerOf(ours) ?? 1n) < (integerOf(theirs) ?? 0n),
  },
  {
    commands: ["memory|usage"],
    reason:
      "Returns the key's share of the size that `maxmemory` limits, which vlot calculates differently from Redis; `SAMPLES` has no effect.",
    isLasting: true,
    accepts: (ours, theirs) => !isError(ours) && integerOf(theirs) !== null,
  },
  {
    commands: ["dump"],
    reason:
      "Each value is written in the oldest encoding that can represent it, so any Redis version that has the type can read it.",
    isLasting: true,
    accepts: haveSameContent,
  },
  {
    commands: ["dump", ...scoreCommands],
    reason:
      "The last bit of a distance stored by GEOSEARCHSTORE may differ, for the same reason as with GEODIST.",
    accepts: (ours, theirs, args) => {
      const content = contentOfDump(ours);
      // Copies may have any name. Whether a score is right to the last bit is seen in the other replies.
      if (content === null && !args.some((arg) => placeKeys.includes(arg))) return false;
      return haveCloseScores(textOf(content ?? ours), textOf(contentOfDump(theirs) ?? theirs));
    },
  },
  {
    commands: ["randomkey"],
    reason: "Results are random.",
    accepts: (ours, theirs) => bulkOf(ours) !== null && bulkOf(theirs) !== null,
  },
  {
    commands: ["object|refcount"],
    reason: "COPY of a small integer uses the shared integer object, as the original does.",
    isLasting: true,
    accepts: (ours, theirs) => integerOf(ours) === sharedReferences && integerOf(theirs) === 1n,
  },
  {
    commands: ["object|encoding"],
    reason: "An integer beyond 2^53 made by INCRBYFLOAT has the same encoding as one written by SET.",
    accepts: (ours, theirs) => bulkOf(ours) === "int" && bulkOf(theirs) === "embstr",
  },
  {
    commands: ["object|encoding"],
    reason:
      "A small list may be a `listpack` where Redis keeps a `quicklist`: after it has shrunk, or after `LINSERT` or `LSET` of a long element has failed.",
    isLasting: true,
    accepts: (ours, theirs) => bulkOf(ours) === "listpack" && bulkOf(theirs) === "quicklist",
  },
  {
    commands: ["object|idletime"],
    reason: "Each key has its own access time; in Redis, keys that hold the same small integer share one.",
    isLasting: true,
    accepts: (ours, theirs) => integerOf(ours) !== null && integerOf(theirs) !== null,
  },
];

/** The rule that accepts the difference; null if nothing explains it. `lagMs` is how far one side may have been behind the other, if measured. */
export function explanationOf(
  commandName: string,
  replies: { readonly ours: string; readonly theirs: string },
  args: Args,
  lagMs: number = 0,
): ExpectedDifference | null {
  const { ours, theirs } = replies;
  const toleranceMs = BigInt(Math.max(toleranceMinMs, Math.ceil(lagMs / 1000) * 1000));
  for (const rule of expectedDifferences) {
    if (!rule.commands.includes(commandName)) continue;
    if (rule.accepts(ours, theirs, args, toleranceMs)) return rule;
  }
  return null;
}

/** What programs may notice, in Markdown. */
export function differencesTable(): string {
  const rows = expectedDifferences
    .filter(({ isLasting }) => isLasting === true)
    .map(({ commands, reason }) => {
      const names = commands.map((name) => `\`${name.replace("|", " ").toUpperCase()}\``);
      return `| ${names.join(", ")} | ${reason} |`;
    });
  return ["| commands | what differs |", "| --- | --- |", ...rows, ""].join("\n");
}

function areClose(ours: string, theirs: string, tolerance: bigint): boolean {
  const left = integerOf(ours);
  const right = integerOf(theirs);
  if (left === null || right === null || left < 0n || right < 0n) return false;
  return left - right <= tolerance && right - left <= tolerance;
}

function areAllClose(ours: string, theirs: string, tolerance: bigint): boolean {
  const right = elementsOf(theirs) ?? [];
  const isClose = (part: string, at: number): boolean =>
    part === right[at] || areClose(part, right[at] ?? "", tolerance);
  return headOf(ours) === headOf(theirs) && elementsOf(ours)?.every(isClose) === true;
}

function sameElements(ours: string, theirs: string): boolean {
  const left = elementsOf(ours);
  const right = elementsOf(theirs);
  if (left === null || right === null || headOf(ours) !== headOf(theirs)) return false;
  return [...left].sort().join("") === [...right].sort().join("");
}

/** The same fields with the same values, in any order. */
function samePairs(ours: string, theirs: string): boolean {
  const left = pairsOf(ours);
  const right = pairsOf(theirs);
  return left !== null && right !== null && left.sort().join("") === right.sort().join("");
}

function pairsOf(reply: string): string[] | null {
  const elements = elementsOf(reply);
  return (
    elements && elements.flatMap((element, at) => (at % 2 === 0 ? [element + (elements[at + 1] ?? "")] : []))
  );
}

function haveSameContent(ours: string, theirs: string, _: Args, toleranceMs: bigint): boolean {
  const content = contentOfDump(ours);
  const [left, right] = [fieldDeadlinesIn(ours), fieldDeadlinesIn(theirs)];
  const areInTime = [...left].every(([field, ms]) => Math.abs(ms - (right.get(field) ?? 0)) <= toleranceMs);
  return content !== null && areInTime && Bun.deepEquals(content, contentOfDump(theirs));
}

function fieldDeadlinesIn(reply: string): Map<string, number> {
  const value = restoredValue(bytesOf(bulkOf(reply) ?? ""));
  return value instanceof HashValue ? fieldDeadlinesOf(value) : new Map();
}

function fieldDeadlinesOf(hash: HashValue): Map<string, number> {
  const deadlines = new Map<string, number>();
  for (let at = hash.first(); at >= 0; at = hash.next(at)) {
    const deadlineMs = hash.deadlines?.of(hash.fieldAt(at)) ?? 0;
    if (deadlineMs > 0) deadlines.set(hash.fieldAt(at), deadlineMs);
  }
  return deadlines;
}

/** What the value holds that DUMP has answered; null for any other reply. */
function contentOfDump(reply: string): ValueContent | null {
  const value = restoredValue(bytesOf(bulkOf(reply) ?? ""));
  return value == null ? null : timelessContentOf(value);
}

/** With infinite scores, too, which JSON has no word for. */
function textOf(content: ValueContent): string {
  return JSON.stringify(content, (_, part) => (typeof part === "number" ? String(part) : part));
}

/** The two sides run commands on streams and fields at different milliseconds. */
function timelessContentOf(value: Value): ValueContent {
  if (value instanceof HashValue)
    for (const field of fieldDeadlinesOf(value).keys()) value.setDeadline(field, 1);
  for (const group of value instanceof StreamValue ? value.groups.from() : []) {
    for (const consumer of group.consumers.from()) consumer.seenMs = 0;
    for (const entry of group.pending.from()) entry.deliveredMs = 0;
  }
  return contentOf(value);
}

/** Whether SORT sorts by texts of other keys, or not at all. */
function hasSortTies(args: Args): boolean {
  const isBy = (at: number): boolean => args[at]?.toLowerCase() === "by";
  return args.some((arg, at) => isBy(at - 1) && (hasWord(args, "alpha") || !arg.includes("*")));
}

function hasWord(args: Args, word: string): boolean {
  return args.some((arg) => arg.toLowerCase() === word);
}

function haveCloseDistances(ours: string, theirs: string): boolean {
  const left = ours.match(distances) ?? [];
  const right = theirs.match(distances) ?? [];
  return (
    left.length === right.length &&
    left.every((text, at) => Math.abs(Number(text) - Number(right[at])) < distanceTolerance)
  );
}

function sameCount(ours: string, theirs: string): boolean {
  if (bulkOf(ours) !== null) return bulkOf(theirs) !== null;
  return elementsOf(ours) !== null && headOf(ours) === headOf(theirs);
}

/** The kind and the length of an aggregate. */
function headOf(reply: string): string {
  return reply.slice(0, reply.indexOf("\r\n"));
}

function acceptsScan(ours: string, theirs: string, args: Args): boolean {
  if (isError(ours) || isError(theirs)) return false;
  const [ourCursor = "", ourKeys = ""] = elementsOf(ours) ?? [];
  const [theirCursor = "", theirKeys = ""] = elementsOf(theirs) ?? [];
  if (bulkOf(ourCursor) === null || bulkOf(theirCursor) === null) return false;
  if (!isWholeWalk(ours, theirs, args)) return elementsOf(ourKeys) !== null && elementsOf(theirKeys) !== null;
  const name = hasWord(args, "novalues") || hasWord(args, "noscores") ? "" : args[0]?.toLowerCase();
  if (name === "zscan") return samePairsBesideDigits(ourKeys, theirKeys);
  return name === "hscan" ? samePairs(ourKeys, theirKeys) : sameElements(ourKeys, theirKeys);
}

/** Whether both replies are walks that began and ended with this call. */
function isWholeWalk(ours: string, theirs: string, args: Args): boolean {
  const cursor = args[args[0]?.toLowerCase() === "scan" ? 1 : 2];
  return cursor === "0" && [ours, theirs].every((reply) => bulkOf(elementsOf(reply)?.[0] ?? "") === "0");
}
