// Commands that split by key: each shard runs its own share, and the replies are merged. No values travel.

import { errorFor } from "../../resp/errors.ts";
import type { Pins } from "../../shard-state/pins.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import type { Invocation } from "../call-refusal.ts";
import { keysOf } from "../keys-of.ts";
import type { InnerCall } from "../transactions/execute.ts";
import {
  arrayReply,
  bodyOf,
  elementsIn,
  errorReply,
  integerIn,
  integerReply,
  isErrorReply,
  isNilReply,
} from "./encoded-replies.ts";
import type { FoundCall } from "./footprint.ts";
import { mergeScans, scanArgs } from "./scan.ts";
import type { NamedKey } from "./text-lists.ts";

/** Where the keys are, as far as the coordinator knows. */
export interface Layout {
  /** "" for a slot without an owner. */
  shardOf(key: NamedKey): ShardId;
  readonly pins: Pins;
  /** All shards that own slots. */
  readonly owners: readonly ShardId[];
  /** The coordinator's own. */
  readonly own: ShardId;
}

/** A command for one shard. */
export interface Step extends InnerCall {
  readonly shardId: ShardId;
  /** Its encoded reply, if that is the same whatever the shard holds. */
  readonly knownReply?: string;
}

export interface Split {
  readonly steps: readonly Step[];
  /** The command's reply from those of the steps. */
  merge(replies: readonly string[]): string;
}

type Splitter = (call: FoundCall, layout: Layout) => Split;

/** The step that runs `args` where `key` is. */
export function stepAt({ dbIndex }: InnerCall, layout: Layout, key: string, args: readonly string[]): Step {
  return { shardId: layout.shardOf({ dbIndex, key }), dbIndex, args };
}

/** For each shard, the positions of its keys among the arguments. */
export function keysByShard({ command, args, dbIndex }: FoundCall, layout: Layout): Map<ShardId, number[]> {
  return Map.groupBy(keysOf(command, args), (at) => layout.shardOf({ dbIndex, key: args[at]! }));
}

/** One step for each shard, with the arguments that `argsOf` makes from the positions of its keys. */
export function stepsByShard(
  call: FoundCall,
  layout: Layout,
  argsOf: (positions: readonly number[]) => readonly string[],
): Step[] {
  const { dbIndex } = call;
  return Array.from(keysByShard(call, layout), ([shardId, at]) => ({ shardId, dbIndex, args: argsOf(at) }));
}

/** Merges replies that are all the same unless one is an error. */
export function firstErrorOrFirst(replies: readonly string[]): string {
  return replies.find(isErrorReply) ?? replies[0]!;
}

function sum(replies: readonly string[]): string {
  const total = replies.reduce((count, reply) => count + integerIn(reply), 0);
  return replies.find(isErrorReply) ?? integerReply(total);
}

function keySteps(call: FoundCall, layout: Layout): Step[] {
  const { args } = call;
  return stepsByShard(call, layout, (positions) => [args[0]!, ...positions.map((at) => args[at]!)]);
}

const counting: Splitter = (call, layout) => ({ steps: keySteps(call, layout), merge: sum });

/** For a command that answers with one element for each key; `trailing` arguments follow the keys. */
function listing(call: FoundCall, layout: Layout, trailing: readonly string[] = []): Split {
  const { args } = call;
  return {
    steps: stepsByShard(call, layout, (positions) => [
      args[0]!,
      ...positions.map((at) => args[at]!),
      ...trailing,
    ]),
    merge(replies) {
      const elements: string[] = [];
      for (const [step, positions] of [...keysByShard(call, layout).values()].entries()) {
        const found = elementsIn(replies[step]!);
        for (const [at, position] of positions.entries()) elements[position - 1] = found[at] ?? "";
      }
      return replies.find(isErrorReply) ?? arrayReply(elements);
    },
  };
}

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

/** XREAD and XREADGROUP, one stream at a time. */
export function readingStreams(call: FoundCall, layout: Layout): Split {
  const { command, args } = call;
  const positions = keysOf(command, args);
  const options = args.slice(0, positions[0]);
  // An ID is missing, which the first stream's shard says.
  const isUnbalanced = (args.length - options.length) % 2 !== 0;
  return {
    steps: (isUnbalanced ? positions.slice(0, 1) : positions).map((at) => {
      // Three words are an odd number too, and satisfy the arity.
      const ids = isUnbalanced ? [args[at]!, args[at]!] : [args[at + positions.length]!];
      return stepAt(call, layout, args[at]!, [...options, args[at]!, ...ids]);
    }),
    merge(replies) {
      const found = replies.filter((reply) => !isNilReply(reply));
      if (found.length === 0 || found.some(isErrorReply)) return firstErrorOrFirst(replies);
      return `${found[0]![0]}${found.length}\r\n${found.map(bodyOf).join("")}`;
    },
  };
}

function onEveryShard(merge: Split["merge"]): Splitter {
  return ({ args, dbIndex }, { owners }) => ({
    steps: owners.map((shardId) => ({ shardId, dbIndex, args })),
    merge,
  });
}

/** By the command's name. */
export const splitters: ReadonlyMap<string, Splitter> = new Map([
  ["del", counting],
  ["exists", counting],
  ["touch", counting],
  ["unlink", counting],
  ["mget", listing],
  ["json.mget", (call, layout) => listing(call, layout, call.args.slice(-1))],
  ["raft.tokens", listing],
  ["raft.versions", listing],
  ["mset", settingPairs],
  ["xread", readingStreams],
]);

/** A script exists if any shard has it. */
export function mergeScriptExists(replies: readonly string[]): string {
  const lists = replies.map(elementsIn);
  const merged = lists[0]!.map((_, at) =>
    integerReply(lists.some((list) => list[at] === integerReply(1)) ? 1 : 0),
  );
  return replies.find(isErrorReply) ?? arrayReply(merged);
}

/** The coordinator's own shard takes part even without slots. The reply is that of the home, which has the lowest id and runs first. */
const changingDefinitions: Splitter = ({ args, dbIndex }, { own, owners }) => ({
  steps: [...new Set([own, ...owners])].sort().map((shardId) => ({ shardId, dbIndex, args })),
  merge: ([reply]) => reply!,
});

/** For a command without keys that covers all shards; undefined for others. */
export function clusterWideSplitterOf({ command, args }: Invocation): Splitter | undefined {
  if (command.changesDefinitions === true) return changingDefinitions;
  const isOfScript = command.group === "scripting" && args[0]!.toLowerCase() === "script";
  return clusterWideSplitters.get(isOfScript ? `script|${command.name}` : command.name);
}

/** By the command's full name. */
const clusterWideSplitters: ReadonlyMap<string, Splitter> = new Map([
  ["script|exists", onEveryShard(mergeScriptExists)],
  ["script|flush", onEveryShard(firstErrorOrFirst)],
  ["scan", (call, layout) => onEveryShard(mergeScans)({ ...call, args: scanArgs(call) }, layout)],
  ["flushall", onEveryShard(firstErrorOrFirst)],
  ["flushdb", onEveryShard(firstErrorOrFirst)],
  ["dbsize", onEveryShard(sum)],
  ["keys", onEveryShard((replies) => replies.find(isErrorReply) ?? arrayReply(replies.flatMap(elementsIn)))],
  ["randomkey", onEveryShard((replies) => replies.find((reply) => !isNilReply(reply)) ?? replies[0]!)],
]);
