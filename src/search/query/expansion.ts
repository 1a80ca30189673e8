// Replaces each word of a query by the union of the terms that it stands for.

import type { Budget } from "../../base/budget.ts";
import type { Sliced } from "../../base/slices.ts";
import { chineseBytesMax, SearchError } from "../limits.ts";
import type { Schema, TextField } from "../schema.ts";
import { type Language, soundOf, stemOf } from "../text/languages.ts";
import { spansOf } from "../text/spans.ts";
import type { Synonyms } from "../text/word-lists.ts";
import { type Clause, clauseOf, type TermForm, textFieldsOf, wordClause } from "./clauses.ts";

/** The values of EXPANDER. The default does what all others do. */
export const expanders = ["DEFAULT", "SBSTEM", "SYNONYM", "PHONETIC"] as const;
export type Expander = (typeof expanders)[number];

export interface ExpansionContext {
  readonly schema: Schema;
  readonly language: Language;
  readonly expander: Expander;
  readonly synonyms: Synonyms;
  readonly budget: Budget;
}

/** `isPhonetic` is that of the enclosing clause. Throws SearchError. */
export function* expanded(
  clause: Clause,
  context: ExpansionContext,
  isPhonetic: boolean | null = null,
): Sliced<Clause> {
  const inner = (child: Clause): Sliced<Clause> => expanded(child, context, clause.isPhonetic ?? isPhonetic);
  if (context.budget.isSliceOver) yield;
  if (clause.isVerbatim) return clause;
  if ("children" in clause) {
    const children: Clause[] = [];
    for (const child of clause.children) children.push(yield* inner(child));
    return { ...clause, children };
  }
  if ("child" in clause) return { ...clause, child: yield* inner(clause.child) };
  if (clause.kind !== "term") return clause;
  const others = expansionsOf(clause, context, clause.isPhonetic ?? isPhonetic);
  context.budget.spend(500 + 50 * others.length);
  return others.length === 0
    ? clause
    : clauseOf({ kind: "or", children: [clause, ...others] }, clause.fields);
}

function expansionsOf(
  { fields, text }: Clause & { readonly kind: "term" },
  { budget, expander, language, schema, synonyms }: ExpansionContext,
  isPhonetic: boolean | null,
): Clause[] {
  const others: Clause[] = [];
  const add = (form: TermForm, other: string, where: readonly TextField[] | null = fields): void =>
    void others.push(clauseOf({ kind: "term", form, text: other, isExpansion: true, word: text }, where));
  const uses = (name: Expander): boolean => expander === name || expander === "DEFAULT";
  const stemmed = fields?.filter(({ flags }) => !flags.has("NOSTEM")) ?? null;
  // As in Redis, NOSTEM in all of the named fields turns off all expansions.
  if (stemmed?.length === 0) return others;
  const groupIds = uses("SYNONYM") ? (synonyms.groupIds.get(text) ?? []) : [];
  budget.reserve(500 * groupIds.length);
  for (const id of groupIds) add("synonym", id);
  budget.spend(schema.fields.size);
  const hasSounds = (fields ?? textFieldsOf(schema)).some((field) => field.phonetic !== null);
  if (isPhonetic !== null && !hasSounds)
    throw new SearchError("SEARCH_QUERY_BAD field does not support phonetics");
  const sound = uses("PHONETIC") && hasSounds && isPhonetic !== false ? soundOf(text) : "";
  if (sound !== "") add("sound", sound);
  const stem = uses("SBSTEM") ? stemOf(text, language) : null;
  if (stem !== null) add("stem", stem, stemmed);
  if (stem !== null && stem !== text) add("word", stem, stemmed);
  if (language !== "chinese") return others;
  for (const written of new Set([text, ...groupIds.flatMap((id) => synonyms.groups.get(id)!)])) {
    if (written.length > chineseBytesMax)
      throw new SearchError(
        `ERR Chinese text without spaces in a query is limited to ${chineseBytesMax} bytes`,
      );
    budget.spend(100 * written.length);
    const children = Array.from(spansOf(written, schema.stopWords, language), ({ word }) =>
      written === text && uses("SBSTEM") ? inBothScripts(word, fields) : wordClause(word, fields),
    );
    if (children.length > 1)
      others.push(clauseOf({ kind: written === text ? "and" : "phrase", children }, fields));
  }
  return others;
}

/** The clause for a Chinese word in simplified or traditional characters. */
function inBothScripts(word: string, fields: Clause["fields"]): Clause {
  const stem = stemOf(word, "chinese");
  if (stem === null) return wordClause(word, fields);
  const other = clauseOf({ kind: "term", form: "stem", text: stem, isExpansion: true }, fields);
  const words = Array.from(new Set([word, stem]), (each) => wordClause(each, fields));
  return clauseOf({ kind: "or", children: [...words, other] }, fields);
}
