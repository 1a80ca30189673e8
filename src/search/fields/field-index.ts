// What each type of field implements. Documents are dense ids from 1 on. A document keeps its id while its key exists, and the id is used
// again after that.

import type { Sliced } from "../../base/slices.ts";
import type { Json } from "../../values/json/json.ts";
import { SearchError } from "../limits.ts";
import type { MatchContext, Matcher } from "../query/matcher.ts";
import type { FieldNode, TextNode } from "../query/syntax.ts";
import type { Field } from "../schema.ts";
import type { Transferable } from "../storage/image.ts";

export interface FieldIndex extends Transferable {
  /** Its memory. */
  readonly bytes: number;
  /** Its entries: pairs of a document and a term, a number, a position or a vector. */
  readonly recordCount: number;
  /**
   * Replaces what the document has in this field. `values` are the one string of a hash's field, or all that a JSONPath selects except
   * nulls: at least one. Throws SearchError if they do not fit the type; the document is then removed from all fields.
   */
  set(document: number, values: readonly Json[]): void;
  /** The document may have nothing in this field. */
  remove(document: number): void;
  /** `node` is of the kind that belongs to the field's type. Throws SearchError. */
  match(node: FieldNode | TextNode, context: MatchContext): Sliced<Matcher>;
}

/** The values with each array replaced by its elements, and without nulls. */
export function elementsOf(values: readonly Json[]): readonly Json[] {
  if (values.length === 1 && !Array.isArray(values[0])) return values;
  return values.flatMap((value) => value).filter((value) => value !== null);
}

/** The error for a value that a field cannot index. */
export function invalidValue({ name, type }: Field): SearchError {
  return new SearchError(`Invalid value for the ${type} field \`${name}\``);
}
