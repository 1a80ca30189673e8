// Writes the state of a running node as a snapshot or a checkpoint, between its other work. For a checkpoint, in this order:
//
//   1. From the first key on, no page of the tier is freed, so every page that a key refers to stays what it is.
//   2. After the last key, the segment that is appended to ends, and compaction pauses. The manifest has the place of every page.
//   3. The segments are synced and read back, and so are the manifest and the names of all.
//
// Only then may the file get the name of a snapshot. The files that it needs are kept from step 2 on.

import type { Clock } from "../../base/clock.ts";
import { rulesAt } from "../../base/level-rules.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";
import { callback, type Task } from "../../base/task.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { SnapshotFormatError } from "../../keyspace/snapshots/snapshot-chunk.ts";
import type { Chunks } from "../../keyspace/snapshots/snapshot-writer.ts";
import type { Disk, DiskError } from "../../storage/disk/disk.ts";
import { StorageError } from "../../storage/errors.ts";
import {
  snapshotDamaged,
  type SnapshotHead,
  SnapshotReader,
  type SnapshotSize,
  SnapshotWriter,
} from "../../storage/snapshots/snapshot-file.ts";
import { manifestChunks } from "../../storage/tier/manifest.ts";
import type { Segment } from "../../storage/tier/segments.ts";
import type { TierFiles } from "../../storage/tier/tier-files.ts";
import { storageErrorOf } from "../../state-machine/state-loader.ts";
import { filesOf } from "../tier/tiering.ts";
import { LiveSnapshot } from "./live-snapshot.ts";
import { CorruptValueError } from "../../base/corrupt-value.ts";

export interface StateFileOptions {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly memoryBudget: MemoryBudget;
  /** Between two entries. */
  readonly keyspace: Keyspace;
  readonly path: string;
  readonly head: SnapshotHead;
  /** Of the keyspace as it is when the first is asked for. */
  readonly chunks: Chunks;
}

/** A file that is whole and durable, but for its name. Exactly one of its methods is to be called; later calls do nothing. */
export interface StateFile {
  readonly size: SnapshotSize;
  /** It is about to get the name of a snapshot. */
  keep(): void;
  drop(): void;
}

/** Bytes that are read back at once, which takes about half a millisecond, and the pause after that. */
const verifiedBytesPerTurn = 1024 * 1024;
const verifyingPauseMs = 2;
const segmentPollMs = 1;

/** Whether a state of that feature level is to be written as a checkpoint, with the tier of this keyspace. */
export function needsCheckpoint(keyspace: Keyspace, level: number = keyspace.level): boolean {
  if (!keyspace.hasColdValues || !rulesAt(level).writesCheckpoints) return false;
  // A corrupt value cannot return to memory, nor be written to a snapshot.
  return keyspace.tier!.budgetBytes < Infinity || keyspace.tier!.store.corrupt.size > 0;
}

/** Writes a checkpoint if the head has that kind. It begins at once. Throws DiskError or StorageError, and leaves the file at `path` then. */
export function* writeStateFile(options: StateFileOptions): Task<StateFile> {
  if (options.head.kind === "checkpoint")
    return yield* writeCheckpoint(options, filesOf(options.keyspace.tier!));
  return { size: yield* writeVerified(options), keep: () => undefined, drop: () => undefined };
}

