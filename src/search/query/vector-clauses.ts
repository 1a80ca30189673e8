// Parses the KNN and VECTOR_RANGE clauses of a query, and their attributes.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { numberOf, shown } from "../arguments.ts";
import { SearchError } from "../limits.ts";
import { parseFieldName, takeAttributes } from "./field-clauses.ts";
import type { Scanner } from "./scanner.ts";
import type { FieldName, FieldNode, Knn, VectorOptions } from "./syntax.ts";

export type Attribute = readonly [name: string, value: string];

/** Redis' limit. */
const knnCountMax = 2 ** 58;
const trailingNames = new Set("EF_RUNTIME EPSILON HYBRID_POLICY BATCH_SIZE RERANK SHARD_K_RATIO".split(" "));

/** After `=>[`. */
export function parseKnn(scanner: Scanner): Knn {
  if (!scanner.takeKeyword("KNN")) throw scanner.syntaxError();
  if (!/[\d$]/.test(scanner.peek())) throw scanner.syntaxError();
  const countText = scanner.value() ?? "";
  if (!/^\d+$/.test(countText))
    throw new SearchError(`SEARCH_SYNTAX Invalid numeric value (${shown(countText)}) for the K of KNN`);
  if (Number(countText) > knnCountMax)
    throw vectorQueryError(`query KNN K parameter is too large, must not exceed ${BigInt(knnCountMax)}`);
  const name = parseFieldName(scanner);
  const parameterName = scanner.name("$");
  const vector = scanner.parameterNamed(parameterName);
  const attributes: Attribute[] = [];
  const aliases: string[] = [];
  while (!scanner.take("]")) {
    const attribute = scanner.word();
    const value = scanner.value();
    if (attribute === null || value === null) throw scanner.syntaxError();
    if (["AS", "YIELD_DISTANCE_AS"].includes(attribute.toUpperCase())) aliases.push(value);
    else attributes.push([attribute, value]);
  }
  takeTrailing(scanner, attributes, aliases);
  const distanceName = aliases.at(-1) ?? `__${name.field}_score`;
  return {
    field: name.field,
    offset: name.offset,
    count: Number(countText),
    vector,
    written: { parameterName, attributes },
    options: vectorOptionsOf(countedOf(attributes, scanner), "knn"),
    distanceName,
  };
}

/** After `[VECTOR_RANGE`. */
export function parseVectorRange(scanner: Scanner, name: FieldName): FieldNode {
  const radius = scanner.number();
  const parameterName = scanner.name("$");
  const vector = scanner.parameterNamed(parameterName);
  scanner.expect("]");
  const attributes: Attribute[] = [];
  const aliases: string[] = [];
  takeTrailing(scanner, attributes, aliases);
  const options = vectorOptionsOf(countedOf(attributes, scanner), "range");
  return {
    ...name,
    kind: "vector-range",
    radius,
    vector,
    written: { parameterName, attributes },
    distanceName: aliases.at(-1) ?? null,
    options,
  };
}

/**
 * Throws SearchError. EPSILON, BATCH_SIZE and SHARD_K_RATIO are only checked: they let Redis trade recall for time, but a range search here
 * is exact, the graph is searched until enough documents pass the filter, and every shard sends its `count` nearest.
 */
export function vectorOptionsOf(attributes: readonly Attribute[], kind: "knn" | "range"): VectorOptions {
  const seen = new Set<string>();
  let ef: number | null = null;
  let isExact = false;
  for (const [written, text] of attributes) {
    const name = written.toUpperCase();
    if (seen.size === seen.add(name).size)
      throw attributeError("SEARCH_PARAM_DUP Parameter was specified twice");
    if (name === "EPSILON") checkEpsilon(text, kind);
    else if (kind === "range" && (name === "HYBRID_POLICY" || name === "BATCH_SIZE"))
      throw attributeError(
        "SEARCH_HYBRID_ATTR_NON_HYBRID hybrid query attributes were sent for a non-hybrid query",
      );
    else if (kind === "range") throw invalidOption();
    else if (name === "EF_RUNTIME") ef = positive(text);
    else if (name === "HYBRID_POLICY") isExact = isExactPolicy(text);
    else if (name === "BATCH_SIZE") positive(text);
    else if (name === "SHARD_K_RATIO") checkRatio(text);
    else throw invalidOption();
  }
  return { ef, isExact };
}

/** For an attribute that the kind of query or the field's algorithm does not have. */
export function invalidOption(): SearchError {
  return attributeError("SEARCH_OPTION_INVALID Invalid option");
}

/** For a vector or a number that does not fit. */
export function vectorQueryError(problem: string): SearchError {
  return new SearchError(`SEARCH_QUERY_BAD Error parsing vector similarity query: ${problem}`);
}

/** Unless the query is strict, only the last attribute of each name counts. */
function countedOf(attributes: readonly Attribute[], { isStrict }: Scanner): readonly Attribute[] {
  return isStrict ? attributes : [...new Map(attributes.map(([name, value]) => [name.toUpperCase(), value]))];
}

function takeTrailing(scanner: Scanner, attributes: Attribute[], aliases: string[]): void {
  for (const [written, value] of takeAttributes(scanner)) {
    const name = written.toUpperCase();
    if (name === "YIELD_DISTANCE_AS") aliases.push(value);
    else if (trailingNames.has(name)) attributes.push([written, value]);
    // A vector clause has no score that a weight could change.
    else if (name !== "WEIGHT" || (numberOf(value) ?? -1) < 0)
      throw new SearchError(`SEARCH_OPTION_INVALID Invalid attribute ${shown(name.toLowerCase())}`);
  }
  if (aliases.length > 1 && scanner.isStrict)
    throw new SearchError(
      `SEARCH_FIELD_DUP Distance field was specified twice for vector query: ${shown(aliases[0]!)} and ${shown(aliases[1]!)}`,
    );
}

function checkEpsilon(text: string, kind: "knn" | "range"): void {
  if (kind === "knn")
    throw attributeError(
      "SEARCH_RANGE_ATTR_NON_RANGE range query attributes were sent for a non-range query",
    );
  if ((numberOf(text) ?? 0) <= 0) throw invalidValue();
}

function checkRatio(text: string): void {
  const ratio = numberOf(text);
  if (ratio !== null && ratio > 0 && ratio <= 1) return;
  const problem =
    ratio === null
      ? ` '${shown(text)}'`
      : `: Shard k ratio must be greater than 0 and at most 1 (got ${ratio})`;
  throw new SearchError(`SEARCH_QUERY_BAD Invalid shard k ratio value${problem}`);
}

function isExactPolicy(text: string): boolean {
  const policy = text.toUpperCase();
  if (policy === "ADHOC_BF" || policy === "BATCHES") return policy === "ADHOC_BF";
  throw attributeError("SEARCH_HYBRID_POLICY_BAD invalid hybrid policy was given");
}

function positive(text: string): number {
  const value = parseSafeInteger(text);
  if (value === null || value < 1) throw invalidValue();
  return value;
}

function invalidValue(): SearchError {
  return attributeError("SEARCH_VALUE_BAD Invalid value was given");
}

/** For an attribute that is wrong. */
export function attributeError(problem: string): SearchError {
  return new SearchError(`${problem} (Error parsing vector similarity parameters)`);
}
