// The value of a key as an index sees it: a hash or a JSON document, read by field names or JSONPaths. Valid until the keyspace changes.

import type { KeyEntry } from "../keyspace/key-entry.ts";
import { HashValue } from "../values/hash/hash-value.ts";
import { formatJson } from "../values/json/format.ts";
import { JsonValue } from "../values/json/json-value.ts";
import { isNumber, type Json, numericOf } from "../values/json/json.ts";
import { selectValues } from "../values/json/path-selection.ts";
import { parsePath } from "../values/json/path-syntax.ts";
import type { Schema } from "./schema.ts";

/** Methods that take a JSONPath throw JsonError if it is invalid or takes too many steps. */
export class Document {
  readonly #value: HashValue | JsonValue;
  #root: Json | undefined;

  constructor(value: HashValue | JsonValue) {
    this.#value = value;
  }

  /** Null for a key of another type. */
  static of(entry: KeyEntry, keyType: Schema["keyType"]): Document | null {
    if (!hasType(entry, keyType)) return null;
    const { value } = entry;
    return value instanceof HashValue || value instanceof JsonValue ? new Document(value) : null;
  }

  /** The value of a hash's field, or all that a JSONPath selects. */
  select(identifier: string): readonly Json[] {
    const value = this.#value;
    if (value instanceof HashValue) {
      const text = value.get(identifier);
      return text === undefined ? [] : [text];
    }
    this.#root ??= value.transientRoot;
    return selectValues(parsePath(identifier), this.#root);
  }

  /** The same as a reply has it; null if there is none. Of JSON that is the first value, and from dialect 3 on an array of all. */
  text(identifier: string, dialect: number): string | null {
    const value = this.#value;
    if (value instanceof HashValue) return value.get(identifier) ?? null;
    if (identifier === "$") return dialect >= 3 ? `[${value.text}]` : value.text;
    const values = this.select(identifier);
    if (dialect >= 3 && values.length > 0) return formatJson([...values]);
    const [first = null] = values;
    if (first === null || typeof first === "string") return first;
    if (typeof first === "boolean") return first ? "1" : "0";
    return isNumber(first) ? String(numericOf(first)) : formatJson(first);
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
}

/** Whether an index on `keyType` takes keys of this type. */
export function hasType({ type }: KeyEntry, keyType: Schema["keyType"]): boolean {
  return type === (keyType === "HASH" ? "hash" : "rejson-rl");
}
