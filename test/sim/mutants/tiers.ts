// Planted bugs of the tier.

import type { Mutant } from "./mutant.ts";

export const tiers: readonly Mutant[] = [
  {
    name: "tier-without-checksum",
    summary: "a value from the tier is used although its checksum is wrong",
    edits: [{ file: "storage/tier/frames.ts", find: " && checksumOf(value) === checksum", replace: "" }],
  },
  {
    name: "tier-moves-dead-value",
    summary: "compaction of the tier gives a key a value that it no longer has",
    edits: [
      { file: "keyspace/tier/tiered-keys.ts", find: "cold?.address !== address", replace: "cold === null" },
    ],
  },
  {
    name: "tier-drops-changed-value",
    summary: "a value that was loaded from the tier and changed is dropped without being written",
    edits: [
      {
        file: "keyspace/tier/replacement.ts",
        find: "value.version === rows.versionOf(row)",
        replace: "value.version > 0",
      },
      {
        file: "storage/tier/tier-files.ts",
        find: "length === frameHeadBytes + name.length + value.length && checksum === checksumOf(value)",
        replace: "true",
      },
    ],
  },
];
