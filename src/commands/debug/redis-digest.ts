// DEBUG DIGEST as Redis 7.2 computes it, to the bit: a redis-server with the same data gives the same 40 digits, so that a migration in
// either direction can be checked. (Redis 7.0 takes more digits of scores that are no integers.) It covers what Redis' does: databases, keys, values, whether there is a deadline; no order that
// Redis does not keep.
//
// Two ways to add bytes to a digest of 20 bytes, which starts as zeros:
//   toggle   digest ^= sha1(bytes)                    the order does not matter
//   chain    toggle, then digest = sha1(digest)       the order does

import { byteStringOf, bytesOf } from "../../base/byte-strings.ts";
import { formatByGrisu } from "../../base/numbers/grisu-digits.ts";
import { HashValue } from "../../values/hash/hash-value.ts";
import { ListValue } from "../../values/list/list-value.ts";
import { SetValue } from "../../values/set/set-value.ts";
import { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import { StreamValue } from "../../values/stream/stream-value.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { stringOf } from "../../keyspace/string-value.ts";
import { isString, valueType } from "../../keyspace/value.ts";

const digestBytes = 20;

/** About 5 ms of work; a value larger than that is not divided. */
const elementsPerStep = 1000;

/** Redis' numbers of its types. */
const typeNumbers = { string: 0, list: 1, set: 2, zset: 3, hash: 4, stream: 6 } as const;

/** Stands for any deadline of a key. */
const deadlineMark = "!!expire!!";
/** And of a field, as in Redis since 7.4; Valkey leaves those out. */
const fieldDeadlineMark = "!!hexpire!!";

/**
 * 40 hex digits for all data, zeros when there are none. It takes 5 s for a million keys, so it pauses now and then; the data
 * must not change meanwhile.
 */
export function* digestOfAll(keyspace: Keyspace): Generator<void, string, void> {
  const all = new RedisDigest();
  let elements = 0;
  for (const database of keyspace.databases) {
    if (database.size === 0) continue;
    all.chain(fourBytes(database.index));
    for (const entry of database.entries()) {
      const digest = new RedisDigest();
      digest.chain(entry.key);
      addValue(digest, entry);
      all.toggle(digest.text);
      elements += isString(entry.value) ? 1 : entry.value.size;
      if (elements < elementsPerStep) continue;
      elements = 0;
      yield;
    }
  }
  return all.hex;
}

/** 40 hex digits for the value of a key, zeros without one; the same for equal values of different keys. */
export function digestOfValue(entry: KeyEntry | undefined): string {
  const digest = new RedisDigest();
  if (entry !== undefined) addValue(digest, entry);
  return digest.hex;
}

class RedisDigest {
  readonly #bytes = new Uint8Array(digestBytes);
  readonly #hash = new Uint8Array(digestBytes);

  toggle(text: string): void {
    Bun.CryptoHasher.hash("sha1", bytesOf(text), this.#hash);
    for (let at = 0; at < digestBytes; at++) this.#bytes[at] = (this.#bytes[at] ?? 0) ^ (this.#hash[at] ?? 0);
  }

  chain(text: string): void {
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

function addValue(digest: RedisDigest, { value, expireAtMs }: KeyEntry): void {
  digest.chain(fourBytes(typeNumbers[valueType(value)]));
  if (isString(value)) digest.chain(stringOf(value));
  else if (value instanceof ListValue) addList(digest, value);
  else if (value instanceof SetValue) addSet(digest, value);
  else if (value instanceof HashValue) addHash(digest, value);
  else if (value instanceof SortedSetValue) addSortedSet(digest, value);
  else if (value instanceof StreamValue) addStream(digest, value);
  if (expireAtMs !== 0) digest.toggle(deadlineMark);
}

function addList(digest: RedisDigest, list: ListValue): void {
  const place = list.placeAt(0);
  for (let left = list.size; left > 0; left--) {
    digest.chain(place.text);
    place.forward();
  }
}

function addSet(digest: RedisDigest, set: SetValue): void {
  for (let at = set.first(); at >= 0; at = set.next(at)) digest.toggle(set.memberAt(at));
}

function addHash(digest: RedisDigest, hash: HashValue): void {
  for (let at = hash.first(); at >= 0; at = hash.next(at)) {
    const field = hash.fieldAt(at);
    addPair(digest, field, hash.valueAt(at), (hash.deadlines?.of(field) ?? 0) > 0);
  }
}

function addSortedSet(digest: RedisDigest, set: SortedSetValue): void {
  for (let at = set.first(); at >= 0; at = set.next(at)) {
    addPair(digest, set.memberAt(at), formatByGrisu(set.scoreAt(at)));
  }
}

/** Pairs in any order give the same digest. */
function addPair(digest: RedisDigest, first: string, second: string, hasDeadline = false): void {
  const pair = new RedisDigest();
  pair.chain(first);
  pair.chain(second);
  if (hasDeadline) pair.toggle(fieldDeadlineMark);
  digest.toggle(pair.text);
}

function addStream(digest: RedisDigest, stream: StreamValue): void {
  for (const { ms, seq, fields } of stream.entries()) {
    digest.chain(`${ms}.${seq}`);
    for (const text of fields) digest.chain(text);
  }
}

/** The highest byte first. */
function fourBytes(number: number): string {
  return `\0\0\0${String.fromCharCode(number)}`;
}
