// Planted bugs in reads by lease (src/raft/lease.ts), and in what followers promise for them.

import type { Mutant } from "./mutant.ts";

export const leases: readonly Mutant[] = [
  {
    isAboutLeases: true,
    name: "lease-from-answer",
    summary: "a lease is counted from when the promise came, and not from when it was asked for",
    edits: [
      {
        file: "raft/replication.ts",
        find: "Math.max(progress.leaseEndMs, response.leaseEndMs)",
        replace: "state.nowMs + state.tuning.electionTimeoutMs / 12.5",
      },
    ],
  },
  {
    isAboutLeases: true,
    name: "lease-beyond-promise",
    summary: "leases are as long as if clocks went ever so evenly, and they do not",
    edits: [
      { file: "raft/lease.ts", find: "const rateRatioMax = 1.25;", replace: "const rateRatioMax = 0.6;" },
    ],
  },
  {
    isAboutLeases: true,
    name: "lease-after-transfer",
    summary: "a leader counts on promises that it has given back",
    edits: [
      {
        file: "raft/lease.ts",
        find: "return endMs > lease.releasedMs ? endMs : 0;",
        replace: "return lease.releasedMs < 0 ? 0 : endMs;",
      },
    ],
  },
  {
    isAboutLeases: true,
    name: "promise-forgotten-on-restart",
    summary: "a node that starts again has forgotten what it promised",
    edits: [
      {
        file: "raft/state.ts",
        find: "options.hardState.promisedMs ?? 0",
        replace: "0",
      },
    ],
  },
  {
    isAboutLeases: true,
    name: "promise-ends-with-link",
    summary: "a follower that loses its link to the leader takes its promise for ended",
    edits: [
      {
        file: "raft/raft.ts",
        find: "    state.leaderHeardMs = -Infinity;\n",
        replace: "    state.leaderHeardMs = -Infinity;\n    state.promise.leaderElected(Infinity);\n",
      },
    ],
  },
  {
    isAboutLeases: true,
    name: "promise-ends-with-pre-vote",
    summary: "who says that it would vote for another has forgotten its promise",
    edits: [
      {
        file: "raft/election.ts",
        find: "const isFree = !sticksToLeader(state, request) && !state.promise.binds(request.term, state.nowMs);",
        replace:
          "const isFree = !sticksToLeader(state, request);\n  if (isFree) state.promise.leaderElected(Infinity);",
      },
    ],
  },
  {
    isAboutLeases: true,
    name: "promise-does-not-bind-itself",
    summary: "a follower keeps its promise towards others, and campaigns",
    edits: [
      {
        file: "raft/election.ts",
        find: "  if (state.promise.binds(state.currentTerm + 1, state.nowMs)) return;\n",
        replace: "",
      },
      {
        file: "raft/raft.ts",
        find: "const freeMs = Math.max(state.nowMs, state.promise.endMs);",
        replace: "const freeMs = state.nowMs;",
      },
    ],
  },
];
