// Writes JSON text as Redis does, as a byte string.

import type { Budget } from "../../base/budget.ts";
import { flatCopyOf } from "../../base/byte-strings.ts";
import { checkMemoryLeft, requireUnlessSmall, WorkingMemory } from "../working-memory.ts";
import { isContainer, type Json, JsonLimitError, type JsonNumber, WholeFloat } from "./json.ts";
import { recordGarbage } from "../../base/command-garbage.ts";

/** The options of JSON.GET. */
export interface Layout {
  readonly indent: string;
  readonly newline: string;
  readonly space: string;
}

export const compact: Layout = { indent: "", newline: "", space: "" };

/** Of one reply. A path can select a value together with all its parts, and a layout can be long. */
export const outputBytesMax = 256 * 1024 * 1024;
export const outputTooLarge = `ERR JSON reply would exceed the limit of ${outputBytesMax / 1024 / 1024} MB`;

const pieceBytesMin = 32 * 1024;

/** The pieces, and the whole text. */
const memoryPerByte = 2;
const stepsPerValue = 20;
/** A piece is built as a tree of short strings, which takes ten times the memory. From this length on it is copied, and the tree is garbage. */
const flatBytesMin = 128;
const garbagePerByte = 40;

/**
 * Throws JsonError when the text is longer than `outputBytesMax`. `budget` is needed unless the text is proportional to stored data: for a
 * layout, and for values that may overlap.
 */
export function formatJson(value: Json, layout: Layout = compact, budget: Budget | null = null): string {
  if (!isContainer(value) && budget === null) return formatScalar(value);
  return joined(new Formatter(layout, budget?.isLimited === true ? budget : null), value, budget, null);
}

/** The compact text of a stored value, which only the memory of the machines limits. Throws JsonError or BudgetError. */
export function formatStored(value: Json, budget: Budget): string {
  if (isContainer(value))
    return joined(new Formatter(compact, null), value, budget, new WorkingMemory(budget));
  if (typeof value === "string") requireUnlessSmall(budget, memoryPerByte * value.length);
  return formatScalar(value);
}

function joined(
  formatter: Formatter,
  value: Json,
  budget: Budget | null,
  memory: WorkingMemory | null,
): string {
  const pieces = [];
  let length = 0;
  for (const piece of formatter.pieces(value)) {
    length += piece.length;
    if (length > outputBytesMax) throw new JsonLimitError(outputTooLarge);
    memory?.add(piece.length);
    pieces.push(piece);
  }
  if (pieces.length === 1) return pieces[0]!;
  // The whole text. A formatter with a budget has reserved it already.
  if (budget !== null) (memory === null ? checkMemoryLeft : requireUnlessSmall)(budget, length);
  return pieces.join("");
}

/** The compact text in pieces of about 32 kB, none of them empty. Each ends after a value or a bracket, on which snapshots rely. The value must not change meanwhile. */
export function jsonPieces(value: Json): Generator<string, void, void> {
  return new Formatter(compact, null).pieces(value);
}

/** The shortest digits that read back as the same number; a float has a fraction or an exponent. */
export function formatNumber(value: JsonNumber): string {
  if (value instanceof WholeFloat) return Object.is(value.value, -0) ? "-0.0" : `${value.value}.0`;
  if (typeof value === "bigint" || Number.isSafeInteger(value)) return String(value);
  const magnitude = Math.abs(value);
  if (magnitude < 1e-5 || magnitude >= 1e16) return value.toExponential().replace("e+", "e");
  return Number.isInteger(value) ? `${value}.0` : String(value);
}

function formatScalar(value: null | boolean | string | JsonNumber): string {
  // It escapes quotes, backslashes and control characters, and leaves bytes from 127 on as they are.
  if (typeof value === "string") return JSON.stringify(value);
  return value === null || typeof value === "boolean" ? String(value) : formatNumber(value);
}

/** A container that is being written. */
interface Open {
  /** Of an object: names and values in turn. */
  readonly children: readonly Json[];
  readonly isObject: boolean;
  at: number;
}

/** Without recursion, so that it can pause anywhere. */
class Formatter {
  readonly #layout: Layout;
  readonly #budget: Budget | null;
  readonly #open: Open[] = [];
  #text = "";

  constructor(layout: Layout, budget: Budget | null) {
    this.#layout = layout;
    this.#budget = budget;
  }

  *pieces(value: Json): Generator<string, void, void> {
    this.#begin(value);
    while (this.#open.length > 0) {
      if (this.#text.length >= pieceBytesMin) yield this.#takeText();
      this.#step(this.#open.at(-1)!);
    }
    yield this.#takeText();
  }

  #takeText(): string {
    const text = this.#text;
    this.#budget?.reserve(memoryPerByte * text.length);
    this.#budget?.spend(text.length >>> 2);
    this.#text = "";
    if (text.length < flatBytesMin) return text;
    recordGarbage(garbagePerByte * text.length);
    return flatCopyOf(text);
  }

  #step(open: Open): void {
    const { at, children, isObject } = open;
    if (at === children.length) {
      this.#open.pop();
      this.#text += (at === 0 ? "" : this.#lineStart()) + (isObject ? "}" : "]");
      return;
    }
    this.#text += at === 0 ? this.#lineStart() : `,${this.#lineStart()}`;
    if (isObject) this.#text += `${JSON.stringify(children[open.at++])}:${this.#layout.space}`;
    this.#begin(children[open.at++]!);
  }

  #begin(value: Json): void {
    this.#budget?.spend(stepsPerValue);
    if (!isContainer(value)) {
      this.#text += formatScalar(value);
      return;
    }
    const isObject = !Array.isArray(value);
    this.#text += isObject ? "{" : "[";
    this.#open.push({ children: isObject ? value.members() : value, isObject, at: 0 });
  }

  #lineStart(): string {
    const { indent, newline } = this.#layout;
    if (indent === "") return newline;
    if (indent.length * this.#open.length > outputBytesMax) throw new JsonLimitError(outputTooLarge);
    this.#budget?.borrow(indent.length * this.#open.length);
    return newline + indent.repeat(this.#open.length);
  }
}
