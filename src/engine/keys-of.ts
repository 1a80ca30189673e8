// Which arguments of a command are keys, from its key specifications: for redirects, expiry checks, permissions and COMMAND
// GETKEYS. Reads only facts; knows no command by name.

import { type Arguments, argumentsOf, type GivenArguments, stringsOf } from "../base/argument-views.ts";
import { parseSafeInteger } from "../base/numbers/parse-integer.ts";
import type { CommandFacts } from "./command.ts";
import type { KeySpec } from "./key-specs.ts";

const none: readonly number[] = [];
/** The positions of ranges that end below this are made once, so that finding the keys of a short command allocates nothing. */
const sharedPositionsMax = 64;
const sharedPositions = new Map<number, readonly number[]>();
const firstArgument: readonly number[] = [1];

/**
 * Positions in `args` of the command's keys, `args[0]` being its name; in order of the specifications. A specification
 * whose keyword is missing adds nothing; one with a fixed place that these arguments do not fit leaves none at all, as in Redis.
 */
export function keysOf({ keySpecs }: CommandFacts, args: GivenArguments): readonly number[] {
  let positions = none;
  for (let at = 0; at < keySpecs.length; at++) {
    const spec = keySpecs[at]!;
    const added = keysOfSpec(spec, args);
    if (added !== null) positions = positions.length === 0 ? added : positions.concat(added);
    else if (spec.beginSearch.kind === "index") return none;
  }
  return positions;
}

/** The positions by one specification; null when the arguments do not fit it. */
export function keysOfSpec(spec: KeySpec, args: GivenArguments): readonly number[] | null {
  const { beginSearch, findKeys } = spec;
  if (isFirstArgument(spec)) return argumentsOf(args).length > 1 ? firstArgument : null;
  if (isNotKey(spec)) return none;
  if (beginSearch.kind === "index" && beginSearch.isUsed?.(stringsOf(args)) === false) return none;
  if (findKeys.kind === "unknown") return findKeys.positions?.(stringsOf(args)) ?? none;
  const begin = beginSearch.kind === "index" ? beginSearch.index : searchBegin(beginSearch, stringsOf(args));
  return begin === null ? null : keysFrom(findKeys, begin, argumentsOf(args));
}

/** Whether the command may read keys that its arguments do not name, as SORT does with BY and GET. */
export function hasHiddenKeys({ keySpecs }: CommandFacts): boolean {
  return keySpecs.some(isHidden);
}

function isHidden({ findKeys }: KeySpec): boolean {
  return findKeys.kind === "unknown" && findKeys.positions === undefined;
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

function searchBegin(beginSearch: KeySpec["beginSearch"], args: readonly string[]): number | null {
  if (beginSearch.kind !== "keyword") return null;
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

function keysFrom(
  findKeys: Exclude<KeySpec["findKeys"], { readonly kind: "unknown" }>,
  begin: number,
  args: Arguments,
): readonly number[] | null {
  const { step } = findKeys;
  if (findKeys.kind === "keynum") {
    const count = parseSafeInteger(args[begin + findKeys.keyNumberIndex] ?? "");
    const first = begin + findKeys.firstKey;
    return count === null ? null : positionsIn(args, first, first + (count - 1) * step, step);
  }
  const { lastKey, limit } = findKeys;
  if (lastKey >= 0) return positionsIn(args, begin, begin + lastKey, step);
  // With a limit, only that part of the rest are keys: 2 means the first half (XREAD).
  const end = limit === 0 ? args.length : begin + Math.floor((args.length - begin) / limit);
  return positionsIn(args, begin, end + lastKey, step);
}

function positionsIn(args: Arguments, first: number, last: number, step: number): readonly number[] | null {
  if (last >= args.length || last < first) return null;
  const id = last < sharedPositionsMax ? (step * sharedPositionsMax + first) * sharedPositionsMax + last : -1;
  const shared = sharedPositions.get(id);
  if (shared !== undefined) return shared;
  const positions: number[] = [];
  for (let at = first; at <= last; at += step) positions.push(at);
  if (id >= 0) sharedPositions.set(id, positions);
  return positions;
}
