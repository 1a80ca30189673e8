// Nested lists as a flat list of texts, for arguments and replies between shards: each list is its length followed by its items.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import type { KeyEvents } from "../../keyspace/feeds/feed.ts";
import type { InnerCall } from "../transactions/codec.ts";

export interface NamedKey {
  readonly dbIndex: number;
  readonly key: string;
}

/** The sum of their lengths. */
export function bytesOfTexts(texts: readonly string[]): number {
  return texts.reduce((sum, { length }) => sum + length, 0);
}

/** Every method returns the writer. */
export class TextWriter {
  readonly texts: string[] = [];

  text(text: string): this {
    this.texts.push(text);
    return this;
  }

  /** A safe integer. */
  number(value: number): this {
    return this.text(String(value));
  }

  flag(isSet: boolean): this {
    return this.text(isSet ? "1" : "0");
  }

  list<Item>(items: readonly Item[], write: (item: Item) => unknown): this {
    this.number(items.length);
    for (const item of items) write(item);
    return this;
  }

  optional<Item>(item: Item | null | undefined, write: (item: Item) => unknown): this {
    return this.list(item == null ? [] : [item], write);
  }

  textList(texts: readonly string[]): this {
    return this.list(texts, (text) => this.text(text));
  }

  keys(keys: readonly NamedKey[]): this {
    return this.list(keys, ({ dbIndex, key }) => this.number(dbIndex).text(key));
  }

  keyEvents(all: readonly KeyEvents[]): this {
    return this.list(all, ({ dbIndex, key, events }) => this.number(dbIndex).text(key).textList(events));
  }

  calls(calls: readonly InnerCall[]): this {
    return this.list(calls, ({ dbIndex, args }) => this.number(dbIndex).textList(args));
  }
}

/** Reads in the order of writing. Never throws: after anything malformed `isValid` is false, and the results mean nothing. */
export class TextReader {
  isValid = true;
  readonly #texts: readonly string[];
  #at: number;

  constructor(texts: readonly string[], from = 0) {
    this.#texts = texts;
    this.#at = from;
  }

  text(): string {
    const text = this.#texts[this.#at++];
    if (text === undefined) this.isValid = false;
    return text ?? "";
  }

  number(max = Number.MAX_SAFE_INTEGER): number {
    const value = parseSafeInteger(this.text());
    if (value !== null && value >= 0 && value <= max) return value;
    this.isValid = false;
    return 0;
  }

  /** Reads the next text only if it is `word`. */
  skips(word: string): boolean {
    const isNext = this.#texts[this.#at] === word;
    if (isNext) this.#at++;
    return isNext;
  }

  flag(): boolean {
    return this.number(1) === 1;
  }

  list<Item>(read: () => Item): Item[] {
    const items: Item[] = [];
    for (let left = this.number(); left > 0 && this.isValid; left--) items.push(read());
    return items;
  }

  /** Also null if the texts end here. */
  optional<Item>(read: () => Item): Item | null {
    return !this.isAtEnd && this.flag() ? read() : null;
  }

  textList(): string[] {
    return this.list(() => this.text());
  }

  key(): NamedKey {
    return { dbIndex: this.number(databaseCount - 1), key: this.text() };
  }

  keys(): NamedKey[] {
    return this.list(() => this.key());
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#texts.length;
  }

  /** How many texts were not read yet. */
  get leftCount(): number {
    return this.#texts.length - this.#at;
  }

  /** None if the texts end here. */
  keyEvents(): KeyEvents[] {
    return this.isAtEnd ? [] : this.list(() => ({ ...this.key(), events: this.textList() }));
  }

  calls(): InnerCall[] {
    return this.list(() => ({ dbIndex: this.number(databaseCount - 1), args: this.textList() }));
  }
}
