// The Snowball stemmers. The package's own entry point reads its WebAssembly asynchronously from beside itself, which an executable cannot
// do, so its files are named directly. build.ts resolves these paths.

import { readFileSync } from "node:fs";
import {
  initSync,
  Languages,
  Stemmer,
} from "../../../node_modules/multilingual-stemmer/dist/browser/index.js";
import modulePath from "../../../node_modules/multilingual-stemmer/dist/browser/index_bg.wasm" with { type: "file" };

type Name = keyof typeof Languages;

initSync({ module: readFileSync(modulePath) });

const stemmers = new Map<string, Stemmer>();

/** `word` and the result are Unicode strings. */
export function stemIn(language: Lowercase<Name>, word: string): string {
  let stemmer = stemmers.get(language);
  if (stemmer === undefined) {
    stemmer = new Stemmer(Languages[(language[0]!.toUpperCase() + language.slice(1)) as Name]);
    stemmers.set(language, stemmer);
  }
  return stemmer.stem(word);
}
