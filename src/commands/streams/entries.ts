// Entries that come and go: XADD, XDEL, XTRIM, XSETID and XLEN.

import type { Arguments } from "../../base/argument-views.ts";
import { asString } from "../../base/byte-range.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";
import type { Uint64 } from "../../base/numbers/uint64.ts";
import { compareIds, idAfter, idText, minStreamId, type StreamId } from "../../values/stream/stream-id.ts";
import { entryBytesMax, StreamValue, textBytesOf } from "../../values/stream/stream-value.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { type Command, dataCommand, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { findCollection, keepCollection } from "../typed-entry.ts";
import { addsEntry, walksStream } from "../costs/streams.ts";
import { plain } from "../../engine/limits/work.ts";
import { answerId } from "./entry-reply.ts";
import {
  contentIdOf,
  countDuplicate,
  freeExpiredRecords,
  type Message,
  newStream,
  recordMessage,
} from "./idempotency.ts";
import { type OpenId, parseId, parseIds } from "./ids.ts";
import { readTrimOptions, trimArguments, type TrimOptions } from "./trim-arguments.ts";
import { StreamRemovals } from "../../values/stream/stream-references.ts";
import { addDeletions, addStreamCounters, addTrim, needsRemovals } from "./stream-effects.ts";
import { countsElements } from "../elements.ts";
import { policyArgument } from "./deletion-arguments.ts";

const xadd = dataCommand({
  name: "xadd",
  summary: "Adds an entry to the end of a stream and returns its ID; may trim the beginning.",
  since: "5.0.0",
  history: [
    ["6.2.0", "Knows `NOMKSTREAM`, `MINID` and `LIMIT`."],
    ["7.0.0", "Takes an ID of the form `<ms>-*`."],
    ["8.2.0", "Knows `KEEPREF`, `DELREF` and `ACKED`."],
  ],
  group: "stream",
  complexity: "O(1), and O(N) with N entries to trim",
  flags: ["write", "denyoom", "fast"],
  effects: "from-handler",
  work: addsEntry,
  keys: [{ flags: "RW update", notes: "Trimming can remove existing entries." }],
  syntax: `key [NOMKSTREAM]@6.2.0 ${policyArgument} idmp=[IDMPAUTO pid | IDMP <pid iid>]@8.6.0
    trim=[${trimArguments}] id-selector=<auto-id='*' | id> data=<field value>...`,
  tips: ["nondeterministic_output"],
  ...onBytes(addEntry),
});

const xdel = dataCommand({
  name: "xdel",
  summary: "Deletes entries of a stream and returns how many there were.",
  since: "5.0.0",
  group: "stream",
  complexity: "O(log N) for each ID with N entries of the stream",
  flags: ["write", "fast"],
  effects: "from-handler",
  work: walksStream,
  keys: ["RW delete"],
  syntax: "key id...",
  run(context, args) {
    const { reply } = context;
    const entry = findCollection(context, args[1] ?? "", StreamValue);
    if (entry === null) return;
    if (entry === undefined) return reply.integer(0);
    const ids = parseIds(args, 2);
    if (ids === null) return reply.error(errors.streamIdInvalid);
    let count = 0;
    for (const id of ids) if (entry.value.delete(id)) count += 1;
    if (count > 0) context.db.changed(entry);
    if (count > 0 && context.effects.isOn) addDeletions(context, entry.key, ids);
    reply.integer(count);
  },
});

const xtrim = dataCommand({
  name: "xtrim",
  summary: "Removes the oldest entries of a stream, down to a length or up to an ID, and returns how many.",
  since: "5.0.0",
  history: [
    ["6.2.0", "Knows `MINID` and `LIMIT`."],
    ["8.2.0", "Knows `KEEPREF`, `DELREF` and `ACKED`."],
  ],
  group: "stream",
  complexity: "O(N) with N entries to remove; they go by the hundred where possible",
  flags: ["write"],
  effects: "from-handler",
  work: walksStream,
  keys: ["RW delete"],
  syntax: `key trim=<${trimArguments} ${policyArgument}>`,
  tips: ["nondeterministic_output"],
  ...onBytes((context, args) => {
    const { reply } = context;
    const options = readTrimOptions(args, "xtrim", context);
    if (typeof options === "string") return reply.error(options);
    const entry = findCollection(context, args[1] ?? "", StreamValue);
    if (entry === null) return;
    const removals = needsRemovals(context, options.trim) ? new StreamRemovals() : null;
    const count = entry === undefined || options.trim === null ? 0 : entry.value.trim(options.trim, removals);
    if (entry !== undefined && count > 0) {
      context.db.changed(entry);
      if (context.effects.isOn) addTrim(context, entry.key, entry.value, removals);
    }
    reply.integer(count);
  }),
});

const xsetid = dataCommand({
  name: "xsetid",
  summary: "Sets the last ID of a stream and what it counts; Redis uses it to copy streams.",
  since: "5.0.0",
  history: [["7.0.0", "Knows `ENTRIESADDED` and `MAXDELETEDID`."]],
  group: "stream",
  flags: ["write", "denyoom", "fast"],
  effects: "from-handler",
  work: walksStream,
  keys: ["RW update"],
  syntax: "key last-id [ENTRIESADDED entries-added:int]@7.0.0 [MAXDELETEDID max-deleted-id]@7.0.0",
  run: setCounters,
});

const xlen = dataCommand({
  name: "xlen",
  summary: "Returns how many entries a stream has.",
  since: "5.0.0",
  group: "stream",
  flags: ["readonly", "fast"],
  work: plain,
  keys: ["RO"],
  syntax: "key",
  ...countsElements(StreamValue),
});

