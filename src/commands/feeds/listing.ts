// CHANGEFEED LIST. The leader of each shard reports its feeds and streams with RAFT.FEEDS, a linearizable read. The shards answer at
// different times, so a stream whose slot migrates could be missed. The list therefore says whether every slot was served by a shard
// at the time of its answer, and whether each of those shards had the feed.

import { keySlot } from "../../base/key-slot.ts";
import { byteStringOf } from "../../base/byte-strings.ts";
import { effectsLevel } from "../../base/version.ts";
import { definitionText, type Feed, parseDefinition } from "../../keyspace/feeds/feed.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import type { Reply } from "../../resp/reply.ts";
import { formatSlots, parseSlots, rangesOf, slotCount, type SlotRange } from "../../shard-state/slots.ts";
import { idText, minStreamId } from "../../values/stream/stream-id.ts";
import { dataCommand, localCommand } from "../../engine/command.ts";
import { textsIn } from "../../engine/slots/encoded-replies.ts";
import { answerTexts, readFacts } from "../../shard-entries/cross-shard/parts.ts";
import { TextReader, TextWriter } from "../../engine/slots/text-lists.ts";
import { type FeedFilter, listedFeedsOf } from "./permissions.ts";
import { currentKeyOf, lastSequenceOf, streamAt } from "../../engine/feeds/streams.ts";

interface ListedStream {
  readonly key: string;
  readonly shardId: string;
  readonly isCurrent: boolean;
  readonly lastId: string;
  readonly lastSequence: number;
}

interface ShardReport {
  readonly served: readonly SlotRange[];
  /** The slots that have an owner, as far as this shard knows. */
  readonly assigned: readonly SlotRange[];
  readonly feeds: readonly { name: string; text: string; streams: readonly ListedStream[] }[];
}

export const feedListCommand = localCommand({
  name: "changefeed|list",
  summary: "Returns the change feeds, and their streams on all shards.",
  since: "0.13.0",
  group: "server",
  complexity: "O(N) with N streams of feeds",
  flags: ["noscript", "no_multi"],
  categories: ["read"],
  level: effectsLevel,
  forward({ cluster }) {
    if (cluster.shards !== null) return null;
    return {
      args: [feedReportCommand.name],
      answer(context, encoded) {
        const { client, reply } = context;
        const text = byteStringOf(encoded);
        if (text.startsWith("*")) answerList(reply, [reportIn(text)], listedFeedsOf(context));
        else client.pass(encoded);
      },
    };
  },
  run(context) {
    const { client, cluster, config, reply } = context;
    if (cluster.shards === null) return reply.error(crossShardErrors.shardSilent);
    const isShown = listedFeedsOf(context);
    const later = client.answerLater();
    cluster.shards.askAll([feedReportCommand.name], config.get("election-timeout"), (replies) => {
      const reports = replies.flatMap((text) => (text?.startsWith("*") === true ? reportIn(text) : []));
      later.answer((out) =>
        reports.length === 0 ? out.error(crossShardErrors.shardSilent) : answerList(out, reports, isShown),
      );
    });
  },
});

/** It does not wait for locks. */
export const feedReportCommand = dataCommand({
  ...readFacts,
  name: "raft.feeds",
  since: "0.13.0",
  summary: "Internal: returns a shard's change feeds and their streams.",
  syntax: "",
  complexity: "O(N) with N slots",
  level: effectsLevel,
  run({ keyspace, reply }) {
    const { feeds, shard } = keyspace;
    const served = shard === null ? [] : rangesOf((slot) => shard.standingOf(slot) === "served");
    const assigned = shard === null ? [] : rangesOf((slot) => shard.table.ownerOf(slot) !== "");
    const writer = new TextWriter().text(formatSlots(served)).text(formatSlots(assigned));
    writer.list(feeds.all, (feed) => {
      writer.text(feed.name).text(definitionText(feed));
      writer.list(listedStreams(keyspace, feed), ({ key, shardId, isCurrent, lastId, lastSequence }) =>
        writer.text(key).text(shardId).flag(isCurrent).text(lastId).number(lastSequence),
      );
    });
    answerTexts(reply, writer.texts);
  },
});

