// Bugs that the simulator has to find: the protections of Raft, of the disk and of the clients, taken out one at a time.
// `npm run sim -- --mutants` plants each and says by which seed it was found; mutants.test.ts keeps the edits fitting.

import { archive } from "./archive.ts";
import { betweenFeatures } from "./between-features.ts";
import { counters } from "./counters.ts";
import { crossShard } from "./cross-shard.ts";
import { feeds } from "./feeds.ts";
import { gateways } from "./gateways.ts";
import { machines } from "./machines.ts";
import { leases } from "./lease-mutants.ts";
import type { Mutant } from "./mutant.ts";
import { moves } from "./moves.ts";
import { slowDisks } from "./slow-disks.ts";
import { smallDisks } from "./small-disks.ts";
import { pinsAndSearch } from "./pins-and-search.ts";
import { shardedClusters } from "./sharded-clusters.ts";
import { takeovers } from "./takeovers.ts";
import { tiers } from "./tiers.ts";
import { witnesses } from "./witnesses.ts";

const nothing = "";

/** What a node promises before its disk has it. */
const durability: readonly Mutant[] = [
  {
    name: "acknowledge-before-sync",
    summary: "a follower vouches for entries that it has written and not synced",
    edits: [
      {
        file: "storage/log/log.ts",
        find: "    try {\n      this.#row.active.file.sync();\n    } catch",
        replace: "    try {\n    } catch",
      },
    ],
  },
  {
    name: "count-own-unsynced",
    summary: "a leader counts its own copy of an entry before that is on its disk",
    edits: [
      {
        file: "raft/replication.ts",
        find: "peers.majorityMatchIndex(state.log.stableIndex)",
        replace: "peers.majorityMatchIndex(state.log.lastIndex)",
      },
    ],
  },
  {
    name: "vote-before-sync",
    summary: "a vote leaves before term and vote are on the disk",
    edits: [
      {
        file: "node/replica/hard-state-writer.ts",
        find: "this.#durableSave === this.#lastSave || isFromLeader(message)",
        replace:
          'message.kind === "RequestVoteResponse" || this.#durableSave === this.#lastSave || isFromLeader(message)',
      },
    ],
  },
  {
    name: "vote-in-one-copy",
    summary: "term and vote are synced in one copy only, so a corrupt sector brings an old vote back",
    edits: [
      {
        file: "storage/notes/hard-state.ts",
        find: "    this.#writeCopies(this.#nextPair);\n    const sequence",
        replace: "    this.#writeCopies(this.#nextPair.slice(1));\n    const sequence",
      },
    ],
  },
  {
    name: "entries-before-term",
    summary: "a follower stores a new leader's entries before that leader's term is on its disk",
    edits: [
      {
        file: "node/replica/replica.ts",
        find: "if (message.term <= this.hardStateWriter.durableTerm) return",
        replace: "if (message.term > 0) return",
      },
      {
        file: "node/replica/hard-state-writer.ts",
        find: "entries.length > 0 || snapshot !== null;",
        replace: "entries.at(-1)?.record === null || snapshot !== null;",
      },
    ],
  },
  {
    name: "forget-vote-on-restart",
    summary: "a node that starts again has forgotten whom it voted for",
    edits: [
      {
        file: "node/replica/start-raft.ts",
        find: "hardState: { currentTerm, votedFor, promisedMs }",
        replace: "hardState: { currentTerm, votedFor: 0, promisedMs }",
      },
    ],
  },
  {
    name: "cut-log-in-the-middle",
    summary: "a record that does not read back is taken for a torn end, and the log is cut there",
    edits: [
      {
        file: "storage/log/log-judge.ts",
        find: 'if (brokenIndex <= this.#knownIndex) return unusable(segment, problem ?? "missing");',
        replace: nothing,
      },
      {
        file: "storage/log/log-judge.ts",
        find: "if (problem !== null && wasComplete(segment))",
        replace: "if (problem !== null && segment.sizeBytes < 0)",
      },
      {
        file: "storage/log/log-judge.ts",
        find: 'if (provesDurable(segment, brokenIndex)) return unusable(segment, problem ?? "missing");',
        replace: nothing,
      },
    ],
  },
  {
    name: "segment-without-directory-sync",
    summary: "entries of a new segment count as durable before its name is on the disk",
    edits: [
      {
        file: "storage/log/segment-naming.ts",
        find: "disk.syncDirectoryInBackground(directory, named)",
        replace: "named(null)",
      },
    ],
  },
  {
    name: "go-on-after-failed-sync",
    summary: "a sync that failed is taken for one that is done",
    edits: [
      {
        file: "storage/log/log.ts",
        find: "      if (error !== null) this.#poison(error);\n      const index",
        replace: "      const index",
      },
    ],
  },
];

