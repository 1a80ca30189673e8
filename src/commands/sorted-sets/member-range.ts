// Ranges of a sorted set as commands name them (by rank, by score, by the bytes of members), and the ranks that they come to.
//
// The end of a range is a cut in the order of members: `(score, "")` is before all of that score, `(score, null)` behind
// them, and `"k\0"` is the first text behind "k". So inclusive and exclusive ends are the same thing from here on.

import { asString, byteAt, type ByteString } from "../../base/byte-range.ts";
import { parseDoubleLoosely } from "../../base/numbers/parse-double.ts";
import { parseInteger, parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import type { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import { errors } from "../../resp/errors.ts";

export type RangeOrder = "rank" | "score" | "text";

export type MemberRange = RankRange | ScoreRange | TextRange;

/** Both ends are inside; negative ones count from the last member. */
interface RankRange {
  readonly by: "rank";
  readonly start: number;
  readonly stop: number;
}

interface ScoreRange {
  readonly by: "score";
  readonly min: number;
  readonly minMember: "" | null;
  readonly max: number;
  readonly maxMember: "" | null;
}

/** Members from `from` on that are below `to`; null is behind all texts. */
interface TextRange {
  readonly by: "text";
  readonly from: string | null;
  readonly to: string | null;
}

/** The members of ranks `[from, to)`, beginning with the last when `isReversed`. */
export interface Ranks {
  readonly from: number;
  readonly to: number;
  readonly isReversed: boolean;
}

/** Which part of a range is wanted, and from which end. */
export interface Selection {
  readonly isReversed: boolean;
  /** A negative one leaves nothing. */
  readonly offset: number;
  /** Negative: all. */
  readonly count: number;
}

const openBracket = 0x28;

const everything: Selection = { isReversed: false, offset: 0, count: -1 };

const noRanks: Ranks = { from: 0, to: 0, isReversed: false };

/** The range from `min` to `max`, or the text of the error to answer. */
export function parseRange(by: RangeOrder, min: ByteString, max: ByteString): MemberRange | string {
  if (by === "rank") {
    const start = parseInteger(min);
    const stop = parseInteger(max);
    if (start === null || stop === null) return errors.notAnInteger;
    return { by, start: Number(start), stop: Number(stop) };
  }
  return by === "score" ? parseScoreRange(min, max) : parseTextRange(asString(min), asString(max));
}

/** The ranks of those members of `set`, which is not empty, that `range` and `selection` name. O(log n). */
export function ranksOf(set: SortedSetValue, range: MemberRange, selection: Selection = everything): Ranks {
  if (range.by === "rank") return ranksBetween(set.size, range, selection.isReversed);
  if (range.by === "text") {
    if (range.from === null || (range.to !== null && range.from >= range.to)) return noRanks;
    if (set.encoding === "listpack") return packedTextRanks(set, range.from, range.to, selection);
    return selected(...textRanks(set, range.from, range.to), selection);
  }
  const from = set.countBefore(range.min, range.minMember);
  return selected(from, set.countBefore(range.max, range.maxMember), selection);
}

function parseScoreRange(min: ByteString, max: ByteString): ScoreRange | string {
  const minIsOpen = min.length > 0 && byteAt(min, 0) === openBracket;
  const maxIsOpen = max.length > 0 && byteAt(max, 0) === openBracket;
  const lowest = parseSafeInteger(min) ?? parseDoubleLoosely(asString(min).slice(Number(minIsOpen)));
  const highest = parseSafeInteger(max) ?? parseDoubleLoosely(asString(max).slice(Number(maxIsOpen)));
  if (lowest === null || highest === null) return errors.scoreRangeInvalid;
  return {
    by: "score",
    min: lowest,
    minMember: minIsOpen ? null : "",
    max: highest,
    maxMember: maxIsOpen ? "" : null,
  };
}

function parseTextRange(min: string, max: string): TextRange | string {
  const from = parseCut(min, "(");
  const to = parseCut(max, "[");
  return from === undefined || to === undefined ? errors.textRangeInvalid : { by: "text", from, to };
}

/** The cut that `text` stands for; `behind` is the bracket that puts it behind the member. undefined when it has no meaning. */
function parseCut(text: string, behind: "(" | "["): string | null | undefined {
  const sign = text[0];
  if (sign === "(" || sign === "[") return sign === behind ? text.slice(1) + "\0" : text.slice(1);
  // Redis looks at a second char only to see whether it is the zero byte at the end.
  if ((sign !== "-" && sign !== "+") || (text.length > 1 && text[1] !== "\0")) return undefined;
  return sign === "-" ? "" : null;
}

function ranksBetween(size: number, { start, stop }: RankRange, isReversed: boolean): Ranks {
  const first = start < 0 ? Math.max(0, size + start) : start;
  const last = stop < 0 ? size + stop : Math.min(stop, size - 1);
  if (first > last) return noRanks;
  if (isReversed) return { from: size - 1 - last, to: size - first, isReversed };
  return { from: first, to: last + 1, isReversed };
}

function selected(from: number, to: number, { isReversed, offset, count }: Selection): Ranks {
  const length = to - from - offset;
  if (offset < 0 || length <= 0) return noRanks;
  const taken = count < 0 ? length : Math.min(count, length);
  if (isReversed) return { from: to - offset - taken, to: to - offset, isReversed };
  return { from: from + offset, to: from + offset + taken, isReversed };
}

/**
 * Such ranges are meant for sets whose members all have one score. In others Redis' answer depends on chance; here the score
 * of the member in the middle counts, so that replicas agree.
 */
function textRanks(set: SortedSetValue, from: string, to: string | null): [number, number] {
  const { score } = set.placeAt(set.size >>> 1);
  return [
    from === "" ? 0 : set.countBefore(score, from),
    to === null ? set.size : set.countBefore(score, to),
  ];
}

/** In a small set Redis walks from the first member that fits to the first that is beyond the other end, whatever the scores. */
function packedTextRanks(
  set: SortedSetValue,
  from: string,
  to: string | null,
  { isReversed, offset, count }: Selection,
): Ranks {
  const members: string[] = [];
  for (let at = set.first(); at >= 0; at = set.next(at)) members.push(set.memberAt(at));
  const isBelowEnd = (member = ""): boolean => to === null || member < to;
  const isFromStart = (member = ""): boolean => member >= from;
  if (offset < 0 || !isFromStart(members.at(-1)) || !isBelowEnd(members[0])) return noRanks;
  if (isReversed) {
    const last = members.findLastIndex(isBelowEnd);
    if (!isFromStart(members[last])) return noRanks;
    const end = last + 1 - offset;
    let start = end;
    while (start > 0 && end - start !== count && isFromStart(members[start - 1])) start -= 1;
    return start < end ? { from: start, to: end, isReversed } : noRanks;
  }
  const first = members.findIndex(isFromStart);
  if (!isBelowEnd(members[first])) return noRanks;
  const start = first + offset;
  let end = start;
  while (end < members.length && end - start !== count && isBelowEnd(members[end])) end += 1;
  return start < end ? { from: start, to: end, isReversed } : noRanks;
}
