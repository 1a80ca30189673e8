// What an index covers. The replicated definition is a JSON array of lists: FT.CREATE's arguments after the name, then the fields of each
// FT.ALTER. What this parser accepts decides the results of log entries, so it changes only with a feature level.

import { parsePath } from "../values/json/path-syntax.ts";
import { JsonError } from "../values/json/json.ts";
import { Arguments, badArguments, shown } from "./arguments.ts";
import { definitionBytesMax, fieldCountMax, notSupported, prefixCountMax, SearchError } from "./limits.ts";
import { parseVector, type VectorField } from "./vectors/vector-field.ts";
import { defaultStopWords, lowerCase } from "./words.ts";

export interface Schema {
  readonly keyType: "HASH" | "JSON";
  /** At least one; "" covers all keys. */
  readonly prefixes: readonly string[];
  readonly defaultScore: number;
  readonly scoreField: string | null;
  readonly stopWords: ReadonlySet<string>;
  /** By name, in the order of their definition. */
  readonly fields: ReadonlyMap<string, Field>;
}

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
}

export interface TagField extends FieldBase {
  readonly type: "TAG";
  /** One byte, or "" if values are not split. */
  readonly separator: string;
}

export type Field =
  | TextField
  | TagField
  | VectorField
  | (FieldBase & { readonly type: "NUMERIC" })
  | (FieldBase & { readonly type: "GEO" });

const commonFlags = ["SORTABLE", "UNF", "NOINDEX", "INDEXMISSING"] as const;
const fieldFlags = {
  TEXT: [...commonFlags, "NOSTEM", "WITHSUFFIXTRIE", "INDEXEMPTY"],
  TAG: ["CASESENSITIVE", ...commonFlags, "WITHSUFFIXTRIE", "INDEXEMPTY"],
  NUMERIC: commonFlags,
  GEO: commonFlags,
  VECTOR: ["INDEXMISSING"],
} as const;

const unsupportedOptions = new Set(
  "FILTER LANGUAGE_FIELD PAYLOAD_FIELD TEMPORARY NOOFFSETS NOFIELDS NOFREQS SKIPINITIALSCAN INDEXALL ASYNC".split(
    " ",
  ),
);

type ArgumentLists = readonly (readonly string[])[];

/** The replicated text for FT.CREATE's arguments, or for the fields that FT.ALTER adds to `extended`. Throws SearchError. */
export function definitionOf(args: readonly string[], extended: string = "[]"): string {
  const lists = [...listsIn(extended), args];
  if (lists.flat().reduce((bytes, arg) => bytes + arg.length + 1, 0) > definitionBytesMax)
    throw new SearchError(`ERR the definition of an index is limited to ${definitionBytesMax} bytes`);
  parseSchema(lists);
  return JSON.stringify(lists);
}

/** The arguments of FT.CREATE and of each FT.ALTER; none if the text is something else. */
export function listsIn(definition: string): ArgumentLists {
  try {
    const lists: unknown = JSON.parse(definition);
    return Array.isArray(lists) && lists.every(isTextList) ? lists : [];
  } catch (error) {
    if (error instanceof SyntaxError) return [];
    throw error;
  }
}

function isTextList(list: unknown): list is string[] {
  return Array.isArray(list) && list.every((arg) => typeof arg === "string");
}

/** Null for a text that `definitionOf` has not made. */
export function schemaOf(definition: string): Schema | null {
  try {
    return parseSchema(listsIn(definition));
  } catch (error) {
    if (error instanceof SearchError) return null;
    throw error;
  }
}

/** Whether the key has one of the prefixes. */
export function coversKey({ prefixes }: Schema, key: string): boolean {
  for (let at = 0; at < prefixes.length; at++) if (key.startsWith(prefixes[at]!)) return true;
  return false;
}

/** The words of other languages would need other stemmers. */
export function checkLanguage(language: string): void {
  if (language.toLowerCase() !== "english") throw notSupported(`LANGUAGE ${shown(language)}`);
}

