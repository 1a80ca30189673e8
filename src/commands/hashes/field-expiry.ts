// Deadlines of single fields, as Redis has them since 7.4: HEXPIRE and its kin, HTTL and its kin, HPERSIST. A field whose
// deadline comes is deleted on every node at the same place of the log, like a key; the last one takes the key along.

import { HashValue } from "../../values/hash/hash-value.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, type DataCommand, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { type DeadlineUnit, originMsOf, unitMsOf } from "../deadline.ts";
import { findCollection, readCollection } from "../typed-entry.ts";
import { wideInteger } from "../wide-integer.ts";
import { changesElements, findsElements } from "../costs/elements.ts";
import {
  fieldsArgument,
  readExpiryOptions,
  readFieldDeadline,
  readFields,
  readOrderedExpiryOptions,
} from "./field-arguments.ts";
import { addFieldExpiry } from "../../engine/effects/rewrites.ts";

/** What is answered for a field. */
const noField = -2;
const noDeadline = -1;
const isSet = 1;
const isDeleted = 2;

export const fieldExpiryCommands: readonly Command[] = [
  setter("hexpire", "ex", "a number of seconds from now", "seconds:int"),
  setter("hpexpire", "px", "a number of milliseconds from now", "milliseconds:int"),
  setter("hexpireat", "exat", "at a Unix time in seconds", "unix-time-seconds:unix-time"),
  setter("hpexpireat", "pxat", "at a Unix time in milliseconds", "unix-time-milliseconds:unix-time"),
  getter("httl", "ex", "seconds that fields have left"),
  getter("hpttl", "px", "milliseconds that fields have left"),
  getter("hexpiretime", "exat", "expiry times of fields in Unix seconds"),
  getter("hpexpiretime", "pxat", "expiry times of fields in Unix milliseconds"),
  dataCommand({
    name: "hpersist",
    summary: "Removes the expiry times of fields of a hash.",
    since: "7.4.0",
    group: "hash",
    complexity: "O(N log M) with N fields named and M fields with deadlines",
    flags: ["write", "fast"],
    effects: "as-called",
    work: changesElements,
    keys: ["RW update"],
    syntax: `key ${fieldsArgument}`,
    run: persistFields,
  }),
];

function setter(name: string, unit: DeadlineUnit, when: string, amount: string): DataCommand {
  return dataCommand({
    name,
    summary: `Lets fields of a hash expire ${when}.`,
    since: "7.4.0",
    group: "hash",
    complexity: "O(N log M) with N fields named and M fields with deadlines",
    flags: ["write", "denyoom", "fast"],
    effects: "from-handler",
    work: changesElements,
    keys: ["RW update"],
    syntax: `key ${amount} condition=[NX | XX | GT | LT] ${fieldsArgument}`,
    run(context, args) {
      expireFields(context, args, unit, name);
    },
  });
}

function getter(name: string, unit: DeadlineUnit, what: string): DataCommand {
  return dataCommand({
    name,
    summary: `Returns the ${what}, -1 for one without a TTL, -2 for one that is not there.`,
    since: "7.4.0",
    group: "hash",
    complexity: "O(N) with N fields named",
    flags: ["readonly", "fast"],
    work: findsElements,
    keys: ["RO access"],
    syntax: `key ${fieldsArgument}`,
    ...(unit === "ex" || unit === "px" ? { tips: ["nondeterministic_output"] } : {}),
    run(context, args) {
      const entry = readCollection(context, args[1] ?? "", HashValue);
      if (entry === null) return;
      const names = readFields(args, 2, errors.fieldCountNotPositive);
      if (typeof names === "string") return context.reply.error(names);
      context.reply.array(names.length);
      for (const field of names) {
        const deadlineMs = entry === undefined ? noField : deadlineOfField(entry.value, field);
        const leftMs = Math.max(0, deadlineMs - originMsOf(unit, context.nowMs));
        const amount = unitMsOf(unit) === 1 ? leftMs : Math.floor((leftMs + 999) / 1000);
        context.reply.integer(deadlineMs < 0 ? deadlineMs : wideInteger(amount));
      }
    },
  });
}

function expireFields(context: DataContext, args: readonly string[], unit: DeadlineUnit, name: string): void {
  const { db, reply } = context;
  const entry = findCollection(context, args[1] ?? "", HashValue);
  if (entry === null) return;
  const deadlineMs = readFieldDeadline(args[2] ?? "", unit, context.nowMs, name);
  if (typeof deadlineMs === "string") return reply.error(deadlineMs);
  const options = context.keyspace.rules.hasRedis8Commands
    ? readExpiryOptions(args)
    : readOrderedExpiryOptions(args);
  if (typeof options === "string") return reply.error(options);
  const { condition: word, fields: names } = options;
  reply.array(names.length);
  if (entry === undefined) {
    for (const _ of names) reply.integer(noField);
    return;
  }
  const hasCome = deadlineMs <= context.keyspace.dueMs;
  const changed: string[] = [];
  for (const field of names) {
    const old = deadlineOfField(entry.value, field);
    if (old === noField || (word !== null && !permits(word, old, deadlineMs))) {
      reply.integer(old === noField ? noField : 0);
      continue;
    }
    changed.push(field);
    db.details.fieldChanged(field);
    if (hasCome) entry.value.delete(field);
    else entry.value.setDeadline(field, deadlineMs);
    reply.integer(hasCome ? isDeleted : isSet);
  }
  if (changed.length === 0) return;
  db.changed(entry, hasCome ? "hdel" : "hexpire");
  if (context.effects.isOn) addFieldExpiry(context, entry.key, deadlineMs, changed);
}

function persistFields(context: DataContext, args: readonly string[]): void {
  const entry = findCollection(context, args[1] ?? "", HashValue);
  if (entry === null) return;
  const names = readFields(args, 2, errors.fieldCountNotPositive);
  if (typeof names === "string") return context.reply.error(names);
  let isChanged = false;
  context.reply.array(names.length);
  for (const field of names) {
    const old = entry === undefined ? noField : deadlineOfField(entry.value, field);
    if (old > 0 && entry?.value.clearDeadline(field) === true) {
      isChanged = true;
      context.db.details.fieldChanged(field);
    }
    context.reply.integer(old > 0 ? isSet : old);
  }
  if (entry !== undefined && isChanged) context.db.changed(entry);
}

/** Milliseconds since 1970, or one of the negative answers. */
function deadlineOfField(hash: HashValue, field: string): number {
  if (hash.positionOf(field) < 0) return noField;
  return hash.deadlines?.of(field) || noDeadline;
}

/** Whether the condition lets a field with the deadline `old` (-1 = none, which is later than all others) have another. */
function permits(condition: string, old: number, deadlineMs: number): boolean {
  if (condition === "nx") return old === noDeadline;
  if (condition === "xx") return old !== noDeadline;
  if (condition === "gt") return old !== noDeadline && deadlineMs > old;
  return old === noDeadline || deadlineMs < old;
}
