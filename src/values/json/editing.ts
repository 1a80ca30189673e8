// Changes a document at the places that a path has selected, and keeps its size right. The cost is that of the added and removed values,
// whatever the size of the document. A command checks the limits with `admit` before it changes anything, and then calls
// `ownPlaces` or `ownValues`, since a fork may share the tree.

import type { Budget } from "../../base/budget.ts";
import { recordGarbage } from "../../base/command-garbage.ts";
import { requireUnlessSmall } from "../working-memory.ts";
import { JsonObject } from "./json-object.ts";
import type { JsonValue } from "./json-value.ts";
import {
  copyOf,
  depthLimit,
  documentBytesMax,
  isContainer,
  type Json,
  JsonError,
  JsonLimitError,
  tooDeep,
  tooLarge,
} from "./json.ts";
import { type Match, selectMatches, type Tree } from "./path-selection.ts";
import type { JsonPath } from "./path-syntax.ts";
import { Size, sizeOf } from "./sizes.ts";

/** For what a command keeps and does for each match of a path that searches, beside the values. */
const bytesPerMatch = 150;
/** For the value or the array that a change replaces, which only a full collection frees. */
const replacedBytesPerMatch = 50;
/** Of one change. */
const garbageBytes = 200;
/** Of an array that has grown. */
const garbagePerElement = 12;
const stepsPerMatch = 100;
const stepsPerLevel = 4;
/** An array up to this length frees its spare capacity at each removal. */
const shortLengthMax = 32;

/** The length that a longer array has had since its spare capacity was last freed. */
const peakLengths = new WeakMap<Json[], number>();

/** The changes of one command to one document. They count when `end` is called. */
export class Edit implements Tree {
  readonly #document: JsonValue;
  readonly #budget: Budget;
  #root: Json;
  #size: Size;
  readonly #startBytes: number;
  #removedBytes = 0;
  /** The functions that undo each change so far; null unless `allowUndo` was called. */
  #undo: (() => void)[] | null = null;

  /** Those that `#willCopy` has been told of. */
  readonly #announced: Set<Json> | null;
  readonly #willCopy: ((bytes: number) => void) | null;

  /** `willCopy` gets the size of each array and object before its first change, as if the document were shared, and that of replaced values. It may throw. */
  constructor(document: JsonValue, budget: Budget, willCopy: ((bytes: number) => void) | null = null) {
    this.#document = document;
    this.#budget = budget;
    this.#size = document.rootSize;
    this.#startBytes = this.#size.memoryBytes;
    this.#willCopy = willCopy;
    this.#announced = willCopy && new Set();
    willCopy?.(shallowBytesOf(document.root));
    this.#root = document.ownRoot;
    this.#announced?.add(this.#root);
  }

  get root(): Json {
    return this.#root;
  }

  get bytes(): number {
    return this.#size.bytes;
  }

  /** The places to change. Throws JsonError or BudgetError. */
  select(path: JsonPath): readonly Match[] {
    const budget = this.#budget;
    const matches = selectMatches(path, this, budget);
    if (matches.length < 2 || !budget.isLimited) return matches;
    budget.reserve(matches.length * bytesPerMatch);
    requireUnlessSmall(budget, matches.length * replacedBytesPerMatch);
    budget.spend(matches.reduce((steps, { level }) => steps + stepsPerMatch + level * stepsPerLevel, 0));
    return matches;
  }

  /** Throws JsonError unless the document may gain `bytes` while it loses `replaced`, and have a value of `depth` in the place of each of `matches`. */
  admit(bytes: number, depth: number, matches: readonly Match[], replaced: readonly Match[] = []): void {
    const excessBytes = this.#size.bytes + bytes - documentBytesMax;
    if (excessBytes > 0 && excessBytes > replaced.reduce((sum, { value }) => sum + sizeOf(value), 0))
      throw new JsonLimitError(tooLarge);
    if (depth > 0 && matches.some(({ level }) => level + depth >= depthLimit)) throw new JsonError(tooDeep);
  }

