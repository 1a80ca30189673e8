// The directory with the files of a node's indexes (search/index-file.ts), one for each index. They are read and written in chunks, between
// other work. Nothing here is needed after a crash: a file that is incomplete has another name, and one that is corrupt fails its checksum.

import type { Clock } from "../../base/clock.ts";
import { callback, type Task } from "../../base/task.ts";
import type { IndexContents } from "../../search/index-contents.ts";
import {
  corrupt,
  type IndexFileHead,
  pieceBytesMax,
  piecesOf,
  piecesToFill,
} from "../../search/index-file.ts";
import { type Disk, type DiskError, type DiskFile, failureOf } from "../../storage/disk/disk.ts";
import { RemovedFiles } from "../../storage/disk/removed-files.ts";

export interface IndexStoreOptions {
  readonly clock: Pick<Clock, "after">;
  readonly disk: Disk;
  readonly directory: string;
}

/** So much is read, or written and synced, at a time. The log's syncs wait for what is queued on the same disk. */
const chunkBytes = 1024 * 1024;
const unfinishedName = "unfinished";

/** The name of an index's file. */
export function fileNameOf(indexName: string): string {
  return new Bun.CryptoHasher("sha1").update(indexName, "latin1").digest("hex");
}

/** One for each member, with one task at a time. */
export class IndexStore {
  /** Of the files that exist. */
  readonly names = new Set<string>();
  readonly #options: IndexStoreOptions;
  readonly #removed = new RemovedFiles();
  #isFreeing = false;

  constructor(options: IndexStoreOptions) {
    this.#options = options;
    failureOf(() => options.disk.list(options.directory).forEach((name) => this.names.add(name)));
    if (this.names.has(unfinishedName)) this.remove(unfinishedName);
  }

  close(): void {
    failureOf(() => this.#removed.close());
  }

  /** Throws DiskError, IndexFileError, and what `accept` throws. */
  *load(name: string, accept: (head: IndexFileHead, sizeBytes: number) => void): Task<IndexContents> {
    const file = this.#options.disk.open(this.#pathOf(name));
    try {
      const pieces = piecesToFill(file.sizeBytes, (head) => accept(head, file.sizeBytes));
      const buffer = new Uint8Array(Math.min(chunkBytes, file.sizeBytes));
      let chunk = buffer.subarray(0, 0);
      let offset = 0;
      for (let step = pieces.next(); ; step = pieces.next()) {
        if (step.done === true) return step.value;
        for (let piece = step.value; piece.length > 0;) {
          if (chunk.length === 0) {
            const count = yield* callback<number>((done) => file.readInBackground(buffer, offset, done));
            if (count === 0) throw corrupt();
            chunk = buffer.subarray(0, count);
            offset += count;
          }
          const count = Math.min(piece.length, chunk.length);
          piece.set(chunk.subarray(0, count));
          [piece, chunk] = [piece.subarray(count), chunk.subarray(count)];
        }
      }
    } finally {
      failureOf(() => file.close());
    }
  }

  /** Replaces the index's file with `contents` as they are now. Throws DiskError. */
  *save(contents: IndexContents, head: IndexFileHead): Task<void> {
    const { directory, disk } = this.#options;
    const { generations } = contents;
    if (this.names.size === 0) disk.makeDirectory(directory);
    const file = disk.create(this.#pathOf(unfinishedName), 0);
    const release = generations.retain();
    generations.isBeingSaved = true;
    let isComplete = false;
    try {
      yield* writeAll(file, piecesOf(contents, head));
      const name = fileNameOf(head.name);
      this.remove(name);
      file.rename(this.#pathOf(name));
      this.names.add(name);
      isComplete = true;
      yield* callback((done) => disk.syncDirectoryInBackground(directory, done));
    } finally {
      generations.isBeingSaved = false;
      release();
      failureOf(() => file.close());
      if (!isComplete) this.remove(unfinishedName);
    }
  }

  /** Its space is freed in the background. */
  remove(name: string): void {
    const { clock, disk } = this.#options;
    const path = this.#pathOf(name);
    this.names.delete(name);
    failureOf(() => this.#removed.add(disk.open(path)));
    failureOf(() => disk.remove(path));
    const step = (): void => {
      this.#isFreeing = false;
      if (failureOf(() => (this.#isFreeing = this.#removed.step())) !== null) this.close();
      if (this.#isFreeing) clock.after(1, step);
    };
    if (!this.#isFreeing) step();
  }

  #pathOf(name: string): string {
    return `${this.#options.directory}/${name}`;
  }
}

function* writeAll(file: DiskFile, pieces: Iterator<Uint8Array, void>): Task<void> {
  const buffer = new Uint8Array(chunkBytes + pieceBytesMax);
  for (let offset = 0, isLast = false; !isLast;) {
    let length = 0;
    while (length < chunkBytes && !isLast) {
      const { value } = pieces.next();
      isLast = value === undefined;
      if (value === undefined) break;
      buffer.set(value, length);
      length += value.length;
    }
    file.write(buffer.subarray(0, length), offset);
    offset += length;
    const error = yield* callback<DiskError | null>((done) => file.syncInBackground(done, isLast));
    if (error !== null) throw error;
  }
}
