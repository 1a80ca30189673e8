// The error replies of commands that pin prefixes.

import { quoted } from "../base/quoting.ts";

export const pinErrors = {
  badPrefix: (bytesMax: number): string =>
    `ERR a pinned prefix must have 1 to ${bytesMax} bytes, and must not begin with '{'`,
  tooMany: (countMax: number): string => `ERR at most ${countMax} prefixes can be pinned`,
  overlaps: (other: string): string =>
    `ERR the prefix overlaps the pinned prefix ${quoted(other)}: one must not begin with the other`,
  feedInPrefix: (feed: string, prefix: string): string =>
    `ERR the streams of the change feed ${quoted(feed)} cannot have the pinned prefix ${quoted(prefix)}: give the feed another name`,
  shardTooOld:
    "ERR a shard is not known to have feature level 15, which pinned prefixes need: upgrade all shards",
  /** It would work with `slots` on the shard `target`; null if a few slots are not enough. */
  tooLarge: (megabytes: number, slots: readonly number[] | null, target: string): string =>
    `ERR more than ${megabytes} MB of keys with that prefix would have to move between shards: ${
      slots === null
        ? "first remove all shards but one with vlot shard remove, and add them again afterwards"
        : `first send CLUSTER MIGRATION IMPORT <slot> <slot> to the leader of shard ${target} for each of the slots ${slots.join(" ")}`
    }`,
} as const;
