// What a call of a command costs, in steps of the script engine (script/limits.ts). Each command that scripts can call names one `Work`;
// commands/costs has the formulas, and the record of each value type has those for whole values.
//
//   charge = the call + its arguments + `before` + its reply + `after` + how far it has walked in lists and streams
//
// A charge follows from replicated state, the arguments and the reply, never from what a node has packed, cached or loaded. It decides
// where a logged script stops, so every number in these formulas is part of feature level 9: changing one needs a new level.
//
// The numbers are fitted to CPU time by test/bench/timed/charges.test.ts. The engine counts its own share of a call itself.

import type { Arguments } from "../../base/argument-views.ts";
import type { WorkMeter } from "./meter.ts";
import { movedByte, scannedByte } from "../../base/step-costs.ts";

/** What is known of a reply that was written. */
export interface ReplySize {
  /** In bytes. */
  readonly length: number;
  /** Arrays and their elements alike. */
  readonly valueCount: number;
  /** 0 without an integer. */
  readonly lastInteger: number;
}

/** The terms of a charge, all in steps. */
export interface Work {
  readonly perCall: number;
  readonly perArgument: number;
  readonly perArgumentByte: number;
  readonly perReplyValue: number;
  readonly perReplyByte: number;
  /** For a reply that counts what the command has worked on. */
  readonly perCounted: number;
  /** The work that is known from the data before the call. A script that cannot afford it is stopped instead of making the call. Computing it takes no longer than the call. */
  readonly before: ((call: WorkMeter) => number) | null;
  /** The work that is known only from the reply or the changed data. */
  readonly after: ((call: WorkMeter, reply: ReplySize) => number) | null;
  /**
   * How many pages of a large value each argument may change, which a savepoint then copies. The pages at the ends of a list, stream or series
   * do not count. A command that changes a range calls `Database.willChange`. Part of feature level 20.
   */
  readonly copiedPages: number;
  /** For a command that adds or overwrites elements of a hash, set or sorted set: how many arguments each has. Otherwise 0. */
  readonly elementStride: number;
  /** The work is a product of sizes, so that a short request can take hours: see limit.ts. It may depend on the options. */
  readonly multiplies: boolean | ((args: readonly string[]) => boolean);
}

/** For a command whose time follows its arguments and its reply. */
export const plain: Work = {
  perCall: 40,
  perArgument: 10,
  perArgumentByte: scannedByte,
  perReplyValue: 4,
  perReplyByte: movedByte,
  perCounted: 0,
  before: null,
  after: null,
  copiedPages: 1,
  elementStride: 0,
  multiplies: false,
};

/** {@link plain} with other terms. */
export function plainWith(terms: Partial<Work>): Work {
  return { ...plain, ...terms };
}

/** The charge for the call itself and its arguments. */
export function argumentSteps(work: Work, args: Arguments): number {
  return (
    work.perCall + (args.length - 1) * work.perArgument + bytesOfArguments(args, 0) * work.perArgumentByte
  );
}

/** The charge for the reply. */
export function replySteps(work: Work, { length, valueCount, lastInteger }: ReplySize): number {
  return (
    valueCount * work.perReplyValue + length * work.perReplyByte + Math.max(0, lastInteger) * work.perCounted
  );
}

/** The length of all arguments from `args[from]` on. */
export function bytesOfArguments(args: Arguments, from: number): number {
  let bytes = 0;
  for (let at = from; at < args.length; at++) bytes += args[at]!.length;
  return bytes;
}
