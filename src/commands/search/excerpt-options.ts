// HIGHLIGHT and SUMMARIZE: their arguments, and which values of a row they change.

import { type Arguments, shown } from "../../search/arguments.ts";
import { TextIndex } from "../../search/fields/text-index.ts";
import type { IndexView } from "../../search/index-view.ts";
import { SearchError } from "../../search/limits.ts";
import type { Schema } from "../../search/schema.ts";
import type { Term } from "../../search/scoring/term.ts";
import { Excerpt, type ExcerptOptions, type Summary, type Tags } from "../../search/text/excerpts.ts";
import { spansOf } from "../../search/text/spans.ts";

/** A value of a row, and the schema field that it belongs to. */
export interface ExcerptSource {
  readonly document: number;
  readonly name: string;
  readonly text: string;
  /** The terms that the document matches. */
  readonly terms: readonly Term[];
}

const neither: ExcerptOptions = { tags: null, summary: null };

/** Of one request. They start empty. */
export class Excerpts {
  /** For the options without FIELDS. */
  #general = neither;
  readonly #byField = new Map<string, ExcerptOptions>();

  get isEmpty(): boolean {
    return this.#general === neither && this.#byField.size === 0;
  }

  /** Reads the next option if it is one of the two. Throws SearchError. */
  take(args: Arguments): boolean {
    const option = args.keyword;
    if (!args.take("HIGHLIGHT") && !args.take("SUMMARIZE")) return false;
    const names = args.take("FIELDS") ? args.list(option) : [];
    const change = option === "HIGHLIGHT" ? { tags: parseTags(args) } : { summary: parseSummary(args) };
    if (names.length === 0) this.#general = { ...this.#general, ...change };
    for (const name of names) this.#byField.set(name, { ...(this.#byField.get(name) ?? neither), ...change });
    return true;
  }

  /** `returnedNames` are those of RETURN, or null. Throws SearchError if the index cannot do it. */
  check({ fields, flags, keyType }: Schema, returnedNames: readonly string[] | null): void {
    if (this.isEmpty) return;
    if (keyType === "JSON")
      throw new SearchError("SEARCH_QUERY_BAD HIGHLIGHT/SUMMARIZE is not supported with JSON indexes");
    if (flags.has("NOHL") || flags.has("NOOFFSETS"))
      throw new SearchError(
        "SEARCH_QUERY_BAD Cannot use HIGHLIGHT/SUMMARIZE because the index has NOHL or NOOFFSETS",
      );
    for (const name of this.#byField.keys()) {
      if (fields.has(name)) continue;
      if (returnedNames === null)
        throw new SearchError(`SEARCH_PROP_NOT_FOUND No such property \`${shown(name)}\``);
      if (returnedNames.includes(name))
        throw new SearchError(`SEARCH_QUERY_BAD Property \`${shown(name)}\` is not in schema`);
    }
  }

  /** As in Redis, if some option has FIELDS and there is no RETURN, the options without FIELDS apply only to those fields too. */
  apply(view: IndexView, { document, name, terms, text }: ExcerptSource, isInReturn: boolean): string {
    const own = this.#byField.get(name);
    const general = own !== undefined || isInReturn || this.#byField.size === 0 ? this.#general : neither;
    const options = { tags: own?.tags ?? general.tags, summary: own?.summary ?? general.summary };
    if (options.tags === null && options.summary === null) return text;
    const { budget, contents } = view;
    const index = contents.fields.get(name)?.index;
    const excerpt = new Excerpt(text, budget);
    if (index instanceof TextIndex) {
      const { postings } = index;
      const spans =
        text === ""
          ? [{ word: "", from: 0, to: 0 }]
          : spansOf(text, contents.schema.stopWords, contents.languageOf(document));
      excerpt.find(spans, (word) => {
        const id = postings.dictionary.idOf(word);
        budget.spend(5 * terms.length);
        return terms.find((term) => term.isWord(postings, id, document));
      });
    }
    return excerpt.format(options);
  }
}

function parseTags(args: Arguments): Tags {
  let tags = { open: "<b>", close: "</b>" };
  while (args.take("TAGS")) tags = { open: args.text("HIGHLIGHT"), close: args.text("HIGHLIGHT") };
  return tags;
}

function parseSummary(args: Arguments): Summary {
  const summary = { fragmentCount: 3, wordCount: 20, separator: "... " };
  for (;;) {
    if (args.take("FRAGS")) summary.fragmentCount = args.count("SUMMARIZE");
    else if (args.take("LEN")) summary.wordCount = args.count("SUMMARIZE");
    else if (args.take("SEPARATOR")) summary.separator = args.text("SUMMARIZE");
    else return summary;
  }
}
