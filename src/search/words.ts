// How texts become words. All strings are byte strings; those that are valid UTF-8 are lower-cased as Unicode.

import { textOf } from "../base/byte-strings.ts";
import { lazily } from "../base/lazily.ts";
import { isUtf8 } from "../values/json/utf8.ts";

/** Redis' list. */
export const defaultStopWords: ReadonlySet<string> = new Set(
  "a is the an and are as at be but by for if in into it no not of on or such that their then there these they this to was will with".split(
    " ",
  ),
);

const backslash = 0x5c;
const beyondAscii = /[\x80-\xff]/;
/** No English word is longer. */
const stemmedBytesMax = 64;
const stemmer = lazily((): typeof import("porter2") => require("porter2"));

/** Letters, digits, the underscore, and all bytes beyond ASCII. */
export function isWordByte(byte: number): boolean {
  const letter = byte | 0x20;
  return (
    (letter >= 0x61 && letter <= 0x7a) || (byte >= 0x30 && byte <= 0x39) || byte === 0x5f || byte >= 0x80
  );
}

/** Appends the words of `text` in lower case, without stop words. A backslash makes the next byte part of the word. */
export function appendWords(words: (string | null)[], text: string, stopWords: ReadonlySet<string>): void {
  const lower = lowerCase(text);
  for (let at = 0; at < lower.length; at++) {
    const start = at;
    let hasEscape = false;
    for (; at < lower.length; at++) {
      const byte = lower.charCodeAt(at);
      if (byte === backslash) {
        hasEscape = true;
        at++;
      } else if (!isWordByte(byte)) break;
    }
    if (at === start) continue;
    const word = hasEscape ? unescaped(lower.slice(start, at)) : lower.slice(start, at);
    if (word !== "" && !stopWords.has(word)) words.push(word);
  }
}

/** Each backslash is replaced by the byte after it. */
export function unescaped(text: string): string {
  return text.replace(/\\(.?)/gs, "$1");
}

/** Of a text that is not UTF-8, only the ASCII letters change. */
export function lowerCase(text: string): string {
  if (!beyondAscii.test(text)) return text.toLowerCase();
  if (!isUtf8(text)) return text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
  // The lower case of a capital sigma would depend on the letters around it.
  return Buffer.from(textOf(text).replaceAll("Σ", "σ").toLowerCase()).toString("latin1");
}

/** The text with one element for each character. */
export function charactersOf(text: string): ArrayLike<string> {
  return beyondAscii.test(text) && isUtf8(text) ? [...textOf(text)] : text;
}

/** The English stem of a word in lower case. */
export function stemOf(word: string): string {
  return word.length < 3 || word.length > stemmedBytesMax ? word : stemmer().stem(word);
}
