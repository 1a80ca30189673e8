// What the commands of sorted sets do with members that they have found: answer them in order, or store them as a key.

import type { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import type { Reply } from "../../resp/reply.ts";
import type { Ranks } from "./member-range.ts";

/** Members alone, members and scores in turn, or an array of both for each. */
export type MemberForm = "members" | "flat" | "pairs";

/** How most commands answer scores: pairs came with RESP3. */
export function formOf(reply: Reply, withScores: boolean): MemberForm {
  if (!withScores) return "members";
  return reply.protocol === 3 ? "pairs" : "flat";
}

/** Answers the members of `ranks` as an array. O(log n) and O(1) a member. */
export function answerMembers(reply: Reply, set: SortedSetValue, ranks: Ranks, form: MemberForm): void {
  const { from, to, isReversed } = ranks;
  reply.array(form === "flat" ? (to - from) * 2 : to - from);
  if (from === to) return;
  const place = set.placeAt(isReversed ? to - 1 : from);
  for (let left = to - from; left > 0; left--) {
    if (form === "pairs") reply.array(2);
    place.writeMember(reply);
    if (form !== "members") reply.double(place.score);
    if (isReversed) place.back();
    else place.forward();
  }
}
