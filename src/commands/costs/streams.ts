// The work of commands on streams. A stream counts the entries that a command passes, deleted ones included.

import { asString, type ByteString } from "../../base/byte-range.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";
import type { StreamGroup } from "../../values/stream/stream-group.ts";
import { compareIds } from "../../values/stream/stream-id.ts";
import { StreamValue } from "../../values/stream/stream-value.ts";
import { readClaimOptions } from "../streams/claim-arguments.ts";
import { readDeletionOptions } from "../streams/deletion-arguments.ts";
import { parseRange } from "../streams/ids.ts";
import { placeOfStreams, readReadOptions } from "../streams/read-arguments.ts";
import { readTrimOptions } from "../streams/trim-arguments.ts";
import type { WorkMeter } from "../../engine/limits/meter.ts";
import { bytesOfArguments, plainWith, type Work } from "../../engine/limits/work.ts";
import { copiedByte, scannedByte } from "../../base/step-costs.ts";

const stepsPerEntryValue = 20;
/** For a consumer or a pending entry that is passed. */
const stepsPerItem = 10;
/** For an ID that is looked for in a group, and removed there. */
const stepsPerGroupSearch = 60;
/** For a pending entry whose entry is looked for in a node of the default size. */
const stepsPerStaleEntry = 1500;
/** IDMPAUTO, for a field or a value and for each of their bytes. */
const stepsPerHashedText = 400;
const stepsPerHashedByte = 3;

/** For `Database.willChange`: a pending entry is in three trees, in each of which its neighbours are copied. */
export const changedPendingBytes = 2048;

function walks(keyAt: number, terms: Partial<Work> = {}): Work {
  return plainWith({
    perCall: 60,
    perReplyValue: stepsPerEntryValue,
    before(call) {
      const stream = call.collectionAt(keyAt);
      if (stream instanceof StreamValue) call.countVisits(stream);
      return 0;
    },
    ...terms,
  });
}

/** Entries of the stream in `args[1]` are found by ID. */
export const walksStream = walks(1, { perArgument: 30 });

/** XCLAIM, which replies with an entry as often as its ID is named. */
export const claimsEntries: Work = {
  ...walksStream,
  before: (call) => walksStream.before!(call) + repeatedEntrySteps(call),
  multiplies: true,
};

/** XADD. */
export const addsEntry = walks(1, {
  perCall: 300,
  perArgumentByte: 2 * copiedByte,
  after: hashingSteps,
  copiedPages: 0,
});

/** XDELEX and XACKDEL, whose options begin at `optionsAt`. DELREF and ACKED look for each ID in each group. */
export function deletesEntries(optionsAt: number): Work {
  return {
    ...walksStream,
    perArgument: 100,
    before(call) {
      walksStream.before!(call);
      const stream = call.collectionAt(1);
      const options = readDeletionOptions(call.args, optionsAt);
      if (!(stream instanceof StreamValue) || typeof options === "string" || options.policy === "keepref")
        return 0;
      return options.ids.length * stream.groups.size * stepsPerGroupSearch;
    },
    multiplies: true,
  };
}

/** XNACK. */
export const releasesPending = walks(1, { perArgument: 120 });

/** XINFO. */
export const describesStream = walks(2, { perReplyValue: 10 });

/** Pending entries are found by ID and removed: XACK, and those of XGROUP DELCONSUMER. */
export const removesPending = plainWith({ perArgument: 50, perCounted: 30 });

/** XREAD and XREADGROUP. */
export function readsStreams(name: "xread" | "xreadgroup"): Work {
  return plainWith({
    perCall: 300,
    perArgument: 30,
    perReplyValue: stepsPerEntryValue,
    before: (call) => countStreamsVisits(call, name),
    multiplies: true,
  });
}

/** XPENDING: the summary passes all consumers, and IDLE the entries that are not idle. */
export const listsPending = plainWith({
  perCall: 60,
  perReplyValue: 10,
  before(call) {
    const stream = call.collectionAt(1);
    const group = stream instanceof StreamValue ? stream.groups.find({ name: call.args[2]! }) : undefined;
    if (group === undefined || group.pending.size === 0) return 0;
    if (call.args.length === 3) return group.consumers.size * stepsPerItem;
    return call.args[3]!.toLowerCase() === "idle" ? passedPending(call, group) * stepsPerItem : 0;
  },
});

