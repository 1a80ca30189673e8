// The 20-byte digest of Redis' DEBUG DIGEST. It starts as zeros, and there are two ways to add bytes:
//   toggle   digest ^= sha1(bytes)                    the order does not matter
//   chain    toggle, then digest = sha1(digest)       the order does

import { byteStringOf, bytesOf } from "../base/byte-strings.ts";
import { recordGarbage } from "../base/command-garbage.ts";

const digestBytes = 20;
/** Buffers, and the digests of pairs. */
const garbagePerText = 256;

/** A longer text is hashed in pieces, as a copy of all of it may not fit. */
const pieceBytes = 64 * 1024;

/** A string, or a buffer that is read as one. */
type Text = { readonly length: number; slice(from: number, to: number): string };

/** Stands for any TTL of a hash field, as in Redis since 7.4. Valkey leaves those out. */
const fieldDeadlineMark = "!!hexpire!!";

/** A digest that is being computed. */
export class RedisDigest {
  readonly #bytes = new Uint8Array(digestBytes);
  readonly #hash = new Uint8Array(digestBytes);

  toggle(text: Text): void {
    if (text.length <= pieceBytes) Bun.CryptoHasher.hash("sha1", pieceOf(text, 0), this.#hash);
    else {
      const hasher = new Bun.CryptoHasher("sha1");
      for (let from = 0; from < text.length; from += pieceBytes) hasher.update(pieceOf(text, from));
      hasher.digest(this.#hash);
    }
    for (let at = 0; at < digestBytes; at++) this.#bytes[at] = (this.#bytes[at] ?? 0) ^ (this.#hash[at] ?? 0);
  }

  chain(text: Text): void {
    this.toggle(text);
    Bun.CryptoHasher.hash("sha1", this.#bytes, this.#hash);
    this.#bytes.set(this.#hash);
  }

  get text(): string {
    return byteStringOf(this.#bytes);
  }

  get hex(): string {
    return this.#bytes.toHex();
  }
}

function pieceOf(text: Text, from: number): Uint8Array {
  const piece = text.slice(from, Math.min(text.length, from + pieceBytes));
  recordGarbage(garbagePerText + 2 * piece.length);
  return bytesOf(piece);
}

/** Pairs in any order give the same digest. */
export function addPair(digest: RedisDigest, first: string, second: string, hasDeadline = false): void {
  const pair = new RedisDigest();
  pair.chain(first);
  pair.chain(second);
  if (hasDeadline) pair.toggle(fieldDeadlineMark);
  digest.toggle(pair.text);
}
