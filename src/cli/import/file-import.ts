// Reads what a Redis or Valkey has on its disk: an RDB file, or an append-only one, in parts or not.
//
// A server that was killed may not have finished its last command. Redis leaves that out when it starts again and says so, and so do
// we. Any other corruption ends the import, unless `skipsCorruption` is set.

import { dirname } from "node:path";
import { RdbError } from "../../values/rdb/rdb-error.ts";
import type { ResumePoint } from "../../rdb/rdb-reader.ts";
import { findRecord } from "../../rdb/record-search.ts";
import type { DiskFile } from "../../storage/disk/disk.ts";
import { ReadOnlyDisk } from "../../storage/disk/read-only-disk.ts";
import { appendOnlyParts, isPartName } from "./append-only-parts.ts";
import type { Progress } from "../progress.ts";
import { DataImport, type Imported } from "./rdb-import.ts";

export interface FileImportOptions {
  readonly progress: Progress;
  /** Leaves out corrupt parts, and lists them. */
  readonly skipsCorruption: boolean;
}

const pieceBytes = 64 * 1024;
const checksumBytes = 8;

/** Reads a file, or the directory of one. Throws RdbError, whose message names the file, or DiskError. */
export function importFile(path: string, options: FileImportOptions): Imported {
  const disk = new ReadOnlyDisk();
  const data = new DataImport();
  const parts = appendOnlyParts(disk, path) ?? [path];
  for (const [at, part] of parts.entries()) {
    const file = disk.open(part);
    try {
      const isLast = at === parts.length - 1;
      if (new PartImport({ ...options, data, file, isLast }).run()) continue;
      data.losses.push(
        ...parts
          .slice(at + 1)
          .map((later) => `${later} is left out, because it depends on the corrupt file before it`),
      );
      break;
    } finally {
      options.progress.clear();
      file.close();
    }
  }
  if (parts[0] === path) refuseLonelyPart(path, data, options.skipsCorruption);
  return data.finish(path);
}

function refuseLonelyPart(path: string, { running, history, losses }: DataImport, isAccepted: boolean): void {
  if (!isPartName(path) && (!running.report.isAppendOnlyBase || history.count > 0)) return;
  const finding = "this is one part of an append-only file, and the data of the other parts is missing";
  if (isAccepted) losses.push(`${path}: ${finding}`);
  else throw new RdbError("INCOMPLETE", 0, `${finding}. Name their directory, ${dirname(path)}`, path);
}

interface PartImportOptions extends FileImportOptions {
  readonly data: DataImport;
  readonly file: DiskFile;
  /** Whether this is the last part of the append-only file. */
  readonly isLast: boolean;
}

class PartImport {
  readonly #options: PartImportOptions;

  constructor(options: PartImportOptions) {
    this.#options = options;
  }

  /** Returns false if the file ends in corruption, so that the later parts cannot be applied. */
  run(): boolean {
    const { data, file } = this.#options;
    // A new incremental part is an empty file.
    if (file.sizeBytes === 0 && isPartName(file.path)) return true;
    let from: ResumePoint | null = null;
    do {
      const { sizeBytes } = file;
      data.running.begin(from === null ? { sizeBytes } : { sizeBytes, from });
      const error = this.#readFrom(from?.offset ?? 0);
      if (error === null) {
        data.history.endFile();
        return true;
      }
      if (error.code === "NOT_RDB") throw error.in(file.path);
      if (data.running.reader.isAtCommands) return this.#endCommands(error);
      from = this.#goOnBehind(error);
    } while (from !== null);
    return true;
  }

  /** Reads to the end, or to an error. */
  #readFrom(start: number): RdbError | null {
    const { data, file, progress } = this.#options;
    const piece = new Uint8Array(pieceBytes);
    try {
      for (let offset = start; offset < file.sizeBytes; offset += piece.length) {
        data.push(piece.subarray(0, file.read(piece, offset)));
        progress.show(Math.min(offset + piece.length, file.sizeBytes), file.sizeBytes);
      }
      data.running.finish();
    } catch (error) {
      if (error instanceof RdbError) return error;
      throw error;
    }
    if (!data.history.isInTransaction) return null;
    return new RdbError("TRUNCATED", file.sizeBytes, "the file ends within a transaction");
  }

  /** No command after the corruption can be trusted, because its effect may depend on the missing commands. */
  #endCommands(error: RdbError): boolean {
    const { data, file, isLast, skipsCorruption } = this.#options;
    const { recordOffset } = data.running.reader;
    const offset = data.history.endFile() ?? recordOffset;
    const rest = `${file.sizeBytes - offset} bytes from offset ${offset} on`;
    if (isLast && (error.code === "TRUNCATED" || isZeroFrom(file, recordOffset))) {
      data.findings.push(
        `${file.path} is truncated, as after a crash: the last ${rest} are an incomplete command and are left out`,
      );
      return true;
    }
    if (!skipsCorruption) throw error.in(file.path);
    data.losses.push(`${file.path}: ${rest} are left out (${error.finding})`);
    return false;
  }

  /** Where the keys continue after the corruption; null if none follow. */
  #goOnBehind(error: RdbError): ResumePoint | null {
    const { data, file, skipsCorruption } = this.#options;
    const { record, offset } = data.running.reader;
    if (!skipsCorruption || record === null) throw error.in(file.path);
    if (error.code === "WRONG_CHECKSUM") {
      data.losses.push(
        `${file.path}: checksum mismatch; the corrupt bytes cannot be located, so all data was imported as is`,
      );
      return { ...record, version: 0, offset: error.offset + checksumBytes };
    }
    const next = findRecord(file, record, offset);
    const end = next?.offset ?? file.sizeBytes;
    data.losses.push(
      `${file.path}: ${end - record.offset} bytes from offset ${record.offset} on are left out (${error.finding})`,
    );
    return next;
  }
}

/** A file system that had not written all before a crash leaves zeros. */
function isZeroFrom(file: DiskFile, start: number): boolean {
  const piece = new Uint8Array(pieceBytes);
  for (let offset = start; offset < file.sizeBytes; offset += piece.length)
    if (piece.subarray(0, file.read(piece, offset)).some((byte) => byte !== 0)) return false;
  return true;
}
