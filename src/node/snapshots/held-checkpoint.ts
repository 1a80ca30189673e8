// A checkpoint that is read as a snapshot, beside the keyspace or without a node. Its files are kept until it is closed.

import { dirname } from "node:path";
import { completed, type Sliced } from "../../base/slices.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import { expandedChunks } from "../../keyspace/snapshots/checkpoint-expansion.ts";
import { DecodedKeys } from "../../keyspace/snapshots/decoded-keys.ts";
import type { Chunks } from "../../keyspace/snapshots/snapshot-writer.ts";
import { storedPagesIn } from "../../keyspace/tier/value-codec.ts";
import type { Reference } from "../../keyspace/snapshots/references.ts";
import { tierName } from "../../storage/data-directory.ts";
import { type Disk, DiskError } from "../../storage/disk/disk.ts";
import {
  type ReadFile,
  type SnapshotHead,
  type SnapshotReader,
} from "../../storage/snapshots/snapshot-file.ts";
import { TierDirectory } from "../../storage/tier/tier-directory.ts";
import { TierFiles } from "../../storage/tier/tier-files.ts";
import type { StateSource } from "../replica/state-loader.ts";
import { corruptValues, keyText, readManifest, readerOf } from "../tier/checkpoint-files.ts";

/** Its methods throw StorageError or DiskError. */
export class HeldCheckpoint {
  /** Of the snapshot. */
  readonly head: SnapshotHead;
  readonly #file: ReadFile;
  readonly #manifest: number;
  readonly #store: TierFiles;
  #numbers: readonly number[];

  /** Takes over `file`, whose checkpoint `directory` keeps. */
  constructor(
    file: ReadFile,
    { manifest, membership, owner, point }: SnapshotHead,
    directory: TierDirectory,
  ) {
    this.head = { point, membership, owner };
    this.#file = file;
    this.#manifest = manifest!;
    this.#store = new TierFiles(directory, () => undefined);
    this.#numbers = [...(directory.filesOf(manifest!) ?? [])];
    for (const number of this.#numbers) directory.retain(number);
  }

  /** To be run before anything is read. */
  *open(): Sliced {
    yield* readManifest(this.#store, this.#manifest, this.head);
  }

  /** As `expandedChunks`. `checkpoint` is one of this file's readers. */
  chunks(readsAhead: boolean, checkpoint: SnapshotReader = this.newReader()): Chunks {
    return expandedChunks(checkpoint, this.#store, readsAhead);
  }

  newReader(): SnapshotReader {
    return readerOf(this.#file);
  }

  /** Reads all values at once, and returns the keys of those that are not intact, as text for people. */
  corruptKeys(): string[] {
    const decoded = new DecodedKeys(this.newReader(), null);
    const keys: string[] = [];
    for (let dbIndex = 0; dbIndex < databaseCount; dbIndex++)
      for (const key of decoded.of(dbIndex))
        if (key?.reference != null && !this.#isIntact(key.reference))
          keys.push(keyText(dbIndex, key.stored.key));
    return keys;
  }

  close(): void {
    this.#store.close();
    this.#file.close();
    for (const number of this.#numbers) this.#store.directory.release(number);
    this.#numbers = [];
  }

  #isIntact(reference: Reference): boolean {
    const store = this.#store;
    const isIntact = (number: number): boolean => store.pages.problemOf(number) === null;
    if (reference.kind !== "cold")
      return reference.kind === "tables" && storedPagesIn(reference.bytes).every(isIntact);
    const { hasPages, stored } = reference.cold;
    return isIntact(stored) && (!hasPages || storedPagesIn(store.read(stored, true)).every(isIntact));
  }
}

/** For a stopped node: takes over the reader of its snapshot or checkpoint, and gives the chunks of a snapshot. Changes no file. */
export function storedSnapshot(disk: Disk, opened: SnapshotReader): StateSource {
  const { head, path } = opened;
  if (head.kind !== "checkpoint") return opened;
  const clock = { monotonicMs: () => 0, after: () => ({ cancel: () => undefined }) };
  let directory: TierDirectory | null = null;
  let held: HeldCheckpoint | null = null;
  let chunks: Chunks | null = null;
  const begin = (): Chunks => {
    const tierPath = `${dirname(dirname(path))}/${tierName}`;
    directory = new TierDirectory({
      clock,
      disk,
      path: tierPath,
      manifest: head.manifest,
      failed: () => undefined,
    });
    held = new HeldCheckpoint(disk.open(path), head, directory);
    completed(held.open());
    return held.chunks(false, opened);
  };
  return {
    head: { point: head.point, membership: head.membership, owner: head.owner },
    path,
    get offset() {
      return opened.offset;
    },
    get size() {
      return opened.size;
    },
    next() {
      try {
        const found = (chunks ??= begin());
        for (let step = found.next(); step.done !== true; step = found.next())
          if (step.value.length > 0) return step.value;
        return null;
      } catch (error) {
        if (!(error instanceof DiskError) || error.leavesOpen || chunks === null) throw error;
        throw corruptValues(error, held!.corruptKeys());
      }
    },
    close() {
      chunks?.return();
      held?.close();
      directory?.close();
      opened.close();
    },
  };
}
