// The snapshot in force as a file that others read: a follower, a backup, or the archive. A checkpoint never leaves its node, and no snapshot
// of it is stored. Its bytes are made twice: once for their size and checksum, which every receiver is told first, and then as they are read.

import { assert } from "../../base/assert.ts";
import type { Clock, Timer } from "../../base/clock.ts";
import { freeBytes } from "../../base/free-bytes.ts";
import { callback, type Task } from "../../base/task.ts";
import { SnapshotFormatError } from "../../keyspace/snapshots/snapshot-chunk.ts";
import type { Chunks } from "../../keyspace/snapshots/snapshot-writer.ts";
import type { ChainPoint } from "../../storage/log/record.ts";
import { DiskError } from "../../storage/disk/disk.ts";
import { StorageError } from "../../storage/errors.ts";
import { type ReadFile, type SnapshotSize, SnapshotWriter } from "../../storage/snapshots/snapshot-file.ts";
import type { SnapshotStore } from "../../storage/snapshots/snapshot-store.ts";
import type { Tiering } from "../tier/tiering.ts";
import { HeldCheckpoint } from "./held-checkpoint.ts";
import { CorruptValueError, orCorrupt } from "../../base/corrupt-value.ts";

export interface ExportedFile extends Pick<ReadFile, "close" | "read"> {
  /** Whether `read` can give these bytes now. If not, `ready` is called when that may have changed, unless the file is closed before. */
  isReadable?(offset: number, length: number, ready: () => void): boolean;
}

export interface SnapshotExport {
  readonly point: ChainPoint;
  readonly size: SnapshotSize;
  /** It has lost values in their place. */
  readonly hasCorruptValues?: boolean;
  /** It stays as it is when another snapshot takes its place. */
  readonly file: ExportedFile & Pick<ReadFile, "readInBackground">;
}

export interface ExportOptions {
  readonly clock: Clock;
  readonly snapshots: SnapshotStore;
  readonly tiering: Pick<Tiering, "corruption" | "directory">;
  /** For a backup. Any other reader would get another state than the log gives, so its export fails instead. */
  readonly losesCorruptValues?: boolean;
  /** Is given each chunk of the state that is made from a checkpoint, in the first pass. */
  readonly inspect?: ((chunk: Uint8Array) => void) | undefined;
}

const sliceMs = 5;
/** For simulations, whose clock stands still during a slice. */
const chunksPerSliceMax = 256;
/** Kept behind the last read, for a receiver that has lost what was under way; and made before it is asked for. */
const keptBytes = 16 * 1024 * 1024;
const aheadBytes = 4 * 1024 * 1024;

/** Null unless a snapshot is in force and has been loaded or made by this process. It pauses only for a checkpoint. Throws DiskError. */
export function* exportNewest({
  clock,
  inspect,
  losesCorruptValues = false,
  snapshots,
  tiering,
}: ExportOptions): Task<SnapshotExport | null> {
  const { newest } = snapshots;
  if (newest === null || newest.checksum === null) return null;
  const { checksum, kind, path, point, sizeBytes } = newest;
  const [corrupt] = kind === "checkpoint" ? tiering.corruption.keys : [];
  if (corrupt !== undefined && !losesCorruptValues)
    throw readError(new CorruptValueError(0).of(corrupt.key), path);
  const file = snapshots.openNewest();
  if (kind !== "checkpoint") return { point, size: { sizeBytes, checksum }, file };
  let held: HeldCheckpoint | null = new HeldCheckpoint(file, newest, tiering.directory);
  held.losesCorruptValues = corrupt !== undefined;
  let pass: Pass | null = null;
  try {
    for (const _ of held.open()) yield* callback<void>((done) => clock.endOfTurn(done));
    for (pass = new Pass(held, () => undefined, inspect); pass.size === null;) {
      const isDone = orCorrupt(() => pass!.slice(clock, Infinity));
      if (isDone === false) yield* callback<void>((done) => clock.after(1, done));
      if (!(isDone instanceof CorruptValueError)) continue;
      if (!losesCorruptValues || held.losesCorruptValues) throw isDone;
      held.losesCorruptValues = true;
      pass = new Pass(held, () => undefined);
    }
    const exported = {
      point,
      hasCorruptValues: held.corruptCount > 0,
      size: pass.size!,
      file: new ExpandedFile(clock, held, path, pass.size!.sizeBytes),
    };
    held = null;
    return exported;
  } catch (error) {
    throw readError(error, path);
  } finally {
    pass?.end();
    held?.close();
  }
}

/** Whether another snapshot might not fail with this error of an export. It would for a key that was known to be corrupt. */
export function isSnapshotInDoubt({ cause, leavesOpen }: DiskError): boolean {
  return !leavesOpen && !(cause instanceof CorruptValueError && cause.page === 0);
}

/** Makes the bytes of the snapshot once, in their order. */
class Pass {
  /** Null until the end. */
  size: SnapshotSize | null = null;
  madeBytes = 0;
  readonly #chunks: Chunks;
  readonly #writer: SnapshotWriter;
  readonly #inspect: ExportOptions["inspect"];

  /** The bytes that `take` gets are valid during the call. */
  constructor(
    held: HeldCheckpoint,
    take: (bytes: Uint8Array, offset: number) => void,
    inspect?: ExportOptions["inspect"],
  ) {
    const write = (bytes: Uint8Array, offset: number): void => {
      this.madeBytes = offset + bytes.length;
      take(bytes, offset);
    };
    const file = { write, sync: ignore, syncInBackground: ignore, close: ignore };
    this.#chunks = held.chunks(true);
    this.#writer = new SnapshotWriter({ create: () => file }, "", held.head);
    this.#inspect = inspect;
  }

