// SCAN and RANDOMKEY in a round that has locked all shards, from feature level 17 on. Their results follow from the names of the existing
// keys alone. If they depended on which keys have travelled, each round would find other keys than the one before.
//
// The constants decide the results of log entries: changing one needs a feature level.

import { matchesKeyPattern } from "../../base/glob.ts";
import type { DataContext } from "../../engine/context.ts";
import type { WorkMeter } from "../../engine/limits/meter.ts";
import type { AllShardsView } from "../../engine/slots/all-shards-view.ts";
import type { Database } from "../../keyspace/database.ts";
import { globCost, globSteps } from "../costs/glob.ts";
import { positionOfName } from "./scan-positions.ts";

export type PlacedName = readonly [position: number, name: string];

/** For visiting a name, for hashing and sorting it, and for moving it in an array. */
const stepsPerName = 20;
const stepsPerSortedName = 200;
const stepsPerMovedName = 1 / 16;
/** After so many keys were created, sorting all names again is faster than inserting each. */
const insertedMax = 1024;
/** A round keeps the sorted names of so many patterns. */
const patternsMax = 4;

/** What one round keeps between its calls. */
class RoundNames {
  /** The work that was not charged yet. */
  steps = 0;
  /** By database and pattern, the oldest first. */
  readonly scans = new Map<string, SortedNames>();
  /** By database. */
  readonly draws = new Map<number, { readonly names: SortedNames; from: number }>();
}

const rounds = new WeakMap<AllShardsView, RoundNames>();

function roundOf(view: AllShardsView): RoundNames {
  return rounds.getOrInsertComputed(view, () => new RoundNames());
}

/** The first `count` names from that position on that match the pattern, and any others at the position of the last. */
export function scanInOrder(
  context: DataContext,
  view: AllShardsView,
  { count, from, pattern }: { readonly count: number; readonly from: number; readonly pattern: string },
): readonly PlacedName[] {
  const { db, keyspace } = context;
  const { scans } = roundOf(view);
  const names = scans.getOrInsertComputed(
    `${db.index} ${pattern}`,
    () => new SortedNames(view, db, pattern, (name) => positionOfName(keyspace.pins, name)),
  );
  if (scans.size > patternsMax) scans.delete(scans.keys().next().value!);
  return names.take(context, from, count);
}

/** One name, or none. The calls go through a shuffle of all names, so that a key which comes or goes changes few of the other draws. */
export function drawInOrder(context: DataContext, view: AllShardsView): readonly string[] {
  const { db, random } = context;
  const { draws } = roundOf(view);
  let draw = draws.get(db.index);
  let drawn = draw?.names.take(context, draw.from, 1)[0];
  if (draw === undefined || drawn === undefined) {
    const seed = random.below(2 ** 32);
    draw = { names: new SortedNames(view, db, "*", (name) => Bun.hash.xxHash32(name, seed)), from: 0 };
    draws.set(db.index, draw);
    [drawn] = draw.names.take(context, 0, 1);
  }
  if (drawn === undefined) return [];
  draw.from = drawn[0] + 1;
  return [drawn[1]];
}

/** The work of the last `scanInOrder` or `drawInOrder`; 0 if the call was neither. */
export function orderingSteps({ context }: WorkMeter): number {
  const view = context.part?.allShards;
  if (view?.isOrdered !== true) return 0;
  const round = roundOf(view);
  const { steps } = round;
  round.steps = 0;
  return steps;
}

/** The names of one database that match a pattern. Deleted keys are dropped when a call comes upon them. */
class SortedNames {
  readonly #view: AllShardsView;
  readonly #db: Database;
  readonly #pattern: string;
  readonly #positionOf: (name: string) => number;
  #placed: PlacedName[] = [];
  /** It has the keys that were created up to this one. */
  #lastSequence = -Infinity;

  constructor(view: AllShardsView, db: Database, pattern: string, positionOf: (name: string) => number) {
    this.#view = view;
    this.#db = db;
    this.#pattern = pattern;
    this.#positionOf = positionOf;
  }

  /** As `scanInOrder`. */
  take(context: DataContext, from: number, count: number): readonly PlacedName[] {
    this.#addCreated(context);
    const placed = this.#placed;
    const first = countBelow(placed, from);
    let [kept, at] = [first, first];
    for (; at < placed.length && (kept - first < count || placed[at]![0] === placed[kept - 1]![0]); at++)
      if (this.#view.has(this.#db, placed[at]![1])) placed[kept++] = placed[at]!;
    placed.splice(kept, at - kept);
    this.#charge((at - first) * stepsPerName + (at > kept ? placed.length * stepsPerMovedName : 0));
    return placed.slice(first, kept);
  }

  #addCreated(context: DataContext): void {
    const db = this.#db;
    const createdCount = db.lastSequence - this.#lastSequence;
    if (createdCount > insertedMax) {
      this.#charge(db.size * stepsPerName);
      this.#placed = this.#matching(context, this.#view.namesIn(db)).sort(compare);
    } else if (createdCount > 0) {
      const { entries } = db.listing.scan(0, createdCount, true);
      const created = entries.filter(({ sequence }) => sequence > this.#lastSequence).map(({ key }) => key);
      for (const each of this.#matching(context, created)) this.#insert(each);
    }
    this.#lastSequence = db.lastSequence;
  }

  #matching({ budget }: DataContext, names: Iterable<string>): PlacedName[] {
    const cost = globCost(this.#pattern);
    const found: PlacedName[] = [];
    let steps = 0;
    try {
      for (const name of names) {
        steps += stepsPerName + globSteps(cost, name.length);
        if (matchesKeyPattern(this.#pattern, name, budget)) found.push([this.#positionOf(name), name]);
      }
    } finally {
      this.#charge(steps + found.length * stepsPerSortedName);
    }
    return found;
  }

  #insert(name: PlacedName): void {
    const placed = this.#placed;
    let at = countBelow(placed, name[0]);
    while (at < placed.length && compare(placed[at]!, name) < 0) at++;
    if (placed[at]?.[1] !== name[1]) placed.splice(at, 0, name);
    this.#charge(placed.length * stepsPerMovedName);
  }

  #charge(steps: number): void {
    roundOf(this.#view).steps += steps;
  }
}

/** By position, and then by name: the same order on every replica. */
export function compare(one: PlacedName, other: PlacedName): number {
  return one[0] - other[0] || (one[1] === other[1] ? 0 : one[1] < other[1] ? -1 : 1);
}

/** How many of the sorted names are before the position. */
export function countBelow(all: readonly PlacedName[], position: number): number {
  let low = 0;
  for (let high = all.length; low < high;) {
    const middle = (low + high) >>> 1;
    if (all[middle]![0] < position) low = middle + 1;
    else high = middle;
  }
  return low;
}
