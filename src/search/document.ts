// The value of a key as an index sees it: a hash or a JSON document, read by field names or JSONPaths. Valid until the keyspace changes.

import type { Budget } from "../base/budget.ts";
import type { KeyEntry } from "../keyspace/key-entry.ts";
import { HashValue } from "../values/hash/hash-value.ts";
import { compact, formatJson } from "../values/json/format.ts";
import { JsonValue } from "../values/json/json-value.ts";
import { isNumber, type Json, numericOf } from "../values/json/json.ts";
import { collectValues, type Tree } from "../values/json/path-selection.ts";
import { parsePath } from "../values/json/path-syntax.ts";
import { valueBytes } from "../values/json/sizes.ts";

/** The type of the keys that an index covers. */
export type KeyType = "HASH" | "JSON";

const stepsPerPathByte = 10;

/** Methods that take a JSONPath throw JsonError if it is invalid or takes too many steps, and BudgetError. */
export class Document {
  readonly #value: HashValue | JsonValue;
  readonly #budget: Budget;
  #tree: Tree | undefined;

  constructor(value: HashValue | JsonValue, budget: Budget) {
    this.#budget = budget;
    this.#value = value;
  }

  /** Null for a key of another type. */
  static of(entry: KeyEntry, keyType: KeyType, budget: Budget): Document | null {
    if (!hasType(entry, keyType)) return null;
    const { value } = entry;
    return value instanceof HashValue || value instanceof JsonValue ? new Document(value, budget) : null;
  }

  /** The value of a hash's field, or all that a JSONPath selects. */
  select(identifier: string): readonly Json[] {
    const value = this.#value;
    if (value instanceof HashValue) {
      const text = value.get(identifier);
      return text === undefined ? [] : [text];
    }
    const budget = this.#budget;
    this.#tree ??= { root: value.transientRoot, bytes: value.bytes };
    // A long path is parsed each time.
    budget.spend(stepsPerPathByte * identifier.length);
    const values = collectValues(parsePath(identifier), this.#tree, budget);
    // They are not kept beyond this document.
    budget.release(values.length * valueBytes);
    return values;
  }

  /** The same as a reply has it; null if there is none. Of JSON that is the first value, and from dialect 3 on an array of all. */
  text(identifier: string, dialect: number): string | null {
    const value = this.#value;
    if (value instanceof HashValue) return value.get(identifier) ?? null;
    if (identifier === "$") return dialect >= 3 ? `[${value.text}]` : value.text;
    const values = this.select(identifier);
    if (dialect >= 3 && values.length > 0) return this.#formatted([...values]);
    const [first = null] = values;
    if (first === null || typeof first === "string") return first;
    if (typeof first === "boolean") return first ? "1" : "0";
    return isNumber(first) ? String(numericOf(first)) : this.#formatted(first);
  }

  /** Names and values in turn: all fields of a hash, or `$` and the JSON text. */
  content(dialect: number): string[] {
    const value = this.#value;
    if (value instanceof JsonValue) return ["$", this.text("$", dialect)!];
    const content: string[] = [];
    for (let position = value.first(); position >= 0; position = value.next(position))
      content.push(value.fieldAt(position), value.valueAt(position));
    return content;
  }

  /** The caller reserves what it keeps. */
  #formatted(json: Json): string {
    const budget = this.#budget;
    const { reservedBytes } = budget;
    const text = formatJson(json, compact, budget);
    budget.release(budget.reservedBytes - reservedBytes);
    return text;
  }
}

/** Whether an index on `keyType` takes keys of this type. */
export function hasType({ type }: KeyEntry, keyType: KeyType): boolean {
  return type === (keyType === "HASH" ? "hash" : "rejson-rl");
}
