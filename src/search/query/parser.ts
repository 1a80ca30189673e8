// Parses a query. The dialects differ in precedence:
//
//                     dialect 1               dialects 2 and 3
//   a b | "c" d       ((a b) | "c") d         (a b) | ("c" d)
//   -a b              -(a b)                  (-a) b
//   @f:a b            @f:(a b)                (@f:a) b
//
// In dialect 1 plain words in a row bind most tightly, then `|`, then a field name, then the intersection.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { numberOf, shown } from "../arguments.ts";
import { queryClausesMax, queryDepthMax, SearchError } from "../limits.ts";
import {
  parseBrackets,
  parseComparison,
  parseFieldName,
  parseTags,
  takeAttributes,
} from "./field-clauses.ts";
import { type QuerySyntax, Scanner } from "./scanner.ts";
import type { Query, QueryNode } from "./syntax.ts";
import { parseKnn, parseVectorRange } from "./vector-clauses.ts";

/** Throws SearchError. */
export function parseQuery(text: string, syntax: QuerySyntax): Query {
  try {
    return parseOnce(text, syntax);
  } catch (error) {
    // Only in Redis' reading can a backslash stand before a number or a keyword.
    if (syntax.isStrict || !(error instanceof SearchError) || !/\\[A-Za-z\d]/.test(text)) throw error;
    return parseOnce(text, { ...syntax, isStrict: true });
  }
}

function parseOnce(text: string, syntax: QuerySyntax): Query {
  const scanner = new Scanner(text, syntax);
  if (scanner.peek() === "") return { filter: { kind: "or", children: [] }, knn: null };
  const filter = new Parser(scanner).expression();
  const knn = syntax.dialect > 1 && scanner.take("=>") && scanner.take("[") ? parseKnn(scanner) : null;
  if (scanner.peek() !== "") throw scanner.syntaxError();
  return { filter, knn };
}

class Parser {
  readonly #scanner: Scanner;
  readonly #isFirstDialect: boolean;
  #depth = 0;
  #clauseCount = 0;
  #otherClauseCount = 0;

  constructor(scanner: Scanner) {
    this.#scanner = scanner;
    this.#isFirstDialect = scanner.dialect === 1;
  }

