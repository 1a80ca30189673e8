// The work of searching for positions: all members in the cells around the area are examined, however few are inside.

import { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import { positionOf } from "../geo/geohash.ts";
import { distanceInside, rangesOf } from "../geo/search-area.ts";
import { type SearchForm, SearchReader, type SearchRequest } from "../geo/search-arguments.ts";
import { stepsPerScoredInsertion } from "./elements.ts";
import type { WorkMeter } from "../../engine/limits/meter.ts";
import { plainWith, type Work } from "../../engine/limits/work.ts";
import { copiedByte } from "../../base/step-costs.ts";
import { orderSteps } from "../../values/sorted-set/costs.ts";

const stepsPerCandidate = 80;
const stepsPerVertex = 150;
const stepsPerEdge = 1;

/** For the command that searches in this `form`. */
export function searchesArea(form: SearchForm): Work {
  return plainWith({
    perCall: 600,
    perReplyValue: 40,
    before: (call) => searchSteps(call, form),
    // Only a command that stores answers with one integer.
    after: (call, { valueCount, lastInteger }) => (valueCount === 1 ? lastInteger * call.saved : 0),
    multiplies: (args) => args.some((arg) => arg.toLowerCase() === "bypolygon"),
  });
}

function searchSteps(call: WorkMeter, form: SearchForm): number {
  const set = call.collectionAt(form.stores === "always" ? 2 : 1);
  if (!(set instanceof SortedSetValue)) return 0;
  const request = new SearchReader(call.args, form, set, call.context.keyspace.level).read();
  if (typeof request === "string") return 0;
  call.saved = 2 * stepsPerScoredInsertion + (set.dataBytes / set.size) * 4 * copiedByte;
  const ranks = rangesOf(request.area).map(({ from, to }) => ({
    from: set.countBefore(from, ""),
    to: set.countBefore(to, ""),
  }));
  const { area, options } = request;
  if (area.kind === "polygon") {
    // Also with ANY: to find out how many it takes would take as long as the search.
    const all = ranks.reduce((count, { from, to }) => count + Math.max(0, to - from), 0);
    const { length } = area.vertices;
    return (
      ranks.length * 4 * orderSteps(set) +
      length * stepsPerVertex +
      all * (stepsPerCandidate + length * stepsPerEdge)
    );
  }
  const candidates = options.any
    ? 2 * candidatesUntilEnough(set, request, ranks)
    : ranks.reduce((count, { from, to }) => count + Math.max(0, to - from), 0);
  // Both ends of each cell are found here and in the command.
  return ranks.length * 4 * orderSteps(set) + candidates * stepsPerCandidate;
}

/** With ANY the command ends when it has found enough, and only the same search can find that point. */
function candidatesUntilEnough(
  set: SortedSetValue,
  { area, options }: SearchRequest,
  ranks: readonly { readonly from: number; readonly to: number }[],
): number {
  let candidates = 0;
  let found = 0;
  for (const { from, to } of ranks) {
    if (from >= to) continue;
    const place = set.placeAt(from);
    for (let left = to - from; left > 0; left--, place.forward()) {
      candidates++;
      if (distanceInside(area, positionOf(place.score)) !== null && ++found >= options.count)
        return candidates;
    }
  }
  return candidates;
}
