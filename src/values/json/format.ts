// Writes JSON text as Redis does, as a byte string.

import { type Json, JsonError, type JsonNumber, WholeFloat } from "./json.ts";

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

/** Throws JsonError when the text is longer than `outputBytesMax`. */
export function formatJson(value: Json, layout: Layout = compact): string {
  if (!Array.isArray(value) && !(value instanceof Map)) return formatScalar(value);
  const pieces = [];
  let length = 0;
  for (const piece of new Formatter(layout).pieces(value)) {
    length += piece.length;
    if (length > outputBytesMax) throw new JsonError(outputTooLarge);
    pieces.push(piece);
  }
  return pieces.length === 1 ? pieces[0]! : pieces.join("");
}

/** The compact text in pieces of about 32 kB, none of them empty. The value must not change meanwhile. */
export function jsonPieces(value: Json): Generator<string, void, void> {
  return new Formatter(compact).pieces(value);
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
  readonly children: Iterator<[number | string, Json]>;
  readonly closer: string;
  isFirst: boolean;
}

/** Without recursion, so that it can pause anywhere. */
class Formatter {
  readonly #layout: Layout;
  readonly #open: Open[] = [];
  #text = "";

  constructor(layout: Layout) {
    this.#layout = layout;
  }

  *pieces(value: Json): Generator<string, void, void> {
    this.#begin(value);
    while (this.#open.length > 0) {
      if (this.#text.length >= pieceBytesMin) {
        yield this.#text;
        this.#text = "";
      }
      this.#step(this.#open.at(-1)!);
    }
    yield this.#text;
  }

  #step(open: Open): void {
    const next = open.children.next();
    if (next.done === true) {
      this.#open.pop();
      this.#text += open.isFirst ? open.closer : this.#lineStart() + open.closer;
      return;
    }
    const [name, child] = next.value;
    this.#text += open.isFirst ? this.#lineStart() : `,${this.#lineStart()}`;
    open.isFirst = false;
    if (typeof name === "string") this.#text += `${JSON.stringify(name)}:${this.#layout.space}`;
    this.#begin(child);
  }

  #begin(value: Json): void {
    const isArray = Array.isArray(value);
    if (!isArray && !(value instanceof Map)) {
      this.#text += formatScalar(value);
      return;
    }
    this.#text += isArray ? "[" : "{";
    this.#open.push({ children: value.entries(), closer: isArray ? "]" : "}", isFirst: true });
  }

  #lineStart(): string {
    const { indent, newline } = this.#layout;
    if (indent === "") return newline;
    if (indent.length * this.#open.length > outputBytesMax) throw new JsonError(outputTooLarge);
    return newline + indent.repeat(this.#open.length);
  }
}
