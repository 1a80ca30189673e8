// Reads a snapshot into a state that nobody uses yet, a chunk at a time, so that a node at work can go on in between.

import { assert } from "../../base/assert.ts";
import type { Clock } from "../../base/clock.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import { SnapshotFormatError } from "../../keyspace/snapshots/snapshot-chunk.ts";
import type { DroppedValue } from "../../keyspace/snapshots/snapshot-loader.ts";
import { snapshotLoader } from "../../keyspace/snapshots/snapshot.ts";
import { Keyspace } from "../../keyspace/keyspace.ts";
import { type Disk, DiskError } from "../../storage/disk/disk.ts";
import { StorageError } from "../../storage/errors.ts";
import {
  snapshotDamaged,
  type SnapshotHead,
  SnapshotReader,
  type SnapshotSize,
} from "../../storage/snapshots/snapshot-file.ts";

/** The state after the last entry that a snapshot covers. */
export interface LoadedState {
  readonly keyspace: Keyspace;
  readonly head: SnapshotHead;
  /** Of the file. */
  readonly size: SnapshotSize;
  /** The keys that were left out; see undecodable-values.ts. */
  readonly dropped: readonly DroppedValue[];
}

/** One loading, of one file. */
export class StateLoader {
  readonly #reader: SnapshotReader;
  /** Not to be used before the end. */
  readonly keyspace = new Keyspace(databaseCount);
  readonly #loader = snapshotLoader(this.keyspace);
  #result: LoadedState | null = null;

  /** Takes over the reader, and closes it at the end. With `mayDrop`, a value that cannot be decoded is no error. */
  constructor(reader: SnapshotReader, mayDrop = false) {
    this.#reader = reader;
    if (mayDrop) this.#loader.dropped = [];
  }

  /** Loads the next chunk; false when that was all. Throws StorageError or DiskError, and is of no more use then. */
  step(): boolean {
    const reader = this.#reader;
    try {
      const chunk = reader.next();
      if (chunk !== null) {
        this.#loader.load(chunk);
        return true;
      }
      this.#loader.finish();
      const dropped = this.#loader.dropped ?? [];
      this.#result = { keyspace: this.keyspace, head: reader.head, size: reader.size, dropped };
      reader.close();
      return false;
    } catch (error) {
      this.abandon();
      throw error instanceof SnapshotFormatError ? storageErrorOf(error, reader.path) : error;
    }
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

  /** Gives it up before its end. */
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

/** A state on its way into memory. */
export interface Loading {
  /** Of its file. */
  readonly readBytes: number;
  cancel(): void;
}

export interface LoadingOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  /** As `Tiering.prepare`. */
  readonly prepare?: (keyspace: Keyspace) => void;
}

/** Loads the snapshot at `path` between everything else that the node does; `done` is called once, later, unless cancelled. */
export function loadState(
  { disk, clock, prepare }: LoadingOptions,
  path: string,
  done: (outcome: LoadedState | DiskError | StorageError) => void,
  mayDrop = false,
): Loading {
  let loader: StateLoader | null = null;
  let isCancelled = false;
  const slice = (): void => {
    if (isCancelled) return;
    const untilMs = clock.monotonicMs() + sliceMs;
    try {
      if (loader === null) {
        loader = new StateLoader(new SnapshotReader(disk, path), mayDrop);
        prepare?.(loader.keyspace);
      }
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
