// Idempotent adding: what XADD needs for IDMP and IDMPAUTO, XCFGSET, which configures it for a stream, and XIDMPRECORD.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { addToUint64 } from "../../base/numbers/uint64.ts";
import { redis8Level } from "../../base/version.ts";
import { xxh128 } from "../../base/xxh128.ts";
import { compareIds, type StreamId } from "../../values/stream/stream-id.ts";
import { StreamIdempotency } from "../../values/stream/stream-idempotency.ts";
import { idempotencyRecordsCeiling, idempotencySecondsCeiling } from "../../values/stream/stream-settings.ts";
import { StreamValue } from "../../values/stream/stream-value.ts";
import { errors } from "../../resp/errors.ts";
import { streamErrorFor, streamErrors } from "../../resp/stream-errors.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { walksStream } from "../costs/streams.ts";
import { changesKeys } from "../costs/values.ts";
import { findCollection } from "../typed-entry.ts";
import { parseId } from "./ids.ts";

/** What it takes to add or free a record; see values/collections/visits.ts. */
const visitsPerRecord = 100;

const xcfgset = dataCommand({
  name: "xcfgset",
  event: "",
  summary:
    "Sets how many messages of each producer a stream remembers for idempotent adding, and for how long.",
  since: "8.6.0",
  group: "stream",
  flags: ["write", "fast"],
  effects: "none",
  work: changesKeys,
  level: redis8Level,
  keys: ["RW update"],
  syntax: "key [IDMP-DURATION idmp-duration:int] [IDMP-MAXSIZE idmp-maxsize:int]",
  run(context, args) {
    const { reply } = context;
    const entry = findCollection(context, args[1]!, StreamValue);
    if (entry === null) return;
    if (entry === undefined) return reply.error(errors.noSuchKey);
    const given = readParameters(args);
    if (typeof given === "string") return reply.error(given);
    const stream = entry.value;
    const old = stream.idempotency ?? new StreamIdempotency();
    const seconds = given.get("IDMP-DURATION") ?? old.seconds;
    const recordsMax = given.get("IDMP-MAXSIZE") ?? old.recordsMax;
    // Producers may all set the same values when they start: that keeps the records.
    if (stream.idempotency === null || seconds !== old.seconds || recordsMax !== old.recordsMax) {
      stream.idempotency = old.emptied(seconds, recordsMax);
      context.db.changed(entry);
    }
    reply.ok();
  },
});

const xidmprecord = dataCommand({
  name: "xidmprecord",
  event: "",
  summary: "Records which message of a producer an entry is; Redis uses it in append-only files.",
  since: "8.6.2",
  group: "stream",
  complexity: "O(log N) with N entries of the stream",
  flags: ["write", "denyoom", "fast"],
  effects: "none",
  work: walksStream,
  level: redis8Level,
  keys: ["RW update"],
  syntax: "key pid iid stream-id",
  run(context, args) {
    const { reply, nowMs, isImported } = context;
    const [, keyName = "", producer = "", messageId = "", idText = ""] = args;
    const id = parseId(idText);
    if (id === null) return reply.error(errors.streamIdInvalid);
    if (producer === "") return reply.error(streamErrors.producerEmpty);
    if (messageId === "") return reply.error(streamErrors.messageEmpty);
    const entry = findCollection(context, keyName, StreamValue);
    if (entry === null) return;
    if (entry === undefined) return reply.error(errors.noSuchKey);
    const stream = entry.value;
    if (!stream.has(id)) return reply.error(streamErrors.noSuchEntry);
    const known = stream.idempotency?.find(producer, messageId, nowMs);
    if (known !== undefined && compareIds(known, id) === 0) return reply.ok();
    // By the clock of the server that ran the command, the record had expired.
    if (known !== undefined && !isImported) return reply.error(streamErrors.messageOfOtherEntry);
    freeExpiredRecords(stream, nowMs);
    recordMessage(stream, { producer, messageId }, id);
    context.db.changed(entry);
    reply.ok();
  },
});

