// Finds the values that a JSONPath selects. A short path can ask for work that is a power of the document's size (`$..*..*..*`), so
// steps are counted, from the path and the document alone, and limited.

import {
  areEqual,
  isNumber,
  type Json,
  JsonError,
  type JsonObject,
  numericOf,
  sizeOf,
  valueBytes,
} from "./json.ts";
import type { Comparison, Filter, JsonPath, Operand, Segment, Selector } from "./path-syntax.ts";
import { patternOf } from "./patterns.ts";

/** A selected value and where it is. */
export interface Match {
  readonly value: Json;
  /** Null for the root; else its value is an array or an object. */
  readonly parent: Match | null;
  /** Its index or name there. */
  readonly key: string | number;
}

/** Of one path in one document: a step visits a value, or compares a few bytes. They take about half a second. */
const stepsMax = 10_000_000;
const bytesPerStep = 16;
const compileSteps = 2000;
const tooManySteps = `ERR JSONPath needs more than ${stepsMax} steps: use a more specific path`;
/** A path may select so many values more than the document has. That bounds the memory of a selection by the document's. */
const repeatedMatchesMax = 100_000;
const tooManyMatches = "ERR JSONPath selects the same values too often: use a more specific path";

/** The steps of all selections so far. Scripts are charged by its growth during a call. */
export const selectionSteps = { count: 0 };

/** In document order, as often as the path selects them. Throws JsonError. */
export function selectMatches(path: JsonPath, root: Json): readonly Match[] {
  if (path.steps === null) return new Selection(root).select(path.segments, root);
  let match: Match | null = { value: root, parent: null, key: "" };
  for (let at = 0; at < path.steps.length && match !== null; at++) match = childOf(match, path.steps[at]!);
  return match === null ? [] : [match];
}

/** As `selectMatches`. */
export function selectValues(path: JsonPath, root: Json): Json[] {
  return selectMatches(path, root).map(({ value }) => value);
}

/** A negative index counts from the end, and stops at the first element, as in Redis. */
function childOf(parent: Match, wanted: string | number): Match | null {
  const container = parent.value;
  if (typeof wanted === "string") {
    const value = container instanceof Map ? container.get(wanted) : undefined;
    return value === undefined ? null : { value, parent, key: wanted };
  }
  if (!Array.isArray(container)) return null;
  const key = placeIn(container, wanted);
  return key < container.length ? { value: container[key]!, parent, key } : null;
}

function placeIn({ length }: readonly Json[], index: number): number {
  return index < 0 ? Math.max(0, length + index) : Math.min(index, length);
}

function isContainer(value: Json): value is Json[] | JsonObject {
  return Array.isArray(value) || value instanceof Map;
}

class Selection {
  readonly #root: Json;
  #stepsLeft = stepsMax;
  #matchesMax = repeatedMatchesMax;
  /** Operands that do not depend on the current value are evaluated once. */
  readonly #ofRoot = new Map<Operand, readonly Json[]>();
  #lastPattern: string | null = null;

  constructor(root: Json) {
    this.#root = root;
  }

  select(segments: readonly Segment[], start: Json): readonly Match[] {
    let matches: readonly Match[] = [{ value: start, parent: null, key: "" }];
    for (const segment of segments) {
      const found: Match[] = [];
      for (const match of matches) {
        this.#apply(segment, match, found);
        if (found.length > this.#matchesMax) this.#raiseMatchesMax(found.length);
      }
      if (found.length === 0) return found;
      matches = found;
    }
    return matches;
  }

  /** The document is measured only when that matters. */
  #raiseMatchesMax(count: number): void {
    this.#matchesMax = repeatedMatchesMax + sizeOf(this.#root) / valueBytes;
    if (count > this.#matchesMax) throw new JsonError(tooManyMatches);
  }

  #apply(segment: Segment, parent: Match, found: Match[]): void {
    const container = parent.value;
    if (!isContainer(container)) return;
    for (const selector of segment.selectors) this.#applySelector(selector, parent, container, found);
    if (!segment.isDeep) return;
    container.forEach((value: Json, key: string | number) => {
      this.#spend(1);
      if (isContainer(value)) this.#apply(segment, { value, parent, key }, found);
    });
  }

  #applySelector(selector: Selector, parent: Match, container: Json[] | JsonObject, found: Match[]): void {
    this.#spend(1);
    if (selector.kind === "child") {
      const child = childOf(parent, selector.key);
      if (child !== null) found.push(child);
    } else if (selector.kind !== "slice")
      container.forEach((value: Json, key: string | number) => {
        this.#spend(2);
        if (selector.kind === "all" || this.#holds(selector.filter, value))
          found.push({ value, parent, key });
      });
    else if (Array.isArray(container)) {
      const end = placeIn(container, selector.end);
      for (let key = placeIn(container, selector.start); key < end; key += selector.step) {
        this.#spend(2);
        found.push({ value: container[key]!, parent, key });
      }
    }
  }

  #holds(filter: Filter, current: Json): boolean {
    this.#spend(1);
    switch (filter.kind) {
      case "and":
        return filter.parts.every((part) => this.#holds(part, current));
      case "or":
        return filter.parts.some((part) => this.#holds(part, current));
      case "not":
        return !this.#holds(filter.part, current);
      case "exists":
        return this.#valuesOf(filter.operand, current).length > 0;
      case "compare": {
        const rights = this.#valuesOf(filter.right, current);
        return this.#valuesOf(filter.left, current).some((left) =>
          rights.some((right) => this.#compares(left, filter.operator, right)),
        );
      }
    }
  }

  #valuesOf(operand: Operand, current: Json): readonly Json[] {
    if (operand.kind === "literal") return [operand.value];
    const known = this.#ofRoot.get(operand);
    if (known !== undefined) return known;
    const start = operand.kind === "root" ? this.#root : current;
    const values = this.select(operand.segments, start).map(({ value }) => value);
    if (operand.kind === "root") this.#ofRoot.set(operand, values);
    return values;
  }

  #compares(left: Json, operator: Comparison, right: Json): boolean {
    this.#spend(1);
    if (operator === "=~")
      return typeof left === "string" && typeof right === "string" && this.#matches(left, right);
    const areTexts = typeof left === "string" && typeof right === "string";
    if (areTexts) this.#spend(Math.floor(Math.min(left.length, right.length) / bytesPerStep));
    else if (isContainer(left) && isContainer(right)) this.#spend(Math.floor(sizeOf(left) / valueBytes));
    if (operator === "==" || operator === "!=") return areEqual(left, right) === (operator === "==");
    if (operator.endsWith("=") && areEqual(left, right)) return true;
    const [low, high] = operator.startsWith("<") ? [left, right] : [right, left];
    if (isNumber(low) && isNumber(high)) return numericOf(low) < numericOf(high);
    return typeof low === "string" && typeof high === "string" && low < high;
  }

  #matches(text: string, source: string): boolean {
    const pattern = patternOf(source);
    // A pattern may come from the document, and be another one each time.
    if (source !== this.#lastPattern)
      this.#spend(compileSteps + 100 * source.length + 10 * (pattern?.size ?? 0));
    this.#lastPattern = source;
    if (pattern === null) return false;
    this.#spend(Math.ceil(((text.length + 1) * pattern.size) / bytesPerStep));
    return pattern.test(text);
  }

  #spend(steps: number): void {
    selectionSteps.count += steps;
    this.#stepsLeft -= steps;
    if (this.#stepsLeft < 0) throw new JsonError(tooManySteps);
  }
}
