// Finds the values that a JSONPath selects. A short path can ask for work that is a power of the document's size (`$..*..*..*`), so
// steps are counted, from the path and the document alone. They are limited for each path, and by the command's budget.

import type { Budget } from "../../base/budget.ts";
import { checkMemoryLeft, requireUnlessSmall } from "../working-memory.ts";
import { JsonObject } from "./json-object.ts";
import { areEqual, isContainer, isNumber, type Json, JsonLimitError, numericOf } from "./json.ts";
import type { Comparison, Filter, JsonPath, Operand, Segment, Selector } from "./path-syntax.ts";
import { type Pattern, patternOf } from "./patterns.ts";
import { sizeOf, valueBytes } from "./sizes.ts";

/** What paths select in. */
export interface Tree {
  readonly root: Json;
  /** `sizeOf` the root. */
  readonly bytes: number;
}

/** A selected value and where it is. */
export interface Match {
  readonly value: Json;
  /** Null for the root; else its value is an array or an object. */
  readonly parent: Match | null;
  /** Its index or name there. */
  readonly key: string | number;
  /** In how many containers it is. */
  readonly level: number;
}

/** Of one path in one document: a step visits a value, or compares a few bytes. They take about half a second. */
const stepsMax = 10_000_000;
const bytesPerStep = 16;
const compileSteps = 2000;
const tooManySteps = `ERR JSONPath needs more than ${stepsMax} steps: use a more specific path`;
/** A path may select so many values more than the document has. That bounds the memory of a selection by the document's. */
const repeatedMatchesMax = 100_000;
const tooManyMatches = "ERR JSONPath selects the same values too often: use a more specific path";

/** What a step takes from the command's budget, and a match of its memory. */
export const budgetStepsPerStep = 12;
const bytesPerMatch = 64;
/** What it takes beyond that in an array which has grown many times, and what the next copy of the array takes. */
const listedBytesPerMatch = 40;
const grownBytesPerMatch = 12;
const matchesPerCheck = 2048;
/** What matching a regular expression takes from the budget beside its steps: each time, and for each pair of a byte and an instruction. */
const budgetStepsPerMatch = 100;
const budgetStepsPerPair = 2;

/** In document order, as often as the path selects them. Throws JsonError or BudgetError. */
export function selectMatches(path: JsonPath, tree: Tree, budget: Budget): readonly Match[] {
  const { root } = tree;
  if (path.steps === null) return new Selection(root, tree.bytes, budget).select(path.segments, root);
  let match: Match | null = { value: root, parent: null, key: "", level: 0 };
  for (let at = 0; at < path.steps.length && match !== null; at++) match = childOf(match, path.steps[at]!);
  return match === null ? [] : [match];
}

/** As `selectMatches`. */
export function selectValues(path: JsonPath, tree: Tree, budget: Budget): Json[] {
  const { reservedBytes } = budget;
  const values = selectMatches(path, tree, budget).map(({ value }) => value);
  // The matches have survived collections, so their memory is not free yet.
  requireUnlessSmall(budget, budget.reservedBytes - reservedBytes);
  budget.release(budget.reservedBytes - reservedBytes);
  budget.reserve(values.length * valueBytes);
  return values;
}

/** The result of `selectValues`, for a reader that is never logged. It keeps no places, so it needs an eighth of the memory. */
export function collectValues(path: JsonPath, tree: Tree, budget: Budget): Json[] {
  if (path.steps !== null) return selectValues(path, tree, budget);
  const { reservedBytes } = budget;
  const values: Json[] = [];
  new Selection(tree.root, tree.bytes, budget).collect(path.segments, 0, tree.root, values);
  budget.release(budget.reservedBytes - reservedBytes - values.length * valueBytes);
  return values;
}

/** A negative index counts from the end, and stops at the first element, as in Redis. */
function childOf(parent: Match, wanted: string | number): Match | null {
  const container = parent.value;
  const value = valueIn(container, wanted);
  if (value === undefined) return null;
  const key = typeof wanted === "string" ? wanted : placeIn(container as Json[], wanted);
  return { value, parent, key, level: parent.level + 1 };
}

function valueIn(container: Json, wanted: string | number): Json | undefined {
  if (typeof wanted === "string") return container instanceof JsonObject ? container.get(wanted) : undefined;
  return Array.isArray(container) ? container[placeIn(container, wanted)] : undefined;
}

function placeIn({ length }: readonly Json[], index: number): number {
  return index < 0 ? Math.max(0, length + index) : Math.min(index, length);
}

const several = Symbol("several");

class Selection {
  readonly #root: Json;
  readonly #budget: Budget;
  readonly #matchesMax: number;
  #stepsLeft = stepsMax;
  #operandDepth = 0;
  /** Operands that do not depend on the current value are evaluated once. */
  readonly #ofRoot = new Map<Operand, readonly Json[]>();
  #lastSource: string | null = null;
  #lastPattern: Pattern | null = null;

  constructor(root: Json, bytes: number, budget: Budget) {
    this.#root = root;
    this.#budget = budget;
    this.#matchesMax = repeatedMatchesMax + bytes / valueBytes;
  }

