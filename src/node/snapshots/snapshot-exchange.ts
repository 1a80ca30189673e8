// Snapshots between this node and others. As a leader it sends a snapshot or a difference (snapshot-sources.ts) to whoever needs what the log
// no longer holds. As a follower it stores what comes in, loads it beside the state at work, and only then lets the core decide:
//
//   chunks ──► file ──whole──► synced ──► loaded and verified ──► InstallSnapshot to the core ──► in the place of everything
//                                                   └──► not wanted any more, or bad: the file goes, all stays as it was
//
// A difference is first merged with this node's keys into another file, which then takes the same steps.
//
// A node that has halted at a command (replica/apply-guard.ts) also takes a snapshot of entries that it has: for the state alone.

import { messageOf } from "../../base/message-of.ts";
import { callback, startTask, type Task } from "../../base/task.ts";
import { isWitness } from "../../config/witness-role.ts";
import { mergedChunks } from "../../keyspace/snapshots/difference.ts";
import type { SnapshotHost, SnapshotId, SnapshotSink } from "../../peer/snapshots/snapshot-file.ts";
import type { Transport } from "../../peer/transport.ts";
import type { Raft } from "../../raft/raft.ts";
import { type InstallSnapshot, levelOf, type LogIndex, type NodeId, type Term } from "../../raft/types.ts";
import { lastResortBytes } from "../../storage/disk/disk-reserve.ts";
import { DiskError, type DiskFile } from "../../storage/disk/disk.ts";
import { StorageError } from "../../storage/errors.ts";
import { snapshotDamaged, SnapshotReader, type SnapshotSize } from "../../storage/snapshots/snapshot-file.ts";
import { clusterProblem, snapshotPointOf } from "../../storage/snapshots/snapshot-store.ts";
import type { Replica } from "../replica/replica.ts";
import {
  type LoadedState,
  type Loading,
  loadState,
  type PrepareTier,
} from "../../state-machine/state-loader.ts";
import type { DiskSpace } from "./disk-space.ts";
import type { Tiering } from "../tier/tiering.ts";
import type { Compactor } from "./compactor.ts";
import { SnapshotSources, type SnapshotSourcesOptions } from "./snapshot-sources.ts";
import { needsCheckpoint, type StateFile, writeStateFile } from "./state-file.ts";

/** The member that sends and gets snapshots. */
export interface ExchangingMember {
  readonly id: NodeId;
  readonly raft: Raft;
  readonly replica: Replica;
  readonly transport: Transport;
  readonly compactor: Compactor;
  readonly tiering: Tiering;
  /** As in repair/state-release.ts. */
  readonly stateRelease: { makeSpace(): boolean; snapshotUnused(): void };
  readonly slowWitnesses: { readonly skippedIndex: LogIndex };
  readonly space: Pick<DiskSpace, "fit" | "require" | "update">;
}

export interface SnapshotExchangeOptions extends Omit<SnapshotSourcesOptions, "prepared"> {
  readonly member: ExchangingMember;
  /** Puts the file in the place of this node's log and snapshot, durably. */
  readonly install: (path: string, size: SnapshotSize) => void;
}

/** A snapshot that comes in, or has, and its file. */
interface Incoming {
  readonly path: string;
  readonly file: Pick<DiskFile, "close">;
  /** Set if it was merged here. */
  readonly merged?: StateFile;
}

const compactionPauseMs = 10;

/** The exchange of one member; see the file's header. */
export class SnapshotExchange implements SnapshotHost {
  readonly sources: SnapshotSources;
  readonly #options: SnapshotExchangeOptions;
  #incoming: (Incoming & { readonly file: DiskFile }) | null = null;
  #loading: { cancel(): void } | null = null;
  /** Snapshots of others put in force since the start. */
  received = 0;
  /** Those of them that came as a difference. */
  mergedCount = 0;

