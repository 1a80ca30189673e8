// How far the copies of a move have come, as the source writes it beside each piece and the target keeps it: whichever of the source's
// nodes leads can go on from there, as all have the same revisions and the same order of keys.
//
//   walk  revision database cursor    all keys once, newest first; what has changed since `revision` comes after that
//   tail  revision                    the changes behind `revision`

import { parseSafeInteger } from "../base/numbers/parse-integer.ts";

export type Progress =
  | {
      readonly kind: "walk";
      readonly revision: number;
      readonly dbIndex: number;
      /** As that of SCAN; 0 at the beginning of the database. */
      readonly cursor: number;
    }
  | { readonly kind: "tail"; readonly revision: number };

/** As text, never empty. */
export function formatProgress(progress: Progress): string {
  if (progress.kind === "tail") return `tail ${progress.revision}`;
  return `walk ${progress.revision} ${progress.dbIndex} ${progress.cursor}`;
}

/** Null for what is no progress, and for none. */
export function parseProgress(text: string): Progress | null {
  const [kind, ...words] = text.split(" ");
  const numbers = words.map((word) => parseSafeInteger(word) ?? -1);
  const [revision = -1, dbIndex = -1, cursor = -1] = numbers;
  if (numbers.some((number) => number < 0)) return null;
  if (kind === "tail" && numbers.length === 1) return { kind, revision };
  return kind === "walk" && numbers.length === 3 ? { kind, revision, dbIndex, cursor } : null;
}
