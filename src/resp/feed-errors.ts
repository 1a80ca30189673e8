// The error replies of CHANGEFEED.

export const feedErrors = {
  // Manual: `CHANGEFEED CREATE` can change only `MAXLEN`.
  exists: "ERR a change feed of this name exists already with another MATCH or VALUES: drop it first",
  unknown: "ERR no such change feed",
  tooMany: (countMax: number): string => `ERR there can be at most ${countMax} change feeds`,
  badName: (bytesMax: number): string =>
    `ERR the name of a change feed must have 1 to ${bytesMax} bytes, and no number in braces`,
  patternTooLong: (bytesMax: number): string =>
    `ERR the pattern of a change feed may have at most ${bytesMax} bytes`,
  patternTooSlow: "ERR the pattern is too slow to match on every write: shorten what follows its first *",
  badLength: (lengthMax: number): string => `ERR MAXLEN must be between 1 and ${lengthMax}`,
  // Manual: See [the permissions of feeds](change-feeds.md#permissions).
  mayNotRead: "NOPERM No permissions to read all keys that the change feed matches",
  mayNotWrite: "NOPERM No permissions to write the streams of the change feed",
  tooManyPending:
    "OOM the consumer group has too many pending entries in the stream of a change feed: acknowledge them with XACK",
  shardsChange: "TRYAGAIN Change feeds cannot be created or dropped while a shard joins",
} as const;
