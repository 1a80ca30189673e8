// Several strings at once, all or nothing: one command is one step of the log.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { redis8Level } from "../../base/version.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { valueErrors } from "../../resp/value-errors.ts";
import { storedString } from "../../values/string/string-value.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { listingKeys } from "../../engine/slots/splits.ts";
import { readsStrings, storesCountedPairs, storesPairs } from "../costs/strings.ts";
import { settingIfNew, settingPairs, settingWithOptions } from "./across-shards.ts";
import { deadlineIn, parseSetOptions } from "./set-options.ts";
import { answerString, isStringEntry } from "./string-value.ts";
import { commandFamily } from "../family.ts";

const mget = dataCommand({
  name: "mget",
  summary: "Returns the strings that several keys hold; nil for those without one.",
  since: "1.0.0",
  group: "string",
  complexity: "O(N) with N the number of keys",
  flags: ["readonly", "fast"],
  work: readsStrings,
  keys: ["RO access"],
  syntax: "key...",
  tips: ["request_policy:multi_shard"],
  split: listingKeys,
  run: getAll,
});

const multiSetters = commandFamily(
  {
    event: "set",
    since: "1.0.1",
    group: "string",
    complexity: "O(N) with N the number of keys",
    flags: ["write", "denyoom"],
    effects: "as-called",
    work: storesPairs,
    syntax: "data=<key value>...",
    effectOnKey: setOfPair,
  },
  [
    {
      name: "mset",
      summary: "Stores a string in each of several keys, whatever they held before.",
      keys: ["OW update"],
      tips: ["request_policy:multi_shard", "response_policy:all_succeeded"],
      split: settingPairs,
      run(context, args) {
        if (args.length % 2 === 0) return context.reply.error(errorFor.wrongArity("mset"));
        setAll(context, args);
        context.reply.ok();
      },
    },
    {
      name: "msetnx",
      summary: "Stores a string in each of several keys, if none of them exists.",
      keys: ["OW insert"],
      conditional: settingIfNew,
      run(context, args) {
        if (args.length % 2 === 0) return context.reply.error(errorFor.wrongArity("msetnx"));
        for (let at = 1; at < args.length; at += 2) {
          if (context.db.find(args[at] ?? "") !== undefined) return context.reply.integer(0);
        }
        setAll(context, args);
        context.reply.integer(1);
      },
    },
  ],
);

const msetex = dataCommand({
  name: "msetex",
  event: "set",
  summary:
    "Stores a string in each of several keys with one expiry, optionally only if all of them exist or none does.",
  since: "8.4.0",
  group: "string",
  complexity: "O(N) with N the number of keys",
  flags: ["write", "denyoom"],
  effects: "result",
  work: storesCountedPairs,
  level: redis8Level,
  keys: [
    {
      flags: "OW update",
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "keynum", keyNumberIndex: 0, firstKey: 1, step: 2 },
    },
  ],
  syntax: `numkeys:int data=<key value>... condition=[NX | XX]
    expiration=[EX seconds:int | PX milliseconds:int | EXAT unix-time-seconds:unix-time |
    PXAT unix-time-milliseconds:unix-time | KEEPTTL]`,
  tips: ["request_policy:multi_shard", "response_policy:all_succeeded"],
  conditional: settingWithOptions,
  effectOnKey: (args, at) => [
    args[0]!,
    "1",
    args[at]!,
    args[at + 1]!,
    ...args.slice(2 + 2 * Number(args[1])),
  ],
  run: setAllWithOptions,
});

function setOfPair(args: readonly string[], at: number): readonly string[] {
  return ["SET", args[at]!, args[at + 1]!];
}

export const multiKeyCommands: readonly Command[] = [mget, ...multiSetters, msetex];

function getAll(context: DataContext, args: readonly string[]): void {
  const { db, reply } = context;
  reply.array(args.length - 1);
  for (let at = 1; at < args.length; at++) {
    const entry = db.read(args[at] ?? "");
    if (entry !== undefined && isStringEntry(entry)) answerString(reply, entry);
    else reply.nil();
  }
}

function setAll(context: DataContext, args: readonly string[]): void {
  for (let at = 1; at < args.length; at += 2) {
    context.db.put(args[at] ?? "", storedString(args[at + 1] ?? ""));
  }
}

function setAllWithOptions({ db, reply, nowMs }: DataContext, args: readonly string[]): void {
  const count = parseInteger(args[1] ?? "");
  if (count === null || count < 1 || count >= 2 ** 31) return reply.error(valueErrors.keyCountInvalid);
  const end = 2 + 2 * Number(count);
  if (end > args.length) return reply.error(valueErrors.pairsMissing);
  const options = parseSetOptions(args, end, { get: false, comparison: false });
  if (options === null) return reply.error(errors.syntax);
  const deadlineMs = deadlineIn(options, nowMs, "msetex");
  if (typeof deadlineMs === "string") return reply.error(deadlineMs);
  const { condition, expiry } = options;
  for (let at = 2; condition !== "none" && at < end; at += 2)
    if ((db.find(args[at] ?? "") === undefined) !== (condition === "nx")) return reply.integer(0);
  for (let at = 2; at < end; at += 2) {
    const name = args[at] ?? "";
    const value = storedString(args[at + 1] ?? "");
    const kept = expiry === "keepttl" ? db.find(name) : undefined;
    if (kept !== undefined) {
      db.details.overwrites(db, name, "string");
      db.replaceValue(kept, value);
      kept.packText();
    } else if (deadlineMs === 0) db.put(name, value);
    else {
      // Redis announces `expire` before `set` here.
      const entry = db.set(name, value, "");
      entry.packText();
      db.setExpiry(entry, deadlineMs);
      if (db.peek(name) !== undefined) db.notice(name, "set");
    }
  }
  reply.integer(1);
}
