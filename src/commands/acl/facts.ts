// What the subcommands of ACL have in common.

/** Spread into each. */
export const aclFacts = {
  group: "server",
  flags: ["noscript", "loading", "stale"],
} as const;

/** Spread into those that show or change what users may do. */
export const aclAdminFacts = {
  ...aclFacts,
  flags: ["admin", "noscript", "loading", "stale"],
} as const;
