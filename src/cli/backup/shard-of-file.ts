// Which slots the snapshot in a file has.

import type { Keyspace } from "../../keyspace/keyspace.ts";
import { definitionsIn, pinsIn, shardIn } from "../../keyspace/snapshots/shard-in-snapshot.ts";
import { SnapshotFormatError } from "../../keyspace/snapshots/snapshot-chunk.ts";
import { storageErrorOf } from "../../node/replica/state-loader.ts";
import type { Pins } from "../../sharding/state/pins.ts";
import { Shard } from "../../sharding/state/shard.ts";
import { ReadOnlyDisk } from "../../storage/disk/read-only-disk.ts";
import { SnapshotReader } from "../../storage/snapshots/snapshot-file.ts";

/** Of a cluster that is not of several shards: one that owns all slots. Throws StorageError. */
export function shardOfFile(path: string): Shard {
  return readFile(path, shardIn) ?? Shard.first(path);
}

/** A snapshot has them behind its keys, whose slots depend on them. Throws StorageError. */
export function pinsOfFile(path: string): Pins {
  return readFile(path, pinsIn);
}

/** As `definitionsIn`. Throws StorageError. */
export function definitionsOfFile(path: string): Keyspace {
  return readFile(path, definitionsIn);
}

function readFile<Result>(path: string, read: (chunks: Iterable<Uint8Array>) => Result): Result {
  const reader = new SnapshotReader(new ReadOnlyDisk(), path);
  try {
    return withFormatFaults(path, () => read(chunksOf(reader)));
  } finally {
    reader.close();
  }
}

/** Runs `read`, whose chunks come from `path`: a SnapshotFormatError becomes a StorageError. */
export function withFormatFaults<Result>(path: string, read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    throw error instanceof SnapshotFormatError ? storageErrorOf(error, path) : error;
  }
}

/** The remaining chunks of the snapshot; throws StorageError at a corrupt one. */
export function* chunksOf(reader: SnapshotReader): Generator<Uint8Array, void, undefined> {
  for (let chunk = reader.next(); chunk !== null; chunk = reader.next()) yield chunk;
}
