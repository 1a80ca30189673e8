// TAG fields: values that match as a whole.

import type { Budget } from "../../base/budget.ts";
import type { Sliced } from "../../base/slices.ts";
import type { Json } from "../../values/json/json.ts";
import { SearchError } from "../limits.ts";
import type { MatchContext } from "../query/matcher.ts";
import type { Pattern } from "../query/syntax.ts";
import type { Field, TagField } from "../schema.ts";
import { IdList } from "../storage/id-list.ts";
import { Postings } from "../storage/postings.ts";
import { lowerCase } from "../words.ts";
import { type FieldIndex, textsOf } from "./field-index.ts";
import { addTerms } from "./terms.ts";
import type { Image } from "../storage/image.ts";

/** Tags are kept in lower case unless the field is CASESENSITIVE. */
export class TagIndex implements FieldIndex {
  readonly postings = new Postings();
  readonly #field: TagField;
  readonly #keepsCase: boolean;

  constructor(field: TagField) {
    this.#field = field;
    this.#keepsCase = field.flags.has("CASESENSITIVE");
  }

  get bytes(): number {
    return this.postings.bytes;
  }

  get recordCount(): number {
    return this.postings.recordCount;
  }

  *set(document: number, values: readonly Json[], budget: Budget): Sliced {
    const { postings } = this;
    const { flags, separator } = this.#field;
    const keepsEmpty = flags.has("INDEXEMPTY");
    const tags = new IdList(budget);
    // As in Redis, a boolean is a tag only as the one value.
    const isBoolean = values.length === 1 && typeof values[0] === "boolean";
    for (const text of isBoolean ? [String(values[0])] : textsOf(this.#field, values))
      for (let from = 0, to = 0; from <= text.length; from = to + 1) {
        to = separator === "" ? -1 : text.indexOf(separator, from);
        if (to < 0) to = text.length;
        const tag = separator === "" ? text : trimmed(text.slice(from, to));
        if (tag !== "" || keepsEmpty)
          tags.push(postings.termOf(this.#keepsCase ? tag : lowerCase(tag), budget));
        budget.spend(10 + to - from);
        if (budget.isSliceOver) yield;
      }
    yield* postings.set(document, tags, budget);
  }

  remove(document: number, budget: Budget): Sliced {
    return this.postings.set(document, new IdList(budget), budget);
  }

  /** The tags that match the pattern. Throws SearchError. */
  *tagsOf(pattern: Pattern, context: MatchContext): Sliced<ReadonlySet<number>> {
    const tags = new Set<number>();
    if (pattern.text === "") checkIndexesEmpty(this.#field);
    const text = this.#keepsCase ? pattern.text : lowerCase(pattern.text);
    yield* addTerms(tags, this.postings, { ...pattern, text }, context);
    return tags;
  }

  transfer(image: Image): void {
    this.postings.transfer(image);
  }
}

/** Throws SearchError unless the field can be asked for empty strings. */
export function checkIndexesEmpty({ flags }: Field): void {
  if (!flags.has("INDEXEMPTY"))
    throw new SearchError(
      "SEARCH_SYNTAX Use `INDEXEMPTY` in field creation in order to index and query for empty strings",
    );
}

/** `String.trim` would also take the byte 0xa0 from the end of a UTF-8 character. */
function trimmed(text: string): string {
  let from = 0;
  let to = text.length;
  while (from < to && isSpace(text.charCodeAt(from))) from++;
  while (from < to && isSpace(text.charCodeAt(to - 1))) to--;
  return text.slice(from, to);
}

function isSpace(byte: number): boolean {
  return byte === 0x20 || (byte >= 0x09 && byte <= 0x0d);
}