/** The current stream is listed even if its key does not exist. */
function listedStreams(keyspace: Keyspace, feed: Feed): ListedStream[] {
  const { feeds, shard } = keyspace;
  const { cursor } = feed;
  const current = currentKeyOf(keyspace, feed);
  const ended = feeds
    .streamsOf(feed)
    .filter(
      ({ key, type }) => key !== current && type === "stream" && shard?.table.isOwn(keySlot(key)) !== false,
    );
  return [...ended.map(({ key }) => key), ...(current === null ? [] : [current])].map((key) => {
    const stream = streamAt(keyspace, key);
    return {
      key,
      shardId: shard?.id ?? "",
      isCurrent: key === current,
      lastId: idText(stream?.lastId ?? minStreamId),
      lastSequence: key === cursor.key ? cursor.sequence : lastSequenceOf(keyspace, stream),
    };
  });
}

/** Decodes a reply to RAFT.FEEDS. */
export function reportIn(encoded: string): ShardReport {
  const reader = new TextReader(textsIn(encoded));
  return {
    served: parseSlots(reader.text()) ?? [],
    assigned: parseSlots(reader.text()) ?? [],
    feeds: reader.list(() => ({
      name: reader.text(),
      text: reader.text(),
      streams: reader.list(() => ({
        key: reader.text(),
        shardId: reader.text(),
        isCurrent: reader.flag(),
        lastId: reader.text(),
        lastSequence: reader.number(),
      })),
    })),
  };
}

/** The reply to CHANGEFEED LIST. */
export function answerList(reply: Reply, reports: readonly ShardReport[], isShown: FeedFilter): void {
  const unserved = new Uint8Array(slotCount);
  for (const { first, last } of reports.flatMap(({ assigned }) => assigned))
    unserved.fill(1, first, last + 1);
  for (const { first, last } of reports.flatMap(({ served }) => served)) unserved.fill(0, first, last + 1);
  const isComplete = !unserved.includes(1);
  // A shard without slots may not have heard of the last DROP.
  const owners = reports.filter(({ served }) => served.length > 0);
  const byName = Map.groupBy(
    (owners.length > 0 ? owners : reports).flatMap(({ feeds }) => feeds),
    ({ name }) => name,
  );
  for (const [name, reported] of byName) {
    const keys = reported.flatMap(({ streams }) => streams.map(({ key }) => key));
    if (!isShown(parseDefinition(name, reported[0]!.text)!, keys)) byName.delete(name);
  }
  reply.array(byName.size);
  for (const name of [...byName.keys()].sort()) {
    const reported = byName.get(name)!;
    const { pattern, lengthMax, hasValues } = parseDefinition(name, reported[0]!.text)!;
    const complete = isComplete && reported.length >= owners.length;
    reply.map(6);
    answerPairs(reply, { name, match: pattern, maxlen: lengthMax, values: hasValues, complete });
    // While a slot changes owners, both shards may report its stream.
    const all = reported.flatMap(({ streams }) => streams).sort((a, b) => a.lastSequence - b.lastSequence);
    const streams = new Map(all.map((stream) => [stream.key, stream]));
    reply.bulk("streams");
    reply.array(streams.size);
    for (const key of [...streams.keys()].sort()) {
      const { shardId, isCurrent, lastId, lastSequence } = streams.get(key)!;
      reply.map(5);
      answerPairs(reply, {
        key,
        shard: shardId,
        current: isCurrent,
        "last-id": lastId,
        "last-seq": lastSequence,
      });
    }
  }
}

function answerPairs(reply: Reply, pairs: Readonly<Record<string, string | number | boolean>>): void {
  for (const [name, value] of Object.entries(pairs)) {
    reply.bulk(name);
    if (typeof value === "string") reply.bulk(value);
    else reply.integer(Number(value));
  }
}
