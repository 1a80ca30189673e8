// The VSIM and COMBINE clauses of FT.HYBRID, as arguments. All functions throw SearchError.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import type { Fusion } from "../../search/aggregation/hybrid.ts";
import { Arguments, numberOf, shown } from "../../search/arguments.ts";
import { SearchError } from "../../search/limits.ts";
import type { VectorOptions } from "../../search/query/syntax.ts";
import { type Attribute, attributeError, vectorOptionsOf } from "../../search/query/vector-clauses.ts";

export interface VectorClause {
  readonly field: string;
  readonly parameter: string;
  /** Null for KNN. */
  readonly radius: number | null;
  /** Infinity for RANGE. */
  readonly count: number;
  readonly filter: string;
  readonly options: VectorOptions;
  readonly scoreName: string | null;
}

export interface Combination {
  readonly fusion: Fusion;
  readonly window: number;
  readonly scoreName: string | null;
}

const defaults = { K: 10, WINDOW: 20, CONSTANT: 60, ALPHA: 0.3, BETA: 0.7 } as const;
const namesInClause = {
  KNN: ["K", "EF_RUNTIME", "SHARD_K_RATIO"],
  RANGE: ["RADIUS", "EPSILON"],
  RRF: ["CONSTANT", "WINDOW", "YIELD_SCORE_AS"],
  LINEAR: ["ALPHA", "BETA", "WINDOW", "YIELD_SCORE_AS"],
  FILTER: ["POLICY", "BATCH_SIZE"],
};

export const defaultCombination: Combination = {
  fusion: { kind: "RRF", constant: defaults.CONSTANT },
  window: defaults.WINDOW,
  scoreName: null,
};

/** After VSIM. */
export function parseVectorClause(args: Arguments): VectorClause {
  const [field, parameter] = [args.text("VSIM"), args.text("VSIM")];
  if (!field.startsWith("@")) throw syntaxError("Missing @ prefix for vector field name");
  if (!parameter.startsWith("$"))
    throw syntaxError("Invalid vector argument, expected a parameter name starting with $");
  const method = (["KNN", "RANGE"] as const).find((each) => args.take(each));
  const values =
    method === undefined ? new Map([["K", String(defaults.K)]]) : pairsOf(args, countOf(args), method);
  for (const [name, text] of values)
    if (name !== "SHARD_K_RATIO" && !isValid(name, text)) throw syntaxError(`Invalid ${name} value`);
  const required = method === "RANGE" ? "RADIUS" : "K";
  if (!values.has(required)) throw argumentError(`Missing required argument ${required}`);
  const attributes: Attribute[] = [...values].filter(([name]) => name !== required);
  const filter = args.take("FILTER") ? parseFilter(args, attributes) : "*";
  const value = numberOf(values.get(required)!)!;
  return {
    field: field.slice(1),
    parameter: parameter.slice(1),
    radius: method === "RANGE" ? value : null,
    count: method === "RANGE" ? Infinity : value,
    filter,
    options: vectorOptionsOf(attributes, method === "RANGE" ? "range" : "knn"),
    scoreName: args.take("YIELD_SCORE_AS") ? args.text("YIELD_SCORE_AS") : null,
  };
}

/** After COMBINE. */
export function parseCombination(args: Arguments): Combination {
  const kind = (["RRF", "LINEAR"] as const).find((each) => args.take(each));
  if (kind === undefined) throw argumentError("COMBINE: Invalid value for argument");
  const values = pairsOf(args, countOf(args), kind);
  const numberFor = (name: keyof typeof defaults): number => {
    const text = values.get(name) ?? String(defaults[name]);
    if (!isValid(name, text)) throw argumentError(`${name}: Invalid value for argument`);
    return numberOf(text)!;
  };
  if (values.has("ALPHA") !== values.has("BETA"))
    throw syntaxError(`Missing value for ${values.has("ALPHA") ? "BETA" : "ALPHA"}`);
  return {
    fusion:
      kind === "RRF"
        ? { kind, constant: numberFor("CONSTANT") }
        : { kind, alpha: numberFor("ALPHA"), beta: numberFor("BETA") },
    window: numberFor("WINDOW"),
    scoreName: values.get("YIELD_SCORE_AS") ?? null,
  };
}

/** A query by itself, or a count and then a query with its options. */
function parseFilter(args: Arguments, attributes: Attribute[]): string {
  if (args.isAtEnd) throw argumentError("Missing argument count for FILTER");
  if (!/^\d+$/.test(args.keyword)) return args.text("FILTER");
  const count = args.count("FILTER");
  if (count > args.remainingCount)
    throw syntaxError(
      `Not enough arguments in FILTER, specified ${count} but provided only ${args.remainingCount}`,
    );
  if (count === 0) throw argumentError("Missing filter-expression for FILTER");
  const filter = args.text("FILTER");
  const values = pairsOf(args, count - 1, "FILTER");
  if (values.has("BATCH_SIZE") && values.get("POLICY")?.toUpperCase() === "ADHOC")
    throw attributeError(
      "SEARCH_ADHOC_BATCH_SIZE_IRRELEVANT 'batch size' is irrelevant for the selected policy",
    );
  for (const [name, value] of values) {
    if (name === "POLICY" && !/^(?:ADHOC|BATCHES)$/i.test(value))
      throw argumentError("POLICY: Invalid value for argument");
    attributes.push(
      name === "POLICY" ? ["HYBRID_POLICY", value.replace(/^ADHOC$/i, "ADHOC_BF")] : [name, value],
    );
  }
  return filter;
}

function countOf(args: Arguments): number {
  if (args.isAtEnd) throw argumentError("Missing argument count");
  if (!/^\d{1,9}$/.test(args.keyword))
    throw argumentError("Invalid argument count: expected an unsigned integer");
  return args.count("");
}

/** By names in upper case. */
function pairsOf(args: Arguments, count: number, clause: keyof typeof namesInClause): Map<string, string> {
  if (count % 2 !== 0)
    throw syntaxError(`Invalid argument count in ${clause}: key/value pairs need an even number`);
  const values = new Map<string, string>();
  while (2 * values.size < count) {
    if (args.isAtEnd) throw syntaxError(`Expected arguments ${count}, but ${2 * values.size} were provided`);
    const given = args.text(clause);
    const name = given.toUpperCase();
    if (!namesInClause[clause].includes(name))
      throw new SearchError(`SEARCH_ARG_UNRECOGNIZED Unknown argument \`${shown(given)}\` in ${clause}`);
    if (values.has(name)) throw new SearchError(`SEARCH_PARAM_DUP Duplicate ${name} argument`);
    if (args.isAtEnd) throw argumentError(`Missing argument value for ${name}`);
    values.set(name, args.text(name));
  }
  return values;
}

function isValid(name: string, text: string): boolean {
  const value = numberOf(text) ?? NaN;
  if (name === "ALPHA" || name === "BETA") return Number.isFinite(value);
  if (name === "RADIUS" || name === "CONSTANT") return value >= 0;
  return name === "EPSILON" ? value > 0 : (parseSafeInteger(text) ?? 0) > 0;
}

function syntaxError(problem: string): SearchError {
  return new SearchError(`SEARCH_SYNTAX ${problem}`);
}

function argumentError(problem: string): SearchError {
  return new SearchError(`SEARCH_PARSE_ARGS ${problem}`);
}
