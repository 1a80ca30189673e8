// The option FORMAT of JSON.GET and JSON.ARRPOP. EXPAND answers values as nested replies. EXPAND1 does so only for null, booleans and
// numbers, and answers the others as JSON text.

import type { Budget } from "../../base/budget.ts";
import type { DataContext } from "../../engine/context.ts";
import { jsonErrors } from "../../resp/json-errors.ts";
import type { Reply } from "../../resp/reply.ts";
import { formatJson, type Layout, outputBytesMax, outputTooLarge } from "../../values/json/format.ts";
import {
  isContainer,
  isNumber,
  type Json,
  JsonError,
  JsonLimitError,
  type JsonNumber,
  numericOf,
} from "../../values/json/json.ts";
import { sizeOf } from "../../values/json/sizes.ts";

/** "text" is the command's default. */
export type ReplyFormat = "text" | "EXPAND" | "EXPAND1";

/** `textWord` is what the command calls its default. Throws JsonError. */
export function replyFormatOf({ keyspace }: DataContext, word: string, textWord: string): ReplyFormat {
  if (!keyspace.rules.followsRedisJson) throw new JsonError(jsonErrors.optionNotSupported("FORMAT"));
  if (word === "EXPAND" || word === "EXPAND1") return word;
  if (word === textWord) return "text";
  throw new JsonError(jsonErrors.wrongFormat);
}

/** Redis has these formats only in RESP3. Replicas do not know the protocol of a logged command's client, so that command takes them in both. */
export function takesFormats({ isForScript, isLogged, reply }: DataContext): boolean {
  return reply.protocol === 3 || (isLogged && !isForScript);
}

/** What `answerExpanded` is to write for each of the values, which may overlap. Throws JsonError or BudgetError. */
export function expanded(
  values: readonly Json[],
  format: ReplyFormat,
  layout: Layout,
  budget: Budget,
): Json[] {
  let bytes = 0;
  for (const each of values)
    if ((bytes += sizeOf(each)) > outputBytesMax) throw new JsonLimitError(outputTooLarge);
  budget.reserve(bytes);
  budget.spend(bytes);
  return values.map((value) => (isAnsweredAsText(value, format) ? formatJson(value, layout, budget) : value));
}

/** Whether the reply has the value as JSON text. */
export function isAnsweredAsText(value: Json, format: ReplyFormat): boolean {
  return format === "text" || (format === "EXPAND1" && (isContainer(value) || typeof value === "string"));
}

/** An object becomes a map. */
export function answerExpanded(reply: Reply, json: Json): void {
  if (json === null) return reply.nil();
  if (typeof json === "string") return reply.bulk(json);
  if (typeof json === "boolean") return reply.boolean(json);
  if (isNumber(json)) return answerNumber(reply, json);
  if (Array.isArray(json)) reply.array(json.length);
  else reply.map(json.size);
  for (const child of Array.isArray(json) ? json : json.members()) answerExpanded(reply, child);
}

/** As an integer if it is one that a reply can hold, and else as a float. */
export function answerNumber(reply: Reply, number: JsonNumber): void {
  if (typeof number === "bigint" ? number < 2n ** 63n : Number.isSafeInteger(number))
    reply.integer(numericOf(number));
  else reply.double(Number(numericOf(number)));
}
