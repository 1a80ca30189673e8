// Writes a reply that is given as one nested value.

import type { Reply } from "../../resp/reply.ts";

/** A bigint is written as an integer, a number as a double, and an object as a map. */
export type Nested = string | bigint | number | readonly Nested[] | { readonly [name: string]: Nested };

/** The names in a map are simple strings. */
export function writeNested(reply: Reply, value: Nested): void {
  if (typeof value === "string") return reply.bulk(value);
  if (typeof value === "bigint") return reply.integer(value);
  if (typeof value === "number") return reply.double(value);
  const isList = Array.isArray(value);
  const entries = Object.entries(value);
  if (isList) reply.array(entries.length);
  else reply.map(entries.length);
  for (const [name, each] of entries) {
    if (!isList) reply.simple(name);
    writeNested(reply, each);
  }
}
