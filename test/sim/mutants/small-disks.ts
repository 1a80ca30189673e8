// Bugs that cost no data, but leave a full disk that cannot be emptied (../faults/small-disks.ts).

import type { Mutant } from "./mutant.ts";

export const smallDisks: readonly Mutant[] = [
  {
    name: "growth-until-full",
    summary: "a leader takes commands that add data until the log has no space",
    edits: [
      {
        file: "node/space/growth-limit.ts",
        find: "if (this.#growthBytes === Infinity) return true;",
        replace: "if (this.#growthBytes >= 0) return true;",
      },
      // The allowance would refuse most of them when they are applied.
      {
        file: "node/space/entry-allowance.ts",
        find: "if (this.#diskGrowth.isReached) this.#limitDisk();",
        replace: "",
      },
    ],
  },
  {
    name: "ignore-followers-space",
    summary: "a leader with a large disk ignores the space that its followers report, and fills a majority",
    edits: [
      {
        file: "raft/replication.ts",
        find: "progress.growthBytes = response.growthBytes ?? Infinity;",
        replace: "progress.growthBytes = Infinity;",
      },
    ],
  },
];
