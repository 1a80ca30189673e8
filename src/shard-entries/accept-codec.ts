// The arguments of ACCEPT after the id of its slot migration. Later feature levels have extended the digest, so that a target which
// does not know an extension finds the digest wrong, and refuses the slots:
//
//   count   ["feeds:"] ["prefixes:"] digest ["/" pins]   clock   [feed definitions, held events of feeds, held notifications]
//
// Pins come with level 12, feeds with level 13, pinned prefixes with level 15, held notifications with level 20. Those are sent only to a
// target of that level.

import { rulesAt } from "../base/level-rules.ts";
import { parseSafeInteger } from "../base/numbers/parse-integer.ts";
import type { KeyEvents } from "../keyspace/feeds/feed.ts";
import { formatPins, noPins, parsePins, type Pins } from "../shard-state/pins.ts";
import { TextReader, TextWriter } from "../engine/slots/text-lists.ts";
import type { MigratingFeeds } from "./migrating-feeds.ts";

export interface Accept {
  /** How many pieces the target must have. */
  readonly pieceCount: number;
  /** Of the names and versions of all keys (`KeyDigest`). */
  readonly digest: string;
  /** The source's clock. */
  readonly clockMs: number;
  /** The source's pins, so that a shard has them no later than its first slots. */
  readonly pins: Pins;
  /** Null if the source has no change feed. */
  readonly feeds: MigratingFeeds | null;
  /** See keyspace/held-notifications.ts. */
  readonly notifications: readonly KeyEvents[] | null;
}

const feedsMark = "feeds:";
const prefixesMark = "prefixes:";
const pinsMark = "/";

/** The inverse of `decodeAccept`. */
export function encodeAccept(accept: Accept): readonly string[] {
  const { pieceCount, digest, clockMs, pins, feeds, notifications } = accept;
  const marked = pins.prefixes.length === 0 ? digest : prefixesMark + digest;
  const withPins = pins.epoch === 0 ? marked : marked + pinsMark + formatPins(pins);
  const head = [String(pieceCount), feeds === null ? withPins : feedsMark + withPins, String(clockMs)];
  if (feeds === null && notifications === null) return head;
  const writer = new TextWriter().textList(feeds?.definitions ?? []).keyEvents(feeds?.heldEvents ?? []);
  if (notifications !== null) writer.keyEvents(notifications);
  return head.concat(writer.texts);
}

/**
 * Decodes the arguments as a shard at `level` does. Null without a valid clock; an invalid count becomes -1, which no migration
 * has.
 */
export function decodeAccept(words: readonly string[], level: number): Accept | null {
  const [countText = "", marked = "", clockText = "", ...feedWords] = words;
  const clockMs = parseSafeInteger(clockText);
  if (clockMs === null) return null;
  const hasFeeds = rulesAt(level).hasFeeds;
  const unmarked = hasFeeds && marked.startsWith(feedsMark) ? marked.slice(feedsMark.length) : marked;
  const [digest = "", pinsText = ""] = rulesAt(level).pinsDatabases ? unmarked.split(pinsMark) : [unmarked];
  const reader = hasFeeds && feedWords.length > 0 ? new TextReader(feedWords) : null;
  const feeds = reader === null ? null : { definitions: reader.textList(), heldEvents: reader.keyEvents() };
  return {
    pieceCount: parseSafeInteger(countText) ?? -1,
    digest:
      rulesAt(level).pinsPrefixes && digest.startsWith(prefixesMark)
        ? digest.slice(prefixesMark.length)
        : digest,
    clockMs,
    pins: parsePins(pinsText) ?? noPins,
    feeds: feeds?.definitions.length === 0 ? null : feeds,
    notifications: reader?.isAtEnd === false ? reader.keyEvents() : null,
  };
}
