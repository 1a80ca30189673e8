// The words of a text with their places in it. Chinese has no spaces between its words, so the dictionary of ICU finds them.

import { textOf, utf8Of } from "../../base/byte-strings.ts";
import { lazily } from "../../base/lazily.ts";
import { isUtf8 } from "../../values/json/utf8.ts";
import { lowerAscii, lowerCase, unescaped, wordEnd } from "../words.ts";
import { type Language, simplified } from "./languages.ts";

/** `[from, to)` in bytes. */
export interface Span {
  /** As an index has it. */
  readonly word: string;
  readonly from: number;
  readonly to: number;
}

const segmenter = lazily(() => new Intl.Segmenter("zh", { granularity: "word" }));
/** Han characters are divided further, a bounded number at a time. Punctuation beyond ASCII separates words. */
const chineseRuns = /(\p{Script=Han}{1,1024})|(?:(?!\p{Script=Han})[\p{L}\p{N}\p{M}\0-\x7f])+/gu;

/** In their order, without stop words. Except in Chinese they are those of `appendWords`. */
export function* spansOf(text: string, stopWords: ReadonlySet<string>, language: Language): Generator<Span> {
  const isUnicode = isUtf8(text);
  const lower = isUnicode ? lowerCase : lowerAscii;
  for (let from = 0, to = 0; from < text.length; from = to + 1) {
    to = wordEnd(text, from);
    if (to === from) continue;
    const written = text.slice(from, to);
    let end = from;
    for (const [piece, isWord] of language === "chinese" && isUnicode
      ? piecesOf(written)
      : [[written, true] as const]) {
      const word = unescaped(lower(piece));
      end += piece.length;
      if (isWord && word !== "" && !stopWords.has(word)) yield { word, from: end - piece.length, to: end };
    }
  }
}

/** Divides `bytes` into words and the text between them. Concatenated, the pieces equal `bytes`. */
function* piecesOf(bytes: string): Generator<readonly [piece: string, isWord: boolean]> {
  const text = textOf(bytes);
  let end = 0;
  for (const { 0: run, 1: han, index } of text.matchAll(chineseRuns)) {
    if (index > end) yield [utf8Of(text.slice(end, index)), false];
    end = index + run.length;
    if (han === undefined) yield [utf8Of(run), true];
    // The simplified text is divided, so that both scripts have the same words.
    else
      for (const { segment, index: from } of segmenter().segment(simplified(han)))
        yield [utf8Of(han.slice(from, from + segment.length)), true];
  }
}
