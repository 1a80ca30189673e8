// The two ends of a list, as commands name them: LEFT is the front.

import type { ByteString } from "../../base/byte-range.ts";
import type { ListValue } from "../../values/list/list-value.ts";
import { keywordTable } from "../keywords.ts";

export type ListEnd = "left" | "right";

/** What notifications call it when elements come to an end, or go from there, by whichever command. */
export const pushEvents = { left: "lpush", right: "rpush" } as const;
export const popEvents = { left: "lpop", right: "rpop" } as const;

/** The commands for each end, as effects name them. */
export const pushNames = { left: "LPUSH", right: "RPUSH" } as const;
export const popNames = { left: "LPOP", right: "RPOP" } as const;

const endWords = keywordTable("left", "right");

/** null for any other word. */
export function parseEnd(word: ByteString): ListEnd | null {
  return endWords.get(word) ?? null;
}

/** `ListValue.expect` has been told of the text. */
export function pushTo(list: ListValue, end: ListEnd, text: ByteString): void {
  if (end === "left") list.pushFront(text);
  else list.pushBack(text);
}

/** The list is not empty. */
export function popFrom(list: ListValue, end: ListEnd): string {
  return end === "left" ? list.popFront() : list.popBack();
}
