// DER, the notation of certificates: each value is a tag, a length and a content, which may be further values.

import { isIpAddress } from "../base/ip-address.ts";

const tag = {
  boolean: 0x01,
  integer: 0x02,
  bits: 0x03,
  bytes: 0x04,
  objectId: 0x06,
  text: 0x0c,
  time: 0x18,
  shortTime: 0x17,
  sequence: 0x30,
  set: 0x31,
} as const;

/** UTCTime has two digits for the year, and ends here. Later years need GeneralizedTime. */
const shortYearsEnd = 2050;

function value(tagByte: number, content: Uint8Array): Buffer {
  const { length } = content;
  const digits: number[] = [];
  for (let rest = length; rest > 0; rest = Math.floor(rest / 256)) digits.unshift(rest % 256);
  const head = length < 0x80 ? [length] : [0x80 + digits.length, ...digits];
  return Buffer.concat([Buffer.from([tagByte, ...head]), content]);
}

/** An ASN.1 SEQUENCE. */
export function sequence(...items: readonly Uint8Array[]): Buffer {
  return value(tag.sequence, Buffer.concat(items));
}

/** A set of one value. */
export function setOf(item: Uint8Array): Buffer {
  return value(tag.set, item);
}

/** A number that is not negative, its most significant byte first. */
export function integer(digits: Uint8Array): Buffer {
  const isNegative = ((digits[0] ?? 0) & 0x80) !== 0;
  return value(tag.integer, isNegative ? Buffer.concat([Buffer.of(0), digits]) : digits);
}

/** The BOOLEAN true. DER leaves out a false that is the default. */
export function yes(): Buffer {
  return value(tag.boolean, Buffer.of(0xff));
}

/** Bits of which the last `unused` do not count. */
export function bits(content: Uint8Array, unused = 0): Buffer {
  return value(tag.bits, Buffer.concat([Buffer.of(unused), content]));
}

/** Bytes, mostly another value in DER. */
export function bytes(content: Uint8Array): Buffer {
  return value(tag.bytes, content);
}

/** Text in UTF-8. */
export function text(content: string): Buffer {
  return value(tag.text, Buffer.from(content));
}

/** An object identifier in its usual notation, `2.5.29.17`. */
export function objectId(dotted: string): Buffer {
  const [first = 0, second = 0, ...rest] = dotted.split(".").map(Number);
  const digits = [first * 40 + second, ...rest].flatMap((arc) => {
    const groups = [arc & 0x7f];
    for (let more = arc >>> 7; more > 0; more >>>= 7) groups.unshift((more & 0x7f) | 0x80);
    return groups;
  });
  return value(tag.objectId, Buffer.from(digits));
}

/** A time to the second, from milliseconds since 1970. */
export function time(wallMs: number): Buffer {
  const date = new Date(wallMs);
  const digits = `${date.toISOString().slice(0, 19).replace(/\D/g, "")}Z`;
  const isShort = date.getUTCFullYear() < shortYearsEnd;
  return value(isShort ? tag.shortTime : tag.time, Buffer.from(isShort ? digits.slice(2) : digits));
}

/** Values under the context-specific tag `[number]`. */
export function tagged(number: number, ...items: readonly Uint8Array[]): Buffer {
  return value(0xa0 + number, Buffer.concat(items));
}

/** The same for bytes that are no further values. */
export function taggedBytes(number: number, content: Uint8Array): Buffer {
  return value(0x80 + number, content);
}

/** An IP address as its bytes; null when `host` is none. */
export function ipBytes(host: string): Buffer | null {
  if (!isIpAddress(host)) return null;
  if (!host.includes(":")) return Buffer.from(host.split(".").map(Number));
  const [head = "", tail] = new URL(`http://[${host}]`).hostname.slice(1, -1).split("::");
  const before = groupsOf(head);
  const after = groupsOf(tail ?? "");
  const missing = new Array<string>(8 - before.length - after.length).fill("0");
  return Buffer.from(
    [...before, ...missing, ...after].map((group) => group.padStart(4, "0")).join(""),
    "hex",
  );
}

function groupsOf(part: string): string[] {
  return part === "" ? [] : part.split(":");
}
