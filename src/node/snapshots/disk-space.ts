// How much of its volume a node needs so that it can always compact its log, and what is left. With S the size of the next snapshot:
//
//   capacity   what the node can use for snapshots and the log: the free space, its reserve, and what those take now
//   margin     what the log needs between two snapshots: an eighth of S and of the tier, and 2 MB
//   slack      capacity - 2 S - margin. A compaction does not change it. Below 0 the disk is *nearly full*, and the data must not grow.
//   headroom   free space + reserve - S: what the log may take before the next snapshot no longer fits. A compaction restores it.
//
// The reserve (storage/disk/disk-reserve.ts) holds S and half of the margin, so neither another node nor another program can take that.
// As the slack shrinks, snapshots come sooner, segments get smaller, less of the covered log is kept, and the tier is compacted earlier.
// space/entry-gate.ts keeps the log within the headroom, and space/growth-limit.ts the data within the slack.
//
// With a tier, a write that adds no data takes headroom too: the value is stored again, and its old space is free only after the tier has been
// compacted and a checkpoint has been written. So, in shares of the margin:
//
//   headroom below 3/4   the tier is compacted at fewer dead bytes
//   headroom below 1/2   entries wait for that compaction and the checkpoint, which use the rest
//   space below 1/4      the tier takes no more values. Only a single entry that rewrites very much gets this far.

import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import { humanBytes } from "../../base/numbers/human-bytes.ts";
import type { LogIndex } from "../../raft/types.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import { lastResortBytes } from "../../storage/disk/disk-reserve.ts";
import { DiskError } from "../../storage/disk/disk.ts";
import type { Replica } from "../replica/replica.ts";
import { filesOf, type Tiering } from "../tier/tiering.ts";
import { SnapshotEstimate } from "./snapshot-estimate.ts";
import { needsCheckpoint } from "./state-file.ts";

export interface DiskSpaceOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly logger: Logger;
  readonly files: Pick<NodeFiles, "log" | "reserve" | "snapshots">;
  /** Not used before `update`. */
  readonly member: {
    readonly compactor: { compactIfDue(): void };
    readonly replica: Replica;
    readonly tiering: Tiering;
    wake(): void;
  };
}

/** A snapshot that is being written. */
interface Making {
  readonly index: LogIndex;
  /** As estimated. */
  readonly sizeBytes: number;
  /** `DiskReserve.snapshotBytes` at its start. */
  readonly startBytes: number;
}

const marginShare = 1 / 8;
/** The least margin, unless so many segments of the configured size are less. */
const marginBytesMin = 2 * 1024 * 1024;
const marginSegments = 16;
/** A node with more room for growth than this counts as having no limit, and checks only periodically. */
const growthBytesMax = 1024 * 1024 * 1024;
/** The shares of the margin in the file's header. */
const tierShares = { eager: 3 / 4, waiting: 1 / 2, stopped: 1 / 4 } as const;
/** A request of 30 bytes can make the tier store a value of 24 kB again, or four pages. */
const rewriteFactor = 1024;
/** Data that hover around the limit must not fill the node's log with lines about it. */
const reportIntervalMs = 10_000;

/** One for each member. Its figures are those of the last `update`, except for the headroom. */
export class DiskSpace {
  marginBytes = 0;
  slackBytes = 0;
  isNearlyFull = false;
  /** The headroom that waiting entries need; 0 while none wait. */
  wantedBytes = 0;
  readonly #options: DiskSpaceOptions;
  readonly #estimate: SnapshotEstimate;
  /** Deleted files whose space is being freed. */
  #removedBytes = 0;
  /** About what a snapshot would free, or correct in the estimate. */
  #changedBytes = 0;
  /** Files of the tier that only the checkpoint needs. */
  #retainedBytes = 0;
  #hasTier = false;
  #making: Making | null = null;
  /** What the snapshot after that one needs beyond the space that this one frees. */
  #laterBytes = 0;
  #hasFailed = false;
  /** The next snapshot does not fit, even without the covered part of the log; or the last has failed, and the next barely fits. */
  #isStuck = false;
  /** The space that the leader's snapshot needs, if it did not fit and this node has not continued since; else 0. */
  #refusedBytes = 0;
  #isReported = false;
  #nextReportMs = 0;

