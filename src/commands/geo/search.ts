// Searching a sorted set for the members of an area, and what becomes of them: an answer or another sorted set.

import { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import type { DataContext } from "../../engine/context.ts";
import { readCollection } from "../typed-entry.ts";
import { answerPosition } from "./position-text.ts";
import { type Position, positionOf } from "./geohash.ts";
import { distanceInside, rangesOf } from "./search-area.ts";
import { type SearchForm, type SearchOptions, SearchReader, type SearchRequest } from "./search-arguments.ts";
import { formatLength } from "./units.ts";

interface Found {
  readonly member: string;
  readonly score: number;
  readonly position: Position;
  /** From the centre, in metres. */
  readonly metres: number;
}

/** Of members to be sorted, so many more than wanted are collected before the others are dropped. */
const surplusMin = 1000;

/** Runs a command that searches; `form` says which. */
export function search(context: DataContext, args: readonly string[], form: SearchForm): void {
  const { db, reply } = context;
  const sourceKey = args[form.stores === "always" ? 2 : 1] ?? "";
  const entry = readCollection(context, sourceKey, SortedSetValue);
  if (entry === null) return;
  const request = new SearchReader(args, form, entry?.value, context.keyspace.level).read();
  if (typeof request === "string") return reply.error(request);
  const found = entry === undefined ? [] : membersIn(entry.value, request);
  const { storeKey } = request.options;
  if (storeKey === null) return answer(context, request, found);
  if (found.length === 0) db.remove(storeKey);
  else db.set(storeKey, resultOf(request, found));
  reply.integer(found.length);
}

/** In the order asked for, no more than asked for. O(log n) a range of scores, O(log count) a member there. */
function membersIn(set: SortedSetValue, { area, options }: SearchRequest): Found[] {
  const found: Found[] = [];
  const { any, count } = options;
  // Without an order, a count wants the nearest.
  const order = options.order === "found" && !any && count !== Infinity ? "nearest" : options.order;
  const collectedMax = any ? count : 2 * count + surplusMin;
  for (const { from, to } of rangesOf(area)) {
    const end = set.countBefore(to, "");
    let rank = set.countBefore(from, "");
    if (rank >= end) continue;
    for (const place = set.placeAt(rank); rank < end; rank++, place.forward()) {
      const { score } = place;
      const position = positionOf(score);
      const metres = distanceInside(area, position);
      if (metres === null) continue;
      found.push({ member: place.member, score, position, metres });
      if (found.length < collectedMax) continue;
      sortAndCut(found, order, count);
      if (any) return found;
    }
  }
  sortAndCut(found, order, count);
  return found;
}

/** Members at the same distance stay in the order in which they were found. */
function sortAndCut(found: Found[], order: SearchOptions["order"], count: number): void {
  if (order === "nearest") found.sort((a, b) => a.metres - b.metres);
  else if (order === "farthest") found.sort((a, b) => b.metres - a.metres);
  if (found.length > count) found.length = count;
}

function resultOf({ options, metresPerUnit }: SearchRequest, found: readonly Found[]): SortedSetValue {
  const result = new SortedSetValue();
  for (const { member, score, metres } of found)
    result.set(member, options.storesDistances ? metres / metresPerUnit : score);
  return result;
}

function answer({ reply }: DataContext, request: SearchRequest, found: readonly Found[]): void {
  const { withPosition, withDistance, withScore } = request.options;
  const details = Number(withPosition) + Number(withDistance) + Number(withScore);
  reply.array(found.length);
  for (const { member, score, position, metres } of found) {
    if (details > 0) reply.array(1 + details);
    reply.bulk(member);
    if (withDistance) reply.bulk(formatLength(metres / request.metresPerUnit));
    // On the eastern edge of the world, scores are above 2^53.
    if (withScore) reply.integer(BigInt(Math.trunc(score)));
    if (withPosition) answerPosition(reply, position);
  }
}
