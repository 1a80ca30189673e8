// The backup of several shards as one file, for a pipe or an object store: a tar archive (ustar) of the shards' snapshots, so that
// `tar -x` gives the same files as a backup to a folder. Each file has a header block, and is padded to whole blocks.
//
//   offset  size                                   offset  size
//        0   100  name                                148     8  sum of the header's bytes, octal
//      100     8  mode, octal                         156     1  "0" for a file
//      124    12  size: octal, or 0x80 and binary     257     8  "ustar\0" "00"
//      136    12  modification time, octal

import { closeSync, openSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { systemClock } from "../../platform/system-clock.ts";
import type { DiskFile } from "../../storage/disk/disk.ts";
import { ReadOnlyDisk } from "../../storage/disk/read-only-disk.ts";
import { StorageError } from "../../storage/errors.ts";

const blockBytes = 512;
const pieceBytes = 1024 * 1024;
/** From 8 GiB on, a size does not fit in 11 octal digits. */
const octalSizeLimit = 8 ** 11;

/** The bytes of the archive of these files. A piece is valid until the next one is requested. Throws DiskError. */
export function* bundlePieces(paths: readonly string[]): Generator<Uint8Array, void, undefined> {
  for (const path of paths) {
    const file = new ReadOnlyDisk().open(path);
    try {
      yield tarHeader(basename(path), file.sizeBytes);
      yield* piecesOf(file, 0, file.sizeBytes);
      yield new Uint8Array(paddingOf(file.sizeBytes));
    } finally {
      file.close();
    }
  }
  yield new Uint8Array(2 * blockBytes);
}

/** The bytes of one file, as for `bundlePieces`. */
export function* filePieces(path: string): Generator<Uint8Array, void, undefined> {
  const file = new ReadOnlyDisk().open(path);
  try {
    yield* piecesOf(file, 0, file.sizeBytes);
  } finally {
    file.close();
  }
}

/** Creates a file that only its owner can read. */
export function writePieces(path: string, pieces: Iterable<Uint8Array>): void {
  const fd = openSync(path, "w", 0o600);
  try {
    for (const piece of pieces) writeFileSync(fd, piece);
  } finally {
    closeSync(fd);
  }
}

/** Writes the snapshots in the archive at `path` into `folder`. Throws StorageError, which calls the archive `name`, or DiskError. */
export function unpackBundle(path: string, folder: string, name: string): void {
  const file = new ReadOnlyDisk().open(path);
  const header = Buffer.alloc(blockBytes);
  const names = new Set<string>();
  const corrupt = (finding: string): StorageError =>
    new StorageError("SNAPSHOT_DAMAGED", name, `${name} is corrupt: ${finding}`);
  try {
    for (let offset = 0; ;) {
      if (offset + blockBytes > file.sizeBytes) throw corrupt("the tar archive is truncated");
      file.read(header, offset);
      if (header.every((byte) => byte === 0)) break;
      const sizeBytes = header[124] === 0x80 ? header.readUIntBE(130, 6) : octalAt(header, 124, 12);
      if (octalAt(header, 148, 8) !== checksumOf(header) || !(sizeBytes >= 0))
        throw corrupt(`the tar header at offset ${offset} is invalid`);
      offset += blockBytes;
      if (offset + sizeBytes > file.sizeBytes) throw corrupt("the tar archive is truncated");
      // Directories in a name are ignored, so nothing is written outside the folder.
      const member = basename(header.toString("latin1", 0, 100).split("\0", 1)[0] ?? "");
      if (header[156] === 0x30 && /^\w[\w.-]*\.vlot$/.test(member)) {
        if (names.has(member)) throw corrupt(`the tar archive has two files called ${member}`);
        names.add(member);
        writePieces(join(folder, member), piecesOf(file, offset, sizeBytes));
      }
      offset += sizeBytes + paddingOf(sizeBytes);
    }
    if (names.size === 0) throw corrupt("the tar archive has no .vlot file");
  } finally {
    file.close();
  }
}

/** The header block of a file. */
function tarHeader(name: string, sizeBytes: number): Buffer {
  const header = Buffer.alloc(blockBytes);
  const writeOctal = (value: number, offset: number, digits: number): void =>
    void header.write(value.toString(8).padStart(digits, "0"), offset);
  header.write(name, 0, 100);
  writeOctal(0o600, 100, 7);
  writeOctal(0, 108, 7);
  writeOctal(0, 116, 7);
  if (sizeBytes < octalSizeLimit) writeOctal(sizeBytes, 124, 11);
  else {
    header[124] = 0x80;
    header.writeUIntBE(sizeBytes, 130, 6);
  }
  writeOctal(Math.floor(systemClock.wallMs() / 1000), 136, 11);
  header.write("0", 156);
  header.write("ustar\x0000", 257);
  writeOctal(checksumOf(header), 148, 7);
  return header;
}

function* piecesOf(file: DiskFile, from: number, sizeBytes: number): Generator<Uint8Array, void, undefined> {
  const buffer = new Uint8Array(Math.min(pieceBytes, sizeBytes));
  for (let done = 0; done < sizeBytes; done += buffer.length) {
    const piece = buffer.subarray(0, Math.min(buffer.length, sizeBytes - done));
    if (file.read(piece, from + done) < piece.length)
      throw new StorageError(
        "SNAPSHOT_DAMAGED",
        file.path,
        `${file.path} was truncated while it was being read`,
      );
    yield piece;
  }
}

/** The checksum field itself counts as spaces. */
function checksumOf(header: Buffer): number {
  return header.reduce((sum, byte, at) => sum + (at >= 148 && at < 156 ? 0x20 : byte), 0);
}

function octalAt(header: Buffer, offset: number, length: number): number {
  return Number.parseInt(header.toString("latin1", offset, offset + length), 8);
}

function paddingOf(sizeBytes: number): number {
  return (blockBytes - (sizeBytes % blockBytes)) % blockBytes;
}
