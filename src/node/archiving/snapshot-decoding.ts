// Decodes a snapshot before it is archived: its checksums do not show a value that no version can load.

import { callback, type Task } from "../../base/task.ts";
import { stateParts } from "../../keyspace/snapshots/part-table.ts";
import { SnapshotFormatError } from "../../keyspace/snapshots/snapshot-chunk.ts";
import { keyLoader } from "../../keyspace/snapshots/snapshot-loader.ts";
import { StorageError } from "../../storage/errors.ts";
import { SnapshotReader } from "../../storage/snapshots/snapshot-file.ts";
import type { ArchiverOptions } from "./archiving-context.ts";

/** Decoding so many bytes takes 1 to 10 ms. */
const bytesPerTurn = 256 * 1024;

/** Why the snapshot at `path` cannot be loaded; null if it can. Keeps one value in memory at a time. Throws DiskError. */
export function* decodingProblemOf(
  { disk }: Pick<ArchiverOptions, "disk">,
  path: string,
): Task<string | null> {
  const loader = keyLoader(() => undefined, stateParts);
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
      loader.load(chunk);
    }
  } catch (error) {
    if (error instanceof SnapshotFormatError) return error.message;
    if (error instanceof StorageError) return error.finding;
    throw error;
  } finally {
    reader?.close();
  }
}
