// The Raft log on disk: a row of segments (segment.ts), of which the last one takes the records (record.ts). Opening one
// after a crash is recovery.ts. What must not be known here: who leads, and what an entry says.
//
//   append ──► one positional write per segment touched ──► readable in the mapping at once, also for sending
//   sync / syncInBackground ──► durableIndex moves
//
// Only the last segment with a name ever holds anything that is not synced: the next one takes records at once, and gets its name when the
// full one and its own header are on disk (segment-naming.ts). Truncation notes what it is about to do (truncation-intent.ts). A DiskError
// while appending leaves the log as it was, but for what was to be overwritten, with two exceptions after which it refuses all further
// work, because nobody can tell what the disk holds: a failed sync, and a failure in the middle of changing segments or of undoing.
//
// Running out of space: a segment's blocks are allocated when it is made, so on ext4 and XFS only making one can fail, before anything was
// written; `reserve` finds out in advance. Commands never fill a segment to its end: what is no command (the first entry of a term, a
// configuration) has some room of its own there, so that a full node can still be restarted, elected and removed. File systems that never
// overwrite in place (Btrfs, ZFS) can fail any write; then undoing may fail as well, and the node has to be started again once there is
// space.
//
// Measured on the development machine (2 cores, shared; ext4 on a virtual disk), medians of a quiet and a busy run:
//
//                         append            append + sync    append + background sync
//   record of 160 bytes   0.003 ms          0.11-0.15 ms     0.15-0.19 ms
//   record of 100 kB      0.011 ms          0.15-0.19 ms
//   100 records at once   0.07-0.09 ms
//
// Opening a log of 126,600 entries (80 MB) takes 45-63 ms, making a segment of 64 MiB 44-110 ms, a truncation 0.3-0.7 ms.

import { assert } from "../../base/assert.ts";
import type { Entry, LogIndex, LogView, MembershipRecord, NodeId, Term } from "../../raft/types.ts";
import { completed, type Sliced } from "../../base/slices.ts";
import { type Disk, DiskError, failureOf, type SyncEnded } from "../disk/disk.ts";
import { logMissing } from "../errors.ts";
import type { Owner } from "../owner.ts";
import { DroppedSegments, type DroppedSegmentsOptions } from "./dropped-segments.ts";
import { type ChainPoint, chainStart, recordSizeBytes } from "./record.ts";
import { RecordWriter } from "./record-writer.ts";
import { type RecoveredLog, type RecoveryReport, recoverLog } from "./recovery.ts";
import { deletedAfter, makeSegment, segmentFromSpare } from "./segment-files.ts";
import { SegmentNaming } from "./segment-naming.ts";
import { firstSizeWithin, fittingCount, limitedSize } from "./segment-room.ts";
import type { SegmentRow } from "./segment-row.ts";
import {
  checkedSegmentSize,
  commandBytes,
  isControl,
  Segment,
  segmentHeader,
  segmentHeaderBytes,
  segmentName,
  sizeWithReserve,
} from "./segment.ts";
import { SpareSegment } from "./spare-segment.ts";
import { TruncationIntent } from "./truncation-intent.ts";

export interface LogOptions extends DroppedSegmentsOptions {
  /** Holds nothing but the log. */
  readonly directory: string;
  readonly clusterId: string;
  readonly nodeId: NodeId;
  /** Size of new segments, a multiple of 8 from 4 kB; existing ones keep theirs. */
  readonly segmentSizeBytes?: number;
  /** Every entry up to here was once durable here, and committed or claimed, so none may be missing; 0 if unknown. */
  readonly securedIndex?: LogIndex;
  /** Every entry up to here is in a snapshot, so the log may begin anywhere up to the one after. */
  readonly coveredIndex?: LogIndex;
}

export interface OpenedLog {
  readonly log: Log;
  readonly recovery: RecoveryReport;
}

/** Hears how a background sync ended: all entries up to `index`, which has `term`, are durable unless there is an error. */
export type SyncDone = (error: DiskError | null, index: LogIndex, term: Term) => void;

