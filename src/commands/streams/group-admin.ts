// XGROUP: groups and their consumers, made and removed by hand.

import { changedPendingBytes } from "../costs/streams.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";
import type { Uint64 } from "../../base/numbers/uint64.ts";
import { StreamGroup } from "../../values/stream/stream-group.ts";
import { minStreamId } from "../../values/stream/stream-id.ts";
import { StreamValue } from "../../values/stream/stream-value.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { type Command, containerCommand, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { helpSubcommand } from "../help.ts";
import { findCollection, keepCollection, type TypedEntry } from "../typed-entry.ts";
import { removesPending } from "../costs/streams.ts";
import { changesKeys } from "../costs/values.ts";
import { consumerOf } from "./consumers.ts";
import { newStream } from "./idempotency.ts";
import { parseId, parseIdOrEdge } from "./ids.ts";
import { addGroupPosition, addNewGroup } from "./stream-effects.ts";

const create = dataCommand({
  name: "xgroup|create",
  event: "xgroup-create",
  summary: "Creates a consumer group that begins behind an ID, `$` being the last one of the stream.",
  since: "5.0.0",
  history: [["7.0.0", "Knows `ENTRIESREAD`."]],
  group: "stream",
  flags: ["write", "denyoom"],
  effects: "from-handler",
  work: changesKeys,
  keys: ["RW insert"],
  syntax: "key group id-selector=<id | new-id='$'> [MKSTREAM] [ENTRIESREAD entries-read:int]",
  run: createGroup,
});

const setid = dataCommand({
  name: "xgroup|setid",
  event: "xgroup-setid",
  summary: "Moves a consumer group's position, so that it next reads the entries after the given ID.",
  since: "5.0.0",
  history: [["7.0.0", "Knows `ENTRIESREAD`."]],
  group: "stream",
  flags: ["write"],
  effects: "from-handler",
  work: changesKeys,
  keys: ["RW update"],
  syntax: "key group id-selector=<id | new-id='$'> [ENTRIESREAD entriesread:int]",
  run(context, args) {
    const { reply } = context;
    const options = readGroupOptions(args, "setid");
    if (typeof options === "string") return reply.error(options);
    const found = findGroup(context, args);
    if (found === null) return;
    if (args.length > 7) return reply.error(errorFor.subcommandSyntax(args[0]!, args[1]!));
    const id = args[4] === "$" ? found.entry.value.lastId : parseIdOrEdge(args[4]!);
    if (id === null) return reply.error(errors.streamIdInvalid);
    found.group.lastId = id;
    found.group.entriesRead = options.entriesRead;
    context.db.changed(found.entry);
    if (context.effects.isOn) addGroupPosition(context, found.entry.key, found.group);
    reply.ok();
  },
});

const destroy = dataCommand({
  name: "xgroup|destroy",
  event: "xgroup-destroy",
  summary: "Removes a consumer group and returns how many there were.",
  since: "5.0.0",
  group: "stream",
  flags: ["write"],
  effects: "as-called",
  work: changesKeys,
  keys: ["RW delete"],
  syntax: "key group",
  run(context, args) {
    const { reply } = context;
    const entry = findCollection(context, args[2]!, StreamValue);
    if (entry === null) return;
    if (entry === undefined) return reply.error(errors.groupNeedsKey);
    const found = entry.value.groups.find({ name: args[3]! });
    if (found === undefined) return reply.integer(0);
    entry.value.groups.delete(found);
    context.db.changed(entry);
    reply.integer(1);
  },
});

const createconsumer = dataCommand({
  name: "xgroup|createconsumer",
  event: "",
  summary: "Creates a consumer in a group and returns how many are new.",
  since: "6.2.0",
  group: "stream",
  flags: ["write", "denyoom"],
  effects: "from-handler",
  work: changesKeys,
  keys: ["RW insert"],
  syntax: "key group consumer",
  run(context, args) {
    const found = findGroup(context, args);
    if (found === null) return;
    const name = args[4]!;
    const isNew = found.group.consumers.find({ name }) === undefined;
    if (isNew) {
      consumerOf(context, args[2]!, found.group, name);
      context.db.changed(found.entry);
    }
    context.reply.integer(isNew ? 1 : 0);
  },
});

