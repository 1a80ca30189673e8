// The data of a whole cluster out of the snapshots of its shards.

import { keySlot } from "../../base/key-slot.ts";
import { definitionKinds } from "../../keyspace/definitions.ts";
import { databaseCount, Keyspace } from "../../keyspace/keyspace.ts";
import { type KeyReceiver, KeyspaceLoader } from "../../keyspace/snapshot.ts";
import { ReadOnlyDisk } from "../../storage/disk/read-only-disk.ts";
import { StorageError } from "../../storage/errors.ts";
import { SnapshotReader } from "../../storage/snapshots/snapshot-file.ts";
import type { FoundingData } from "../founding.ts";
import type { Progress } from "../progress.ts";
import { chunksOf, shardOfFile, withFormatFaults } from "./shard-of-file.ts";
import { slotSources } from "./slot-sources.ts";

/** Throws StorageError when a file is damaged, or one is missing. */
export function unitedData(files: readonly string[], progress: Progress): Omit<FoundingData, "slots"> {
  const sources = slotSources(files.map(shardOfFile));
  if (typeof sources === "string")
    throw new StorageError(
      "SNAPSHOT_DAMAGED",
      files[0] ?? "",
      `slots ${sources} are in none of these files: the file of a shard is missing`,
    );
  const keyspace = new Keyspace(databaseCount);
  let clockMs = 0;
  for (const [at, path] of files.entries()) {
    const reader = new SnapshotReader(new ReadOnlyDisk(), path);
    // What it has beside the keys.
    const rest = new Keyspace(0);
    const receivers = keyspace.databases.map((database): KeyReceiver & { lastSequence: number } => ({
      index: database.index,
      lastSequence: 0,
      restore({ key, value, rawEncoded, expireAtMs, sequence }) {
        this.lastSequence = sequence;
        if (sources[keySlot(key)] !== at) return true;
        const entry = database.set(key, value);
        if (rawEncoded) entry.rawEncoded = true;
        if (expireAtMs !== 0) database.setExpiry(entry, expireAtMs);
        return true;
      },
    }));
    const loader = new KeyspaceLoader(rest, receivers);
    withFormatFaults(path, () => {
      for (const chunk of chunksOf(reader)) {
        loader.load(chunk);
        progress.show(reader.offset, reader.sizeBytes);
      }
      loader.finish();
    });
    reader.close();
    clockMs = Math.max(clockMs, rest.clockMs, reader.head.point.stampMs);
    adoptRest(keyspace, rest);
  }
  progress.clear();
  keyspace.beginEntry(clockMs);
  return { keyspace, point: { index: 1, term: 1, stampMs: clockMs, crc: 0 } };
}

/** Users, functions, scripts and settings: those of the first shard that has them. */
function adoptRest({ definitions, settings }: Keyspace, rest: Keyspace): void {
  for (const kind of definitionKinds)
    for (const [name, text] of rest.definitions.entries(kind))
      if (definitions.get(kind, name) === undefined) definitions.set(kind, name, text);
  for (const [name, text] of rest.settings) if (!settings.has(name)) settings.set(name, text);
}
