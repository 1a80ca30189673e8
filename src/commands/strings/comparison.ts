// Conditions on what a string holds, as SET and DELEX take them: it is or is not a given value, or has or has not a given digest.

import { bytesOf } from "../../base/byte-strings.ts";
import { lengthOf, stringOf, type StringValue } from "../../values/string/string-value.ts";

/** The options by their names in lower case. */
export const comparisonKinds = ["ifeq", "ifne", "ifdeq", "ifdne"] as const;
export type ComparisonKind = (typeof comparisonKinds)[number];

export interface Comparison {
  readonly kind: ComparisonKind;
  /** A value or a digest. */
  readonly other: string;
}

const digestLength = 16;

/** Whether `word`, in lower case, is one of the options. */
export function isComparisonKind(word: string): word is ComparisonKind {
  return comparisonKinds.some((kind) => kind === word);
}

/** The 64 bits of XXH3 in hexadecimal. O(N) with N bytes. */
export function digestOf(value: StringValue): string {
  return Bun.hash
    .xxHash3(bytesOf(stringOf(value)))
    .toString(16)
    .padStart(digestLength, "0");
}

/** Whether `value`, undefined for a missing key, meets the condition; null if it is compared with a digest of the wrong length. */
export function meets(value: StringValue | undefined, { kind, other }: Comparison): boolean | null {
  const wantsEqual = kind === "ifeq" || kind === "ifdeq";
  if (value === undefined) return !wantsEqual;
  if (kind === "ifeq" || kind === "ifne")
    return (lengthOf(value) === other.length && stringOf(value) === other) === wantsEqual;
  return other.length === digestLength ? (digestOf(value) === other.toLowerCase()) === wantsEqual : null;
}
