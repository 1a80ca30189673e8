// How near the words of a query are to each other in a document. Each list has the positions of one part of the query, in ascending order,
// and none is empty.

import type { Budget } from "../../base/budget.ts";

type Lists = readonly (readonly number[])[];

/** Whether each list has a position that is not before that of the previous list, with at most `slop` other words between them all. */
export function isNearInOrder(lists: Lists, slop: number, budget: Budget): boolean {
  const cursors = lists.map(() => 0);
  for (const first of lists[0]!) {
    let position = first;
    budget.spend(lists.length);
    for (let at = 1; at < lists.length; at++) {
      const list = lists[at]!;
      while (cursors[at]! < list.length && list[cursors[at]!]! < position) cursors[at]!++;
      if (cursors[at] === list.length) return false;
      position = list[cursors[at]!]!;
    }
    if (position - first - (lists.length - 1) <= slop) return true;
  }
  return false;
}

/** The same in any order. One word alone does not count for all lists. */
export function isNear(lists: Lists, slop: number, budget: Budget): boolean {
  const cursors = lists.map(() => 0);
  for (;;) {
    budget.spend(lists.length);
    let [least, first, last] = [0, Infinity, 0];
    for (let at = 0; at < lists.length; at++) {
      const position = lists[at]![cursors[at]!]!;
      if (position < first) [least, first] = [at, position];
      last = Math.max(last, position);
    }
    if (last > first && last - first - (lists.length - 1) <= slop) return true;
    if (++cursors[least]! === lists[least]!.length) return false;
  }
}

/** What TFIDF and BM25 divide by: from the least distance between each list and the next. Null if all these distances are 0. */
export function spreadOf(lists: Lists): number | null {
  let sum = 0;
  for (let at = 0; at + 1 < lists.length; at++) sum += leastDistance(lists[at]!, lists[at + 1]!) ** 2;
  return sum === 0 ? null : Math.floor(Math.sqrt(sum));
}

/** As in Redis, the search ends at a distance of 1. */
function leastDistance(one: readonly number[], other: readonly number[]): number {
  let least = Infinity;
  for (let at = 0, otherAt = 0; least > 1 && at < one.length && otherAt < other.length;) {
    least = Math.min(least, Math.abs(one[at]! - other[otherAt]!));
    if (other[otherAt]! > one[at]!) at++;
    else otherAt++;
  }
  return least;
}
