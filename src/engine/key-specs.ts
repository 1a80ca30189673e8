// Where the keys of a command are, and what it does to them. The positions are derived from the command's syntax where they follow from it.

import { assert } from "../base/assert.ts";
import { type ArgumentSpec, hasFixedLength, wordCountMin } from "./syntax-line.ts";

/** Redis' key specifications (7.0): where the search begins, how keys are found from there, what happens to them. */
export interface KeySpec {
  /** What the flags do not say. */
  readonly notes?: string;
  readonly flags: readonly string[];
  /** With the flag `variable_flags`: the access of a call whose options need less than `flags` say; else null. */
  flagsOf?(args: readonly string[]): readonly string[] | null;
  /** The command needs the value, although by Redis' flags it only removes the key. */
  readonly comparesValue?: true;
  readonly beginSearch:
    | {
        readonly kind: "index";
        readonly index: number;
        /** Whether a key stands there, where other arguments may say that none does. */
        readonly isUsed?: (args: readonly string[]) => boolean;
      }
    | {
        readonly kind: "keyword";
        readonly keyword: string;
        readonly startFrom: number;
        /** Where the keyword stands, -1 when it does not: for a command in which a name before it may be the same word. */
        readonly find?: (args: readonly string[]) => number;
      }
    | { readonly kind: "unknown" };
  readonly findKeys:
    | {
        readonly kind: "range";
        /** Relative to the first key; -1 is the last argument, -2 the one before. */
        readonly lastKey: number;
        readonly step: number;
        readonly limit: number;
      }
    | {
        readonly kind: "keynum";
        readonly keyNumberIndex: number;
        readonly firstKey: number;
        readonly step: number;
      }
    | {
        readonly kind: "unknown";
        /** Positions of the keys, where the arguments tell them but no specification can; else they are in the data. */
        readonly positions?: (args: readonly string[]) => readonly number[];
      };
}

/** The flags of a key specification with spaces between them, such as "RW insert"; in an object, with what the syntax does not tell. */
export type KeyDeclaration = string | (Partial<Omit<KeySpec, "flags">> & { readonly flags: string });

/** Key positions in the form of Redis 2.8: first key, last key (negative: from the end), step; all 0 without keys. */
interface KeyRange {
  readonly first: number;
  readonly last: number;
  readonly step: number;
  /** There may be keys elsewhere. */
  readonly movable: boolean;
}

const keyFlagsPattern =
  /^((RO|RW|OW|RM|access|update|insert|delete|not_key|incomplete|variable_flags)( |$))+$/;

/** The key specifications of the command `fullName`. Throws if `keys` and the arguments do not fit together. */
export function keySpecsOf(
  fullName: string,
  keys: readonly KeyDeclaration[],
  specs: readonly ArgumentSpec[],
): KeySpec[] {
  assert(!specs.some((spec) => usesKeySpec(spec, keys.length)), `${fullName} to declare each of its keys`);
  return keys.map((key, keySpecIndex) => {
    const { flags, ...given } = typeof key === "string" ? { flags: key } : key;
    assert(keyFlagsPattern.test(flags), `${fullName} to have known key flags, not "${flags}"`);
    const { beginSearch, findKeys, ...others } = {
      ...positionsOf(specs, keySpecIndex, fullName.split("|").length),
      ...given,
    };
    assert(
      beginSearch !== undefined && findKeys !== undefined,
      `${fullName} to declare the positions of key ${keySpecIndex}, which do not follow from its syntax`,
    );
    return { flags: flags.split(" "), beginSearch, findKeys, ...others };
  });
}

/** Whether the argument refers to the key specification `from`, or to a later one. */
function usesKeySpec({ keySpecIndex = -1, arguments: parts = [] }: ArgumentSpec, from: number): boolean {
  return keySpecIndex >= from || parts.some((part) => usesKeySpec(part, from));
}

/** Finds keys that only arguments of fixed length precede: single keys, and repeated keys or blocks that begin with a key. */
function positionsOf(
  specs: readonly ArgumentSpec[],
  keySpecIndex: number,
  nameWordCount: number,
): Partial<Pick<KeySpec, "beginSearch" | "findKeys">> {
  const isKey = (spec: ArgumentSpec): boolean =>
    spec.token === undefined &&
    (spec.type === "block" ? spec.arguments![0]! : spec).keySpecIndex === keySpecIndex;
  const at = specs.findIndex(isKey);
  const before = specs.slice(0, at);
  if (at < 0 || !before.every(hasFixedLength)) return {};
  const index = nameWordCount + wordCountMin(before);
  const { multiple, arguments: parts } = specs[at]!;
  const step = parts === undefined ? 1 : wordCountMin(parts);
  if (multiple && before.at(-1)?.name === "numkeys")
    return {
      beginSearch: { kind: "index", index: index - 1 },
      findKeys: { kind: "keynum", keyNumberIndex: 0, firstKey: 1, step },
    };
  const behind = specs.slice(at + 1);
  if (multiple && !behind.every(hasFixedLength)) return {};
  const lastKey = multiple ? -1 - wordCountMin(behind) : specs.findLastIndex(isKey) - at;
  return { beginSearch: { kind: "index", index }, findKeys: { kind: "range", lastKey, step, limit: 0 } };
}

/** Keys from argument `index` on to `lastKey`: relative to the first, or counted from the end when negative. */
export function keyRange(index: number, lastKey: number, ...flags: string[]): KeySpec {
  return {
    flags,
    beginSearch: { kind: "index", index },
    findKeys: { kind: "range", lastKey, step: 1, limit: 0 },
  };
}

/**
 * What of the key specifications fits into the old form: a single range does as it is; of several, those that follow
 * one another without gaps do. What does not fit makes the command's keys movable.
 */
export function keyRangeOf(specs: readonly KeySpec[]): KeyRange {
  const only = specs[0];
  if (specs.length === 1 && only?.beginSearch.kind === "index" && only.findKeys.kind === "range") {
    const { index } = only.beginSearch;
    const { lastKey, step } = only.findKeys;
    const last = lastKey >= 0 ? index + lastKey : lastKey;
    return { first: index, last, step, movable: isIncomplete(only) };
  }
  let first = 0;
  let last = 0;
  let movable = false;
  for (const spec of specs) {
    if (isIncomplete(spec)) movable = true;
    const begin = spec.beginSearch;
    const find = spec.findKeys;
    if (begin.kind !== "index" || find.kind !== "range" || find.step !== 1) {
      movable = true;
    } else if (last !== 0 && last !== begin.index - 1) {
      movable = true;
    } else {
      if (first === 0) first = begin.index;
      const end = find.lastKey >= 0 ? begin.index + find.lastKey : find.lastKey;
      // One that is counted from the end goes further than any that is not.
      last = last < 0 || end < 0 ? Math.max(Math.min(last, -1), Math.min(end, -1)) : Math.max(last, end);
    }
  }
  return { first, last, step: first === 0 ? 0 : 1, movable };
}

function isIncomplete(spec: KeySpec): boolean {
  return spec.flags.includes("incomplete");
}
