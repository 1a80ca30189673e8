// The option words of a command, recognized in any case without making a string of the argument.

import { NameTable } from "../engine/name-table.ts";

/** A table whose `get` gives the word that an argument spells. `words` are in lower case. */
export function keywordTable<const Word extends string>(...words: Word[]): NameTable<Word> {
  return new NameTable(words.map((word) => [word, word]));
}
