// BITOP: a string made of others, bit by bit. Shorter strings count as if zero bytes followed.

import { type BitOperation, combineBits, invertBits, tallyBits } from "../../base/bits.ts";
import { piecesOf } from "../../values/string/string-bytes.ts";
import { StringBuffer } from "../../values/string/string-buffer.ts";
import { lengthOf, type StringValue } from "../../values/string/string-value.ts";
import { errors } from "../../resp/errors.ts";
import { valueErrors } from "../../resp/value-errors.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { keepBytes, readString } from "../strings/string-value.ts";
import { combinesBits } from "../costs/strings.ts";

const bitop = dataCommand({
  name: "bitop",
  event: "set",
  summary: "Combines strings bit by bit, stores the result and returns its length in bytes.",
  since: "2.6.0",
  group: "bitmap",
  complexity: "O(N) with N the bytes of all strings",
  flags: ["write", "denyoom"],
  effects: addCombination,
  work: combinesBits,
  keys: ["OW update", "RO access"],
  syntax: `operation=<AND | OR | XOR | NOT | DIFF@8.2.0 | DIFF1@8.2.0 | ANDOR@8.2.0 | ONE@8.2.0>
    destkey:key key...`,
  stores: "copy",
  run: combine,
});

export const bitCombinationCommands: readonly Command[] = [bitop];

const firstOperations: readonly string[] = ["and", "or", "xor", "not"];
const laterOperations: readonly string[] = ["diff", "diff1", "andor", "one"];

function combine(context: DataContext, args: readonly string[]): void {
  const { db, reply } = context;
  const operation = args[1]?.toLowerCase() ?? "";
  const isLater = context.keyspace.rules.hasRedis8Commands && laterOperations.includes(operation);
  if (!isLater && !firstOperations.includes(operation)) return reply.error(errors.syntax);
  if (isLater && operation !== "one" && args.length < 5)
    return reply.error(valueErrors.bitopTooFewSources(operation.toUpperCase()));
  if (operation === "not" && args.length !== 4) return reply.error(errors.bitopNotSources);
  const sources: StringValue[] = [];
  let length = 0;
  for (let at = 3; at < args.length; at++) {
    const entry = readString(context, args[at] ?? "");
    if (entry === null) return;
    const value = entry?.value ?? "";
    sources.push(value);
    length = Math.max(length, lengthOf(value));
  }
  const target = args[2] ?? "";
  reply.integer(length);
  if (length === 0) {
    db.remove(target);
    return;
  }
  const result = Buffer.alloc(length);
  if (operation === "one") keepSingleBits(result, sources);
  else combineInto(result, sources, operation);
  keepBytes(context, target, undefined, StringBuffer.of(result));
}

/** `bytes` are all zero before. DIFF, DIFF1 and ANDOR combine the first source with the union of the others. */
function combineInto(
  bytes: Buffer,
  [first = "", ...others]: readonly StringValue[],
  operation: string,
): void {
  if (operation === "and" || operation === "or" || operation === "xor") {
    merge(bytes, first, "or");
    for (const other of others) merge(bytes, other, operation);
    return;
  }
  for (const other of others) merge(bytes, other, "or");
  if (operation === "not" || operation === "diff1") merge(bytes, first, "or");
  if (operation === "not" || operation === "diff") invertBits(bytes);
  if (operation !== "not") merge(bytes, first, operation === "diff1" ? "xor" : "and");
}

/** Sets the bits that exactly one source has. */
function keepSingleBits(bytes: Buffer, sources: readonly StringValue[]): void {
  const repeated = new Uint8Array(bytes.length);
  for (const source of sources) {
    let at = 0;
    for (const piece of piecesOf(source, 0, lengthOf(source))) {
      const end = at + piece.length;
      tallyBits(bytes.subarray(at, end), repeated.subarray(at, end), piece);
      at = end;
    }
  }
  combineBits(bytes, repeated, "xor");
}

function merge(bytes: Buffer, source: StringValue, operation: BitOperation): void {
  const length = lengthOf(source);
  let at = 0;
  for (const piece of piecesOf(source, 0, length)) {
    combineBits(bytes.subarray(at, at + piece.length), piece, operation);
    at += piece.length;
  }
  if (operation === "and") bytes.fill(0, length);
}

function addCombination(context: DataContext, args: readonly string[]): void {
  if (firstOperations.includes(args[1]!.toLowerCase())) context.effects.addAsCalled(context, args);
  else context.effects.addResults();
}
