// The parts of a query that the score of a document is made of, in the shape in which Redis has them, and where they are in a document.

import type { Matcher } from "../query/matcher.ts";
import type { Term } from "./term.ts";

interface Part {
  readonly weight: number;
  readonly matcher: Matcher;
}

export type Scored = Part &
  (
    | { readonly kind: "term"; readonly term: Term }
    /** As in Redis, only the first of the pattern's terms that a document has counts. `all` stands for them together. */
    | { readonly kind: "pattern"; readonly all: Term; firstTermOf(document: number): Term }
    /** Unless `isInOrder`, the rarest child of an intersection counts as its first. */
    | { readonly kind: "and" | "or"; readonly children: readonly Scored[]; readonly isInOrder: boolean }
    | { readonly kind: "optional"; readonly child: Scored }
    | { readonly kind: "all"; readonly frequency: number }
    /** Another clause without terms. It has no score in BM25STD. */
    | { readonly kind: "condition"; readonly type: string; readonly frequency: number }
  );

/** It counts as `frequency` occurrences in the scorers that count those. `type` is for FT.PROFILE. */
export function condition(type: string, matcher: Matcher, frequency: number, weight: number = 1): Scored {
  return { kind: "condition", type, matcher, frequency, weight };
}

/** `document` is one of the index. */
export function isMatch(part: Scored, document: number): boolean {
  return part.kind === "term" ? part.term.has(document) : part.matcher.has(document);
}

/** The terms by which a document matches `part`, which it does. */
export function termsOf(part: Scored, document: number): readonly Term[] {
  if (part.kind === "term") return [part.term];
  if (part.kind === "pattern") return [part.all];
  if (part.kind === "optional") return isMatch(part.child, document) ? termsOf(part.child, document) : [];
  return "children" in part
    ? matchingChildren(part, document).flatMap((child) => termsOf(child, document))
    : [];
}

/** The document matches `part`. */
export function matchingChildren(
  part: Scored & { readonly kind: "and" | "or" },
  document: number,
): readonly Scored[] {
  return part.kind === "and" ? part.children : part.children.filter((child) => isMatch(child, document));
}

/** For each of `parts` that has words in the document, their positions in ascending order. The document matches all parts. */
export function positionLists(parts: readonly Scored[], document: number, isInAnyField: boolean): number[][] {
  const lists = parts.map((part) =>
    termsOf(part, document).flatMap((term) => term.positionsIn(document, isInAnyField)),
  );
  return lists.filter((list) => list.length > 0).map((list) => list.sort((one, other) => one - other));
}
