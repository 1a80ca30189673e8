// HIGHLIGHT and SUMMARIZE of one text. Matches that are near each other form a fragment. A summary has the fragments with the rarest
// words, in their order, each with some context. The distances and lengths are Redis', so that the results are too.

import type { Budget } from "../../base/budget.ts";
import { isWordByte } from "../words.ts";
import type { Span } from "./spans.ts";

export interface Tags {
  readonly open: string;
  readonly close: string;
}

export interface Summary {
  readonly fragmentCount: number;
  /** The words of context in a fragment. */
  readonly wordCount: number;
  /** Follows each fragment. */
  readonly separator: string;
}

/** At least one is not null. */
export interface ExcerptOptions {
  readonly tags: Tags | null;
  readonly summary: Summary | null;
}

/** A term of the query. */
export interface Rated {
  readonly rarity: number;
}

interface Fragment {
  readonly matches: Span[];
  readonly terms: Set<Rated>;
  score: number;
  /** Of its last match, in words. */
  position: number;
  /** Between its matches. */
  otherWordCount: number;
}

/** In words, between the matches of one fragment. */
const distanceMax = 8;
/** Turns numbers of words into lengths. */
const wordBytes = 6;
const noTags: Tags = { open: "", close: "" };

/** One for each text. */
export class Excerpt {
  readonly #text: string;
  readonly #budget: Budget;
  readonly #fragments: Fragment[] = [];

  constructor(text: string, budget: Budget) {
    this.#text = text;
    this.#budget = budget;
  }

  /** `termOf` gives the term of the query that a word matches. */
  find(spans: Iterable<Span>, termOf: (word: string) => Rated | undefined): void {
    let position = 0;
    for (const span of spans) {
      const term = termOf(span.word);
      if (term !== undefined) this.#add(span, term, position);
      position++;
      this.#budget.spend(20 + span.word.length);
    }
  }

  /** After `find`. The caller reserves what it keeps. Throws BudgetError. */
  format({ summary, tags }: ExcerptOptions): string {
    const text = this.#text;
    const all = this.#fragments;
    const matches = all.flatMap((fragment) => fragment.matches);
    const { open, close } = tags ?? noTags;
    const bytes =
      text.length + matches.length * (open.length + close.length + (summary?.separator.length ?? 0));
    this.#budget.borrow(bytes);
    this.#budget.spend(bytes >>> 2);
    if (summary === null) return this.#tagged(0, text.length, matches, tags ?? noTags);
    if (all.length === 0) return tags === null ? this.#beginning(summary) : text;
    const best = new Set(
      all.toSorted((one, other) => other.score - one.score).slice(0, summary.fragmentCount),
    );
    const chosen = all.filter((fragment) => best.has(fragment));
    const parts = chosen.map((fragment, at) => {
      const limits = [
        chosen[at - 1]?.matches.at(-1)!.to ?? 0,
        chosen[at + 1]?.matches[0]!.from ?? text.length - 1,
      ] as const;
      const [from, to] = this.#withContext(fragment, summary.wordCount, limits);
      return withSingleSpaces(this.#tagged(from, to, fragment.matches, tags ?? noTags)) + summary.separator;
    });
    return parts.join("");
  }

  #add(span: Span, term: Rated, position: number): void {
    let fragment = this.#fragments.at(-1);
    if (fragment === undefined || position - fragment.position > distanceMax) {
      fragment = { matches: [], terms: new Set(), score: 0, position: position - 1, otherWordCount: 0 };
      this.#fragments.push(fragment);
    }
    if (!fragment.terms.has(term)) fragment.score += term.rarity;
    fragment.terms.add(term);
    // Chinese words in a row get one pair of tags.
    const touching = fragment.matches.at(-1)?.to === span.from ? fragment.matches.pop()! : span;
    fragment.matches.push({ ...span, from: touching.from });
    fragment.otherWordCount += position - fragment.position - 1;
    fragment.position = position;
  }

  #tagged(from: number, to: number, matches: readonly Span[], { open, close }: Tags): string {
    const text = this.#text;
    let tagged = "";
    let end = from;
    for (const match of matches) {
      tagged += text.slice(end, match.from) + open + text.slice(match.from, match.to) + close;
      end = match.to;
    }
    return tagged + text.slice(end, to);
  }

  /** `[from, to)` of the fragment and the whole words around it, from the byte `first` up to the byte `last`. */
  #withContext(
    { matches, otherWordCount }: Fragment,
    wordCount: number,
    [first, last]: readonly [number, number],
  ): readonly [number, number] {
    const text = this.#text;
    const [start, end] = [matches[0]!.from, matches.at(-1)!.to];
    if (wordCount <= otherWordCount) return [start, end];
    const bytes = Math.floor((wordCount - otherWordCount) / 2) * wordBytes;
    let from = Math.max(start - bytes, first);
    while (from < start && !isSeparator(text, from)) from++;
    while (from < start && isSeparator(text, from)) from++;
    let to = Math.min(end + bytes, last);
    while (to > end && !isSeparator(text, to)) to--;
    while (to > end && isSeparator(text, to)) to--;
    return [from, characterEnd(text, to + 1)];
  }

  /** The summary of a text without a match. */
  #beginning({ fragmentCount, wordCount }: Summary): string {
    const head = withSingleSpaces(this.#text.slice(0, wordBytes * (fragmentCount * wordCount + 1)));
    let end = head.length;
    while (end > 1 && !isSeparator(head, end - 1)) end--;
    return head.slice(0, characterEnd(head, end)).replace(/ $/, "");
  }
}

/** Where context may be cut: at a space, a tab or punctuation. */
function isSeparator(text: string, at: number): boolean {
  const byte = text.charCodeAt(at);
  return byte === 0x09 || (byte >= 0x20 && byte < 0x7f && byte !== 0x5c && !isWordByte(byte));
}

/** `at`, or the end of the UTF-8 character that it is in. */
function characterEnd(text: string, at: number): number {
  let end = at;
  while (end < at + 3 && (text.charCodeAt(end) & 0xc0) === 0x80) end++;
  return end;
}

function withSingleSpaces(text: string): string {
  return text.replace(/[\t-\r ]+/g, " ");
}
