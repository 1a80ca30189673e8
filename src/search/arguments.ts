// Reads the arguments of a search command from left to right. Every method throws SearchError for what is missing or malformed.

import { shortened } from "../base/byte-strings.ts";
import { parseSafeInteger } from "../base/numbers/parse-integer.ts";
import { SearchError } from "./limits.ts";

const decimal = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
const infinite = /^[+-]?inf(?:inity)?$/i;

/** A decimal number or an infinity; null for any other text. */
export function numberOf(text: string): number | null {
  if (decimal.test(text)) return Number(text);
  if (!infinite.test(text)) return null;
  return text.startsWith("-") ? -Infinity : Infinity;
}

/** A client's text as an error reply shows it. */
export function shown(text: string): string {
  return shortened(text, 128);
}

/** One for each call. */
export class Arguments {
  readonly #args: readonly string[];
  #at: number;

  constructor(args: readonly string[], from: number = 0) {
    this.#args = args;
    this.#at = from;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#args.length;
  }

  get remainingCount(): number {
    return Math.max(0, this.#args.length - this.#at);
  }

  /** The next argument in upper case, which stays the next; "" at the end. */
  get keyword(): string {
    return this.#args[this.#at]?.toUpperCase() ?? "";
  }

  /** Passes the next argument if it is `keyword`, which is in upper case. */
  take(keyword: string): boolean {
    if (this.#args[this.#at]?.length !== keyword.length || this.keyword !== keyword) return false;
    this.#at++;
    return true;
  }

  /** Here and below, `option` names the argument in errors. */
  text(option: string): string {
    const text = this.#args[this.#at++];
    if (text === undefined) throw badArguments(option, "Expected an argument, but none provided");
    return text;
  }

  number(option: string): number {
    const value = numberOf(this.text(option));
    if (value === null) throw badArguments(option, "Could not convert argument to expected type");
    return value;
  }

  /** An integer from 0 on. */
  count(option: string): number {
    const value = parseSafeInteger(this.text(option));
    if (value === null) throw badArguments(option, "Could not convert argument to expected type");
    if (value < 0) throw badArguments(option, "Value is outside acceptable bounds");
    return value;
  }

  /** A count, and so many arguments. */
  list(option: string): string[] {
    const end = this.count(option) + this.#at;
    if (end > this.#args.length) throw badArguments(option, "Expected an argument, but none provided");
    const list = this.#args.slice(this.#at, end);
    this.#at = end;
    return list;
  }

  /** The error for the next argument. */
  unknown(): SearchError {
    return new SearchError(
      `SEARCH_ARG_UNRECOGNIZED Unknown argument \`${shown(this.#args[this.#at] ?? "")}\``,
    );
  }
}

/** In Redis' form. */
export function badArguments(option: string, problem: string): SearchError {
  return new SearchError(`SEARCH_PARSE_ARGS Bad arguments for ${option}: ${problem}`);
}
