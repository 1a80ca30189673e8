// Bugs that show only in clusters that have run for long (../aged-cluster.ts).

import type { Mutant } from "./mutant.ts";

export const counters: readonly Mutant[] = [
  {
    name: "waiter-ids-from-index",
    summary: "waiter ids are the log index times 2^20 plus an ordinal, which is inexact past index 2^33",
    edits: [
      {
        file: "base/level-rules.ts",
        find: "countsWaiters: 9,",
        replace: "countsWaiters: Infinity,",
      },
    ],
  },
  {
    name: "indexes-in-48-bits",
    summary: "a log record whose index has more than 48 bits is taken for corrupt",
    edits: [{ file: "storage/log/record.ts", find: "index <= logIndexMax", replace: "index < 2 ** 48" }],
  },
  {
    name: "new-node-refuses-high-term",
    summary: "a node that joins takes a term above 2^32 for a broken message",
    edits: [
      {
        file: "raft/step.ts",
        find: "isNew ? message.term : state.currentTerm",
        replace: "state.currentTerm",
      },
    ],
  },
];
