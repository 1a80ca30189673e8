// Setting or reading fields and changing their expiry in one command: HSETEX, HGETEX, and HGETDEL, which deletes them.

import { redis8Level } from "../../base/version.ts";
import { HashValue } from "../../values/hash/hash-value.ts";
import { errors } from "../../resp/errors.ts";
import type { Reply } from "../../resp/reply.ts";
import type { ArgumentSpec, Command, DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { readsAndChangesFields, setsExpiringFields } from "../costs/elements.ts";
import { oneKey } from "../../engine/key-specs.ts";
import { expirationArgument } from "../strings/deadline.ts";
import { findCollection } from "../typed-entry.ts";
import { type AccessOptions, fieldsArgument, readAccessOptions, readFields } from "./field-arguments.ts";
import { addFieldExpiry, addFields } from "../../engine/effects/rewrites.ts";

const key: ArgumentSpec = { name: "key", type: "key", keySpecIndex: 0 };

const facts = {
  scope: "data",
  since: "8.0.0",
  group: "hash",
  complexity: "O(N log M) with N fields named and M fields with an expiry",
  level: redis8Level,
} as const;

const hsetex = {
  ...facts,
  name: "hsetex",
  event: "hset",
  summary: "Sets fields of a hash and their expiry, optionally only if all of them exist or none does.",
  arity: -6,
  flags: ["write", "denyoom", "fast"],
  effects: addSetFields,
  work: setsExpiringFields,
  keySpecs: [oneKey(1, "RW", "update")],
  arguments: [
    key,
    { ...choiceOf("key-condition", ["nx", "xx"]), since: "9.1.0" },
    choiceOf("condition", ["fnx", "fxx"]),
    expirationArgument("keepttl"),
    {
      ...fieldsArgument,
      arguments: [
        { name: "numfields", type: "integer" },
        {
          name: "data",
          type: "block",
          multiple: true,
          arguments: [
            { name: "field", type: "string" },
            { name: "value", type: "string" },
          ],
        },
      ],
    },
  ],
  run: setFields,
} as const satisfies DataCommand;

const hgetex = {
  ...facts,
  name: "hgetex",
  summary: "Returns the values of fields of a hash, and sets or removes their expiry.",
  arity: -5,
  flags: ["write", "fast"],
  effects: "from-handler",
  work: readsAndChangesFields,
  keySpecs: [oneKey(1, "RW", "access", "update")],
  arguments: [key, expirationArgument("persist"), fieldsArgument],
  run(context, args) {
    const { db, reply, keyspace } = context;
    const entry = findCollection(context, args[1] ?? "", HashValue);
    if (entry === null) return;
    const options = readAccessOptions(args, "hgetex", context.nowMs);
    if (typeof options === "string") return reply.error(options);
    const { fields, expiry } = options;
    const change =
      expiry === "none" ? null : expiry === "other" ? persisting : expiring(expiry, keyspace.dueMs);
    const isChanged = answerAndChange(entry?.value, fields, change, reply);
    if (entry === undefined || !isChanged) return;
    db.changed(entry, change?.event);
    if (!context.effects.isOn) return;
    if (typeof expiry === "number") addFieldExpiry(context, entry.key, expiry, fields);
    else context.effects.add(db.index, ["HPERSIST", entry.key, "FIELDS", String(fields.length), ...fields]);
  },
} as const satisfies DataCommand;

const hgetdel = {
  ...facts,
  name: "hgetdel",
  summary: "Returns the values of fields of a hash and deletes the fields; the last one takes the key along.",
  arity: -5,
  flags: ["write", "fast"],
  effects: "from-handler",
  work: readsAndChangesFields,
  keySpecs: [oneKey(1, "RW", "access", "delete")],
  arguments: [key, fieldsArgument],
  run(context, args) {
    const entry = findCollection(context, args[1] ?? "", HashValue);
    if (entry === null) return;
    const fields = readFields(args, 2, errors.fieldCountNotPositive);
    if (typeof fields === "string") return context.reply.error(fields);
    const isChanged = answerAndChange(entry?.value, fields, deleting, context.reply);
    if (entry === undefined || !isChanged) return;
    context.db.changed(entry, deleting.event);
    if (context.effects.isOn) context.effects.add(context.dbIndex, ["HDEL", entry.key, ...fields]);
  },
} as const satisfies DataCommand;

export const fieldAccessCommands: readonly Command[] = [hsetex, hgetex, hgetdel];

/** What happens to a field that is there, and what keyspace notifications call it. */
interface FieldChange {
  readonly event: string;
  /** False when nothing has changed. */
  apply(hash: HashValue, field: string): boolean;
}

const deleting: FieldChange = { event: "hdel", apply: (hash, field) => hash.delete(field) };
const persisting: FieldChange = { event: "hpersist", apply: (hash, field) => hash.clearDeadline(field) };

function expiring(deadlineMs: number, dueMs: number): FieldChange {
  if (deadlineMs <= dueMs) return deleting;
  return {
    event: "hexpire",
    apply(hash, field) {
      hash.setDeadline(field, deadlineMs);
      return true;
    },
  };
}

function setFields(context: DataContext, args: readonly string[]): void {
  const { db, reply } = context;
  const options = readAccessOptions(args, "hsetex", context.nowMs);
  if (typeof options === "string") return reply.error(options);
  const name = args[1] ?? "";
  const found = findCollection(context, name, HashValue);
  if (found === null) return;
  if (!meetsConditions(found?.value, options)) return reply.integer(0);
  const { fields: pairs, expiry } = options;
  const hash = found?.value ?? new HashValue();
  hash.expect(pairs.length / 2);
  for (let at = 0; at < pairs.length; at += 2) {
    const field = pairs[at] ?? "";
    if (!hash.set(field, pairs[at + 1] ?? "") && expiry === "none") hash.clearDeadline(field);
  }
  if (found !== undefined) db.changed(found);
  else db.set(name, hash);
  reply.integer(1);
  if (typeof expiry !== "number") return;
  // The key may hold a packed copy of a new hash.
  const entry = found ?? findCollection(context, name, HashValue);
  if (entry == null) return;
  const change = expiring(expiry, context.keyspace.dueMs);
  for (let at = 0; at < pairs.length; at += 2) change.apply(entry.value, pairs[at] ?? "");
  db.changed(entry, change.event);
}

function meetsConditions(
  hash: HashValue | undefined,
  { fields: pairs, keyCondition, fieldCondition }: AccessOptions,
): boolean {
  if (keyCondition !== "none" && (hash === undefined) !== (keyCondition === "nx")) return false;
  if (fieldCondition === "none") return true;
  const exists = (field: string): boolean => hash !== undefined && hash.positionOf(field) >= 0;
  return pairs.every((field, at) => at % 2 === 1 || exists(field) === (fieldCondition === "fxx"));
}

/** Answers the value of each field, then changes the field. Returns whether any has changed. */
function answerAndChange(
  hash: HashValue | undefined,
  fields: readonly string[],
  change: FieldChange | null,
  reply: Reply,
): boolean {
  let isChanged = false;
  reply.array(fields.length);
  for (const field of fields) {
    const position = hash?.positionOf(field) ?? -1;
    if (hash === undefined || position < 0) reply.nil();
    else {
      hash.writeValue(position, reply);
      if (change?.apply(hash, field) === true) isChanged = true;
    }
  }
  return isChanged;
}

function choiceOf(name: string, words: readonly string[]): ArgumentSpec {
  const tokens = words.map((word): ArgumentSpec => ({
    name: word,
    type: "pure-token",
    token: word.toUpperCase(),
  }));
  return { name, type: "oneof", optional: true, arguments: tokens };
}

function addSetFields(context: DataContext, args: readonly string[]): void {
  const options = readAccessOptions(args, "hsetex", context.nowMs);
  if (typeof options === "string") return;
  const fields = options.fields.filter((_, at) => at % 2 === 0);
  addFields(context, args[1]!, fields);
}
