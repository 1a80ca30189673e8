// The documents of an index as the source of an aggregation's rows.

import { formatJson } from "../../values/json/format.ts";
import { isNumber, type Json, numericOf } from "../../values/json/json.ts";
import { numberOf, shown } from "../arguments.ts";
import type { Document } from "../document.ts";
import type { IndexView } from "../index-view.ts";
import { SearchError } from "../limits.ts";
import type { Matches } from "../query/executor.ts";
import type { Source } from "./pipeline.ts";
import type { Input } from "./plan.ts";
import { bytesOf, type Cell } from "./values.ts";

export interface SourceOptions {
  readonly dialect: number;
  readonly loadsAll: boolean;
}

const stepsPerField = 20;

export class DocumentSource implements Source {
  readonly #view: IndexView;
  readonly #matches: Matches;
  readonly #options: SourceOptions;
  /** The fields of one document are read one after the other. */
  #loaded: { readonly id: number; readonly document: Document } | null = null;

  constructor(view: IndexView, matches: Matches, options: SourceOptions) {
    this.#view = view;
    this.#matches = matches;
    this.#options = options;
  }

  forEach(visit: (document: number) => void): void {
    this.#matches.forEach(visit);
  }

  keyOf(document: number): string {
    return this.#view.keyOf(document);
  }

  readerOf({ kind, source, use }: Input): (document: number) => Cell {
    const view = this.#view;
    const { dialect, loadsAll } = this.#options;
    const { fields, keyType } = view.contents.schema;
    if (kind === "score") return (id) => this.#matches.scoreOf(id);
    if (kind === "content") return this.#charged((document) => document.content(dialect));
    if (source === "__key") return (id) => view.keyOf(id);
    const distances = this.#matches.distances.get(source);
    if (distances !== undefined) return (id) => distances.get(id);
    const field = fields.get(source);
    if (kind === "named" && field === undefined && !loadsAll)
      throw new SearchError(`Property \`${shown(source)}\` not loaded nor in schema`);
    const isNumeric = field?.type === "NUMERIC";
    // As in Redis, a hash's SORTABLE field that is not loaded has the value that the index sorts by, which may be in lower case.
    const isSortable = keyType === "HASH" && !loadsAll && field?.flags.has("SORTABLE") === true;
    if (kind === "named" && (isNumeric || isSortable)) {
      const sortKeyOf = view.sortKeysOf(source);
      return (id) => sortKeyOf(id) ?? undefined;
    }
    const identifier = view.identifierOf(source);
    if (keyType === "JSON" && (identifier === "$" || (dialect >= 3 && use === "reply")))
      return this.#charged((document) => document.text(identifier, dialect) ?? undefined);
    return this.#charged((document) => cellOf(document.select(identifier)[0], isNumeric));
  }

  #charged(read: (document: Document) => Cell): (id: number) => Cell {
    return (id) => {
      if (this.#loaded?.id !== id) this.#loaded = { id, document: this.#view.load(id) };
      const cell = read(this.#loaded.document);
      this.#view.budget.spend(stepsPerField + (bytesOf(cell) >>> 2));
      return cell;
    };
  }
}

/** An integer that a double cannot hold stays a text. */
function cellOf(value: Json | undefined, isNumeric: boolean): Cell {
  if (value === undefined || value === null) return value;
  if (typeof value === "string") return isNumeric ? (numberOf(value) ?? value) : value;
  if (typeof value === "boolean") return Number(value);
  if (!isNumber(value)) return formatJson(value);
  const number = numericOf(value);
  return typeof number === "number" || isNumeric ? Number(number) : String(number);
}
