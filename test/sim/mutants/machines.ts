// Planted bugs that only histories with cloned, restored and wiped disks and wrong clocks show.

import type { Mutant } from "./mutant.ts";

const bugs: readonly Omit<Mutant, "histories">[] = [
  {
    name: "copy-takes-address",
    summary: "a node at a new address is taken for the member, although that still answers",
    edits: [
      {
        file: "peer/link-admission.ts",
        find: "return sender.peer?.refusalOf(hello) ?? null;",
        replace: "return null;",
      },
      {
        file: "node/membership/address-claim.ts",
        find: "answer === refusals.source",
        replace: "answer === null",
      },
    ],
  },
  {
    name: "name-only-at-join",
    summary: "cluster-name is not checked on links",
    edits: [
      {
        file: "peer/link-admission.ts",
        find: "if (!isNameAccepted(environment, hello, sender)) return refusals.name;",
        replace: "",
      },
    ],
  },
  {
    name: "history-not-compared",
    summary: "a node follows a leader that lacks its committed entries",
    edits: [
      {
        file: "node/agreement/history-check.ts",
        find: "const isShared =\n",
        replace: "const isShared = true ||\n",
      },
    ],
  },
  {
    name: "init-ignores-calls",
    summary: "a wiped node with init stays a cluster of its own",
    edits: [
      {
        file: "node/membership/foreign-calls.ts",
        find: "const call = this.recent;",
        replace: "const call = null;",
      },
    ],
  },
  {
    name: "own-clock-stamps",
    summary: "a leader stamps entries by its own clock alone",
    edits: [
      {
        file: "node/agreement/cluster-clock.ts",
        find: "return Math.min(this.#isSkewed ? agreedMs : ownMs, this.#limitMs);",
        replace: "return ownMs;",
      },
    ],
  },
  {
    name: "future-time-looks-healthy",
    summary: "a cluster whose time is a year ahead is ready",
    edits: [
      { file: "node/agreement/agreement-status.ts", find: "timeAheadMs > wrongTimeMs", replace: "false" },
    ],
  },
];

export const machines: readonly Mutant[] = [
  ...bugs.map((bug) => Object.assign(bug, { histories: "machines" as const })),
  {
    name: "former-member-bootstraps",
    summary: "a node with init that was replaced and restarted bootstraps a second, empty cluster",
    histories: "memberLiveness",
    edits: [
      {
        file: "node/life/empty-node.ts",
        find: "if (this.formerMember === null) this.#bootstrapCluster(",
        replace: "if (true) this.#bootstrapCluster(",
      },
    ],
  },
];
