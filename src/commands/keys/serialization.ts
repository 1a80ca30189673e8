// DUMP and RESTORE: the value of a key as bytes that vlot and Redis restore. The format is in rdb/dump.ts.

import { BudgetError } from "../../base/budget.ts";
import { bytesOf } from "../../base/byte-strings.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { HashValue } from "../../values/hash/hash-value.ts";
import { moduleNameInPayload } from "../../values/rdb/module.ts";
import { collectionTypes, typeRecords } from "../../values/table.ts";
import type { TypeRecord } from "../../values/value-type.ts";
import { checkMemoryFor } from "../../engine/limits/memory-guard.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import { isIntact, restoredValue } from "../../rdb/dump.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, dataCommand, type DataCommand, type Declaration } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { requireUnlessSmall, WorkingMemory } from "../../values/working-memory.ts";
import { deadlineOf } from "../deadline.ts";
import { dumpsValue, restoresValue } from "../costs/values.ts";
import { withSeenTimes } from "../streams/seen-times.ts";
import { answerPayload, payloadOf } from "./payload.ts";

const frequencyMax = 255;

const dump = dataCommand({
  name: "dump",
  summary: "Returns the value of a key as bytes for RESTORE.",
  since: "2.6.0",
  group: "generic",
  complexity: "O(N) with N bytes of the value",
  flags: ["readonly"],
  work: dumpsValue,
  keys: ["RO access"],
  syntax: "key",
  tips: ["nondeterministic_output"],
  showsSeenTimes: true,
  run(context, args) {
    const { budget, db, isForScript, keyspace, reply } = context;
    const entry = db.read(args[1] ?? "");
    if (entry === undefined) return reply.nil();
    const payload = withSeenTimes(context, args[1]!, entry.value, (value) =>
      payloadOf(value, keyspace.level, false, new WorkingMemory(budget)),
    );
    if (payload === null) return context.attempts.refuseCall(errors.stringTooLong);
    // A script's reply has no guard, and the payload is copied twice on its way there.
    if (isForScript) requireUnlessSmall(budget, 2 * payload.length);
    answerPayload(reply, payload, true);
  },
});

const restoreFacts: Declaration<DataCommand> = {
  name: "restore",
  summary: "Creates a key from what DUMP has returned.",
  since: "2.6.0",
  history: [
    ["3.0.0", "Takes `REPLACE`."],
    ["5.0.0", "Takes `ABSTTL`."],
    ["5.0.0", "Takes `IDLETIME` and `FREQ`."],
  ],
  group: "generic",
  complexity: "O(N) with N bytes of the value, O(N*log(N)) for a sorted set of N members",
  flags: ["write", "denyoom"],
  effects: "result",
  work: restoresValue,
  categories: ["dangerous"],
  keys: ["OW update"],
  syntax: `key ttl:int serialized-value [REPLACE]@3.0.0 [ABSTTL]@5.0.0 [IDLETIME seconds:int]@5.0.0
    [FREQ frequency:int]@5.0.0`,
  storedType: moduleTypeIn,
  run(context, args) {
    const { db, reply, nowMs } = context;
    const options = readOptions(args);
    if (typeof options === "string") return reply.error(options);
    const name = args[1] ?? "";
    if (!options.replace && db.find(name) !== undefined) return reply.error(errors.busyKey);
    const ttl = parseInteger(args[2] ?? "");
    if (ttl === null) return reply.error(errors.notAnInteger);
    if (ttl < 0) return reply.error(errors.restoreTtlInvalid);
    const deadlineMs = ttl === 0 ? 0 : deadlineOf(ttl, options.isAbsolute ? "pxat" : "px", nowMs, "restore");
    if (typeof deadlineMs === "string") return reply.error(deadlineMs);
    // The payload as bytes, and a value of that size. `RdbInput.follow` charges what the value takes beyond that.
    requireUnlessSmall(context.budget, 2 * (args[3] ?? "").length);
    const payload = bytesOf(args[3] ?? "");
    if (!isIntact(payload, context.keyspace.level)) return reply.error(errors.payloadNotIntact);
    const value = restoredValue(payload, context.keyspace.level, {
      budget: context.budget,
      checkMemory: (bytes) => checkMemoryFor(context, bytes),
      refuseAtLimit: refusePayload,
    });
    if (value === null) return reply.error(errors.badDataFormat);
    if (value instanceof HashValue) value.expireFields(context.keyspace.dueMs);
    if (value instanceof HashValue && value.isSpent) {
      db.remove(name);
      return reply.ok();
    }
    const oldType = db.details.oldTypeOf(db, name);
    const entry = db.setAnew(name, value);
    const isKept = deadlineMs === 0 || deadlineMs > context.keyspace.dueMs;
    if (isKept) db.details.overwritten(db, name, oldType, entry.type);
    noteUse(entry, options, context);
    // With its deadline the key may be gone again.
    if (deadlineMs !== 0) db.setExpiry(entry, deadlineMs, "");
    reply.ok();
  },
};

