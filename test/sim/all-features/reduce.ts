// Reduces a failing history to the parts that it needs (Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", 2002).
// Leaving out a part moves the timing of the others, so a failure that depends on a race keeps more parts than it needs.

import type { SeedResult } from "../history.ts";
import { isOwner, Parts } from "./parts.ts";

export interface Reduced {
  readonly result: SeedResult;
  /** The descriptions of the parts that are left. */
  readonly parts: readonly string[];
  readonly partsAtFirst: number;
}

const runsMax = 300;

/** Each run that is kept fails in the same way as the first one. */
export async function reduce(run: (parts: Parts) => Promise<SeedResult>): Promise<Reduced> {
  let omitted = new Set<string>();
  let parts = new Parts();
  let result = await run(parts);
  const partsAtFirst = parts.used.size;
  const problem = problemOf(result);
  let runsLeft = problem === null ? 0 : runsMax;
  const failsWithout = async (names: readonly string[]): Promise<boolean> => {
    const more = omitted.union(new Set(names));
    const tried = new Parts(more);
    const triedResult = await run(tried);
    runsLeft--;
    if (problemOf(triedResult) !== problem) return false;
    [omitted, parts, result] = [more, tried, triedResult];
    return true;
  };
  const left = (ofOwners: boolean) => [...parts.used.keys()].filter((name) => isOwner(name) === ofOwners);
  for (const name of left(true)) if (runsLeft > 0 && parts.used.has(name)) await failsWithout([name]);
  for (let size = Math.ceil(left(false).length / 2); size >= 1; size = Math.floor(size / 2))
    // The last parts go first, because they move no earlier ones.
    for (let end = left(false).length; end > 0 && runsLeft > 0; end -= size) {
      const names = left(false).slice(Math.max(0, end - size), end);
      if (names.length > 0) await failsWithout(names);
    }
  return { result, parts: Array.from(parts.used.values(), (describe) => describe()), partsAtFirst };
}

/** The first words of the failure, without its numbers. */
function problemOf({ failure }: SeedResult): string | null {
  return failure?.replaceAll(/[\d.]+/g, "").match(/^(\S+ ?){1,4}/)?.[0] ?? null;
}
