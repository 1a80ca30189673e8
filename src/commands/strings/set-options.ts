// The options of SET and MSETEX, each as often and in whatever order they come.

import type { Arguments } from "../../base/argument-views.ts";
import { asString, type ByteString } from "../../base/byte-range.ts";
import { type Comparison, comparisonKinds, isComparisonKind } from "./comparison.ts";
import { type DeadlineUnit, isDeadlineUnit, readDeadline } from "../deadline.ts";
import { keywordTable } from "../keywords.ts";

export interface SetOptions {
  condition: "none" | "nx" | "xx";
  /** As in Redis, `NX` or `XX` may follow it, but not precede it. */
  comparison: Comparison | null;
  get: boolean;
  expiry: "none" | "keepttl" | DeadlineUnit;
  /** The argument of `expiry`, if that is a unit; the last one given counts. */
  amount: ByteString;
}

const optionWords = keywordTable(
  "nx",
  "xx",
  "get",
  "keepttl",
  "ex",
  "px",
  "exat",
  "pxat",
  ...comparisonKinds,
);

/** The options from `args[from]` on; null when they are not understood, exclude each other, or are not among those `taken`. */
export function parseSetOptions(
  args: Arguments,
  from: number,
  taken: { readonly get: boolean; readonly comparison: boolean },
): SetOptions | null {
  const options: SetOptions = { condition: "none", comparison: null, get: false, expiry: "none", amount: "" };
  for (let at = from; at < args.length; at++) {
    const word = optionWords.get(args[at]!) ?? "";
    if (word === "nx" || word === "xx") {
      if (options.condition !== "none" && options.condition !== word) return null;
      options.condition = word;
    } else if (word === "get" && taken.get) {
      options.get = true;
    } else if (word === "keepttl" || isDeadlineUnit(word)) {
      if (options.expiry !== "none" && options.expiry !== word) return null;
      options.expiry = word;
      if (word === "keepttl") continue;
      const amount = args[++at];
      if (amount === undefined) return null;
      options.amount = amount;
    } else if (isComparisonKind(word) && taken.comparison) {
      const other = args[++at];
      if (other === undefined || options.condition !== "none" || (options.comparison?.kind ?? word) !== word)
        return null;
      options.comparison = { kind: word, other: asString(other) };
    } else return null;
  }
  return options;
}

/** The expiry time that the options give, 0 without one; or the text of the error to answer. */
export function deadlineIn(
  { expiry, amount }: SetOptions,
  nowMs: number,
  commandName: string,
): number | string {
  return expiry === "none" || expiry === "keepttl" ? 0 : readDeadline(amount, expiry, nowMs, commandName);
}