/** Figure 3.1 and what goes with it. */
const consensus: readonly Mutant[] = [
  {
    name: "vote-for-shorter-log",
    summary: "a vote goes to a candidate whose log is behind",
    edits: [
      {
        file: "raft/election.ts",
        find: "return lastLogTerm > lastTerm || (lastLogTerm === lastTerm && lastLogIndex >= lastIndex);",
        replace: "return lastLogTerm >= 0 || lastTerm + lastIndex + lastLogIndex > 0;",
      },
    ],
  },
  {
    name: "commit-earlier-term",
    summary: "a leader counts copies of entries of earlier terms (Figure 3.7)",
    edits: [
      {
        file: "raft/replication.ts",
        find: "if (index <= state.commitIndex || index < state.termStartIndex) return;",
        replace: "if (index <= state.commitIndex) return;",
      },
    ],
  },
  {
    name: "no-pre-vote",
    summary: "a node that hears nothing raises its term without asking first",
    edits: [
      {
        file: "raft/election.ts",
        find: "  if (state.mayCampaign) startPreVote(state);",
        replace: "  if (state.mayCampaign) startElection(state, false);",
      },
    ],
  },
  {
    name: "two-membership-changes",
    summary: "a change of membership begins before the one before it has committed",
    edits: [
      {
        file: "raft/raft.ts",
        find: 'if (state.isMembershipPending || !state.hasCommittedInTerm) return "change-pending";',
        replace: nothing,
      },
    ],
  },
  {
    name: "promote-early",
    summary: "a learner votes before it has caught up",
    edits: [
      {
        file: "raft/replication.ts",
        find: "const isCaughtUp = learner.matchIndex + 1 >= state.commitIndex;",
        replace: "const isCaughtUp = learner.matchIndex >= 0;",
      },
    ],
  },
  {
    name: "count-learners",
    summary: "learners count for the majority",
    edits: [
      {
        file: "raft/peers.ts",
        find: "if (known !== undefined) known.voting = voting;",
        replace: "if (known !== undefined) known.voting = true;",
      },
      {
        file: "raft/peers.ts",
        find: "new Progress(id, voting, nextIndex, nowMs)",
        replace: "new Progress(id, true, nextIndex, nowMs)",
      },
    ],
  },
];

/** What clients are told. */
const answers: readonly Mutant[] = [
  {
    name: "read-without-empty-entry",
    summary: "a new leader answers reads before it knows what is committed",
    edits: [
      {
        file: "raft/state.ts",
        find: 'return this.role === "leader" && this.commitIndex >= this.termStartIndex;',
        replace: 'return this.role === "leader";',
      },
    ],
  },
  {
    name: "unconfirmed-read",
    summary: "a leader answers reads without asking whether it still leads",
    edits: [
      {
        file: "raft/raft.ts",
        find: "if (state.memberships.selfIsOnlyVoter) state.reads.confirm(round);",
        replace: "state.reads.confirm(round);",
      },
    ],
  },
  {
    name: "read-index-across-terms",
    summary: "rounds begin anew in each term, and what was confirmed in the one before counts",
    edits: [
      {
        file: "raft/read-rounds.ts",
        find: "    this.#confirmed = 0;\n    this.asksAll = false;\n    this.#termStart = this.#round;\n",
        replace: "    this.#round = 0;\n    this.#termStart = 0;\n",
      },
    ],
  },
  {
    name: "join-closed-round",
    summary: "a read joins a round that has left already",
    edits: [{ file: "raft/replication.ts", find: "  reads.close();\n", replace: nothing }],
  },
  {
    name: "not-done-for-pending",
    summary: "a write that may still commit is answered as not executed",
    edits: [
      {
        file: "node/requests/refusals.ts",
        find: "request.isWrite ? errors.timeoutNotCommitted : errors.timeoutNoQuorum",
        replace: "errors.clusterDown",
      },
    ],
  },
  {
    name: "answer-overwritten",
    summary: "a write is acknowledged when another entry has taken its place",
    edits: [
      {
        file: "node/requests/proposal-queue.ts",
        find: "proposal.index !== index || proposal.term !== term) return null;\n    this.#advance();\n    return proposal;",
        replace: "proposal.index !== index) return null;\n    this.#advance();\n    return proposal;",
      },
      {
        file: "node/requests/proposal-queue.ts",
        find: "(proposal.index === index && proposal.term === term)) return null;",
        replace: "proposal.index >= index) return null;",
      },
    ],
  },
  {
    name: "proxy-sends-again",
    summary: "a follower sends a write again when its link to the leader broke",
    edits: [
      {
        file: "forwarding/logged-outcomes.ts",
        find: "      this.#clients.lost.add(client);\n      this.#resolve(client);\n",
        replace:
          "      for (const { requestId } of [...client.outstanding]) this.#responses.receive(leader, [{ kind: 'notExecuted', requestId }]);",
      },
    ],
  },
];

