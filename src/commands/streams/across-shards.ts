// How XREAD and XREADGROUP are divided among shards, and into reads of one stream each.

import type { Invocation } from "../../engine/call-refusal.ts";
import { type Conditional, runInstead } from "../../engine/slots/conditions.ts";
import { bodyOf, isErrorReply, isNilReply } from "../../engine/slots/encoded-replies.ts";
import type { FoundCall } from "../../engine/slots/named-keys.ts";
import { firstErrorOrFirst, type Layout, type Split, stepAt } from "../../engine/slots/splits.ts";
import { keysOf } from "../../engine/keys-of.ts";
import { parseId } from "./ids.ts";
import { groupNameOf, withoutClaim } from "./read-arguments.ts";

/** XREAD and XREADGROUP, one stream at a time. */
export function readingStreams(call: FoundCall, layout: Layout): Split {
  const { command, args } = call;
  const positions = keysOf(command, args);
  const options = args.slice(0, positions[0]);
  // An ID is missing, which the first stream's shard says.
  const isUnbalanced = (args.length - options.length) % 2 !== 0;
  // CLAIM no longer counts from the first stream on whose history is read.
  const historyAt = positions.find((at) => args[at + positions.length] !== ">") ?? Infinity;
  const laterOptions = command.flags.includes("write") ? withoutClaim(options) : options;
  // An XREADGROUP without GROUP names its stream several times, so that it gets the error about its options and not about its arity.
  const copyCount = Math.max(1, Math.ceil((-command.arity - options.length) / 2));
  return {
    steps: (isUnbalanced ? positions.slice(0, 1) : positions).map((at) => {
      const key = args[at]!;
      const keys = Array<string>(copyCount).fill(key);
      // One more word makes an odd number too.
      const ids = isUnbalanced ? [key, ...keys] : keys.map(() => args[at + positions.length]!);
      return stepAt(call, layout, key, [...(at > historyAt ? laterOptions : options), ...keys, ...ids]);
    }),
    merge(replies) {
      const found = replies.filter((reply) => !isNilReply(reply));
      if (found.length === 0 || found.some(isErrorReply)) return firstErrorOrFirst(replies);
      return `${found[0]![0]}${found.length}\r\n${found.map(bodyOf).join("")}`;
    },
  };
}

/** XREADGROUP delivers nothing if one of its streams has an error: then it runs on that stream alone. */
export function readingAsConsumer(call: FoundCall, layout: Layout): Conditional {
  const { args } = call;
  const { steps, merge } = readingStreams(call, layout);
  const group = groupNameOf(args) ?? "";
  const keys = keysOf(call.command, args).map((at) => args[at]!);
  return {
    probes: steps.map((step, at) => ({ ...step, args: ["xpending", keys[at]!, group, "-", "+", "0"] })),
    steps,
    decide(probes) {
      const faulty = steps.find(({ args: own }, at) => {
        const id = own.at(-1)!;
        return isErrorReply(probes[at]!) || (id !== ">" && parseId(id) === null);
      });
      return faulty === undefined ? { runsSteps: true, late: [], merge } : runInstead(faulty);
    },
  };
}

/** For `DataCommand.replayOn` of XREADGROUP. */
export function readOfOneStream({ command, args }: Invocation, key: string): string[] | null {
  const places = keysOf(command, args);
  const options = args.slice(0, places[0]);
  const idOf = (at: number): string => args[at + places.length] ?? "";
  // What CLAIM does to a stream depends on the IDs that are given for the streams before it.
  if (options.some((word) => word.toLowerCase() === "claim") && places.some((at) => idOf(at) !== ">"))
    return null;
  const own = places.filter((at) => args[at] === key);
  return [...options, ...own.map(() => key), ...own.map(idOf)];
}
