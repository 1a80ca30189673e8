// How MSET and its variants are divided among shards.

import { errorFor } from "../../resp/errors.ts";
import {
  answerWith,
  type Conditional,
  ifExisting,
  runInstead,
  unconditional,
} from "../../engine/slots/conditions.ts";
import { errorReply, integerReply } from "../../engine/slots/encoded-replies.ts";
import type { FoundCall } from "../../engine/slots/named-keys.ts";
import {
  firstErrorOrFirst,
  type Layout,
  type Split,
  stepAt,
  stepsByShard,
} from "../../engine/slots/splits.ts";
import { keysOf } from "../../engine/keys-of.ts";
import { deadlineIn, parseSetOptions } from "./set-options.ts";

/** MSET, with the pairs of the call. */
export function settingPairs(call: FoundCall, layout: Layout): Split {
  const { command, args } = call;
  if (args.length % 2 === 0) return { steps: [], merge: () => errorReply(errorFor.wrongArity(command.name)) };
  const steps = stepsByShard(call, layout, (positions) => [
    "mset",
    ...positions.flatMap((at) => [args[at]!, args[at + 1]!]),
  ]);
  return {
    steps: steps.map((step) => Object.assign(step, { knownReply: "+OK\r\n" })),
    merge: firstErrorOrFirst,
  };
}

/** MSETNX. */
export function settingIfNew(call: FoundCall, layout: Layout): Conditional {
  const split = settingPairs(call, layout);
  if (split.steps.length === 0) return unconditional(split);
  const { steps } = split;
  return ifExisting(call, layout, { steps, mustExist: false, otherwise: () => answerWith(integerReply(0)) });
}

/** MSETEX. */
export function settingWithOptions(call: FoundCall, layout: Layout): Conditional {
  const { command, args } = call;
  const end = 2 + 2 * keysOf(command, args).length;
  const steps = stepsByShard(call, layout, (positions) => [
    args[0]!,
    String(positions.length),
    ...positions.flatMap((at) => args.slice(at, at + 2)),
    ...args.slice(end),
  ]);
  // The last value is missing, which its shard says.
  if (end > args.length) {
    const step = stepAt(call, layout, args.at(-1)!, [args[0]!, "2", args.at(-1)!, ""]);
    return unconditional({ steps: [step], merge: firstErrorOrFirst });
  }
  const split = { steps, merge: firstErrorOrFirst };
  const options = parseSetOptions(args, end, { get: false, comparison: false });
  const isValid = options !== null && typeof deadlineIn(options, 0, command.name) !== "string";
  if (!isValid || options.condition === "none") return unconditional(split);
  // A shard that fails the test changes nothing. It answers 0, or that the expiry time overflows at its present time.
  return ifExisting(call, layout, { steps, mustExist: options.condition === "xx", otherwise: runInstead });
}
