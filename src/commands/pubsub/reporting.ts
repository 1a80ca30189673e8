// RAFT.SUBSCRIBERS: a node puts the counts of its subscribers into the replicated state, or the leader clears those of a node that is gone.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { redis8Level } from "../../base/version.ts";
import { subscriptionKinds } from "../../keyspace/subscriber-counts.ts";
import { errors } from "../../resp/errors.ts";
import type { Command, DataCommand } from "../../engine/command.ts";

/** `RAFT.SUBSCRIBERS node-id { kind name count } …` sets these counts of the node; without any, it clears all. */
export const subscribersCommand: DataCommand = {
  name: "raft.subscribers",
  scope: "data",
  summary: "Sets how many clients of one node subscribe to channels.",
  since: "0.1.0",
  group: "raft",
  complexity: "O(N) with N channels",
  arity: -2,
  flags: ["write", "noscript", "no_multi", "skip_slowlog"],
  effects: "none",
  internal: true,
  level: redis8Level,
  isForAnyNode: true,
  isAwaitedHere: true,
  keySpecs: [],
  arguments: [
    { name: "node-id", type: "integer" },
    {
      name: "subscription",
      type: "block",
      optional: true,
      multiple: true,
      arguments: [
        { name: "kind", type: "string" },
        { name: "name", type: "string" },
        { name: "count", type: "integer" },
      ],
    },
  ],
  run({ keyspace: { subscribers }, reply }, args) {
    const nodeId = parseSafeInteger(args[1] ?? "") ?? -1;
    if (nodeId < 0) return reply.error(errors.syntax);
    subscribers.recordReport(nodeId);
    if (args.length === 2) subscribers.clear(nodeId);
    for (let at = 2; at < args.length; at += 3) {
      const kind = subscriptionKinds.find((each) => each === args[at]);
      const count = parseSafeInteger(args[at + 2] ?? "") ?? -1;
      if (kind === undefined || count < 0) return reply.error(errors.syntax);
      subscribers.set(nodeId, kind, args[at + 1]!, count);
    }
    reply.ok();
  },
};

export const subscriberReportCommands: readonly Command[] = [subscribersCommand];
