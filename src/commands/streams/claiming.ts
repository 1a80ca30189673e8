// Pending entries that change hands, since their consumer does not seem to get on with them: XCLAIM and XAUTOCLAIM. Entries
// that were deleted from the stream are taken out of the pending ones on the way.

import { changedPendingBytes } from "../costs/streams.ts";
import { checkReply, noteReply } from "../../engine/limits/reply-charge.ts";
import type { PendingEntry, StreamConsumer, StreamGroup } from "../../values/stream/stream-group.ts";
import { compareIds, idAfter, minStreamId, type StreamId } from "../../values/stream/stream-id.ts";
import { pendingEntryBytes } from "../../values/collections/data-size.ts";
import { StreamValue } from "../../values/stream/stream-value.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { holds, readCollection } from "../typed-entry.ts";
import { claimsEntries, walksStream } from "../costs/streams.ts";
import {
  type ClaimOptions,
  type IdClaimOptions,
  isTooMany,
  readAutoClaimOptions,
  readClaimOptions,
} from "./claim-arguments.ts";
import { chargeConsumer, consumerOf, nextDeliveryCount } from "./consumers.ts";
import { answerEntry, answerId, meanEntryBytes, replyBytesOf } from "./entry-reply.ts";
import { addAcks, addClaims, addGroupPosition } from "./stream-effects.ts";

const xclaim = dataCommand({
  name: "xclaim",
  event: "",
  summary: "Gives entries to another consumer of the group when they have been pending for long enough.",
  since: "5.0.0",
  group: "stream",
  complexity: "O(log N) for each ID with N entries pending in the group",
  flags: ["write", "fast"],
  effects: "from-handler",
  work: claimsEntries,
  keys: ["RW update"],
  syntax: `key group consumer min-idle-time id... [IDLE ms:int] [TIME unix-time-milliseconds:unix-time]
    [RETRYCOUNT count:int] [FORCE] [JUSTID] [LASTID lastid]`,
  tips: ["nondeterministic_output"],
  run: claimByIds,
});

const xautoclaim = dataCommand({
  name: "xautoclaim",
  event: "",
  summary:
    "Finds entries that have been pending for long enough and gives them to another consumer of the group.",
  since: "6.2.0",
  history: [["7.0.0", "Returns the IDs of deleted entries that were pending."]],
  group: "stream",
  complexity: "O(M log N) with `COUNT` M and N entries pending in the group",
  flags: ["write", "fast"],
  effects: "from-handler",
  work: walksStream,
  keys: ["RW delete"],
  syntax: "key group consumer min-idle-time start [COUNT count:int] [JUSTID]",
  tips: ["nondeterministic_output"],
  run: claimFrom,
});

export const streamClaimingCommands: readonly Command[] = [xclaim, xautoclaim];

function claimByIds(context: DataContext, args: readonly string[]): void {
  const { reply, nowMs } = context;
  const [, keyName = "", groupName = "", consumerName = ""] = args;
  const entry = readCollection(context, keyName, StreamValue);
  if (entry === null) return;
  const found = entry?.value.groups.find({ name: groupName });
  if (entry === undefined || found === undefined)
    return reply.error(errorFor.noSuchKeyOrGroup(keyName, groupName));
  const options = readClaimOptions(args, nowMs);
  if (typeof options === "string") return reply.error(options);
  chargeConsumer(context, found, consumerName);
  if (options.isForced) context.budget.grow(options.ids.length * pendingEntryBytes);
  if (!options.isJustId)
    checkClaimed(context, entry.value, options.ids.length, () => named(found, options, nowMs));
  if (compareIds(options.lastId, found.lastId) > 0) {
    found.lastId = options.lastId;
    if (context.effects.isOn) addGroupPosition(context, keyName, found);
  }
  const claimant = { group: found, consumer: consumerOf(context, keyName, found, consumerName), context };
  const claimed: StreamId[] = [];
  const deleted: StreamId[] = [];
  for (const id of options.ids) {
    let pending = found.pending.find(id);
    if (!entry.value.has(id)) {
      if (pending === undefined) continue;
      found.deletePending(pending);
      deleted.push(id);
      continue;
    }
    if (pending === undefined) {
      if (!options.isForced) continue;
      const first = { consumer: consumerName, deliveredMs: nowMs, deliveryCount: 1 };
      pending = found.assign(id, first, context.keyspace.level);
    } else if (!isIdle(pending, options, nowMs)) continue;
    claim(pending, claimant, options);
    claimed.push(id);
  }
  context.db.changed(entry);
  if (context.effects.isOn) {
    addAcks(context, keyName, found, deleted);
    addClaims(context, keyName, found, claimed);
  }
  answerClaimed(context, entry.value, claimed, options);
}

