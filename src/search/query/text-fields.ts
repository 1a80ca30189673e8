// The TEXT fields of an index as one query sees them: the words that its terms and patterns stand for, and where they are in a document.

import type { Sliced } from "../../base/slices.ts";
import { parsePath } from "../../values/json/path-syntax.ts";
import { shown } from "../arguments.ts";
import { addTerms, termsMatcher } from "../fields/terms.ts";
import { TextIndex } from "../fields/text-index.ts";
import type { IndexView } from "../index-view.ts";
import { SearchError } from "../limits.ts";
import type { TextField } from "../schema.ts";
import { Term, type TermContext, type TermSource } from "../scoring/term.ts";
import { TermCounts } from "../scoring/term-counts.ts";
import type { Language } from "../text/languages.ts";
import type { TermForm } from "./clauses.ts";
import { markedText } from "./explanation.ts";
import { filtered, intersection, type MatchContext, type Matcher, nothing, union } from "./matcher.ts";
import type { Pattern } from "./syntax.ts";

/** What a query's options say about its words. */
export interface TextOptions {
  /** Words without a field name, or if the query is strict all words, are looked for in these fields only. */
  readonly textFields?: readonly string[] | null;
  /** A shorter word of a document is not found by its stem. */
  readonly stemmedBytesMin?: number;
}

/** Null for all. */
type Searched = readonly TextField[] | null;

/** As in Redis, the distance in words between two values of one field. */
const valueDistance = 100;
const scoredStemBytesMin = 4;

/** For one query. */
export class TextFields {
  readonly termContext: TermContext;
  readonly #view: IndexView;
  readonly #context: MatchContext;
  readonly #indexes: readonly TextIndex[];
  /** INFIELDS. */
  readonly #names: ReadonlySet<string> | null;
  readonly #stemmedBytesMin: number;
  #counts: { readonly forms: TermCounts; readonly words: TermCounts } | null = null;

  constructor(
    view: IndexView,
    context: MatchContext,
    { stemmedBytesMin = 0, textFields: names = null }: TextOptions,
  ) {
    this.#stemmedBytesMin = stemmedBytesMin;
    const { fields, keys, schema } = view.contents;
    this.#view = view;
    this.#context = context;
    this.#indexes = [...fields.values()].flatMap(({ index }) => (index instanceof TextIndex ? index : []));
    this.#names = names && new Set(names);
    this.termContext = {
      budget: context.budget,
      idLimit: context.idLimit,
      documentCount: keys.size,
      hasFrequencies: !schema.flags.has("NOFREQS"),
      positionsOf: (sources, document) =>
        schema.flags.has("NOOFFSETS") ? [] : this.#positionsOf(sources, document),
    };
  }