export const streamEntryCommands: readonly Command[] = [xadd, xdel, xtrim, xsetid, xlen];

function addEntry(context: DataContext, args: Arguments): void {
  const { reply } = context;
  const options = readTrimOptions(args, "xadd", context);
  if (typeof options === "string") return reply.error(options);
  const { id: given, end: fieldsAt } = options;
  if (fieldsAt >= args.length || (args.length - fieldsAt) % 2 !== 0)
    return reply.error(errorFor.wrongArity("xadd"));
  if (given !== null && given.ms === 0 && given.seq === 0) return reply.error(errors.streamIdZero);
  const keyName = args[1]!;
  const entry = findCollection(context, keyName, StreamValue);
  if (entry === null) return;
  if (entry === undefined && !options.createsKey) return reply.nil();
  const stream = entry?.value ?? newStream(context);
  const message = messageOf(options, args);
  if (message !== null && given === null) {
    const known = stream.idempotency?.find(message.producer, message.messageId, context.nowMs);
    // Redis logs a duplicate with `*`, and every other call with the ID that it chose.
    if (known !== undefined || context.isImported) {
      countDuplicate(stream);
      if (entry !== undefined) context.db.changed(entry, "");
      return known === undefined ? reply.nil() : answerId(reply, known);
    }
  }
  const next = idAfter(stream.lastId);
  if (next === null) return reply.error(errors.streamIdsExhausted);
  const id = idFor(given, next, context.nowMs);
  if (compareIds(id, next) < 0) return reply.error(errors.streamIdTooLow);
  if (textBytesOf(args, fieldsAt) > entryBytesMax) return reply.error(errors.streamEntryTooLarge);
  // The size of a stream that is trimmed by as much as it gains does not show what it has lost.
  if (entry !== undefined && options.trim !== null)
    context.db.willChange(entry, textBytesOf(args, fieldsAt) + 4 * args.length);
  if (context.keyspace.rules.ordersStreamEntries) stream.dropDeletedFrom(id);
  stream.append(id, args, fieldsAt, context.keyspace.streamSettings);
  freeExpiredRecords(stream, context.nowMs);
  if (message !== null) recordMessage(stream, message, id);
  const removals = needsRemovals(context, options.trim) ? new StreamRemovals() : null;
  const trimmed = options.trim === null ? 0 : stream.trim(options.trim, removals);
  keepCollection(context, keyName, entry, stream);
  if (trimmed > 0) context.db.notice(keyName, "xtrim");
  answerId(reply, id);
  if (!context.effects.isOn) return;
  const trim = trimmed > 0 && removals === null ? ["MAXLEN", "=", String(stream.size)] : [];
  const fields = args.slice(fieldsAt).map(asString);
  context.effects.add(context.dbIndex, ["XADD", asString(keyName), ...trim, idText(id), ...fields]);
  if (trimmed > 0 && removals !== null) addTrim(context, asString(keyName), stream, removals);
}

function messageOf({ idempotency, end }: TrimOptions, args: Arguments): Message | null {
  return (
    idempotency && {
      producer: idempotency.producer,
      messageId: idempotency.messageId ?? contentIdOf(args.slice(end).map(asString)),
    }
  );
}

/** The ID of a new entry; below `next`, the lowest that is free, when the client asks for one that is not. */
function idFor(given: OpenId | null, next: StreamId, nowMs: number): StreamId {
  if (given === null) return nowMs > next.ms ? { ms: nowMs, seq: 0 } : next;
  if (given.seq !== null) return { ms: given.ms, seq: given.seq };
  return given.ms === next.ms ? next : { ms: given.ms, seq: 0 };
}

function setCounters(context: DataContext, args: readonly string[]): void {
  const { reply } = context;
  const lastId = parseId(args[2] ?? "");
  if (lastId === null) return reply.error(errors.streamIdInvalid);
  let entriesAdded: Uint64 | null = null;
  let maxDeletedId = minStreamId;
  for (let at = 3; at < args.length; at += 2) {
    const option = args[at]!.toLowerCase();
    const value = args[at + 1];
    if (option === "entriesadded" && value !== undefined) {
      entriesAdded = parseInteger(value);
      if (entriesAdded === null) return reply.error(errors.notAnInteger);
      if (entriesAdded < 0) return reply.error(errors.entriesAddedNegative);
    } else if (option === "maxdeletedid" && value !== undefined) {
      const id = parseId(value);
      if (id === null) return reply.error(errors.streamIdInvalid);
      if (compareIds(lastId, id) < 0) return reply.error(errors.lastIdBelowMaxDeletedGiven);
      maxDeletedId = id;
    } else return reply.error(errors.syntax);
  }
  const entry = findCollection(context, args[1] ?? "", StreamValue);
  if (entry === null) return;
  if (entry === undefined) return reply.error(errors.noSuchKey);
  const stream = entry.value;
  if (compareIds(lastId, stream.maxDeletedId) < 0) return reply.error(errors.lastIdBelowMaxDeleted);
  for (const last of stream.entriesBackwards()) {
    if (compareIds(lastId, last) < 0) return reply.error(errors.lastIdBelowTop);
    if (entriesAdded !== null && stream.size > entriesAdded)
      return reply.error(errors.entriesAddedBelowLength);
    break;
  }
  stream.lastId = lastId;
  if (entriesAdded !== null) stream.entriesAdded = entriesAdded;
  if (compareIds(maxDeletedId, minStreamId) !== 0) stream.maxDeletedId = maxDeletedId;
  context.db.changed(entry);
  if (context.effects.isOn) addStreamCounters(context, entry.key, stream);
  reply.ok();
}
