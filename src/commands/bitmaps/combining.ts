// BITOP: a string made of others, bit by bit. Shorter strings count as if zero bytes followed.

import { type BitOperation, combineBits, invertBits } from "../../base/bits.ts";
import { collectionsLevel } from "../../base/version.ts";
import { piecesOf } from "../../keyspace/string-bytes.ts";
import { lengthOf, StringBuffer, type StringValue } from "../../keyspace/string-value.ts";
import { errors } from "../../resp/errors.ts";
import type { Command, DataCommand } from "../command.ts";
import type { DataContext } from "../context.ts";
import { keyRange, oneKey } from "../key-specs.ts";
import { keepBytes, readString } from "../strings/string-value.ts";
import { combinesBits } from "../costs/strings.ts";

const bitop = {
  name: "bitop",
  scope: "data",
  event: "set",
  summary: "Combines strings bit by bit, stores the result and returns its length in bytes.",
  since: "2.6.0",
  group: "bitmap",
  complexity: "O(N) with N the bytes of all strings",
  arity: -4,
  flags: ["write", "denyoom"],
  work: combinesBits,
  level: collectionsLevel,
  keySpecs: [oneKey(2, "OW", "update"), keyRange(3, -1, "RO", "access")],
  arguments: [
    {
      name: "operation",
      type: "oneof",
      arguments: [
        { name: "and", type: "pure-token", token: "AND" },
        { name: "or", type: "pure-token", token: "OR" },
        { name: "xor", type: "pure-token", token: "XOR" },
        { name: "not", type: "pure-token", token: "NOT" },
      ],
    },
    { name: "destkey", type: "key", keySpecIndex: 0 },
    { name: "key", type: "key", multiple: true, keySpecIndex: 1 },
  ],
  run: combine,
} as const satisfies DataCommand;

export const bitCombinationCommands: readonly Command[] = [bitop];

function combine(context: DataContext, args: readonly string[]): void {
  const { db, reply } = context;
  const operation = args[1]?.toLowerCase();
  if (operation !== "and" && operation !== "or" && operation !== "xor" && operation !== "not")
    return reply.error(errors.syntax);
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
  const result = new StringBuffer("", length);
  const { bytes } = result;
  for (const [index, source] of sources.entries())
    merge(bytes, source, index === 0 || operation === "not" ? "or" : operation);
  if (operation === "not") invertBits(bytes);
  keepBytes(context, target, undefined, result);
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
