// Planted bugs of the continuous archive: each would make a restore give another state than the cluster had, or none.

export const archive = [
  {
    name: "archive-uncommitted",
    summary: "the leader archives entries that are not committed yet",
    edits: [
      {
        file: "node/archiving/log-uploader.ts",
        find: "stateMachine.appliedIndex,\n      log.lastIndexWithin(first, objectBytesMax)",
        replace: "log.lastIndexWithin(first, objectBytesMax)",
      },
    ],
  },
  {
    name: "archive-resumes-at-own-index",
    summary: "a new leader assumes that its predecessor has archived everything",
    edits: [
      {
        file: "node/archiving/log-uploader.ts",
        find: "    this.runStart = catalog.lastIndex;\n",
        replace: "    this.runStart = progress.loggedIndex = member.replica.stateMachine.appliedIndex;\n",
      },
    ],
  },
  {
    name: "archive-backlog-compacted",
    summary: "compaction removes entries that the archive lacks",
    edits: [
      {
        file: "node/member/part-builders.ts",
        find: "member.archiver?.unarchivedIndex ?? Infinity",
        replace: "Infinity",
      },
    ],
  },
  {
    name: "archive-gap-unrecorded",
    summary: "entries that were compacted before their upload leave a hole that looks like a lost object",
    edits: [
      {
        file: "node/archiving/log-uploader.ts",
        find: "      progress.uploaded(yield* shard.write(gapName(gap), new Uint8Array(0)));\n",
        replace: "",
      },
    ],
  },
  {
    name: "archive-prunes-needed-snapshot",
    summary: "retention removes the snapshot with which a restore to the start of the period begins",
    edits: [
      {
        file: "archive/retention.ts",
        find: "snapshots.findLast(({ stampMs }) => stampMs <= sinceMs)",
        replace: "snapshots.find(({ stampMs }) => stampMs > sinceMs)",
      },
    ],
  },
  {
    name: "archive-merges-across-hole",
    summary: "log objects are merged although entries between them are missing",
    edits: [
      {
        file: "archive/merging.ts",
        find: " && log.first <= (group?.at(-1)?.last ?? 0) + 1",
        replace: "",
      },
      {
        file: "archive/merging.ts",
        find: "entries[newest.index + 1 - log.first]",
        replace: "entries[Math.max(0, newest.index + 1 - log.first)]",
      },
      {
        file: "archive/merging.ts",
        find: "    if (newest !== null)\n",
        replace: "    if (first.index < 0)\n",
      },
    ],
  },
  {
    name: "restore-past-the-time",
    summary: "a restore applies the whole log object that contains the time",
    edits: [
      {
        file: "cli/archive/replay.ts",
        find: "last: entry.index, stampMs: entry.stampMs }",
        replace: "last: entry.index, stampMs: this.#point.stampMs }",
      },
    ],
  },
  {
    name: "cut-without-released-slots",
    summary: "a slot that the source has released and the target has not accepted at the cut is lost",
    histories: "shards",
    edits: [
      {
        file: "cli/archive/slot-claims.ts",
        find: 'if (stage === "released") part.releases',
        replace: "if (epoch < 0) part.releases",
      },
    ],
  },
  {
    name: "cut-takes-first-owner",
    summary: "of two shards that own a slot at the cut, the one with the older epoch counts",
    histories: "shards",
    edits: [
      {
        file: "cli/backup/slot-sources.ts",
        find: "table.epochOf(slot) <= epoch",
        replace: "epoch >= 0",
      },
    ],
  },
];