  select(segments: readonly Segment[], start: Json): readonly Match[] {
    let matches: readonly Match[] = [{ value: start, parent: null, key: "", level: 0 }];
    for (const segment of segments) {
      const found: Match[] = [];
      for (const match of matches) {
        this.#apply(segment, match, found);
        if (found.length > this.#matchesMax) throw new JsonLimitError(tooManyMatches);
      }
      if (found.length === 0) return found;
      matches = found;
    }
    return matches;
  }

  /** Adds what the segments from `at` on select in `start`, depth first. */
  collect(segments: readonly Segment[], at: number, start: Json, found: Json[]): void {
    const segment = segments[at];
    if (segment === undefined) {
      this.#budget.reserve(valueBytes);
      if (found.push(start) > this.#matchesMax) throw new JsonLimitError(tooManyMatches);
    } else if (isContainer(start)) {
      const visit = (value: Json): void => this.collect(segments, at + 1, value, found);
      for (const selector of segment.selectors) this.#forEachSelected(selector, start, visit);
      if (!segment.isDeep) return;
      start.forEach((value: Json) => {
        this.#spend(1);
        if (isContainer(value)) this.collect(segments, at, value, found);
      });
    }
  }

  #apply(segment: Segment, parent: Match, found: Match[]): void {
    const container = parent.value;
    if (!isContainer(container)) return;
    const level = parent.level + 1;
    const add = (value: Json, key: string | number): void => {
      this.#budget.reserve(bytesPerMatch);
      if (found.push({ value, parent, key, level }) % matchesPerCheck === 0) this.#checkMemory(found.length);
    };
    for (const selector of segment.selectors) this.#forEachSelected(selector, container, add);
    if (!segment.isDeep) return;
    container.forEach((value: Json, key: string | number) => {
      this.#spend(1);
      if (isContainer(value)) this.#apply(segment, { value, parent, key, level }, found);
    });
  }

  /** The matches of an operand are garbage soon. */
  #checkMemory(count: number): void {
    if (this.#operandDepth === 0) this.#budget.require(matchesPerCheck * listedBytesPerMatch);
    checkMemoryLeft(this.#budget, count * grownBytesPerMatch);
  }

  #forEachSelected(
    selector: Selector,
    container: Json[] | JsonObject,
    visit: (value: Json, key: string | number) => void,
  ): void {
    this.#spend(1);
    if (selector.kind === "child") {
      const { key } = selector;
      const value = valueIn(container, key);
      if (value !== undefined)
        visit(value, typeof key === "string" ? key : placeIn(container as Json[], key));
    } else if (selector.kind !== "slice")
      container.forEach((value: Json, key: string | number) => {
        this.#spend(2);
        if (selector.kind === "all" || this.#holds(selector.filter, value)) visit(value, key);
      });
    else if (Array.isArray(container)) {
      const end = placeIn(container, selector.end);
      for (let key = placeIn(container, selector.start); key < end; key += selector.step) {
        this.#spend(2);
        visit(container[key]!, key);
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
      case "exists": {
        const value = this.#valueOf(filter.operand, current);
        return value === several ? this.#valuesOf(filter.operand, current).length > 0 : value !== undefined;
      }
      case "compare":
        return this.#holdsForSome(filter, current);
    }
  }

  #holdsForSome(filter: Extract<Filter, { kind: "compare" }>, current: Json): boolean {
    const right = this.#valueOf(filter.right, current);
    const rights = right === several ? this.#valuesOf(filter.right, current) : null;
    const left = this.#valueOf(filter.left, current);
    if (left !== several && right !== several)
      return left !== undefined && right !== undefined && this.#compares(left, filter.operator, right);
    const lefts = left === several ? this.#valuesOf(filter.left, current) : left === undefined ? [] : [left];
    const others = rights ?? (right === undefined ? [] : [right as Json]);
    return (
      others.length > 0 &&
      lefts.some((one) => others.some((other) => this.#compares(one, filter.operator, other)))
    );
  }

  /** The one value of a literal, or of names and indexes from the current value, without allocating; with the steps of `#valuesOf`. */
  #valueOf(operand: Operand, current: Json): Json | undefined | typeof several {
    if (operand.kind === "literal") return operand.value;
    const { steps } = operand;
    if (operand.kind === "root" || steps === null) return several;
    let value: Json | undefined = current;
    for (let at = 0; at < steps.length && value !== undefined; at++) {
      if (isContainer(value)) this.#spend(1);
      value = valueIn(value, steps[at]!);
    }
    return value;
  }

  #valuesOf(operand: Operand, current: Json): readonly Json[] {
    if (operand.kind === "literal") return [operand.value];
    const known = this.#ofRoot.get(operand);
    if (known !== undefined) return known;
    const budget = this.#budget;
    const { reservedBytes } = budget;
    const start = operand.kind === "root" ? this.#root : current;
    this.#operandDepth++;
    const values = this.select(operand.segments, start).map(({ value }) => value);
    this.#operandDepth--;
    budget.release(budget.reservedBytes - reservedBytes);
    if (operand.kind === "current") return values;
    budget.reserve(values.length * valueBytes);
    this.#ofRoot.set(operand, values);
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
    const budget = this.#budget;
    // A pattern may come from the document, and be another one each time.
    if (source !== this.#lastSource) {
      this.#lastPattern = patternOf(source, budget);
      this.#lastSource = source;
      this.#spend(compileSteps + 100 * source.length + 10 * (this.#lastPattern?.size ?? 0));
    }
    const pattern = this.#lastPattern;
    if (pattern === null) return false;
    const pairs = (text.length + 1) * pattern.size;
    this.#spend(Math.ceil(pairs / bytesPerStep));
    if (budget.isLimited) budget.spend(budgetStepsPerMatch + pairs * budgetStepsPerPair);
    return pattern.test(text);
  }

  #spend(steps: number): void {
    this.#stepsLeft -= steps;
    if (this.#stepsLeft >= 0) return this.#budget.spend(steps * budgetStepsPerStep);
    this.#budget.spentSteps += steps * budgetStepsPerStep;
    throw new JsonLimitError(tooManySteps);
  }
}
