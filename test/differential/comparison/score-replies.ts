// Replies with scores whose last digits may differ.

import { formatDouble } from "../../../src/base/numbers/format-double.ts";
import { formatByGrisu } from "../../../src/base/numbers/grisu-digits.ts";
import { bulkOf, elementsOf } from "./reply-text.ts";

/** Whether the replies are equal but for scores of which ours has the shortest text and theirs exactly the text that Grisu2 gives. */
export function sameBesideDigits(ours: string, theirs: string): boolean {
  if (ours === theirs) return true;
  if (ours[0] !== theirs[0]) return false;
  const [left, right] = [elementsOf(ours), elementsOf(theirs)];
  if (left !== null && right !== null)
    return left.length === right.length && left.every((part, at) => sameBesideDigits(part, right[at] ?? ""));
  const [ourText, theirText] = [ours, theirs].map((reply) => bulkOf(reply) ?? reply.slice(1, -2));
  const score = Number(ourText);
  return Number.isFinite(score) && ourText === formatDouble(score) && theirText === formatByGrisu(score);
}

/** As {@link sameBesideDigits} for the members and scores of ZSCAN, which come in any order. */
export function samePairsBesideDigits(ours: string, theirs: string): boolean {
  const left = elementsOf(ours) ?? [];
  const right = elementsOf(theirs) ?? [];
  const scores = new Map<string, string>();
  for (let at = 0; at < right.length; at += 2) scores.set(right[at] ?? "", right[at + 1] ?? "");
  return (
    left.length === right.length &&
    left.every((member, at) => at % 2 === 1 || sameBesideDigits(left[at + 1] ?? "", scores.get(member) ?? ""))
  );
}

/** A number with a fraction, and how long it is when it comes as a bulk string. */
const fraction = /(?:\$[0-9]+\\r\\n)?(-?[0-9]+\.[0-9]+(?:e[-+]?[0-9]+)?)/;
/** A few times the last bit of a double. */
const scoreTolerance = 2 ** -50;

/** Whether two texts are equal but for the last bits of the fractions in them. */
export function haveCloseScores(ours: string, theirs: string): boolean {
  // The numbers are at the odd places.
  const [left, right] = [ours.split(fraction), theirs.split(fraction)];
  return (
    left.length === right.length &&
    left.every(
      (part, at) => part === right[at] || (at % 2 === 1 && areClose(Number(part), Number(right[at]))),
    )
  );
}

function areClose(left: number, right: number): boolean {
  return Math.abs(left - right) <= Math.abs(left) * scoreTolerance;
}
