// The names that a field of INFO may have: those that have a description. docs/reference/info.md is generated from the descriptions.
// The server imports only their types, so the texts are not in the executable.

import type { redisSections } from "./described-redis-fields.ts";
import type { vlotSections } from "./described-vlot-fields.ts";

export interface DescribedSection {
  readonly name: string;
  /** Markdown that applies to the whole section. */
  readonly about?: string;
  readonly fields: readonly DescribedFields[];
}

/**
 * A description in Markdown, and the names of the fields that it covers, separated by spaces. A name may end in `<n>` for any number, or
 * in `<name>` for any text.
 */
type DescribedFields = readonly [description: string, ...names: string[]];

/** To add a field to INFO, describe it in described-redis-fields.ts or described-vlot-fields.ts. */
export type FieldName = NamesIn<(typeof redisSections | typeof vlotSections)[number]["fields"][number]>;

type NamesIn<Row> = Row extends readonly [string, ...infer Lists] ? Expanded<Words<Lists[number]>> : never;

type Words<Text> = Text extends `${infer First} ${infer Rest}` ? First | Words<Rest> : Text;

type Expanded<Name> = Name extends `${infer Start}<n>`
  ? `${Start}${number}`
  : Name extends `${infer Start}<name>`
    ? `${Start}${string}`
    : Name;
