// The field names and values that a row of FT.SEARCH returns from its document.

import { formatDouble } from "../../base/numbers/format-double.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { numberOf } from "../../search/arguments.ts";
import type { Document } from "../../search/document.ts";
import type { IndexView } from "../../search/index-view.ts";
import { resultBytesMax, SearchError } from "../../search/limits.ts";
import type { Matches } from "../../search/query/executor.ts";
import { formatJson } from "../../values/json/format.ts";
import { valueDialectOf } from "./expanded-values.ts";
import type { ReturnedField, SearchRequest } from "./search-request.ts";

/** `source` is the schema field that the value belongs to, if there is one. */
type Item = readonly [name: string, text: string, source: string];

/** For one query. */
export class RowContent {
  readonly #view: IndexView;
  readonly #matches: Matches;
  readonly #request: SearchRequest;
  /** As in Redis, distances come first. */
  readonly #returnedFields: readonly ReturnedField[];
  /** By identifier. */
  readonly #textFieldNames = new Map<string, string>();

  /** Throws SearchError. */
  constructor(view: IndexView, matches: Matches, request: SearchRequest) {
    const { schema } = view.contents;
    this.#view = view;
    this.#matches = matches;
    this.#request = request;
    const rankOf = ({ source }: ReturnedField): number => Number(!matches.distances.has(source));
    this.#returnedFields = request.returned?.toSorted((one, other) => rankOf(one) - rankOf(other)) ?? [];
    request.excerpts.check(schema, request.returned?.map(({ source }) => source) ?? null);
    if (request.excerpts.isEmpty) return;
    for (const { identifier, name, type } of schema.fields.values())
      if (type === "TEXT") this.#textFieldNames.set(identifier, name);
  }

  /** Names and values in turn. Throws SearchError or JsonError. */
  of(document: number): string[] {
    const view = this.#view;
    const { excerpts, returned } = this.#request;
    const terms = excerpts.isEmpty ? null : this.#matches.termsOf(document);
    const fields: string[] = [];
    let bytes = 0;
    for (const [name, stored, source] of returned === null
      ? this.#whole(document)
      : this.#returned(document)) {
      const text =
        terms === null
          ? stored
          : excerpts.apply(view, { document, name: source, text: stored, terms }, returned !== null);
      bytes += text.length;
      if (bytes > resultBytesMax) throw new SearchError(searchErrors.resultTooLarge(resultBytesMax));
      view.budget.spend(20 + (text.length >>> 2));
      view.budget.borrow(bytes);
      fields.push(name, text);
    }
    return fields;
  }

  *#returned(document: number): Generator<Item> {
    const view = this.#view;
    let loaded: Document | undefined;
    for (const { source, name } of this.#returnedFields) {
      view.budget.spend(20);
      const distances = this.#matches.distances.get(source);
      let text: string | null;
      if (distances !== undefined)
        text = distances.has(document) ? this.#distanceText(distances.get(document)!) : null;
      else if (source === "__key")
        text = this.#request.isExpanded === true ? formatJson(view.keyOf(document)) : view.keyOf(document);
      else text = this.#valueOf((loaded ??= view.load(document)), source);
      if (text !== null) yield [name, text, source];
    }
  }

  /** As in Redis: the distances, the field that is sorted by, and the document without its language, its payload and, if strict, its score. */
  *#whole(document: number): Generator<Item> {
    const view = this.#view;
    const { isStrict, sortBy } = this.#request;
    const dialect = valueDialectOf(this.#request);
    const { fields, keyType, languageField, payloadField, scoreField } = view.contents.schema;
    for (const [name, distances] of this.#matches.distances)
      if (distances.has(document)) yield [name, this.#distanceText(distances.get(document)!), name];
    const loaded = view.load(document);
    const sorted =
      sortBy === null || this.#matches.distances.has(sortBy.name) ? undefined : fields.get(sortBy.name);
    const first = sorted === undefined ? null : loaded.text(sorted.identifier, dialect);
    if (sorted !== undefined && first !== null) {
      const isCopy = keyType === "HASH" && sorted.identifier !== sorted.name && sorted.type !== "NUMERIC";
      yield [sorted.name, isCopy ? String(view.sortKeysOf(sorted.name)(document)) : first, sorted.name];
    }
    const content = loaded.content(dialect);
    for (let at = 0; at < content.length; at += 2) {
      const name = content[at]!;
      const isHidden =
        keyType === "HASH" &&
        ((name === scoreField && isStrict === true) || name === languageField || name === payloadField);
      if (!isHidden && (first === null || name !== sorted!.name))
        yield [name, content[at + 1]!, this.#textFieldNames.get(name) ?? name];
    }
  }

  /** JSON has no infinity, so there it is a string. */
  #distanceText(distance: number): string {
    if (this.#request.isExpanded !== true) return formatDistance(distance);
    return Number.isFinite(distance) ? String(distance) : `"${formatDouble(distance)}"`;
  }

  /** As in Redis, a NUMERIC field of a hash is written as a number, here unless that would lose digits. */
  #valueOf(loaded: Document, source: string): string | null {
    const { fields, keyType } = this.#view.contents.schema;
    const text = loaded.text(this.#view.identifierOf(source), valueDialectOf(this.#request));
    if (text === null || keyType === "JSON" || fields.get(source)?.type !== "NUMERIC" || text.length > 15)
      return text;
    const number = numberOf(text);
    return number === null ? text : Number.isFinite(number) ? String(number) : formatDouble(number);
  }
}

/** With Redis' 12 significant digits. */
function formatDistance(distance: number): string {
  return String(Number(distance.toPrecision(12)));
}
