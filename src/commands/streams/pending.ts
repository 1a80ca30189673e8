// What the consumers of a group have got and not acknowledged yet: XACK and XPENDING.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { signedOf } from "../../base/numbers/uint64.ts";
import type { PendingEntry, StreamGroup } from "../../values/stream/stream-group.ts";
import { compareIds } from "../../values/stream/stream-id.ts";
import { StreamValue } from "../../values/stream/stream-value.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import type { Reply } from "../../resp/reply.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { readCollection } from "../typed-entry.ts";
import { wideInteger } from "../wide-integer.ts";
import { listsPending, removesPending } from "../costs/streams.ts";
import { answerId, take } from "./entry-reply.ts";
import { type IdRange, parseIds, parseRange } from "./ids.ts";
import { addAcks } from "./stream-effects.ts";

const xack = dataCommand({
  name: "xack",
  event: "",
  summary: "Acknowledges entries, which are pending in the group no more, and returns how many were.",
  since: "5.0.0",
  group: "stream",
  complexity: "O(log N) for each ID with N entries pending in the group",
  flags: ["write", "fast"],
  effects: "from-handler",
  work: removesPending,
  keys: ["RW update"],
  syntax: "key group id...",
  run(context, args) {
    const { reply } = context;
    const entry = readCollection(context, args[1]!, StreamValue);
    if (entry === null) return;
    const found = entry?.value.groups.find({ name: args[2]! });
    if (entry === undefined || found === undefined) return reply.integer(0);
    const ids = parseIds(args, 3);
    if (ids === null) return reply.error(errors.streamIdInvalid);
    let count = 0;
    for (const id of ids) {
      const pending = found.pending.find(id);
      if (pending === undefined) continue;
      found.deletePending(pending);
      count += 1;
    }
    if (count > 0) context.db.changed(entry);
    if (count > 0 && context.effects.isOn) addAcks(context, entry.key, found, ids);
    reply.integer(count);
  },
});

const xpending = dataCommand({
  name: "xpending",
  summary:
    "Tells how many entries are pending in a group, or lists some with owner, idle time and deliveries.",
  since: "5.0.0",
  history: [["6.2.0", "Knows `IDLE`, and ends that are left out."]],
  group: "stream",
  complexity:
    "O(log N + M) with N entries pending and M to return or, with `IDLE`, to look at; O(C) with C consumers for the sum",
  flags: ["readonly"],
  work: listsPending,
  keys: ["RO access"],
  syntax: "key group filters=[[IDLE min-idle-time:int]@6.2.0 start end count:int [consumer]]",
  tips: ["nondeterministic_output"],
  run(context, args) {
    const { reply } = context;
    const [, keyName = "", name = ""] = args;
    const filter = args.length === 3 ? null : readFilter(args);
    if (typeof filter === "string") return reply.error(filter);
    const entry = readCollection(context, keyName, StreamValue);
    if (entry === null) return;
    const found = entry?.value.groups.find({ name });
    if (found === undefined) return reply.error(errorFor.noSuchKeyOrGroup(keyName, name));
    if (filter === null) answerSum(reply, found);
    else answerPending(context, found, filter);
  },
});

export const streamPendingCommands: readonly Command[] = [xack, xpending];

interface PendingFilter extends IdRange {
  readonly minIdleMs: number | bigint;
  readonly count: number | bigint;
  /** null: of all. */
  readonly consumer: string | null;
}

/** The arguments from `args[3]` on; or the text of the error to answer. */
function readFilter(args: readonly string[]): PendingFilter | string {
  if (args.length < 6 || args.length > 9) return errors.syntax;
  const hasIdle = args[3]!.toLowerCase() === "idle";
  const minIdleMs = hasIdle ? parseInteger(args[4]!) : 0;
  if (minIdleMs === null) return errors.notAnInteger;
  const at = hasIdle ? 5 : 3;
  if (args.length < at + 3) return errors.syntax;
  const count = parseInteger(args[at + 2]!);
  if (count === null) return errors.notAnInteger;
  const range = parseRange(args[at]!, args[at + 1]!);
  return typeof range === "string" ? range : { ...range, minIdleMs, count, consumer: args[at + 3] ?? null };
}

function answerSum(reply: Reply, { pending, consumers }: StreamGroup): void {
  const { first, last } = pending;
  reply.array(4);
  reply.integer(pending.size);
  if (first === undefined || last === undefined) {
    reply.nil();
    reply.nil();
    return reply.nilArray();
  }
  answerId(reply, first);
  answerId(reply, last);
  const owners = [...consumers.from()].filter((consumer) => consumer.pending.size > 0);
  reply.array(owners.length);
  for (const owner of owners) {
    reply.array(2);
    reply.bulk(owner.name);
    reply.bulk(String(owner.pending.size));
  }
}

function answerPending({ reply, nowMs }: DataContext, found: StreamGroup, filter: PendingFilter): void {
  const consumer = filter.consumer === null ? found : found.consumers.find({ name: filter.consumer });
  if (consumer === undefined || filter.count <= 0) return reply.array(0);
  const entries = take(matching(consumer.pending.from(filter.from), filter, nowMs), filter.count);
  reply.array(entries.length);
  for (const entry of entries) {
    reply.array(4);
    answerId(reply, entry);
    reply.bulk(entry.consumer ?? "");
    reply.integer(entry.consumer === null ? -1 : wideInteger(Math.max(0, nowMs - entry.deliveredMs)));
    reply.integer(signedOf(entry.deliveryCount));
  }
}

function* matching(
  entries: Iterable<PendingEntry>,
  { to, minIdleMs }: PendingFilter,
  nowMs: number,
): Generator<PendingEntry, void, void> {
  for (const entry of entries) {
    if (compareIds(entry, to) > 0) return;
    if (minIdleMs === 0 || entry.consumer === null || nowMs - entry.deliveredMs >= minIdleMs) yield entry;
  }
}
