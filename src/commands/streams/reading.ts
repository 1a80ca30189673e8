// Entries of several streams behind the last that a client has seen: XREAD, and XREADGROUP for one of a group.

import { changedPendingBytes } from "../costs/streams.ts";
import { noteReply } from "../../engine/limits/reply-charge.ts";
import type { Arguments } from "../../base/argument-views.ts";
import { asString } from "../../base/byte-range.ts";
import { orCorrupt } from "../../base/corrupt-value.ts";
import { rulesAt } from "../../base/level-rules.ts";
import { signedOf } from "../../base/numbers/uint64.ts";
import {
  compareIds,
  idAfter,
  idBefore,
  maxStreamId,
  minStreamId,
  type StreamId,
} from "../../values/stream/stream-id.ts";
import { StreamValue } from "../../values/stream/stream-value.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Claim } from "../../keyspace/waiters.ts";
import type { Reply } from "../../resp/reply.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { feedErrors } from "../../resp/feed-errors.ts";
import { streamErrors } from "../../resp/stream-errors.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import type { KeyDeclaration } from "../../engine/key-specs.ts";
import type { DataContext } from "../../engine/context.ts";
import { nobody } from "../../engine/call.ts";
import { pendingCountLeft } from "../../engine/feeds/memory-share.ts";
import { readCollection } from "../typed-entry.ts";
import { hasNewEntries } from "../waiting/await.ts";
import { deadlineAfter } from "../waiting/timeout.ts";
import { wideInteger } from "../wide-integer.ts";
import { chargeDelivery, type GroupReader } from "./delivery-memory.ts";
import { readsStreams } from "../costs/streams.ts";
import { readingAsConsumer, readingStreams, readOfOneStream } from "./across-shards.ts";
import { consumerOf } from "./consumers.ts";
import {
  claimAndDeliver,
  deliver,
  deliverAgain,
  type DeliveredEntry,
  earliestDeliveryMs,
} from "./delivery.ts";
import { answerId, take, takeEntries, meanEntryBytes } from "./entry-reply.ts";
import { parseId } from "./ids.ts";
import {
  hasBlock,
  placeOfStreams,
  blockTimeoutOf,
  type ReadOptions,
  readReadOptions,
} from "./read-arguments.ts";
import { addClaims, addGroupPosition } from "./stream-effects.ts";
import { changeUnwatched } from "../../keyspace/key-marks.ts";

const xread = dataCommand({
  name: "xread",
  summary: "Returns the entries of streams behind the IDs given, nil when there are none.",
  since: "5.0.0",
  group: "stream",
  complexity: "O(log N + M) for each stream with N entries of it and M to return",
  flags: ["readonly", "blocking"],
  work: readsStreams("xread"),
  keys: [keysBehindStreams(1)],
  syntax: "[COUNT count:int] [BLOCK milliseconds:int] STREAMS <key... id...>",
  waits: hasBlock,
  timeoutOf: blockTimeoutOf,
  split: readingStreams,
  run: readEntries,
});

const xreadgroup = dataCommand({
  name: "xreadgroup",
  event: "",
  summary:
    "Delivers entries that no consumer of a group has got yet, or returns again those that one has not acknowledged.",
  since: "5.0.0",
  group: "stream",
  complexity: "O(log N + M) for each stream with N entries of it and M to return",
  flags: ["write", "blocking"],
  effects: "from-handler",
  work: readsStreams("xreadgroup"),
  keys: [keysBehindStreams(4)],
  syntax: `GROUP group-block=<group consumer> [COUNT count:int] [BLOCK milliseconds:int]
    [CLAIM min-idle-time:int]@8.4.0 [NOACK] STREAMS <key... id...>`,
  waits: hasBlock,
  timeoutOf: blockTimeoutOf,
  findsNothing: findsNoEntries,
  conditional: readingAsConsumer,
  replayOn: readOfOneStream,
  run: readAsConsumer,
});

export const streamReadingCommands: readonly Command[] = [xread, xreadgroup];

function keysBehindStreams(startFrom: number): KeyDeclaration {
  return {
    flags: "RO access",
    beginSearch: { kind: "keyword", keyword: "STREAMS", startFrom, find: placeOfStreams },
    findKeys: { kind: "range", lastKey: -1, step: 1, limit: 2 },
  };
}

/** What one stream has for the client. */
interface Found {
  readonly key: string;
  readonly entries: readonly DeliveredEntry[];
}

function readEntries(context: DataContext, args: readonly string[]): void {
  const { reply } = context;
  const options = readReadOptions(args, "xread", context);
  if (typeof options === "string") return reply.error(options);
  const lastIds: StreamId[] = [];
  for (const [at, key] of options.keys.entries()) {
    const entry = readCollection(context, key, StreamValue);
    if (entry === null) return;
    const text = options.ids[at]!;
    if (text === ">") return reply.error(errors.readUndeliveredWithoutGroup);
    const id = lastSeenId(text, entry?.value, context.keyspace.level);
    if (id === null) return reply.error(errors.streamIdInvalid);
    lastIds.push(id);
  }
  const found: Found[] = [];
  for (const [at, key] of options.keys.entries()) {
    const entry = readCollection(context, key, StreamValue);
    const from = idAfter(lastIds[at]!);
    if (entry === undefined || entry === null || from === null) continue;
    const entries = takeEntries(context, entry.value.entries(from), options.count);
    if (entries.length > 0) found.push({ key, entries });
  }
  if (found.length > 0 || !mayWait(context, options)) return answerFound(reply, found);
  // What was the newest entry when the client asked is not the newest when it is asked again.
  const idsAt = args.length - lastIds.length;
  const resolved = [...args.slice(0, idsAt), ...lastIds.map(({ ms, seq }) => `${ms}-${seq}`)];
  waitForEntries(context, options, resolved);
}

