// Commands that split by key: each shard runs its own share, and the replies are merged. No values travel.

import type { Pins } from "../../shard-state/pins.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import type { Invocation } from "../call-refusal.ts";
import { keysOf } from "../keys-of.ts";
import type { InnerCall } from "../transactions/codec.ts";
import { arrayReply, elementsIn, integerIn, integerReply, isErrorReply } from "./encoded-replies.ts";
import type { FoundCall } from "./footprint.ts";
import type { NamedKey } from "./text-lists.ts";

/** Where the keys are, as far as the coordinator knows. */
export interface Layout {
  /** "" for a slot without an owner. */
  shardOf(key: NamedKey): ShardId;
  readonly pins: Pins;
  /** All shards that own slots. */
  readonly owners: readonly ShardId[];
  /** The coordinator's shard. */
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
  /** Makes the command's reply from the replies of the steps. */
  merge(replies: readonly string[]): string;
}

/** Null if this call has to run as a whole on one shard. */
export type Splitter = (call: FoundCall, layout: Layout) => Split | null;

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

/** Merges integers. */
export function sumOfReplies(replies: readonly string[]): string {
  const total = replies.reduce((count, reply) => count + integerIn(reply), 0);
  return replies.find(isErrorReply) ?? integerReply(total);
}

function keySteps(call: FoundCall, layout: Layout): Step[] {
  const { args } = call;
  return stepsByShard(call, layout, (positions) => [args[0]!, ...positions.map((at) => args[at]!)]);
}

/** For a command that counts its keys. */
export const countingKeys: Splitter = (call, layout) => ({
  steps: keySteps(call, layout),
  merge: sumOfReplies,
});

/** For a command that answers with one element for each key; `trailing` arguments follow the keys. */
export function listingKeys(call: FoundCall, layout: Layout, trailing: readonly string[] = []): Split {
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

/** The coordinator's own shard takes part even without slots. The reply is that of the home, which has the lowest id and runs first. */
const changingDefinitions: Splitter = ({ args, dbIndex }, { own, owners }) => ({
  steps: [...new Set([own, ...owners])].sort().map((shardId) => ({ shardId, dbIndex, args })),
  merge: ([reply]) => reply!,
});

/** For a command without keys that each shard runs as it is. */
export function onEveryShard(merge: Split["merge"]): Splitter {
  return ({ args, dbIndex }, { owners }) => ({
    steps: owners.map((shardId) => ({ shardId, dbIndex, args })),
    merge,
  });
}

/** For a command without keys that covers all shards; undefined for others. */
export function clusterWideSplitterOf({ command }: Invocation): Splitter | undefined {
  if (command.changesDefinitions === true) return changingDefinitions;
  return command.keySpecs.length === 0 ? command.split : undefined;
}