const delconsumer = dataCommand({
  name: "xgroup|delconsumer",
  event: "xgroup-delconsumer",
  summary: "Removes a consumer from a group and returns how many entries were pending with it.",
  since: "5.0.0",
  group: "stream",
  complexity: "O(N log M) with N entries pending with the consumer and M in the group",
  flags: ["write"],
  effects: "as-called",
  work: removesPending,
  keys: ["RW delete"],
  syntax: "key group consumer",
  run(context, args) {
    const found = findGroup(context, args);
    if (found === null) return;
    const doomed = found.group.consumers.find({ name: args[4]! });
    if (doomed !== undefined) {
      context.db.willChange(found.entry, doomed.pending.size * changedPendingBytes);
      found.group.deleteConsumer(doomed);
      context.db.changed(found.entry);
    }
    context.reply.integer(doomed?.pending.size ?? 0);
  },
});

const help = helpSubcommand({ container: "xgroup", group: "stream" });

const xgroup = containerCommand({
  name: "xgroup",
  summary: "Makes, changes and removes the consumer groups of a stream.",
  since: "5.0.0",
  group: "stream",
  subcommands: [create, setid, destroy, createconsumer, delconsumer, help],
});

export const streamGroupCommands: readonly Command[] = [xgroup];

interface GroupOptions {
  readonly createsKey: boolean;
  readonly entriesRead: Uint64 | null;
}

/** The options from `args[5]` on; or the text of the error to answer. */
function readGroupOptions(args: readonly string[], subcommand: "create" | "setid"): GroupOptions | string {
  let createsKey = false;
  let read: Uint64 | null = null;
  for (let at = 5; at < args.length; at++) {
    const option = args[at]!.toLowerCase();
    const value = args[at + 1];
    if (subcommand === "create" && option === "mkstream") {
      createsKey = true;
    } else if (option === "entriesread" && value !== undefined) {
      const count = parseInteger(value);
      if (count === null) return errors.notAnInteger;
      if (count < -1) return errors.entriesReadNegative;
      read = count === -1 ? null : count;
      at += 1;
    } else return errorFor.subcommandSyntax(args[0]!, args[1]!);
  }
  return { createsKey, entriesRead: read };
}

function createGroup(context: DataContext, args: readonly string[]): void {
  const { reply } = context;
  const [, , keyName = "", name = "", idText = ""] = args;
  const options = readGroupOptions(args, "create");
  if (typeof options === "string") return reply.error(options);
  const entry = findCollection(context, keyName, StreamValue);
  if (entry === null) return;
  if (entry === undefined && !options.createsKey) return reply.error(errors.groupNeedsKey);
  if (args.length > 8) return reply.error(errorFor.subcommandSyntax(args[0]!, args[1]!));
  const id = idText === "$" ? (entry?.value.lastId ?? minStreamId) : parseId(idText);
  if (id === null) return reply.error(errors.streamIdInvalid);
  const stream = entry?.value ?? newStream(context);
  if (stream.groups.find({ name }) !== undefined) return reply.error(errors.groupExists);
  const created = new StreamGroup(name, id, options.entriesRead);
  stream.groups.add(created);
  keepCollection(context, keyName, entry, stream);
  if (context.effects.isOn) addNewGroup(context, keyName, created);
  reply.ok();
}

/** The group that `args` name behind a subcommand; null after an error was answered. */
function findGroup(
  context: DataContext,
  args: readonly string[],
): { readonly entry: TypedEntry<StreamValue>; readonly group: StreamGroup } | null {
  const [, , keyName = "", name = ""] = args;
  const entry = findCollection(context, keyName, StreamValue);
  if (entry === null) return null;
  const found = entry?.value.groups.find({ name });
  if (entry !== undefined && found !== undefined) return { entry, group: found };
  context.reply.error(entry === undefined ? errors.groupNeedsKey : errorFor.noSuchGroup(keyName, name));
  return null;
}
