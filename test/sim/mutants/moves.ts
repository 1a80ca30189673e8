// Planted bugs of slots that move between shards: each a protection without which a key would be lost, doubled or revived, or
// two shards would answer for one slot.

import type { Mutant } from "./mutant.ts";

export const moves: readonly Mutant[] = [
  {
    name: "fence-times-out",
    summary: "the source serves its slots again when the target does not answer",
    histories: "shards",
    edits: [
      {
        file: "shard-state/next-step.ts",
        find: 'it may have accepted just now.\n      if (told === null) return tell("prepare");',
        replace: 'it may have accepted just now.\n      if (told === null) return log("lift");',
      },
    ],
  },
  {
    name: "accept-after-refused",
    summary: "a move is accepted that the target had refused",
    histories: "logs",
    edits: [
      {
        file: "shard-state/shard.ts",
        find: 'if (known.stage === "staging") this.#settle(known, "refused");',
        replace: 'if (known.stage === "staging") known.stage = "refused";',
      },
      {
        file: "shard-state/shard.ts",
        find: 'assert(incoming?.stage === "staging", "a move that is not decided yet");',
        replace: 'assert(incoming !== undefined, "a move");',
      },
      {
        file: "shard-entries/migration-entries.ts",
        find: 'if (incoming?.stage !== "staging" || incoming.pieces.length !== pieceCount',
        replace:
          'if (incoming === undefined || incoming.stage === "accepted" || incoming.pieces.length !== pieceCount',
      },
    ],
  },
  {
    name: "read-of-moved-slot-without-round",
    summary: "a leader that was replaced answers for slots that have gone",
    histories: "shards",
    edits: [
      {
        file: "node/replica/reads.ts",
        find: 'return proof === "majority" ?',
        replace: 'return proof === "majority" && raft.role !== "leader" ?',
      },
    ],
  },
  {
    name: "forgotten-deletion",
    summary: "the target is not told of keys that are gone, and does not compare in the end",
    histories: "shards",
    edits: [
      {
        file: "shard-entries/key-copies.ts",
        find: "else if (entry === undefined) piece.addGone(dbIndex, key);",
        replace: "else if (entry === undefined) piece.count++;",
      },
      {
        file: "shard-entries/migration-entries.ts",
        find: "if (keys?.digest !== digest ||",
        replace: "if (keys === null ||",
      },
    ],
  },
  {
    name: "forgotten-change",
    summary: "what changes while the keys are copied is not sent once more, and nobody compares in the end",
    histories: "shards",
    edits: [
      {
        file: "coordination/outgoing-keys.ts",
        find: 'return count === 0 ? "nothing" : "little";',
        replace: 'return "nothing";',
      },
      {
        file: "shard-entries/migration-entries.ts",
        find: "if (keys?.digest !== digest ||",
        replace: "if (keys === null ||",
      },
    ],
  },
  {
    name: "piece-in-doubt",
    summary:
      "the last piece is taken for arrived while another one may come in its place, and the move fails",
    histories: "logs",
    edits: [
      {
        file: "coordination/migration-driver.ts",
        find: "!isLast || pieceCount <= this.#doubtfulCount ||",
        replace: "!isLast ||",
      },
    ],
  },
  {
    name: "piece-out-of-order",
    summary: "the target takes pieces whatever came before them",
    histories: "logs",
    edits: [
      {
        file: "shard-state/shard.ts",
        find: " || incoming.pieces.length !== pieceCount) return;",
        replace: ") return;",
      },
      {
        file: "shard-entries/migration-entries.ts",
        find: "if (keys?.digest !== digest ||",
        replace: "if (keys === null ||",
      },
    ],
  },
  {
    name: "abandoned-keys-stay",
    summary: "the target keeps the staged keys of a migration that it has refused",
    histories: "logs",
    edits: [
      {
        file: "keyspace/staging-upkeep.ts",
        find: "staging.removeSome(database, purgedPerEntryMax)",
        replace: "database !== null",
      },
    ],
  },
  {
    name: "late-gossip-of-users",
    summary: "a shard takes over what another one says of users and functions, however old",
    histories: "shards",
    edits: [
      {
        file: "shard-entries/definition-entries.ts",
        find: "  if (!editions.isNewer(kind, name, told)) return;\n",
        replace: "",
      },
    ],
  },
];
