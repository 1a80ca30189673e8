// Commands that pop from the first of several keys that exists: their arguments, and how they are divided among shards.

import type { Invocation } from "../call-refusal.ts";
import { keysOf } from "../keys-of.ts";
import { readPopArguments } from "../pop-arguments.ts";
import type { ShardFacts } from "../shard-facts.ts";
import { type Conditional, runInstead, unconditional } from "./conditions.ts";
import { integerReply } from "./encoded-replies.ts";
import type { FoundCall } from "./named-keys.ts";
import { firstErrorOrFirst, type Layout, stepAt } from "./splits.ts";

export interface PopForm {
  readonly type: "list" | "zset";
  /** The position of `numkeys`; 0 where there is none. */
  readonly countAt: number;
}

/** The arguments of a pop with its keys replaced by `keys`. The arguments of other commands are unchanged. */
export function popArgsWith({ command, args }: Invocation, keys: readonly string[]): readonly string[] {
  const form = command.pop;
  const positions = keysOf(command, args);
  if (form === undefined || positions.length === 0) return args;
  const changed = [...args.slice(0, positions[0]), ...keys, ...args.slice(positions.at(-1)! + 1)];
  if (form.countAt > 0) changed[form.countAt] = String(keys.length);
  return changed;
}

/** Whether the arguments of a pop are valid, apart from its timeout. */
export function isWellFormedPop({ type, countAt }: PopForm, args: readonly string[]): boolean {
  const ends = type === "list" ? /^(left|right)$/i : /^(min|max)$/i;
  return (
    countAt === 0 || typeof readPopArguments(args, countAt, (word) => ends.test(word) || null) !== "string"
  );
}

/** The sharding metadata of a pop command. */
export function popFacts(
  type: PopForm["type"],
  countAt: number,
): Pick<ShardFacts, "conditional" | "pop" | "replayOn"> {
  return { pop: { type, countAt }, conditional: popping, replayOn: popOfKey };
}

function popping(call: FoundCall, layout: Layout): Conditional {
  const keys = keysOf(call.command, call.args).map((at) => call.args[at]!);
  // With as many arguments as before, the first key's shard gives the right error.
  if (!isWellFormedPop(call.command.pop!, call.args)) {
    const step = stepAt(call, layout, keys[0]!, popArgsWith(call, keys.fill(keys[0]!)));
    return unconditional({ steps: [step], merge: firstErrorOrFirst });
  }
  return {
    probes: keys.map((key) => stepAt(call, layout, key, ["exists", key])),
    steps: [],
    decide(probes) {
      const key = keys[Math.max(0, probes.indexOf(integerReply(1)))]!;
      return runInstead(stepAt(call, layout, key, popArgsWith(call, [key])));
    },
  };
}

function popOfKey({ command, args }: Invocation, key: string): readonly string[] {
  if (command.pop!.countAt === 0) return [command.name, key, "0"];
  const rest = args.slice((keysOf(command, args).at(-1) ?? 0) + 1);
  return [command.name.replace(/^b/, ""), "1", key, ...rest];
}
