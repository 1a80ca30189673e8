// Replies as byte strings in RESP, which a coordinator takes apart and joins without decoding their values.

import { bytesOf, byteStringOf } from "../../base/byte-strings.ts";
import { elementsOf } from "../../resp/reply-elements.ts";

/** `text` begins with the error code. */
export function errorReply(text: string): string {
  return `-${text}\r\n`;
}

/** Looks at the outermost value only. */
export function isErrorReply(reply: string): boolean {
  return reply.startsWith("-");
}

/** The same in both protocols. */
export function integerReply(value: number): string {
  return `:${value}\r\n`;
}

/** An encoded bulk string. */
export function bulkReply(text: string): string {
  return `$${text.length}\r\n${text}\r\n`;
}

/** `reply` is an integer reply. */
export function integerIn(reply: string): number {
  return Number.parseInt(reply.slice(1), 10);
}

/** What a timeout or a failed WATCH answers. */
export function nilArrayReply(protocol: 2 | 3): string {
  return protocol === 3 ? "_\r\n" : "*-1\r\n";
}

/** Any nil of either protocol. */
export function isNilReply(reply: string): boolean {
  return reply === "_\r\n" || reply === "*-1\r\n" || reply === "$-1\r\n";
}

/** `elements` are encoded already. */
export function arrayReply(elements: readonly string[]): string {
  return `*${elements.length}\r\n${elements.join("")}`;
}

/** The encoded elements of an array; none for any other reply. */
export function elementsIn(reply: string): readonly string[] {
  return elementsOf(bytesOf(reply))?.map(byteStringOf) ?? [];
}

/** The encoded reply without its first line. */
export function bodyOf(reply: string): string {
  return reply.slice(reply.indexOf("\n") + 1);
}

/** The text of a bulk or simple string. */
export function textIn(reply: string): string {
  return (reply.startsWith("$") ? bodyOf(reply) : reply.slice(1)).slice(0, -2);
}

/** The texts of an array of bulk strings. */
export function textsIn(reply: string): string[] {
  return [...eachTextIn(reply)];
}

/** The same, one by one. */
export function* eachTextIn(reply: string): Generator<string, undefined, void> {
  for (let at = reply.indexOf("\n") + 1; at < reply.length;) {
    const from = reply.indexOf("\n", at) + 1;
    const to = from + Number(reply.slice(at + 1, from - 2));
    if (from === 0 || !(to >= from)) break;
    yield reply.slice(from, to);
    at = to + 2;
  }
}
