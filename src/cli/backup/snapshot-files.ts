// Reads a snapshot file of a backup: all of it, some of its keys, or only what it has beside its keys.

import { databaseCount } from "../../keyspace/database-count.ts";
import type { StoredKey } from "../../keyspace/key-entry.ts";
import { type DatabaseKey, Keyspace } from "../../keyspace/keyspace.ts";
import { definitionsIn, pinsIn, shardIn } from "../../keyspace/snapshots/shard-in-snapshot.ts";
import { SnapshotFormatError } from "../../keyspace/snapshots/snapshot-chunk.ts";
import type { KeyReceiver } from "../../keyspace/snapshots/snapshot-loader.ts";
import { snapshotLoader } from "../../keyspace/snapshots/snapshot.ts";
import { StateLoader, storageErrorOf } from "../../state-machine/state-loader.ts";
import { type Pins, slotOfKey } from "../../shard-state/pins.ts";
import { Shard } from "../../shard-state/shard.ts";
import { ReadOnlyDisk } from "../../storage/disk/read-only-disk.ts";
import { SnapshotReader } from "../../storage/snapshots/snapshot-file.ts";
import type { Progress } from "../progress.ts";
import { reportLeftOut } from "./left-out-keys.ts";

/** The shard's state in the file. For an unsharded cluster, a shard that owns all slots. Throws StorageError. */
export function shardOfFile(path: string): Shard {
  return readFile(path, shardIn) ?? Shard.first(path);
}

/** Reads the pins in advance: a snapshot stores them after its keys, but the keys' slots depend on them. Throws StorageError. */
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

/**
 * Copies the keys of some slots from a snapshot file into a keyspace.
 * Returns what the file has beside its keys, and the time of its last entry. Throws StorageError.
 */
export function addKeys(
  keyspace: Keyspace,
  path: string,
  isWanted: (slot: number, dbIndex: number, key: string) => boolean,
  progress: Progress,
): { readonly rest: Keyspace; readonly stampMs: number } {
  const pins = pinsOfFile(path);
  const receivers = keyReceivers((dbIndex, { key, value, rawEncoded, expireAtMs }) => {
    if (!isWanted(slotOfKey(pins, dbIndex, key), dbIndex, key)) return;
    const database = keyspace.databases[dbIndex]!;
    const entry = database.set(key, value);
    if (rawEncoded) entry.rawEncoded = true;
    if (expireAtMs !== 0) database.setExpiry(entry, expireAtMs);
  });
  const reader = new SnapshotReader(new ReadOnlyDisk(), path);
  const rest = new Keyspace(0);
  const loader = snapshotLoader(rest, receivers);
  withFormatFaults(path, () => {
    for (const chunk of chunksOf(reader)) {
      loader.load(chunk);
      keyspace.packCollections();
      progress.show(reader.offset, reader.sizeBytes);
    }
    loader.finish();
  });
  reader.close();
  reportLeftOut(
    loader.lostKeys.filter(({ dbIndex, key }) => isWanted(slotOfKey(pins, dbIndex, key), dbIndex, key)),
  );
  return { rest, stampMs: reader.head.point.stampMs };
}

/** The keys that have lost values in the file. It decodes all values, one at a time. Throws StorageError. */
export function lostKeysOfFile(path: string): readonly DatabaseKey[] {
  const loader = snapshotLoader(
    new Keyspace(0),
    keyReceivers(() => undefined),
  );
  readFile(path, (chunks) => {
    for (const chunk of chunks) loader.load(chunk);
  });
  return loader.lostKeys;
}

/** For a loader whose keys go to `take` instead of into databases. */
export function keyReceivers(take: (dbIndex: number, key: StoredKey) => void): readonly KeyReceiver[] {
  return Array.from({ length: databaseCount }, (_, index): KeyReceiver & { lastSequence: number } => ({
    index,
    lastSequence: 0,
    restore(stored) {
      this.lastSequence = stored.sequence;
      take(index, stored);
      return true;
    },
  }));
}

/** Loads the snapshot as a node that starts from it would. Throws StorageError. */
export function loadedSnapshot(path: string, progress: Progress): StateLoader["result"] {
  const reader = new SnapshotReader(new ReadOnlyDisk(), path);
  const loader = new StateLoader(reader);
  while (loader.step()) progress.show(reader.offset, reader.sizeBytes);
  return loader.result;
}

/** Verifies the checksums of all chunks. Throws StorageError. */
export function verifiedSize(path: string): SnapshotReader["size"] {
  const reader = new SnapshotReader(new ReadOnlyDisk(), path);
  try {
    while (reader.next() !== null);
    return reader.size;
  } finally {
    reader.close();
  }
}
