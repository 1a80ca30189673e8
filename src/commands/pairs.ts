// Replies that are maps of names and simple values.

import type { Reply } from "../resp/reply.ts";

/** A string is written as a bulk string, and a number as an integer. */
export type Pairs = Readonly<Record<string, string | number>>;

/** Writes a whole map. */
export function writeMap(reply: Reply, pairs: Pairs): void {
  reply.map(Object.keys(pairs).length);
  writePairs(reply, pairs);
}

/** Writes names and values into a map that the caller has begun. */
export function writePairs(reply: Reply, pairs: Pairs): void {
  for (const [name, value] of Object.entries(pairs)) {
    reply.bulk(name);
    if (typeof value === "number") reply.integer(value);
    else reply.bulk(value);
  }
}
