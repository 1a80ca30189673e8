// Reads the keys of a backup's snapshots one after the other, without building a keyspace.

import type { StoredKey } from "../../keyspace/key-entry.ts";
import { Keyspace } from "../../keyspace/keyspace.ts";
import { snapshotLoader } from "../../keyspace/snapshots/snapshot.ts";
import { slotOfKey } from "../../shard-state/pins.ts";
import { slotCount } from "../../shard-state/slots.ts";
import { ReadOnlyDisk } from "../../storage/disk/read-only-disk.ts";
import { SnapshotReader } from "../../storage/snapshots/snapshot-file.ts";
import { YoungGarbage } from "../import/young-garbage.ts";
import { adoptRest, missingShardError } from "./merged-data.ts";
import { slotSources } from "./slot-sources.ts";
import {
  chunksOf,
  definitionsOfFile,
  keyReceivers,
  pinsOfFile,
  shardOfFile,
  verifiedSize,
  withFormatFaults,
} from "./snapshot-files.ts";
import { reportLeftOut } from "./left-out-keys.ts";

export interface SnapshotKey extends Pick<StoredKey, "key" | "value" | "expireAtMs"> {
  readonly dbIndex: number;
}

/** The snapshots of all shards of a cluster, or a single snapshot. */
export class SnapshotKeys {
  /** The slots of other shards, if the only file is that of one shard among several; otherwise "". */
  readonly missingSlots: string;
  readonly #files: readonly string[];
  readonly #sources: Int16Array;
  readonly #sizeBytes: number;

  /** Verifies the checksums of all files. Throws StorageError if one is corrupt or missing, or DiskError. */
  constructor(files: readonly string[]) {
    this.#files = files;
    this.#sizeBytes = files.reduce((sum, path) => sum + verifiedSize(path).sizeBytes, 0);
    const shards = files.map(shardOfFile);
    const sources = slotSources(shards);
    this.missingSlots = typeof sources === "string" ? sources : "";
    if (typeof sources === "string" && files.length > 1) throw missingShardError(files, sources);
    // A shard may hold keys of a slot that it is still receiving or has given away.
    const ownSource = (_: unknown, slot: number): number =>
      shards[0]!.table.ownerOf(slot) === shards[0]!.id ? 0 : -1;
    this.#sources = typeof sources === "string" ? Int16Array.from({ length: slotCount }, ownSource) : sources;
  }

  /** A keyspace with only the feeds, indexes and aliases of the files. */
  definitions(): Keyspace {
    const keyspace = new Keyspace(0);
    adoptRest(
      keyspace,
      this.#files.map((path, at) => ({
        rest: definitionsOfFile(path),
        stampMs: 0,
        hasSlots: this.#sources.includes(at),
      })),
    );
    return keyspace;
  }

  /** The keys that `isWanted` accepts, each from the file that has its slot. Memory is bounded by the largest value. */
  *matching(
    isWanted: (key: string, dbIndex: number) => boolean,
    progress: (doneBytes: number, totalBytes: number) => void,
  ): Generator<SnapshotKey, void, undefined> {
    const garbage = new YoungGarbage();
    let doneBytes = 0;
    for (const [at, path] of this.#files.entries()) {
      const found: SnapshotKey[] = [];
      const pins = pinsOfFile(path);
      const isTaken = (key: string, dbIndex: number): boolean =>
        isWanted(key, dbIndex) && this.#sources[slotOfKey(pins, dbIndex, key)] === at;
      const receivers = keyReceivers((dbIndex, { key, value, expireAtMs }) => {
        if (isTaken(key, dbIndex)) found.push({ dbIndex, key, value, expireAtMs });
      });
      const loader = snapshotLoader(new Keyspace(0), receivers);
      const reader = new SnapshotReader(new ReadOnlyDisk(), path);
      try {
        for (const chunk of chunksOf(reader)) {
          withFormatFaults(path, () => loader.load(chunk));
          garbage.passed(chunk.length);
          progress(doneBytes + reader.offset, this.#sizeBytes);
          yield* found.splice(0);
        }
        withFormatFaults(path, () => loader.finish());
        reportLeftOut(loader.lostKeys.filter(({ dbIndex, key }) => isTaken(key, dbIndex)));
        doneBytes += reader.sizeBytes;
      } finally {
        reader.close();
      }
    }
  }
}