/** Hears that segments have been dropped, and how many bytes they had. An error is final. */
export type DropDone = (error: DiskError | null, freedBytes: number) => void;

/** The log; see the file's header. Synchronous but for `syncInBackground` and `dropBefore`, and not to be used from two places at once. */
export class Log implements LogView {
  readonly #disk: Disk;
  /** Where its files are. */
  readonly directory: string;
  /** As configured. */
  readonly segmentSizeBytes: number;
  readonly #owner: Owner;
  /** The size of new segments, unless one record needs more; see `limitSegments`. */
  segmentLimitBytes: number;
  #row: SegmentRow;
  readonly #intent: TruncationIntent;
  readonly #dropped: DroppedSegments;
  readonly #spare: SpareSegment;
  /** Of the last segment, or of one before it that is over. */
  #naming: SegmentNaming | null = null;
  #durableIndex: LogIndex;
  /** What the background sync under way will have made durable; a truncation lowers it. */
  #coveredBySync: LogIndex = 0;
  #syncing = false;
  #closed = false;
  #failure: DiskError | null = null;
  #prepareError: DiskError | null = null;
  readonly #records = new RecordWriter();

  private constructor(options: LogOptions, recovered: RecoveredLog, intent: TruncationIntent) {
    this.#disk = options.disk;
    this.directory = options.directory;
    this.#owner = { clusterId: options.clusterId, nodeId: options.nodeId };
    this.segmentSizeBytes = checkedSegmentSize(options.segmentSizeBytes);
    this.segmentLimitBytes = this.segmentSizeBytes;
    this.#row = recovered.row;
    this.#intent = intent;
    this.#dropped = new DroppedSegments(options, (error) => this.#poison(error));
    this.#spare = new SpareSegment(this.#disk, this.directory, (error) => this.#poison(error));
    this.#durableIndex = recovered.row.lastIndex;
  }

  /**
   * Makes a log without entries in an empty directory, durably but for the directory's own name; its first entry will follow
   * `before`. Open it afterwards.
   */
  static create(options: LogOptions, before: ChainPoint = chainStart): void {
    const { disk, directory, clusterId, nodeId } = options;
    disk.makeDirectory(directory);
    TruncationIntent.open(disk, directory).close();
    const sizeBytes = firstSizeWithin(checkedSegmentSize(options.segmentSizeBytes));
    const place = { disk, directory, owner: { clusterId, nodeId } };
    makeSegment(place, before, limitedSize(sizeBytes, disk.freeBytesAt(directory) / 2));
  }

  /** Opens a log and repairs what a crash left. Everything in it is durable then. Throws StorageError or DiskError. */
  static open(options: LogOptions): OpenedLog {
    return completed(Log.opening(options));
  }

  /** As `open`, in small steps. */
  static *opening(options: LogOptions): Sliced<OpenedLog> {
    const { disk, directory, clusterId, nodeId } = options;
    if (disk.list(directory).length === 0) throw logMissing(directory);
    const intent = TruncationIntent.open(disk, directory);
    try {
      const recovered = yield* recoverLog({
        disk,
        directory,
        owner: { clusterId, nodeId },
        securedIndex: options.securedIndex ?? 0,
        coveredIndex: options.coveredIndex ?? 0,
        truncationIndex: intent.index,
        intent,
      });
      if (intent.index !== null) intent.clear();
      return { log: new Log(options, recovered, intent), recovery: recovered.report };
    } catch (error) {
      intent.close();
      throw error;
    }
  }

  // ── Reading ─────────────────────────────────────────────────────────────────────────────────────────────────────

  get firstIndex(): LogIndex {
    return this.#row.firstIndex;
  }

  get lastIndex(): LogIndex {
    return this.#row.lastIndex;
  }

  get lastStampMs(): number {
    return this.#row.lastStampMs;
  }

  /** All entries up to here survive a power cut. */
  get durableIndex(): LogIndex {
    return this.#durableIndex;
  }

  /** Bytes of the records held. O(segments). */
  get sizeBytes(): number {
    return this.#row.sizeBytes;
  }

