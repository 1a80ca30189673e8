// Elements of a list by their place: LLEN, LINDEX, LSET, LRANGE, LTRIM. Places count from 0; negative ones from the end, where
// the last element is -1.

import type { Arguments } from "../../base/argument-views.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { ListValue } from "../../values/list/list-value.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, dataCommand, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { findCollection, readCollection } from "../typed-entry.ts";
import { walksList } from "../costs/lists.ts";
import { plain } from "../../engine/limits/work.ts";
import { countsElements } from "../elements.ts";

const llen = dataCommand({
  name: "llen",
  summary: "Counts the elements of a list.",
  since: "1.0.0",
  group: "list",
  flags: ["readonly", "fast"],
  work: plain,
  keys: ["RO"],
  syntax: "key",
  ...countsElements(ListValue),
});

const lindex = dataCommand({
  name: "lindex",
  summary: "Returns the element of a list at an index, nil where there is none.",
  since: "1.0.0",
  group: "list",
  complexity: "O(N) with N the distance from the nearer end",
  flags: ["readonly"],
  work: walksList,
  keys: ["RO access"],
  syntax: "key index:int",
  ...onBytes((context, args) => {
    const { reply } = context;
    const entry = readCollection(context, args[1] ?? "", ListValue);
    if (entry === null) return;
    if (entry === undefined) return reply.nil();
    const place = parseInteger(args[2] ?? "");
    if (place === null) return reply.error(errors.notAnInteger);
    const list = entry.value;
    const at = fromStart(place, list.size);
    if (at < 0 || at >= list.size) reply.nil();
    else list.writeTo(reply, at, 1);
  }),
});

const lset = dataCommand({
  name: "lset",
  summary: "Replaces the element of a list at an index.",
  since: "1.0.0",
  group: "list",
  complexity: "O(N) with N the distance from the nearer end",
  flags: ["write", "denyoom"],
  effects: "as-called",
  work: walksList,
  keys: ["RW update"],
  syntax: "key index:int element",
  run(context, args) {
    const { reply } = context;
    const entry = findCollection(context, args[1] ?? "", ListValue);
    if (entry === null) return;
    if (entry === undefined) return reply.error(errors.noSuchKey);
    const place = parseInteger(args[2] ?? "");
    if (place === null) return reply.error(errors.notAnInteger);
    const list = entry.value;
    const at = fromStart(place, list.size);
    if (at < 0 || at >= list.size) return reply.error(errors.indexOutOfRange);
    const text = args[3] ?? "";
    list.expect(text.length);
    list.replaceAt(at, text);
    context.db.changed(entry);
    reply.ok();
  },
});

const lrange = dataCommand({
  name: "lrange",
  summary: "Returns the elements of a list from one index to another, both included.",
  since: "1.0.0",
  group: "list",
  complexity: "O(S+N) with S the distance of the first from the nearer end, and N elements returned",
  flags: ["readonly"],
  work: walksList,
  keys: ["RO access"],
  syntax: "key start:int stop:int",
  ...onBytes((context, args) => {
    const { reply } = context;
    const first = parseInteger(args[2] ?? "");
    const last = parseInteger(args[3] ?? "");
    if (first === null || last === null) return reply.error(errors.notAnInteger);
    const entry = readCollection(context, args[1] ?? "", ListValue);
    if (entry === null) return;
    if (entry === undefined) return reply.array(0);
    const list = entry.value;
    const from = Math.max(0, fromStart(first, list.size));
    const count = Math.min(list.size - 1, fromStart(last, list.size)) - from + 1;
    if (count <= 0) return reply.array(0);
    reply.array(count);
    list.writeTo(reply, from, count);
  }),
});

const ltrim = dataCommand({
  name: "ltrim",
  summary: "Removes all elements of a list but those from one index to another, both included.",
  since: "1.0.0",
  group: "list",
  complexity: "O(N) with N elements removed",
  flags: ["write"],
  effects: "as-called",
  work: walksList,
  keys: ["RW delete"],
  syntax: "key start:int stop:int",
  ...onBytes(trim),
});

export const listElementCommands: readonly Command[] = [llen, lindex, lset, lrange, ltrim];

function trim(context: DataContext, args: Arguments): void {
  const { reply } = context;
  const first = parseInteger(args[2] ?? "");
  const last = parseInteger(args[3] ?? "");
  if (first === null || last === null) return reply.error(errors.notAnInteger);
  const entry = findCollection(context, args[1] ?? "", ListValue);
  if (entry === null) return;
  if (entry !== undefined) {
    const list = entry.value;
    const { size } = list;
    const from = Math.min(size, Math.max(0, fromStart(first, size)));
    const to = Math.max(from, Math.min(size, fromStart(last, size) + 1));
    list.remove(to, size - to);
    list.remove(0, from);
    if (list.size < size) context.db.changed(entry);
    else context.db.notice(entry.name, "ltrim");
  }
  reply.ok();
}

/** `place` counted from the start; below 0 when it is before the first element. */
function fromStart(place: number | bigint, size: number): number {
  return place < 0 ? size + Number(place) : Number(place);
}
