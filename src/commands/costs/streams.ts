// The work of commands on streams. A stream counts the entries that a command passes, deleted ones included.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import type { StreamGroup } from "../../keyspace/collections/stream-group.ts";
import { compareIds } from "../../keyspace/collections/stream-id.ts";
import { StreamValue } from "../../keyspace/collections/stream-value.ts";
import { readClaimOptions } from "../streams/claim-arguments.ts";
import { parseRange } from "../streams/ids.ts";
import { placeOfStreams, readReadOptions } from "../streams/read-arguments.ts";
import type { WorkMeter } from "./meter.ts";
import { bytesOfArguments, copiedByte, plainWith, scannedByte, type Work } from "./work.ts";

const stepsPerEntryValue = 20;
/** For a consumer or a pending entry that is passed. */
const stepsPerItem = 10;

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
export const addsEntry = walks(1, { perCall: 300, perArgumentByte: 2 * copiedByte });

/** XINFO. */
export const describesStream = walks(2, { perReplyValue: 10 });

/** Pending entries are found by ID and removed: XACK, and those of XGROUP DELCONSUMER. */
export const removesPending = plainWith({ perArgument: 50, perCounted: 30 });

/** XREAD and XREADGROUP. */
export const readsStreams = plainWith({
  perCall: 300,
  perArgument: 30,
  perReplyValue: stepsPerEntryValue,
  before: countStreamsVisits,
  multiplies: true,
});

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
function countStreamsVisits(call: WorkMeter): number {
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
  const name = args[0]!.toLowerCase() === "xread" ? "xread" : "xreadgroup";
  const options = readReadOptions(args, name, { nowMs: call.context.nowMs, isForScript: false });
  if (typeof options === "string") return 0;
  const count = Number(options.count) || Infinity;
  return repeated.reduce((steps, { size, dataBytes }) => steps + Math.min(1, count / size) * dataBytes, 0);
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
    if (idleMs === 0 || context.nowMs - entry.deliveredMs >= idleMs) found++;
  }
  return passed;
}
