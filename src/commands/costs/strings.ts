// The work of commands on strings, bitmaps and HyperLogLogs.
//
// A long string is a text or a buffer, which differs between replicas, and the first change of a text copies it. That copy is charged to
// whatever made the text: SET, COPY, RESTORE.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { HashValue } from "../../values/hash/hash-value.ts";
import { denseLength } from "../../values/hyperloglog/layout.ts";
import { bufferLengthMin } from "../../values/string/string-bytes.ts";
import { stringOf } from "../../values/string/string-value.ts";
import { isString, stringBytesMax } from "../../values/value.ts";
import { tableBytes } from "../strings/longest-common-subsequence.ts";
import type { WorkMeter } from "../../engine/limits/meter.ts";
import { plainWith, type ReplySize } from "../../engine/limits/work.ts";
import { copiedByte, movedByte, scannedByte } from "../../base/step-costs.ts";
import { packedSearchSteps } from "../../values/collections/costs.ts";

/** A byte that is counted, searched or combined as part of a word. */
const wordByte = 1 / 16;
/** A byte of a long string that is allocated in one piece. */
const allocatedByte = 1 / 20;
const stepsPerTableCell = 1;
const stepsPerDigest = 120;
const stepsPerFloatDigit = 3;
/** No longer text is read as a float, and no larger exponent computed with. */
const floatDigitsMax = 5120;
/** For merging the registers of a HyperLogLog, for estimating from them, and for writing them. */
const stepsPerMerge = 2500;
const stepsPerEstimate = 5000;
const stepsPerRegisterWrite = 50_000;
/** A HyperLogLog that PFADD makes is sparse up to this length. */
const sparseLengthMax = 3000;

/** The arguments after the key are only copied. */
export const storesValue = plainWith({
  perArgumentByte: copiedByte,
  before: ({ views }) => views[1]!.length * scannedByte,
});

/** SET, which may compare the old value's digest. A comparison of values is charged with the argument. */
export const storesValueIf = plainWith({
  ...storesValue,
  before: (call) => call.views[1]!.length * scannedByte + comparedDigestSteps(call, 3),
});

/** DELEX and DELIFEQ. */
export const deletesIfEqual = plainWith({ perCall: 60, before: (call) => comparedDigestSteps(call, 2) });

/** DIGEST. */
export const digestsString = plainWith({ before: digestSteps });

/** MSETEX: a count, then keys and values in turn. */
export const storesCountedPairs = plainWith({
  perArgument: 30,
  perArgumentByte: copiedByte,
  before: ({ args }) =>
    args.reduce((bytes, arg, at) => bytes + (1 - (at % 2)) * arg.length, 0) * 2 * scannedByte,
});

/** MSET: keys and values in turn. */
export const storesPairs = plainWith({
  perArgumentByte: copiedByte,
  before: ({ args }) => args.reduce((bytes, arg, at) => bytes + (at % 2) * arg.length, 0) * scannedByte,
});

/** MGET, which may name one long string thousands of times. */
export const readsStrings = plainWith({
  before: (call) => lengthsFrom(call, 1) * movedByte,
  multiplies: true,
});

/** The string is changed in place, and may grow up to an offset. */
export const editsString = plainWith({
  perCall: 60,
  perArgumentByte: copiedByte,
  perReplyValue: 20,
  before(call) {
    call.saved = call.lengthAt(1);
    return call.args[1]!.length * scannedByte + 3 * shortCopySteps(call.saved);
  },
  after: (call) => Math.max(0, call.lengthAt(1) - call.saved) * allocatedByte,
});

/** A part of the string is read. */
export const readsPart = plainWith({ before: (call) => shortCopySteps(call.lengthAt(1)) });

/** BITCOUNT. */
export const countsBits = plainWith({
  perCall: 60,
  before(call) {
    const { from, to } = byteRange(call, 2);
    return (to - from) * wordByte;
  },
});

/** BITPOS, which ends at the bit that it finds. */
export const findsBit = plainWith({ perCall: 150, after: searchedBitSteps });

/** BITOP. */
export const combinesBits = plainWith({
  perCall: 200,
  perArgument: 60,
  before(call) {
    let longest = 0;
    for (let at = 3; at < call.args.length; at++) longest = Math.max(longest, call.lengthAt(at));
    // AND clears the result behind the end of each source.
    const isAnd = call.args[1]!.toLowerCase() === "and";
    const cleared = isAnd ? longest * (call.args.length - 3) * movedByte : 0;
    // The later operations go over the result more often, and ONE writes two results.
    const isLater =
      call.context.keyspace.rules.hasRedis8Commands && /^(diff1?|andor|one)$/i.test(call.args[1]!);
    return (lengthsFrom(call, 3) + longest) * wordByte * (isLater ? 2 : 1) + cleared;
  },
  multiplies: true,
});

/** LCS. */
export const fillsTable = plainWith({
  perCall: 100,
  before(call) {
    const a = call.lengthAt(1);
    const b = call.lengthAt(2);
    const cells = tableBytes(a, b) > stringBytesMax ? 0 : (a + 1) * (b + 1);
    return (a + b) * allocatedByte + cells * stepsPerTableCell;
  },
  multiplies: true,
});