/** The ID behind which XREAD begins: with `$` the last one, with `+` the one before the last entry. Null when `text` is none. */
function lastSeenId(text: string, stream: StreamValue | undefined, level: number): StreamId | null {
  if (text === "$") return stream?.lastId ?? minStreamId;
  if (text !== "+" || !rulesAt(level).hasRedis8Commands) return parseId(text);
  const [last] = stream === undefined ? [] : take(stream.entriesBackwards(), 1);
  return (last && idBefore(last)) ?? minStreamId;
}

function readAsConsumer(context: DataContext, args: readonly string[]): void {
  const { reply } = context;
  const options = readReadOptions(args, "xreadgroup", context);
  if (typeof options === "string") return reply.error(options);
  const readers = readersOf(context, options);
  if (readers === null) return;
  if (!context.isLogged) return readNothing(context, options, args);
  const isRetryWithoutChange = context.retriedId !== 0 && !context.keyspace.rules.retriesConsumersWhole;
  if (context.retriedId !== 0 && !isRetryWithoutChange && !hasDueEntries(context, readers, options))
    return waitForEntries(context, options, args, nextClaim(readers, options.claimIdleMs));
  const counts = readers.map((reader) => deliveredCountMax(context, reader, options));
  if (counts.includes(null)) return context.attempts.refuseCall(feedErrors.tooManyPending);
  for (const [at, reader] of readers.entries())
    chargeDelivery(
      context,
      reader,
      counts[at] === options.count ? options : { ...options, count: counts[at]! },
    );
  const found: Found[] = [];
  let { claimIdleMs } = options;
  for (const [at, reader] of readers.entries()) {
    const { key, lastId, group } = reader;
    const limited = counts[at] === options.count ? options : { ...options, count: counts[at]! };
    // Redis looks the key up again, and counts that.
    const entry = readCollection(context, key, StreamValue);
    if (entry === undefined || entry === null) continue;
    const name = options.group?.consumer ?? "";
    const isNewConsumer = group.consumers.find({ name }) === undefined;
    const consumer = consumerOf(context, key, group, name);
    const isHistory = compareIds(lastId, maxStreamId) !== 0;
    const to = { stream: entry.value, group, consumer };
    // As in Redis, CLAIM no longer counts from the first stream on whose history is read.
    if (isHistory) claimIdleMs = null;
    const positionBefore = group.lastId;
    if (isHistory || claimIdleMs !== null)
      context.db.willChange(
        entry,
        Math.min(Number(options.count) || Infinity, group.pending.size) * changedPendingBytes,
      );
    let entries: readonly DeliveredEntry[];
    if (isHistory) entries = deliverAgain(context, to, lastId, options.count);
    else if (claimIdleMs === null) entries = deliver(context, to, limited);
    else entries = claimAndDeliver(context, to, limited, claimIdleMs);
    if (isHistory || entries.length > 0 || (isNewConsumer && !isRetryWithoutChange))
      context.db.changed(entry);
    else if (!isRetryWithoutChange) changeUnwatched(context.keyspace, context.db, entry);
    noteReply(context, entries.length * meanEntryBytes(entry.value));
    if (isHistory || entries.length > 0) found.push({ key, entries });
    if (!context.effects.isOn) continue;
    // XCLAIM would drop a pending entry whose message was deleted.
    const existing = entries.filter(({ fields }) => fields !== null);
    addClaims(context, key, group, existing);
    if (group.lastId !== positionBefore) addGroupPosition(context, key, group);
  }
  if (found.length > 0 || !mayWait(context, options)) answerFound(reply, found);
  else waitForEntries(context, options, args, nextClaim(readers, claimIdleMs));
}

/** Without any, a blocked consumer that is tried again must change nothing: it may have been deleted meanwhile. */
function hasDueEntries(
  { nowMs }: DataContext,
  readers: readonly GroupReader[],
  options: ReadOptions,
): boolean {
  const claimAtMs = nextClaim(readers, options.claimIdleMs)?.atMs ?? Infinity;
  return claimAtMs <= nowMs || readers.some(({ group, stream }) => hasNewEntries(stream, group.name, ""));
}

