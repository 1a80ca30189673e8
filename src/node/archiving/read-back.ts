// Checks that this node can read the newest chain of its archive. A store may accept uploads and refuse reads, and a listing of
// `snapshots/` does not show that parts are gone.

import { ArchiveError } from "../../archive/archive-error.ts";
import type { Catalog } from "../../archive/catalog.ts";
import {
  type LogObject,
  logName,
  partName,
  partsFolder,
  snapshotName,
  type SnapshotObject,
} from "../../archive/object-names.ts";
import { objectBytesMax, type ShardArchive } from "../../archive/shard-archive.ts";
import type { Task } from "../../base/task.ts";

/** The leader's check. Large objects are downloaded once. */
export class ReadBack {
  readonly #shard: ShardArchive;
  #readPart = "";
  #readLog = "";

  constructor(shard: ShardArchive) {
    this.#shard = shard;
  }

  /** Null if one of `snapshots`, which are of one index, and `log` can be read; else what is wrong. Throws StoreError. */
  *problemOf(snapshots: readonly SnapshotObject[], log: LogObject | undefined): Task<string | null> {
    let problem: string | null = null;
    for (const snapshot of snapshots) {
      try {
        yield* this.#checkSnapshot(snapshot);
        if (log !== undefined && log.last > snapshot.last) yield* this.#checkLog(log);
        return null;
      } catch (error) {
        if (!(error instanceof ArchiveError)) throw error;
        problem = error.message;
      }
    }
    return problem;
  }

  *#checkSnapshot(snapshot: SnapshotObject): Task<void> {
    yield* this.#read(snapshotName(snapshot));
    const listed = new Set(yield* this.#shard.names(partsFolder, snapshot.last, snapshot.last + 1));
    const length = Math.ceil(snapshot.sizeBytes / objectBytesMax);
    const parts = Array.from({ length }, (_, at) => partName(snapshot, at + 1));
    const missing = parts.find((name) => !listed.has(name));
    if (missing !== undefined) throw this.#missingError(missing);
    const first = partName(snapshot, 1);
    if (first !== this.#readPart) yield* this.#read(first);
    this.#readPart = first;
  }

  *#checkLog(log: LogObject): Task<void> {
    const name = logName(log);
    if (name !== this.#readLog) yield* this.#read(name);
    this.#readLog = name;
  }

  *#read(name: string): Task<void> {
    if ((yield* this.#shard.read(name)) === null) throw this.#missingError(name);
  }

  #missingError(name: string): ArchiveError {
    return new ArchiveError("MISSING", `${this.#shard.urlOf(name)} is missing`);
  }
}

/** A follower's check: throws ArchiveError or StoreError unless it can read and decrypt one small object of the newest snapshot. */
export function* checkAccess(shard: ShardArchive, catalog: Catalog): Task<void> {
  let failure: ArchiveError | null = null;
  for (const snapshot of catalog.newestSnapshots) {
    try {
      yield* shard.read(snapshotName(snapshot));
      return;
    } catch (error) {
      if (!(error instanceof ArchiveError)) throw error;
      failure = error;
    }
  }
  if (failure !== null) throw failure;
}
