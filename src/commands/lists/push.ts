// Elements that come to an end of a list: LPUSH, RPUSH, and their forms for lists that exist.

import type { Arguments } from "../../base/argument-views.ts";
import { ListValue } from "../../values/list/list-value.ts";
import { type Command, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { findCollection, keepCollection, valueOrNew } from "../typed-entry.ts";
import { pushesElements } from "../costs/lists.ts";
import { type ListEnd, pushTo } from "./ends.ts";
import { commandFamily } from "../family.ts";

export const listPushCommands: readonly Command[] = commandFamily(
  {
    group: "list",
    complexity: "O(N) with N elements to add",
    flags: ["write", "denyoom", "fast"],
    effects: "as-called",
    work: pushesElements,
    keys: ["RW insert"],
    syntax: "key element...",
  },
  [
    {
      name: "lpush",
      summary: "Puts elements before the first one of a list, one after the other, and returns its length.",
      since: "1.0.0",
      history: [["2.4.0", "Takes several elements."]],
      ...onBytes((context, args) => push(context, args, "left", true)),
    },
    {
      name: "rpush",
      summary: "Puts elements behind the last one of a list and returns its length.",
      since: "1.0.0",
      history: [["2.4.0", "Takes several elements."]],
      ...onBytes((context, args) => push(context, args, "right", true)),
    },
    {
      name: "lpushx",
      event: "lpush",
      summary: "Does as LPUSH, but only to a list that exists; else it returns 0.",
      since: "2.2.0",
      history: [["4.0.0", "Takes several elements."]],
      ...onBytes((context, args) => push(context, args, "left", false)),
    },
    {
      name: "rpushx",
      event: "rpush",
      summary: "Does as RPUSH, but only to a list that exists; else it returns 0.",
      since: "2.2.0",
      history: [["4.0.0", "Takes several elements."]],
      ...onBytes((context, args) => push(context, args, "right", false)),
    },
  ],
);

function push(context: DataContext, args: Arguments, end: ListEnd, mayCreate: boolean): void {
  const keyName = args[1] ?? "";
  const entry = findCollection(context, keyName, ListValue);
  if (entry === null) return;
  if (entry === undefined && !mayCreate) return context.reply.integer(0);
  const list = valueOrNew(context, entry, ListValue);
  let bytes = 0;
  for (let at = 2; at < args.length; at++) bytes += args[at]!.length;
  list.expect(bytes);
  for (let at = 2; at < args.length; at++) pushTo(list, end, args[at]!);
  keepCollection(context, keyName, entry, list);
  context.reply.integer(list.size);
}
