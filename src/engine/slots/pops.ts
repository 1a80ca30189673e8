// Commands that pop from the first of several keys that exists: their arguments, and how they are divided among shards.

import type { Arguments } from "../../base/argument-views.ts";
import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Invocation } from "../call-refusal.ts";
import type { DataCommand } from "../command.ts";
import { keysOf } from "../keys-of.ts";
import { readPopArguments } from "../pop-arguments.ts";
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

/** The metadata that the pops from several keys have in common. */
export function popFacts(
  type: PopForm["type"],
  countAt: number,
): Pick<DataCommand, "conditional" | "findsNothing" | "pop" | "replayOn"> {
  const findsNothing = (keyspace: Keyspace, dbIndex: number, args: Arguments): boolean => {
    const count = countAt === 0 ? args.length - 2 : (parseSafeInteger(args[countAt]!) ?? 0);
    if (count < 1 || countAt + count >= args.length) return false;
    for (let at = countAt + 1; at <= countAt + count; at++)
      if (keyspace.db(dbIndex).isStored(args[at]!)) return false;
    return true;
  };
  return { pop: { type, countAt }, conditional: popping, findsNothing, replayOn: popOfKey };
}

/** `DataCommand.findsNothing` for a command that takes from its first key alone. */
export function lacksFirstKey(keyspace: Keyspace, dbIndex: number, args: Arguments): boolean {
  return !keyspace.db(dbIndex).isStored(args[1]!);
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