function parseSchema([list = [], ...added]: ArgumentLists): Schema {
  const args = new Arguments(list);
  let keyType: Schema["keyType"] = "HASH";
  let prefixes: string[] = [];
  let defaultScore = 1;
  let scoreField: string | null = null;
  let stopWords = defaultStopWords;
  while (!args.take("SCHEMA")) {
    if (args.isAtEnd) throw new SearchError("No schema found");
    if (args.take("ON")) keyType = oneOf("ON", args.text("ON"), ["HASH", "JSON"]);
    else if (args.take("PREFIX")) prefixes = args.list("PREFIX");
    else if (args.take("LANGUAGE")) checkLanguage(args.text("LANGUAGE"));
    else if (args.take("SCORE")) defaultScore = args.number("SCORE");
    else if (args.take("SCORE_FIELD")) scoreField = args.text("SCORE_FIELD");
    else if (args.take("STOPWORDS")) stopWords = new Set(args.list("STOPWORDS").map(lowerCase));
    else if (unsupportedOptions.has(args.keyword)) throw notSupported(`the option ${args.keyword}`);
    // Every index is as these two ask: without highlighting, and with no lower limit on TEXT fields.
    else if (!args.take("NOHL") && !args.take("MAXTEXTFIELDS")) throw args.unknown();
  }
  if (defaultScore < 0 || defaultScore > 1) throw new SearchError("Invalid score");
  if (prefixes.length > prefixCountMax)
    throw new SearchError(`ERR an index is limited to ${prefixCountMax} prefixes`);
  if (prefixes.length === 0) prefixes = [""];
  if (keyType === "JSON" && scoreField !== null) checkPath(scoreField);
  const fields = new Map<string, Field>();
  addFields(fields, args, keyType);
  for (const each of added) addFields(fields, new Arguments(each), keyType);
  return { keyType, prefixes, defaultScore, scoreField, stopWords, fields };
}

function addFields(fields: Map<string, Field>, args: Arguments, keyType: Schema["keyType"]): void {
  if (args.isAtEnd) throw new SearchError("Fields arguments are missing");
  while (!args.isAtEnd) {
    const field = parseField(args, keyType);
    if (fields.has(field.name)) throw new SearchError(`Duplicate field in schema - ${shown(field.name)}`);
    if (fields.size === fieldCountMax) throw new SearchError(`Schema is limited to ${fieldCountMax} fields`);
    if (keyType === "JSON") checkPath(field.identifier);
    fields.set(field.name, field);
  }
}

function parseField(args: Arguments, keyType: Schema["keyType"]): Field {
  const identifier = args.text("SCHEMA");
  const name = args.take("AS") ? args.text("AS") : identifier;
  if (args.isAtEnd) throw new SearchError(`Field \`${shown(name)}\` does not have a type`);
  if (args.keyword === "GEOSHAPE") throw notSupported("the field type GEOSHAPE");
  const type = (["TEXT", "TAG", "NUMERIC", "GEO", "VECTOR"] as const).find((each) => args.take(each));
  if (type === undefined) throw new SearchError(`Invalid field type for field \`${shown(name)}\``);
  const flags = new Set<FieldFlag>();
  const base = { identifier, name, flags };
  const vector = type === "VECTOR" ? parseVector(args, base, refuse) : null;
  let weight = 1;
  let separator = keyType === "HASH" ? "," : "";
  for (;;) {
    const flag = fieldFlags[type].find((each) => args.take(each));
    if (flag !== undefined) flags.add(flag);
    else if (type === "TEXT" && args.take("WEIGHT")) weight = args.number("WEIGHT");
    else if (type === "TEXT" && args.take("PHONETIC")) throw notSupported("the option PHONETIC");
    else if (type === "TAG" && args.take("SEPARATOR")) separator = separatorOf(args.text("SEPARATOR"));
    else break;
  }
  // As in Redis.
  if (keyType === "JSON" && flags.has("SORTABLE")) flags.add("UNF");
  if (weight < 0 || weight === Infinity) throw badArguments("WEIGHT", "Value is outside acceptable bounds");
  if (flags.has("NOINDEX") && flags.has("INDEXMISSING"))
    throw new SearchError(`Field \`${shown(name)}\` cannot be defined with both NOINDEX and INDEXMISSING`);
  if (type === "TEXT") return { ...base, type, weight };
  if (type === "TAG") return { ...base, type, separator };
  return type === "VECTOR" ? vector! : { ...base, type };
}

function separatorOf(text: string): string {
  if (text.length === 1) return text;
  throw new SearchError(`Tag separator must be a single character. Got \`${shown(text)}\``);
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
    throw new SearchError(`Invalid JSONPath '${shown(path)}': ${error.message.replace(/^ERR /, "")}`);
  }
}

function refuse(option: string): void {
  throw notSupported(option);
}