/** Reads that followers answer themselves. */
const followerReads: readonly Mutant[] = [
  {
    name: "follower-reads-unapplied",
    summary: "a follower answers reads before it has applied what the leader named",
    edits: [
      {
        file: "node/followers/follower-reads.ts",
        find: "    if (replica.stateMachine.appliedIndex >= answer.index) return this.applied();\n",
        replace: "    if (replica.stateMachine.appliedIndex >= 0) return this.applied();\n",
      },
      {
        file: "node/followers/follower-reads.ts",
        find: "stateMachine.appliedIndex < answer.index || ",
        replace: nothing,
      },
    ],
  },
  {
    name: "read-index-unconfirmed",
    summary: "a leader names a read index without asking whether it still leads",
    edits: [
      {
        file: "node/followers/read-index-service.ts",
        find: 'proof === "none"',
        replace: 'raft.role === "leader"',
      },
    ],
  },
  {
    name: "read-passes-proxied-write",
    summary: "a follower answers a read while earlier writes of the same client are under way",
    edits: [
      {
        file: "node/followers/follower-reads.ts",
        find: "this.#member.proxyOrigin.openCountOf(requester) === 0 && ",
        replace: nothing,
      },
    ],
  },
];

/** Transactions, and commands that wait for keys. */
const sessions: readonly Mutant[] = [
  {
    name: "watch-not-compared",
    summary: "a transaction is done although a key that it watches has changed",
    edits: [
      {
        file: "keyspace/key-marks.ts",
        find: " || live.version > revision",
        replace: "",
      },
    ],
  },
  {
    name: "passed-write-not-noticed",
    summary:
      "a follower does not find its own writes in the log, and sends them again when the leader has died",
    edits: [
      {
        file: "state-machine/state-machine.ts",
        find: "passed !== null && originNode === passed.node",
        replace: "passed !== null && originNode !== passed.node",
      },
    ],
  },
  {
    name: "waiters-outlive-term",
    summary: "who waited at a leader that is gone still waits under the next one",
    edits: [
      {
        file: "engine/waiting/blocked-commands.ts",
        find: "      for (const waiter of [...waiters.shared()]) this.#drop(waiter);\n",
        replace: nothing,
      },
    ],
  },
  {
    name: "served-and-still-waiting",
    summary: "who has waited and got an element gets the next one too",
    edits: [
      {
        file: "engine/waiting/blocked-commands.ts",
        find: "    this.keyspace.waiters.remove(waiter);\n    this.#events.resolved(waiter.id);\n",
        replace: "    this.#events.resolved(waiter.id);\n",
      },
    ],
  },
];

/** What the replicas make of the log. */
const application: readonly Mutant[] = [
  {
    name: "apply-twice-after-restart",
    summary: "the first command of the log is applied twice by a node that starts again",
    edits: [
      {
        file: "node/replica/applier.ts",
        find: 'else if (entry.kind === "command" || stateMachine.isResetting)\n      runner.runBody(index, untilMs, proposer.givenUp.take(index));',
        replace:
          'else if (entry.kind === "command") {\n      runner.runBody(index, Infinity);\n      if (this.#replica.raft.appliedIndex === 0) runner.runBody(index, Infinity);\n    }',
      },
    ],
  },
  {
    name: "expire-by-local-clock",
    summary: "keys expire by each node's own clock",
    edits: [
      {
        file: "node/replica/applier.ts",
        find: "stateMachine.beginEntry(entry, plan, true);",
        replace:
          "stateMachine.beginEntry({ ...entry, stampMs: Math.max(this.#options.clock.wallMs(), stateMachine.keyspace.clockMs) }, plan);",
      },
    ],
  },
  {
    name: "stamps-go-back",
    summary: "a new leader with a slow clock takes the replicated time back",
    edits: [
      {
        file: "node/replica/log-time.ts",
        find: "if (wallMs >= lastMs) return wallMs;",
        replace: "if (wallMs >= 0) return wallMs;",
      },
      {
        file: "raft/raft.ts",
        find: "return appendAsLeader(state, kind, Math.max(stampMs, state.log.lastStampMs), record);",
        replace: "return appendAsLeader(state, kind, stampMs, record);",
      },
      {
        file: "storage/log/record-writer.ts",
        find: '      assert(followsInTime(entry, stampMs), "stamps that go back only at a reset");\n',
        replace: nothing,
      },
    ],
  },
];