const restore = dataCommand({ ...restoreFacts, stores: "copy" });

// A cross-shard transaction measures the result of RESTORE-ASKING by its arguments. Changing that needs a feature level.
/** For MIGRATE between nodes of Redis Cluster, which may ask a node that does not own the slot yet; here every node does. */
const restoreAsking = dataCommand({
  ...restoreFacts,
  name: "restore-asking",
  summary: "Creates a key from what DUMP has returned, for a node that moves slots.",
  since: "3.0.0",
  internal: true,
  group: "server",
  flags: ["write", "denyoom", "asking"],
  effects: "result",
  categories: ["keyspace", "dangerous"],
});

/** For a value that Redis would take, but that is beyond a limit of its type. */
function refusePayload(): never {
  throw new BudgetError(errors.badDataFormat);
}

/** The value of any module counts as a JSON document unless it is known to be of another type, as it did at feature level 14. */
function moduleTypeIn(args: readonly string[], level: number): TypeRecord | undefined {
  const name = moduleNameInPayload(args[3] ?? "");
  if (name === null) return undefined;
  const known = typeRecords.find((record) => record.module?.name === name && record.level <= level);
  return known ?? collectionTypes["rejson-rl"];
}

export const serializationCommands: readonly Command[] = [dump, restore, restoreAsking];

interface RestoreOptions {
  replace: boolean;
  /** The time to live is a Unix time. */
  isAbsolute: boolean;
  idleSeconds: number | null;
  frequency: number | null;
}

/** Of idle time and frequency counts what the policy goes by. */
function noteUse(entry: KeyEntry, { idleSeconds, frequency }: RestoreOptions, context: DataContext): void {
  const { nowMs, keyspace } = context;
  if (keyspace.frequency !== null) {
    if (frequency !== null) entry.accessedMs = keyspace.frequency.with(nowMs, frequency);
  } else if (idleSeconds !== null) entry.accessedMs = Math.max(0, nowMs - idleSeconds * 1000);
}

/** The options after the payload; or the text of the error to answer. */
function readOptions(args: readonly string[]): RestoreOptions | string {
  const options: RestoreOptions = { replace: false, isAbsolute: false, idleSeconds: null, frequency: null };
  for (let at = 4; at < args.length; at++) {
    const word = args[at]?.toLowerCase();
    const isLast = at + 1 === args.length;
    if (word === "replace") options.replace = true;
    else if (word === "absttl") options.isAbsolute = true;
    else if (word === "idletime" && !isLast && options.frequency === null) {
      const seconds = parseInteger(args[++at] ?? "");
      if (seconds === null) return errors.notAnInteger;
      if (seconds < 0) return errors.restoreIdleTimeInvalid;
      options.idleSeconds = Number(seconds);
    } else if (word === "freq" && !isLast && options.idleSeconds === null) {
      const frequency = parseInteger(args[++at] ?? "");
      if (frequency === null) return errors.notAnInteger;
      if (frequency < 0 || frequency > frequencyMax) return errors.restoreFrequencyInvalid;
      options.frequency = Number(frequency);
    } else return errors.syntax;
  }
  return options;
}
