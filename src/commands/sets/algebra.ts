// Unions, intersections and differences of sets. The results have the order and the form that Redis 7.2 gives them, which
// depend on the way there: on the set that is walked, and on the members that were inside for a while.
//
// A key that does not exist is an empty set, here undefined.

import { SetValue } from "../../values/set/set-value.ts";

export type MaybeSet = SetValue | undefined;

/** All members of any of `sets`, in a set of their own. O(N) with N members in all. */
export function unionOf(sets: readonly MaybeSet[]): SetValue {
  const union = new SetValue();
  for (const set of sets) if (set !== undefined) addAll(union, set);
  return union;
}

/**
 * Up to `limit` members that all of `sets` have, in the order of the smallest; there is at least one set. O(N × M) with N members
 * in the smallest of M sets.
 */
export function commonMembers(sets: readonly MaybeSet[], limit = Infinity): string[] {
  const common: string[] = [];
  const [smallest, ...others] = bySize(sets);
  if (smallest === undefined) return common;
  const different = others.filter((set) => set !== smallest);
  for (let at = smallest.first(); at >= 0 && common.length < limit; at = smallest.next(at)) {
    const member = smallest.memberAt(at);
    if (different.every((set) => set.has(member))) common.push(member);
  }
  return common;
}

/** {@link commonMembers} as a set of their own. */
export function intersectionOf(sets: readonly MaybeSet[]): SetValue {
  const [smallest] = bySize(sets);
  const intersection = smallest?.encoding === "intset" ? new SetValue() : SetValue.packed();
  for (const member of commonMembers(sets)) intersection.add(member);
  intersection.compact();
  return intersection;
}

/**
 * The members of `first` that none of `others` has, in a set of their own. Either looks for each of them in all others, or
 * takes out the members of the others one by one: whichever is less work by Redis' estimate.
 */
export function differenceOf(first: MaybeSet, others: readonly MaybeSet[]): SetValue {
  const difference = new SetValue();
  if (first === undefined || others.includes(first)) return difference;
  const present = others.filter((set) => set !== undefined);
  const lookups = first.size * (present.length + 1);
  const removals = present.reduce((total, set) => total + set.size, first.size);
  if (Math.floor(lookups / 2) <= removals) {
    // A large set is more likely to have the member.
    present.sort((a, b) => b.size - a.size);
    for (let at = first.first(); at >= 0; at = first.next(at)) {
      const member = first.memberAt(at);
      if (!present.some((set) => set.has(member))) difference.add(member);
    }
    return difference;
  }
  addAll(difference, first);
  for (const set of present) {
    for (let at = set.first(); at >= 0; at = set.next(at)) difference.delete(set.memberAt(at));
    if (difference.isSpent) break;
  }
  return difference;
}

/** The smallest first, equal ones in their order; none when one of them is empty. */
function bySize(sets: readonly MaybeSet[]): SetValue[] {
  const present = sets.filter((set) => set !== undefined);
  return present.length < sets.length ? [] : present.sort((a, b) => a.size - b.size);
}

function addAll(target: SetValue, set: SetValue): void {
  for (let at = set.first(); at >= 0; at = set.next(at)) target.add(set.memberAt(at));
}