/** What stands for the log once that is shortened. */
const snapshots: readonly Mutant[] = [
  {
    name: "snapshot-without-sync",
    summary: "the log is shortened before the snapshot that stands for it is on the disk",
    edits: [
      {
        file: "storage/snapshots/snapshot-file.ts",
        find: "    const size = this.end();\n    this.#file.sync();\n",
        replace: "    const size = this.end();\n",
      },
      {
        file: "node/snapshots/live-snapshot.ts",
        find: "    this.#sync(() => this.#end(size));\n",
        replace: "    this.#end(size);\n",
      },
    ],
  },
  {
    name: "snapshot-of-changing-keys",
    summary: "a snapshot has keys as they are when it comes to them",
    edits: [
      {
        file: "keyspace/snapshots/keys-fork.ts",
        find: "sequence > this.#reached && rows.versionOf(row) <= this.#revision",
        replace: "sequence > this.#reached",
      },
      {
        file: "keyspace/snapshots/keys-fork.ts",
        find: "entry.version <= this.#revision && entry.sequence > this.#reached",
        replace: "entry.sequence < 0",
      },
    ],
  },
  {
    name: "snapshot-without-directory-sync",
    summary: "the log is shortened before the name of the snapshot is on the disk",
    edits: [
      {
        file: "storage/snapshots/snapshot-store.ts",
        find: "this.#disk.syncDirectoryInBackground(this.#directory, ",
        replace: "this.#disk.syncDirectoryInBackground(this.#directory.replace(/.snapshots$/, ''), ",
      },
    ],
  },
  {
    name: "snapshot-over-newer-state",
    summary: "a new leader sends its snapshot to all, and it takes the place of newer state",
    edits: [
      {
        file: "raft/replication.ts",
        find: "if (progress.nextIndex < log.firstIndex) {",
        replace: "if (progress.matchIndex + 1 < log.firstIndex) {",
      },
      {
        file: "raft/install-snapshot.ts",
        find: "return index > state.commitIndex && !state.log.matches(index, term);",
        replace: "return !state.log.matches(index, term);",
      },
    ],
  },
  {
    name: "snapshot-without-membership",
    summary: "a snapshot has the configuration of the one before it",
    edits: [
      {
        file: "node/snapshots/snapshot-head.ts",
        find: "membership: membershipAt(replica, files, index)",
        replace: "membership: files.snapshots.newest?.membership ?? membershipAt(replica, files, index)",
      },
    ],
  },
  {
    name: "forget-installation",
    summary: "a node that ended while it installed a snapshot goes on without it",
    edits: [
      {
        file: "storage/snapshots/snapshot-store.ts",
        find: "if (names.includes(installingName)) ",
        replace: "if (names.length < 0) ",
      },
    ],
  },
  {
    name: "snapshot-one-entry-early",
    summary: "the last entry that a snapshot covers is applied once more",
    edits: [
      {
        file: "state-machine/state-machine.ts",
        find: "    this.#begunIndex = head.point.index;\n",
        replace: "    this.#begunIndex = head.point.index - 1;\n",
      },
    ],
  },
  {
    name: "snapshot-without-deadlines",
    summary: "keys that come out of a snapshot never expire",
    edits: [
      {
        file: "keyspace/snapshots/snapshot-loader.ts",
        find: "value: 0, expireAtMs, version,",
        replace: "value: 0, expireAtMs: 0 * expireAtMs, version,",
      },
    ],
  },
  {
    name: "snapshot-without-versions",
    summary: "keys that come out of a snapshot are taken for unchanged since long ago",
    edits: [
      {
        file: "keyspace/snapshots/snapshot-loader.ts",
        find: "value: 0, expireAtMs, version, sequence, rawEncoded };",
        replace: "value: 0, expireAtMs, version: 1, sequence, rawEncoded };",
      },
    ],
  },
];

export const mutants: readonly Mutant[] = [
  ...machines,
  ...durability,
  ...consensus,
  ...slowDisks,
  ...smallDisks,
  ...answers,
  ...leases,
  ...followerReads,
  ...sessions,
  ...application,
  ...snapshots,
  ...counters,
  ...moves,
  ...shardedClusters,
  ...takeovers,
  ...archive,
  ...crossShard,
  ...feeds,
  ...gateways,
  ...betweenFeatures,
  ...pinsAndSearch,
  ...tiers,
  ...witnesses,
];
