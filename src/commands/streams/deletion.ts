// XDELEX and XACKDEL: deleting entries with regard to the consumer groups that refer to them.

import { redis8Level } from "../../base/version.ts";
import { compareIds, type StreamId } from "../../values/stream/stream-id.ts";
import { type ReferencePolicy, StreamRemovals } from "../../values/stream/stream-references.ts";
import { StreamValue } from "../../values/stream/stream-value.ts";
import { errors } from "../../resp/errors.ts";
import type { Reply } from "../../resp/reply.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { deletesEntries } from "../costs/streams.ts";
import { findCollection, readCollection, type TypedEntry } from "../typed-entry.ts";
import { policyArgument, readDeletionOptions } from "./deletion-arguments.ts";
import { parseIds } from "./ids.ts";
import { addRemovals } from "./stream-effects.ts";

/** What the reply says of each ID. */
const outcomes = { missing: -1, deleted: 1, referenced: 2 } as const;

const xdelex = dataCommand({
  name: "xdelex",
  event: "xdel",
  summary:
    "Deletes entries of a stream; can remove them from all groups too, or keep those that a group still needs.",
  since: "8.2.0",
  group: "stream",
  complexity:
    "O(log N) for each ID with N entries of the stream; with `DELREF` or `ACKED`, that for each group",
  flags: ["write", "fast"],
  effects: "from-handler",
  work: deletesEntries(2),
  level: redis8Level,
  keys: ["RW delete"],
  syntax: `key ${policyArgument} IDS <numids:int id...>`,
  run(context, args) {
    const { reply } = context;
    const entry = findCollection(context, args[1]!, StreamValue);
    if (entry === null) return;
    const options = readDeletionOptions(args, 2);
    if (typeof options === "string") return reply.error(options);
    if (entry === undefined) return answerAllMissing(reply, options.ids.length);
    const ids = parseIds(options.ids, 0);
    if (ids === null) return reply.error(errors.streamIdInvalid);
    const stream = entry.value;
    const { size, dataBytes } = stream;
    const removals = context.effects.isOn ? new StreamRemovals() : null;
    reply.array(ids.length);
    for (const id of ids) {
      if (!applyPolicy(stream, id, options.policy, removals)) reply.integer(outcomes.referenced);
      else reply.integer(deleteEntry(stream, id, removals) ? outcomes.deleted : outcomes.missing);
    }
    markChanged(context, entry, { size, dataBytes });
    if (removals !== null) addRemovals(context, entry.key, removals);
  },
});

const xackdel = dataCommand({
  name: "xackdel",
  event: "xdel",
  summary: "Acknowledges pending entries of a group and deletes them from the stream.",
  since: "8.2.0",
  group: "stream",
  complexity:
    "O(log N) for each ID with N entries of the stream; with `DELREF` or `ACKED`, that for each group",
  flags: ["write", "fast"],
  effects: "from-handler",
  work: deletesEntries(3),
  level: redis8Level,
  keys: ["RW update delete"],
  syntax: `key group ${policyArgument} IDS <numids:int id...>`,
  run(context, args) {
    const { reply } = context;
    const entry = readCollection(context, args[1]!, StreamValue);
    if (entry === null) return;
    const options = readDeletionOptions(args, 3);
    if (typeof options === "string") return reply.error(options);
    const group = entry?.value.groups.find({ name: args[2]! });
    if (entry === undefined || group === undefined) return answerAllMissing(reply, options.ids.length);
    const ids = parseIds(options.ids, 0);
    if (ids === null) return reply.error(errors.streamIdInvalid);
    const stream = entry.value;
    const { size, dataBytes } = stream;
    const removals = context.effects.isOn ? new StreamRemovals() : null;
    reply.array(ids.length);
    for (const id of ids) {
      const pending = group.pending.find(id);
      if (pending === undefined) {
        reply.integer(outcomes.missing);
        continue;
      }
      group.deletePending(pending);
      removals?.addPending(group, id);
      const mayDelete = applyPolicy(stream, id, options.policy, removals);
      if (mayDelete) deleteEntry(stream, id, removals);
      reply.integer(mayDelete ? outcomes.deleted : outcomes.referenced);
    }
    markChanged(context, entry, { size, dataBytes });
    if (removals !== null) addRemovals(context, entry.key, removals);
  },
});

export const streamDeletionCommands: readonly Command[] = [xdelex, xackdel];

function answerAllMissing(reply: Reply, count: number): void {
  reply.array(count);
  for (let left = count; left > 0; left--) reply.integer(outcomes.missing);
}

/** Whether the entry `id` may be deleted. With DELREF it may, and is no longer pending in any group. */
function applyPolicy(
  stream: StreamValue,
  id: StreamId,
  policy: ReferencePolicy,
  removals: StreamRemovals | null,
): boolean {
  if (policy === "keepref") return true;
  for (const group of stream.groups.from()) {
    const pending = group.pending.find(id);
    if (policy === "acked" && (pending !== undefined || compareIds(group.lastId, id) < 0)) return false;
    if (pending === undefined) continue;
    group.deletePending(pending);
    removals?.addPending(group, id);
  }
  return true;
}

function deleteEntry(stream: StreamValue, id: StreamId, removals: StreamRemovals | null): boolean {
  const isDeleted = stream.delete(id);
  if (isDeleted) removals?.entries.push(id);
  return isDeleted;
}

/** When only pending entries were removed, the key has changed without a keyspace event. */
function markChanged(
  { db }: DataContext,
  entry: TypedEntry<StreamValue>,
  before: Pick<StreamValue, "size" | "dataBytes">,
): void {
  if (entry.value.size < before.size) db.changed(entry);
  else if (entry.value.dataBytes < before.dataBytes) db.changed(entry, "");
}
