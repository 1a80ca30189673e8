// When the next snapshot or checkpoint is due:
//
//   the log has grown     by `log-max-file-size`, or by the size of the last file if that is more. So however large the data are, writing
//                         them again and again costs about as much as the log. A checkpoint leaves most of the data where they are, and
//                         waits for a few times its size.
//   a replay is slow      the entries since the last one have taken longer to apply than the next will take to write
//   the data have shrunk  to half, or the segments that only the checkpoint needs take a quarter as much as the live ones
//   the tier was changed  a node with a tier has a snapshot, or one without has a checkpoint
//   a file was deleted    that the checkpoint needs, once compaction has moved its pages
//   a follower is full    and a snapshot may fit where its entries do not: the data have shrunk, or those entries are large
//
// When disk space is short, disk-space.ts asks for further ones.

import type { Config } from "../../config/config.ts";
import { compactionBytesOf } from "../../config/witness-role.ts";
import type { LogIndex } from "../../raft/types.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import type { Replica } from "../replica/replica.ts";
import { filesOf } from "../tier/tiering.ts";
import { needsCheckpoint } from "./state-file.ts";

export interface SnapshotTriggersOptions {
  readonly config: Config;
  readonly files: Pick<NodeFiles, "identity" | "snapshots">;
  readonly replica: Pick<Replica, "log" | "raft" | "stateMachine">;
}

const checkpointFactor = 3;
/** Nodes begin at one of so many sizes of the log, from one to one and a half of what is enough. */
const patienceSteps = 8;
/** A turn of applying the log that takes so long has met a slow command. Other turns count less. */
const slowTurnMs = 250;
const usualTurnShare = 1 / 3;
/** Entries are worth a snapshot when together they took this long, and as long as writing the data at this rate. */
const replayMsMin = 1000;
const snapshotBytesPerMs = 50_000;
const retainedShareMax = 0.25;
/** For a full follower: the share by which the data have shrunk from their peak, and their share that its missing entries take. */
const shrunkShareMin = 1 / 8;
const missingShareMin = 1 / 4;

/** One for each compactor. Nothing is due while `log-max-file-size` is 0. */
export class SnapshotTriggers {
  readonly #options: SnapshotTriggersOptions;
  /** What the entries since the last snapshot was begun have taken, and the one with which that became too much. */
  #replayMs = 0;
  #slowIndex: LogIndex = 0;
  /** The size of the data in the snapshot in force, or more. */
  #dataBytes = 0;
  /** The most since then. */
  #peakBytes = 0;

  constructor(options: SnapshotTriggersOptions) {
    this.#options = options;
  }

  /** The size that the log may reach behind the last snapshot. */
  get enoughBytes(): number {
    const { config, files } = this.#options;
    const { kind, sizeBytes = 0 } = files.snapshots.newest ?? {};
    return Math.max(compactionBytesOf(config), sizeBytes * (kind === "checkpoint" ? checkpointFactor : 1));
  }

  /** What was written since the last snapshot, in such sizes. */
  get logSizes(): number {
    return this.#isOn ? this.#options.replica.log.sizeBytesAfter(this.#coveredIndex) / this.enoughBytes : 0;
  }

  /** Not at the same size on all nodes, so that a majority has its disks for itself. */
  get isLogLong(): boolean {
    return this.logSizes >= 1 + (this.#options.files.identity.nodeId % patienceSteps) / (2 * patienceSteps);
  }

  /** The entry that a snapshot is to cover so that a restart does not repeat slow commands; 0 for none. */
  get slowIndex(): LogIndex {
    return this.#isOn && this.#slowIndex > this.#coveredIndex ? this.#slowIndex : 0;
  }

  /** The file in force takes much more space or time than a new one would, even at the same entry. To be read between commands. */
  get isOutdated(): boolean {
    const { config, files, replica } = this.#options;
    const { keyspace } = replica.stateMachine;
    const { newest } = files.snapshots;
    if (!this.#isOn || newest === null) return false;
    const bytesMin = compactionBytesOf(config);
    const { dataBytes, tier } = keyspace;
    if (this.#dataBytes - dataBytes > Math.max(bytesMin, dataBytes)) return true;
    if (newest.kind !== "checkpoint")
      return needsCheckpoint(keyspace) && newest.sizeBytes > bytesMin + 2 * keyspace.residentBytes;
    if (!keyspace.hasColdValues) return true;
    const { directory, segments } = filesOf(tier!);
    if (directory.lacksNamedFile)
      return segments.all.every(({ liveBytes, number }) => liveBytes === 0 || !directory.isMissing(number));
    return directory.retainedBytes > Math.max(bytesMin, segments.liveBytes * retainedShareMax);
  }

  /** This node leads, and a new snapshot may let a full follower continue. */
  get isWantedByFollower(): boolean {
    const { log, raft, stateMachine } = this.#options.replica;
    const { dataBytes } = stateMachine.keyspace;
    return raft.peers().some(({ full, matchIndex }) => {
      if (!full || !this.#isOn || matchIndex >= stateMachine.appliedIndex) return false;
      if (dataBytes < this.#peakBytes * (1 - shrunkShareMin)) return true;
      return matchIndex >= this.#coveredIndex && log.sizeBytesAfter(matchIndex) > dataBytes * missingShareMin;
    });
  }

  /** A turn of applying the log has taken `tookMs`. */
  applied(tookMs: number): void {
    this.#peakBytes = Math.max(this.#peakBytes, this.#options.replica.stateMachine.keyspace.dataBytes);
    this.#replayMs += tookMs * (tookMs < slowTurnMs ? usualTurnShare : 1);
    if (this.#replayMs < replayMsMin || this.#slowIndex > this.#coveredIndex) return;
    const { appliedIndex, isWithinEntry, keyspace } = this.#options.replica.stateMachine;
    const writtenBytes = needsCheckpoint(keyspace) ? keyspace.residentBytes : keyspace.dataBytes;
    if (this.#replayMs >= writtenBytes / snapshotBytesPerMs)
      this.#slowIndex = appliedIndex + Number(isWithinEntry);
  }

  /** A snapshot of the applied state has been begun, or that state has been loaded from one. */
  covered(): void {
    this.#replayMs = 0;
    this.#dataBytes = this.#options.replica.stateMachine.keyspace.dataBytes;
    this.#peakBytes = this.#dataBytes;
  }

  get #isOn(): boolean {
    return compactionBytesOf(this.#options.config) > 0;
  }

  get #coveredIndex(): LogIndex {
    return this.#options.files.snapshots.newest?.point.index ?? 0;
  }
}
