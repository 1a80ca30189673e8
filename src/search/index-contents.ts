// The documents of one index and the indexes of their fields, as of the keys that were last given to `update`.

import { type Budget, BudgetError } from "../base/budget.ts";
import { utf8Of } from "../base/byte-strings.ts";
import type { Sliced } from "../base/slices.ts";
import { noPins, type Pins, slotOfName } from "../shard-state/pins.ts";
import { type Json, JsonError } from "../values/json/json.ts";
import { sizeOf } from "../values/json/sizes.ts";
import type { DocumentSource } from "./document-source.ts";
import { CommonValues } from "./fields/common-values.ts";
import { type FieldIndex, relaxedValues } from "./fields/field-index.ts";
import { GeoIndex } from "./fields/geo-index.ts";
import { numberIn, NumericIndex } from "./fields/numeric-index.ts";
import { ShapeIndex } from "./fields/shape-index.ts";
import { TagIndex } from "./fields/tag-index.ts";
import { TextIndex } from "./fields/text-index.ts";
import { VectorFieldIndex } from "./fields/vector-field-index.ts";
import { indexedBytesMax, SearchError } from "./limits.ts";
import type { Field, Schema } from "./schema.ts";
import { FloatColumn, IntColumn } from "./storage/columns.ts";
import { Dictionary } from "./storage/dictionary.ts";
import { Generations } from "./storage/generations.ts";
import { TextColumn } from "./storage/text-column.ts";
import type { VectorIndex } from "./vectors/vector-index.ts";
import { fork, type Image } from "./storage/image.ts";
import { type Language, languageNamed, languages } from "./text/languages.ts";
import { lowerCase, withPairReplaced } from "./words.ts";

export interface IndexedField {
  readonly field: Field;
  readonly index: FieldIndex | null;
  /** For a SORTABLE field that is not NUMERIC: `sortTextOf` each document. */
  readonly sortTexts: TextColumn | null;
  /** For a TAG field. */
  readonly commonValues: CommonValues | null;
  /** For INDEXMISSING: 1 for each document without the field. */
  readonly missing: IntColumn | null;
}

/** How often documents could not be indexed on this node, and the last such case. */
export interface Failures {
  readonly count: number;
  readonly key: string;
  readonly message: string;
}

export const noFailures: Failures = { count: 0, key: "N/A", message: "N/A" };

const failedKeysMax = 100;
/** As in Redis, it is sorted as `ss`. */
const sharpS = utf8Of("ß");

/** Documents are dense ids, which are used again when their keys go. */
export class IndexContents {
  readonly schema: Schema;
  readonly fields: ReadonlyMap<string, IndexedField>;
  /** The id of a key is its document. */
  readonly keys = new Dictionary();
  /** By document; 0 for a key without a TTL. */
  readonly expiryTimesMs = new FloatColumn();
  generations = new Generations();
  /** `strict-redis-modules`: only the JSON documents that Redis would index are indexed. */
  isStrict: boolean;
  /** By document: the version of the key that was indexed. */
  readonly #versions = new FloatColumn();
  #slots = new IntColumn();
  /** The pinned prefixes by which `#slots` were computed. */
  #slotPins: Pick<Pins, "prefixes"> = noPins;
  /** By document: the words in its TEXT fields, by their weights. */
  readonly lengths = new IntColumn();
  totalLength = 0;
  failures = noFailures;
  /** The indexing failures that a field has caused, by its name. */
  fieldFailures = new Map<string, Failures>();
  /** Of the last keys that failed, by key. A build and a write can both bring the same version. */
  #failedVersions = new Map<string, number>();
  /** The field that is being indexed. */
  #fieldName: string | null = null;
  /** By document, with LANGUAGE_FIELD: its position in `languages`. */
  readonly #languages = new IntColumn();
  readonly #scores = new FloatColumn();
  readonly #vectorIndexes: readonly VectorIndex[];

