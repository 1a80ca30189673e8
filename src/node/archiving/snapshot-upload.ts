// Uploads this node's snapshot in parts. The object under `snapshots/` comes last, so a snapshot that is listed is complete.

import { partName, snapshotName, type SnapshotObject } from "../../archive/object-names.ts";
import { objectBytesMax } from "../../archive/shard-archive.ts";
import { bytesOf } from "../../base/byte-strings.ts";
import { CorruptValueError } from "../../base/corrupt-value.ts";
import { randomHex } from "../../base/random.ts";
import { callback, type Task } from "../../base/task.ts";
import { SnapshotCheck } from "../../keyspace/snapshots/snapshot-check.ts";
import type { LogIndex } from "../../raft/types.ts";
import { DiskError } from "../../storage/disk/disk.ts";
import { exportNewest, isSnapshotInDoubt, type SnapshotExport } from "../snapshots/snapshot-export.ts";
import {
  type ArchivingContext,
  retried,
  snapshotCovering,
  SnapshotUnavailable,
  type ArchiverOptions,
} from "./archiving-context.ts";
import { SnapshotFormatError } from "../../keyspace/snapshots/snapshot-chunk.ts";
import { StorageError } from "../../storage/errors.ts";
import { SnapshotReader } from "../../storage/snapshots/snapshot-file.ts";
import { TierFiles } from "../../storage/tier/tier-files.ts";

const uploadIdDigits = 12;
/** So much of a value stays in memory while it is checked, or this share of the data in memory if that is more. The rest goes to disk. */
const checkBytesMin = 8 * 1024 * 1024;
const checkShare = 0.25;

/** Uploads a snapshot that covers the entry at `index`. Retries while the store fails. Its name has no time before `earliestMs`. Throws SnapshotUnavailable. */
export function* uploadSnapshot(
  context: ArchivingContext,
  index: LogIndex,
  earliestMs: number,
): Task<SnapshotObject> {
  yield* snapshotCovering(context, index);
  try {
    return yield* uploadNewest(context, earliestMs);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    if (isSnapshotInDoubt(error)) context.member.compactor.renew();
    throw new SnapshotUnavailable(error.message);
  }
}

function* uploadNewest(context: ArchivingContext, earliestMs: number): Task<SnapshotObject> {
  const { clock, files, member } = context;
  const { snapshots } = files;
  const { kind, path = "" } = snapshots.newest ?? {};
  const { residentBytes } = member.replica.stateMachine.keyspace;
  const store = new TierFiles(member.tiering.directory);
  store.setBudget(checkBytesMin);
  const check = new SnapshotCheck(store, Math.max(checkBytesMin, residentBytes * checkShare));
  const inspect = (chunk: Uint8Array): void => check.add(chunk);
  let exported: SnapshotExport | null = null;
  try {
    exported = yield* exportNewest({ clock, snapshots, tiering: member.tiering, inspect });
    if (exported === null) throw new SnapshotUnavailable("the snapshot is still loading");
    const problem = kind === "checkpoint" ? null : yield* decodingProblemOf(context, path, check);
    store.close();
    if (problem === null) return yield* upload(context, exported, { earliestMs, path });
    member.compactor.renew();
    throw new SnapshotUnavailable(
      `the snapshot at index ${exported.point.index} cannot be loaded: ${problem}`,
    );
  } finally {
    store.close();
    exported?.file.close();
  }
}

function* upload(
  context: ArchivingContext,
  { file, point, size }: SnapshotExport,
  { earliestMs, path }: { readonly earliestMs: number; readonly path: string },
): Task<SnapshotObject> {
  const { archive, member, progress, random, shard } = context;
  const { sizeBytes } = size;
  const snapshot: SnapshotObject = {
    last: point.index,
    stampMs: Math.ceil(Math.max(point.stampMs, earliestMs)),
    crc: point.crc,
    sizeBytes,
    uploadId: randomHex(random, uploadIdDigits),
    keyId: archive.keys[0].id,
  };
  function* store(name: string, contents: Uint8Array): Task<void> {
    progress.uploaded(yield* retried(context, "upkeep", () => shard.write(name, contents)));
  }
  const buffer = new Uint8Array(Math.min(objectBytesMax, sizeBytes));
  let checksum = 0;
  for (let offset = 0, number = 1; offset < sizeBytes; offset += buffer.length, number++) {
    const part = buffer.subarray(0, sizeBytes - offset);
    const count = yield* callback<number>((done) => file.readInBackground(part, offset, done));
    if (count < part.length) file.read(part.subarray(count), offset + count);
    checksum = Bun.hash.crc32(part, checksum);
    yield* store(partName(snapshot, number), part);
  }
  if (checksum !== size.checksum) {
    member.compactor.renew();
    throw new SnapshotUnavailable(`the snapshot ${path} is corrupt, and is being replaced`);
  }
  yield* store(snapshotName(snapshot), bytesOf(String(checksum)));
  return snapshot;
}

// Decodes a snapshot before it is archived: its checksums do not show a value that no version can load.

/** Decoding so many bytes takes 1 to 10 ms. */
const bytesPerTurn = 256 * 1024;

/** Why the snapshot at `path` cannot be loaded; null if it can. Throws DiskError or SnapshotUnavailable. */
function* decodingProblemOf(
  { disk }: Pick<ArchiverOptions, "disk">,
  path: string,
  check: SnapshotCheck,
): Task<string | null> {
  let reader: SnapshotReader | null = null;
  try {
    const opened = (reader = new SnapshotReader(disk, path));
    for (let untilOffset = 0; ;) {
      if (opened.offset >= untilOffset) {
        yield* callback<void>((done) => opened.readAhead(bytesPerTurn, done));
        untilOffset = opened.offset + bytesPerTurn;
      }
      const chunk = opened.next();
      if (chunk === null) return null;
      check.add(chunk);
    }
  } catch (error) {
    if (error instanceof SnapshotFormatError) return error.message;
    if (error instanceof StorageError) return error.finding;
    if (error instanceof CorruptValueError)
      throw new SnapshotUnavailable(`a temporary file for the check of ${path} is corrupt`);
    throw error;
  } finally {
    reader?.close();
  }
}
