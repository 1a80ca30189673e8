// RAFT.SUBSCRIBERS: a node puts the counts of its subscribers into the replicated state, or the leader clears those of a node that is gone.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { redis8Level } from "../../base/version.ts";
import { subscriptionKinds } from "../../keyspace/subscriber-counts.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, dataCommand } from "../../engine/command.ts";

/** `RAFT.SUBSCRIBERS node-id { kind name count } …` sets these counts of the node; without any, it clears all. */
export const subscribersCommand = dataCommand({
  name: "raft.subscribers",
  summary: "Sets how many clients of one node subscribe to channels.",
  since: "0.1.0",
  group: "raft",
  complexity: "O(N) with N channels",
  flags: ["write", "noscript", "no_multi", "skip_slowlog"],
  effects: "none",
  internal: true,
  level: redis8Level,
  isForAnyNode: true,
  isAwaitedHere: true,
  syntax: "node-id:int subscription=[kind name count:int]...",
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
});

export const subscriberReportCommands: readonly Command[] = [subscribersCommand];
