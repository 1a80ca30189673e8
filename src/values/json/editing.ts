// Changes a document at the places that a path has selected, and keeps its size right. The cost is that of the values which come and go,
// whatever the size of the document. A command checks the limits with `admit` before it changes anything.

import type { JsonValue } from "./json-value.ts";
import {
  copyOf,
  depthLimit,
  documentBytesMax,
  type Json,
  JsonError,
  type JsonObject,
  nameSizeOf,
  sizeOf,
  tooDeep,
  tooLarge,
} from "./json.ts";
import type { Match } from "./path-selection.ts";

/** The changes of one command to one document. They count when `end` is called. */
export class Edit {
  readonly #document: JsonValue;
  #root: Json;
  #bytes: number;

  constructor(document: JsonValue) {
    this.#document = document;
    this.#root = document.root;
    this.#bytes = document.bytes;
  }

  get root(): Json {
    return this.#root;
  }

  /** Throws JsonError unless the document may gain `bytes` while it loses `replaced`, and have a value of `depth` in the place of each of `matches`. */
  admit(bytes: number, depth: number, matches: readonly Match[], replaced: readonly Match[] = []): void {
    const excessBytes = this.#bytes + bytes - documentBytesMax;
    if (excessBytes > 0 && excessBytes > replaced.reduce((sum, { value }) => sum + sizeOf(value), 0))
      throw new JsonError(tooLarge);
    if (depth > 0 && matches.some((match) => levelOf(match) + depth >= depthLimit))
      throw new JsonError(tooDeep);
  }

  /** `value` belongs to the document from now on. */
  replace(match: Match, value: Json): void {
    const container = match.parent?.value;
    this.#bytes += sizeOf(value) - (container === undefined ? this.#bytes : sizeOf(this.#valueAt(match)));
    if (Array.isArray(container)) container[match.key as number] = value;
    else if (container instanceof Map) container.set(match.key as string, value);
    else this.#root = value;
  }

  /** Adds a member, or replaces it. */
  setMember(object: JsonObject, name: string, value: Json): void {
    const before = object.get(name);
    this.#bytes += sizeOf(value) + (before === undefined ? nameSizeOf(name) : -sizeOf(before));
    object.set(name, value);
  }

  /** None of the matches is the root, is there twice, or is inside another. */
  remove(matches: readonly Match[]): void {
    for (const [container, own] of Map.groupBy(matches, ({ parent }) => parent!.value)) {
      if (container instanceof Map) for (const { key } of own) this.#removeMember(container, key as string);
      else if (Array.isArray(container))
        this.#removeElements(container, new Set(own.map(({ key }) => key as number)));
    }
  }

  /** Replaces `count` elements from `at` on with copies of `values`. */
  splice(array: Json[], at: number, count: number, values: readonly Json[] = []): void {
    for (const removed of array.splice(at, count)) this.#bytes -= sizeOf(removed);
    const rest = values.length === 0 ? [] : array.splice(at);
    for (const value of values) {
      this.#bytes += sizeOf(value);
      array.push(copyOf(value));
    }
    for (const value of rest) array.push(value);
  }

  /** Applies a merge patch (RFC 7396), which it does not keep. */
  merge(match: Match, patch: Json): void {
    const target = this.#valueAt(match);
    if (patch instanceof Map && target instanceof Map) this.#mergeMembers(target, patch);
    else this.replace(match, patched(patch));
  }

  end(): void {
    this.#document.store(this.#root, this.#bytes);
  }

  #mergeMembers(target: JsonObject, patch: JsonObject): void {
    for (const [name, change] of patch) {
      const member = target.get(name);
      if (change === null) this.#removeMember(target, name);
      else if (change instanceof Map && member instanceof Map) this.#mergeMembers(member, change);
      else this.setMember(target, name, patched(change));
    }
  }

  #removeMember(object: JsonObject, name: string): void {
    const member = object.get(name);
    if (member !== undefined) this.#bytes -= nameSizeOf(name) + sizeOf(member);
    object.delete(name);
  }

  #removeElements(array: Json[], places: ReadonlySet<number>): void {
    let kept = array.length;
    for (const place of places) kept = Math.min(kept, place);
    for (let at = kept; at < array.length; at++) {
      if (places.has(at)) this.#bytes -= sizeOf(array[at]!);
      else array[kept++] = array[at]!;
    }
    array.length = kept;
  }

  /** What is there now: an earlier change may have replaced the value that was selected. */
  #valueAt({ parent, key }: Match): Json {
    const container = parent?.value;
    if (Array.isArray(container)) return container[key as number]!;
    return container instanceof Map ? container.get(key as string)! : this.#root;
  }
}

/** What a merge patch makes of a value that is no object. */
function patched(patch: Json): Json {
  if (!(patch instanceof Map)) return copyOf(patch);
  const object: JsonObject = new Map();
  for (const [name, change] of patch) if (change !== null) object.set(name, patched(change));
  return object;
}

/** In how many containers it is. */
export function levelOf(match: Match): number {
  let level = 0;
  for (let { parent } = match; parent !== null; { parent } = parent) level++;
  return level;
}

/** Each of the matches once, without those that are inside another. */
export function outermost(matches: readonly Match[]): readonly Match[] {
  if (matches.length < 2) return matches;
  const selected = new Set(
    matches.flatMap(({ value }) => (Array.isArray(value) || value instanceof Map ? [value as Json] : [])),
  );
  const seen = new Map<Json | undefined, Set<string | number>>();
  return matches.filter((match) => {
    for (let { parent } = match; parent !== null; { parent } = parent)
      if (selected.has(parent.value)) return false;
    const keys = seen.get(match.parent?.value) ?? new Set();
    seen.set(match.parent?.value, keys);
    return keys.size < keys.add(match.key).size;
  });
}

/** The same matches, each before those that it is inside of: a change of its container may remove it. */
export function innermostFirst<Each extends Match>(matches: readonly Each[]): readonly Each[] {
  if (matches.length < 2) return matches;
  const byLevel = [...Map.groupBy(matches, levelOf)].toSorted(([one], [other]) => other - one);
  return byLevel.flatMap(([, own]) => own);
}
