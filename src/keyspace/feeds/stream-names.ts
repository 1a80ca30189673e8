// The keys of a change feed's streams, which are in database 0. One is the feed's name. With several shards there can be one more in each
// slot: the name with a hash tag, which is the lowest number that hashes to that slot.

import { keySlot } from "../../base/key-slot.ts";
import { tagOfSlot } from "../../shard-state/slots.ts";

const numberTag = /\{\d+\}/;

/** The key of the feed's stream in `slot`. */
export function streamKeyIn(name: string, slot: number): string {
  return withTag(name, tagOfSlot(slot));
}

/** Only the first braces of a key count as its hash tag, so the tag goes before a name that has braces. */
export function withTag(name: string, tag: string): string {
  return name.includes("{") ? `{${tag}}${name}` : `${name}{${tag}}`;
}

/** Whether `key` is `streamKeyIn` of some slot. */
export function isTaggedStreamKey(name: string, key: string): boolean {
  const tagLength = key.length - name.length;
  if (tagLength < 3 || tagLength > 8 || !(key.startsWith(name) || key.endsWith(name))) return false;
  return key === streamKeyIn(name, keySlot(key));
}

/** Whether a pinned prefix would put streams of the feed into another slot than their names say. */
export function capturesStreams(prefix: string, name: string): boolean {
  return name.startsWith(prefix) || prefix.startsWith(`${name}{`);
}

/** Whether a feed of this name could take the stream of another feed. */
export function hasNumberTag(name: string): boolean {
  return numberTag.test(name);
}
