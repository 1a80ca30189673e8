// TEXT fields. Only the words themselves have postings: a second, small table says which words have which stem or sound.

import type { Budget } from "../../base/budget.ts";
import type { Sliced } from "../../base/slices.ts";
import type { Json } from "../../values/json/json.ts";
import type { Schema, TextField } from "../schema.ts";
import { IntColumn } from "../storage/columns.ts";
import type { Dictionary } from "../storage/dictionary.ts";
import { IdList } from "../storage/id-list.ts";
import type { Image } from "../storage/image.ts";
import { Postings } from "../storage/postings.ts";
import { type Language, languages, soundOf, stemOf } from "../text/languages.ts";
import { spansOf } from "../text/spans.ts";
import { appendLowerCaseWords, lowerCasePieces } from "../words.ts";
import { type FieldIndex, textsOf } from "./field-index.ts";

/** Shorter words match only as they are written. */
const stemmedBytesMin = { english: 3, other: 4 } as const;
const soundingBytesMin = 3;
const soundMark = "<";
const noWords: ReadonlySet<string> = new Set();

/** Keeps the order of words, for phrases. Words are the ids that `postings` gives them. */
export class TextIndex implements FieldIndex {
  readonly field: TextField;
  readonly postings: Postings;
  /** What an occurrence of a word adds to its frequency, and to that of its stem. As in Redis, they are integers from 1 on. */
  readonly wordFrequency: number;
  readonly stemFrequency: number;
  /** Its "documents" are the words, and its terms their sounds and the stems that differ from them, each after a mark. */
  readonly #forms = new Postings();
  /** By word: a bit for each language beside the default in which it has been stemmed. */
  readonly #stemmedLanguages = new IntColumn();
  /** The union of the language bits of all words. */
  #otherLanguages = 0;
  readonly #schema: Schema;

