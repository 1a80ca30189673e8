// Traditional Chinese characters as simplified ones, by the table of OpenCC. It is loaded when it is first needed.

import { lazily } from "../../base/lazily.ts";

/** Only the pairs of the Basic Multilingual Plane, so that a text keeps its length. The library separates pairs by `|`. */
const simplifiedCharacters = lazily((): ReadonlyMap<string, string> => {
  const table: { readonly default: string } = require("opencc-js/dict/TSCharacters");
  const pairs = table.default.split("|").filter((pair) => pair.length === 3);
  return new Map(pairs.map((pair) => [pair[0]!, pair[2]!]));
});

/** Of a Unicode string; the result has the same length. */
export function simplified(text: string): string {
  return text.replace(/\p{Script=Han}/gu, (character) => simplifiedCharacters().get(character) ?? character);
}
