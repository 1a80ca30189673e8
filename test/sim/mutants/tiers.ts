// Planted bugs of the tier, of checkpoints and differences, and of pages.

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
      {
        file: "storage/tier/stored-pages.ts",
        find: "if (checksumOf(bytes) !== place.checksum) ",
        replace: "if (bytes.length < 0) ",
      },
      {
        file: "storage/tier/stored-pages.ts",
        find: "checksumOf(frame.subarray(frameHeadBytes)) !== place.checksum",
        replace: "frame.length < 0",
      },
    ],
  },
  {
    name: "loss-forgets-answered-writes",
    summary:
      "a replay leaves out an acknowledged write that needs a lost value, and its other keys look intact",
    histories: "corruption",
    edits: [
      {
        file: "engine/lost-keys.ts",
        find: "if (key.dbIndex < keyspace.databases.length) this.#lose(key, false);",
        replace: "if (key.dbIndex < 0) this.#lose(key, false);",
      },
    ],
  },
  {
    name: "script-half-applied",
    summary: "a script that meets a lost value keeps its earlier writes",
    histories: "corruption",
    edits: [
      {
        file: "engine/lost-keys.ts",
        find: "if (attempts.isForKeys) attempts.stop(refusal);",
        replace: "if (attempts.isForKeys);",
      },
    ],
  },
  {
    name: "tier-moves-dead-value",
    summary: "compaction of the tier takes a dead page for the one that has its number now",
    edits: [
      {
        file: "storage/tier/stored-pages.ts",
        find: "!this.checkFrame(address, frame) || this.corrupt.has(number)",
        replace: "this.places.usersOf(number) === 0",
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
    name: "segment-not-synced",
    summary: "a checkpoint names a segment that has not been synced",
    edits: [
      {
        file: "node/snapshots/state-file.ts",
        find: "segment.unsyncedBytes === 0",
        replace: "segment.unsyncedBytes >= 0",
      },
    ],
  },
  {
    name: "segment-deleted-early",
    summary: "compaction deletes a segment that the checkpoint in force still needs",
    edits: [
      {
        file: "storage/tier/tier-directory.ts",
        find: "userCount > 0 || this.isNamed(number)",
        replace: "userCount > 0 || this.#named.has(number)",
      },
    ],
  },
  {
    name: "removed-key-survives",
    summary: "a follower that catches up by a difference keeps a key that the leader has removed",
    edits: [
      {
        file: "keyspace/snapshots/difference.ts",
        find: "if (key.sequence < sequence) hasher.countSkipped();",
        replace: "if (key.sequence < sequence) yield key;",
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