export const streamIdempotencyCommands: readonly Command[] = [xcfgset, xidmprecord];

const parameters: ReadonlyMap<string, { readonly max: number; readonly unit: string }> = new Map([
  ["IDMP-DURATION", { max: idempotencySecondsCeiling, unit: "seconds" }],
  ["IDMP-MAXSIZE", { max: idempotencyRecordsCeiling, unit: "entries" }],
]);

/** The values of XCFGSET by name; or the text of the error to answer. */
function readParameters(args: readonly string[]): ReadonlyMap<string, number> | string {
  const given = new Map<string, number>();
  for (let at = 2; at < args.length; at += 2) {
    const name = args[at]!.toUpperCase();
    const range = parameters.get(name);
    if (range === undefined || at + 1 === args.length) return errors.syntax;
    if (given.has(name)) return streamErrorFor.parameterTwice(name);
    const value = parseInteger(args[at + 1]!);
    if (value === null) return errors.notAnInteger;
    if (value < 1 || value > range.max)
      return streamErrorFor.parameterOutOfRange(name, range.max, range.unit);
    given.set(name, Number(value));
  }
  return given.size === 0 ? streamErrors.parameterMissing : given;
}

/** What makes two calls of XADD the same. */
export interface Message {
  readonly producer: string;
  readonly messageId: string;
}

/** An empty stream with the cluster's settings for idempotent adding. */
export function newStream({ keyspace }: DataContext): StreamValue {
  const { idempotencySeconds, idempotencyRecordsMax } = keyspace.streamSettings;
  const stream = new StreamValue();
  const state = new StreamIdempotency(idempotencySeconds, idempotencyRecordsMax);
  if (!state.isDefault) stream.idempotency = state;
  return stream;
}

/** Remembers that the message has become the entry `id`. */
export function recordMessage(stream: StreamValue, { producer, messageId }: Message, id: StreamId): void {
  stream.idempotency ??= new StreamIdempotency();
  stream.idempotency.add(producer, messageId, id);
  stream.addVisits(visitsPerRecord);
}

/** Counts a call of XADD that has added nothing, for XINFO. */
export function countDuplicate(stream: StreamValue): void {
  stream.idempotency ??= new StreamIdempotency();
  stream.idempotency.duplicateCount = addToUint64(stream.idempotency.duplicateCount, 1);
}

/** Frees a bounded number of them. */
export function freeExpiredRecords(stream: StreamValue, nowMs: number): void {
  if (stream.idempotency !== null) stream.addVisits(stream.idempotency.freeExpired(nowMs) * visitsPerRecord);
}

/**
 * The message ID of IDMPAUTO: 16 bytes that do not depend on the order of the fields. They are those that Redis computes, so that imported
 * records recognize a producer's retry.
 */
export function contentIdOf(fields: readonly string[]): string {
  let [lowSum, highSum, lowXor, highXor] = [0n, 0n, 0n, 0n];
  for (let at = 0; at < fields.length; at += 2) {
    const [field, value] = [fields[at]!, fields[at + 1]!];
    const input = Buffer.allocUnsafe(field.length + 8 + value.length);
    input.write(field, "latin1");
    input.writeBigUInt64LE(BigInt(field.length), field.length);
    input.write(value, field.length + 8, "latin1");
    const { low, high } = xxh128(input);
    lowSum += low;
    highSum += high;
    lowXor ^= low;
    highXor ^= high;
  }
  const id = Buffer.allocUnsafe(16);
  id.writeBigUInt64LE(BigInt.asUintN(64, lowSum ^ ((highXor << 1n) | (highXor >> 63n))), 0);
  id.writeBigUInt64LE(BigInt.asUintN(64, highSum ^ ((lowXor << 1n) | (lowXor >> 63n))), 8);
  return id.latin1Slice();
}
