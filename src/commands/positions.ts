// Collections whose elements have positions (hashes, sets, sorted sets): a step of a walk over them for HSCAN and its kin, and
// random picks for HRANDFIELD and its.
//
// The cursor of a walk counts how many positions are left: it goes from the last to the first. An element that is there for the
// whole walk is returned, whatever comes and goes meanwhile: only the last element ever moves, to a position that became
// free, and one not visited yet moves to one still ahead. Some may be returned twice, as in Redis. A cursor means the same on
// every node, for ever.

import type { Random } from "../base/random.ts";
import type { CollectionEncoding } from "../values/collections/collection.ts";

export interface Positioned {
  readonly size: number;
  /** -1 when empty. */
  first(): number;
  /** -1 behind the last. */
  next(position: number): number;
  /** `index` is in `[0, size)`. */
  positionAt(index: number): number;
  readonly encoding: CollectionEncoding;
}

export interface PositionStep {
  /** Where the next step goes on; 0 = the walk is complete. */
  readonly cursor: number;
  readonly positions: readonly number[];
}

/** One step of a walk, of about `count` elements; `cursor` is 0 at first. */
export function stepFrom(collection: Positioned, cursor: number, count: number): PositionStep {
  const { encoding, size } = collection;
  // The others are small: a walk takes them whole.
  if (encoding !== "hashtable" && encoding !== "skiplist")
    return { cursor: 0, positions: allPositions(collection) };
  const positions: number[] = [];
  let left = cursor === 0 ? size : Math.min(cursor, size);
  for (; left > 0 && positions.length < count; left--) positions.push(collection.positionAt(left - 1));
  return { cursor: left, positions };
}

/** More picks with repetition than this are refused: Redis would answer until its memory is full. */
export const repeatedPicksMax = 1_000_000;

/** The positions of `count` elements, each drawn from all of them. The collection is not empty. */
export function* repeatedPicks(
  collection: Positioned,
  count: number,
  random: Random,
): Generator<number, void, void> {
  const { size } = collection;
  // A position in a small collection is found by counting from its beginning.
  const all = count * 8 < size ? null : allPositions(collection);
  for (let left = count; left > 0; left--) {
    const index = random.below(size);
    yield all === null ? collection.positionAt(index) : all[index]!;
  }
}

/** The positions of `count` different elements, or of all when there are no more, in ascending order. */
export function distinctPicks(collection: Positioned, count: number, random: Random): readonly number[] {
  const { size } = collection;
  if (count >= size) return allPositions(collection);
  const chosen = distinctIndexes(size, count, random);
  if (count * 8 < size) return chosen.map((index) => collection.positionAt(index));
  const isChosen = new Uint8Array(size);
  for (const index of chosen) isChosen[index] = 1;
  return allPositions(collection).filter((_, index) => isChosen[index] === 1);
}

function allPositions(collection: Positioned): number[] {
  const positions: number[] = [];
  for (let at = collection.first(); at >= 0; at = collection.next(at)) positions.push(at);
  return positions;
}

/** `count` different integers in `[0, size)`, ascending (Robert Floyd's algorithm). */
function distinctIndexes(size: number, count: number, random: Random): number[] {
  const chosen = new Set<number>();
  for (let limit = size - count; limit < size; limit++) {
    const index = random.below(limit + 1);
    chosen.add(chosen.has(index) ? limit : index);
  }
  return [...chosen].sort((a, b) => a - b);
}
