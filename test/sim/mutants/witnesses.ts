// Planted bugs of witnesses, and of the replacement of dead voters.

import type { Mutant } from "./mutant.ts";

export const witnesses: readonly Mutant[] = [
  {
    name: "witness-acknowledges-unstored",
    summary: "a witness acknowledges entries that are not on its disk",
    histories: "witnesses",
    edits: [
      {
        file: "raft/append-entries.ts",
        find: "  return Math.min(state.matchedIndex, state.log.stableIndex);",
        replace:
          "  return Math.min(state.matchedIndex, state.memberships.selfIsWitness ? Infinity : state.log.stableIndex);",
      },
      {
        file: "raft/append-entries.ts",
        find: "const isStored = request",
        replace: "const isStored = state.memberships.selfIsWitness || request",
      },
    ],
  },
  {
    name: "witness-stays-leader",
    summary: "the followers of a witness do not help the data node that has all writes",
    histories: "memberLiveness",
    edits: [{ file: "raft/election.ts", find: "hearsLeader && !isRelief", replace: "hearsLeader" }],
  },
  {
    name: "voter-exits-with-vote",
    summary: "a voter that shuts down does not hand its vote to a spare",
    histories: "memberLiveness",
    edits: [{ file: "server/vote-handover.ts", find: "=== 0 || !hasSpares", replace: "!== 0 || !hasSpares" }],
  },
  {
    name: "witness-drops-early",
    summary: "a witness drops entries as soon as one data voter has them",
    histories: "witnesses",
    edits: [
      {
        file: "node/witness/witness.ts",
        find: "Math.min(...voters.map(",
        replace: "Math.max(...voters.map(",
      },
    ],
  },
  {
    name: "replacement-in-one-entry",
    summary:
      "a silent voter and its successor are swapped in one entry, so a partitioned voter can form a second majority",
    histories: "replacements",
    edits: [
      {
        file: "raft/membership.ts",
        find: '{ kind: "allow-promotion", id: change.by }',
        replace: '{ kind: "promote", id: change.by }',
      },
      { file: "raft/membership.ts", find: "return changed <= 1 && ", replace: "return " },
    ],
  },
];