  constructor(options: DiskSpaceOptions) {
    this.#options = options;
    this.#estimate = new SnapshotEstimate(options.files.snapshots.newest);
    // Opening the directory has deleted unfinished files.
    options.files.reserve.forgetMeasurements();
    this.#compute(0, 0);
  }

  get reserveBytes(): number {
    return this.#options.files.reserve.heldBytes;
  }

  get headroomBytes(): number {
    const { availableBytes } = this.#options.files.reserve;
    return availableBytes + this.#removedBytes - this.#unwrittenBytes - this.#laterBytes;
  }

  /** The headroom includes space that is not free yet. */
  get isFreeing(): boolean {
    return this.#removedBytes > 0;
  }

  /** The log should take no space that it can do without. */
  get isTight(): boolean {
    return this.headroomBytes < this.marginBytes;
  }

  /** Entries wait for space, or soon will. */
  get isStarved(): boolean {
    return this.headroomBytes < Math.max(this.marginBytes / 4, this.wantedBytes);
  }

  /** By how much the data may still grow: 0 while the disk is nearly full, Infinity while it is far from that. */
  get growthBytes(): number {
    if (this.isNearlyFull) return 0;
    // With a part of the margin, so that usual writes are refused only once the node reports it.
    const bytes = Math.floor(this.slackBytes / 2 + this.marginBytes / 4);
    return bytes > growthBytesMax ? Infinity : bytes;
  }

  /** Growth is refused soon, so a node with more space should lead. */
  get isShort(): boolean {
    return this.growthBytes <= this.marginBytes;
  }

  /** `growthBytes` for the leader, which does not know what this follower has yet to apply. */
  get reportedGrowthBytes(): number {
    const { growthBytes } = this;
    if (growthBytes === 0 || growthBytes === Infinity) return growthBytes;
    return Math.max(
      Math.floor(this.marginBytes / 4),
      growthBytes - this.#options.member.replica.unappliedBytes,
    );
  }

