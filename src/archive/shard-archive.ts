// The objects of one shard in an archive: listing them, and reading and writing their contents.

import type { Task } from "../base/task.ts";
import {
  type ObjectStore,
  type StoredObject,
  StoreOfflineError,
  withoutPrefix,
} from "../object-store/object-store.ts";
import type { LogIndex } from "../raft/types.ts";
import { ArchiveError } from "./archive-error.ts";
import { Catalog } from "./catalog.ts";
import { type KeyRing, seal, unseal } from "./envelope.ts";
import {
  boundaryName,
  logFolder,
  partsFolder,
  snapshotName,
  type SnapshotObject,
  snapshotsFolder,
} from "./object-names.ts";
import { awaited } from "./task-promises.ts";

/** A store, and what it takes to read and write an archive in it. */
export interface Archive {
  readonly store: ObjectStore;
  readonly keys: KeyRing;
  /** From a cryptographic generator. */
  readonly fillRandom: (bytes: Uint8Array) => void;
  /** With Zstandard. */
  readonly compress: (bytes: Uint8Array) => PromiseLike<Uint8Array>;
}

/** Contents of a log object or of a snapshot's part, unless one entry is larger. Handling one holds up the node for about 2 ms. */
export const objectBytesMax = 4 * 1024 * 1024;

/** Names are relative to the shard's folder. Methods throw StoreError. */
export class ShardArchive {
  readonly archive: Archive;
  /** `<cluster>/<shard>/` */
  readonly folder: string;
  readonly #prefetched = new Map<string, PromiseLike<Uint8Array | null>>();

  constructor(archive: Archive, folder: string) {
    this.archive = archive;
    this.folder = folder;
  }

  /** For messages. */
  urlOf(name: string): string {
    return `${this.archive.store.url.replace(/\/$/, "")}/${this.folder}${name}`;
  }

  /** The names in one of the shard's folders whose last index is in `[from, to)`. */
  *names(folder: string, from: LogIndex = 0, to: LogIndex | null = null): Task<readonly string[]> {
    return (yield* this.objects(folder, from, to)).map(({ key }) => key);
  }

  /** As `names`. The keys are names. */
  *objects(folder: string, from: LogIndex = 0, to: LogIndex | null = null): Task<readonly StoredObject[]> {
    const nameAt = (index: LogIndex): string => this.folder + boundaryName(folder, index);
    const listing = this.archive.store.list(
      this.folder + folder,
      nameAt(from),
      to === null ? undefined : nameAt(to),
    );
    return (yield* awaited(listing)).map((object) => withoutPrefix(object, this.folder));
  }

  /** The catalog of `listing`. */
  *catalog(from: (snapshots: Catalog["snapshots"]) => LogIndex = () => 0): Task<Catalog> {
    return Catalog.of((yield* this.listing(from)).map(({ key }) => key));
  }

  /** All snapshots, and the log from the index on that `from` chooses by them. */
  *listing(from: (snapshots: Catalog["snapshots"]) => LogIndex): Task<readonly StoredObject[]> {
    const snapshots = yield* this.objects(snapshotsFolder);
    const first = from(Catalog.of(snapshots.map(({ key }) => key)).snapshots);
    return [...snapshots, ...(yield* this.objects(logFolder, first))];
  }

  /** The first of `snapshots` that has no offline part. One listing for each that it looks at. */
  *firstOnline(snapshots: Catalog["snapshots"]): Task<SnapshotObject | undefined> {
    for (const snapshot of snapshots) {
      const parts = yield* this.objects(partsFolder, snapshot.last, snapshot.last + 1);
      const own = { key: snapshotName(snapshot), sizeBytes: 0 };
      if (Catalog.ofOnline([own, ...parts]).snapshots.length > 0) return snapshot;
    }
    return undefined;
  }

  /**
   * All snapshots, and the log from the newest snapshot that it has reached. That need not be the newest of all: a leader can upload a
   * snapshot and fail before it has uploaded the entries that the snapshot covers.
   */
  *catalogOfEnd(): Task<Catalog> {
    const snapshots = yield* this.names(snapshotsFolder);
    const starts = new Set(Catalog.of(snapshots).snapshots.map(({ last }) => last));
    let logs: readonly string[] = [];
    for (const from of starts.size === 0 ? [0] : [...starts].toReversed()) {
      logs = yield* this.names(logFolder, from);
      if (logs.length > 0) break;
    }
    return Catalog.of([...snapshots, ...logs]);
  }

  /** Returns the stored size. The caller keeps `contents` unchanged until then. */
  *write(name: string, contents: Uint8Array): Task<number> {
    const { store, keys, fillRandom, compress } = this.archive;
    const bytes = yield* awaited(compress(contents));
    const object = seal(this.folder + name, { bytes, sizeBytes: contents.length }, keys[0], fillRandom);
    yield* awaited(store.put(this.folder + name, object));
    return object.length;
  }

  /** The verified contents; null if there is no such object. Starts to download `next`, the names that will be read after it. Throws ArchiveError. */
  *read(name: string, next: readonly string[] = []): Task<Uint8Array | null> {
    const { store, keys } = this.archive;
    const download = this.#prefetched.get(name) ?? store.get(this.folder + name);
    for (const other of this.#prefetched.keys()) if (!next.includes(other)) this.#prefetched.delete(other);
    for (const other of next) if (!this.#prefetched.has(other)) this.#prefetch(other);
    try {
      const object = yield* awaited(download);
      return object === null ? null : unseal(this.folder + name, object, keys, this.urlOf(name));
    } catch (error) {
      throw error instanceof StoreOfflineError ? new ArchiveError("OFFLINE", error.message) : error;
    }
  }

  *remove(names: readonly string[]): Task<void> {
    for (const name of names) yield* awaited(this.archive.store.remove(this.folder + name));
  }

  #prefetch(name: string): void {
    const download = this.archive.store.get(this.folder + name);
    // A failure counts only if the object is read.
    download.then(null, () => null);
    this.#prefetched.set(name, download);
  }
}
