// The suggestion dictionary of a key: texts with a score and an optional payload.
//
// The limits decide the results of log entries: changing one needs a new feature level.

import { flatCopyOf } from "../../base/byte-strings.ts";
import {
  type Collection,
  more,
  type PartReader,
  type PartSteps,
  type PartWriter,
} from "../collections/collection.ts";
import { noParts, type SharedPart } from "../pages/forkable.ts";
import { codePointsOf } from "./case-folding.ts";
import {
  find,
  keyOf,
  leavesOf,
  type Suggestion,
  suggestionOf,
  type TrieNode,
  withLeaf,
  withoutLeaf,
} from "./trie.ts";

/** As in RediSearch. */
const textBytesMax = 512;
const textLengthMax = 255;

/** As `dataBytes` counts the dictionary itself, and a leaf with its share of the branches. */
const dictionaryBytes = 80;
export const suggestionBytes = 220;

/** The text that a dictionary stores for an argument, which ends at a zero byte as in RediSearch; null if it stores none. */
export function storedText(argument: string): string | null {
  if (argument.length > textBytesMax) return null;
  const text = argument.split("\0", 1)[0]!;
  const isTooLong = text.length > textLengthMax && codePointsOf(text).length > textLengthMax;
  return text === "" || isTooLong ? null : text;
}

/** All texts that it takes are results of `storedText`. An operation on one text costs O(its length), with up to 200 children a byte. */
export class SuggestionDictionary implements Collection {
  /** See collections/visits.ts. */
  visits = 0;
  holders = 0;
  #root: TrieNode | null = null;
  #size = 0;
  #dataBytes = dictionaryBytes;
  #nextSequence = 0;

  /** Reads what `write` wrote. */
  static *read(first: PartReader): PartSteps<SuggestionDictionary> {
    const dictionary = new SuggestionDictionary();
    let reader = yield* more(first);
    dictionary.#nextSequence = reader.integer("sequence", 0, Number.MAX_SAFE_INTEGER);
    for (let left = reader.integer("count of suggestions", 1, Number.MAX_SAFE_INTEGER); left > 0; left--) {
      reader = yield* more(reader);
      const text = reader.text();
      if (storedText(text) !== text) throw reader.damage("the text of a suggestion");
      const score = reader.double("score");
      const sequence = reader.integer("sequence", 0, Number.MAX_SAFE_INTEGER);
      const leaf = suggestionOf(text, score, reader.text(), sequence);
      dictionary.#put(leaf, find(dictionary.#root, leaf.key, dictionary));
    }
    return dictionary;
  }

  get type(): "trietype0" {
    return "trietype0";
  }

  get encoding(): "raw" {
    return "raw";
  }

  get size(): number {
    return this.#size;
  }

  get isSpent(): boolean {
    return this.#size === 0;
  }

  get dataBytes(): number {
    return this.#dataBytes;
  }

  get root(): TrieNode | null {
    return this.#root;
  }

  get(text: string): Suggestion | undefined {
    return find(this.#root, keyOf(text), this);
  }

  /** `score` is not NaN. With an empty `payload`, a suggestion keeps the one that it has. */
  set(text: string, score: number, payload: string): void {
    const old = this.get(text);
    const kept = payload === "" ? (old?.payload ?? "") : flatCopyOf(payload);
    // Adding 0 turns -0 into 0, which is all that a snapshot keeps of it.
    this.#put(suggestionOf(text, Math.fround(score) + 0, kept, old?.sequence ?? this.#nextSequence++), old);
  }

  /** False if it is not there. */
  delete(text: string): boolean {
    const old = this.get(text);
    if (old === undefined) return false;
    this.#root = withoutLeaf(this.#root!, old.key, this);
    this.#count(old, -1);
    return true;
  }

  /** In the order in which they were added. O(n log n). */
  oldestFirst(): readonly Suggestion[] {
    return [...leavesOf(this.#root)].sort((one, other) => one.sequence - other.sequence);
  }

  /** O(1). */
  get pagedBytes(): number {
    return 0;
  }

  /** The trie never changes in place. */
  get sharedParts(): readonly SharedPart[] {
    return noParts;
  }

  fork(): SuggestionDictionary {
    const copy = new SuggestionDictionary();
    copy.#root = this.#root;
    copy.#size = this.#size;
    copy.#dataBytes = this.#dataBytes;
    copy.#nextSequence = this.#nextSequence;
    return copy;
  }

  /** The next sequence, the count, and each suggestion's text, score, sequence and payload. */
  *write(writer: PartWriter): Generator<void, void, void> {
    writer.number(this.#nextSequence);
    writer.number(this.#size);
    for (const { payload, score, sequence, text } of leavesOf(this.#root)) {
      writer.text(text);
      writer.number(score);
      writer.number(sequence);
      writer.text(payload);
      yield;
    }
  }

  #put(leaf: Suggestion, old: Suggestion | undefined): void {
    this.#root = withLeaf(this.#root, leaf, this);
    if (old !== undefined) this.#count(old, -1);
    this.#count(leaf, 1);
  }

  #count({ key, payload }: Suggestion, sign: 1 | -1): void {
    this.#size += sign;
    this.#dataBytes += sign * (suggestionBytes + key.length + payload.length);
  }
}
