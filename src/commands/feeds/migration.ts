// Change feeds in a slot migration. If the source has feeds, its ACCEPT has a mark before the digest, which makes a shard without
// feature level 13 refuse the slots, and ends with:
//
//   the definitions    so the target records the first write to its new slots, whether or not gossip has reached it
//   the held events    of keys that have expired or been evicted since FENCE, which the target appends

import { effectsLevel } from "../../base/version.ts";
import { definitionText, type KeyEvents } from "../../keyspace/feeds/feed.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Staging } from "../../keyspace/staging.ts";
import { slotOfKey } from "../../shard-state/pins.ts";
import { hasSlot, type SlotRange } from "../../shard-state/slots.ts";
import { TextReader, TextWriter } from "../cross-shard/text-lists.ts";
import { adoptDefinitions } from "../shard-entries/definition-entries.ts";

const mark = "feeds:";

/** `args` are those of ACCEPT after the migration's id: count, digest and clock. */
export function acceptArgsWithFeeds(
  keyspace: Keyspace,
  slots: readonly SlotRange[],
  args: readonly string[],
): readonly string[] {
  const { editions, feeds, pins } = keyspace;
  if (feeds.all.length === 0) return args;
  const rows = feeds.all.flatMap((feed) => {
    const { atMs, shardId } = editions?.of("feed", feed.name) ?? { atMs: 1, shardId: "" };
    return ["feed", feed.name, String(atMs), shardId, "1", definitionText(feed)];
  });
  const held = [...feeds.held.values()].filter(({ dbIndex, key }) =>
    hasSlot(slots, slotOfKey(pins, dbIndex, key)),
  );
  return [...args.with(1, mark + args[1]), ...new TextWriter().textList(rows).keyEvents(held).texts];
}

/** The digest of an ACCEPT without the mark. */
export function unmarkedDigest({ level }: Keyspace, digest: string): string {
  return level >= effectsLevel && digest.startsWith(mark) ? digest.slice(mark.length) : digest;
}

/** To be called before the target takes the slots. `words` follow the source's clock in ACCEPT. */
export function acceptFeeds(
  keyspace: Keyspace,
  staging: Staging | undefined,
  sourceClockMs: number,
  words: readonly string[],
): void {
  if (words.length === 0 || keyspace.level < effectsLevel) return;
  const { feeds } = keyspace;
  const reader = new TextReader(words);
  adoptDefinitions(keyspace, reader.textList());
  // From here on, entries about the keys have higher IDs than all entries of the source.
  if (sourceClockMs >= keyspace.clockMs) keyspace.beginEntry(sourceClockMs + 1);
  for (const events of reader.keyEvents()) feeds.add(events);
  for (const [id, held] of feeds.held)
    if (staging !== undefined && isOutdated(keyspace, staging, held)) feeds.held.delete(id);
}

/** Whether the source has deleted the key, or sent it again as a large one, since its staged copy changed here. */
function isOutdated({ pins }: Keyspace, staging: Staging, { dbIndex, key }: KeyEvents): boolean {
  if (!hasSlot(staging.slots, slotOfKey(pins, dbIndex, key))) return false;
  return staging.versionOf(dbIndex, key) === 0 || staging.largeKeys(dbIndex).peek(key) !== undefined;
}

/** Held events are appended if this shard serves their slot now, and dropped if another shard has taken it. */
export function releaseHeldEvents({ feeds, pins, shard }: Keyspace): void {
  for (const [id, held] of feeds.held) {
    const slot = slotOfKey(pins, held.dbIndex, held.key);
    const standing = shard?.standingOf(slot) ?? "served";
    if (standing === "served") feeds.add(held);
    else if (standing === "fenced" || feeds.isStaging(slot)) continue;
    feeds.held.delete(id);
  }
}
