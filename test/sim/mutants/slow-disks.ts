// Bugs that cost no data, but keep a cluster with slow disks from working (../slow-disk-trial.ts).

import type { Mutant } from "./mutant.ts";

export const slowDisks: readonly Mutant[] = [
  {
    name: "no-election-backoff",
    summary: "election timeouts do not grow, so the votes of slow disks always come too late",
    edits: [
      {
        file: "raft/state.ts",
        find: "if (this.termsWithoutLeader <= 1) return 0;",
        replace: "if (this.termsWithoutLeader >= 0) return 0;",
      },
    ],
  },
  {
    name: "leader-waits-for-own-disk",
    summary: "a leader proposes nothing until its own slow sync has ended",
    edits: [
      {
        file: "node/requests/group-commit.ts",
        find: "sync.isUnderWay && !(isFree && sync.mayFallBehind)",
        replace: "sync.isUnderWay",
      },
    ],
  },
  {
    name: "hand-over-to-slow-disks",
    summary: "a leader with a slow disk hands over although the others are as slow",
    edits: [
      {
        file: "node/replica/slow-disk-handover.ts",
        find: "groupCommit.commitMsAfter(raft.stableIndex) > fastCommitPart * timeoutMs",
        replace: "groupCommit.commitMsAfter(raft.stableIndex) < 0",
      },
    ],
  },
  {
    name: "slow-syncs-on-the-loop",
    summary: "followers sync a slow disk on the event loop, and miss their leader's heartbeats",
    edits: [
      { file: "node/replica/log-sync.ts", find: "log.isNaming || this.isSlow", replace: "log.isNaming" },
    ],
  },
];
