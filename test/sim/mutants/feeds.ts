// Planted bugs of change feeds.

import type { Mutant } from "./mutant.ts";

export const feeds: readonly Mutant[] = [
  {
    name: "feed-misses-expiry",
    summary:
      "keys that expire at the start of an entry are appended with the next command, which a snapshot forgets",
    edits: [
      {
        file: "engine/execution.ts",
        find: "this.keyspace.beginEntry(stampMs);\n    if (this.feedWriter.isOn) this.feedWriter.write(null);",
        replace: "this.keyspace.beginEntry(stampMs);",
      },
    ],
  },
  {
    name: "feed-records-copies",
    summary: "keys that are copied between shards count as changes",
    histories: "crossShard",
    edits: [
      {
        file: "keyspace/feeds/feeds.ts",
        find: 'origin !== "command" && origin !== "cleanup";',
        replace: "false;",
      },
    ],
  },
  {
    name: "feed-misses-gathered-writes",
    summary: "a shard does not record what the home of a transaction has done to its keys",
    histories: "crossShard",
    edits: [
      {
        file: "shard-entries/cross-shard/stored-parts.ts",
        find: "keyspace.feeds.add(events);",
        replace: ";",
      },
    ],
  },
  {
    name: "feed-loses-locked-entries",
    summary:
      "the home's copy of a stream replaces the entries that were appended while the stream was locked",
    histories: "crossShard",
    edits: [
      {
        file: "shard-entries/cross-shard/stored-parts.ts",
        find: "context.feedWriter.keepEntriesOf(part.keys);",
        replace: ";",
      },
    ],
  },
];
