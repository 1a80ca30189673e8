// The languages of texts, and the forms by which different words match each other: stems and phonetic codes. The libraries are loaded
// when they are first needed. Words are byte strings in lower case.

import { textOf, utf8Of } from "../../base/byte-strings.ts";
import { lazily } from "../../base/lazily.ts";
import { isUtf8 } from "../../values/json/utf8.ts";

/** Redis' languages, except Tagalog, for which Snowball has no stemmer. Indexes store positions in this list, and sets of them in 32 bits. */
export const languages = [
  "english",
  "arabic",
  "armenian",
  "basque",
  "catalan",
  "chinese",
  "danish",
  "dutch",
  "finnish",
  "french",
  "german",
  "greek",
  "hindi",
  "hungarian",
  "indonesian",
  "irish",
  "italian",
  "lithuanian",
  "nepali",
  "norwegian",
  "portuguese",
  "romanian",
  "russian",
  "serbian",
  "spanish",
  "swedish",
  "tamil",
  "turkish",
  "yiddish",
] as const;

export type Language = (typeof languages)[number];

/** A longer word has no other forms. */
const wordBytesMax = 128;
/** As in Redis. */
const soundLength = 4;

const english = lazily((): typeof import("porter2") => require("porter2"));
const snowball = lazily((): typeof import("./snowball.ts") => require("./snowball.ts"));
const metaphone = lazily((): typeof import("double-metaphone") => require("double-metaphone"));

/** By its name in any case; null if there is none. */
export function languageNamed(name: string): Language | null {
  const lower = name.slice(0, wordBytesMax).toLowerCase();
  return languages.find((each) => each === lower) ?? null;
}

/** In Chinese it is the word in simplified characters, and null for a word that has only ASCII. */
export function stemOf(word: string, language: Language): string | null {
  if (language === "chinese")
    return /[\x80-\xff]/.test(word) && isUtf8(word) ? utf8Of(simplified(textOf(word))) : null;
  if (word.length > wordBytesMax) return word;
  if (language === "english") return word.length < 3 ? word : english().stem(word);
  return isUtf8(word) ? utf8Of(snowball().stemIn(language, textOf(word))) : word;
}

/** The primary code of Double Metaphone; "" for a word that has none, such as a number. */
export function soundOf(word: string): string {
  if (word.length > wordBytesMax) return "";
  const [primary] = metaphone().doubleMetaphone(textOf(word));
  return primary.slice(0, soundLength);
}

/** Only the pairs of the Basic Multilingual Plane, so that a text keeps its length. The library separates pairs by `|`. */
const simplifiedCharacters = lazily((): ReadonlyMap<string, string> => {
  const table: { readonly default: string } = require("opencc-js/dict/TSCharacters");
  const pairs = table.default.split("|").filter((pair) => pair.length === 3);
  return new Map(pairs.map((pair) => [pair[0]!, pair[2]!]));
});

/** Replaces traditional Chinese characters in a Unicode string by simplified ones, by the table of OpenCC. The length stays the same. */
export function simplified(text: string): string {
  return text.replace(/\p{Script=Han}/gu, (character) => simplifiedCharacters().get(character) ?? character);
}
