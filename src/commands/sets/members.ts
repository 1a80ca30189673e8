// Members of a set by name: SADD, SREM, SMOVE, and whether they are there.

import { lacksFirstKey } from "../../engine/slots/pops.ts";
import { keyBytes, tableElementBytes } from "../../values/collections/data-size.ts";
import { SetValue } from "../../values/set/set-value.ts";
import { type Command, dataCommand, onBytes } from "../../engine/command.ts";
import { countsElements, deleteElements } from "../elements.ts";
import {
  findCollection,
  keepCollection,
  readCollection,
  type TypedEntry,
  valueOrNew,
} from "../typed-entry.ts";
import { addsMembers, removesElements, findsElements, movesMember } from "../costs/elements.ts";
import { plain } from "../../engine/limits/work.ts";
import type { DataContext } from "../../engine/context.ts";
import { answerWith, type Conditional, runInstead } from "../../engine/slots/conditions.ts";
import { integerIn, isErrorReply } from "../../engine/slots/encoded-replies.ts";
import type { FoundCall } from "../../engine/slots/named-keys.ts";
import { type Layout, stepAt } from "../../engine/slots/splits.ts";

const noMembers = new SetValue();

const sadd = dataCommand({
  name: "sadd",
  summary: "Adds members to a set and returns how many of them are new.",
  since: "1.0.0",
  history: [["2.4.0", "Takes several members."]],
  group: "set",
  complexity: "O(N) with N members to add",
  flags: ["write", "denyoom", "fast"],
  effects: "as-called",
  work: addsMembers,
  keys: ["RW insert"],
  syntax: "key member...",
  ...onBytes((context, args) => {
    const keyName = args[1] ?? "";
    const entry = findCollection(context, keyName, SetValue);
    if (entry === null) return;
    const set = valueOrNew(context, entry, SetValue);
    set.expect(args.length - 2, args[2] ?? "");
    let added = 0;
    for (let at = 2; at < args.length; at++) if (set.add(args[at] ?? "")) added += 1;
    if (added > 0) keepCollection(context, keyName, entry, set);
    context.reply.integer(added);
  }),
});

const srem = dataCommand({
  name: "srem",
  summary: "Removes members from a set and returns how many there were; the key goes with the last one.",
  since: "1.0.0",
  history: [["2.4.0", "Takes several members."]],
  group: "set",
  complexity: "O(N) with N members to remove",
  flags: ["write", "fast"],
  effects: "as-called",
  work: removesElements,
  keys: ["RW delete"],
  syntax: "key member...",
  ...onBytes((context, args) => deleteElements(context, args, SetValue)),
});

const smove = dataCommand({
  name: "smove",
  event: "sadd",
  summary: "Takes a member out of one set and adds it to another, atomically.",
  since: "1.0.0",
  group: "set",
  flags: ["write", "fast"],
  effects: addMove,
  work: movesMember,
  keys: ["RW access delete", "RW insert"],
  syntax: "source:key destination:key member",
  findsNothing: lacksFirstKey,
  conditional: movingMember,
  replayOn: ({ args }, key) => [args[1] === key ? "srem" : "sadd", key, args[3] ?? ""],
  removalAndInsertion: ([, source = "", destination = "", member = ""]) => [
    ["SREM", source, member],
    ["SADD", destination, member],
  ],
  run(context, args) {
    const { reply, db } = context;
    const [, sourceName = "", destinationName = "", moved = ""] = args;
    const source = findCollection(context, sourceName, SetValue);
    if (source === null) return;
    // Without a source, it does not matter what the destination holds.
    if (source === undefined) return reply.integer(0);
    const destination = findCollection(context, destinationName, SetValue);
    if (destination === null) return;
    if (destinationName === sourceName) return reply.integer(source.value.has(moved) ? 1 : 0);
    const position = source.value.positionOf(moved);
    if (position < 0) return reply.integer(0);
    const addedBytes = bytesAddedByMove(source, destination, destinationName, moved);
    if (addedBytes > 0) context.budget.grow(addedBytes);
    source.value.deleteAt(position);
    db.changed(source, "srem");
    const set = destination?.value ?? new SetValue();
    if (set.add(moved)) keepCollection(context, destinationName, destination, set);
    reply.integer(1);
  },
});

