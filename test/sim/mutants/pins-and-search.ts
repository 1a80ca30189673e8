// Planted bugs of pinned databases and prefixes, and of search on several shards.

import type { Mutant } from "./mutant.ts";

export const pinsAndSearch: readonly Mutant[] = [
  {
    name: "pin-used-database",
    summary: "a database that has keys is pinned or unpinned, and its keys stay on their shards",
    histories: "crossShard",
    edits: [{ file: "commands/cluster/pinning.ts", find: "keyspace.db(dbIndex).size > 0", replace: "false" }],
  },
  {
    name: "pin-loses-keys",
    summary: "the keys that a shard gives up for a pinned prefix are not stored by their new owner",
    histories: "crossShard",
    edits: [
      {
        file: "commands/cluster/prefix-pinning.ts",
        find: "storePieces(keyspace, pieces, isOwn)",
        replace: "null",
      },
    ],
  },
  {
    name: "query-sees-index-changes",
    summary: "an index is changed in place while a query reads it",
    histories: "shards",
    edits: [
      { file: "search/search-index.ts", find: "this.contents.generations.isNewestRead", replace: "false" },
    ],
  },
  {
    name: "index-file-keeps-deleted",
    summary: "an index that starts from its file keeps the documents that were deleted since",
    histories: "shards",
    edits: [
      {
        file: "search/search-index.ts",
        find: "this.#uncheckedDocument = this.contents.keys.idLimit - 1;",
        replace: "",
      },
    ],
  },
  {
    name: "search-asks-once",
    summary: "a query leaves out the slots that no shard has answered for in the first round",
    histories: "shards",
    edits: [
      {
        file: "coordination/cross-shard/all-keys.ts",
        find: "for (let round = 0; round === 0 || isOpen.includes(1); round++) {",
        replace: "for (let round = 0; round === 0; round++) {",
      },
    ],
  },
];