  /** Throws BudgetError unless the command may put a value of `size` in `count` places. Its first copy is paid for. */
  admitCopies(size: Size, count: number): void {
    if (count < 2 || !this.#budget.isLimited) return;
    this.#budget.reserve((count - 1) * size.memoryBytes);
    this.#budget.spend((count - 1) * size.bytes);
  }

  /** Throws BudgetError unless the command may move so many elements or bytes for each match. One match alone is bounded by the document. */
  admitMoves<Each extends Match>(matches: readonly Each[], stepsOf: (match: Each) => number): void {
    if (matches.length < 2 || !this.#budget.isLimited) return;
    this.#budget.spend(matches.reduce((steps, match) => steps + stepsOf(match), 0));
  }

  /** Before `replace`: copies the containers around these matches that a fork shares. Their `Match` objects then have the copies. */
  ownPlaces(matches: readonly Match[]): void {
    if (!this.#mayCopy) return;
    for (const { parent } of matches) if (parent !== null) this.#own(parent);
  }

  /** As `ownPlaces`, and also for changes within the selected values. */
  ownValues(matches: readonly Match[]): void {
    if (this.#mayCopy) for (const match of matches) this.#own(match);
  }

  /** From now on only `replace` and `setMember` may change the document, other documents may be used, and `end` or `undo` must follow. */
  allowUndo(): void {
    const root = this.#root;
    const size = new Size(this.#size.bytes, this.#size.overheadBytes);
    this.#document.hold(root);
    this.#undo = [() => this.#document.store(root, size)];
  }

  /** Leaves the document as it was at `allowUndo`. */
  undo(): void {
    for (const revert of this.#undo!.toReversed()) revert();
  }

  /** `value` belongs to the document from now on. */
  replace(match: Match, value: Json, size?: Size): void {
    const container = match.parent?.value;
    recordGarbage(garbageBytes);
    if (container === undefined) {
      this.#removedBytes += this.#size.memoryBytes;
      this.#root = value;
      this.#size = size === undefined ? Size.of(value) : new Size(size.bytes, size.overheadBytes);
    } else if (container instanceof JsonObject) this.setMember(container, match.key as string, value);
    else this.#setElement(container as Json[], match.key as number, value);
  }

  /** Adds a member, or replaces it. */
  setMember(object: JsonObject, name: string, value: Json): void {
    const before = object.get(name);
    if (before === undefined) this.#size.addName(name, object.size + 1);
    else this.#subtract(before);
    this.#size.add(value);
    object.set(name, value);
    this.#undo?.push(() => (before === undefined ? object.delete(name) : object.set(name, before)));
  }

  /** None of the matches is the root, is there twice, or is inside another. */
  remove(matches: readonly Match[]): void {
    this.ownPlaces(matches);
    for (const [container, own] of Map.groupBy(matches, ({ parent }) => parent!.value)) {
      if (container instanceof JsonObject)
        for (const { key } of own) this.#removeMember(container, key as string);
      else if (Array.isArray(container))
        this.#removeElements(container, new Set(own.map(({ key }) => key as number)));
    }
  }

  /** Replaces `count` elements from `at` on with copies of `values`. */
  splice(array: Json[], at: number, count: number, values: readonly Json[] = []): void {
    const lengthBefore = array.length;
    recordGarbage(garbageBytes);
    for (const removed of array.splice(at, count)) this.#subtract(removed);
    const rest = values.length === 0 ? [] : array.splice(at);
    for (const value of values) {
      this.#size.add(value);
      array.push(copyOf(value));
    }
    for (const value of rest) array.push(value);
    if (array.length < lengthBefore) freeSpareCapacity(array, lengthBefore);
  }

  /** Applies a merge patch (RFC 7396), which it does not keep. */
  merge(match: Match, patch: Json): void {
    const target = this.#valueAt(match);
    if (patch instanceof JsonObject && target instanceof JsonObject) this.#mergeMembers(target, patch);
    else this.replace(match, patched(patch));
  }

  end(): void {
    // A fork keeps the values that were replaced, which the size does not show.
    const shrunkBytes = Math.max(0, this.#startBytes - this.#size.memoryBytes);
    this.#willCopy?.(Math.max(0, this.#removedBytes - shrunkBytes));
    this.#document.store(this.#root, this.#size);
  }

  /** Replicas differ in whether the document is shared, so `#willCopy` is told of the same containers in either case. */
  get #mayCopy(): boolean {
    return this.#announced !== null || this.#document.isShared;
  }

  #subtract(value: Json): void {
    const { memoryBytes } = this.#size;
    this.#size.add(value, -1);
    this.#removedBytes += memoryBytes - this.#size.memoryBytes;
  }

  /** Another match may have had the same container copied already. */
  #own(match: { -readonly [Name in keyof Match]: Match[Name] }): void {
    const { key, parent } = match;
    if (parent !== null) this.#own(parent);
    if (!isContainer(match.value)) return;
    const value = (match.value = this.#owned(this.#valueAt(match)));
    if (parent === null) this.#root = value;
    else if (parent.value instanceof JsonObject) parent.value.set(key as string, value);
    else (parent.value as Json[])[key as number] = value;
  }

  #owned(container: Json): Json {
    if (this.#announced?.has(container) === false) this.#willCopy!(shallowBytesOf(container));
    const own = this.#document.owned(container);
    this.#announced?.add(own);
    return own;
  }

  #setElement(array: Json[], at: number, value: Json): void {
    const before = array[at]!;
    this.#subtract(before);
    this.#size.add(value);
    array[at] = value;
    this.#undo?.push(() => void (array[at] = before));
  }

  #mergeMembers(target: JsonObject, patch: JsonObject): void {
    patch.forEach((change, name) => {
      const member = target.get(name);
      if (change === null) this.#removeMember(target, name);
      else if (change instanceof JsonObject && member instanceof JsonObject) {
        const own = this.#owned(member) as JsonObject;
        target.set(name, own);
        this.#mergeMembers(own, change);
      } else this.setMember(target, name, patched(change));
    });
  }

  #removeMember(object: JsonObject, name: string): void {
    const member = object.get(name);
    if (member === undefined) return;
    this.#size.addName(name, object.size, -1);
    this.#subtract(member);
    object.delete(name);
  }

  #removeElements(array: Json[], places: ReadonlySet<number>): void {
    const lengthBefore = array.length;
    let kept = lengthBefore;
    for (const place of places) kept = Math.min(kept, place);
    for (let at = kept; at < lengthBefore; at++) {
      if (places.has(at)) this.#subtract(array[at]!);
      else array[kept++] = array[at]!;
    }
    array.length = kept;
    freeSpareCapacity(array, lengthBefore);
  }

  /** What is there now: an earlier change may have replaced the value that was selected. */
  #valueAt({ parent, key }: Match): Json {
    const container = parent?.value;
    if (Array.isArray(container)) return container[key as number]!;
    return container instanceof JsonObject ? container.get(key as string)! : this.#root;
  }
}