  /** Size of the segment that takes the next records. */
  get activeSegmentBytes(): number {
    return this.#row.active.sizeBytes;
  }

  /** Its segments; valid until the log changes. */
  get row(): Pick<SegmentRow, "commandRoomBytes" | "fileBytesUpTo" | "limitPages" | "pointAt" | "segments"> {
    return this.#row;
  }

  /** The disk space of the segments and the spare. O(segments). */
  get fileBytes(): number {
    return this.#row.fileBytesUpTo(this.lastIndex) + this.activeSegmentBytes + this.#spare.sizeBytes;
  }

  /** The disk space of deleted segments that is not free yet. */
  get removedBytes(): number {
    return this.#dropped.sizeBytes;
  }

  /** Bytes of memory at which its files are mapped, which the runtime counts as used. O(segments). */
  get mappedBytes(): number {
    return this.#row.mappedBytes;
  }

  /** Bytes of the records after `index`, which is in `[firstIndex - 1, lastIndex]`. O(segments). */
  sizeBytesAfter(index: LogIndex): number {
    return this.#row.sizeBytesAfter(index);
  }

  /** The first index of the longest stretch of entries up to `to` that holds at most `sizeBytesMax` bytes. */
  firstIndexWithin(to: LogIndex, sizeBytesMax: number): LogIndex {
    return this.#row.firstIndexWithin(to, sizeBytesMax);
  }

  /** Why the log refuses all further work, null while it does not: the node has to stop. */
  get failure(): DiskError | null {
    return this.#failure;
  }

  /** Why the last `prepareAhead` failed (`ENOSPC`: the disk is filling up), null when it did not. */
  get prepareError(): DiskError | null {
    return this.#prepareError;
  }

  termAt(index: LogIndex): Term {
    return this.#row.termAt(index);
  }

  lastIndexWithin(from: LogIndex, sizeBytesMax: number): LogIndex {
    return this.#row.lastIndexWithin(from, sizeBytesMax);
  }

  /** Checksum of the record at `index`, the chain's link to the next; `index` as for `termAt`. */
  crcAt(index: LogIndex): number {
    return this.#row.pointAt(index).crc;
  }

  /** The same of a record that may be damaged; null when the damage may be in the checksum itself. */
  soundCrcAt(index: LogIndex): number | null {
    return this.#row.soundCrcAt(index);
  }

  /**
   * The records of the entries `[from, to]` as they are on disk, one view of the mapping per segment, each verified. Throws
   * LogDamagedError. Valid until the entries are truncated, after which the views show zeros: a receiver checks what it
   * gets.
   */
  records(from: LogIndex, to: LogIndex): Uint8Array[] {
    return this.#row.records(from, to);
  }

  /** The entry at `index`, verified; its `record` is a view of the mapping. Throws LogDamagedError. */
  entry(index: LogIndex): Entry {
    return this.#row.entry(index);
  }

  /** The body of the entry at `index`, a view of the mapping; `entry` verifies it. */
  body(index: LogIndex): Uint8Array {
    return this.#row.body(index);
  }

  /** All membership entries held, oldest first. Valid until the next append. */
  memberships(): readonly MembershipRecord[] {
    return this.#row.memberships;
  }

  // ── Appending ───────────────────────────────────────────────────────────────────────────────────────────────────

