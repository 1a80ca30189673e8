// What an index covers. The replicated definition is a JSON array of lists: FT.CREATE's arguments after the name, then the fields of each
// FT.ALTER. What this parser accepts decides the results of log entries, so it changes only with a feature level.

import { type LevelRules, ruleLevels } from "../base/level-rules.ts";
import { orNull } from "../base/or-null.ts";
import { parsePath } from "../values/json/path-syntax.ts";
import { JsonError, JsonLimitError } from "../values/json/json.ts";
import { Arguments, badArguments, numberOf, shown } from "./arguments.ts";
import type { KeyType } from "./document.ts";
import {
  definitionBytesMax,
  fieldCountMax,
  notSupported,
  prefixCountMax,
  SearchError,
  SearchLimitError,
} from "./limits.ts";
import { IndexFilter } from "./index-filter.ts";
import { type Language, languageNamed } from "./text/languages.ts";
import { type CoordinateSystem, coordinateSystems } from "./shapes/surface.ts";
import { parseVector, type VectorField } from "./vectors/vector-field.ts";
import { defaultStopWords, lowerCase } from "./words.ts";

export interface Schema {
  readonly keyType: KeyType;
  /** At least one; "" covers all keys. */
  readonly prefixes: readonly string[];
  readonly filter: IndexFilter | null;
  readonly defaultLanguage: Language;
  readonly languageField: string | null;
  readonly defaultScore: number;
  readonly scoreField: string | null;
  readonly payloadField: string | null;
  /** `defaultStopWords` itself unless STOPWORDS was given. */
  readonly stopWords: ReadonlySet<string>;
  readonly flags: ReadonlySet<IndexFlag>;
  /** For TEMPORARY; else null. */
  readonly idleSecondsMax: number | null;
  /** By name, in the order of their definition. */
  readonly fields: ReadonlyMap<string, Field>;
}

export type IndexFlag = (typeof indexFlags)[number] | "INDEXALL" | "SKIPINITIALSCAN";
export type FieldFlag = (typeof fieldFlags)[Field["type"]][number];

export interface FieldBase {
  /** The field of a hash, or a JSONPath. */
  readonly identifier: string;
  /** What queries call it. */
  readonly name: string;
  readonly flags: ReadonlySet<FieldFlag>;
}

export interface TextField extends FieldBase {
  readonly type: "TEXT";
  readonly weight: number;
  /** Such as `dm:en`; null if words do not match by their sound. */
  readonly phonetic: string | null;
}

export interface TagField extends FieldBase {
  readonly type: "TAG";
  /** One byte, or "" if values are not split. */
  readonly separator: string;
}

export interface ShapeField extends FieldBase {
  readonly type: "GEOSHAPE";
  readonly system: CoordinateSystem;
}

export type Field =
  | TextField
  | TagField
  | VectorField
  | ShapeField
  | (FieldBase & { readonly type: "NUMERIC" })
  | (FieldBase & { readonly type: "GEO" });

/** In the order of FT.INFO. */
export const indexFlags = ["NOFREQS", "NOFIELDS", "NOOFFSETS", "NOHL", "MAXTEXTFIELDS"] as const;
const commonFlags = ["SORTABLE", "UNF", "NOINDEX", "INDEXMISSING"] as const;
/** By type. */
export const fieldFlags = {
  TEXT: [...commonFlags, "NOSTEM", "WITHSUFFIXTRIE", "INDEXEMPTY"],
  TAG: ["CASESENSITIVE", ...commonFlags, "WITHSUFFIXTRIE", "INDEXEMPTY"],
  NUMERIC: commonFlags,
  GEO: commonFlags,
  GEOSHAPE: commonFlags,
  VECTOR: ["INDEXMISSING"],
} as const;

/** The options of FT.CREATE that every feature level with indexes has, with LANGUAGE only as english. */
const firstOptions = new Set("ON PREFIX LANGUAGE SCORE SCORE_FIELD STOPWORDS NOHL MAXTEXTFIELDS".split(" "));

type ArgumentLists = readonly (readonly string[])[];

/** Is called with each option that needs the rule `extendsIndexes`, and may refuse it by throwing SearchError. */
export type ExtensionListener = (option: string) => void;

/** The replicated text for FT.CREATE's arguments, or for the fields that FT.ALTER adds to `extended`. Throws SearchError. */
export function definitionOf(
  args: readonly string[],
  extended: string,
  { extendsIndexes }: LevelRules,
): string {
  const lists = [...listsIn(extended), args];
  if (lists.flat().reduce((bytes, arg) => bytes + arg.length + 1, 0) > definitionBytesMax)
    throw new SearchLimitError(`ERR the definition of an index is limited to ${definitionBytesMax} bytes`);
  parseSchema(lists, (option) => {
    if (!extendsIndexes)
      throw new SearchError(`ERR ${option} needs feature level ${ruleLevels.extendsIndexes}`);
  });
  return JSON.stringify(lists);
}