  /** Works for a few milliseconds. True once the bytes before `offset` are made, or all. */
  slice(clock: Pick<Clock, "monotonicMs">, offset: number): boolean {
    const untilMs = clock.monotonicMs() + sliceMs;
    for (let left = chunksPerSliceMax; this.size === null && this.madeBytes < offset; left--) {
      if (left === 0 || clock.monotonicMs() >= untilMs) return false;
      const { done, value } = this.#chunks.next();
      if (done === true) this.size = this.#writer.end();
      else if (value.length === 0) return false;
      else {
        this.#inspect?.(value);
        this.#writer.add(value);
      }
    }
    return true;
  }

  end(): void {
    this.#chunks.return();
  }
}

/** A range of the file: `[from, to)`. */
interface Range {
  readonly from: number;
  readonly to: number;
}

/** Reads go forward. One that goes back further than `keptBytes` waits for a new pass to get there. Those that wait are served in their order. */
class ExpandedFile implements ExportedFile {
  readonly #clock: Clock;
  readonly #held: HeldCheckpoint;
  readonly #path: string;
  readonly #sizeBytes: number;
  #pass: Pass | null = null;
  /** Consecutive parts of the file. */
  readonly #blocks: { readonly offset: number; readonly bytes: Buffer }[] = [];
  /** What was read last. */
  #last: Range = { from: 0, to: 0 };
  readonly #waiting = new Map<() => void, Range>();
  #timer: Timer | null = null;
  #failure: DiskError | null = null;

  constructor(clock: Clock, held: HeldCheckpoint, path: string, sizeBytes: number) {
    this.#clock = clock;
    this.#held = held;
    this.#path = path;
    this.#sizeBytes = sizeBytes;
  }

  isReadable(offset: number, length: number, ready: () => void): boolean {
    if (this.#failure !== null || offset >= this.#sizeBytes) return true;
    const range = this.#rangeOf(offset, length);
    this.#timer ??= this.#clock.after(0, this.#work);
    const isReadable = this.#has(range);
    if (isReadable) this.#last = range;
    else this.#waiting.set(ready, range);
    return isReadable;
  }

  read(into: Uint8Array, offset: number): number {
    if (this.#failure !== null) throw this.#failure;
    let count = 0;
    for (const block of this.#blocks) {
      const from = offset + count - block.offset;
      if (from >= 0 && from < block.bytes.length) count += block.bytes.copy(into, count, from);
    }
    assert(count === Math.max(0, Math.min(into.length, this.#sizeBytes - offset)), "bytes that are readable");
    return count;
  }

  readInBackground(into: Uint8Array, offset: number, done: (count: number) => void): void {
    const attempt = (): void => {
      if (this.isReadable(offset, into.length, attempt))
        done(this.#failure === null ? this.read(into, offset) : 0);
    };
    this.#waiting.set(attempt, this.#rangeOf(offset, into.length));
    this.#timer ??= this.#clock.after(0, this.#work);
  }

  close(): void {
    this.#timer?.cancel();
    this.#waiting.clear();
    this.#endPass();
    this.#held.close();
    this.#failure ??= new DiskError("read", this.#path, "EBADF");
  }

  #rangeOf(offset: number, length: number): Range {
    return { from: offset, to: Math.min(offset + length, this.#sizeBytes) };
  }

  #has({ from, to }: Range): boolean {
    return from >= (this.#blocks[0]?.offset ?? 0) && to <= (this.#pass?.madeBytes ?? 0);
  }

  readonly #work = (): void => {
    const isDone = this.#failure !== null || this.#make(this.#waiting.values().next().value ?? this.#last);
    this.#timer = null;
    for (const [ready, range] of [...this.#waiting])
      if ((this.#failure !== null || this.#has(range)) && this.#waiting.delete(ready)) ready();
    if (this.#failure === null && (!isDone || this.#waiting.size > 0))
      this.#timer ??= this.#clock.after(1, this.#work);
  };

  /** One slice. True once the range and what is read ahead of it are made. */
  #make({ from, to }: Range): boolean {
    const blocks = this.#blocks;
    if (from < (blocks[0]?.offset ?? 0)) this.#endPass();
    try {
      this.#pass ??= new Pass(this.#held, (bytes, offset) =>
        blocks.push({ offset, bytes: Buffer.from(bytes) }),
      );
      return this.#pass.slice(this.#clock, to + aheadBytes);
    } catch (error) {
      this.#failure = readError(error, this.#path);
      return true;
    } finally {
      while (blocks.length > 1 && blocks[1]!.offset <= from - keptBytes) freeBytes(blocks.shift()!.bytes);
    }
  }

  #endPass(): void {
    this.#pass?.end();
    this.#pass = null;
    this.#blocks.length = 0;
  }
}

function ignore(): void {}

/** Readers of a file know one kind of error. Any unexpected one is thrown on. */
function readError(error: unknown, path: string): DiskError {
  if (error instanceof DiskError) return error;
  if (!(
    error instanceof StorageError ||
    error instanceof SnapshotFormatError ||
    error instanceof CorruptValueError
  ))
    throw error;
  const finding = error instanceof StorageError ? error.finding : error.message;
  return new DiskError(`make a snapshot (${finding}) from`, path, "EBADMSG", error);
}
