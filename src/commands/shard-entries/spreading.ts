// Messages that clients of one shard have published, on their way to the subscribers of another.

import type { Command, DataCommand } from "../command.ts";
import { shardEntryFacts } from "./facts.ts";

/** `RAFT.SPREAD channel message …` */
export const spreadCommand: DataCommand = {
  ...shardEntryFacts,
  name: "raft.spread",
  effects: "from-handler",
  summary: "Internal: delivers messages that were published on another shard.",
  complexity: "As PUBLISH, for each message.",
  arguments: [
    {
      name: "message",
      type: "block",
      multiple: true,
      arguments: [
        { name: "channel", type: "string" },
        { name: "message", type: "string" },
      ],
    },
  ],
  run(context, args) {
    for (let at = 1; at + 1 < args.length; at += 2) {
      context.publish(args[at] ?? "", args[at + 1] ?? "", false, true);
      context.effects.add(context.dbIndex, ["PUBLISH", args[at] ?? "", args[at + 1] ?? ""]);
    }
    context.reply.ok();
  },
};

export const spreadingCommands: readonly Command[] = [spreadCommand];
