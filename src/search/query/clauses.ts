// A query as it applies to one index: without stop words, with nested lists joined, and with each word expanded to its stem, its sound and
// its synonyms. The tree has the shape of Redis', because scores and FT.EXPLAIN depend on the shape.

import type { Budget } from "../../base/budget.ts";
import type { Sliced } from "../../base/slices.ts";
import { numberOf, shown } from "../arguments.ts";
import { checkIndexesEmpty } from "../fields/tag-index.ts";
import { queryClausesMax, SearchError } from "../limits.ts";
import type { Field, Schema, TextField } from "../schema.ts";
import { appendWords, lowerCase } from "../words.ts";
import type { FieldName, FieldNode, Pattern, QueryNode, WordOptions } from "./syntax.ts";

export interface ClauseOptions extends WordOptions {
  /** Words are looked for in these fields; null for all. */
  readonly fields: readonly TextField[] | null;
  readonly weight: number;
  /** Its words are not expanded. */
  readonly isVerbatim: boolean;
}

/** What the words of a document must have in common with a term. The text of a `synonym` is the id of a group. */
export type TermForm = "word" | "stem" | "sound" | "synonym";

type ClauseBody =
  /** `word` is the word of the query that an expansion stands for. */
  | {
      readonly kind: "term";
      readonly form: TermForm;
      readonly text: string;
      readonly isExpansion: boolean;
      readonly word?: string;
    }
  | { readonly kind: "pattern"; readonly pattern: Pattern }
  /** The children of a phrase are words. */
  | { readonly kind: "and" | "or" | "phrase"; readonly children: readonly Clause[] }
  | { readonly kind: "not" | "optional"; readonly child: Clause }
  /** `field` is null if the node matches nothing. */
  | { readonly kind: "field"; readonly node: FieldNode; readonly field: Field | null }
  | { readonly kind: "missing"; readonly field: Field }
  | { readonly kind: "keys"; readonly keys: readonly string[] }
  | { readonly kind: "all" | "nothing" };

export type Clause = ClauseOptions & ClauseBody;

export interface ClauseContext {
  readonly schema: Schema;
  readonly dialect: number;
  /** A field name within another selects only what both name. */
  readonly isStrict: boolean;
  readonly stopWords: ReadonlySet<string>;
  readonly budget: Budget;
}

const defaults: ClauseOptions = {
  fields: null,
  weight: 1,
  isVerbatim: false,
  slop: null,
  isInOrder: null,
  isPhonetic: null,
};

const typeOfNode: Readonly<Record<FieldNode["kind"], Field["type"]>> = {
  tags: "TAG",
  range: "NUMERIC",
  circle: "GEO",
  shape: "GEOSHAPE",
  "vector-range": "VECTOR",
};

/** A clause with the default options, in the given fields. */
export function clauseOf(body: ClauseBody, fields: ClauseOptions["fields"] = null): Clause {
  return { ...defaults, ...body, fields };
}

/** The clause for a word in lower case. */
export function wordClause(text: string, fields: ClauseOptions["fields"]): Clause {
  return clauseOf({ kind: "term", form: "word", text, isExpansion: false }, fields);
}

/** Words are not expanded yet. Null for a node that has only stop words: it is left out. Throws SearchError. */
export function* resolve(
  node: QueryNode,
  context: ClauseContext,
  fields: ClauseOptions["fields"] = null,
): Sliced<Clause | null> {
  context.budget.spend(50);
  if (context.budget.isSliceOver) yield;
  switch (node.kind) {
    case "all":
      return clauseOf(node, fields);
    case "word":
      return resolveWord(node.pattern, context, fields);
    case "phrase":
      return resolvePhrase(node.text, context, fields);
    case "missing":
      return clauseOf({ kind: "missing", field: fieldWithMissing(node, context) }, fields);
    case "and":
    case "or": {
      const children: Clause[] = [];
      for (const each of node.children) {
        const child = yield* resolve(each, context, fields);
        if (child !== null) children.push(child);
      }
      return joined(node.kind, children, context.dialect, fields);
    }
    case "not":
    case "optional": {
      const child = yield* resolve(node.child, context, fields);
      if (node.kind === "not" && child?.kind === "not") return child.child;
      return child && clauseOf({ kind: node.kind, child }, fields);
    }
    case "weighted":
    case "word-options": {
      const child = yield* resolve(node.child, context, fields);
      return child && { ...child, ...(node.kind === "weighted" ? { weight: node.weight } : node.options) };
    }
    case "in-fields": {
      const named = new Set(node.fields.map((name) => fieldOf(name, "TEXT", context)));
      context.budget.spend(5 * context.schema.fields.size);
      return yield* resolve(
        node.child,
        context,
        ((context.isStrict ? fields : null) ?? textFieldsOf(context.schema)).filter((field) =>
          named.has(field),
        ),
      );
    }
    default:
      return clauseOf({ kind: "field", node, field: fieldOf(node, typeOfNode[node.kind], context) }, fields);
  }
}

