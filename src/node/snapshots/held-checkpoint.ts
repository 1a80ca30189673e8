// A checkpoint that is read as a snapshot, beside the keyspace or without a node. Its files are kept until it is closed.

import { dirname } from "node:path";
import { completed, type Sliced } from "../../base/slices.ts";
import { expandedChunks } from "../../keyspace/snapshots/checkpoint-expansion.ts";
import type { Chunks } from "../../keyspace/snapshots/snapshot-writer.ts";
import { tierName } from "../../storage/data-directory.ts";
import type { Disk } from "../../storage/disk/disk.ts";
import {
  notASnapshot,
  type ReadFile,
  type SnapshotHead,
  type SnapshotReader,
} from "../../storage/snapshots/snapshot-file.ts";
import { TierDirectory } from "../../storage/tier/tier-directory.ts";
import { TierFiles } from "../../storage/tier/tier-files.ts";
import type { StateSource } from "../../state-machine/state-loader.ts";
import { readManifest, readerOf } from "../tier/checkpoint-files.ts";
import { CorruptValueError } from "../../base/corrupt-value.ts";
import { StorageError } from "../../storage/errors.ts";

/** Its methods throw StorageError or DiskError. */
export class HeldCheckpoint {
  /** Of the snapshot. */
  readonly head: SnapshotHead;
  /** Whether later chunks have lost values in place of corrupt ones. Each page is then read twice. Otherwise they throw CorruptValueError. */
  losesCorruptValues = false;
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
    this.#store = new TierFiles(directory);
    this.#numbers = [...(directory.filesOf(manifest!) ?? [])];
    for (const number of this.#numbers) directory.retain(number);
  }

  /** To be run before anything is read. */
  *open(): Sliced {
    yield* readManifest(this.#store, this.#manifest, this.head);
  }

  /** As `expandedChunks`. `checkpoint` is one of this file's readers. */
  chunks(readsAhead: boolean, checkpoint: SnapshotReader = this.newReader()): Chunks {
    const isIntact = this.losesCorruptValues
      ? (page: number): boolean => this.#store.pages.check(page)
      : null;
    return expandedChunks(checkpoint, { store: this.#store, readsAhead, isIntact });
  }

  /** The pages that were found corrupt. Without reading ahead, that is one for each key at most. */
  get corruptCount(): number {
    return this.#store.corrupt.size;
  }

  newReader(): SnapshotReader {
    return readerOf(this.#file);
  }

  close(): void {
    this.#store.close();
    this.#file.close();
    for (const number of this.#numbers) this.#store.directory.release(number);
    this.#numbers = [];
  }
}

/** For a stopped node: takes over the reader of its snapshot or checkpoint, and gives the chunks of a snapshot. Changes no file. See `HeldCheckpoint` for the flag. */
export function storedSnapshot(
  disk: Disk,
  opened: SnapshotReader,
  losesCorruptValues: boolean = true,
): StateSource {
  const { head, path } = opened;
  if (head.kind === "witness") {
    opened.close();
    throw notASnapshot(path, head);
  }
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
    held.losesCorruptValues = losesCorruptValues;
    completed(held.open());
    return held.chunks(false, opened);
  };
  return {
    head: { point: head.point, membership: head.membership, owner: head.owner },
    path,
    get offset() {
      return opened.offset;
    },
    get corruptCount() {
      return held?.corruptCount ?? 0;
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
        throw error instanceof CorruptValueError
          ? new StorageError("VALUES_CORRUPT", path, error.message)
          : error;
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
