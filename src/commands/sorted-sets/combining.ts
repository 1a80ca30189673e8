// Unions, intersections and differences of sorted sets. Plain sets may take part; each of their members has score 1.
//
// Sums of floats depend on their order: as in Redis the smallest input comes first, and of equal ones the one named first.

import { rulesAt } from "../../base/level-rules.ts";
import { SetValue } from "../../values/set/set-value.ts";
import { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";

/** `count` is a sum in which every score is 1. */
export type Aggregate = "sum" | "min" | "max" | "count";

/** Scores by member. */
export type Scores = ReadonlyMap<string, number>;

export interface Input {
  readonly set: SortedSetValue | SetValue;
  readonly weight: number;
}

/** The members of any input, with what `aggregate` makes of their scores. */
export function unionOf(inputs: readonly Input[], aggregate: Aggregate): Scores {
  const scores = new Map<string, number>();
  for (const { set, weight } of bySize(inputs)) {
    for (let at = set.first(); at >= 0; at = set.next(at)) {
      const member = set.memberAt(at);
      const score = numberOrZero(weighted(scoreAt(set, at), weight, aggregate));
      const old = scores.get(member);
      scores.set(member, old === undefined ? score : aggregated(old, score, aggregate));
    }
  }
  return scores;
}

/** The members that all inputs have, with what `aggregate` makes of their scores. */
export function intersectionOf(inputs: readonly Input[], aggregate: Aggregate): Scores {
  const [smallest, ...others] = bySize(inputs);
  const scores = new Map<string, number>();
  if (smallest === undefined) return scores;
  const { set, weight } = smallest;
  for (let at = set.first(); at >= 0; at = set.next(at)) {
    const member = set.memberAt(at);
    let score: number | undefined = numberOrZero(weighted(scoreAt(set, at), weight, aggregate));
    for (const other of others) {
      const found = scoreIn(other.set, member);
      score =
        found === undefined
          ? undefined
          : aggregated(score, weighted(found, other.weight, aggregate), aggregate);
      if (score === undefined) break;
    }
    if (score !== undefined) scores.set(member, score);
  }
  return scores;
}

/** How many members all inputs have, counted up to `limit`. */
export function intersectionSize(inputs: readonly Input[], limit: number): number {
  const [smallest, ...others] = bySize(inputs);
  if (smallest === undefined) return 0;
  const { set } = smallest;
  let count = 0;
  for (let at = set.first(); at >= 0 && count < limit; at = set.next(at)) {
    const member = set.memberAt(at);
    if (others.every((other) => scoreIn(other.set, member) !== undefined)) count += 1;
  }
  return count;
}

/** The members of the first input that no other has, with their scores there. */
export function differenceOf([first, ...others]: readonly Input[]): Scores {
  const scores = new Map<string, number>();
  if (first === undefined) return scores;
  const { set } = first;
  const otherMembers = others.reduce((sum, other) => sum + other.set.size, 0);
  // Many look-ups in small sets cost more than one look at each of their members.
  const taken = otherMembers < set.size * others.length ? membersOf(others) : null;
  for (let at = set.first(); at >= 0; at = set.next(at)) {
    const member = set.memberAt(at);
    const isTaken = taken?.has(member) ?? others.some((other) => scoreIn(other.set, member) !== undefined);
    if (!isTaken) scores.set(member, scoreAt(set, at));
  }
  return scores;
}

function membersOf(inputs: readonly Input[]): Set<string> {
  const members = new Set<string>();
  for (const { set } of inputs)
    for (let at = set.first(); at >= 0; at = set.next(at)) members.add(set.memberAt(at));
  return members;
}

function bySize(inputs: readonly Input[]): Input[] {
  return [...inputs].sort((a, b) => a.set.size - b.set.size);
}

function scoreAt(set: SortedSetValue | SetValue, position: number): number {
  return set instanceof SetValue ? 1 : set.scoreAt(position);
}

function scoreIn(set: SortedSetValue | SetValue, member: string): number | undefined {
  if (set instanceof SetValue) return set.has(member) ? 1 : undefined;
  return set.scoreOf(member);
}

function weighted(score: number, weight: number, aggregate: Aggregate): number {
  return aggregate === "count" ? weight : score * weight;
}

function aggregated(score: number, other: number, aggregate: Aggregate): number {
  if (aggregate === "sum" || aggregate === "count") return numberOrZero(score + other);
  // Comparisons with NaN are false, which keeps the first score, as in Redis.
  if (aggregate === "min") return other < score ? other : score;
  return other > score ? other : score;
}

/** Infinity less infinity, and infinity times 0, count as 0. */
function numberOrZero(score: number): number {
  return score === score ? score : 0;
}

/**
 * Built in order, which is the fastest way. Redis builds a skiplist, in which a score of -0 keeps its sign, and packs a small one
 * only to store it. Below feature level 10 the sign is lost in the first members.
 */
export function sortedSetOf(scores: Scores, use: "stored" | "answered", level: number): SortedSetValue {
  const set = new SortedSetValue();
  set.expect(scores.size);
  const ordered = [...scores].sort(([x, a], [y, b]) => (a === b ? (x < y ? -1 : 1) : a < b ? -1 : 1));
  if (rulesAt(level).ordersNegativeZero)
    for (const [member, score] of ordered)
      set.expectLength(use === "answered" && Object.is(score, -0) ? Infinity : member.length);
  for (const [member, score] of ordered) set.add(member, score);
  return set;
}
