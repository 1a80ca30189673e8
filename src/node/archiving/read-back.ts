// Checks that this node can read the newest chain of its archive. A store may accept uploads and refuse reads, and a listing of
// `snapshots/` does not show that parts are gone or offline.

import { ArchiveError } from "../../archive/archive-error.ts";
import type { Catalog } from "../../archive/catalog.ts";
import {
  type LogObject,
  logName,
  parseLogName,
  partName,
  partsFolder,
  snapshotName,
  type SnapshotObject,
} from "../../archive/object-names.ts";
import { objectBytesMax, type ShardArchive } from "../../archive/shard-archive.ts";
import type { Task } from "../../base/task.ts";
import { offlineAdvice, type StoredObject } from "../../object-store/object-store.ts";

/** The leader's check. Large objects are downloaded once. */
export class ReadBack {
  readonly #shard: ShardArchive;
  #readPart = "";
  #readLog = "";

  constructor(shard: ShardArchive) {
    this.#shard = shard;
  }

  /** Null if one of `snapshots`, which are of one index, and `log` can be read, and no later log object in `listing` is offline; else what is wrong. Throws StoreError. */
  *problemOf(
    snapshots: readonly SnapshotObject[],
    log: LogObject | undefined,
    listing: readonly StoredObject[],
  ): Task<string | null> {
    let problem: string | null = null;
    for (const snapshot of snapshots) {
      try {
        yield* this.#checkSnapshot(snapshot);
        this.#requireOnline(listing, (name) => (parseLogName(name)?.last ?? 0) > snapshot.last);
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
    const objects = yield* this.#shard.objects(partsFolder, snapshot.last, snapshot.last + 1);
    const listed = new Set(objects.map(({ key }) => key));
    const length = Math.ceil(snapshot.sizeBytes / objectBytesMax);
    const parts = Array.from({ length }, (_, at) => partName(snapshot, at + 1));
    const missing = parts.find((name) => !listed.has(name));
    if (missing !== undefined) throw this.#missingError(missing);
    this.#requireOnline(objects, (name) => parts.includes(name));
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

  #requireOnline(objects: readonly StoredObject[], isNeeded: (name: string) => boolean): void {
    const offline = objects.find(({ isOffline, key }) => isOffline === true && isNeeded(key));
    if (offline === undefined) return;
    const url = this.#shard.urlOf(offline.key);
    throw new ArchiveError(
      "OFFLINE",
      `${url} is in an offline storage class, such as Glacier; ${offlineAdvice}`,
    );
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