function claimFrom(context: DataContext, args: readonly string[]): void {
  const { reply, nowMs } = context;
  const [, keyName = "", groupName = "", consumerName = ""] = args;
  // As in Redis the options count before the type of the key, but its lookup comes first.
  const entry = context.db.read(keyName);
  const options = readAutoClaimOptions(args, nowMs);
  if (typeof options === "string") return reply.error(options);
  if (entry !== undefined && !holds(entry, StreamValue)) return reply.error(errors.wrongType);
  const found = entry?.value.groups.find({ name: groupName });
  if (entry === undefined || found === undefined)
    return reply.error(errorFor.noSuchKeyOrGroup(keyName, groupName));
  if (isTooMany(options.count)) return reply.error(errors.claimCountTooHigh);
  chargeConsumer(context, found, consumerName);
  context.budget.require(Math.min(options.count, found.pending.size) * claimBytes);
  const countMax = Math.min(options.count, found.pending.size);
  context.db.willChange(entry, countMax * changedPendingBytes);
  if (!options.isJustId)
    checkClaimed(context, entry.value, countMax, () =>
      Iterator.from(found.pending.from(options.from))
        .take(countMax * lookedAtPerClaim)
        .filter((pending) => isIdle(pending, options, nowMs))
        .take(countMax),
    );
  const claimant = { group: found, consumer: consumerOf(context, keyName, found, consumerName), context };
  const claimed: StreamId[] = [];
  const deleted: StreamId[] = [];
  let next = found.pending.atOrAfter(options.from);
  for (let left = options.count * lookedAtPerClaim; left > 0 && next !== undefined; left--) {
    if (claimed.length + deleted.length === options.count) break;
    const pending = next;
    const behind = idAfter(pending);
    next = behind === null ? undefined : found.pending.atOrAfter(behind);
    if (!entry.value.has(pending)) {
      found.deletePending(pending);
      deleted.push(pending);
    } else if (isIdle(pending, options, nowMs)) {
      claim(pending, claimant, options);
      claimed.push(pending);
    }
  }
  context.db.changed(entry);
  if (context.effects.isOn) {
    addAcks(context, keyName, found, deleted);
    addClaims(context, keyName, found, claimed);
  }
  reply.array(3);
  answerId(reply, next ?? minStreamId);
  answerClaimed(context, entry.value, claimed, options);
  reply.array(deleted.length);
  for (const id of deleted) answerId(reply, id);
}

/** XAUTOCLAIM looks at up to so many entries for each that it may claim. */
const lookedAtPerClaim = 10;
/** The temporary memory for an entry that it claims. */
const claimBytes = 32;

/** For the reply with up to `count` entries, whose IDs are asked for only if they may not fit. Throws BudgetError. */
function checkClaimed(
  context: DataContext,
  stream: StreamValue,
  count: number,
  ids: () => Iterable<StreamId>,
): void {
  if (!context.attempts.needsLimits || context.room.hasPlentyFor(count * stream.entryBytes)) return;
  let bytes = 0;
  for (const id of ids()) {
    const found = stream.find(id);
    if (found != null) checkReply(context, (bytes += replyBytesOf(found)));
  }
}

/** The IDs that XCLAIM may claim. */
function named(group: StreamGroup, options: IdClaimOptions, nowMs: number): StreamId[] {
  return options.ids.filter((id) => {
    const pending = group.pending.find(id);
    return pending === undefined ? options.isForced : isIdle(pending, options, nowMs);
  });
}

interface Claimant {
  readonly group: StreamGroup;
  readonly consumer: StreamConsumer;
  readonly context: DataContext;
}

function isIdle(
  { consumer: owner, deliveredMs }: PendingEntry,
  { minIdleMs }: ClaimOptions,
  nowMs: number,
): boolean {
  return owner === null || minIdleMs <= 0 || nowMs - deliveredMs >= minIdleMs;
}

function claim(pending: PendingEntry, claimant: Claimant, options: ClaimOptions): void {
  const { deliveredMs, isJustId } = options;
  const { consumer, context, group } = claimant;
  const { level } = context.keyspace;
  const deliveryCount =
    options.deliveryCount ?? (isJustId ? pending.deliveryCount : nextDeliveryCount(pending, level));
  group.assign(pending, { consumer: consumer.name, deliveredMs, deliveryCount }, level);
  consumer.activeMs = context.nowMs;
}

function answerClaimed(
  context: DataContext,
  stream: StreamValue,
  claimed: readonly StreamId[],
  { isJustId }: ClaimOptions,
): void {
  const { reply } = context;
  if (!isJustId) noteReply(context, claimed.length * meanEntryBytes(stream));
  reply.array(claimed.length);
  for (const id of claimed) {
    if (isJustId) answerId(reply, id);
    else answerEntry(reply, stream.find(id)!);
  }
}
