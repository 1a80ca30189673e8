// The items of proxy frames as arrays, with strings and bytes of their own.

import { stringsOf } from "../../src/base/argument-views.ts";
import { asBytes } from "../../src/base/byte-range.ts";
import { decodeRequests, decodeResponses } from "../../src/peer/proxy-decoder.ts";

export function listOf(items) {
  if (typeof items === "string") return items;
  const list = [];
  items.forEach((item) => {
    if (item.kind === "request") list.push({ ...item, args: stringsOf(item.args) });
    else list.push(item.kind === "reply" ? { ...item, bytes: new Uint8Array(asBytes(item.bytes)) } : item);
  });
  return list;
}

export const requestsIn = (fields, body) => listOf(decodeRequests(fields, body));
export const responsesIn = (fields, body) => listOf(decodeResponses(fields, body));