/** INCRBYFLOAT, which computes with as many digits as its numbers have when written out. */
export const addsFloat = plainWith({
  perCall: 800,
  before(call) {
    const length = call.lengthAt(1);
    const value = length > 0 && length < floatDigitsMax ? call.db.peek(call.args[1]!)!.value : "";
    return (
      length * allocatedByte + floatSteps(isString(value) ? stringOf(value) : "") + floatSteps(call.args[2]!)
    );
  },
});

/** INCREX, which reads up to four numbers and writes three. */
export const addsWithinBounds = plainWith({
  perCall: 300,
  before(call) {
    const { args } = call;
    const length = call.lengthAt(1);
    if (!args.some((arg) => arg.toLowerCase() === "byfloat"))
      return Math.min(length, floatDigitsMax) * copiedByte;
    const value = length > 0 && length < floatDigitsMax ? call.db.peek(args[1]!)!.value : "";
    const texts = [isString(value) ? stringOf(value) : "", ...args.slice(2)];
    return 3 * texts.reduce((steps, text) => steps + floatSteps(text), 1000);
  },
});

/** HINCRBYFLOAT. */
export const addsFloatToField = plainWith({
  elementStride: 2,
  perCall: 800,
  before(call) {
    const hash = call.collectionAt(1);
    const amountSteps = floatSteps(call.args[3]!);
    if (!(hash instanceof HashValue)) return amountSteps;
    const field = call.args[2]!;
    return amountSteps + floatSteps(hash.get(field) ?? "") + 2 * packedSearchSteps(hash, field.length);
  },
});

/** PFADD, which searches a sparse HyperLogLog for each element. */
export const addsToHyperLogLog = plainWith({
  perCall: 100,
  before(call) {
    const length = call.lengthAt(1);
    const count = call.args.length - 2;
    const copySteps = length * movedByte;
    if (length === denseLength) return copySteps;
    const searched = Math.min(length, denseLength) + Math.min(count, sparseLengthMax) / 2;
    return copySteps + Math.min(count, 4 * sparseLengthMax) * (40 + searched * 0.4);
  },
});

/** PFCOUNT. A node remembers its last estimates, which the charge must not depend on. */
export const estimatesHyperLogLogs = plainWith({ perCall: stepsPerEstimate, perArgument: stepsPerMerge });

/** PFMERGE and PFDEBUG, which write all registers. */
export const rewritesHyperLogLog = plainWith({
  perCall: stepsPerRegisterWrite,
  perArgument: stepsPerMerge,
  before: (call) => Math.max(call.lengthAt(1), call.lengthAt(2)) * scannedByte,
});

function digestSteps(call: WorkMeter): number {
  return stepsPerDigest + call.lengthAt(1) * copiedByte;
}

/** For IFDEQ or IFDNE among the options from `args[from]` on. */
function comparedDigestSteps(call: WorkMeter, from: number): number {
  if (call.views.length < from + 2 || !call.context.keyspace.rules.hasRedis8Commands) return 0;
  return call.args.some((arg, at) => at >= from && /^ifd(eq|ne)$/i.test(arg)) ? digestSteps(call) : 0;
}

/** A short string is stored in its key's record, and is copied from there for each use. */
function shortCopySteps(length: number): number {
  return length < bufferLengthMin ? length * copiedByte : 0;
}

function lengthsFrom(call: WorkMeter, from: number): number {
  let bytes = 0;
  for (let at = from; at < call.args.length; at++) bytes += call.lengthAt(at);
  return bytes;
}

function searchedBitSteps(call: WorkMeter, { lastInteger }: ReplySize): number {
  const { from, to } = byteRange(call, 3);
  const end = lastInteger < 0 ? to : Math.min(to, lastInteger / 8);
  return Math.max(0, end - from) * wordByte;
}

/** The bytes `[from, to)` of the string in `args[1]` that start, end and unit from `args[at]` on stand for. */
function byteRange(call: WorkMeter, at: number): { readonly from: number; readonly to: number } {
  const { args } = call;
  const length = call.lengthAt(1);
  const bytesPerUnit = args[at + 2]?.toLowerCase() === "bit" ? 1 / 8 : 1;
  const offsetOf = (text: string): number => {
    const offset = Number(parseInteger(text) ?? 0) * bytesPerUnit;
    return Math.min(length, Math.max(0, offset < 0 ? length + offset : offset));
  };
  const from = offsetOf(args[at] ?? "0");
  return { from, to: Math.max(from, offsetOf(args[at + 1] ?? "-1")) };
}

function floatSteps(text: string): number {
  if (text.length >= floatDigitsMax) return 0;
  const exponent = Number(/[ep][+-]?([0-9]+)$/i.exec(text)?.[1] ?? 0);
  return (text.length + Math.min(exponent, floatDigitsMax)) * stepsPerFloatDigit;
}
