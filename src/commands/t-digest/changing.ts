// TDIGEST.CREATE, TDIGEST.ADD, TDIGEST.RESET and TDIGEST.MERGE: creating a digest and changing its observations.

import { BudgetError } from "../../base/budget.ts";
import { parseDouble } from "../../base/numbers/parse-double.ts";
import { type DataCommand, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { checkMemoryFor } from "../../engine/limits/memory-guard.ts";
import { errorFor } from "../../resp/errors.ts";
import { compressionMax, Header } from "../../values/t-digest/header.ts";
import { dataBytesFor, TDigest } from "../../values/t-digest/t-digest.ts";
import { existing, integerOf, positionOfKeyword, rewritesSketch } from "../sketches/definition.ts";
import { findCollection } from "../typed-entry.ts";
import { existingDigest, tDigestCommand, tDigestErrors } from "./definition.ts";

const flags = ["write", "denyoom"] as const;
const defaultCompression = 100;
const firstSource = 3;

/** The options of TDIGEST.MERGE. */
interface MergeOptions {
  readonly compression: number | null;
  /** The destination's own observations are left out. */
  readonly overrides: boolean;
}

const create = tDigestCommand({
  name: "tdigest.create",
  summary: "Creates an empty t-digest.",
  flags,
  categories: ["fast"],
  syntax: "key [COMPRESSION compression:int]",
  addedBytes: (args) => bytesAddedWith(readCreation(args)),
  run(context, args) {
    const { db, reply } = context;
    if (args.length !== 2 && args.length !== 4) return reply.error(errorFor.wrongArity("tdigest.create"));
    const entry = findCollection(context, args[1]!, TDigest);
    if (entry === null) return;
    if (entry !== undefined) return reply.error(tDigestErrors.exists);
    const compression = readCreation(args);
    if (typeof compression === "string") return reply.error(compression);
    checkSize(context, compression, 0);
    db.set(args[1]!, new TDigest(new Header(compression)));
    reply.ok();
  },
});

const add = tDigestCommand({
  name: "tdigest.add",
  work: rewritesSketch,
  summary: "Records observations in a t-digest.",
  complexity: "O(log(C)) per value on average, with a compression of C",
  flags,
  syntax: "key value:double...",
  ...onBytes((context, args) => {
    const { budget, db, reply } = context;
    const entry = existing(reply, findCollection(context, args[1]!, TDigest), tDigestErrors.notFound);
    if (entry === null) return;
    const values: number[] = [];
    for (let at = 2; at < args.length; at++) {
      const value = parseDouble(args[at]!);
      if (value === null) return reply.error(tDigestErrors.malformed("val parameter"));
      if (!Number.isFinite(value)) return reply.error(tDigestErrors.infiniteValue);
      values.push(value);
    }
    entry.value.addAll(values, budget);
    db.changed(entry);
    reply.ok();
  }),
});

const reset = tDigestCommand({
  name: "tdigest.reset",
  summary: "Removes all observations from a t-digest.",
  flags,
  categories: ["fast"],
  keys: ["RW delete"],
  syntax: "key",
  run(context, args) {
    const { db, reply } = context;
    const entry = existing(reply, findCollection(context, args[1]!, TDigest), tDigestErrors.notFound);
    if (entry === null) return;
    entry.value.reset();
    db.changed(entry);
    reply.ok();
  },
});

const merge = tDigestCommand({
  name: "tdigest.merge",
  work: rewritesSketch,
  summary: "Adds the observations of t-digests to another, or replaces its own; creates the key if need be.",
  complexity: "O(N*log(N)) with N nodes in all digests",
  flags,
  effects: "result",
  stores: "copy",
  keys: ["RW access update", "RO access"],
  syntax: "destination:key numkeys:int source:key... [COMPRESSION compression:int] [OVERRIDE]",
  run(context, args) {
    const { budget, db, reply } = context;
    // Before any key is read: without a valid count the call names no keys, so neither permissions nor slots have been checked.
    const count = readPositive(args[2]!, "numkeys");
    if (typeof count === "string") return reply.error(count);
    if (firstSource + count > args.length) return reply.error(errorFor.wrongArity("tdigest.merge"));
    const entry = findCollection(context, args[1]!, TDigest);
    if (entry === null) return;
    const options = readMergeOptions(args.slice(firstSource + count));
    if (typeof options === "string") return reply.error(options);
    const kept = options.overrides ? undefined : entry?.value;
    const sources = kept === undefined ? [] : [kept];
    for (const key of args.slice(firstSource, firstSource + count)) {
      const source = existingDigest(context, key);
      if (source === undefined) return;
      sources.push(source);
    }
    const compression =
      options.compression ??
      kept?.header.compression ??
      sources.reduce((highest, { header }) => Math.max(highest, header.compression), 0);
    checkSize(context, compression, entry?.value.dataBytes ?? 0);
    db.set(args[1]!, TDigest.merged(compression, sources, budget));
    reply.ok();
  },
});

export const tDigestChangingCommands: readonly DataCommand[] = [create, add, reset, merge];

/** The compression of TDIGEST.CREATE, or the error reply. */
function readCreation(args: readonly string[]): number | string {
  if (args.length < 4) return defaultCompression;
  if (positionOfKeyword(args, "compression", 2) < 0) return tDigestErrors.keyword;
  return readPositive(args[3]!, "compression parameter");
}

/** Or the error reply. As in RedisBloom, unknown words are ignored if there is a known one. */
function readMergeOptions(words: readonly string[]): MergeOptions | string {
  const overrides = positionOfKeyword(words, "override") >= 0;
  const at = positionOfKeyword(words, "compression");
  if (at < 0)
    return words.length > 0 && !overrides ? tDigestErrors.keyword : { compression: null, overrides };
  if (at === words.length - 1) return errorFor.wrongArity("tdigest.merge");
  const compression = readPositive(words[at + 1]!, "compression parameter");
  return typeof compression === "string" ? compression : { compression, overrides };
}

/** Or the error reply, which calls the argument `name`. */
function readPositive(text: string, name: string): number | string {
  const number = integerOf(text);
  if (Number.isNaN(number)) return tDigestErrors.malformed(name);
  return number > 0 ? number : tDigestErrors.notPositive(name);
}

function bytesAddedWith(compression: number | string): number {
  return typeof compression === "string" || compression > compressionMax
    ? 0
    : dataBytesFor(new Header(compression));
}

/** Throws BudgetError unless a digest with this compression may take the place of `replacedBytes`. */
function checkSize(context: DataContext, compression: number, replacedBytes: number): void {
  if (compression > compressionMax) throw new BudgetError(tDigestErrors.tooLarge);
  const dataBytes = dataBytesFor(new Header(compression));
  if (dataBytes > replacedBytes) checkMemoryFor(context, dataBytes - replacedBytes, dataBytes);
}