  /** How much more free space would let the node compact its log and take all writes; 0 if it needs none. */
  get missingBytes(): number {
    const forGrowth = this.isNearlyFull ? this.marginBytes / 8 - this.slackBytes : 0;
    const forSnapshot = this.#isStuck ? this.marginBytes / 2 - this.headroomBytes : 0;
    return Math.ceil(
      Math.max(forGrowth, forSnapshot, this.#refusedBytes - this.#options.files.reserve.availableBytes),
    );
  }

  /** The space for the next snapshot as a multiple of its size. */
  get fit(): number {
    return this.#options.files.reserve.availableBytes / this.#nextBytes;
  }

  /** The most that the log may keep of the entries that a snapshot covers. */
  get keptBytesMax(): number {
    return Math.max(this.slackBytes - this.marginBytes, this.marginBytes / 8);
  }

  /** The dead bytes from which the tier is compacted at the latest. Null while there is no space to move pages to. */
  get deadBytesMax(): number | null {
    const { headroomBytes, marginBytes } = this;
    if (headroomBytes < marginBytes / 8) return null;
    const isEager = headroomBytes + this.#retainedBytes < marginBytes * tierShares.eager;
    return isEager ? marginBytes / 8 : Math.max(this.slackBytes, marginBytes) / 2;
  }

  /** Entries wait while the tier's dead bytes are being freed. */
  get isTierShort(): boolean {
    return this.#hasTier && this.headroomBytes < this.marginBytes * tierShares.waiting;
  }

  /** The rest of the disk is for the log. */
  get isTierStopped(): boolean {
    return (
      this.#options.files.reserve.availableBytes - lastResortBytes < this.marginBytes * tierShares.stopped
    );
  }

  /** The size of the entries that may be unapplied at once, for the values that they may make the tier store again. */
  get unappliedBytesMax(): number {
    if (!this.#hasTier || this.growthBytes === Infinity) return Infinity;
    // Batches are cut before they wait, so the limit must still hold when less is left.
    return Math.max(this.slackBytes / 2, this.marginBytes / 16) / rewriteFactor;
  }

  /** The writes that may use the rest of the disk. Once a checkpoint has failed for lack of space, that rest is kept for those that make the next one smaller. */
  get admittedWrites(): "all" | "deletions" | "flushes" {
    if (!this.#hasTier || !this.#hasFailed || !this.#isStuck) return "all";
    const { availableBytes, uncountedBytes } = this.#options.files.reserve;
    // A retry of the checkpoint takes space for a moment.
    const bytes = availableBytes + uncountedBytes + this.#writtenBytes + this.#removedBytes - lastResortBytes;
    if (bytes >= this.marginBytes * tierShares.waiting) return "all";
    return bytes >= this.marginBytes / 16 ? "deletions" : "flushes";
  }

  /** A snapshot is due now, or the next one might not fit. */
  get isSnapshotDue(): boolean {
    const changedBytes = this.#changedBytes;
    if (this.isStarved && this.#droppableBytes > 0) return true;
    return changedBytes >= this.marginBytes / 4 && (changedBytes > this.slackBytes / 2 || this.isTight);
  }

  /** The same for the files of the tier that only the checkpoint needs. A new one frees them even without new entries. */
  get isTierDue(): boolean {
    if (this.isTierShort) return this.#retainedBytes > 0;
    return this.#retainedBytes > Math.max(this.marginBytes / 4, this.isTight ? 0 : this.slackBytes / 2);
  }

  /** Throws a DiskError that says how much to free, unless a received snapshot fits beside this node's own and the smallest log. */
  require(path: string, sizeBytes: number): void {
    const { reserve } = this.#options.files;
    reserve.measure();
    const ownBytes = this.#making === null ? 0 : this.#unwrittenBytes;
    const missingBytes = Math.ceil(sizeBytes + ownBytes + lastResortBytes / 2 - reserve.availableBytes);
    if (missingBytes <= 0) return;
    this.#refusedBytes = sizeBytes + lastResortBytes / 2;
    throw new DiskError(`find ${humanBytes(missingBytes)} more for`, path, "ENOSPC");
  }

  /** A snapshot of the applied state has been begun, or that state has been loaded from one. */
  snapshotBegun(): void {
    const { files, member } = this.#options;
    const { appliedIndex: index, keyspace } = member.replica.stateMachine;
    this.#recount();
    this.#estimate.begun(keyspace);
    this.#making = { index, sizeBytes: this.#nextBytes, startBytes: files.reserve.snapshotBytes };
  }

  /** That snapshot is in force, or has been given up. */
  snapshotEnded(isInForce: boolean): void {
    this.#making = null;
    this.#hasFailed = !isInForce;
    if (isInForce) {
      this.#refusedBytes = 0;
      this.#estimate.adopted(this.#options.files.snapshots.newest);
    }
    this.update();
  }

  /** Entries have been applied. Cheap while there is much space. */
  applied(): void {
    this.#refusedBytes = 0;
    if (this.growthBytes === Infinity && !this.isTight) return;
    this.#recount();
    if (this.isSnapshotDue) this.#options.member.compactor.compactIfDue();
  }

  /** To be called periodically. */
  tick(): void {
    this.#options.files.reserve.endPeriod();
    this.update();
  }

  /** Measures the volume, and resizes the reserve. */
  update(): void {
    const { files, member } = this.#options;
    files.reserve.measure();
    this.#recount();
    const isResizing = member.replica.stateMachine.isLoaded && this.#resizeReserve();
    // An idle node would measure only every few seconds.
    if (isResizing || this.isNearlyFull) member.wake();
    this.#report();
  }

  get #nextBytes(): number {
    return this.#estimate.nextBytes + lastResortBytes;
  }

  get #writtenBytes(): number {
    return this.#making === null ? 0 : this.#options.files.reserve.snapshotBytes - this.#making.startBytes;
  }

  get #unwrittenBytes(): number {
    return Math.max(0, (this.#making?.sizeBytes ?? this.#nextBytes) - this.#writtenBytes);
  }

  get #coveredIndex(): number {
    return this.#options.files.snapshots.newest?.point.index ?? 0;
  }

  /** The segments that a new snapshot would cover, and the one in force does not. */
  get #droppableBytes(): number {
    const { log, stateMachine } = this.#options.member.replica;
    return log.row.fileBytesUpTo(stateMachine.appliedIndex) - log.row.fileBytesUpTo(this.#coveredIndex);
  }

  #recount(): void {
    const { member } = this.#options;
    const { log, stateMachine } = member.replica;
    const { isLoaded, keyspace } = stateMachine;
    const { tier } = keyspace;
    const { retainedBytes, removedBytes } = member.tiering.directory;
    this.#retainedBytes = retainedBytes;
    this.#hasTier = needsCheckpoint(keyspace) || retainedBytes > 0;
    if (isLoaded) {
      const loggedBytes = Math.max(0, log.sizeBytesAfter(this.#coveredIndex) - member.replica.unappliedBytes);
      this.#estimate.update(keyspace, loggedBytes);
      this.#changedBytes =
        Math.max(loggedBytes, this.#droppableBytes) + this.#estimate.changedBytes + this.#retainedBytes;
    }
    this.#compute(tier === null ? 0 : filesOf(tier).segments.liveBytes, removedBytes);
  }

  #compute(tierBytes: number, removedOfTierBytes: number): void {
    const { log, reserve, snapshots } = this.#options.files;
    const marginBytes =
      (this.#estimate.nextBytes + tierBytes) * marginShare +
      Math.min(marginBytesMin, marginSegments * log.segmentSizeBytes);
    this.marginBytes = marginBytes;
    this.#removedBytes = log.removedBytes + snapshots.removedBytes + removedOfTierBytes;
    const oldBytes = snapshots.newest?.sizeBytes ?? 0;
    const takenBytes = oldBytes + this.#writtenBytes + log.fileBytes + this.#retainedBytes;
    const capacityBytes = reserve.availableBytes + this.#removedBytes + takenBytes;
    this.slackBytes = capacityBytes - 2 * this.#nextBytes - marginBytes;
    const coveredBytes = log.row.fileBytesUpTo(this.#making?.index ?? this.#coveredIndex);
    this.#laterBytes =
      this.#making === null
        ? 0
        : Math.max(0, this.#nextBytes - oldBytes - coveredBytes - this.#retainedBytes);
    const { headroomBytes } = this;
    // During a snapshot, entries wait for the headroom.
    if (this.#making === null)
      this.#isStuck = headroomBytes + coveredBytes < (this.#hasFailed ? marginBytes / 2 : 0);
    this.isNearlyFull =
      this.#isStuck ||
      this.#refusedBytes > reserve.availableBytes ||
      this.slackBytes < (this.isNearlyFull ? marginBytes / 8 : 0);
    // The last of the headroom is taken in smaller pieces.
    const usualBytes = Math.max(headroomBytes, marginBytes) / 8;
    const segmentBytes = headroomBytes > 0 ? Math.min(usualBytes, headroomBytes / 2) : usualBytes;
    log.limitSegments(Math.min(segmentBytes, (reserve.availableBytes + this.#removedBytes) / 4));
  }

  /** True if it takes another step. It changes by an eighth of the margin at least, so that most ticks leave the file alone. */
  #resizeReserve(): boolean {
    const { reserve } = this.#options.files;
    const { marginBytes } = this;
    const leastBytes = this.#nextBytes + marginBytes / 2;
    // What a snapshot has used is taken back from the previous one.
    if (reserve.isUsed && (this.#writtenBytes > 0 || this.isFreeing)) return false;
    if (reserve.heldBytes >= leastBytes && reserve.heldBytes <= leastBytes + marginBytes / 2) return false;
    // If the snapshot does not fit anyway, taking half of the volume's last space is enough.
    return reserve.hold(
      leastBytes + marginBytes / 8,
      this.headroomBytes < 0 ? reserve.availableBytes / 2 : marginBytes / 8,
    );
  }

  #report(): void {
    const { clock, files, logger } = this.#options;
    if (this.isNearlyFull === this.#isReported || clock.monotonicMs() < this.#nextReportMs) return;
    this.#isReported = this.isNearlyFull;
    this.#nextReportMs = clock.monotonicMs() + reportIntervalMs;
    if (!this.isNearlyFull) return logger.notice("The disk has space for more data again");
    logger.warning(
      `The disk of ${files.reserve.directory} is nearly full: the rest is needed for the log and for the next snapshot, of about ` +
        `${humanBytes(Math.ceil(this.#nextBytes))}. Delete keys, or free at least ${humanBytes(this.missingBytes)} on that volume`,
    );
  }
}
