// Setting or reading fields and changing their expiry in one command: HSETEX, HGETEX, and HGETDEL, which deletes them.

import { chargeElements } from "../../engine/limits/reply-charge.ts";
import { redis8Level } from "../../base/version.ts";
import { fieldExpiriesBytes, fieldExpiryBytes } from "../../values/collections/data-size.ts";
import { HashValue } from "../../values/hash/hash-value.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { readsAndChangesFields, setsExpiringFields } from "../costs/elements.ts";
import { findCollection } from "../typed-entry.ts";
import { type AccessOptions, readAccessOptions, readFields } from "./field-arguments.ts";
import { addFieldExpiry, addFields } from "../../engine/effects/rewrites.ts";

const facts = {
  since: "8.0.0",
  group: "hash",
  complexity: "O(N log M) with N fields named and M fields with an expiry",
  level: redis8Level,
} as const;

const hsetex = dataCommand({
  ...facts,
  name: "hsetex",
  event: "hset",
  summary: "Sets fields of a hash and their expiry, optionally only if all of them exist or none does.",
  flags: ["write", "denyoom", "fast"],
  effects: addSetFields,
  work: setsExpiringFields,
  keys: ["RW update"],
  syntax: `key key-condition=[NX | XX]@9.1.0 condition=[FNX | FXX]
    expiration=[EX seconds:int | PX milliseconds:int | EXAT unix-time-seconds:unix-time |
    PXAT unix-time-milliseconds:unix-time | KEEPTTL] FIELDS <numfields:int data=<field value>...>`,
  run: setFields,
});

const hgetex = dataCommand({
  ...facts,
  name: "hgetex",
  summary: "Returns the values of fields of a hash, and sets or removes their expiry.",
  flags: ["write", "fast"],
  effects: "from-handler",
  work: readsAndChangesFields,
  keys: ["RW access update"],
  syntax: `key expiration=[EX seconds:int | PX milliseconds:int | EXAT unix-time-seconds:unix-time |
    PXAT unix-time-milliseconds:unix-time | PERSIST] FIELDS <numfields:int field...>`,
  run(context, args) {
    const { db, reply, keyspace } = context;
    const entry = findCollection(context, args[1] ?? "", HashValue);
    if (entry === null) return;
    const options = readAccessOptions(args, "hgetex", context.nowMs);
    if (typeof options === "string") return reply.error(options);
    const { fields, expiry } = options;
    const change =
      expiry === "none" ? null : expiry === "other" ? persisting : expiring(expiry, keyspace.dueMs);
    if (entry !== undefined && change?.event === "hexpire") announceFieldTtls(context, entry.value, fields);
    const isChanged = answerAndChange(entry?.value, fields, change, context);
    if (entry === undefined || !isChanged) return;
    db.changed(entry, change?.event);
    if (!context.effects.isOn) return;
    if (typeof expiry === "number") addFieldExpiry(context, entry.key, expiry, fields);
    else context.effects.add(db.index, ["HPERSIST", entry.key, "FIELDS", String(fields.length), ...fields]);
  },
});

const hgetdel = dataCommand({
  ...facts,
  name: "hgetdel",
  summary: "Returns the values of fields of a hash and deletes the fields; the last one takes the key along.",
  flags: ["write", "fast"],
  effects: "from-handler",
  work: readsAndChangesFields,
  keys: ["RW access delete"],
  syntax: "key FIELDS <numfields:int field...>",
  run(context, args) {
    const entry = findCollection(context, args[1] ?? "", HashValue);
    if (entry === null) return;
    const fields = readFields(args, 2, errors.fieldCountNotPositive);
    if (typeof fields === "string") return context.reply.error(fields);
    const isChanged = answerAndChange(entry?.value, fields, deleting, context);
    if (entry === undefined || !isChanged) return;
    context.db.changed(entry, deleting.event);
    if (context.effects.isOn) context.effects.add(context.dbIndex, ["HDEL", entry.key, ...fields]);
  },
});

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

/** Throws BudgetError unless those of `fields` that have no TTL may get one. */
function announceFieldTtls({ budget }: DataContext, hash: HashValue, fields: readonly string[]): void {
  const { deadlines } = hash;
  let bytes = 0;
  for (const field of fields)
    if ((deadlines?.of(field) ?? 0) === 0 && hash.positionOf(field) >= 0) bytes += fieldExpiryBytes;
  if (bytes > 0) budget.grow(bytes + (deadlines === null ? fieldExpiriesBytes : 0));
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
    db.details.fieldChanged(field);
  }
  if (found !== undefined) db.changed(found);
  else db.set(name, hash);
  reply.integer(1);
  if (typeof expiry !== "number") return;
  // The key may hold a packed copy of a new hash.
  const entry = found ?? findCollection(context, name, HashValue);
  if (entry == null) return;
  const change = expiring(expiry, context.keyspace.dueMs);
  for (let at = 0; at < pairs.length; at += 2) {
    change.apply(entry.value, pairs[at] ?? "");
    db.details.fieldChanged(pairs[at] ?? "");
  }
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
  context: DataContext,
): boolean {
  const { db, reply } = context;
  if (hash !== undefined && context.attempts.needsLimits)
    chargeElements(context, (output) => {
      for (const field of change === deleting ? new Set(fields) : fields) {
        const position = hash.positionOf(field);
        if (position >= 0) hash.writeValue(position, output);
      }
    });
  let isChanged = false;
  reply.array(fields.length);
  for (const field of fields) {
    const position = hash?.positionOf(field) ?? -1;
    if (hash === undefined || position < 0) reply.nil();
    else {
      hash.writeValue(position, reply);
      if (change?.apply(hash, field) !== true) continue;
      isChanged = true;
      db.details.fieldChanged(field);
    }
  }
  return isChanged;
}

function addSetFields(context: DataContext, args: readonly string[]): void {
  const options = readAccessOptions(args, "hsetex", context.nowMs);
  if (typeof options === "string") return;
  const fields = options.fields.filter((_, at) => at % 2 === 0);
  addFields(context, args[1]!, fields);
}
