// The documents of an index as the source of an aggregation's rows.

import type { Budget } from "../../base/budget.ts";
import type { Sliced } from "../../base/slices.ts";
import { formatJson } from "../../values/json/format.ts";
import { isNumber, type Json, numericOf } from "../../values/json/json.ts";
import { numberOf, shown } from "../arguments.ts";
import type { Document } from "../document.ts";
import type { IndexView } from "../index-view.ts";
import { SearchError } from "../limits.ts";
import type { Matches } from "../query/executor.ts";
import type { StoredDocuments } from "../stored-documents.ts";
import type { Reader, Source } from "./pipeline.ts";
import type { Input } from "./plan.ts";
import { bytesOf, type Cell } from "./values.ts";

export interface SourceOptions {
  readonly dialect: number;
  readonly loadsAll: boolean;
}

const stepsPerField = 20;

/** For one aggregation. */
export class DocumentSource implements Source {
  readonly stored: StoredDocuments;
  readonly #view: IndexView;
  readonly #matches: Matches;
  readonly #options: SourceOptions;

  constructor(view: IndexView, matches: Matches, options: SourceOptions) {
    this.stored = view.stored;
    this.#view = view;
    this.#matches = matches;
    this.#options = options;
  }

  forEach(visit: (document: number) => void): Sliced {
    return this.#matches.forEach(visit);
  }

  keyOf(document: number): string {
    return this.#view.keyOf(document);
  }

  readerOf({ kind, source, use }: Input): Reader {
    const view = this.#view;
    const { dialect, loadsAll } = this.#options;
    const { fields, keyType } = view.contents.schema;
    if (kind === "score") return { fromIndex: (id) => this.#matches.scoreOf(id) };
    if (kind === "content") return contentReader(dialect);
    if (source === "__key") return { fromIndex: (id) => view.keyOf(id) };
    const distances = this.#matches.distances.get(source);
    if (distances !== undefined) return { fromIndex: (id) => distances.get(id) };
    const field = fields.get(source);
    if (kind === "named" && field === undefined && !loadsAll)
      throw new SearchError(`Property \`${shown(source)}\` not loaded nor in schema`);
    const isNumeric = field?.type === "NUMERIC";
    // As in Redis, a hash's SORTABLE field that is not loaded has the value that the index sorts by, which may be in lower case.
    const isSortable = keyType === "HASH" && !loadsAll && field?.flags.has("SORTABLE") === true;
    if (kind === "named" && (isNumeric || isSortable)) {
      const sortKeyOf = view.sortKeysOf(source);
      return { fromIndex: (id) => sortKeyOf(id) ?? undefined };
    }
    const identifier = view.identifierOf(source);
    if (keyType === "JSON" && (identifier === "$" || (dialect >= 3 && use === "reply")))
      return textReader(identifier, dialect);
    return valueReader(identifier, isNumeric);
  }
}

// A cursor keeps these readers, so they are made where no closure can keep the index's contents in memory.

function contentReader(dialect: number): Reader {
  return { fromDocument: (document, budget) => charged(document.content(dialect), budget) };
}

function textReader(identifier: string, dialect: number): Reader {
  return {
    fromDocument: (document, budget) => charged(document.text(identifier, dialect) ?? undefined, budget),
  };
}

function valueReader(identifier: string, isNumeric: boolean): Reader {
  const fromDocument = (document: Document, budget: Budget): Cell =>
    charged(cellOf(document.select(identifier)[0], isNumeric), budget);
  return { fromDocument };
}

function charged(cell: Cell, budget: Budget): Cell {
  budget.spend(stepsPerField + (bytesOf(cell) >>> 2));
  return cell;
}

/** An integer that a double cannot hold stays a text. */
export function cellOf(value: Json | undefined, isNumeric: boolean): Cell {
  if (value === undefined || value === null) return value;
  if (typeof value === "string") return isNumeric ? (numberOf(value) ?? value) : value;
  if (typeof value === "boolean") return Number(value);
  if (!isNumber(value)) return formatJson(value);
  const number = numericOf(value);
  return typeof number === "number" || isNumeric ? Number(number) : String(number);
}
