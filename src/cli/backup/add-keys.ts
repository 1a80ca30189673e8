// Copies the keys of some slots from a snapshot file into a keyspace.

import { Keyspace } from "../../keyspace/keyspace.ts";
import type { KeyReceiver } from "../../keyspace/snapshots/snapshot-loader.ts";
import { snapshotLoader } from "../../keyspace/snapshots/snapshot.ts";
import { slotOfKey } from "../../sharding/state/pins.ts";
import { ReadOnlyDisk } from "../../storage/disk/read-only-disk.ts";
import { SnapshotReader } from "../../storage/snapshots/snapshot-file.ts";
import type { Progress } from "../progress.ts";
import { chunksOf, pinsOfFile, withFormatFaults } from "./shard-of-file.ts";

/** Returns what the file has beside its keys, and the time of its last entry. Throws StorageError. */
export function addKeys(
  keyspace: Keyspace,
  path: string,
  isWanted: (slot: number, dbIndex: number, key: string) => boolean,
  progress: Progress,
): { readonly rest: Keyspace; readonly stampMs: number } {
  const pins = pinsOfFile(path);
  const receivers = keyspace.databases.map((database): KeyReceiver & { lastSequence: number } => ({
    index: database.index,
    lastSequence: 0,
    restore({ key, value, rawEncoded, expireAtMs, sequence }) {
      this.lastSequence = sequence;
      if (!isWanted(slotOfKey(pins, database.index, key), database.index, key)) return true;
      const entry = database.set(key, value);
      if (rawEncoded) entry.rawEncoded = true;
      if (expireAtMs !== 0) database.setExpiry(entry, expireAtMs);
      return true;
    },
  }));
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
  return { rest, stampMs: reader.head.point.stampMs };
}
