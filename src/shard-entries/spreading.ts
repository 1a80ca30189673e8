// Messages that clients of one shard have published, on their way to the subscribers of another.

import { parseSafeInteger } from "../base/numbers/parse-integer.ts";
import { guaranteesLevel } from "../base/version.ts";
import { shardErrors } from "../resp/shard-errors.ts";
import { type Command, dataCommand } from "../engine/command.ts";
import type { DataContext } from "../engine/context.ts";
import { readFacts } from "./cross-shard/parts.ts";
import { shardEntryFacts } from "./facts.ts";
import { listenersCommand } from "./subscriber-entries.ts";

/** `RAFT.SPREAD channel message …`, while some shard is below feature level 15. */
export const spreadCommand = dataCommand({
  ...shardEntryFacts,
  name: "raft.spread",
  effects: "from-handler",
  summary: "Internal: delivers messages that were published on another shard.",
  complexity: "As PUBLISH, for each message.",
  syntax: "message=<channel message>...",
  run(context, args) {
    for (let at = 1; at + 1 < args.length; at += 2) deliver(context, args[at]!, args[at + 1]!);
    context.reply.ok();
  },
});

/**
 * `RAFT.MESSAGES source index ordinal { index ordinal channel message } …`. The index of a message's entry at its source and its ordinal
 * there ascend, so a message that is sent again is delivered once. The first position is that of the newest message that the source has dropped.
 */
export const messagesCommand = dataCommand({
  ...shardEntryFacts,
  name: "raft.messages",
  since: "0.15.0",
  level: guaranteesLevel,
  effects: "from-handler",
  summary: "Internal: delivers messages that were published on another shard, each once.",
  complexity: "As PUBLISH, for each message.",
  run(context, args) {
    const { shard } = context.keyspace;
    if (shard === null) return context.reply.error(shardErrors.notOneOfSeveral);
    const source = args[1]!;
    /** Whether the position at `at` is new, which is then recorded. */
    const advance = (at: number): boolean => {
      const [index, ordinal] = [
        parseSafeInteger(args[at] ?? "") ?? 0,
        parseSafeInteger(args[at + 1] ?? "") ?? 0,
      ];
      const last = shard.lastMessages.get(source) ?? { index: 0, ordinal: 0 };
      if (index < last.index || (index === last.index && ordinal <= last.ordinal)) return false;
      shard.lastMessages.set(source, { index, ordinal });
      return true;
    };
    if (advance(2)) shard.messageGapCount++;
    for (let at = 4; at + 3 < args.length; at += 4)
      if (advance(at)) deliver(context, args[at + 2]!, args[at + 3]!);
    context.reply.ok();
  },
});

/** `RAFT.RELAYED index`. The leader holds it until the other shards have the messages and the subscriber counts up to that entry. */
export const relayedCommand = dataCommand({
  ...readFacts,
  name: "raft.relayed",
  since: "0.15.0",
  summary: "Internal: waits until the other shards have the messages that were published here.",
  complexity: "O(1)",
  syntax: "index:int",
  permitsGateway: () => true,
  run: ({ reply }) => reply.ok(),
});

function deliver(context: DataContext, channel: string, message: string): void {
  context.publish(channel, message, false, true);
  context.effects.add(context.dbIndex, ["PUBLISH", channel, message]);
}

export const spreadingCommands: readonly Command[] = [
  spreadCommand,
  messagesCommand,
  relayedCommand,
  listenersCommand,
];
