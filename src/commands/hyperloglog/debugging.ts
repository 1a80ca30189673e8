// PFDEBUG and PFSELFTEST: what a HyperLogLog is made of, and whether this machine computes with it as it should.

import { isHyperLogLog, isSparse, registerCount } from "../../values/hyperloglog/layout.ts";
import { makeDense, mergeRegisters } from "../../values/hyperloglog/registers.ts";
import { testHyperLogLog } from "../../values/hyperloglog/self-test.ts";
import { describeRuns } from "../../values/hyperloglog/sparse-runs.ts";
import { editableBytes } from "../../values/string/string-bytes.ts";
import { stringOf } from "../../values/string/string-value.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { type Command, dataCommand, localCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { findString, keepBytes, type StringEntry } from "../strings/string-value.ts";
import { rewritesHyperLogLog } from "../costs/strings.ts";

const pfdebug = dataCommand({
  name: "pfdebug",
  summary: "Shows the registers, the runs or the encoding of a HyperLogLog, or makes it dense.",
  since: "2.8.9",
  internal: true,
  group: "hyperloglog",
  flags: ["write", "denyoom", "admin"],
  effects: "result",
  work: rewritesHyperLogLog,
  keys: ["RW access"],
  syntax: "subcommand key",
  run: debug,
});

const pfselftest = localCommand({
  name: "pfselftest",
  summary: "Tests that HyperLogLogs count as precisely as they should.",
  since: "2.8.9",
  internal: true,
  group: "hyperloglog",
  flags: ["admin"],
  run({ reply }) {
    const finding = testHyperLogLog();
    if (finding === null) reply.ok();
    else reply.error(errorFor.hllTestFailed(finding));
  },
});

export const hyperLogLogDebugCommands: readonly Command[] = [pfdebug, pfselftest];

function debug(context: DataContext, args: readonly string[]): void {
  const { reply } = context;
  const entry = findString(context, args[2] ?? "");
  if (entry === null) return;
  if (entry === undefined) return reply.error(errors.hllNoSuchKey);
  const { value } = entry;
  if (!isHyperLogLog(value)) return reply.error(errors.hllInvalid);
  // Redis makes it so for whatever it shows.
  entry.rawEncoded = true;
  const subcommand = args[1] ?? "";
  switch (subcommand.toLowerCase()) {
    case "getreg":
      if (!isSparse(value) || storeDense(context, entry)) answerRegisters(context, entry);
      return;
    case "decode":
      if (!isSparse(value)) return reply.error(errors.hllNotSparse);
      return reply.bulk(describeRuns(Buffer.from(stringOf(value), "latin1")));
    case "encoding":
      return reply.simple(isSparse(value) ? "sparse" : "dense");
    case "todense":
      if (!isSparse(value)) reply.integer(0);
      else if (storeDense(context, entry)) reply.integer(1);
      return;
    default:
      return reply.error(errorFor.unknownPfdebugSubcommand(subcommand));
  }
}

/** Makes a sparse HyperLogLog dense; false after it was answered that it is corrupt. */
function storeDense(context: DataContext, entry: StringEntry): boolean {
  const bytes = editableBytes(entry.value, 0);
  if (!makeDense(bytes)) {
    context.reply.error(errors.hllCorrupt);
    return false;
  }
  keepBytes(context, entry.key, entry, bytes);
  return true;
}

function answerRegisters({ reply }: DataContext, { value }: StringEntry): void {
  const registers = new Uint8Array(registerCount);
  if (isHyperLogLog(value)) mergeRegisters(registers, value);
  reply.array(registerCount);
  for (const rank of registers) reply.integer(rank);
}
