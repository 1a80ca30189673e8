// Planted bugs of the tier, and of pages.

import type { Mutant } from "./mutant.ts";

export const tiers: readonly Mutant[] = [
  {
    name: "tier-without-checksum",
    summary: "a value from the tier is used although its checksum is wrong",
    edits: [
      {
        file: "storage/tier/tier-files.ts",
        find: "if (checksumOf(bytes) === place.checksum) ",
        replace: "if (bytes.length >= 0) ",
      },
    ],
  },
  {
    name: "tier-moves-dead-value",
    summary: "compaction of the tier takes a dead page for the one that has its number now",
    edits: [
      {
        file: "storage/tier/tier-files.ts",
        find: "place?.address !== address || frameHeadBytes + place.length !== frame.length",
        replace: "place === null",
      },
    ],
  },
  {
    name: "tier-drops-changed-value",
    summary: "a value that was loaded from the tier and changed is dropped without being written",
    edits: [
      {
        file: "keyspace/tier/replacement.ts",
        find: "value.version !== rows.versionOf(value.row)",
        replace: "value.version < 0",
      },
      {
        file: "storage/tier/tier-files.ts",
        find: "length === bytes.length && checksum === checksumOf(bytes)",
        replace: "true",
      },
    ],
  },
  {
    name: "shared-page-changed",
    summary: "a page that a fork shares is changed in place",
    edits: [
      {
        file: "values/pages/page-table.ts",
        find: "return page.holders === 1 ? page : ",
        replace: "return page.holders >= 1 ? page : ",
      },
    ],
  },
  {
    name: "changed-page-not-written",
    summary: "a page that was loaded from the tier and changed in place is dropped without being written",
    edits: [
      {
        file: "values/pages/page.ts",
        find: "    if (this.stored !== 0) this.pager!.forgetStored(this);\n    return data;",
        replace: "    return data;",
      },
    ],
  },
  {
    name: "fork-not-freed",
    summary: "a snapshot does not free its fork of a large value",
    edits: [{ file: "keyspace/snapshots/snapshot-writer.ts", find: "    freeValue(fork);\n", replace: "" }],
  },
];
