// PFADD, PFCOUNT and PFMERGE: how many different elements there were, without keeping them.

import { estimateCardinality } from "../../values/hyperloglog/cardinality.ts";
import {
  cachedCardinality,
  emptyHyperLogLog,
  invalidateCache,
  isHyperLogLog,
  isSparse,
  registerCount,
} from "../../values/hyperloglog/layout.ts";
import {
  addElement,
  makeDense,
  mergeRegisters,
  raiseRegisters,
  type RegisterChange,
} from "../../values/hyperloglog/registers.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { editableBytes } from "../../values/string/string-bytes.ts";
import type { StringBuffer } from "../../values/string/string-buffer.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { findString, keepBytes, readString, type StringEntry } from "../strings/string-value.ts";
import { addsToHyperLogLog, estimatesHyperLogLogs, rewritesHyperLogLog } from "../costs/strings.ts";

const pfadd = dataCommand({
  name: "pfadd",
  summary:
    "Counts elements in a HyperLogLog and returns whether that has changed it; creates the key if need be.",
  since: "2.8.9",
  group: "hyperloglog",
  complexity: "O(1) for each element",
  flags: ["write", "denyoom", "fast"],
  effects: "from-handler",
  work: addsToHyperLogLog,
  keys: ["RW insert"],
  syntax: "key [element...]",
  run: addElements,
});

const pfcount = dataCommand({
  name: "pfcount",
  summary: "Estimates how many different elements one HyperLogLog, or several together, have counted.",
  since: "2.8.9",
  group: "hyperloglog",
  complexity: "O(N) with N keys",
  flags: ["readonly"],
  work: estimatesHyperLogLogs,
  keys: [
    {
      flags: "RW access",
      notes: "Redis writes the estimate into the string; vlot only reads.",
    },
  ],
  syntax: "key...",
  mayReplicate: true,
  run: countElements,
});

const pfmerge = dataCommand({
  name: "pfmerge",
  event: "pfadd",
  summary: "Makes a HyperLogLog count all elements that others have counted; creates the key if need be.",
  since: "2.8.9",
  group: "hyperloglog",
  complexity: "O(N) with N keys",
  flags: ["write", "denyoom"],
  effects: "result",
  work: rewritesHyperLogLog,
  keys: ["RW access insert", "RO access"],
  syntax: "destkey:key [sourcekey:key...]",
  // Without a source the key specifications find no key, so the command would run on any shard.
  beforeLogging: (args) => (args.length === 2 ? [...args, args[1]!] : args),
  run: mergeAll,
});

export const hyperLogLogCommands: readonly Command[] = [pfadd, pfcount, pfmerge];

function addElements(context: DataContext, args: readonly string[]): void {
  const { reply } = context;
  const keyName = args[1] ?? "";
  const entry = findString(context, keyName);
  if (entry === null) return;
  const value = entry?.value ?? emptyHyperLogLog();
  if (!isHyperLogLog(value)) return reply.error(errors.hllInvalid);
  const wasSparse = isSparse(value);
  const bytes = editableBytes(value, 0);
  let isChanged = entry === undefined;
  let change: RegisterChange = "unchanged";
  for (let at = 2; at < args.length && change !== "corrupt"; at++) {
    change = addElement(bytes, args[at] ?? "");
    if (change === "raised") isChanged = true;
  }
  if (isChanged) {
    invalidateCache(bytes);
    keepBytes(context, keyName, entry, bytes);
    // The sparse encoding, and when it becomes dense, depend on the server. Only a sparse one can turn out to be corrupt.
    if (wasSparse) context.effects.addResults();
    else context.effects.addAsCalled(context, args);
  }
  // Nothing changes but what OBJECT ENCODING tells.
  else if (entry !== undefined) entry.rawEncoded = true;
  if (change === "corrupt") reply.error(errors.hllCorrupt);
  else reply.integer(isChanged ? 1 : 0);
}

/**
 * What this node has estimated, by the version of the key, which no other has: Redis keeps it in the string, which a read must not
 * change here. Estimating takes 25 us.
 */
const estimates = new WeakMap<Keyspace, Map<number, number | bigint>>();
/** With so many they are forgotten. */
const estimatesMax = 1000;

function countElements(context: DataContext, args: readonly string[]): void {
  if (args.length > 2) return countTogether(context, args);
  const { reply } = context;
  const entry = readHyperLogLog(context, args[1] ?? "");
  if (entry === null) return;
  if (entry === undefined) return reply.integer(0);
  const known = estimatesFor(context.keyspace);
  const estimate = known.get(entry.version);
  if (estimate !== undefined) return reply.integer(estimate);
  let cardinality: number | bigint | null = cachedCardinality(entry.value);
  if (cardinality === null) {
    const registers = new Uint8Array(registerCount);
    if (!mergeRegisters(registers, entry.value)) return reply.error(errors.hllCorrupt);
    cardinality = estimateCardinality(registers);
  }
  known.set(entry.version, cardinality);
  reply.integer(cardinality);
}

function estimatesFor(keyspace: Keyspace): Map<number, number | bigint> {
  const known = estimates.get(keyspace);
  if (known !== undefined && known.size < estimatesMax) return known;
  const none = new Map<number, number | bigint>();
  estimates.set(keyspace, none);
  return none;
}

function countTogether(context: DataContext, args: readonly string[]): void {
  const { reply } = context;
  const registers = new Uint8Array(registerCount);
  for (let at = 1; at < args.length; at++) {
    const entry = readHyperLogLog(context, args[at] ?? "");
    if (entry === null) return;
    if (entry !== undefined && !mergeRegisters(registers, entry.value)) return reply.error(errors.hllCorrupt);
  }
  reply.integer(estimateCardinality(registers));
}

function mergeAll(context: DataContext, args: readonly string[]): void {
  const { reply } = context;
  const registers = new Uint8Array(registerCount);
  let hasDense = false;
  for (let at = 1; at < args.length; at++) {
    const source = readHyperLogLog(context, args[at] ?? "");
    if (source === null) return;
    if (source === undefined) continue;
    if (!mergeRegisters(registers, source.value)) return reply.error(errors.hllCorrupt);
    if (!isSparse(source.value)) hasDense = true;
  }
  const keyName = args[1] ?? "";
  const entry = findString(context, keyName);
  if (entry === null) return;
  const bytes = editableBytes(entry?.value ?? emptyHyperLogLog(), 0);
  if (hasDense && isSparse(bytes)) makeDense(bytes);
  raiseRegisters(bytes, registers);
  invalidateCache(bytes);
  keepBytes(context, keyName, entry, bytes);
  reply.ok();
}

/** The key's entry; undefined without it; null after an error was answered, when the command must stop. */
function readHyperLogLog(context: DataContext, keyName: string): HyperLogLogEntry | undefined | null {
  const entry = readString(context, keyName);
  if (entry === undefined || entry === null || holdsHyperLogLog(entry)) return entry;
  context.reply.error(errors.hllInvalid);
  return null;
}

type HyperLogLogEntry = KeyEntry & { readonly value: string | StringBuffer };

function holdsHyperLogLog(entry: StringEntry): entry is StringEntry & HyperLogLogEntry {
  return isHyperLogLog(entry.value);
}
