// Fields of a hash one by one: HSET and its kin, HGET, HMGET, HDEL, and what they hold without showing it.

import type { Arguments } from "../../base/argument-views.ts";
import { asString, type ByteString } from "../../base/byte-range.ts";
import { HashValue } from "../../values/hash/hash-value.ts";
import { errorFor } from "../../resp/errors.ts";
import { type Command, dataCommand, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { countsElements, deleteElements } from "../elements.ts";
import { findCollection, keepCollection, readCollection, valueOrNew } from "../typed-entry.ts";
import { removesElements, findsElements, setsFields } from "../costs/elements.ts";
import { plain } from "../../engine/limits/work.ts";
import { commandFamily } from "../family.ts";

const fieldSetters = commandFamily(
  {
    since: "2.0.0",
    group: "hash",
    complexity: "O(N) with N fields to set",
    flags: ["write", "denyoom", "fast"],
    effects: "as-called",
    work: setsFields,
    keys: ["RW update"],
    syntax: "key data=<field value>...",
  },
  [
    {
      name: "hset",
      summary: "Sets fields of a hash to values and returns how many of them are new.",
      history: [["4.0.0", "Takes several fields and values."]],
      ...onBytes((context, args) => {
        const added = setFields(context, args, "hset");
        if (added !== null) context.reply.integer(added);
      }),
    },
    {
      name: "hmset",
      event: "hset",
      summary: "Sets fields of a hash to values.",
      deprecated: { since: "4.0.0", replacedBy: "`HSET` with several fields and values" },
      ...onBytes((context, args) => {
        if (setFields(context, args, "hmset") !== null) context.reply.ok();
      }),
    },
  ],
);

const hsetnx = dataCommand({
  name: "hsetnx",
  event: "hset",
  summary: "Sets a field of a hash to a value unless the field exists.",
  since: "2.0.0",
  group: "hash",
  flags: ["write", "denyoom", "fast"],
  effects: "as-called",
  work: setsFields,
  keys: ["RW insert"],
  syntax: "key field value",
  ...onBytes((context, args) => {
    const keyName = args[1] ?? "";
    const entry = findCollection(context, keyName, HashValue);
    if (entry === null) return;
    const hash = valueOrNew(context, entry, HashValue);
    const isNew = hash.positionOf(args[2] ?? "") < 0;
    if (isNew) {
      hash.set(args[2] ?? "", args[3] ?? "");
      context.db.details.fieldChanged(args[2]!);
      keepCollection(context, keyName, entry, hash);
    }
    context.reply.integer(isNew ? 1 : 0);
  }),
});

const hget = dataCommand({
  name: "hget",
  summary: "Returns the value of a field of a hash.",
  since: "2.0.0",
  group: "hash",
  flags: ["readonly", "fast"],
  work: findsElements,
  keys: ["RO access"],
  syntax: "key field",
  ...onBytes((context, args) => {
    const entry = readCollection(context, args[1] ?? "", HashValue);
    if (entry !== null) answerValue(context, entry?.value, args[2] ?? "");
  }),
});

const hmget = dataCommand({
  name: "hmget",
  summary: "Returns the values of fields of a hash, nil for those that are not there.",
  since: "2.0.0",
  group: "hash",
  complexity: "O(N) with N fields to look up",
  flags: ["readonly", "fast"],
  work: findsElements,
  keys: ["RO access"],
  syntax: "key field...",
  ...onBytes((context, args) => {
    const entry = readCollection(context, args[1] ?? "", HashValue);
    if (entry === null) return;
    context.reply.array(args.length - 2);
    for (let at = 2; at < args.length; at++) answerValue(context, entry?.value, args[at] ?? "");
  }),
});

const hdel = dataCommand({
  name: "hdel",
  summary: "Deletes fields of a hash and returns how many there were; the key goes with the last one.",
  since: "2.0.0",
  history: [["2.4.0", "Takes several fields."]],
  group: "hash",
  complexity: "O(N) with N fields to delete",
  flags: ["write", "fast"],
  effects: "as-called",
  work: removesElements,
  keys: ["RW delete"],
  syntax: "key field...",
  ...onBytes((context, args) => deleteElements(context, args, HashValue)),
});

const hexists = dataCommand({
  name: "hexists",
  summary: "Tells whether a hash has a field.",
  since: "2.0.0",
  group: "hash",
  flags: ["readonly", "fast"],
  work: findsElements,
  keys: ["RO"],
  syntax: "key field",
  ...onBytes((context, args) => {
    const entry = readCollection(context, args[1] ?? "", HashValue);
    if (entry === null) return;
    context.reply.integer(entry !== undefined && entry.value.positionOf(args[2] ?? "") >= 0 ? 1 : 0);
  }),
});

const hlen = dataCommand({
  name: "hlen",
  summary: "Returns how many fields a hash has.",
  since: "2.0.0",
  group: "hash",
  flags: ["readonly", "fast"],
  work: plain,
  keys: ["RO"],
  syntax: "key",
  ...countsElements(HashValue),
});

const hstrlen = dataCommand({
  name: "hstrlen",
  summary: "Returns the length in bytes of the value of a field, 0 without the field.",
  since: "3.2.0",
  group: "hash",
  flags: ["readonly", "fast"],
  work: findsElements,
  keys: ["RO"],
  syntax: "key field",
  run(context, args) {
    const entry = readCollection(context, args[1] ?? "", HashValue);
    if (entry !== null) context.reply.integer(entry?.value.get(args[2] ?? "")?.length ?? 0);
  },
});

export const hashFieldCommands: readonly Command[] = [
  ...fieldSetters,
  hsetnx,
  hget,
  hmget,
  hdel,
  hexists,
  hlen,
  hstrlen,
];

/** How many fields are new; null after an error was answered. */
function setFields(context: DataContext, args: Arguments, commandName: string): number | null {
  if (args.length % 2 !== 0) {
    context.reply.error(errorFor.wrongArity(commandName));
    return null;
  }
  const keyName = args[1] ?? "";
  const entry = findCollection(context, keyName, HashValue);
  if (entry === null) return null;
  const hash = valueOrNew(context, entry, HashValue);
  hash.expect((args.length - 2) / 2);
  const { details } = context.db;
  let added = 0;
  for (let at = 2; at < args.length; at += 2) {
    if (hash.set(args[at] ?? "", args[at + 1] ?? "")) added += 1;
    else if (hash.deadlines !== null) hash.clearDeadline(asString(args[at]!));
    details.fieldChanged(args[at]!);
  }
  keepCollection(context, keyName, entry, hash);
  return added;
}

function answerValue({ reply }: DataContext, hash: HashValue | undefined, fieldName: ByteString): void {
  const position = hash === undefined ? -1 : hash.positionOf(fieldName);
  if (hash === undefined || position < 0) reply.nil();
  else hash.writeValue(position, reply);
}