  /** `word` is the word of the query that has this stem. */
  term(form: TermForm, text: string, searched: Searched, word: string = ""): Term {
    const { budget, contents, synonyms } = this.#view;
    const words = form === "synonym" ? synonyms.groups.get(text)! : [text];
    budget.spend(this.#indexes.length * 30 * (1 + words.length));
    const sources = this.#indexes.flatMap((index): TermSource[] => {
      if (form === "sound") return [this.#source(index, index.wordsWithSound(text), searched)];
      if (form !== "stem") return [this.#source(index, idsOf(index, words), searched)];
      return index.languages.map((language) => ({
        ...this.#source(index, this.#wordsWithStem(index, text, language, word), searched),
        frequency: index.stemFrequency,
        appliesTo:
          contents.schema.languageField === null
            ? null
            : (document) => contents.languageOf(document) === language,
      }));
    });
    return new Term(markedText(form, text), sources, this.termContext);
  }

  /** All words of the searched fields that fit, as one term. */
  *pattern(pattern: Pattern, searched: Searched): Sliced<Term> {
    const sources: TermSource[] = [];
    for (const index of this.#indexes.filter((each) => this.#isSearched(each, searched))) {
      const terms = new Set<number>();
      yield* addTerms(terms, index.postings, pattern, this.#context);
      sources.push(this.#source(index, terms, searched));
    }
    return new Term(pattern.text, sources, this.termContext);
  }

  /** The documents in which one value has the words in a row. */
  phrase(words: readonly string[], searched: Searched): Matcher {
    const context = this.#context;
    const inField = ({ postings }: TextIndex): Matcher => {
      const terms = words.map((word) => postings.dictionary.idOf(word));
      context.budget.spend(30 * terms.length);
      if (terms.includes(0)) return nothing;
      const parts = [...new Set(terms)].map((term) => termsMatcher(postings, new Set([term]), context));
      return filtered(intersection(parts, context), (document) =>
        postings.hasInRow(terms, document, context.budget),
      );
    };
    return union(this.#indexes.filter((index) => this.#isSearched(index, searched)).map(inField), context);
  }

  /** As in Redis, SLOP and INORDER are refused for a JSONPath that can select several values. Throws SearchError. */
  checkOrder(searched: Searched): void {
    const { flags, keyType } = this.#view.contents.schema;
    if (keyType === "HASH" || flags.has("NOOFFSETS")) return;
    this.#view.budget.spend(50 * this.#indexes.length);
    const { field } =
      this.#indexes.find(
        (index) => this.#isSearched(index, searched) && parsePath(index.field.identifier).steps === null,
      ) ?? {};
    if (field !== undefined)
      throw new SearchError(
        `SEARCH_ORDER_OPTION_BAD slop/inorder are not supported for field with undefined ordering \`${shown(field.name)}\``,
      );
  }

  /** Of the most frequent word, stem, sound or group of synonyms in the document. */
  topFrequencyOf(document: number): number {
    const { budget, contents, synonyms } = this.#view;
    const language = contents.languageOf(document);
    const { forms, words } = (this.#counts ??= {
      forms: new TermCounts(budget),
      words: new TermCounts(budget),
    });
    const groups = new Map<string, number>();
    const bytesMin = Math.max(this.#stemmedBytesMin, scoredStemBytesMin);
    let top = 0;
    for (const index of this.#indexes) {
      const { formDictionary, postings, stemFrequency, wordFrequency } = index;
      const addForm = (form: number, isStem: boolean): void => {
        top = Math.max(top, forms.add(formDictionary, form, isStem ? stemFrequency : wordFrequency));
      };
      postings.forEachTerm(document, (word) => {
        if (word === 0) return;
        budget.spend(50);
        top = Math.max(top, words.add(postings.dictionary, word, wordFrequency));
        index.forEachForm(word, language, bytesMin, addForm);
        if (synonyms.groupIds.size === 0) return;
        for (const id of synonyms.groupIds.get(postings.dictionary.texts.get(word)) ?? []) {
          groups.set(id, wordFrequency + (groups.get(id) ?? 0));
          top = Math.max(top, groups.get(id)!);
        }
      });
    }
    words.clear();
    forms.clear();
    return top;
  }

  /** As in Redis, a short word that matches as it is written gets no score for its stem. */
  #wordsWithStem(index: TextIndex, stem: string, language: Language, word: string): Set<number> {
    const words = index.wordsWithStem(stem, language, this.#stemmedBytesMin);
    if (word.length < scoredStemBytesMin && language === "english")
      words.delete(index.postings.dictionary.idOf(word));
    return words;
  }

  #source(index: TextIndex, terms: ReadonlySet<number>, searched: Searched): TermSource {
    const isSearched = this.#isSearched(index, searched);
    return { postings: index.postings, terms, frequency: index.wordFrequency, isSearched, appliesTo: null };
  }

  #isSearched({ field }: TextIndex, searched: Searched): boolean {
    if (this.#view.contents.schema.flags.has("NOFIELDS")) return true;
    if (searched !== null && !this.#context.isStrict) return searched.includes(field);
    return (searched?.includes(field) ?? true) && (this.#names?.has(field.name) ?? true);
  }

  /** As in Redis, the words of a field follow those of the field before it. */
  #positionsOf(sources: readonly TermSource[], document: number): number[] {
    const positions: number[] = [];
    let position = 0;
    for (const { postings } of this.#indexes) {
      const own = sources.filter((source) => source.postings === postings);
      this.#view.budget.spend(20 + (2 + 2 * own.length) * postings.runs.lengthOf(document));
      postings.forEachTerm(document, (word) => {
        position += word === 0 ? valueDistance - 1 : 1;
        for (let at = 0; at < own.length; at++) if (own[at]!.terms.has(word)) positions.push(position);
      });
    }
    return positions;
  }
}

function idsOf({ postings }: TextIndex, words: readonly string[]): Set<number> {
  const ids = new Set(words.map((word) => postings.dictionary.idOf(word)));
  ids.delete(0);
  return ids;
}
