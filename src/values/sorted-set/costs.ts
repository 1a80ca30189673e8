// The cost of finding a score in a sorted set, in steps (base/step-costs.ts). Changing a number needs a new feature level.

import { depthOf } from "../../base/step-costs.ts";
import type { Collection } from "../collections/collection.ts";
import { isPacked } from "../collections/costs.ts";

/** For a member of a listpack whose score is read, and for a level of the tree. */
const stepsPerPackedScore = 6;
const stepsPerTreeLevel = 3;

/** For finding the place of a score; 0 unless `value` is a sorted set. */
export function orderSteps(value: Collection | undefined): number {
  if (value?.type !== "zset") return 0;
  return isPacked(value) ? value.size * stepsPerPackedScore : treeSteps(value);
}

/** For descending the tree of a large sorted set. */
export function treeSteps({ size }: Collection): number {
  return depthOf(size) * stepsPerTreeLevel;
}