  constructor(schema: Schema, isStrict: boolean = false) {
    this.schema = schema;
    this.isStrict = isStrict;
    const indexed = (field: Field): IndexedField => ({
      field,
      index: newFieldIndex(field, schema, this.generations),
      sortTexts: field.flags.has("SORTABLE") && field.type !== "NUMERIC" ? new TextColumn() : null,
      commonValues: field.type === "TAG" ? new CommonValues() : null,
      missing: field.flags.has("INDEXMISSING") ? new IntColumn() : null,
    });
    this.fields = new Map([...schema.fields].map(([name, field]) => [name, indexed(field)]));
    this.#vectorIndexes = [...this.fields.values()].flatMap(({ index }) =>
      index instanceof VectorFieldIndex ? index.vectors : [],
    );
  }

  /** The slot of each document. O(documents) after the pinned prefixes have changed. */
  slotsBy(pins: Pins): IntColumn {
    const { keys } = this;
    const [old, { prefixes }] = [this.#slotPins.prefixes, pins];
    if (old !== prefixes && JSON.stringify(old) !== JSON.stringify(prefixes)) {
      // A running query keeps the old column.
      this.#slots = new IntColumn();
      for (let document = 1; document < keys.idLimit; document++)
        if (keys.has(document)) this.#slots.set(document, slotOfName(pins, keys.texts.get(document)));
    }
    this.#slotPins = pins;
    return this.#slots;
  }

  /** Changes that HNSW graphs have yet to get. Queries are complete without them, but slower. */
  get graphBacklog(): number {
    return this.#vectorIndexes.reduce((sum, { backlog }) => sum + backlog, 0);
  }

  /** Makes one of those changes; false if there is none. */
  maintainGraphs(): boolean {
    return this.#vectorIndexes.some((vectors) => vectors.maintain());
  }

  /** The memory of what is kept for each document beside its key and its fields. */
  get tableBytes(): number {
    return this.#columns.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  get #columns(): readonly (FloatColumn | IntColumn)[] {
    return [this.expiryTimesMs, this.#versions, this.#slots, this.lengths, this.#scores, this.#languages];
  }

  get bytes(): number {
    let bytes = this.keys.bytes + this.tableBytes;
    for (const { index, sortTexts, commonValues, missing } of this.fields.values())
      bytes +=
        (index?.bytes ?? 0) + (sortTexts?.bytes ?? 0) + (commonValues?.bytes ?? 0) + (missing?.bytes ?? 0);
    return bytes;
  }

  /** What the document's text score is multiplied by. */
  scoreOf(document: number): number {
    return this.schema.scoreField === null ? this.schema.defaultScore : this.#scores.get(document);
  }

  languageOf(document: number): Language {
    return this.schema.languageField === null
      ? this.schema.defaultLanguage
      : languages[this.#languages.get(document)]!;
  }

  /** Of the key as it was indexed; 0 if it is no document. */
  versionOf(key: string): number {
    return this.#versions.get(this.keys.idOf(key));
  }

  /** Equal contents that can be changed while these are read. These must not be changed afterwards. O(pages). */
  fork(): IndexContents {
    const forked = new IndexContents(this.schema);
    fork(this, forked);
    forked.generations.newest++;
    forked.failures = this.failures;
    forked.fieldFailures = this.fieldFailures;
    forked.#failedVersions = this.#failedVersions;
    forked.#slotPins = this.#slotPins;
    return forked;
  }

  transfer(image: Image): void {
    this.generations = image.shared(this.generations);
    const prefixes = image.text(JSON.stringify(this.#slotPins.prefixes));
    if (image.isRestoring) this.#slotPins = { prefixes: JSON.parse(prefixes) as Pins["prefixes"] };
    this.isStrict = image.number(Number(this.isStrict)) === 1;
    this.totalLength = image.number(this.totalLength);
    for (const part of [this.keys, ...this.#columns]) part.transfer(image);
    for (const { index, sortTexts, commonValues, missing } of this.fields.values())
      for (const part of [index, sortTexts, commonValues, missing]) part?.transfer(image);
  }

  /**
   * The key has one of the prefixes. As in Redis, a document with an invalid value is left out. Until the work has ended, the contents must
   * not be queried, forked, saved, or given another key. If the key changes meanwhile, its document is left with any values and version 0.
   */
  *update(source: DocumentSource): Sliced {
    const { key, slices, version } = source;
    const { filter } = this.schema;
    let document = this.keys.idOf(key);
    if (version === 0) return document === 0 ? undefined : yield* this.#remove(document, slices);
    if (document === 0) {
      document = this.keys.add(key);
      this.#slots.set(document, slotOfName(this.#slotPins, key));
    }
    this.expiryTimesMs.set(document, source.expireAtMs);
    this.#fieldName = null;
    try {
      if (filter !== null && !source.passes(filter)) return yield* this.#remove(document, slices);
      yield* this.#setFields(document, source);
      this.#versions.set(document, source.isOutdated ? 0 : version);
    } catch (error) {
      if (!(error instanceof SearchError || error instanceof JsonError || error instanceof BudgetError))
        throw error;
      if (!source.isOutdated) this.#recordFailure(key, version, error.message);
      yield* this.#remove(document, slices);
    }
  }

  #recordFailure(key: string, version: number, message: string): void {
    const name = this.#fieldName;
    if (this.#failedVersions.get(key) === version) return;
    if (this.#failedVersions.size === failedKeysMax) this.#failedVersions.clear();
    this.#failedVersions.set(key, version);
    this.failures = { count: this.failures.count + 1, key, message };
    if (name !== null)
      this.fieldFailures.set(name, { count: (this.fieldFailures.get(name)?.count ?? 0) + 1, key, message });
  }

  *#setFields(document: number, source: DocumentSource): Sliced {
    const { slices } = source;
    const language = this.#setLanguageAndScore(document, source);
    let bytes = 0;
    let length = 0;
    for (const { field, index, sortTexts, commonValues, missing } of this.fields.values()) {
      if (slices.isSliceOver) yield;
      if (source.isOutdated) return;
      this.#fieldName = field.name;
      const selected = source.select(field.identifier);
      const values = selected.includes(null) ? selected.filter((value) => value !== null) : selected;
      const earlierBytes = bytes;
      for (let at = 0; at < values.length && bytes <= indexedBytesMax; at++) bytes += sizeOf(values[at]!);
      if (bytes > indexedBytesMax)
        throw new SearchError(`The indexed values of a document are limited to ${indexedBytesMax} bytes`);
      missing?.set(document, selected.length === 0 ? 1 : 0);
      commonValues?.set(document, selected[0]);
      const text = sortTexts === null ? null : sortTextOf(field, values);
      if (text === null) sortTexts?.remove(document);
      else sortTexts!.set(document, text);
      slices.spend((bytes - earlierBytes) >>> 2);
      if (index === null) continue;
      // The values stay in memory until the field has them.
      slices.reserve(bytes - earlierBytes);
      const taken = this.isStrict ? values : relaxedValues(field, values);
      if (values.length === 0) yield* index.remove(document, slices);
      else if (index instanceof TextIndex) length += yield* index.set(document, taken, slices, language);
      else yield* index.set(document, taken, slices, language);
      slices.release(bytes - earlierBytes);
    }
    this.#setLength(document, length);
  }

  #setLanguageAndScore(document: number, source: DocumentSource): Language {
    const { defaultLanguage, defaultScore, keyType, languageField, scoreField } = this.schema;
    const named = languageField === null ? null : source.select(languageField)[0];
    const language = (typeof named === "string" && languageNamed(named)) || defaultLanguage;
    if (languageField !== null) this.#languages.set(document, languages.indexOf(language));
    if (scoreField === null) return language;
    const score = numberIn(source.select(scoreField)[0] ?? null, keyType);
    this.#scores.set(document, score !== null && Number.isFinite(score) ? score : defaultScore);
    return language;
  }

  *#remove(document: number, budget: Budget): Sliced {
    for (const { index, sortTexts, commonValues } of this.fields.values()) {
      if (index !== null) yield* index.remove(document, budget);
      sortTexts?.remove(document);
      commonValues?.set(document, undefined);
    }
    this.#setLength(document, 0);
    this.keys.remove(document);
  }

  #setLength(document: number, length: number): void {
    this.totalLength += length - this.lengths.get(document);
    this.lengths.set(document, length);
  }
}

/** What a field that is not NUMERIC is sorted by: its first value, which SORTABLE without UNF puts in lower case. */
export function sortTextOf({ flags }: Field, values: readonly Json[]): string | null {
  const first = firstElementOf(values);
  if (typeof first !== "string" && typeof first !== "boolean") return null;
  const keepsCase = !flags.has("SORTABLE") || flags.has("UNF") || flags.has("CASESENSITIVE");
  return keepsCase ? String(first) : withPairReplaced(lowerCase(String(first)), sharpS, "ss");
}

function firstElementOf(values: readonly Json[]): Json {
  for (const value of values) {
    const first = Array.isArray(value) ? (value.find((each) => each !== null) ?? null) : value;
    if (first !== null) return first;
  }
  return null;
}

/** Null for a field that queries cannot ask for. */
function newFieldIndex(field: Field, schema: Schema, generations: Generations): FieldIndex | null {
  // It also has the values to sort by.
  if (field.type === "NUMERIC") return new NumericIndex(field, schema.keyType);
  if (field.flags.has("NOINDEX")) return null;
  if (field.type === "TEXT") return new TextIndex(field, schema);
  if (field.type === "TAG") return new TagIndex(field);
  if (field.type === "GEOSHAPE") return new ShapeIndex(field);
  return field.type === "GEO" ? new GeoIndex(field) : new VectorFieldIndex(field, schema, generations);
}