/**
 * The runtime moves an array into less memory only when one change of `length` cuts off more than half of it, and over 64 elements. A plain
 * assignment takes a quicker way, which keeps the memory.
 */
function freeSpareCapacity(array: Json[], lengthBefore: number): void {
  const { length } = array;
  if (lengthBefore > shortLengthMax) {
    const peakLength = Math.max(lengthBefore, peakLengths.get(array) ?? 0);
    if (length > 0.75 * peakLength && length > shortLengthMax) return void peakLengths.set(array, peakLength);
    peakLengths.delete(array);
  }
  array.length = 2 * length + 66;
  Reflect.set(array, "length", length);
  recordGarbage(garbagePerElement * (2 * length + 66));
}

/** What a merge patch makes of a value that is no object. */
function patched(patch: Json): Json {
  if (!(patch instanceof JsonObject)) return copyOf(patch);
  const members: Json[] = [];
  patch.forEach((change, name) => change !== null && members.push(name, patched(change)));
  return new JsonObject(members.slice());
}

/** Each of the matches once, without those that are inside another. */
export function outermost(matches: readonly Match[]): readonly Match[] {
  if (matches.length < 2) return matches;
  const selected = new Set<Json>();
  for (const { value } of matches) if (isContainer(value)) selected.add(value);
  // By key first: a path mostly selects the same name in many objects, or many places of one array.
  const seen = new Map<string | number, Json | Set<Json>>();
  return matches.filter(({ key, parent }) => {
    if (selected.size > 0)
      for (let outer = parent; outer !== null; outer = outer.parent)
        if (selected.has(outer.value)) return false;
    const container = parent!.value;
    const others = seen.get(key);
    if (others instanceof Set) return others.size < others.add(container).size;
    if (others !== container) seen.set(key, others === undefined ? container : new Set([others, container]));
    return others !== container;
  });
}

/** The same matches, each before those that it is inside of: a change of its container may remove it. */
export function innermostFirst<Each extends Match>(matches: readonly Each[]): readonly Each[] {
  if (matches.length < 2) return matches;
  const byLevel = [...Map.groupBy(matches, ({ level }) => level)].toSorted(([one], [other]) => other - one);
  return byLevel.flatMap(([, own]) => own);
}

/** What a copy of the container takes without its children. Part of feature level 20. */
function shallowBytesOf(json: Json): number {
  return Array.isArray(json) ? 64 + 8 * json.length : json instanceof JsonObject ? 64 + 64 * json.size : 0;
}
