// Replies as the JSON of Upstash's REST API: {"result": …} or {"error": "…"}. The replies are those of RESP2.

import { isUtf8 } from "node:buffer";
import { bytesOf, textOf } from "../../base/byte-strings.ts";
import { httpErrors } from "../../resp/http-errors.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { isAscii } from "./request-commands.ts";

/** How strings are written. */
export type Encoding = "utf-8" | "base64";

export interface ReplyJson {
  readonly json: string;
  readonly isError: boolean;
}

const ok: ReplyJson = { json: '{"result":"OK"}', isError: false };

/** A reply that cannot be written in this encoding becomes an error. */
export function replyJson(reply: ReplyValue, encoding: Encoding): ReplyJson {
  if (reply.kind === "error") return { json: errorJson(reply.text), isError: true };
  // Clients decode every string from base64 except this one.
  if (reply.kind === "simple" && reply.text === "OK") return ok;
  const json = valueJson(reply, encoding);
  if (json === null) return { json: errorJson(httpErrors.notUtf8), isError: true };
  return { json: `{"result":${json}}`, isError: false };
}

/** `text` is a byte string. */
export function errorJson(text: string): string {
  return `{"error":${JSON.stringify(textOf(text))}}`;
}

/** The text of a byte string; null unless it is valid UTF-8. */
export function exactTextOf(bytes: string): string | null {
  if (isAscii(bytes)) return bytes;
  const buffer = bytesOf(bytes);
  return isUtf8(buffer) ? buffer.toString("utf8") : null;
}

/** Null if a string cannot be written in this encoding. */
function valueJson(value: ReplyValue, encoding: Encoding): string | null {
  if (value.kind === "integer") return String(value.value);
  if (value.kind === "error") return errorJson(value.text);
  if (value.kind === "bulk" || value.kind === "simple") {
    if (encoding === "base64") return `"${btoa(value.text)}"`;
    const text = exactTextOf(value.text);
    return text === null ? null : JSON.stringify(text);
  }
  if (value.kind !== "array") return "null";
  const items = value.items.map((item) => valueJson(item, encoding));
  return items.includes(null) ? null : `[${items.join(",")}]`;
}