  constructor(field: TextField, schema: Schema) {
    const weight = Math.fround(field.weight);
    this.field = field;
    this.wordFrequency = Math.max(1, Math.floor(weight));
    this.stemFrequency = Math.max(1, Math.floor(Math.fround(weight * 0.2)));
    this.#schema = schema;
    this.postings = new Postings({
      added: (word, text) => this.#addForms(word, text),
      removed: (word) => {
        this.#forms.setFew(word, []);
        if (this.#stemmedLanguages.get(word) !== 0) this.#stemmedLanguages.set(word, 0);
      },
    });
  }

  get bytes(): number {
    return this.postings.bytes + this.#forms.bytes + this.#stemmedLanguages.bytes;
  }

  get recordCount(): number {
    return this.postings.recordCount;
  }

  get formDictionary(): Dictionary {
    return this.#forms.dictionary;
  }

  /** The languages that the field's documents may have. */
  get languages(): readonly Language[] {
    return languages.filter(
      (each, at) => each === this.#schema.defaultLanguage || (this.#otherLanguages & (1 << at)) !== 0,
    );
  }

  /** Returns the number of words, by their weight. */
  *set(document: number, values: readonly Json[], budget: Budget, language: Language): Sliced<number> {
    const { postings } = this;
    const words = new IdList(budget);
    let gapCount = 0;
    for (const text of textsOf(this.field, values)) {
      if (words.length > 0) {
        words.push(0);
        gapCount++;
      }
      if (text === "" && this.field.flags.has("INDEXEMPTY")) words.push(postings.termOf("", budget));
      if (language === "chinese") yield* this.#appendChinese(words, text, budget);
      else
        for (const piece of lowerCasePieces(text)) {
          this.#append(words, piece, budget);
          if (budget.isSliceOver) yield;
        }
      budget.spend(20);
      if (budget.isSliceOver) yield;
    }
    yield* postings.set(document, words, budget);
    if (language !== this.#schema.defaultLanguage) yield* this.#addStems(document, language, budget);
    return (words.length - gapCount) * this.wordFrequency;
  }

  remove(document: number, budget: Budget): Sliced {
    return this.postings.set(document, new IdList(budget), budget);
  }

  /** The words, other than the stem itself, that have this stem in documents of that language, and have at least `bytesMin` bytes. */
  wordsWithStem(stem: string, language: Language, bytesMin: number): Set<number> {
    const words = this.#wordsWith(markOf(language) + stem);
    for (const word of words) if (this.#isShort(word, language, bytesMin)) words.delete(word);
    return words;
  }

  wordsWithSound(sound: string): Set<number> {
    return this.#wordsWith(soundMark + sound);
  }

  /** Visits the stem and the sound that a word has in a document of that language, as ids of `formDictionary`. */
  forEachForm(
    word: number,
    language: Language,
    bytesMin: number,
    visit: (form: number, isStem: boolean) => void,
  ): void {
    const { dictionary, runs, terms } = this.#forms;
    const start = runs.startOf(word);
    for (let posting = start; posting < start + runs.lengthOf(word); posting++) {
      const form = terms.get(posting);
      const mark = dictionary.texts.get(form)[0];
      if (mark === soundMark) visit(form, false);
      else if (mark === markOf(language) && !this.#isShort(word, language, bytesMin)) visit(form, true);
    }
  }

  transfer(image: Image): void {
    for (const part of [this.postings, this.#forms, this.#stemmedLanguages]) part.transfer(image);
    this.#otherLanguages = image.number(this.#otherLanguages);
  }

  #append(words: IdList, lower: string, budget: Budget): void {
    const texts: string[] = [];
    appendLowerCaseWords(texts, lower, this.#schema.stopWords);
    budget.spend(4 * lower.length);
    for (let at = 0; at < texts.length; at++) words.push(this.postings.termOf(texts[at]!, budget));
  }

  *#appendChinese(words: IdList, text: string, budget: Budget): Sliced {
    // Stop words are left out here, so that a long row of them has pauses too.
    for (const { word } of spansOf(text, noWords, "chinese")) {
      if (!this.#schema.stopWords.has(word)) words.push(this.postings.termOf(word, budget));
      budget.spend(500 + 10 * word.length);
      if (budget.isSliceOver) yield;
    }
  }

  #addForms(word: number, text: string): void {
    const forms = this.#stemForms(text, this.#schema.defaultLanguage);
    const sound = this.field.phonetic !== null && text.length >= soundingBytesMin ? soundOf(text) : "";
    if (sound !== "") forms.push(soundMark + sound);
    if (forms.length > 0) this.#forms.setFew(word, forms);
  }

  *#addStems(document: number, language: Language, budget: Budget): Sliced {
    const { dictionary, runs, terms } = this.postings;
    const bit = 1 << languages.indexOf(language);
    const start = runs.startOf(document);
    this.#otherLanguages |= bit;
    for (let posting = start; posting < start + runs.lengthOf(document); posting++) {
      budget.spend(5);
      if (budget.isSliceOver) yield;
      const word = terms.get(posting);
      const stemmed = this.#stemmedLanguages.get(word);
      if (word === 0 || (stemmed & bit) !== 0) continue;
      this.#stemmedLanguages.set(word, stemmed | bit);
      const added = this.#stemForms(dictionary.texts.get(word), language);
      if (added.length > 0) this.#forms.setFew(word, [...this.#storedForms(word), ...added]);
      budget.spend(1000 + dictionary.texts.lengthOf(word));
    }
  }

  #stemForms(text: string, language: Language): string[] {
    const isShort =
      text.length < stemmedBytesMin[language === "english" ? language : "other"] && language !== "chinese";
    const stem = isShort || this.field.flags.has("NOSTEM") ? null : stemOf(text, language);
    return stem === null || stem === text ? [] : [markOf(language) + stem];
  }

  #isShort(word: number, language: Language, bytesMin: number): boolean {
    return language !== "chinese" && this.postings.dictionary.texts.lengthOf(word) < bytesMin;
  }

  #storedForms(word: number): string[] {
    const forms: string[] = [];
    this.#forms.forEachTerm(word, (form) => forms.push(this.#forms.dictionary.texts.get(form)));
    return forms;
  }

  #wordsWith(form: string): Set<number> {
    const words = new Set<number>();
    this.#forms.forEachDocument(this.#forms.dictionary.idOf(form), (word) => words.add(word));
    return words;
  }
}

/** One byte, which is not `soundMark`. */
function markOf(language: Language): string {
  return String.fromCharCode(languages.indexOf(language));
}
