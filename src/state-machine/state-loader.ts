// Loads a snapshot into a new state, one chunk at a time, so that a running node can serve in between.

import { assert } from "../base/assert.ts";
import type { Clock } from "../base/clock.ts";
import type { Sliced } from "../base/slices.ts";
import { CheckpointLoader } from "../keyspace/snapshots/checkpoint.ts";
import { databaseCount } from "../keyspace/database-count.ts";
import { SnapshotFormatError } from "../keyspace/snapshots/snapshot-chunk.ts";
import type { DroppedValue } from "../keyspace/snapshots/snapshot-loader.ts";
import { snapshotLoader } from "../keyspace/snapshots/snapshot.ts";
import { Keyspace } from "../keyspace/keyspace.ts";
import { type Disk, DiskError } from "../storage/disk/disk.ts";
import { StorageError } from "../storage/errors.ts";
import {
  snapshotDamaged,
  type SnapshotHead,
  SnapshotReader,
  type SnapshotSize,
} from "../storage/snapshots/snapshot-file.ts";

/** The state after the last entry that a snapshot covers. */
export interface LoadedState {
  readonly keyspace: Keyspace;
  readonly head: SnapshotHead;
  /** Of the file. */
  readonly size: SnapshotSize;
  /** The keys that were left out; see undecodable-values.ts. */
  readonly dropped: readonly DroppedValue[];
  /** As the source's. The node may have used those values for any later entry. */
  readonly corruptCount?: number | undefined;
}

/** A file whose chunks are read once. */
export type StateSource = Pick<SnapshotReader, "close" | "head" | "next" | "offset" | "path" | "size"> & {
  /** At least so many of its lost values are only corrupt in these files. */
  readonly corruptCount?: number;
};

/** Gives a new keyspace its tier, with pauses. For a checkpoint, it returns the pages of its manifest. Throws StorageError or DiskError. */
export type PrepareTier = (keyspace: Keyspace, head: SnapshotHead) => Sliced<Uint32Array[]>;

/** One loading, of one file. */
export class StateLoader {
  readonly #reader: StateSource;
  /** Not to be used before the end. */
  readonly keyspace = new Keyspace(databaseCount);
  readonly #loader = snapshotLoader(this.keyspace);
  readonly #steps: Sliced;
  #result: LoadedState | null = null;

  /** Takes over the reader, and closes it at the end. With `mayDrop`, a value that cannot be decoded is no error. A checkpoint needs `prepare`. */
  constructor(reader: StateSource, mayDrop = false, prepare?: PrepareTier) {
    this.#reader = reader;
    if (mayDrop) this.#loader.dropped = [];
    this.#steps = this.#load(prepare);
  }

  /** Loads the next chunk; false when that was all. Throws StorageError or DiskError, and is of no more use then. */
  step(): boolean {
    try {
      return this.#steps.next().done !== true;
    } catch (error) {
      this.abandon();
      throw error instanceof SnapshotFormatError ? storageErrorOf(error, this.#reader.path) : error;
    }
  }

  *#load(prepare: PrepareTier | undefined): Sliced {
    const { keyspace } = this;
    const loader = this.#loader;
    const reader = this.#reader;
    const { head } = reader;
    const pages = prepare === undefined ? null : yield* prepare(keyspace, head);
    const checkpoint = head.kind === "checkpoint" && pages !== null ? new CheckpointLoader(keyspace) : null;
    loader.referred = checkpoint?.restore ?? null;
    for (let chunk = reader.next(); chunk !== null; chunk = reader.next()) yield loader.load(chunk);
    loader.finish();
    checkpoint?.finish(pages!);
    this.#result = {
      keyspace,
      head,
      size: reader.size,
      dropped: loader.dropped ?? [],
      corruptCount: reader.corruptCount,
    };
    reader.close();
  }

  /** Once `step` has answered false. */
  get result(): LoadedState {
    assert(this.#result !== null, "a snapshot loaded to its end");
    return this.#result;
  }

  /** How many bytes of the file have been read. */
  get readBytes(): number {
    return this.#reader.offset;
  }

  /** Abandons the loading. */
  abandon(): void {
    if (this.#result !== null) return;
    this.#reader.close();
    this.keyspace.tier?.close();
  }
}

/** What is wrong with the file at `path` whose chunks are as the error says. */
export function storageErrorOf(cause: SnapshotFormatError, path: string): StorageError {
  const { code, isOfValue, message } = cause;
  if (code === "damaged" && isOfValue)
    return new StorageError(
      "VALUE_UNDECODABLE",
      path,
      `${path} has a value that cannot be decoded: ${message}.`,
    );
  if (code === "damaged") return snapshotDamaged(path, 0, message);
  return new StorageError(
    "NEWER_FORMAT",
    path,
    `${path} is a ${message}. Start the newer version; nothing has been changed.`,
  );
}

/** Longest stretch of loading before other work gets its turn. */
const sliceMs = 10;

/** A state that is being loaded. */
export interface Loading {
  /** Of its file. */
  readonly readBytes: number;
  cancel(): void;
}

export interface LoadingOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly prepare?: PrepareTier;
  /** Is asked before each slice, which waits for the next turn if it says no. */
  readonly mayGoOn?: () => boolean;
}

/** Loads the snapshot at `path` between everything else that the node does; `done` is called once, later, unless cancelled. */
export function loadState(
  { disk, clock, prepare, mayGoOn }: LoadingOptions,
  path: string,
  done: (outcome: LoadedState | DiskError | StorageError) => void,
  mayDrop = false,
): Loading {
  let loader: StateLoader | null = null;
  let isCancelled = false;
  const slice = (): void => {
    if (isCancelled) return;
    if (mayGoOn?.() === false) return clock.endOfTurn(slice);
    const untilMs = clock.monotonicMs() + sliceMs;
    try {
      loader ??= new StateLoader(new SnapshotReader(disk, path, true), mayDrop, prepare);
      while (loader.step()) if (clock.monotonicMs() >= untilMs) return clock.endOfTurn(slice);
    } catch (error) {
      if (!(error instanceof DiskError || error instanceof StorageError)) throw error;
      return done(error);
    }
    done(loader.result);
  };
  clock.endOfTurn(slice);
  return {
    get readBytes() {
      return loader?.readBytes ?? 0;
    },
    cancel: () => {
      isCancelled = true;
      loader?.abandon();
    },
  };
}
