// What each type of field implements. Documents are dense ids from 1 on. A document keeps its id while its key exists, and the id is used
// again after that.

import type { Budget } from "../../base/budget.ts";
import type { Sliced } from "../../base/slices.ts";
import { isNumber, type Json } from "../../values/json/json.ts";
import { SearchError } from "../limits.ts";
import type { MatchContext, Matcher } from "../query/matcher.ts";
import type { FieldNode } from "../query/syntax.ts";
import type { Field } from "../schema.ts";
import type { Transferable } from "../storage/image.ts";
import type { Language } from "../text/languages.ts";

export interface FieldIndex extends Transferable {
  /** Its memory. */
  readonly bytes: number;
  /** Its entries: pairs of a document and a term, a number, a position or a vector. */
  readonly recordCount: number;
  /**
   * Replaces what the document has in this field. `values` are the one string of a hash's field, or all that a JSONPath selects except
   * nulls: at least one. Throws SearchError if they do not fit the type; the document is then removed from all fields.
   *
   * Nothing else uses the field during a pause of `set` or `remove`, but commands may change the arrays among `values`.
   */
  set(document: number, values: readonly Json[], budget: Budget, language: Language): Sliced<unknown>;
  /** The document may have nothing in this field. */
  remove(document: number, budget: Budget): Sliced<unknown>;
  /** Of a field without words or tags. `node` is of the kind that belongs to the field's type. Throws SearchError. */
  match?(node: FieldNode, context: MatchContext): Sliced<Matcher>;
}

/** The values, or without nulls the elements of the only one if that is an array. An array among several values is invalid, as in Redis. */
export function elementsOf(values: readonly Json[]): readonly Json[] {
  const [first] = values;
  return values.length === 1 && Array.isArray(first) ? first.filter((value) => value !== null) : values;
}

/** The values in a form that the field takes also if Redis would not: arrays among several values are joined, and booleans are tags. */
export function relaxedValues({ type }: Field, values: readonly Json[]): readonly Json[] {
  if (type === "VECTOR" || type === "GEOSHAPE" || (values.length === 1 && !Array.isArray(values[0])))
    return values;
  const joined = values.length > 1 && values.some(Array.isArray) ? [values.flat()] : values;
  if (type !== "TAG" || !elementsOf(joined).some((value) => typeof value === "boolean")) return joined;
  return [elementsOf(joined).map((value) => (typeof value === "boolean" ? String(value) : value))];
}

/** As `elementsOf`. Throws SearchError unless all are strings. */
export function textsOf(field: Field, values: readonly Json[]): readonly string[] {
  const elements = elementsOf(values);
  for (let at = 0; at < elements.length; at++)
    if (typeof elements[at] !== "string") throw invalidValue(field, values, elements[at]);
  return elements as readonly string[];
}

/** The error for a value that a field cannot index. `value`, if it is given, is of the wrong JSON type, and is one of `elementsOf(values)`. */
export function invalidValue(
  { name, type }: Field,
  values: readonly Json[] = [],
  value: Json = null,
): SearchError {
  if (value === null)
    return new SearchError(`SEARCH_VALUE_BAD Invalid value for the ${type} field \`${name}\``);
  if (values.length > 1 || values[0] !== value)
    return new SearchError(
      `SEARCH_VALUE_BAD ${type === "NUMERIC" ? "NUMERIC fields can only contain numeric" : "TEXT/TAG fields can only contain strings"} or nulls`,
    );
  let problem = "Object type can represent only GEOMETRY fields";
  if (typeof value === "string") problem = "String type can represent only TEXT, TAG, GEO or GEOMETRY field";
  else if (typeof value === "boolean") problem = "Boolean type can be represent only TAG field";
  else if (isNumber(value)) problem = "Numeric type can represent only NUMERIC field";
  return new SearchError(`SEARCH_JSON_TYPE_INVALID Invalid JSON type: ${problem}`);
}
