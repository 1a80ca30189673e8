// Snapshots between this node and others. As a leader it opens the one in force for whoever needs what the log no longer
// holds. As a follower it stores what comes in, loads it beside the state at work, and only then lets the core decide:
//
//   chunks ──► file ──whole──► synced ──► loaded and verified ──► InstallSnapshot to the core ──► in the place of everything
//                                                   └──► not wanted any more, or bad: the file goes, all stays as it was
//
// A node that has halted at a command (replica/apply-guard.ts) also takes a snapshot of entries that it has: for the state alone.

import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import { messageOf } from "../../base/message-of.ts";
import type {
  SnapshotHost,
  SnapshotId,
  SnapshotSink,
  SnapshotSource,
} from "../../peer/snapshots/snapshot-file.ts";
import type { Transport } from "../../peer/transport.ts";
import type { Raft } from "../../raft/raft.ts";
import type { InstallSnapshot, LogIndex, NodeId, Term } from "../../raft/types.ts";
import { type Disk, DiskError, type DiskFile } from "../../storage/disk/disk.ts";
import { StorageError } from "../../storage/errors.ts";
import type { SnapshotSize } from "../../storage/snapshots/snapshot-file.ts";
import {
  clusterProblem,
  type SnapshotStore,
  snapshotPointOf,
} from "../../storage/snapshots/snapshot-store.ts";
import type { Replica } from "../replica/replica.ts";
import { type LoadedState, type LoadingOptions, loadState } from "../replica/state-loader.ts";
import type { Compactor } from "./compactor.ts";

/** The member that sends and gets snapshots. */
export interface ExchangingMember {
  readonly id: NodeId;
  readonly raft: Raft;
  readonly replica: Replica;
  readonly transport: Transport;
  readonly compactor: Compactor;
}

export interface SnapshotExchangeOptions extends Pick<LoadingOptions, "prepare"> {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly disk: Disk;
  readonly snapshots: SnapshotStore;
  readonly member: ExchangingMember;
  /** Puts the file in the place of this node's log and snapshot, durably. */
  readonly install: (path: string, size: SnapshotSize) => void;
}

/** A snapshot that comes in, or has, and its file. */
interface Incoming {
  readonly path: string;
  readonly file: DiskFile;
}

/** The exchange of one member; see the file's header. */
export class SnapshotExchange implements SnapshotHost {
  readonly #options: SnapshotExchangeOptions;
  #incoming: Incoming | null = null;
  #loading: { cancel(): void } | null = null;
  /** Snapshots of others put in force since the start. */
  received = 0;

  constructor(options: SnapshotExchangeOptions) {
    this.#options = options;
  }

  stop(): void {
    this.#loading?.cancel();
  }

  // ── As a leader ─────────────────────────────────────────────────────────────────────────────────────────────────

  /** The core wants `message.to` to have the newest snapshot; it says so again and again until it has one. */
  deliver({ to, term }: Pick<InstallSnapshot, "term" | "to">): void {
    this.#options.member.transport.snapshotSender.deliver(to, term, () => this.#open());
  }

  /**
   * The first entry that followers in touch still need, which are getting a snapshot or have one and catch up; Infinity when
   * there are none.
   */
  get neededIndex(): LogIndex {
    const { raft, transport } = this.#options.member;
    let needed = Infinity;
    for (const { id } of transport.snapshotSender.deliveries) needed = Math.min(needed, id.index + 1);
    for (const { id, state, matchIndex } of raft.peers()) {
      const isInTouch = transport.statistics(id)?.state === "connected";
      if (isInTouch && state !== "snapshot") needed = Math.min(needed, matchIndex + 1);
    }
    return needed;
  }

