// XINFO: what a stream, its groups and their consumers are like.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { signedOf, type Uint64 } from "../../base/numbers/uint64.ts";
import type { StreamConsumer, StreamGroup } from "../../values/stream/stream-group.ts";
import { StreamIdempotency } from "../../values/stream/stream-idempotency.ts";
import { lagOf } from "../../values/stream/stream-progress.ts";
import { StreamValue } from "../../values/stream/stream-value.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import type { Reply } from "../../resp/reply.ts";
import { type Command, containerCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { helpSubcommand } from "../help.ts";
import { readCollection } from "../typed-entry.ts";
import { wideInteger } from "../wide-integer.ts";
import { describesStream } from "../costs/streams.ts";
import { answerEntries, answerEntry, answerId, take, takeEntries } from "./entry-reply.ts";
import { seenMsOf } from "./seen-times.ts";
import { commandFamily } from "../family.ts";

const descriptions = commandFamily(
  {
    since: "5.0.0",
    group: "stream",
    flags: ["readonly"],
    work: describesStream,
    keys: ["RO access"],
  },
  [
    {
      name: "xinfo|stream",
      summary:
        "Returns the length, the IDs and the first and last entry of a stream; with `FULL`, its whole state.",
      history: [
        ["6.0.0", "Knows `FULL`."],
        ["7.0.0", "Tells what was deleted and added, and how far groups have come."],
        ["7.2.0", "Tells when a consumer last got something."],
        ["8.6.0", "Adds the idempotency fields, for a stream that uses them."],
        ["8.8.0", "With `FULL`, tells how many entries `XNACK` has released, for a stream that has any."],
      ],
      complexity: "O(log N) with N entries of the stream; with `FULL`, O(M) with M things to return",
      syntax: "key full-block=[FULL [COUNT count:int]]",
      showsSeenTimes: true,
      run(context, args) {
        const entry = findStream(context, args);
        if (entry === null) return;
        if (args.length === 3) return answerStream(context, entry);
        const isSound =
          args[3]!.toLowerCase() === "full" &&
          (args.length === 4 || (args.length === 6 && args[4]!.toLowerCase() === "count"));
        if (!isSound) return context.reply.error(errorFor.subcommandSyntax(args[0]!, args[1]!));
        const count = args.length === 4 ? shownDefault : parseInteger(args[5]!);
        if (count === null) return context.reply.error(errors.notAnInteger);
        answerAll(context, args[2]!, entry, count < 0 ? shownDefault : count);
      },
    },
    {
      name: "xinfo|groups",
      summary: "Lists the consumer groups of a stream and how far they have come.",
      history: [["7.0.0", "Tells `entries-read` and `lag`."]],
      complexity: "O(N) with N groups",
      syntax: "key",
      run(context, args) {
        const { reply } = context;
        const value = findStream(context, args);
        if (value === null) return;
        reply.array(value.groups.size);
        for (const group of value.groups.from()) {
          reply.map(6);
          answerText(reply, "name", group.name);
          answerNumber(reply, "consumers", group.consumers.size);
          answerNumber(reply, "pending", group.pending.size);
          answerProgress(reply, value, group);
        }
      },
    },
    {
      name: "xinfo|consumers",
      summary: "Lists the consumers of a group and for how long they have been idle.",
      history: [["7.2.0", "Tells `inactive`, since when a consumer has got nothing."]],
      complexity: "O(N) with N consumers",
      syntax: "key group",
      showsSeenTimes: true,
      tips: ["nondeterministic_output"],
      run(context, args) {
        const { reply, nowMs } = context;
        const value = findStream(context, args);
        if (value === null) return;
        const group = value.groups.find({ name: args[3]! });
        if (group === undefined) return reply.error(errorFor.noSuchGroup(args[2]!, args[3]!));
        reply.array(group.consumers.size);
        for (const consumer of group.consumers.from()) {
          const { name, pending, activeMs } = consumer;
          const seenMs = seenMsOf(context, args[2]!, group, consumer);
          reply.map(4);
          answerText(reply, "name", name);
          answerNumber(reply, "pending", pending.size);
          answerNumber(reply, "idle", wideInteger(Math.max(0, nowMs - seenMs)));
          answerNumber(reply, "inactive", activeMs < 0 ? -1 : nowMs - activeMs);
        }
      },
    },
  ],
);

const help = helpSubcommand({ container: "xinfo", group: "stream" });

const xinfo = containerCommand({
  name: "xinfo",
  summary: "Tells about a stream, its groups and their consumers.",
  since: "5.0.0",
  group: "stream",
  subcommands: [...descriptions, help],
});

export const streamInspectionCommands: readonly Command[] = [xinfo];

/** How many entries of each list XINFO STREAM FULL shows. */
const shownDefault = 10;
/** See values/collections/visits.ts. */
const visitsPerExpiredRecord = 15;

/** null after an error was answered. */
function findStream(context: DataContext, args: readonly string[]): StreamValue | null {
  const entry = readCollection(context, args[2]!, StreamValue);
  if (entry === undefined) context.reply.error(errors.noSuchKey);
  return entry?.value ?? null;
}

function answerStream({ reply, nowMs }: DataContext, value: StreamValue): void {
  const hasRedis8Fields = value.idempotency !== null;
  reply.map(hasRedis8Fields ? 16 : 10);
  answerCounters(reply, value);
  if (hasRedis8Fields) answerIdempotency(reply, value, nowMs);
  answerNumber(reply, "groups", value.groups.size);
  for (const name of ["first-entry", "last-entry"]) {
    reply.bulk(name);
    const entries = name === "first-entry" ? value.entries() : value.entriesBackwards();
    const [entry] = take(entries, 1);
    if (entry === undefined) reply.nil();
    else answerEntry(reply, entry);
  }
}

/** Up to `count` of each list, or all with 0. */
function answerAll(context: DataContext, key: string, value: StreamValue, count: number | bigint): void {
  const { reply, nowMs } = context;
  const entries = takeEntries(context, value.entries(), count);
  const hasRedis8Fields = value.idempotency !== null || value.hasReleasedEntries;
  reply.map(hasRedis8Fields ? 15 : 9);
  answerCounters(reply, value);
  if (hasRedis8Fields) answerIdempotency(reply, value, nowMs);
  reply.bulk("entries");
  answerEntries(reply, entries);
  reply.bulk("groups");
  reply.array(value.groups.size);
  for (const group of value.groups.from()) {
    reply.map(hasRedis8Fields ? 8 : 7);
    answerText(reply, "name", group.name);
    answerProgress(reply, value, group);
    answerNumber(reply, "pel-count", group.pending.size);
    if (hasRedis8Fields) answerNumber(reply, "nacked-count", group.releasedCount);
    reply.bulk("pending");
    const pending = take(group.pending.from(), count);
    reply.array(pending.length);
    for (const entry of pending) {
      reply.array(4);
      answerId(reply, entry);
      reply.bulk(entry.consumer ?? "");
      reply.integer(entry.deliveredMs);
      reply.integer(signedOf(entry.deliveryCount));
    }
    reply.bulk("consumers");
    reply.array(group.consumers.size);
    for (const consumer of group.consumers.from())
      answerConsumer(reply, consumer, seenMsOf(context, key, group, consumer), count);
  }
}

function answerConsumer(
  reply: Reply,
  consumer: StreamConsumer,
  seenMs: number,
  count: number | bigint,
): void {
  reply.map(5);
  answerText(reply, "name", consumer.name);
  answerNumber(reply, "seen-time", seenMs);
  answerNumber(reply, "active-time", consumer.activeMs);
  answerNumber(reply, "pel-count", consumer.pending.size);
  reply.bulk("pending");
  const pending = take(consumer.pending.from(), count);
  reply.array(pending.length);
  for (const entry of pending) {
    reply.array(3);
    answerId(reply, entry);
    reply.integer(entry.deliveredMs);
    reply.integer(signedOf(entry.deliveryCount));
  }
}

/** Seven fields. */
function answerCounters(reply: Reply, value: StreamValue): void {
  answerNumber(reply, "length", value.size);
  answerNumber(reply, "radix-tree-keys", value.nodeCount);
  answerNumber(reply, "radix-tree-nodes", value.radixTreeSize);
  reply.bulk("last-generated-id");
  answerId(reply, value.lastId);
  reply.bulk("max-deleted-entry-id");
  answerId(reply, value.maxDeletedId);
  answerNumber(reply, "entries-added", value.entriesAdded);
  reply.bulk("recorded-first-entry-id");
  answerId(reply, value.firstId);
}

/** Six fields. Streams that use nothing of Redis 8 leave them out, because clients such as go-redis fail on fields that they do not know. */
function answerIdempotency(reply: Reply, value: StreamValue, nowMs: number): void {
  const state = value.idempotency ?? new StreamIdempotency();
  const { producers, records } = state.liveCounts(nowMs);
  value.addVisits((state.recordCount - records) * visitsPerExpiredRecord);
  answerNumber(reply, "idmp-duration", state.seconds);
  answerNumber(reply, "idmp-maxsize", state.recordsMax);
  answerNumber(reply, "pids-tracked", producers);
  answerNumber(reply, "iids-tracked", records);
  answerNumber(reply, "iids-added", state.addedCount);
  answerNumber(reply, "iids-duplicates", state.duplicateCount);
}

/** Three fields. */
function answerProgress(reply: Reply, value: StreamValue, group: StreamGroup): void {
  reply.bulk("last-delivered-id");
  answerId(reply, group.lastId);
  answerNumber(reply, "entries-read", group.entriesRead);
  reply.bulk("lag");
  const lag = lagOf(value, group);
  if (lag === null) reply.nil();
  else reply.integer(lag);
}

function answerText(reply: Reply, name: string, text: string): void {
  reply.bulk(name);
  reply.bulk(text);
}

function answerNumber(reply: Reply, name: string, value: Uint64 | null): void {
  reply.bulk(name);
  if (value === null) reply.nil();
  else reply.integer(signedOf(value));
}
