// One change feed on one shard: its definition, which all shards share, and how far this shard has written.

import { matchesKeyPattern } from "../../base/glob.ts";

export interface FeedDefinition {
  readonly name: string;
  readonly pattern: string;
  /** The most entries that each of its streams keeps. */
  readonly lengthMax: number;
  /** Entries carry the effects of their changes. */
  readonly hasValues: boolean;
}

/** Replicated. It is not stored in the stream, so the numbering continues when a client deletes the stream. */
export interface FeedCursor {
  /** The stream that this shard appends to; null until one is chosen. */
  key: string | null;
  /** The number of the newest entry of that stream. */
  sequence: number;
  /** The two parts of the newest ID. IDs keep rising when the shard changes to another stream. */
  idMs: number;
  idCount: number;
}

export interface Feed extends FeedDefinition {
  readonly cursor: FeedCursor;
}

/** The event of the entry that a dropped feed ends with. Later changes are missing if the stream is continued. */
export const droppedEvent = "feed-dropped";
/** The event of the entry that a shard appends when it learns of a feed late. Its earlier changes are missing. */
export const joinedEvent = "feed-joined";
/** The event of the entry after which the shard appends to another stream, because the slot of this one migrates. */
export const movedEvent = "feed-moved";
/** Stands for repeated events of a key that a very large cross-shard transaction has left out. */
export const omittedEvent = "events-omitted";

/** What has happened to one key, oldest first, by the names of keyspace notifications. */
export interface KeyEvents {
  readonly dbIndex: number;
  readonly key: string;
  readonly events: string[];
}

/** The text under which `Definitions` keeps a feed. */
export function definitionText({ lengthMax, hasValues, pattern }: FeedDefinition): string {
  return `${lengthMax} ${hasValues ? 1 : 0} ${pattern}`;
}

/** The inverse of `definitionText`; null for any other text. */
export function parseDefinition(name: string, text: string): FeedDefinition | null {
  const [, length, values, pattern] = /^([1-9]\d{0,14}) ([01]) (.*)$/s.exec(text) ?? [];
  if (pattern === undefined) return null;
  return { name, pattern, lengthMax: Number(length), hasValues: values === "1" };
}

/** As in KEYS, a lone `*` also matches the empty key. */
export function matchesKey({ pattern }: FeedDefinition, key: string): boolean {
  return matchesKeyPattern(pattern, key);
}
