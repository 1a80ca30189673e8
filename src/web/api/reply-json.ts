// Replies as the JSON of Upstash's REST API: {"result": …} or {"error": "…"}. The replies are those of RESP2.

import { isUtf8 } from "node:buffer";
import { bytesOf, isAscii, textOf } from "../../base/byte-strings.ts";
import { httpErrors } from "../../resp/http-errors.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";

/** How strings are written. */
export type Encoding = "utf-8" | "base64";

/** Above the base64 of the largest replies. As JSON, a control character takes six bytes. */
const responseMegabytesMax = 96;
const escapedLengthMax = 6;

/** Writes the replies of one response. A reply that it cannot write becomes an error. */
export class ReplyJson {
  /** The last reply was written as an error. */
  isError = false;
  readonly #encoding: Encoding;
  #lengthLeft = responseMegabytesMax * 1024 * 1024;
  #problem: string | null = null;

  constructor(encoding: Encoding) {
    this.#encoding = encoding;
  }

  of(reply: ReplyValue): string {
    this.#problem = reply.kind === "error" ? reply.text : null;
    // Clients decode every string from base64 except this one.
    const json = reply.kind === "simple" && reply.text === "OK" ? '"OK"' : this.#value(reply);
    this.isError = this.#problem !== null;
    return this.#problem === null ? `{"result":${json}}` : errorJson(this.#problem);
  }

  #value(value: ReplyValue): string {
    if (this.#problem !== null) return "";
    if (value.kind === "integer") return String(value.value);
    if (value.kind === "error") return errorJson(value.text);
    if (value.kind === "bulk" || value.kind === "simple") return this.#string(value.text);
    return value.kind === "array" ? `[${value.items.map((item) => this.#value(item)).join(",")}]` : "null";
  }

  #string(bytes: string): string {
    if (this.#encoding === "base64") return `"${btoa(bytes)}"`;
    const fits =
      escapedLengthMax * bytes.length <= this.#lengthLeft || escapedLengthOf(bytes) <= this.#lengthLeft;
    const text = fits ? exactTextOf(bytes) : null;
    if (text === null) {
      this.#problem = fits ? httpErrors.notUtf8 : httpErrors.responseTooLarge(responseMegabytesMax);
      return "";
    }
    const json = JSON.stringify(text);
    this.#lengthLeft -= json.length;
    return json;
  }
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

/** At least the length of the JSON string of `bytes`, without its quotes. */
function escapedLengthOf(bytes: string): number {
  let length = bytes.length;
  for (let at = 0; at < bytes.length; at++) {
    const code = bytes.charCodeAt(at);
    if (code < 0x20) length += escapedLengthMax - 1;
    else if (code === 0x22 || code === 0x5c) length++;
  }
  return length;
}
