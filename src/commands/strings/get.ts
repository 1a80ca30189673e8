// Reading one string: GET, STRLEN, and the reads that also change the key's existence or expiry.

import { chargeReply } from "../../engine/limits/reply-charge.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, dataCommand, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { changesKeys } from "../costs/values.ts";
import { plain } from "../../engine/limits/work.ts";
import { announceExpiry, type DeadlineUnit, isDeadlineUnit, readDeadline } from "../deadline.ts";
import { answerString, readString } from "./string-value.ts";
import { addExpiry } from "../../engine/effects/rewrites.ts";

const get = dataCommand({
  name: "get",
  summary: "Returns the string that a key holds.",
  since: "1.0.0",
  group: "string",
  flags: ["readonly", "fast"],
  work: plain,
  keys: ["RO access"],
  syntax: "key",
  ...onBytes((context, args) => {
    const entry = readString(context, args[1] ?? "");
    if (entry === undefined) context.reply.nil();
    else if (entry !== null) answerString(context.reply, entry);
  }),
});

const strlen = dataCommand({
  name: "strlen",
  summary: "Returns the length in bytes of the string that a key holds, 0 without the key.",
  since: "2.2.0",
  group: "string",
  flags: ["readonly", "fast"],
  work: plain,
  ignoresValues: true,
  keys: ["RO"],
  syntax: "key",
  ...onBytes((context, args) => {
    const entry = readString(context, args[1] ?? "");
    if (entry === undefined) context.reply.integer(0);
    else if (entry !== null) context.reply.integer(entry.stringLength);
  }),
});

const getdel = dataCommand({
  name: "getdel",
  summary: "Returns the string that a key holds and deletes the key.",
  since: "6.2.0",
  group: "string",
  flags: ["write", "fast"],
  effects: "result",
  work: changesKeys,
  keys: ["RW access delete"],
  syntax: "key",
  run(context, args) {
    const entry = readString(context, args[1] ?? "");
    if (entry === undefined) return context.reply.nil();
    if (entry === null) return;
    chargeReply(context, entry.stringLength);
    answerString(context.reply, entry);
    context.db.remove(entry.key);
  },
});

const getex = dataCommand({
  name: "getex",
  summary: "Returns the string that a key holds, and sets or removes the key's expiry.",
  since: "6.2.0",
  group: "string",
  flags: ["write", "fast"],
  effects: addExpiry,
  work: changesKeys,
  keys: [{ flags: "RW access update", notes: "The update is that of the expiry." }],
  syntax: `key expiration=[EX seconds:int | PX milliseconds:int | EXAT unix-time-seconds:unix-time |
    PXAT unix-time-milliseconds:unix-time | PERSIST]`,
  run: getAndExpire,
});

export const getCommands: readonly Command[] = [get, strlen, getdel, getex];

interface GetexOptions {
  expiry: "none" | "persist" | DeadlineUnit;
  amount: string;
}

function getAndExpire(context: DataContext, args: readonly string[]): void {
  const { db, reply } = context;
  const options = parseGetexOptions(args);
  if (options === null) return reply.error(errors.syntax);
  const entry = readString(context, args[1] ?? "");
  if (entry === undefined) return reply.nil();
  if (entry === null) return;
  const { expiry } = options;
  chargeReply(context, entry.stringLength);
  if (expiry === "none" || expiry === "persist") {
    answerString(reply, entry);
    if (expiry === "persist") db.clearExpiry(entry);
    return;
  }
  const deadlineMs = readDeadline(options.amount, expiry, context.nowMs, "getex");
  if (typeof deadlineMs === "string") return reply.error(deadlineMs);
  announceExpiry(context, entry, deadlineMs);
  answerString(reply, entry);
  db.setExpiry(entry, deadlineMs);
}

/** The options after the key; null when they are not understood or exclude each other. Repeating one is allowed. */
function parseGetexOptions(args: readonly string[]): GetexOptions | null {
  const options: GetexOptions = { expiry: "none", amount: "" };
  for (let at = 2; at < args.length; at++) {
    const word = (args[at] ?? "").toLowerCase();
    if (word !== "persist" && !isDeadlineUnit(word)) return null;
    if (options.expiry !== "none" && options.expiry !== word) return null;
    options.expiry = word;
    if (word === "persist") continue;
    const amount = args[++at];
    if (amount === undefined) return null;
    options.amount = amount;
  }
  return options;
}