/** In the order of the schema. */
export function textFieldsOf({ fields }: Schema): readonly TextField[] {
  return [...fields.values()].filter((field) => field.type === "TEXT");
}

/** As in Redis, an unknown field or one of another type matches nothing in dialect 1, and is an error in later ones. */
export function fieldOf(
  { field: name, offset }: FieldName,
  type: Field["type"] | null,
  { dialect, schema }: Pick<ClauseContext, "dialect" | "schema">,
): Field | null {
  const field = schema.fields.get(name);
  if (field !== undefined && (type === null || field.type === type)) return field;
  if (dialect === 1) return null;
  if (offset === null)
    throw new SearchError(
      `SEARCH_QUERY_BAD ${field === undefined ? `Unknown Field '${shown(name)}'` : `Field is not a ${type?.toLowerCase()} field, field: ${shown(name)}`}`,
    );
  const problem = field === undefined ? "Unknown field" : `Expected a ${type} field`;
  throw new SearchError(`SEARCH_SYNTAX ${problem} at offset ${offset} near ${shown(name)}`);
}

function fieldWithMissing(name: FieldName, context: ClauseContext): Field {
  const field = fieldOf(name, null, context);
  if (field?.flags.has("INDEXMISSING") === true) return field;
  throw new SearchError(
    `SEARCH_SYNTAX 'ismissing' requires defining the field with 'INDEXMISSING' at offset ${name.offset} near ${shown(name.field)}`,
  );
}

function resolveWord(
  pattern: Pattern,
  context: ClauseContext,
  fields: ClauseOptions["fields"],
): Clause | null {
  const text = lowerCase(pattern.text);
  context.budget.spend(text.length);
  if (text === "" && fields !== null && fields.length > 0 && (fields.length === 1 || context.isStrict))
    checkIndexesEmpty(fields.find(({ flags }) => flags.has("INDEXEMPTY")) ?? fields[0]!);
  if (pattern.kind !== "exact") return clauseOf({ kind: "pattern", pattern: { ...pattern, text } }, fields);
  if (context.stopWords.has(text)) return null;
  return {
    ...wordClause(text, fields),
    isVerbatim: text === "" || (context.dialect > 1 && numberOf(text) !== null),
  };
}

function resolvePhrase(text: string, context: ClauseContext, fields: ClauseOptions["fields"]): Clause | null {
  if (text === "") return resolveWord({ kind: "exact", text }, context, fields);
  const words: string[] = [];
  appendWords(words, text, context.stopWords);
  context.budget.spend(text.length + 50 * words.length);
  if (words.length > queryClausesMax)
    throw new SearchError(`ERR a phrase is limited to ${queryClausesMax} words`);
  const children = words.map((word) => wordClause(word, fields));
  if (children.length === 0) return null;
  const isWord = children.length === 1 && context.dialect === 1;
  return { ...(isWord ? children[0]! : clauseOf({ kind: "phrase", children }, fields)), isVerbatim: true };
}

/**
 * As in Redis, a list in parentheses at the start takes in the clauses after it. So does, from dialect 2 on, one in the second place. Unlike
 * in Redis, a list with attributes does not, so that they apply only to the clauses for which they were written.
 */
function joined(
  kind: "and" | "or",
  clauses: readonly Clause[],
  dialect: number,
  fields: ClauseOptions["fields"],
): Clause | null {
  if (clauses.length <= 1) return clauses[0] ?? null;
  const at = clauses
    .slice(0, dialect === 1 ? 1 : 2)
    .findIndex((each) => each.kind === kind && each.fields === fields && hasNoAttributes(each));
  const open = clauses[at];
  const children = open?.kind === kind ? [...open.children, ...clauses.toSpliced(at, 1)] : clauses;
  return clauseOf({ kind, children }, fields);
}

function hasNoAttributes({ isInOrder, isPhonetic, slop, weight }: Clause): boolean {
  return weight === 1 && slop === null && isInOrder === null && isPhonetic === null;
}