  constructor(options: SnapshotExchangeOptions) {
    this.#options = options;
    this.sources = new SnapshotSources({ ...options, prepared: (to, term) => this.deliver({ to, term }) });
  }

  tick(): void {
    this.sources.tick();
  }

  restored(): void {
    this.sources.stop();
  }

  stop(): void {
    this.#loading?.cancel();
    this.sources.stop();
  }

  // ── As a leader ─────────────────────────────────────────────────────────────────────────────────────────────────

  /** The core wants `message.to` to get the newest snapshot. It repeats that until the follower has one. */
  deliver({ to, term }: Pick<InstallSnapshot, "term" | "to">): void {
    this.#options.member.transport.snapshotSender.deliver(to, term, () => this.sources.take(to, term));
  }

  /** The first entry that connected followers need which are receiving a snapshot, or catching up after one; Infinity if there are none. */
  get neededIndex(): LogIndex {
    const { raft, transport } = this.#options.member;
    let needed = this.sources.neededIndex;
    for (const { id } of transport.snapshotSender.deliveries) needed = Math.min(needed, id.index + 1);
    for (const { id, state, matchIndex } of raft.peers()) {
      const isInTouch = transport.statistics(id)?.state === "connected";
      if (isInTouch && state !== "snapshot") needed = Math.min(needed, matchIndex + 1);
    }
    return needed;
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

  create({ sizeBytes }: SnapshotId): SnapshotSink {
    const { reserve, snapshots } = this.#options.files;
    const path = snapshots.newPath("received");
    this.#options.member.space.require(path, sizeBytes);
    const file = reserve.snapshotDisk.create(path, 0);
    const incoming = { path, file };
    this.#incoming = incoming;
    return { write: (bytes, offset) => file.write(bytes, offset), discard: () => this.#discard(incoming) };
  }

  complete(_from: NodeId, _term: Term, { sizeBytes, checksum }: SnapshotId): void {
    const incoming = this.#incoming;
    if (incoming === null) return;
    incoming.file.syncInBackground((error) => {
      if (error !== null) return this.#giveUp(incoming, error);
      this.#incoming = null;
      this.#loading = startTask(this.#use(incoming, { sizeBytes, checksum }));
    });
  }

  *#use(received: Incoming, receivedSize: SnapshotSize): Task<void> {
    const { member } = this.#options;
    let incoming = received;
    let loading: Loading | null = null;
    try {
      incoming = (yield* this.#merged(received)) ?? received;
      const prepare: PrepareTier = (keyspace, head) => member.tiering.prepare(keyspace, head);
      const mayGoOn = (): boolean => member.stateRelease.makeSpace();
      const outcome = yield* callback<LoadedState | Error>((done) => {
        loading = loadState({ ...this.#options, prepare, mayGoOn }, incoming.path, done);
      });
      loading = null;
      if (outcome instanceof Error) this.#giveUp(incoming, outcome);
      else {
        this.#offer(incoming, outcome, incoming.merged?.size ?? receivedSize);
        if (outcome.keyspace === member.replica.stateMachine.keyspace) return;
        outcome.keyspace.tier?.close();
      }
    } catch (error) {
      if (incoming !== received || !(error instanceof DiskError || error instanceof StorageError))
        throw error;
      this.#giveUp(received, error);
    } finally {
      (loading as Loading | null)?.cancel();
    }
    member.stateRelease.snapshotUnused();
  }

  /** Null unless the file is a difference. That is discarded once it has been merged. */
  *#merged(received: Incoming): Task<Incoming | null> {
    const { clock, files, member } = this.#options;
    const { disk } = files.reserve;
    const reader = new SnapshotReader(disk, received.path, true);
    let path = "";
    try {
      const { kind, membership, owner, point } = reader.head;
      if (isWitness(this.#options.config) !== (kind === "witness"))
        throw snapshotDamaged(received.path, 0, "it was made for a node with another role");
      if (kind === undefined || kind === "witness") return null;
      // The disk may not have the space for two new snapshots.
      while (member.compactor.making !== null && member.space.fit < 2)
        yield* callback<void>((done) => clock.after(compactionPauseMs, done));
      const { isLoaded, keyspace } = member.replica.stateMachine;
      if (kind !== "difference" || !isLoaded)
        throw snapshotDamaged(received.path, 0, `this node cannot use a ${kind} now`);
      const isCheckpoint = needsCheckpoint(keyspace, levelOf(membership.membership));
      const head = { point, membership, owner, ...(isCheckpoint && { kind: "checkpoint" as const }) };
      const chunks = mergedChunks(reader, keyspace, isCheckpoint);
      path = files.snapshots.newPath("merged");
      const merged = yield* writeStateFile({ ...this.#options, keyspace, path, head, chunks });
      const result = { path, file: { close: () => undefined }, merged };
      path = "";
      this.#discard(received);
      return result;
    } finally {
      reader.close();
      if (path !== "") this.#attempt(() => disk.remove(path));
    }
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
    const { files, logger, member } = this.#options;
    const problem = clusterProblem(incoming.path, state.head, files.snapshots.clusterId);
    if (problem !== null) return this.#giveUp(incoming, problem);
    const receiver = member.transport.snapshotReceiver;
    const receipt = receiver.status;
    if (receipt === null) return this.#discard(incoming);
    const snapshot = snapshotPointOf(state.head);
    const { from, term } = receipt;
    const isInstalled = this.#endsHalt(snapshot)
      ? this.#adopt(incoming, state, size)
      : this.#makeLogSpace() &&
        member.replica.receiveSnapshot(
          { kind: "InstallSnapshot", from, to: member.id, term, snapshot },
          { state, install: () => this.#install(incoming, size) },
        );
    if (isInstalled) {
      incoming.file.close();
      this.received++;
      if (incoming.merged !== undefined) this.mergedCount++;
      logger.notice(`Installed the leader's snapshot at index ${snapshot.index}`);
      receiver.installed();
    } else {
      this.#discard(incoming);
      receiver.failed();
    }
  }

  /** An installation cannot be undone, so it begins only once the new log has its first segment. The old segments are freed later. */
  #makeLogSpace(): boolean {
    const { files, member } = this.#options;
    // The size of that segment depends on it.
    member.space.update();
    files.reserve.release(lastResortBytes);
    return this.#attempt(() => files.log.prepareRestart()) !== null;
  }

  #install({ merged, path }: Incoming, size: SnapshotSize): void {
    merged?.keep();
    this.#options.install(path, size);
    this.#options.member.tiering.snapshotReplaced();
  }

  /** Takes the snapshot as if this node had made it, and keeps the log, whose later entries it has acknowledged. False when the disk refuses. */
  #adopt({ merged, path }: Incoming, state: LoadedState, size: SnapshotSize): boolean {
    const { files, member } = this.#options;
    const done = (error: DiskError | null): void => {
      if (error !== null) this.failed(error);
      else if (member.compactor.making === null) member.tiering.snapshotReplaced();
    };
    merged?.keep();
    if (this.#attempt(() => files.snapshots.adopt(path, size, done)) === null) return false;
    member.replica.resumeFrom(state);
    return true;
  }

  #giveUp(incoming: Incoming, error: Error): void {
    // The advice in the error applies to a node's own files, and not to a received one.
    const finding = error instanceof StorageError ? error.finding : messageOf(error);
    this.#options.logger.warning(`The received snapshot cannot be used: ${finding}`);
    this.#discard(incoming);
    this.#options.member.transport.snapshotReceiver.failed();
  }

  #discard(incoming: Incoming): void {
    if (this.#incoming === incoming) this.#incoming = null;
    incoming.merged?.drop();
    this.#attempt(() => {
      incoming.file.close();
      this.#options.disk.remove(incoming.path);
    });
  }

  /** Null after a disk error, which only makes this snapshot fail. */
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