/** A stream that is named again is read again, so what that may take is charged in advance. */
function countStreamsVisits(call: WorkMeter, name: "xread" | "xreadgroup"): number {
  const { args } = call;
  const from = placeOfStreams(args) + 1;
  if (from === 0) return 0;
  const streams = new Set<StreamValue>();
  const repeated: StreamValue[] = [];
  for (let at = from; at < from + (args.length - from) / 2; at++) {
    const stream = call.collectionAt(at);
    if (!(stream instanceof StreamValue)) continue;
    if (streams.has(stream)) repeated.push(stream);
    else call.countVisits(stream);
    streams.add(stream);
  }
  if (repeated.length === 0) return 0;
  const { keyspace, nowMs } = call.context;
  const options = readReadOptions(args, name, { keyspace, nowMs, isForScript: false });
  if (typeof options === "string") return 0;
  const count = Number(options.count) || Infinity;
  let steps = 0;
  for (const { size, dataBytes, groups } of repeated) {
    steps += Math.min(1, count / size) * dataBytes;
    // CLAIM passes the pending entries that were deleted from the stream, whatever the count is.
    if (options.claimIdleMs !== null && options.group !== null)
      steps += (groups.find(options.group)?.pending.size ?? 0) * stepsPerStaleEntry;
  }
  return steps;
}

/** For XADD with IDMPAUTO. */
function hashingSteps({ views: args, context: { keyspace } }: WorkMeter): number {
  if (!keyspace.rules.hasRedis8Commands || !args.some(isAutomaticId)) return 0;
  const options = readTrimOptions(args, "xadd", { keyspace, isImported: false });
  if (typeof options === "string" || options.idempotency?.messageId !== null) return 0;
  return (
    Math.max(0, args.length - options.end) * stepsPerHashedText +
    bytesOfArguments(args, options.end) * stepsPerHashedByte
  );
}

function isAutomaticId(word: ByteString): boolean {
  return word.length === "idmpauto".length && asString(word).toLowerCase() === "idmpauto";
}

/** For the IDs that XCLAIM names more than once. */
function repeatedEntrySteps(call: WorkMeter): number {
  const stream = call.collectionAt(1);
  const options = readClaimOptions(call.args, call.context.nowMs);
  if (!(stream instanceof StreamValue) || typeof options === "string" || options.isJustId) return 0;
  const ids = options.ids.toSorted(compareIds);
  let steps = 0;
  let entrySteps: number | null = null;
  for (let at = 1; at < ids.length; at++) {
    if (compareIds(ids[at - 1]!, ids[at]!) !== 0) entrySteps = null;
    else steps += entrySteps ??= stepsOfEntry(stream.find(ids[at]!)?.fields ?? []);
  }
  return steps;
}

function stepsOfEntry(fields: readonly string[]): number {
  return fields.length * stepsPerEntryValue + bytesOfArguments(fields, 0) * scannedByte;
}

/** How many pending entries `XPENDING key group IDLE ms start end count [consumer]` passes. */
function passedPending({ args, context }: WorkMeter, group: StreamGroup): number {
  const [, , , , idleText = "", start = "", end = "", countText = "", name] = args;
  const idleMs = parseInteger(idleText);
  const count = parseInteger(countText);
  const range = parseRange(start, end);
  const owner = name === undefined ? group : group.consumers.find({ name });
  if (idleMs === null || count === null || typeof range === "string" || owner === undefined) return 0;
  let passed = 0;
  let found = 0;
  for (const entry of owner.pending.from(range.from)) {
    if (found >= count || compareIds(entry, range.to) > 0) break;
    passed++;
    if (idleMs === 0 || entry.consumer === null || context.nowMs - entry.deliveredMs >= idleMs) found++;
  }
  return passed;
}
