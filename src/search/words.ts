// How texts become words. All strings are byte strings; those that are valid UTF-8 are lower-cased as Unicode.

import { textOf } from "../base/byte-strings.ts";
import { isUtf8 } from "../values/json/utf8.ts";

/** Redis' list. */
export const defaultStopWords: ReadonlySet<string> = new Set(
  "a is the an and are as at be but by for if in into it no not of on or such that their then there these they this to was will with".split(
    " ",
  ),
);

const backslash = 0x5c;
const beyondAscii = /[\x80-\xff]/;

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
  const hasEscapes = lower.includes("\\");
  for (let from = 0, to = 0; from < lower.length; from = to + 1) {
    to = wordEnd(lower, from);
    const word = hasEscapes ? unescaped(lower.slice(from, to)) : lower.slice(from, to);
    if (word !== "" && !stopWords.has(word)) words.push(word);
  }
}

/** The end of the word that starts at `from`, with its escapes; `from` if none does. */
export function wordEnd(text: string, from: number): number {
  for (let at = from; at < text.length; at++) {
    const byte = text.charCodeAt(at);
    if (byte === backslash) at++;
    else if (!isWordByte(byte)) return at;
  }
  return text.length;
}

/** Each backslash is replaced by the byte after it. */
export function unescaped(text: string): string {
  return text.includes("\\") ? text.replace(/\\(.?)/gs, "$1") : text;
}

/** Of a text that is not UTF-8, only the ASCII letters change. */
export function lowerCase(text: string): string {
  if (!beyondAscii.test(text)) return text.toLowerCase();
  if (!isUtf8(text)) return lowerAscii(text);
  // The lower case of a capital sigma would depend on the letters around it.
  return bytesIn(textOf(text).replaceAll("Σ", "σ").toLowerCase());
}

/** Changes only the ASCII letters. */
export function lowerAscii(text: string): string {
  return text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
}

/** The UTF-8 of a Unicode string. */
export function bytesIn(text: string): string {
  return Buffer.from(text).toString("latin1");
}

/** The text with one element for each character. */
export function charactersOf(text: string): ArrayLike<string> {
  return beyondAscii.test(text) && isUtf8(text) ? [...textOf(text)] : text;
}
