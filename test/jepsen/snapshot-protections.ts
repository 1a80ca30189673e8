// The protections (protections.ts) of snapshots: where they are made, put in force, and taken from others.

import type { Protection } from "./protections.ts";

const nothing = "";
const log = "jepsen/log.test.ts";
const snapshots = "jepsen/snapshots.test.ts";
const delivery = "jepsen/snapshot-delivery.test.ts";
const falseSnapshots = "hostile/snapshots.test.ts";

export const snapshotProtections: readonly Protection[] = [
  {
    name: "snapshot-not-synced",
    summary: "a snapshot is put in force before its content is on the disk",
    testFile: snapshots,
    title: "redisraft #42, #654",
    edits: [
      {
        file: "storage/snapshots/snapshot-file.ts",
        find: "    this.#file.sync();\n    this.close();\n",
        replace: "    this.close();\n",
      },
      {
        file: "node/snapshots/live-snapshot.ts",
        find: "    this.#sync(() => this.#end(size));\n",
        replace: "    this.#end(size);\n",
      },
    ],
  },
  {
    name: "snapshot-name-not-synced",
    summary: "the log is shortened before the name of the snapshot is on the disk",
    testFile: snapshots,
    title: "redisraft #42, #654",
    edits: [
      {
        file: "storage/snapshots/snapshot-store.ts",
        find: "this.#disk.syncDirectoryInBackground(this.#directory, ",
        replace: "this.#disk.syncDirectoryInBackground(this.#directory.replace(/.snapshots$/, ''), ",
      },
    ],
  },
  {
    name: "installation-not-finished",
    summary: "a start does not finish what it finds half done of a leader's snapshot",
    testFile: delivery,
    title: "redisraft #43",
    edits: [
      {
        file: "storage/snapshots/snapshot-store.ts",
        find: "if (names.includes(installingName)) store",
        replace: "if (names.length < 0) store",
      },
    ],
  },
  {
    name: "membership-not-in-second-snapshot",
    summary: "the configuration of a snapshot that was loaded is not carried into the next",
    testFile: snapshots,
    title: "redisraft #44",
    edits: [
      {
        file: "node/snapshots/snapshot-head.ts",
        find: "membership: membershipAt(replica, files, index)",
        replace:
          "membership: files.snapshots.newest === null ? membershipAt(replica, files, index) : { index: 0, membership: emptyMembership }",
      },
    ],
  },
  {
    name: "snapshot-of-all-there-is",
    summary: "a snapshot covers whatever the log holds when it is made, committed or not",
    testFile: snapshots,
    title: "redisraft #49, #54: a snapshot is made",
    edits: [
      {
        file: "storage/log/stored-entries.ts",
        find: "while (previous.index < toIndex && offset + recordHeaderBytes <= sizeBytes)",
        replace: "while (offset + recordHeaderBytes <= sizeBytes)",
      },
    ],
  },
  {
    name: "snapshot-not-read-back",
    summary: "a snapshot is put in force, and the log shortened, before anybody has read it",
    testFile: snapshots,
    title: "redisraft #49, #54: a snapshot that",
    edits: [
      {
        file: "node/snapshots/state-file.ts",
        find: "  yield* readBack(options, size);\n",
        replace: "",
      },
    ],
  },
  {
    name: "snapshot-in-front-of-tail",
    summary: "entries in memory stay when a snapshot takes the place of the log",
    testFile: log,
    title: "redisraft #51",
    edits: [
      {
        file: "raft/log.ts",
        find: "    this.#snapshot = snapshot;\n    this.#tail.length = 0;\n",
        replace: "    this.#snapshot = snapshot;\n",
      },
    ],
  },
  {
    name: "vote-forgotten-with-log",
    summary: "the vote does not survive a restart from a snapshot",
    testFile: delivery,
    title: "redisraft #52: term",
    edits: [
      {
        file: "node/replica/start-raft.ts",
        find: "hardState: { currentTerm, votedFor, promisedMs }",
        replace: "hardState: { currentTerm, votedFor: newest === null ? votedFor : 0, promisedMs }",
      },
    ],
  },
  {
    name: "any-snapshot-stored",
    summary: "a snapshot is stored and loaded before its index and term are looked at",
    testFile: delivery,
    title: "redisraft #52: a snapshot",
    edits: [
      {
        file: "node/snapshots/snapshot-exchange.ts",
        find: "return this.#options.member.raft.wantsSnapshot(id) || this.#endsHalt(id);",
        replace: "return id.index > 0;",
      },
    ],
  },
  {
    name: "applied-while-loading",
    summary: "entries are applied to a state that is still being loaded",
    testFile: delivery,
    title: "redisraft #449, #519: entries",
    edits: [
      { file: "node/replica/replica.ts", find: " || !machine.isLoaded || this.#stopped", replace: nothing },
    ],
  },
  {
    name: "older-snapshot-last",
    summary: "the own snapshot goes on being loaded when a newer one has taken its place",
    testFile: delivery,
    title: "redisraft #449, #519: the leader's snapshot comes in while a node loads",
    edits: [
      {
        file: "node/member/own-snapshot.ts",
        find: "    this.#loading?.cancel();\n    this.#undecodable",
        replace: "    this.#undecodable",
      },
    ],
  },
  {
    name: "waiting-for-abandoned-snapshot",
    summary: "whoever waits for a snapshot is forgotten when the leader's comes first",
    testFile: delivery,
    title: "redisraft #449, #519: the leader's snapshot comes in while a node makes",
    edits: [
      {
        file: "node/snapshots/compactor.ts",
        find: "    this.#answer(this.#coveredIndex, null);\n",
        replace: nothing,
      },
    ],
  },
  {
    name: "newer-is-damaged",
    summary: "what a newer version wrote is taken for damaged, and given up",
    testFile: delivery,
    title: "redisraft #487: a snapshot",
    edits: [
      {
        file: "state-machine/state-loader.ts",
        find: 'if (code === "damaged") return',
        replace: "if (code) return",
      },
    ],
  },
  {
    name: "content-errors-unexpected",
    summary: "nobody expects a snapshot that is whole and makes no sense",
    testFile: delivery,
    title: "redisraft #487: nor",
    edits: [
      {
        file: "state-machine/state-loader.ts",
        find: "throw error instanceof SnapshotFormatError ? storageErrorOf(error, this.#reader.path) : error;",
        replace: "throw error;",
      },
    ],
  },
  {
    name: "snapshot-of-any-cluster",
    summary: "it is not before a snapshot is put in force that somebody asks whose it is",
    testFile: falseSnapshots,
    title: "no snapshot ends",
    edits: [
      {
        file: "node/snapshots/snapshot-exchange.ts",
        find: "if (problem !== null) return this.#giveUp(incoming, problem);",
        replace: nothing,
      },
    ],
  },
  {
    name: "snapshot-at-any-index",
    summary: "a snapshot may use up all indexes there are",
    testFile: falseSnapshots,
    title: "a snapshot that would use up",
    edits: [{ file: "raft/message-fault.ts", find: "index > snapshotIndexMax || ", replace: nothing }],
  },
  {
    name: "snapshot-keeps-other-log",
    summary: "a follower that gets a snapshot keeps its own entries, though they are others",
    testFile: "sim/cases/rare-orders.test.ts",
    title: "a deposed leader drops its entries",
    edits: [
      {
        file: "raft/install-snapshot.ts",
        find: "return index > state.commitIndex && !state.log.matches(index, term);",
        replace: "return index > state.commitIndex && index > state.log.lastIndex;",
      },
    ],
  },
  {
    name: "last-covered-entry-overwritten",
    summary: "a leader may have another entry where this node's snapshot ends",
    testFile: "raft/snapshots.test.ts",
    title: "entries are refused that replace",
    edits: [
      {
        file: "raft/append-entries.ts",
        find: "state.log.firstIndex - 1);",
        replace: "state.log.firstIndex);",
      },
    ],
  },
];
