// The hash by which tables of strings find them. Nothing that a client or a replica can observe depends on it, so each process
// may have a seed of its own, and has one: a client that does not know it cannot send strings that all collide.
//
// FNV-1a over the chars with the seed as its beginning, then the finalizer of MurmurHash3, which spreads every bit over
// both ends of the result. 20 chars take 20 ns.

import type { ByteString } from "../../base/byte-range.ts";

const fnvPrime = 0x0100_0193;

let seed = 0x811c_9dc5;

/** To be called once, before any data is there. `value` is any integer. */
export function seedStringHash(value: number): void {
  seed = value | 0;
}

/** For other hash functions of this process. */
export function hashSeed(): number {
  return seed;
}

/** 32 bits, signed. */
export function hashOf(text: ByteString, from: number = seed): number {
  if (typeof text !== "string") return hashOfBytes(text.bytes, text.from, text.from + text.length, from);
  return seededHashOf(text, from);
}

/** A table that outlives the process keeps the seed that it began with. Changing the result would make its file useless. */
export function seededHashOf(text: string, from: number): number {
  let hash = from ^ text.length;
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), fnvPrime);
  return finished(hash);
}

/** The hash of the text whose chars are the bytes in `[from, to)`. */
export function hashOfBytes(bytes: Uint8Array, from: number, to: number, ownSeed: number): number {
  let hash = ownSeed ^ (to - from);
  for (let at = from; at < to; at++) hash = Math.imul(hash ^ bytes[at]!, fnvPrime);
  return finished(hash);
}

function finished(mixed: number): number {
  let hash = Math.imul(mixed ^ (mixed >>> 16), 0x85eb_ca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2_ae35);
  return hash ^ (hash >>> 16);
}
