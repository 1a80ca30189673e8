// The metadata shared by the sharding entries: internal commands that only nodes send, and that all nodes of a shard apply.

import { shardsLevel } from "../base/version.ts";

export const shardEntryFacts = {
  since: "0.1.0",
  group: "raft",
  flags: ["write", "noscript", "no_multi"],
  effects: "none",
  internal: true,
  isForAnyNode: true,
  level: shardsLevel,
  syntax: "word argument...",
} as const;