function* writeCheckpoint(options: StateFileOptions, files: TierFiles): Task<StateFile> {
  const { compaction, directory, pages } = files;
  const manifest = directory.newNumber();
  const numbers = [manifest];
  const drop = (): void => {
    for (const number of numbers.splice(0)) directory.release(number);
  };
  const undone = [drop, pages.hold()];
  try {
    const size = yield* writeVerified({ ...options, head: { ...options.head, manifest } });
    undone.push(compaction.pause());
    files.segments.endSegment();
    const segments = files.segments.all.filter(({ liveBytes }) => liveBytes > 0);
    for (const { number } of segments) directory.retain(number);
    numbers.push(...segments.map(({ number }) => number));
    for (const segment of segments) yield* makeDurable(options.clock, files, segment);
    requireFiles(files, segments);
    // The last checkpoint and the log can still repair that.
    if (files.hasUnnamedCorruption)
      throw new StorageError("VALUES_CORRUPT", directory.options.path, "a new value in the tier is corrupt");
    options.disk.makeDirectory(directory.options.path);
    const head = { ...options.head, kind: "manifest" } as const;
    yield* writeVerified({
      ...options,
      path: directory.pathOf(manifest),
      head,
      chunks: manifestChunks(segments, pages.places),
    });
    const error = yield* callback<DiskError | null>((done) =>
      options.disk.syncDirectoryInBackground(directory.options.path, done),
    );
    if (error !== null) throw error;
    undone.shift();
    const keep = (): void => {
      if (numbers.length > 0) directory.name(manifest, numbers);
      drop();
    };
    return { size, keep, drop };
  } finally {
    for (const undo of undone) undo();
  }
}

function* makeDurable(clock: Clock, files: TierFiles, segment: Segment): Task<void> {
  const { segments } = files;
  while (segment.unwritten.length > 0 || segment.isSyncing) {
    if (segments.failure !== null) throw segments.failure;
    yield* callback<void>((done) => clock.after(segmentPollMs, done));
  }
  if (segment.isDurable) return;
  const error =
    segment.unsyncedBytes === 0
      ? null
      : yield* callback<DiskError | null>((done) => segments.sync(segment, done));
  if (error !== null) {
    requireFiles(files, [segment]);
    throw error;
  }
  yield* callback<void>((done) => files.check(segment, 0, done));
  segment.isDurable = true;
}

/** Throws StorageError if one has been deleted from outside. Compaction then moves its pages. */
function requireFiles({ directory }: TierFiles, segments: readonly Segment[]): void {
  directory.findMissing();
  const { path } = segments.find(({ number }) => directory.isMissing(number)) ?? {};
  if (path !== undefined) throw new StorageError("SNAPSHOT_DAMAGED", path, `${path} has been deleted`);
}

function* writeVerified(options: StateFileOptions): Task<SnapshotSize> {
  const size = yield* write(options);
  yield* readBack(options, size);
  return size;
}

function* write(options: StateFileOptions): Task<SnapshotSize> {
  const { disk, head, path } = options;
  const file = new SnapshotWriter(disk, path, head);
  let ended: ((result: SnapshotSize | Error) => void) | null = null;
  let job: LiveSnapshot | null = null;
  try {
    job = new LiveSnapshot({ ...options, file, done: (result) => ended!(result) });
    const result = yield* callback<SnapshotSize | Error>((done) => (ended = done));
    if (result instanceof Error) throw result;
    return result;
  } catch (error) {
    if (error instanceof CorruptValueError) throw new StorageError("VALUES_CORRUPT", path, error.message);
    throw error instanceof SnapshotFormatError ? storageErrorOf(error, path) : error;
  } finally {
    if (job === null) file.close();
    else job.cancel();
  }
}

/** Nothing that the file covers may be given up before. A large one has left the page cache by now, and a busy disk takes up to 200 ms for a read. */
function* readBack({ clock, disk, path }: StateFileOptions, promised: SnapshotSize): Task<void> {
  const reader = new SnapshotReader(disk, path, true);
  try {
    for (let untilOffset = 0; ;) {
      if (reader.offset >= untilOffset) {
        yield* callback<void>((done) =>
          reader.readAhead(verifiedBytesPerTurn, () => clock.after(verifyingPauseMs, done)),
        );
        untilOffset = reader.offset + verifiedBytesPerTurn;
      }
      if (reader.next() === null) break;
    }
    const { checksum, sizeBytes } = reader.size;
    if (sizeBytes !== promised.sizeBytes || checksum !== promised.checksum)
      throw snapshotDamaged(path, 0, "the file differs from what was written");
  } finally {
    reader.close();
  }
}
