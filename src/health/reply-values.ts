// Reads the parts of a RESP2 reply for the tools that ask nodes. A reply of another type, an error or no reply gives an empty result.

import type { ReplyValue } from "../resp/reply-parser.ts";

type Answer = ReplyValue | { readonly kind: "unreachable" | "lost" } | null | undefined;

/** The elements of an array. */
export function itemsOf(reply: Answer): readonly ReplyValue[] {
  return reply?.kind === "array" ? reply.items : [];
}

/** The bytes of a bulk or verbatim string. */
export function textOf(reply: Answer): string {
  return reply?.kind === "bulk" || reply?.kind === "verbatim" ? reply.text : "";
}

/** The value of an integer; otherwise 0. */
export function integerOf(reply: Answer): number {
  return reply?.kind === "integer" ? Number(reply.value) : 0;
}

/** A map, which RESP2 sends as an array of names and values in turn. */
export function fieldsOf(reply: Answer): ReadonlyMap<string, ReplyValue> {
  const items = itemsOf(reply);
  const fields = new Map<string, ReplyValue>();
  for (let at = 0; at + 1 < items.length; at += 2) fields.set(textOf(items[at]), items[at + 1]!);
  return fields;
}

/** The values in a reply to CONFIG GET, by the options' names without RedisRaft's prefix. */
export function optionsIn(reply: Answer): ReadonlyMap<string, string> {
  return new Map(
    Array.from(fieldsOf(reply), ([name, value]) => [name.replace(/^raft\./, ""), textOf(value)]),
  );
}

/** The fields in a reply to INFO, of all sections. */
export function infoFields(reply: Answer): ReadonlyMap<string, string> {
  const lines = textOf(reply).matchAll(/^([^#:\r\n]+):(.*)$/gm);
  return new Map(Array.from(lines, ([, name = "", value = ""]) => [name, value]));
}