const sismember = dataCommand({
  name: "sismember",
  summary: "Tells whether a set has a member.",
  since: "1.0.0",
  group: "set",
  flags: ["readonly", "fast"],
  work: findsElements,
  keys: ["RO"],
  syntax: "key member",
  ...onBytes((context, args) => {
    const entry = readCollection(context, args[1] ?? "", SetValue);
    if (entry === null) return;
    context.reply.integer(entry !== undefined && entry.value.has(args[2] ?? "") ? 1 : 0);
  }),
});

const smismember = dataCommand({
  name: "smismember",
  summary: "Returns for each member whether it is in a set.",
  since: "6.2.0",
  group: "set",
  complexity: "O(N) with N members to look up",
  flags: ["readonly", "fast"],
  work: findsElements,
  keys: ["RO access"],
  syntax: "key member...",
  ...onBytes((context, args) => {
    const entry = readCollection(context, args[1] ?? "", SetValue);
    if (entry === null) return;
    context.reply.array(args.length - 2);
    for (let at = 2; at < args.length; at++)
      context.reply.integer(entry !== undefined && entry.value.has(args[at] ?? "") ? 1 : 0);
  }),
});

const scard = dataCommand({
  name: "scard",
  summary: "Returns how many members a set has.",
  since: "1.0.0",
  group: "set",
  flags: ["readonly", "fast"],
  work: plain,
  keys: ["RO"],
  syntax: "key",
  ...countsElements(SetValue),
});

export const setMemberCommands: readonly Command[] = [sadd, srem, smove, sismember, smismember, scard];

/** About what SMOVE adds beside the member's text: a key, a table, or a place in a table. */
function bytesAddedByMove(
  source: TypedEntry<SetValue>,
  destination: TypedEntry<SetValue> | undefined,
  destinationName: string,
  member: string,
): number {
  const freedBytes =
    (source.value.size === 1 ? keyBytes + source.key.length : 0) +
    (source.value.encoding === "hashtable" ? tableElementBytes : 0);
  const newKeyBytes = destination === undefined ? keyBytes + destinationName.length : 0;
  return newKeyBytes + (destination?.value ?? noMembers).tableBytesFor(member) - freedBytes;
}

/** Between shards it is two effects, each for its shard: otherwise a whole set would be rebuilt. */
function addMove(context: DataContext, args: readonly string[]): void {
  const { effects, dbIndex } = context;
  if (effects.isForeign === null) return effects.addAsCalled(context, args);
  effects.add(dbIndex, ["SREM", args[1]!, args[3]!]);
  effects.add(dbIndex, ["SADD", args[2]!, args[3]!]);
}

/** How SMOVE is divided among shards. Only the member travels. */
function movingMember(call: FoundCall, layout: Layout): Conditional {
  const [, source = "", destination = "", member = ""] = call.args;
  return {
    probes: [
      stepAt(call, layout, source, ["scard", source]),
      stepAt(call, layout, source, ["sismember", source, member]),
      stepAt(call, layout, destination, ["scard", destination]),
    ],
    steps: [],
    decide([size = "", isMember = "", otherSize = ""]) {
      if (isErrorReply(size) || integerIn(size) === 0) return answerWith(size);
      if (isErrorReply(otherSize)) return answerWith(otherSize);
      if (integerIn(isMember) === 0) return answerWith(isMember);
      return runInstead(
        stepAt(call, layout, source, ["srem", source, member]),
        stepAt(call, layout, destination, ["sadd", destination, member]),
      );
    },
  };
}
