// A set of documents that a part of a query describes. An intersection lists its smallest part and tests the others, so its time follows
// that part's size and not the size of the index.

import type { Budget } from "../../base/budget.ts";
import type { LargeMap } from "../../base/large-map.ts";
import { forEachInSlices, type Sliced, unsliced } from "../../base/slices.ts";

export type Visit = (document: number) => void;

export interface Matcher {
  /** At least the number of its documents. */
  readonly estimate: number;
  /** Visits each of its documents once, in any order. */
  forEach(visit: Visit): Sliced;
  /** `document` is one of the index. */
  has(document: number): boolean;
}

/** What matchers need of the query that runs. */
export interface MatchContext {
  readonly budget: Budget;
  /** How many more words and tags its patterns may stand for. */
  expansionsLeft: number;
  /** All document ids are below it. */
  readonly idLimit: number;
  /** `strict-redis-modules`. */
  readonly isStrict: boolean;
  /** Where a vector clause puts the distance of each document that it matches: by the clause's `distanceName`, then by document. */
  readonly distances: Map<string, LargeMap<number, number>>;
}

/** What they need to list documents. */
export type ListContext = Pick<MatchContext, "budget" | "idLimit">;

export const nothing: Matcher = {
  estimate: 0,
  forEach: () => unsliced(undefined),
  has: () => false,
};

/** Below this many documents a Set is cheaper than a bit for each id. */
const bitsEstimateMin = 256;

/** Passes each document on to `visit` the first time only. */
export function distinct({ budget, idLimit }: ListContext, estimate: number, visit: Visit): Visit {
  if (estimate < bitsEstimateMin) {
    const seen = new Set<number>();
    return (document) => {
      if (seen.size < seen.add(document).size) visit(document);
    };
  }
  budget.spend(idLimit >>> 9);
  const bits = new Uint8Array((idLimit >>> 3) + 1);
  return (document) => {
    const bit = 1 << (document & 7);
    if ((bits[document >>> 3]! & bit) !== 0) return;
    bits[document >>> 3]! |= bit;
    visit(document);
  };
}

/** The documents that all parts have. There is at least one part. */
export function intersection(parts: readonly Matcher[], { budget }: ListContext): Matcher {
  if (parts.length === 1) return parts[0]!;
  const sorted = parts.toSorted((one, other) => one.estimate - other.estimate);
  const hasFrom = (first: number, document: number): boolean => {
    budget.spend(sorted.length);
    for (let at = first; at < sorted.length; at++) if (!sorted[at]!.has(document)) return false;
    return true;
  };
  return {
    estimate: sorted[0]!.estimate,
    forEach: (visit) =>
      sorted[0]!.forEach((document) => {
        if (hasFrom(1, document)) visit(document);
      }),
    has: (document) => hasFrom(0, document),
  };
}

/** The documents that any part has. */
export function union(all: readonly Matcher[], context: ListContext): Matcher {
  const parts = all.filter(({ estimate }) => estimate > 0);
  if (parts.length <= 1) return parts[0] ?? nothing;
  const estimate = parts.reduce((sum, part) => sum + part.estimate, 0);
  return {
    estimate,
    *forEach(visit) {
      const visitOnce = distinct(context, estimate, visit);
      for (const part of parts) yield* part.forEach(visitOnce);
    },
    has(document) {
      context.budget.spend(parts.length);
      for (let at = 0; at < parts.length; at++) if (parts[at]!.has(document)) return true;
      return false;
    },
  };
}

/** The documents of `whole` that pass `test`. */
export function filtered(whole: Matcher, test: (document: number) => boolean): Matcher {
  return {
    estimate: whole.estimate,
    forEach: (visit) =>
      whole.forEach((document) => {
        if (test(document)) visit(document);
      }),
    has: (document) => whole.has(document) && test(document),
  };
}

/** The documents in a set, or the keys of a map. */
export function listed(documents: ReadonlySet<number> | LargeMap<number, number>, budget: Budget): Matcher {
  return {
    estimate: documents.size,
    forEach: (visit) => forEachInSlices(documents.keys(), budget, visit),
    has: (document) => documents.has(document),
  };
}