/** The arguments of FT.CREATE and of each FT.ALTER; none if the text is something else. */
export function listsIn(definition: string): ArgumentLists {
  const lists: unknown = orNull(() => JSON.parse(definition), SyntaxError);
  return Array.isArray(lists) && lists.every(isTextList) ? lists : [];
}

function isTextList(list: unknown): list is string[] {
  return Array.isArray(list) && list.every((arg) => typeof arg === "string");
}

/** Null for a text that `definitionOf` has not made. */
export function schemaOf(definition: string): Schema | null {
  return orNull(() => parseSchema(listsIn(definition), () => undefined), SearchError);
}

/** Whether the key has one of the prefixes. */
export function coversKey({ prefixes }: Schema, key: string): boolean {
  for (let at = 0; at < prefixes.length; at++) if (key.startsWith(prefixes[at]!)) return true;
  return false;
}

type IndexOptions = {
  -readonly [Name in Exclude<keyof Schema, "fields" | "filter" | "flags">]: Schema[Name];
} & {
  filter: string | null;
  readonly flags: Set<IndexFlag>;
};

function parseSchema([list = [], ...added]: ArgumentLists, uses: ExtensionListener): Schema {
  const args = new Arguments(list);
  const options: IndexOptions = {
    keyType: "HASH",
    prefixes: [],
    filter: null,
    defaultLanguage: "english",
    languageField: null,
    defaultScore: 1,
    scoreField: null,
    payloadField: null,
    stopWords: defaultStopWords,
    flags: new Set(),
    idleSecondsMax: null,
  };
  while (!args.take("SCHEMA")) {
    if (args.isAtEnd) throw new SearchError("SEARCH_PARSE_ARGS No schema found");
    const { keyword } = args;
    takeOption(args, options);
    if (!firstOptions.has(keyword)) uses(keyword);
    if (options.defaultLanguage !== "english") uses(`LANGUAGE ${options.defaultLanguage}`);
  }
  const { filter, flags, keyType, languageField, payloadField, prefixes, scoreField } = options;
  if (!(options.defaultScore >= 0 && options.defaultScore <= 1)) throw invalidScore();
  if (flags.has("NOFIELDS") && flags.has("MAXTEXTFIELDS"))
    throw new SearchError("SEARCH_QUERY_BAD MAXTEXTFIELDS cannot be used with NOFIELDS");
  if (prefixes.length > prefixCountMax)
    throw new SearchLimitError(`ERR an index is limited to ${prefixCountMax} prefixes`);
  for (const path of [languageField, scoreField]) if (keyType === "JSON" && path !== null) checkPath(path);
  if (keyType === "JSON" && payloadField !== null) throw notSupported("PAYLOAD_FIELD with JSON");
  const fields = new Map<string, Field>();
  for (const each of [args, ...added.map((more) => new Arguments(more))])
    addFields(fields, each, keyType, uses);
  return {
    ...options,
    prefixes: prefixes.length === 0 ? [""] : prefixes,
    filter: filter === null ? null : new IndexFilter(filter, fields),
    fields,
  };
}

/** NaN if more follows the number: Redis then reports an unknown argument first. */
function scoreIn(text: string): number {
  if (Number.isNaN(Number.parseFloat(text))) throw invalidScore();
  return numberOf(text) ?? NaN;
}

function invalidScore(): SearchError {
  return new SearchError("SEARCH_ADD_ARGS Invalid score");
}

function takeOption(args: Arguments, options: IndexOptions): void {
  const { keyword } = args;
  const flag = indexFlags.find((each) => args.take(each));
  if (flag !== undefined) options.flags.add(flag);
  else if (args.take("ON")) options.keyType = oneOf(keyword, args.text(keyword), ["HASH", "JSON"]);
  else if (args.take("PREFIX")) options.prefixes = args.list(keyword);
  // It is compiled again when the fields are known.
  else if (args.take("FILTER")) options.filter = new IndexFilter(args.text(keyword), new Map()).text;
  else if (args.take("LANGUAGE_FIELD")) options.languageField = args.text(keyword);
  else if (args.take("SCORE")) options.defaultScore = scoreIn(args.text(keyword));
  else if (args.take("SCORE_FIELD")) options.scoreField = args.text(keyword);
  else if (args.take("PAYLOAD_FIELD")) options.payloadField = args.text(keyword);
  else if (args.take("STOPWORDS")) options.stopWords = new Set(args.list(keyword).map(lowerCase));
  else if (args.take("LANGUAGE")) {
    const language = languageNamed(args.text(keyword));
    if (language === null) throw new SearchError("SEARCH_ADD_ARGS Invalid language");
    options.defaultLanguage = language;
  } else if (args.take("INDEXALL")) {
    const value = args.text(keyword).toUpperCase();
    if (value === "ENABLE") options.flags.add("INDEXALL");
    else if (value !== "DISABLE")
      throw new SearchError("SEARCH_ADD_ARGS Invalid argument for `INDEXALL`, use ENABLE/DISABLE");
  } else if (args.take("SKIPINITIALSCAN")) options.flags.add("SKIPINITIALSCAN");
  else if (args.take("TEMPORARY")) options.idleSecondsMax = args.count(keyword);
  // These two options have no effect: every index is built in the background, and has no order by score.
  else if (!args.take("ASYNC") && !args.take("NOSCOREIDX")) throw args.unknown();
}