/** Not for the stream of a change feed, to which writes append without naming it. */
function findsNoEntries(keyspace: Keyspace, dbIndex: number, args: Arguments): boolean {
  const context = { keyspace, nowMs: Math.floor(keyspace.clockMs), isForScript: false };
  const options = readReadOptions(args.map(asString), "xreadgroup", context);
  if (typeof options === "string" || options.ids.some((id) => id !== ">")) return false;
  const { name, consumer } = options.group!;
  const isIdle = (key: string): boolean => {
    const entry = keyspace.db(dbIndex).peek(key, true);
    if (entry?.type !== "stream" || entry.isCold || keyspace.feeds.ownerOf(key) !== undefined) return false;
    const stream = entry.value as StreamValue;
    const group = stream.groups.find({ name });
    if (group?.consumers.find({ name: consumer }) === undefined) return false;
    return !hasNewEntries(stream, name, "") && (options.claimIdleMs === null || group.pending.size === 0);
  };
  return orCorrupt(() => options.keys.every(isIdle)) === true;
}

/** A call that `findsNoEntries` runs as a read. The leader logs the consumer's seen-time later. */
function readNothing(context: DataContext, options: ReadOptions, args: readonly string[]): void {
  const { db, dbIndex, keyspace, nowMs, reply } = context;
  const { name: group, consumer } = options.group!;
  for (const key of options.keys) {
    // Redis looks the key up again, and counts that.
    db.read(key);
    keyspace.seenTimes.record({ dbIndex, key, group, consumer, seenMs: Math.floor(nowMs) });
  }
  if (mayWait(context, options)) waitForEntries(context, options, args);
  else reply.nilArray();
}

/** COUNT, or less for the stream of a change feed; null if the group may take no entry. */
function deliveredCountMax(
  context: DataContext,
  { key, stream, group, lastId }: GroupReader,
  options: ReadOptions,
): ReadOptions["count"] | null {
  if (options.isNoAck || compareIds(lastId, maxStreamId) !== 0) return options.count;
  const left = pendingCountLeft(context, key, stream, group);
  if (left === 0) return null;
  return left < (options.count || Infinity) ? left : options.count;
}

function nextClaim(readers: readonly GroupReader[], idleMs: number | null): Claim | undefined {
  if (idleMs === null) return undefined;
  let deliveredMs = Infinity;
  for (const { stream, group } of readers)
    deliveredMs = Math.min(deliveredMs, earliestDeliveryMs(stream, group));
  return { idleMs, atMs: deliveredMs + idleMs };
}

/**
 * Builds of before feature level 4 answered XREADGROUP at once whatever BLOCK said, and what they have logged, or execute
 * beside newer ones, must mean that for ever. Since then commands that wait have a caller in the log.
 */
function mayWait({ mayWait, caller }: DataContext, { blockMs, group }: ReadOptions): boolean {
  return blockMs !== null && mayWait && (group === null || caller !== nobody);
}

/** `args` are what to ask for again. A group can go while its consumer waits, and takes the sense of that along. */
function waitForEntries(
  context: DataContext,
  { keys, blockMs, group }: ReadOptions,
  args: readonly string[],
  claim?: Claim,
): void {
  const deadlineMs = deadlineAfter(Number(blockMs), context.nowMs);
  const timeout = blockTimeoutOf(args);
  context.waitFor({ type: "stream", keys, deadlineMs, args, timeout, group: group?.name ?? null }, claim);
}

/** null after an error was answered. */
function readersOf(context: DataContext, { keys, ids, group }: ReadOptions): GroupReader[] | null {
  const { reply } = context;
  const name = group?.name ?? "";
  const readers: GroupReader[] = [];
  for (const [at, key] of keys.entries()) {
    const entry = readCollection(context, key, StreamValue);
    if (entry === null) return null;
    const found = entry?.value.groups.find({ name });
    const text = ids[at]!;
    const lastId = text === ">" ? maxStreamId : parseId(text);
    if (entry !== undefined && found !== undefined && text !== "$" && lastId !== null) {
      readers.push({ key, stream: entry.value, group: found, lastId });
      continue;
    }
    if (found === undefined) reply.error(errorFor.noSuchGroupToRead(key, name));
    else if (text === "+" && context.keyspace.rules.hasRedis8Commands)
      reply.error(streamErrors.lastEntryInGroup);
    else reply.error(text === "$" ? errors.readNewestInGroup : errors.streamIdInvalid);
    return null;
  }
  return readers;
}

/** Without anything found it is nil, as when the time to wait is over. */
function answerFound(reply: Reply, found: readonly Found[]): void {
  if (found.length === 0) return reply.nilArray();
  if (reply.protocol === 3) reply.map(found.length);
  else reply.array(found.length);
  for (const { key, entries } of found) {
    if (reply.protocol === 2) reply.array(2);
    reply.bulk(key);
    reply.array(entries.length);
    for (const entry of entries) answerDelivered(reply, entry);
  }
}

function answerDelivered(reply: Reply, entry: DeliveredEntry): void {
  const { fields, earlier } = entry;
  reply.array(earlier === undefined ? 2 : 4);
  answerId(reply, entry);
  if (fields === null) return reply.nilArray();
  reply.array(fields.length);
  for (const text of fields) reply.bulk(text);
  if (earlier === undefined) return;
  reply.integer(wideInteger(earlier.idleMs));
  reply.integer(signedOf(earlier.deliveryCount));
}
