// Which arguments of a command are keys, from its key specifications: for redirects, expiry checks, permissions and COMMAND
// GETKEYS. Reads only facts; knows no command by name.

import { parseSafeInteger } from "../base/numbers/parse-integer.ts";
import type { CommandFacts } from "./command.ts";
import type { KeySpec } from "./key-specs.ts";

const none: readonly number[] = [];
const firstArgument: readonly number[] = [1];
/** Specifications of the last command that was asked for, and whether they say no more than that: the next is often the same one. */
let lastSpecs: readonly KeySpec[] = [];
let lastIsPlain = false;

/**
 * Positions in `args` of the command's keys, `args[0]` being its name; in order of the specifications. A specification
 * whose keyword is missing adds nothing; one with a fixed place that these arguments do not fit leaves none at all, as in Redis.
 */
export function keysOf(command: CommandFacts, args: readonly string[]): readonly number[] {
  const specs = command.keySpecs;
  if (specs.length === 0) return none;
  if (specs !== lastSpecs) {
    lastSpecs = specs;
    lastIsPlain = hasOneKeyAtMost(command);
  }
  if (lastIsPlain) return args.length > 1 ? firstArgument : none;
  const positions: number[] = [];
  for (const spec of specs) {
    const added = addKeys(spec, args, positions);
    if (!added && spec.beginSearch.kind === "index") return none;
  }
  return positions;
}

/** Whether the command may read keys that its arguments do not name, as SORT does with BY and GET. */
export function hasHiddenKeys({ keySpecs }: CommandFacts): boolean {
  return keySpecs.some(({ findKeys }) => findKeys.kind === "unknown" && findKeys.positions === undefined);
}

/** Whether every call of the command has one key at most. */
export function hasOneKeyAtMost({ keySpecs }: CommandFacts): boolean {
  const [first, ...others] = keySpecs;
  return first === undefined || (others.length === 0 && isFirstArgument(first));
}

/** The plain form of most commands. */
function isFirstArgument(spec: KeySpec): boolean {
  const { beginSearch, findKeys } = spec;
  return (
    beginSearch.kind === "index" &&
    beginSearch.index === 1 &&
    findKeys.kind === "range" &&
    findKeys.lastKey === 0 &&
    !isNotKey(spec)
  );
}

/** Redis specifies some channels like keys, and marks them so. */
function isNotKey(spec: KeySpec): boolean {
  return spec.flags.length > 0 && spec.flags.includes("not_key");
}

/** False when the arguments do not fit. */
function addKeys(spec: KeySpec, args: readonly string[], positions: number[]): boolean {
  if (isNotKey(spec)) return true;
  if (spec.beginSearch.kind === "index" && spec.beginSearch.isUsed?.(args) === false) return true;
  if (spec.findKeys.kind === "unknown") {
    positions.push(...(spec.findKeys.positions?.(args) ?? []));
    return true;
  }
  const begin = searchBegin(spec.beginSearch, args);
  if (begin === null) return false;
  const range = keyRange(spec.findKeys, begin, args);
  if (range === null || range.last >= args.length || range.last < range.first) return false;
  for (let at = range.first; at <= range.last; at += range.step) positions.push(at);
  return true;
}

function searchBegin(beginSearch: KeySpec["beginSearch"], args: readonly string[]): number | null {
  if (beginSearch.kind === "index") return beginSearch.index;
  if (beginSearch.kind === "unknown") return null;
  const { find, startFrom } = beginSearch;
  if (find !== undefined) {
    const place = find(args);
    return place < 0 ? null : place + 1;
  }
  const keyword = beginSearch.keyword.toLowerCase();
  // A negative start counts from the end and searches towards the beginning.
  const step = startFrom < 0 ? -1 : 1;
  for (let at = startFrom < 0 ? args.length + startFrom : startFrom; at > 0 && at < args.length; at += step) {
    if (args[at]?.toLowerCase() === keyword) return at + 1;
  }
  return null;
}

interface PositionRange {
  readonly first: number;
  readonly last: number;
  readonly step: number;
}

function keyRange(
  findKeys: KeySpec["findKeys"],
  begin: number,
  args: readonly string[],
): PositionRange | null {
  if (findKeys.kind === "unknown") return null;
  if (findKeys.kind === "keynum") {
    const count = parseSafeInteger(args[begin + findKeys.keyNumberIndex] ?? "");
    if (count === null || count < 1) return null;
    const first = begin + findKeys.firstKey;
    return { first, last: first + (count - 1) * findKeys.step, step: findKeys.step };
  }
  const { lastKey, step, limit } = findKeys;
  if (lastKey >= 0) return { first: begin, last: begin + lastKey, step };
  // With a limit, only that part of the rest are keys: 2 means the first half (XREAD).
  const last =
    limit === 0 ? args.length + lastKey : begin + Math.floor((args.length - begin) / limit) + lastKey;
  return { first: begin, last, step };
}
