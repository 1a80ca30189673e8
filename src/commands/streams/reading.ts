// Entries of several streams behind the last that a client has seen: XREAD, and XREADGROUP for one of a group.

import { addToUint64 } from "../../base/numbers/uint64.ts";
import { collectionsLevel } from "../../base/version.ts";
import {
  type StreamConsumer,
  type StreamGroup,
  PendingEntry,
} from "../../keyspace/collections/stream-group.ts";
import {
  compareIds,
  idAfter,
  maxStreamId,
  minStreamId,
  type StreamId,
} from "../../keyspace/collections/stream-id.ts";
import { advanceTo } from "../../keyspace/collections/stream-progress.ts";
import { type StreamEntry, StreamValue } from "../../keyspace/collections/stream-value.ts";
import type { Reply } from "../../resp/reply.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import type { ArgumentSpec, Command, DataCommand, KeySpec } from "../command.ts";
import type { DataContext } from "../context.ts";
import { nobody } from "../execution.ts";
import { readCollection } from "../typed-entry.ts";
import { deadlineAfter } from "../waiting/timeout.ts";
import { readsStreams } from "../costs/streams.ts";
import { consumerOf } from "./consumers.ts";
import { answerEntry, answerId, take } from "./entry-reply.ts";
import { parseId } from "./ids.ts";
import {
  hasBlock,
  placeOfStreams,
  placeOfBlock,
  type ReadOptions,
  readReadOptions,
} from "./read-arguments.ts";

const count: ArgumentSpec = { name: "count", type: "integer", token: "COUNT", optional: true };
const milliseconds: ArgumentSpec = { name: "milliseconds", type: "integer", token: "BLOCK", optional: true };
const streams: ArgumentSpec = {
  name: "streams",
  type: "block",
  token: "STREAMS",
  arguments: [
    { name: "key", type: "key", multiple: true, keySpecIndex: 0 },
    { name: "id", type: "string", multiple: true },
  ],
};

const xread = {
  name: "xread",
  scope: "data",
  summary: "Returns the entries of streams behind the IDs given, nil when there are none.",
  since: "5.0.0",
  group: "stream",
  complexity: "O(log N + M) for each stream with N entries of it and M to return",
  arity: -4,
  flags: ["readonly", "blocking", "movablekeys"],
  work: readsStreams,
  keySpecs: [keysBehindStreams(1)],
  arguments: [count, milliseconds, streams],
  waits: hasBlock,
  run: readEntries,
} as const satisfies DataCommand;

const xreadgroup = {
  name: "xreadgroup",
  scope: "data",
  event: "",
  summary:
    "Delivers entries that no consumer of a group has got yet, or returns again those that one has not acknowledged.",
  since: "5.0.0",
  group: "stream",
  complexity: "O(log N + M) for each stream with N entries of it and M to return",
  arity: -7,
  flags: ["write", "blocking", "movablekeys"],
  work: readsStreams,
  level: collectionsLevel,
  keySpecs: [keysBehindStreams(4)],
  arguments: [
    {
      name: "group-block",
      type: "block",
      token: "GROUP",
      arguments: [
        { name: "group", type: "string" },
        { name: "consumer", type: "string" },
      ],
    },
    count,
    milliseconds,
    { name: "noack", type: "pure-token", token: "NOACK", optional: true },
    streams,
  ],
  waits: hasBlock,
  run: readAsConsumer,
} as const satisfies DataCommand;

export const streamReadingCommands: readonly Command[] = [xread, xreadgroup];

function keysBehindStreams(startFrom: number): KeySpec {
  return {
    flags: ["RO", "access"],
    beginSearch: { kind: "keyword", keyword: "STREAMS", startFrom, find: placeOfStreams },
    findKeys: { kind: "range", lastKey: -1, step: 1, limit: 2 },
  };
}

/** What one stream has for the client; without fields, an entry that was deleted. */
interface Found {
  readonly key: string;
  readonly entries: readonly (StreamEntry | DeletedEntry)[];
}

interface DeletedEntry extends StreamId {
  readonly fields: null;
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
    const id = text === "$" ? (entry?.value.lastId ?? minStreamId) : parseId(text);
    if (id === null) return reply.error(errors.streamIdInvalid);
    lastIds.push(id);
  }
  const found: Found[] = [];
  for (const [at, key] of options.keys.entries()) {
    const entry = readCollection(context, key, StreamValue);
    const from = idAfter(lastIds[at]!);
    if (entry === undefined || entry === null || from === null) continue;
    const entries = take(entry.value.entries(from), options.count);
    if (entries.length > 0) found.push({ key, entries });
  }
  if (found.length > 0 || !mayWait(context, options)) return answerFound(reply, found);
  // What was the newest entry when the client asked is not the newest when it is asked again.
  const idsAt = args.length - lastIds.length;
  const resolved = [...args.slice(0, idsAt), ...lastIds.map(({ ms, seq }) => `${ms}-${seq}`)];
  waitForEntries(context, options, resolved);
}

