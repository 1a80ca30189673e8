// The documents of an index as the source of an aggregation's rows.

import type { Budget } from "../../base/budget.ts";
import type { Sliced } from "../../base/slices.ts";
import type { Document } from "../document.ts";
import type { IndexView } from "../index-view.ts";
import { SearchError } from "../limits.ts";
import type { Matches } from "../query/executor.ts";
import type { StoredDocuments } from "../stored-documents.ts";
import { type Reader, type Source, unindexed } from "./pipeline.ts";
import type { Input } from "./plan.ts";
import { bytesOf, type Cell, cellOf } from "./values.ts";

export interface SourceOptions {
  readonly dialect: number;
  readonly loadsAll: boolean;
  /** Every `shown` input of JSON must have a value. */
  readonly isExpanded?: boolean;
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

  readerOf(input: Input): Reader {
    const { kind, source } = input;
    const matches = this.#matches;
    if (kind === "score") return indexReader((id) => matches.scoreOf(id));
    if (kind === "terms") return indexReader((id) => matches.termsOf(id).map(({ text }) => text));
    if (kind === "content") return contentReader(this.#options.dialect);
    if (source === "__key") return indexReader((id) => this.keyOf(id));
    const distances = matches.distances.get(source);
    return distances === undefined ? this.#fieldReaderOf(input) : indexReader((id) => distances.get(id));
  }

  #fieldReaderOf({ kind, source, unknownError, use }: Input): Reader {
    const view = this.#view;
    const { dialect, isExpanded, loadsAll } = this.#options;
    const isHash = view.contents.schema.keyType === "HASH";
    const { commonValues = null, field } = view.contents.fields.get(source) ?? {};
    const identifier = view.identifierOf(source);
    if (unknownError !== null && field === undefined && !loadsAll) throw new SearchError(unknownError);
    const hasSortKeys = field?.flags.has("SORTABLE") === true;
    if (kind === "shown") {
      if (isHash) return indexReader(() => undefined);
      const isPlain = hasSortKeys && unknownError !== null && isExpanded !== true;
      return isPlain ? severalReader(identifier, dialect) : textReader(identifier, dialect);
    }
    if (!isHash && (identifier === "$" || (dialect >= 3 && use === "reply")))
      return textReader(identifier, dialect);
    const isNumeric = field?.type === "NUMERIC";
    // As in Redis, a hash's SORTABLE field that is not loaded has the value that the index sorts by, which may be in lower case.
    const isSortable = isHash && !loadsAll && hasSortKeys;
    if (kind === "named" ? isNumeric || isSortable : isNumeric && isHash && use === "shard") {
      const sortKeyOf = view.sortKeysOf(source);
      return indexReader((id) => sortKeyOf(id) ?? undefined);
    }
    const reader = valueReader(identifier, isNumeric);
    if (commonValues === null) return reader;
    const valueOf = commonValues.reader();
    const fromIndex = (id: number): Cell | typeof unindexed => {
      const value = valueOf(id);
      return value === null ? unindexed : value;
    };
    return { ...reader, fromIndex };
  }
}

function indexReader(fromIndex: (document: number) => Cell): Reader {
  return { fromIndex, fromDocument: null };
}

// A cursor keeps these readers, so they are made where no closure can keep the index's contents in memory.

function contentReader(dialect: number): Reader {
  return { fromIndex: null, fromDocument: (document, budget) => charged(document.content(dialect), budget) };
}

function textReader(identifier: string, dialect: number): Reader {
  const fromDocument = (document: Document, budget: Budget): Cell =>
    charged(document.text(identifier, dialect) ?? undefined, budget);
  return { fromIndex: null, fromDocument };
}

/** As `textReader`, unless there is only one value. As in Redis, a SORTABLE field that is not loaded is then shown as the steps see it. */
function severalReader(identifier: string, dialect: number): Reader {
  const fromDocument = (document: Document, budget: Budget): Cell => {
    const values = document.select(identifier);
    const isOne = values.length === 1 && !Array.isArray(values[0]);
    return isOne ? undefined : charged(document.text(identifier, dialect) ?? undefined, budget);
  };
  return { fromIndex: null, fromDocument };
}

function valueReader(identifier: string, isNumeric: boolean): Reader {
  const fromDocument = (document: Document, budget: Budget): Cell =>
    charged(cellOf(document.select(identifier)[0], isNumeric), budget);
  return { fromIndex: null, fromDocument };
}

function charged(cell: Cell, budget: Budget): Cell {
  budget.spend(stepsPerField + (bytesOf(cell) >>> 2));
  return cell;
}
