// What all RAFT.* commands have in common.

/** Spread into each: administration, possible in every state of the node. */
export const raftFacts = {
  since: "0.1.0",
  group: "raft",
  flags: ["admin", "noscript", "loading", "stale"],
} as const;
