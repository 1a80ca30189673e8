// BITCOUNT and BITPOS: how many bits of a string are set, and where the first set or clear one is. Both take a range whose ends are
// included, count from the end when negative, and are bytes unless BIT says otherwise.

import { bitsOfByte, countBits, findBit } from "../../base/bits.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { byteAt, piecesOf } from "../../values/string/string-bytes.ts";
import { lengthOf, type StringValue } from "../../values/string/string-value.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { fromStart } from "../strings/ranges.ts";
import { readString } from "../strings/string-value.ts";
import { countsBits, findsBit } from "../costs/strings.ts";

const bitcount = dataCommand({
  name: "bitcount",
  summary: "Counts the bits of a string, or of a range of it, that are set.",
  since: "2.6.0",
  history: [
    ["7.0.0", "Takes `BYTE` and `BIT`."],
    ["8.0.0", "The end may be left out, as in Valkey."],
  ],
  group: "bitmap",
  complexity: "O(N) with N the bytes of the range",
  flags: ["readonly"],
  work: countsBits,
  keys: ["RO access"],
  syntax: "key range=[start:int end-unit-block=[end:int unit=[BYTE | BIT]@7.0.0]]",
  run: countInRange,
});

const bitpos = dataCommand({
  name: "bitpos",
  summary: "Returns the position of the first bit of a string, or of a range of it, that is set or clear.",
  since: "2.8.7",
  history: [["7.0.0", "Takes `BYTE` and `BIT`."]],
  group: "bitmap",
  complexity: "O(N) with N the bytes of the range",
  flags: ["readonly"],
  work: findsBit,
  keys: ["RO access"],
  syntax: "key bit:int range=[start:int end-unit-block=[end:int unit=[BYTE | BIT]@7.0.0]]",
  run: findInRange,
});

export const bitSearchCommands: readonly Command[] = [bitcount, bitpos];

function countInRange(context: DataContext, args: readonly string[]): void {
  const { reply } = context;
  const entry = readString(context, args[1] ?? "");
  if (entry === null) return;
  // Redis looks at the range only if there is a string.
  if (entry === undefined) return reply.integer(0);
  const { value } = entry;
  if (args.length === 2) return reply.integer(countBetween(value, 0, lengthOf(value) * 8));
  if (args.length > 5 || (args.length === 3 && !context.keyspace.rules.hasRedis8Commands))
    return reply.error(errors.syntax);
  const from = parseInteger(args[2] ?? "");
  const to = from === null ? null : parseInteger(args[3] ?? "-1");
  if (from === null || to === null) return reply.error(errors.notAnInteger);
  // Redis judges the order of two negative positions before it clamps them.
  if (from < 0 && to < 0 && from > to) return reply.integer(0);
  const bits = bitsOfUnit(args[4]);
  if (bits === null) return reply.error(errors.syntax);
  const count = (lengthOf(value) * 8) / bits;
  reply.integer(countBetween(value, fromStart(from, count) * bits, behind(to, count) * bits));
}

function findInRange(context: DataContext, args: readonly string[]): void {
  const { reply } = context;
  const bit = parseInteger(args[2] ?? "");
  if (bit === null) return reply.error(errors.notAnInteger);
  if (bit !== 0 && bit !== 1) return reply.error(errors.bitArgumentInvalid);
  const entry = readString(context, args[1] ?? "");
  if (entry === null) return;
  // As if it were zero bits without end, whatever the range.
  if (entry === undefined) return reply.integer(bit === 0 ? 0 : -1);
  const { value } = entry;
  if (args.length > 6) return reply.error(errors.syntax);
  const from = parseInteger(args[3] ?? "0");
  if (from === null) return reply.error(errors.notAnInteger);
  const bits = bitsOfUnit(args[5]);
  if (bits === null) return reply.error(errors.syntax);
  const to = parseInteger(args[4] ?? "-1");
  if (to === null) return reply.error(errors.notAnInteger);
  const count = (lengthOf(value) * 8) / bits;
  const fromBit = fromStart(from, count) * bits;
  const toBit = behind(to, count) * bits;
  if (fromBit >= toBit) return reply.integer(-1);
  const found = findBetween(value, bit, fromBit, toBit);
  // Behind a string whose end was not named are zero bits.
  reply.integer(found < 0 && bit === 0 && args.length < 5 ? toBit : found);
}

/** How many bits the positions of a range stand for; null if the unit is none. */
function bitsOfUnit(word: string | undefined): 1 | 8 | null {
  const name = word?.toLowerCase();
  return name === undefined || name === "byte" ? 8 : name === "bit" ? 1 : null;
}

/** The position behind the last one of a range, which is included. */
function behind(last: number | bigint, count: number): number {
  return Math.min(count, fromStart(last, count) + 1);
}

/** How many of the bits `[from, to)` are set. */
function countBetween(value: StringValue, from: number, to: number): number {
  if (from >= to) return 0;
  const firstByte = Math.floor(from / 8);
  const endByte = Math.ceil(to / 8);
  const text = typeof value === "number" ? String(value) : value;
  const before = byteAt(text, firstByte) >>> (8 - (from % 8));
  const after = to % 8 === 0 ? 0 : byteAt(text, endByte - 1) & (0xff >>> (to % 8));
  let count = -bitsOfByte(before) - bitsOfByte(after);
  for (const piece of piecesOf(text, firstByte, endByte)) count += countBits(piece);
  return count;
}

/** The first of the bits `[from, to)` that is `bit`; -1 without one. */
function findBetween(value: StringValue, bit: 0 | 1, from: number, to: number): number {
  const text = typeof value === "number" ? String(value) : value;
  const firstWhole = Math.ceil(from / 8);
  const edgeEnd = Math.min(to, firstWhole * 8);
  for (let at = from; at < edgeEnd; at++)
    if (((byteAt(text, firstWhole - 1) >>> (7 - (at % 8))) & 1) === bit) return at;
  let at = edgeEnd;
  for (const piece of piecesOf(text, firstWhole, Math.ceil(to / 8))) {
    const found = findBit(piece, bit);
    if (found >= 0) return at + found < to ? at + found : -1;
    at += piece.length * 8;
  }
  return -1;
}
