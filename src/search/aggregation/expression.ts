// Compiles the expressions of APPLY and FILTER into functions of a row. Operators from the weakest to the strongest:
//
//   ||     &&     !     == != < <= > >=     + -     * / %     ^ (from the right)     a sign

import type { Budget } from "../../base/budget.ts";
import { shown } from "../arguments.ts";
import { SearchError } from "../limits.ts";
import { type Arity, functions, numberFor } from "./functions.ts";
import { expressionDepthMax, expressionOperandsMax } from "./resources.ts";
import { bytesOf, type Cell, compareCells, isList, isTrue, toNumber, type Value } from "./values.ts";

/** Throws SearchError. */
export type Expression = (cells: readonly Cell[], budget: Budget) => Value;

export interface Names {
  /** The column of a property. Throws SearchError. */
  columnOf(name: string): number;
  readonly parameters: ReadonlyMap<string, string>;
  /** The column with the terms by which a document matches; null where rows are not documents. */
  termsColumn?(): number | null;
  /** A comparison with a missing property is false, and not an error. */
  readonly allowsMissing?: boolean;
}

interface Operator {
  readonly strength: number;
  readonly combine: (left: Expression, right: Expression) => Expression;
}

const notStrength = 3;
const comparisonStrength = 4;
const signStrength = 8;

const operators: ReadonlyMap<string, Operator> = new Map([
  ["||", logical(1, true)],
  ["&&", logical(2, false)],
  ["==", binary(4, (one, other) => Number(areEqual(one, other)))],
  ["!=", binary(4, (one, other) => Number(!areEqual(one, other)))],
  ["<", binary(4, (one, other) => Number(compare(one, other) < 0))],
  ["<=", binary(4, (one, other) => Number(compare(one, other) <= 0))],
  [">", binary(4, (one, other) => Number(compare(one, other) > 0))],
  [">=", binary(4, (one, other) => Number(compare(one, other) >= 0))],
  ["+", binary(5, (one, other) => numberFor(one) + numberFor(other))],
  ["-", binary(5, (one, other) => numberFor(one) - numberFor(other))],
  ["*", binary(6, (one, other) => numberFor(one) * numberFor(other))],
  ["/", binary(6, (one, other) => numberFor(one) / numberFor(other))],
  ["%", binary(6, (one, other) => numberFor(one) % numberFor(other))],
  ["^", binary(7, (one, other) => numberFor(one) ** numberFor(other))],
]);

/** Of the functions that need more than the values of their arguments. */
const specialArities: ReadonlyMap<string, Arity> = new Map([
  ["exists", [1, 1]],
  ["case", [3, 3]],
  ["matched_terms", [0, 1]],
]);
const matchedTermsMax = 100;

const tokenPattern =
  /[ \t-\r]*(\d+(?:\.\d+)?(?:[eE][+-]?\d+)?|[@$](?:[\w\x80-\xff]|\\[^])+|[A-Za-z]\w*|"(?:[^"\\]|\\[^])*"|'(?:[^'\\]|\\[^])*'|[=!<>]=|&&|\|\||[^]|$)/y;
