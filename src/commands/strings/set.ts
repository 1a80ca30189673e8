// SET and the older commands that it replaces.

import { chargeReply } from "../../engine/limits/reply-charge.ts";
import type { Arguments } from "../../base/argument-views.ts";
import { valueErrors } from "../../resp/value-errors.ts";
import { errors } from "../../resp/errors.ts";
import { storedArgument, storedString } from "../../values/string/string-value.ts";
import { type Command, dataCommand, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { storesValue, storesValueIf } from "../costs/strings.ts";
import { isComparisonKind, meets } from "./comparison.ts";
import { deadlineIn, parseSetOptions } from "./set-options.ts";
import { type DeadlineUnit, readDeadline } from "../deadline.ts";
import { answerString, isStringEntry, readString } from "./string-value.ts";
import { commandFamily } from "../family.ts";

const set = dataCommand({
  name: "set",
  summary: "Stores a string in a key, whatever it held before; creates the key if need be.",
  since: "1.0.0",
  history: [
    ["2.6.12", "Takes `EX`, `PX`, `NX` and `XX`."],
    ["6.0.0", "Takes `KEEPTTL`."],
    ["6.2.0", "Takes `GET`, `EXAT` and `PXAT`."],
    ["7.0.0", "Takes `NX` together with `GET`."],
    ["8.4.0", "Takes `IFEQ`, `IFNE`, `IFDEQ` and `IFDNE`."],
  ],
  group: "string",
  flags: ["write", "denyoom"],
  effects: addSet,
  work: storesValueIf,
  keys: [
    {
      flags: "RW access update variable_flags",
      notes: "Without `GET` the key is not read.",
      flagsOf(args) {
        const options = args.slice(3).map((arg) => arg.toLowerCase());
        return options.includes("get") ? null : [options.some(isComparisonKind) ? "RW" : "OW", "update"];
      },
    },
  ],
  syntax: `key value condition=[NX | XX | IFEQ ifeq-value@8.4.0 | IFNE ifne-value@8.4.0 |
    IFDEQ ifdeq-digest:int@8.4.0 | IFDNE ifdne-digest:int@8.4.0]@2.6.12 [GET]@6.2.0
    expiration=[EX seconds:int@2.6.12 | PX milliseconds:int@2.6.12 |
    EXAT unix-time-seconds:unix-time@6.2.0 | PXAT unix-time-milliseconds:unix-time@6.2.0 | KEEPTTL@6.0.0]`,
  ...onBytes((context, args) => {
    if (args.length > 3) return setWithOptions(context, args);
    context.db.put(args[1] ?? "", storedArgument(args[2]!));
    context.reply.ok();
  }),
});

const expiringSetters = commandFamily(
  {
    event: "set",
    group: "string",
    flags: ["write", "denyoom"],
    effects: "result",
    work: storesValue,
    keys: ["OW update"],
  },
  [
    {
      name: "setex",
      summary: "Stores a string in a key that expires after the given seconds.",
      since: "2.0.0",
      deprecated: { since: "2.6.12", replacedBy: "`SET` with `EX`" },
      syntax: "key seconds:int value",
      ...onBytes((context, args) => setUntil(context, args, "ex", "setex")),
    },
    {
      name: "psetex",
      summary: "Stores a string in a key that expires after the given milliseconds.",
      since: "2.6.0",
      deprecated: { since: "2.6.12", replacedBy: "`SET` with `PX`" },
      syntax: "key milliseconds:int value",
      ...onBytes((context, args) => setUntil(context, args, "px", "psetex")),
    },
  ],
);

const olderSetters = commandFamily(
  {
    event: "set",
    since: "1.0.0",
    group: "string",
    flags: ["write", "denyoom", "fast"],
    effects: "result",
    work: storesValue,
    syntax: "key value",
  },
  [
    {
      name: "setnx",
      summary: "Stores a string in a key unless the key exists.",
      deprecated: { since: "2.6.12", replacedBy: "`SET` with `NX`" },
      keys: ["OW insert"],
      run(context, args) {
        const keyName = args[1] ?? "";
        const exists = context.db.find(keyName) !== undefined;
        if (!exists) context.db.set(keyName, storedString(args[2] ?? "")).packText();
        context.reply.integer(exists ? 0 : 1);
      },
    },
    {
      name: "getset",
      summary: "Stores a string in a key and returns the one that was there.",
      deprecated: { since: "6.2.0", replacedBy: "`SET` with `GET`" },
      keys: ["RW access update"],
      run(context, args) {
        const keyName = args[1] ?? "";
        if (!answerOldValue(context, keyName)) return;
        context.db.set(keyName, storedString(args[2] ?? "")).packText();
      },
    },
  ],
);

export const setCommands: readonly Command[] = [set, ...expiringSetters, ...olderSetters];

function setWithOptions(context: DataContext, args: Arguments): void {
  const { db, reply } = context;
  const options = parseSetOptions(args, 3, {
    get: true,
    comparison: context.keyspace.rules.hasRedis8Commands,
  });
  if (options === null) return reply.error(errors.syntax);
  const { condition, comparison, expiry } = options;
  const deadlineMs = deadlineIn(options, context.nowMs, "set");
  if (typeof deadlineMs === "string") return reply.error(deadlineMs);
  const keyName = args[1] ?? "";
  const old = options.get ? readString(context, keyName) : undefined;
  if (old === null) return;
  if (old !== undefined) chargeReply(context, old.stringLength);
  const found = db.find(keyName);
  let isAllowed = condition === "none" || (condition === "nx") === (found === undefined);
  if (isAllowed && comparison !== null) {
    if (found !== undefined && !isStringEntry(found)) return reply.error(errors.wrongType);
    const isMet = meets(found?.value, comparison, context.budget);
    if (isMet === null) return reply.error(valueErrors.digestLength);
    isAllowed = isMet;
  }
  if (old !== undefined) answerString(reply, old);
  else if (options.get || !isAllowed) reply.nil();
  else reply.ok();
  if (!isAllowed) return;
  const stored = storedArgument(args[2]!);
  if (expiry === "keepttl" && found !== undefined) {
    db.details.overwrites(db, keyName, "string");
    db.replaceValue(found, stored);
    found.packText();
  } else {
    const entry = db.set(keyName, stored);
    entry.packText();
    if (deadlineMs !== 0) db.setExpiry(entry, deadlineMs);
  }
}

function setUntil(context: DataContext, args: Arguments, unit: DeadlineUnit, commandName: string): void {
  const deadlineMs = readDeadline(args[2] ?? "", unit, context.nowMs, commandName);
  if (typeof deadlineMs === "string") return context.reply.error(deadlineMs);
  const entry = context.db.set(args[1] ?? "", storedArgument(args[3]!));
  entry.packText();
  context.db.setExpiry(entry, deadlineMs);
  context.reply.ok();
}

/** Answers what the key holds; false if that was WRONGTYPE. */
function answerOldValue(context: DataContext, keyName: string): boolean {
  const entry = readString(context, keyName);
  if (entry === null) return false;
  chargeReply(context, entry?.stringLength ?? 0);
  if (entry === undefined) context.reply.nil();
  else answerString(context.reply, entry);
  return true;
}

/** With options, the result stands for the conditions and the TTL. */
function addSet(context: DataContext, args: readonly string[]): void {
  if (args.length === 3) context.effects.addAsCalled(context, args);
  else context.effects.addResults();
}