  #open(): SnapshotSource | null {
    const { snapshots } = this.#options;
    const newest = snapshots.newest;
    // Its checksum is known once this node has loaded it itself.
    if (newest === null || newest.checksum === null) return null;
    const { path, point, sizeBytes, checksum } = newest;
    const file = this.#attempt(() => snapshots.openNewest());
    if (file === null) return null;
    return {
      id: { index: point.index, term: point.term, sizeBytes, checksum },
      read: (into, offset) => {
        if (file.read(into, offset) < into.length) throw new DiskError("read", path, "EIO");
      },
      close: () => file.close(),
    };
  }

  // ── As a follower ───────────────────────────────────────────────────────────────────────────────────────────────

  leads(term: Term): boolean {
    const { raft } = this.#options.member;
    return raft.role === "leader" && raft.currentTerm === term;
  }

  currentTerm(): Term {
    return this.#options.member.raft.currentTerm;
  }

  wants(id: SnapshotId): boolean {
    return this.#options.member.raft.wantsSnapshot(id) || this.#endsHalt(id);
  }

  /** Whether this node has halted at an entry that the snapshot covers, and has all entries that it covers. */
  #endsHalt({ index, term }: Pick<SnapshotId, "index" | "term">): boolean {
    const { raft, replica } = this.#options.member;
    const { guard, log } = replica;
    if (guard.halt === null || index < guard.halt.index) return false;
    // With log-fsync off, nothing else would sync the log.
    if (index > log.durableIndex) replica.syncSoon();
    return (
      index <= Math.min(raft.commitIndex, raft.stableIndex, log.durableIndex) && log.termAt(index) === term
    );
  }

  create(): SnapshotSink {
    const { disk, snapshots } = this.#options;
    const path = snapshots.newPath("received");
    const file = disk.create(path, 0);
    const incoming = { path, file };
    this.#incoming = incoming;
    return { write: (bytes, offset) => file.write(bytes, offset), discard: () => this.#discard(incoming) };
  }

  complete(_from: NodeId, _term: Term, { sizeBytes, checksum }: SnapshotId): void {
    const incoming = this.#incoming;
    if (incoming === null) return;
    incoming.file.syncInBackground((error) => {
      if (error !== null) return this.#giveUp(incoming, error);
      this.#loading = loadState(this.#options, incoming.path, (outcome) => {
        this.#loading = null;
        if (outcome instanceof Error) this.#giveUp(incoming, outcome);
        else {
          this.#offer(incoming, outcome, { sizeBytes, checksum });
          const { keyspace } = outcome;
          if (keyspace !== this.#options.member.replica.stateMachine.keyspace) keyspace.tier?.close();
        }
      });
    });
  }

  failed(error: unknown): void {
    if (!(error instanceof DiskError || error instanceof StorageError)) throw error;
    this.#options.logger.warning(`Snapshot transfer failed: ${error.message}`);
  }

  doubted(): void {
    this.#options.member.compactor.renew();
  }

  /** Lets the core decide, on behalf of the leader that asked last: it may have changed while the snapshot was loaded. */
  #offer(incoming: Incoming, state: LoadedState, size: SnapshotSize): void {
    const { install, logger, member, snapshots } = this.#options;
    const problem = clusterProblem(incoming.path, state.head, snapshots.clusterId);
    if (problem !== null) return this.#giveUp(incoming, problem);
    const receiver = member.transport.snapshotReceiver;
    const receipt = receiver.status;
    if (receipt === null) return this.#discard(incoming);
    const snapshot = snapshotPointOf(state.head);
    const { from, term } = receipt;
    const isInstalled = this.#endsHalt(snapshot)
      ? this.#adopt(incoming, state, size)
      : member.replica.receiveSnapshot(
          { kind: "InstallSnapshot", from, to: member.id, term, snapshot },
          { state, install: () => install(incoming.path, size) },
        );
    if (isInstalled) {
      this.#incoming = null;
      incoming.file.close();
      this.received++;
      logger.notice(`Installed the leader's snapshot at index ${snapshot.index}`);
      receiver.installed();
    } else {
      this.#discard(incoming);
      receiver.failed();
    }
  }

  /** Takes the snapshot as if this node had made it, and keeps the log, whose later entries it has acknowledged. False when the disk refuses. */
  #adopt({ path }: Incoming, state: LoadedState, size: SnapshotSize): boolean {
    const { member, snapshots } = this.#options;
    const done = (error: DiskError | null): void => {
      if (error !== null) this.failed(error);
    };
    if (this.#attempt(() => snapshots.adopt(path, size, done)) === null) return false;
    member.replica.resumeFrom(state);
    return true;
  }

  #giveUp(incoming: Incoming, error: Error): void {
    // The way out that the error names is for a node's own files.
    const finding = error instanceof StorageError ? error.finding : messageOf(error);
    this.#options.logger.warning(`The received snapshot cannot be used: ${finding}`);
    this.#discard(incoming);
    this.#options.member.transport.snapshotReceiver.failed();
  }

  #discard(incoming: Incoming): void {
    if (this.#incoming === incoming) this.#incoming = null;
    this.#attempt(() => {
      incoming.file.close();
      this.#options.disk.remove(incoming.path);
    });
  }

  /** Null when the disk refuses, which costs this snapshot and nothing else. */
  #attempt<Result>(action: () => Result): Result | null {
    try {
      return action();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#options.logger.warning(error.message);
      return null;
    }
  }
}