/** A backslash before punctuation or a space. */
const escapePattern = /\\([\t-\r -/:-@[-`{-~])/g;

/** Throws SearchError. */
export function compileExpression(text: string, names: Names): Expression {
  const parser = new Parser(text, names);
  const expression = parser.whole();
  const steps = 2 * parser.operandCount;
  return (cells, budget) => {
    budget.spend(steps);
    return expression(cells, budget);
  };
}

class Parser {
  operandCount = 0;
  readonly #text: string;
  readonly #names: Names;
  /** The next one; "" at the end. */
  #token = "";
  #tokenEnd = 0;
  #depth = 0;
  /** The column of each expression that is only a property. */
  readonly #columns = new Map<Expression, number>();

  constructor(text: string, names: Names) {
    this.#text = text;
    this.#names = names;
    this.#advance();
  }

  whole(): Expression {
    const expression = this.#expression(0);
    this.#expect("");
    return expression;
  }

  /** Takes the operators that are stronger than `strength`. */
  #expression(strength: number): Expression {
    if (++this.#depth > expressionDepthMax)
      throw new SearchError(`ERR an expression is limited to ${expressionDepthMax} levels of nesting`);
    let left = this.#operand();
    for (;;) {
      const operator = operators.get(this.#token);
      if (operator === undefined || operator.strength <= strength) break;
      const isFromRight = this.#advance() === "^";
      left = this.#combined(operator, left, this.#expression(operator.strength - Number(isFromRight)));
    }
    this.#depth--;
    return left;
  }

  #combined({ combine, strength }: Operator, left: Expression, right: Expression): Expression {
    const combined = combine(left, right);
    const columns = [left, right].flatMap((operand) => this.#columns.get(operand) ?? []);
    if (this.#names.allowsMissing !== true || strength !== comparisonStrength) return combined;
    return (cells, budget) =>
      columns.some((column) => cells[column] === undefined) ? 0 : combined(cells, budget);
  }

  #operand(): Expression {
    if (++this.operandCount > expressionOperandsMax)
      throw new SearchError(`ERR an expression is limited to ${expressionOperandsMax} operands`);
    if (!/^(?:[\dA-Za-z(!+-]|[@$"'][^])/.test(this.#token) || this.#token === "!=") throw this.#syntaxError();
    const token = this.#advance();
    if (token === "(") {
      const inner = this.#expression(0);
      this.#expect(")");
      return inner;
    }
    if (token === "!") {
      const inner = this.#expression(notStrength);
      return (cells, budget) => Number(!isTrue(inner(cells, budget)));
    }
    if (token === "-" || token === "+") {
      const inner = this.#expression(signStrength);
      const sign = token === "-" ? -1 : 1;
      return (cells, budget) => sign * numberFor(inner(cells, budget));
    }
    if (token.startsWith("@")) return this.#property(token.slice(1).replace(escapePattern, "$1"));
    if (this.#token === "(" && /^[a-z]/i.test(token)) return this.#call(token);
    const value = this.#constant(token);
    return () => value;
  }

  #constant(token: string): Value {
    if (/^\d/.test(token)) return Number(token);
    if (/^["']/.test(token)) return token.slice(1, -1).replace(escapePattern, "$1");
    if (token === "NULL") return null;
    if (token === "inf") return Infinity;
    if (!token.startsWith("$") && /^\w/.test(this.#token)) throw this.#syntaxError();
    if (!token.startsWith("$")) throw new SearchError(`SEARCH_EXPR Unknown symbol '${shown(token)}'`);
    const value = this.#names.parameters.get(token.slice(1));
    if (value === undefined)
      throw new SearchError(`SEARCH_PARAM_NOT_FOUND Parameter not found \`${shown(token.slice(1))}\``);
    return value;
  }

  #property(name: string): Expression {
    const column = this.#names.columnOf(name);
    const expression: Expression = (cells) => {
      const cell = cells[column];
      if (cell !== undefined) return cell;
      throw new SearchError(
        `SEARCH_VALUE_NOT_FOUND Could not find the value for a parameter name, consider using EXISTS if applicable for ${shown(name)}`,
      );
    };
    this.#columns.set(expression, column);
    return expression;
  }

  #call(given: string): Expression {
    const name = given.toLowerCase();
    const known = functions.get(name);
    const arity = known?.arity ?? specialArities.get(name);
    if (arity === undefined) throw new SearchError(`SEARCH_EXPR Unknown function name '${shown(given)}'`);
    const args = this.#arguments();
    if (args.length < arity[0] || args.length > arity[1]) throw arityError(name, arity, args.length);
    const [first, second, third] = args;
    if (name === "matched_terms") return matchedTerms(this.#names.termsColumn?.() ?? null, first);
    if (name === "case")
      return (cells, budget) => (isTrue(first!(cells, budget)) ? second! : third!)(cells, budget);
    if (known === undefined) {
      const column = this.#columns.get(first!);
      return (cells, budget) =>
        Number((column === undefined ? first!(cells, budget) : cells[column]) != null);
    }
    return (cells, budget) => {
      const values = args.map((arg) => arg(cells, budget));
      budget.spend(bytesOf(values) >>> 1);
      return known.run(values, budget);
    };
  }

  #arguments(): readonly Expression[] {
    const args: Expression[] = [];
    this.#expect("(");
    while (this.#token !== ")") {
      if (args.length > 0) this.#expect(",");
      args.push(this.#expression(0));
    }
    this.#advance();
    return args;
  }

  #expect(token: string): void {
    if (this.#token !== token) throw this.#syntaxError();
    this.#advance();
  }

  /** Returns the token that it passes. */
  #advance(): string {
    const passed = this.#token;
    tokenPattern.lastIndex = this.#tokenEnd;
    this.#token = tokenPattern.exec(this.#text)?.[1] ?? "\0";
    this.#tokenEnd = tokenPattern.lastIndex;
    return passed;
  }

  #syntaxError(): SearchError {
    const offset = Math.max(0, this.#tokenEnd - this.#token.length);
    return new SearchError(`SEARCH_EXPR Syntax error at offset ${offset} near '${shown(this.#token)}'`);
  }
}

function arityError(name: string, [min, max]: Arity, count: number): SearchError {
  const wanted = min === max ? min : max === Infinity ? `at least ${min}` : `between ${min} and ${max}`;
  return new SearchError(`SEARCH_EXPR Function '${name}' expects ${wanted} arguments, but got ${count}`);
}

/** Null for a row without terms. As in Redis, a `limit` that is out of range is ignored. */
function matchedTerms(column: number | null, limit: Expression | undefined): Expression {
  return (cells, budget) => {
    const terms = column === null ? null : cells[column];
    const count = toNumber(limit?.(cells, budget)) ?? 0;
    if (!isList(terms) || terms.length === 0) return null;
    return terms.slice(0, count >= 1 ? Math.min(count, matchedTermsMax) : matchedTermsMax);
  };
}

/** The right side is evaluated only if the truth of the left side is not `decisive`. */
function logical(strength: number, decisive: boolean): Operator {
  return {
    strength,
    combine: (left, right) => (cells, budget) =>
      Number(isTrue(left(cells, budget)) === decisive ? decisive : isTrue(right(cells, budget))),
  };
}

function binary(strength: number, apply: (one: Value, other: Value) => number): Operator {
  return {
    strength,
    combine: (left, right) => (cells, budget) => {
      const one = left(cells, budget);
      const other = right(cells, budget);
      if (typeof one !== "number" || typeof other !== "number")
        budget.spend((bytesOf(one) + bytesOf(other)) >>> 2);
      return apply(one, other);
    },
  };
}

function areEqual(one: Value, other: Value): boolean {
  if (typeof one === "number" || typeof other === "number") return toNumber(one) === toNumber(other);
  return compareCells(one, other) === 0;
}

/** Null is less than everything else, and beside a number the other value counts as one. NaN if either is NaN. */
function compare(one: Value, other: Value): number {
  if (one === null || other === null) return Number(one !== null) - Number(other !== null);
  if (typeof one !== "number" && typeof other !== "number") return compareCells(one, other);
  const left = numberFor(one);
  const right = numberFor(other);
  return left === right ? 0 : left - right;
}