  expression(): QueryNode {
    if (this.#isFirstDialect) return this.#intersection("");
    return this.#union(() => this.#intersection(""));
  }

  #union(operand: () => QueryNode): QueryNode {
    const children = [operand()];
    while (this.#scanner.peek() === "|" && this.#scanner.take("|")) children.push(operand());
    return children.length === 1 ? children[0]! : { kind: "or", children };
  }

  /** It also ends before one of the bytes in `stops`. */
  #intersection(stops: string): QueryNode {
    const ends = `)|=${stops}`;
    const children: QueryNode[] = [];
    // At the end of the query, `peek` gives "", which every string includes.
    do children.push(this.#isFirstDialect ? this.#union(() => this.#unary()) : this.#unary());
    while (!ends.includes(this.#scanner.peek()));
    return children.length === 1 ? children[0]! : { kind: "and", children };
  }

  #unary(): QueryNode {
    if (++this.#depth > queryDepthMax)
      throw new SearchError(
        `SEARCH_SYNTAX ${this.#isFirstDialect ? `Syntax error at offset ${this.#scanner.offset}` : "Parser stack overflow"}: a query is limited to ${queryDepthMax} levels of nesting`,
      );
    const node = this.#withAttributes(this.#words() ?? this.#operation());
    this.#depth--;
    return node;
  }

  /** A word or a pattern, and in dialect 1 the plain words after a plain word. */
  #words(): QueryNode | null {
    const scanner = this.#scanner;
    const children: QueryNode[] = [];
    for (;;) {
      const { offset } = scanner;
      const pattern = scanner.pattern();
      if (pattern === null) break;
      if (children.length > 0 && pattern.kind !== "exact") {
        scanner.offset = offset;
        break;
      }
      if (!this.#isFirstDialect && pattern.text.toLowerCase() === "ismissing" && scanner.take("(")) {
        const name = parseFieldName(scanner);
        scanner.expect(")");
        return this.#clause({ ...name, kind: "missing" });
      }
      children.push(this.#withRedisReading(this.#clause({ kind: "word", pattern }), offset));
      if (!this.#isFirstDialect || pattern.kind !== "exact") break;
    }
    return children.length > 1 ? { kind: "and", children } : (children[0] ?? null);
  }

  #operation(): QueryNode {
    const scanner = this.#scanner;
    if (scanner.peek() === "@") return this.#field();
    if (scanner.take("-"))
      return { kind: "not", child: this.#isFirstDialect ? this.#intersection('-~"') : this.#unary() };
    if (scanner.take("~"))
      return { kind: "optional", child: this.#isFirstDialect ? this.#intersection("~") : this.#unary() };
    if (scanner.take("*")) return this.#clause({ kind: "all" });
    if (scanner.take("(")) {
      const inner = this.expression();
      scanner.expect(")");
      return inner;
    }
    if (scanner.peek() === "%") return this.#fuzzy();
    const text = scanner.quoted();
    if (text === null) throw scanner.syntaxError();
    const phrase = this.#clause({ kind: "phrase", text });
    // In Redis, from dialect 2 on a `$` in a phrase is part of a word, as if it were escaped.
    const escaped = this.#isFirstDialect ? text : text.replace(/\\.|\$/gs, (it) => (it === "$" ? "\\$" : it));
    if (escaped === text) return phrase;
    const ofRedis: QueryNode = { kind: "phrase", text: escaped };
    return scanner.isStrict ? ofRedis : { kind: "or", children: [phrase, ofRedis] };
  }

  /** `node` is what has been passed since `offset`. The clauses of Redis' readings have a limit of their own. */
  #withRedisReading(node: QueryNode, offset: number): QueryNode {
    const other = this.#scanner.redisReading(offset, (scanner) => {
      const parser = new Parser(scanner);
      parser.#clauseCount = this.#otherClauseCount;
      try {
        return parser.expression();
      } finally {
        this.#otherClauseCount = parser.#clauseCount;
      }
    });
    return other === null ? node : { kind: "or", children: [node, other] };
  }

  #fuzzy(): QueryNode {
    const scanner = this.#scanner;
    const { offset } = scanner;
    let distance = 0;
    while (distance < 3 && scanner.take("%")) distance++;
    const text = scanner.value();
    if (text === null) throw scanner.syntaxError();
    for (let count = 0; count < distance; count++) scanner.expect("%");
    return this.#withRedisReading(
      this.#clause({ kind: "word", pattern: { kind: "fuzzy", text, distance } }),
      offset,
    );
  }

  #field(): QueryNode {
    const scanner = this.#scanner;
    const name = parseFieldName(scanner);
    const comparison = this.#isFirstDialect ? null : parseComparison(scanner, name);
    if (comparison !== null) return this.#clause(comparison);
    const fields = [name];
    while (scanner.take("|")) {
      const { offset } = scanner;
      const field = scanner.word();
      if (field === null) throw scanner.syntaxError();
      fields.push({ field, offset });
    }
    scanner.expect(":");
    if (fields.length === 1 && scanner.take("{")) return this.#clause(parseTags(scanner, name));
    if (fields.length === 1 && scanner.take("[")) {
      const isVector = !this.#isFirstDialect && scanner.takeKeyword("VECTOR_RANGE");
      return this.#clause(isVector ? parseVectorRange(scanner, name) : parseBrackets(scanner, name));
    }
    const child = this.#isFirstDialect ? this.#union(() => this.#unary()) : this.#unary();
    return { kind: "in-fields", fields, child };
  }

  #withAttributes(child: QueryNode): QueryNode {
    let node = child;
    for (const [name, value] of takeAttributes(this.#scanner))
      node = withAttribute(node, name.toLowerCase(), value);
    return node;
  }

  #clause(node: QueryNode): QueryNode {
    if (++this.#clauseCount <= queryClausesMax) return node;
    throw new SearchError(`ERR a query is limited to ${queryClausesMax} clauses`);
  }
}

const truthValues: ReadonlyMap<string, boolean> = new Map([
  ["true", true],
  ["1", true],
  ["false", false],
  ["0", false],
]);

function withAttribute(child: QueryNode, name: string, value: string): QueryNode {
  const invalid = (): SearchError =>
    new SearchError(`SEARCH_SYNTAX Invalid value (${shown(value)}) for \`${name}\``);
  if (name === "weight") {
    const weight = numberOf(value);
    if (weight === null || weight < 0 || weight === Infinity) throw invalid();
    return { kind: "weighted", weight, child };
  }
  if (name === "slop") {
    const slop = parseSafeInteger(value);
    if (slop === null || slop < -1) throw invalid();
    return { kind: "word-options", options: { slop: slop < 0 ? null : slop }, child };
  }
  if (name !== "inorder" && name !== "phonetic")
    throw new SearchError(`SEARCH_OPTION_INVALID Invalid attribute ${shown(name)}`);
  const isOn = truthValues.get(value.toLowerCase());
  if (isOn === undefined) throw invalid();
  return {
    kind: "word-options",
    options: name === "inorder" ? { isInOrder: isOn } : { isPhonetic: isOn },
    child,
  };
}
