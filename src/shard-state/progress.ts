// The progress of copying in a slot migration. The source sends it with each piece, and the target stores it. Any leader of the
// source can continue from it, because all replicas have the same revisions and the same order of keys.
//
//   walk  revision database cursor    all keys once, newest first; what has changed since `revision` comes after that
//   tail  revision                    the changes after `revision`
//
// In a stepwise migration, "stepwise" and the checksum of the last piece come first: by the checksum a leader recognizes its own piece.

import { parseSafeInteger } from "../base/numbers/parse-integer.ts";

export type Progress =
  | {
      readonly kind: "walk";
      readonly revision: number;
      readonly dbIndex: number;
      /** A SCAN cursor; 0 at the beginning of the database. */
      readonly cursor: number;
    }
  | { readonly kind: "tail"; readonly revision: number };

/** As text, never empty. */
export function formatProgress(progress: Progress): string {
  if (progress.kind === "tail") return `tail ${progress.revision}`;
  return `walk ${progress.revision} ${progress.dbIndex} ${progress.cursor}`;
}

/** The progress of a stepwise migration without pieces, and the word by which the source asks for such a migration. */
export const stepwise = "stepwise";

/** As `formatProgress`, for a stepwise migration. */
export function formatStepwise(checksum: number, progress: Progress): string {
  return `${stepwise} ${checksum} ${formatProgress(progress)}`;
}

/** The progress of a stepwise migration that must copy all keys again. It keeps the revision, so unsent changes are still sent. */
export function restartedProgress(text: string): string {
  const revision = parseProgress(text)?.revision;
  return revision === undefined
    ? text
    : formatStepwise(-1, { kind: "walk", revision, dbIndex: 0, cursor: 0 });
}

/** Whether the source has sent no piece since `restartedProgress`. */
export function isRestarted(text: string): boolean {
  return text.startsWith(`${stepwise} -1 `);
}

/** Null for an empty or malformed text. */
export function parseProgress(text: string): Progress | null {
  const [kind, ...words] = text.split(" ").slice(text.startsWith(stepwise) ? 2 : 0);
  const numbers = words.map((word) => parseSafeInteger(word) ?? -1);
  const [revision = -1, dbIndex = -1, cursor = -1] = numbers;
  if (numbers.some((number) => number < 0)) return null;
  if (kind === "tail" && numbers.length === 1) return { kind, revision };
  return kind === "walk" && numbers.length === 3 ? { kind, revision, dbIndex, cursor } : null;
}
