// The FILTER of an index: an expression, as in an aggregation, that says which keys are its documents.

import type { Budget } from "../base/budget.ts";
import { isContainer, JsonError } from "../values/json/json.ts";
import { sizeOf } from "../values/json/sizes.ts";
import { compileExpression, type Expression } from "./aggregation/expression.ts";
import { cellOf, isTrue } from "./aggregation/values.ts";
import type { Document } from "./document.ts";
import { SearchError } from "./limits.ts";

/** Its result depends only on the key and its value. */
export class IndexFilter {
  readonly text: string;
  readonly #expression: Expression;
  /** By column. */
  readonly #properties: { readonly identifier: string; readonly isNumeric: boolean }[] = [];

  /** A property is a field of the schema, `__key`, or a field of the hash. Throws SearchError. */
  constructor(
    text: string,
    fields: ReadonlyMap<string, { readonly identifier: string; readonly type: string }>,
  ) {
    const columns = new Map<string, number>();
    const addColumn = (name: string): number => {
      const field = fields.get(name);
      return (
        this.#properties.push({
          identifier: field?.identifier ?? name,
          isNumeric: field?.type === "NUMERIC",
        }) - 1
      );
    };
    const columnOf = (name: string): number => columns.getOrInsertComputed(name, addColumn);
    this.text = text;
    this.#expression = compileExpression(text, { columnOf, parameters: new Map(), allowsMissing: true });
  }

  /** As in Redis, false if the expression fails. Throws BudgetError. */
  accepts(key: string, document: Document, budget: Budget): boolean {
    try {
      const cells = this.#properties.map(({ identifier, isNumeric }) => {
        if (identifier === "__key") return key;
        const [value = null] = document.select(identifier);
        // A number is parsed from its text, and a container becomes a text.
        if (isNumeric || isContainer(value)) budget.spend(sizeOf(value));
        return cellOf(value, isNumeric) ?? undefined;
      });
      return isTrue(this.#expression(cells, budget));
    } catch (error) {
      if (error instanceof SearchError || error instanceof JsonError) return false;
      throw error;
    }
  }
}
