// The definition of a VECTOR field. As with the rest of a schema, what is accepted here changes only with a feature level.

import { Arguments, badArguments, shown } from "../arguments.ts";
import { graphLimits, notSupported, SearchError, SearchLimitError, vectorDimensionsMax } from "../limits.ts";
import type { FieldBase } from "../schema.ts";
import { type ElementType, elementTypeNames } from "./element-types.ts";
import type { Metric } from "./exact-form.ts";

export interface VectorField extends FieldBase {
  readonly type: "VECTOR";
  readonly algorithm: "FLAT" | "HNSW";
  readonly elementType: ElementType;
  readonly dimensions: number;
  readonly metric: Metric;
  /** The other attributes that were given, such as M and EF_RUNTIME, by their names in upper case. */
  readonly tuning: ReadonlyMap<string, number>;
}

/** Redis' defaults for HNSW. */
export const graphDefaults = { M: 16, EF_CONSTRUCTION: 200, EF_RUNTIME: 10 } as const;

const tuningNames = {
  FLAT: ["INITIAL_CAP", "BLOCK_SIZE"],
  HNSW: ["INITIAL_CAP", "BLOCK_SIZE", "M", "EF_CONSTRUCTION", "EF_RUNTIME", "EPSILON"],
};

/** Parses the arguments after VECTOR. `uses` is called with each option that the first feature level with indexes lacks. Throws SearchError. */
export function parseVector(outer: Arguments, base: FieldBase, uses: (option: string) => void): VectorField {
  if (outer.keyword === "SVS-VAMANA") throw notSupported("the vector algorithm SVS-VAMANA");
  const algorithm = oneOf(outer, "vector similarity algorithm", ["FLAT", "HNSW"]);
  const args = new Arguments(attributesOf(outer));
  const optionOf = (name: string): string => `vector similarity ${algorithm} index \`${name}\``;
  let elementType: ElementType | null = null;
  let metric: Metric | null = null;
  let dimensions: number | null = null;
  const tuning = new Map<string, number>();
  while (!args.isAtEnd) {
    const name = args.keyword;
    const option = optionOf(name);
    if (args.take("TYPE")) elementType = oneOf(args, option, elementTypeNames);
    else if (args.take("DISTANCE_METRIC")) metric = oneOf(args, option, ["L2", "IP", "COSINE"]);
    else if (args.take("DIM")) dimensions = args.count(option);
    else if (tuningNames[algorithm].includes(name) && args.take(name))
      tuning.set(name, name === "EPSILON" ? args.number(option) : args.count(option));
    else throw badArguments(`algorithm ${algorithm}`, shown(name));
    if (elementType?.match(/^FLOAT(?:32|64)$/) === null) uses(`the vector type ${elementType}`);
  }
  if (elementType === null || dimensions === null || metric === null) {
    const missing = elementType === null ? "TYPE" : dimensions === null ? "DIM" : "DISTANCE_METRIC";
    throw new SearchError(
      `SEARCH_PARSE_ARGS Missing mandatory parameter: cannot create ${algorithm} index without specifying ${missing} argument`,
    );
  }
  if (dimensions < 1 || dimensions > vectorDimensionsMax)
    throw outOfRange(optionOf("DIM"), dimensions, 1, vectorDimensionsMax);
  for (const [name, { min, max }] of Object.entries(graphLimits))
    if ((tuning.get(name) ?? min) < min || (tuning.get(name) ?? max) > max)
      throw outOfRange(optionOf(name), tuning.get(name)!, min, max);
  return { ...base, type: "VECTOR", algorithm, elementType, dimensions, metric, tuning };
}

/** Only the lower bounds are those of Redis. */
function outOfRange(option: string, value: number, min: number, max: number): SearchError {
  const error = badArguments(option, `Value is not between ${min} and ${max}`);
  return value > max ? new SearchLimitError(error.message) : error;
}

function attributesOf(args: Arguments): string[] {
  const count = args.count("vector similarity number of parameters");
  if (count > args.remainingCount)
    throw badArguments(
      "vector similarity",
      `not enough arguments. Expected ${count} parameters but got ${args.remainingCount}`,
    );
  return Array.from({ length: count }, () => args.text(""));
}

function oneOf<const Choice extends string>(
  args: Arguments,
  option: string,
  choices: readonly Choice[],
): Choice {
  const text = args.text(option);
  const choice = choices.find((each) => each === text.toUpperCase());
  if (choice !== undefined) return choice;
  throw badArguments(option, `Unknown argument \`${shown(text)}\`, use ${choices.join(" or ")}`);
}
