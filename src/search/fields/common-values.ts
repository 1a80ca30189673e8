// The values of a TAG field as the documents have them, as far as they are short and few. An aggregation reads them here, because loading a
// document takes ten times as long. It is a cache: which values it has may differ between nodes.

import type { Json } from "../../values/json/json.ts";
import { IntColumn } from "../storage/columns.ts";
import { Dictionary } from "../storage/dictionary.ts";
import type { Image } from "../storage/image.ts";

const valueCountMax = 4096;
const valueBytesMax = 128;
/** In place of an id. */
const noValue = 0;
const unknown = -1;

/** Four bytes a document, and at most 0.7 MB for the values. */
export class CommonValues {
  readonly #values = new Dictionary();
  /** By document. */
  readonly #ids = new IntColumn();
  /** By id: how many documents have it. */
  readonly #counts = new IntColumn();

  get bytes(): number {
    return this.#values.bytes + this.#ids.bytes + this.#counts.bytes;
  }

  /** `value` is the first that the field's identifier selects; undefined if there is none, or if the document is gone. */
  set(document: number, value: Json | undefined): void {
    const old = this.#ids.get(document);
    const id = value === undefined ? noValue : this.#idOf(value);
    if (id === old) return;
    this.#ids.set(document, id);
    if (id > 0) this.#counts.set(id, this.#counts.get(id) + 1);
    if (old > 0) this.#counts.set(old, this.#counts.get(old) - 1);
    if (old > 0 && this.#counts.get(old) === 0) this.#values.remove(old);
  }

  /** For one query. It gives undefined for a document without a value, and null for one that must be loaded. */
  reader(): (document: number) => string | undefined | null {
    const texts = new Map<number, string>();
    const textOf = (id: number): string => this.#values.texts.get(id);
    return (document) => {
      const id = this.#ids.get(document);
      if (id > 0) return texts.get(id) ?? texts.getOrInsertComputed(id, textOf);
      return id === unknown ? null : undefined;
    };
  }

  transfer(image: Image): void {
    for (const part of [this.#values, this.#ids, this.#counts]) part.transfer(image);
  }

  #idOf(value: Json): number {
    if (typeof value !== "string" || value.length > valueBytesMax) return unknown;
    return (
      this.#values.idOf(value) || (this.#values.size < valueCountMax ? this.#values.add(value) : unknown)
    );
  }
}
