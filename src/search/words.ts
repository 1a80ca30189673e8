// How texts become words. All strings are byte strings; those that are valid UTF-8 are lower-cased as Unicode.

import { textOf, utf8Of } from "../base/byte-strings.ts";
import { isUtf8 } from "../values/json/utf8.ts";

/** Redis' list. */
export const defaultStopWords: ReadonlySet<string> = new Set(
  "a is the an and are as at be but by for if in into it no not of on or such that their then there these they this to was will with".split(
    " ",
  ),
);

const backslash = 0x5c;
const beyondAscii = /[\x80-\xff]/;
const [capitalSigma, smallSigma] = [utf8Of("Σ"), utf8Of("σ")];
/** Indexing so much takes up to 2 ms. */
const pieceBytes = 1024;

/** Letters, digits, the underscore, and all bytes beyond ASCII. */
export function isWordByte(byte: number): boolean {
  const letter = byte | 0x20;
  return (
    (letter >= 0x61 && letter <= 0x7a) || (byte >= 0x30 && byte <= 0x39) || byte === 0x5f || byte >= 0x80
  );
}

/** Appends the words of `text` in lower case, without stop words. A backslash makes the next byte part of the word. */
export function appendWords(words: string[], text: string, stopWords: ReadonlySet<string>): void {
  appendLowerCaseWords(words, lowerCase(text), stopWords);
}

/** The same for a text that is in lower case already. */
export function appendLowerCaseWords(words: string[], lower: string, stopWords: ReadonlySet<string>): void {
  const hasEscapes = lower.includes("\\");
  for (let from = 0, to = 0; from < lower.length; from = to + 1) {
    to = wordEnd(lower, from);
    const word = hasEscapes ? unescaped(lower.slice(from, to)) : lower.slice(from, to);
    if (word !== "" && !stopWords.has(word)) words.push(word);
  }
}

/** `lowerCase(text)`, divided between words into pieces of about 1 kB. */
export function lowerCasePieces(text: string): Iterable<string> {
  return text.length <= pieceBytes
    ? [lowerCase(text)]
    : piecesOf(text, isUtf8(text) ? lowerCase : lowerAscii);
}

function* piecesOf(text: string, lower: (piece: string) => string): Generator<string> {
  for (let from = 0, to = 0; from < text.length; from = to) {
    while (to < from + pieceBytes && to < text.length) to = wordEnd(text, to) + 1;
    yield lower(text.slice(from, to));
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
  if (!text.includes("\\")) return text;
  const bytes = Buffer.from(text, "latin1");
  let length = 0;
  for (let at = 0; at < bytes.length; at++)
    if (bytes[at] !== backslash || ++at < bytes.length) bytes[length++] = bytes[at]!;
  return bytes.latin1Slice(0, length);
}

/** Of a text that is not UTF-8, only the ASCII letters change. */
export function lowerCase(text: string): string {
  if (!beyondAscii.test(text)) return text.toLowerCase();
  if (!isUtf8(text)) return lowerAscii(text);
  // The lower case of a capital sigma would depend on the letters around it.
  return utf8Of(textOf(withPairReplaced(text, capitalSigma, smallSigma)).toLowerCase());
}

/** As `replaceAll`, for two bytes in place of two others. It is ten times as fast if there are many. */
export function withPairReplaced(text: string, pair: string, other: string): string {
  const first = text.indexOf(pair);
  if (first < 0) return text;
  const bytes = Buffer.from(text, "latin1");
  for (let at = first; at < bytes.length - 1; at++) {
    if (bytes[at] !== pair.charCodeAt(0) || bytes[at + 1] !== pair.charCodeAt(1)) continue;
    bytes[at] = other.charCodeAt(0);
    bytes[++at] = other.charCodeAt(1);
  }
  return bytes.latin1Slice(0, bytes.length);
}

/** Changes only the ASCII letters. */
export function lowerAscii(text: string): string {
  return withOtherCase(text, 0x41);
}

/** Changes only the ASCII letters. */
export function upperAscii(text: string): string {
  return withOtherCase(text, 0x61);
}

/** Of the 26 letters from `first` on. A regular expression takes 50 times as long if the case changes often. */
function withOtherCase(text: string, first: number): string {
  const bytes = Buffer.from(text, "latin1");
  for (let at = 0; at < bytes.length; at++) if ((bytes[at]! - first) >>> 0 < 26) bytes[at]! ^= 0x20;
  return bytes.latin1Slice(0, bytes.length);
}

/** The text with one element for each character. */
export function charactersOf(text: string): ArrayLike<string> {
  return beyondAscii.test(text) && isUtf8(text) ? [...textOf(text)] : text;
}