function addFields(
  fields: Map<string, Field>,
  args: Arguments,
  keyType: KeyType,
  uses: ExtensionListener,
): void {
  if (args.isAtEnd) throw new SearchError("SEARCH_PARSE_ARGS Fields arguments are missing");
  while (!args.isAtEnd) {
    const field = parseField(args, keyType, uses);
    if (fields.has(field.name))
      throw new SearchError(`SEARCH_QUERY_BAD Duplicate field in schema - ${shown(field.name)}`);
    if (fields.size === fieldCountMax)
      throw new SearchError(`SEARCH_LIMIT_OVER Schema is limited to ${fieldCountMax} fields`);
    if (keyType === "JSON") checkPath(field.identifier);
    fields.set(field.name, field);
  }
}

function parseField(args: Arguments, keyType: KeyType, uses: ExtensionListener): Field {
  const identifier = args.text("SCHEMA");
  const name = args.take("AS") ? args.text("AS") : identifier;
  if (args.isAtEnd) throw new SearchError(`SEARCH_PARSE_ARGS Field \`${shown(name)}\` does not have a type`);
  const type = (["TEXT", "TAG", "NUMERIC", "GEO", "GEOSHAPE", "VECTOR"] as const).find((each) =>
    args.take(each),
  );
  if (type === undefined)
    throw new SearchError(`SEARCH_PARSE_ARGS Invalid field type for field \`${shown(name)}\``);
  const flags = new Set<FieldFlag>();
  const base = { identifier, name, flags };
  const vector = type === "VECTOR" ? parseVector(args, base, uses) : null;
  const system = type === "GEOSHAPE" ? coordinateSystems.find((each) => args.take(each)) : undefined;
  let weight = 1;
  let phonetic: string | null = null;
  let separator = keyType === "HASH" ? "," : "";
  for (;;) {
    const flag = fieldFlags[type].find((each) => args.take(each));
    if (flag !== undefined) flags.add(flag);
    else if (type === "TEXT" && args.take("WEIGHT")) weight = args.number("WEIGHT");
    else if (type === "TEXT" && args.take("PHONETIC")) phonetic = phoneticOf(args.text("PHONETIC"));
    else if (type === "TAG" && args.take("SEPARATOR")) separator = separatorOf(args.text("SEPARATOR"));
    else break;
  }
  if (phonetic !== null) uses("PHONETIC");
  if (type === "GEOSHAPE") uses(type);
  // As in Redis.
  const keepsCase = keyType === "JSON" || type === "NUMERIC" || flags.has("CASESENSITIVE");
  if (keepsCase && flags.has("SORTABLE")) flags.add("UNF");
  if (weight < 0 || weight === Infinity) throw badArguments("WEIGHT", "Value is outside acceptable bounds");
  if (flags.has("NOINDEX") && flags.has("INDEXMISSING"))
    throw new SearchError(
      `SEARCH_PARSE_ARGS Field cannot be defined with both \`NOINDEX\` and \`INDEXMISSING\` \`${shown(name)}\``,
    );
  if (type === "TEXT") return { ...base, type, weight, phonetic };
  if (type === "TAG") return { ...base, type, separator };
  if (type === "GEOSHAPE") return { ...base, type, system: system ?? "SPHERICAL" };
  return type === "VECTOR" ? vector! : { ...base, type };
}

/** As in Redis, the language does not change the codes. */
function phoneticOf(matcher: string): string {
  if (/^dm:(?:en|es|fr|pt)$/.test(matcher)) return matcher;
  throw new SearchError("SEARCH_QUERY_BAD Matcher Format: PHONETIC takes dm:en, dm:es, dm:fr or dm:pt");
}

function separatorOf(text: string): string {
  if (text.length === 1) return text;
  throw new SearchError(`SEARCH_PARSE_ARGS Tag separator must be a single character. Got \`${shown(text)}\``);
}

function oneOf<const Choice extends string>(what: string, text: string, choices: readonly Choice[]): Choice {
  const choice = choices.find((each) => each === text.toUpperCase());
  if (choice !== undefined) return choice;
  throw new SearchError(`ERR ${what} ${shown(text)} is not supported: use ${choices.join(" or ")}`);
}

function checkPath(path: string): void {
  try {
    parsePath(path);
  } catch (error) {
    if (!(error instanceof JsonError)) throw error;
    const Refusal = error instanceof JsonLimitError ? SearchLimitError : SearchError;
    throw new Refusal(`Invalid JSONPath '${shown(path)}': ${error.message.replace(/^ERR /, "")}`);
  }
}