  /**
   * Writes entries that follow each other and something in the log; what they overwrite is dropped first. They are
   * readable on return and durable after the next sync. Fills in the headers of entries that have none yet, in place. On
   * DiskError (`ENOSPC`) none of them is in the log; the caller must not append other entries with the same index and
   * term, as these may have been seen. StorageError `LOG_DIVERGED` when they do not continue this history.
   */
  append(entries: readonly Entry[]): void {
    this.#checkUsable();
    if (entries.length === 0) return;
    const from = (entries[0] as Entry).index;
    assert(from >= this.firstIndex && from <= this.#row.lastIndex + 1, "entries that join the log");
    try {
      this.#records.seal(entries, this.#row.soundPointAt(from - 1), this.directory);
      if (from <= this.#row.lastIndex) this.truncateAfter(from - 1);
      this.#store(entries);
    } finally {
      this.#records.clear();
    }
  }

  /**
   * Makes sure that command records with `bodyBytes` and their headers in all can be appended without new disk blocks, so
   * that a full disk can be answered before anything is proposed. Throws DiskError: a shortage leaves the log as it is,
   * anything else is final. O(1) unless the segment is nearly full.
   */
  reserve(bodyBytes: number): void {
    this.#reserve(recordSizeBytes(bodyBytes), commandBytes(this.#row.active));
  }

  /** The same for records of control entries, which may use the room that is kept for them. */
  reserveControl(bodyBytes: number): void {
    this.#reserve(recordSizeBytes(bodyBytes), this.#row.active.roomBytes);
  }

  /** The same for records that go into the next segment, whatever room there is in this one. */
  reserveNext(bodyBytes: number): void {
    this.#reserve(recordSizeBytes(bodyBytes), 0);
  }

  /**
   * How many of `entries`, which came from a peer and follow each other and something in the log, the segment takes in
   * which the first of them would go; what they overwrite makes room. O(entries).
   */
  fitting(entries: readonly Entry[]): number {
    return fittingCount(this.#row, entries);
  }

  #reserve(sizeBytes: number, roomBytes: number): void {
    this.#checkUsable();
    if (sizeBytes <= roomBytes) return;
    try {
      this.#completeSpare(this.#sizeOfNext(sizeBytes));
    } catch (error) {
      throw error instanceof DiskError && error.isShortage ? error : this.#poison(error);
    }
  }

  /**
   * Does a slice of the work for the next segment, if the current one is half full; true while there is more to do. Cheap
   * otherwise, and while a slice is being synced. Never throws: see `prepareError`.
   */
  prepareAhead(): boolean {
    if (this.#closed || this.#failure !== null) return false;
    const { active } = this.#row;
    if (active.roomBytes * 2 > active.sizeBytes) return false;
    if (this.isNaming) return true;
    try {
      this.#prepareError = null;
      return this.#spare.prepare(this.#sizeOfNext(0), active.meanRecordBytes);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (error.isShortage) this.#prepareError = error;
      else this.#poison(error);
      return false;
    }
  }

  #store(entries: readonly Entry[]): void {
    const lastIndex = this.#row.lastIndex;
    try {
      for (let at = 0; at < entries.length;) {
        const sizeBytes = this.#records.sizeBytesAt(at);
        const { active } = this.#row;
        const roomBytes = isControl(entries[at] as Entry) ? active.roomBytes : commandBytes(active);
        if (sizeBytes > roomBytes) this.#addSegment(sizeBytes);
        at = this.#records.write(entries, at, this.#row, this.#durableIndex);
      }
    } catch (error) {
      if (this.#failure === null) this.#cutBack(lastIndex);
      throw error;
    }
  }

  /** Goes on in a new segment that has room for a record of `sizeBytes`. */
  #addSegment(sizeBytes: number): void {
    // First what can run out of space: then nothing has happened yet.
    this.#completeSpare(this.#sizeOfNext(sizeBytes));
    const full = this.#row.active;
    const before = full.pointAt(full.lastIndex);
    const path = `${this.directory}/${segmentName(before.index + 1)}`;
    try {
      const spare = this.#spare.take(this.#sizeOfNext(sizeBytes));
      spare.file.append(segmentHeader(spare.file.sizeBytes, before, this.#owner), 0);
      const next = new Segment(this.#disk.open(spare.file.path), this.#owner, path);
      this.#naming = new SegmentNaming({ disk: this.#disk, directory: this.directory, full, next, spare });
      // It gives up its name, and is closed.
      if (full.isEmpty) this.#naming.finish();
      this.#row.add(next);
      if (full.isEmpty) this.#dropped.add(full.file);
    } catch (error) {
      throw this.#poison(error);
    }
  }

  #completeSpare(sizeBytes: number): void {
    this.#finishNaming();
    this.#spare.complete(sizeBytes);
  }

  /** Twice the one before, up to the limit; and room for a record of `recordBytes`. */
  #sizeOfNext(recordBytes: number): number {
    const grown = Math.min(this.#row.active.sizeBytes * 2, this.segmentLimitBytes);
    return Math.max(grown, sizeWithReserve(segmentHeaderBytes + recordBytes));
  }

  /** New segments are to take at most `bytes`, which may be any number. */
  limitSegments(bytes: number): void {
    this.segmentLimitBytes = limitedSize(this.segmentSizeBytes, bytes);
  }

  /**
   * Gives up a spare that is far above the limit, and ends such an active segment, so that a snapshot can free it. That takes three syncs.
   * Throws DiskError, as `reserve` does.
   */
  shrink(): void {
    this.#checkUsable();
    const bytesMax = 2 * this.segmentLimitBytes;
    if (this.#spare.sizeBytes > bytesMax) this.#spare.discard();
    const { active } = this.#row;
    if (active.sizeBytes <= bytesMax || active.isEmpty) return;
    this.reserveNext(0);
    this.#addSegment(0);
    this.#finishNaming();
  }

  // ── Truncation ──────────────────────────────────────────────────────────────────────────────────────────────────

  /** Drops the entries after `index`, durably; `index` in `[firstIndex - 1, lastIndex]`. Three syncs, and rare. */
  truncateAfter(index: LogIndex): void {
    this.#checkUsable();
    assert(index >= this.firstIndex - 1 && index <= this.#row.lastIndex, "a truncation within the log");
    if (index < this.#row.lastIndex) this.#cutBack(index);
  }

  /** Drops the entries after `index`, and whatever an append that failed has left behind them. */
  #cutBack(index: LogIndex): void {
    const noted = index < this.#row.lastIndex;
    this.#finishNaming();
    // What is kept must be durable: recovery takes the note as proof of it.
    if (noted) this.sync();
    try {
      if (noted) this.#intent.set(index);
      this.#removeSegmentsAfter(index);
      this.#row.active.truncateAfter(index);
      if (noted) this.#intent.clear();
    } catch (error) {
      throw this.#poison(error);
    }
    this.#row.forgetAfter(index);
    this.#durableIndex = Math.min(this.#durableIndex, index);
    this.#coveredBySync = Math.min(this.#coveredBySync, index);
  }

  /** Removes the segments that hold only entries after `index`; the first one stays, if only as an empty one. */
  #removeSegmentsAfter(index: LogIndex): void {
    const removed: Segment[] = [];
    for (
      let segment = this.#row.takeOffAfter(index);
      segment !== null;
      segment = this.#row.takeOffAfter(index)
    ) {
      this.#disk.remove(segment.path);
      removed.push(segment);
    }
    if (removed.length > 0) this.#disk.syncDirectory(this.directory);
    for (const { file } of removed) this.#dropped.add(file);
  }

  /** Gives some of the space back that removed segments still take; true while there is more. */
  freeRemoved(): boolean {
    return !this.#closed && this.#dropped.step();
  }

  /** To be called now and then: see `SegmentRow.releaseOne`. */
  releaseMemory(): void {
    if (!this.#closed) this.#row.releaseOne();
  }

  // ── Compaction ──────────────────────────────────────────────────────────────────────────────────────────────────

  /**
   * Removes the segments in which every entry is before `index`, which must all be in a durable snapshot: the first at once, the others in the
   * background. Views handed out show zeros after a while: a receiver checks what it gets. `done` is not called after `close`.
   */
  dropBefore(index: LogIndex, done: DropDone): void {
    this.#checkUsable();
    assert(index <= this.#durableIndex + 1, "a snapshot of what was durable");
    // One with a name has to stay.
    const isLast = (): boolean => this.isNaming && this.#row.segments[0] === this.#naming?.full;
    const next = (): Segment | null =>
      this.#failure !== null || isLast() ? null : this.#row.takeOffBefore(index);
    this.#dropped.dropAll(next, (freedBytes) => done(this.#failure, freedBytes));
  }

  /**
   * Drops every entry and goes on behind `point`, which a durable snapshot covers. A crash in the middle leaves any part of
   * the old log: whoever calls this has noted before that it is to be done, and does it again.
   */
  restartAfter(point: ChainPoint): void {
    this.#checkUsable();
    this.#finishNaming();
    try {
      const spare = this.#spare.take(firstSizeWithin(this.segmentLimitBytes));
      const { segments } = this.#row;
      for (const { path } of segments) this.#disk.remove(path);
      const place = { disk: this.#disk, directory: this.directory, owner: this.#owner };
      const path = segmentFromSpare(place, point, spare);
      this.#row = this.#row.replacedBy(new Segment(this.#disk.open(path), this.#owner));
      for (const { file } of segments) this.#dropped.add(file);
    } catch (error) {
      throw this.#poison(error);
    }
    this.#durableIndex = point.index;
    this.#coveredBySync = point.index;
  }

  /** Allocates the segment for `restartAfter`, which then needs no space. Throws DiskError, as `reserve` does. */
  prepareRestart(): void {
    const error = failureOf(() => this.#completeSpare(firstSizeWithin(this.segmentLimitBytes)));
    if (error !== null) throw error.isShortage ? error : this.#poison(error);
  }

  // ── Syncing ─────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Makes every entry durable. A DiskError is final: the log refuses all further work. */
  sync(): void {
    this.#checkUsable();
    if (this.isNaming) this.#finishNaming();
    else if (this.#durableIndex !== this.#row.lastIndex) this.#syncActive();
    this.requireFiles(this.#durableIndex);
    this.#durableIndex = this.#row.lastIndex;
  }

  /** Throws DeletedFileError, which is final, unless the segments with the entries after `index` still have their names. */
  requireFiles(index: LogIndex): void {
    const deleted = deletedAfter(this.#row, index);
    if (deleted !== null) throw this.#poison(deleted);
  }

  #syncActive(): void {
    try {
      this.#row.active.file.sync();
    } catch (error) {
      throw this.#poison(error);
    }
  }

  /** The last segment has yet to get its name, with the next sync. Until then its entries do not even survive the end of the process. */
  get isNaming(): boolean {
    return this.#naming?.isOver === false;
  }

  /** For what cannot be done before. The durable index stays: whoever syncs the log learns by it that there is something to tell. */
  #finishNaming(): void {
    try {
      if (this.isNaming) this.#naming?.finish();
    } catch (error) {
      throw this.#poison(error);
    }
  }

  /**
   * The same off the loop, for the entries that are there now; one at a time. `done` is told how far the log is durable
   * then: should entries have been truncated meanwhile, only up to the truncation. Not called after `close`.
   */
  syncInBackground(done: SyncDone): void {
    this.#checkUsable();
    assert(!this.#syncing, "one background sync at a time");
    this.#syncing = true;
    this.#coveredBySync = this.#row.lastIndex;
    const ended: SyncEnded = (error) => {
      this.#syncing = false;
      if (this.#closed) return;
      this.#failure ??= error === null ? deletedAfter(this.#row, this.#durableIndex) : null;
      if (error !== null) this.#poison(error);
      const index = this.#coveredBySync;
      if (this.#failure === null) this.#durableIndex = Math.max(this.#durableIndex, index);
      done(this.#failure, index, this.#row.termAt(index));
    };
    if (this.isNaming) this.#naming?.finishInBackground(ended);
    else this.#row.active.file.syncInBackground(ended);
  }

  /** Lets go of the files. Nothing is synced; views handed out stay valid. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#dropped.close();
    this.#naming?.close();
    this.#spare.close();
    this.#intent.close();
    for (const segment of this.#row.segments) segment.file.close();
  }

  #checkUsable(): void {
    assert(!this.#closed, "an open log");
    if (this.#failure !== null) throw this.#failure;
  }

  /** Refuses all work from now on: what the disk holds is no longer known. Returns what to throw. */
  #poison(error: unknown): unknown {
    if (!(error instanceof DiskError)) return error;
    // Any call may be the first to fail when the directory has been deleted.
    const cause = error.code === "ENOENT" ? (deletedAfter(this.#row, this.lastIndex) ?? error) : error;
    this.#failure ??= cause;
    return cause;
  }
}