function readAsConsumer(context: DataContext, args: readonly string[]): void {
  const { reply } = context;
  const options = readReadOptions(args, "xreadgroup", context);
  if (typeof options === "string") return reply.error(options);
  const readers = readersOf(context, options);
  if (readers === null) return;
  const found: Found[] = [];
  for (const reader of readers) {
    const { key, lastId, group } = reader;
    // Redis looks the key up again, and counts that.
    const entry = readCollection(context, key, StreamValue);
    if (entry === undefined || entry === null) continue;
    const consumer = consumerOf(context, key, group, options.group?.consumer ?? "");
    const isHistory = compareIds(lastId, maxStreamId) !== 0;
    const entries = isHistory
      ? deliverAgain(entry.value, consumer, { lastId, count: options.count, nowMs: context.nowMs })
      : deliver(entry.value, group, { consumer, options, nowMs: context.nowMs });
    if (isHistory || entries.length > 0 || !context.isRetried) context.db.changed(entry);
    if (isHistory || entries.length > 0) found.push({ key, entries });
  }
  if (found.length > 0 || !mayWait(context, options)) answerFound(reply, found);
  else waitForEntries(context, options, args);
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
): void {
  const deadlineMs = deadlineAfter(Number(blockMs), context.nowMs);
  const timeout = { at: placeOfBlock(args) + 1, unitMs: 1 };
  context.waitFor({ type: "stream", keys, deadlineMs, args, timeout, group: group?.name ?? null });
}

interface GroupReader {
  readonly key: string;
  readonly group: StreamGroup;
  /** The highest of all for entries that were not delivered yet. */
  readonly lastId: StreamId;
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
    if (found !== undefined && text !== "$" && lastId !== null) {
      readers.push({ key, group: found, lastId });
      continue;
    }
    if (found === undefined) reply.error(errorFor.noSuchGroupToRead(key, name));
    else reply.error(text === "$" ? errors.readNewestInGroup : errors.streamIdInvalid);
    return null;
  }
  return readers;
}

/** The entries that nobody in the group has got yet; they are pending from now on. */
function deliver(
  stream: StreamValue,
  group: StreamGroup,
  to: { readonly consumer: StreamConsumer; readonly options: ReadOptions; readonly nowMs: number },
): StreamEntry[] {
  const { consumer, options, nowMs } = to;
  const from = idAfter(group.lastId);
  const entries = from === null ? [] : take(stream.entries(from), options.count);
  for (const entry of entries) {
    advanceTo(stream, group, entry);
    if (options.isNoAck) continue;
    consumer.activeMs = nowMs;
    // XGROUP SETID may have taken the group back to before what it had read.
    const pending = group.pending.find(entry);
    if (pending === undefined) {
      group.addPending(new PendingEntry(entry, consumer, nowMs, 1));
      continue;
    }
    group.assign(pending, consumer);
    pending.deliveredMs = nowMs;
    pending.deliveryCount = 1;
  }
  return entries;
}

/** The entries that are pending with the consumer. */
function deliverAgain(
  stream: StreamValue,
  consumer: StreamConsumer,
  options: { readonly lastId: StreamId; readonly count: number | bigint; readonly nowMs: number },
): (StreamEntry | DeletedEntry)[] {
  const from = idAfter(options.lastId);
  const pending = from === null ? [] : take(consumer.pending.from(from), options.count);
  return pending.map((entry) => {
    const found = stream.find(entry);
    if (found === undefined) return { ms: entry.ms, seq: entry.seq, fields: null };
    entry.deliveredMs = options.nowMs;
    entry.deliveryCount = addToUint64(entry.deliveryCount, 1);
    return found;
  });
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
    for (const entry of entries) {
      if (hasFields(entry)) {
        answerEntry(reply, entry);
        continue;
      }
      reply.array(2);
      answerId(reply, entry);
      reply.nilArray();
    }
  }
}

function hasFields(entry: StreamEntry | DeletedEntry): entry is StreamEntry {
  return entry.fields !== null;
}
