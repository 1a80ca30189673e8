// TAG fields: values that match as a whole.

import type { Sliced } from "../../base/slices.ts";
import type { Json } from "../../values/json/json.ts";
import { SearchError } from "../limits.ts";
import type { MatchContext } from "../query/matcher.ts";
import type { Pattern } from "../query/syntax.ts";
import type { Field, TagField } from "../schema.ts";
import { Postings } from "../storage/postings.ts";
import { lowerCase } from "../words.ts";
import { elementsOf, type FieldIndex, invalidValue } from "./field-index.ts";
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

  set(document: number, values: readonly Json[]): void {
    const { flags, separator } = this.#field;
    const tags: string[] = [];
    for (const value of elementsOf(values)) {
      // As in Redis, a boolean is a tag only as the one value.
      if (
        typeof value !== "string" &&
        (typeof value !== "boolean" || values.length > 1 || values[0] !== value)
      )
        throw invalidValue(this.#field, values, value);
      const text = String(value);
      for (const part of separator === "" ? [text] : text.split(separator)) {
        const tag = separator === "" ? part : trimmed(part);
        if (tag !== "" || flags.has("INDEXEMPTY")) tags.push(this.#keepsCase ? tag : lowerCase(tag));
      }
    }
    this.postings.set(document, tags);
  }

  remove(document: number): void {
    this.postings.set(document, []);
  }

  /** Those that fit the pattern. Throws SearchError. */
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
