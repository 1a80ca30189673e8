// A snapshot on disk: the whole replicated state after one entry of the log, as a row of chunks. What the chunks say is
// the state machine's business; this file knows where the snapshot stands in the log, and whether it is whole.
//
//   offset  size
//        0     8  "vlotsnap"
//        8     4  format version: 1 for a snapshot, 2 for the other kinds
//       12     4  zero
//       16     8  index of the last entry that it covers
//       24     8  term of that entry
//       32     8  its stamp, IEEE double
//       40     4  CRC-32 of its record: the link by which the log goes on
//       44     8  index of the configuration in effect then
//       52    72  owner: the node that made it, length of the cluster id, cluster id (owner.ts)
//      124     4  CRC-32 of all before
//      128        chunks, back to back:   u32 length of the body, u32 CRC-32, body
//                   the first one holds the configuration (membership-codec.ts), all others the state
//                   in format 2, the second one has the kind: u8, and the number of a checkpoint's manifest: IEEE double
//                   a length of 0 is the end of the file
//
// The checksum of a chunk covers its length and its body and goes on from that of the chunk before, the first from the
// header's. So chunks that are missing, doubled or in the wrong order are found as surely as changed ones, and the last
// checksum vouches for the whole. Nothing in the file belongs to the node that made it: any other takes it as it is.
//
// Format 2 came with feature level 16. Its kinds are of use to one node only: a checkpoint (keyspace/snapshots/references.ts), the manifest of
// a checkpoint (storage/tier/manifest.ts), and a difference to a follower's state (keyspace/snapshots/difference.ts). Level 17 adds the
// snapshot of a witness, which marks a place in the log and has no keys.

import { assert } from "../../base/assert.ts";
import { bufferOf, bytesOf } from "../../base/byte-strings.ts";
import type { MembershipRecord } from "../../raft/types.ts";
import { DiskError, type DiskFile } from "../disk/disk.ts";
import { newerFormat, rejoinAdvice, StorageError } from "../errors.ts";
import { decodeMembership, encodeMembership } from "../log/membership-codec.ts";
import { type Owner, readOwner, writeOwner } from "../owner.ts";
import type { ChainPoint } from "../log/record.ts";
import { getUint53, setUint53 } from "../uint53.ts";

const magic = bytesOf("vlotsnap");
const formatVersion = 1;
const kindsVersion = 2;
const kinds = ["checkpoint", "manifest", "difference", "witness"] as const;
const kindChunkBytes = 9;
const headerBytes = 128;
const ownerOffset = 52;
const crcOffset = 124;
const chunkHeaderBytes = 8;

/**
 * Longest body of a chunk, which is in memory as a whole, several times over while it is taken apart. Those of the keyspace
 * are far smaller, whatever it holds.
 */
export const snapshotChunkBytesMax = 16 * 1024 * 1024;

/** Where a snapshot stands. */
export interface SnapshotHead {
  /** The last entry that it covers, as the next record of the log has to follow it. */
  readonly point: ChainPoint;
  /** The configuration in effect at that entry, and the entry that brought it. */
  readonly membership: MembershipRecord;
  /** The cluster, and the node that made the snapshot. */
  readonly owner: Owner;
  /** Missing for a snapshot. */
  readonly kind?: (typeof kinds)[number];
  /** Of a checkpoint: the number of its manifest among the files of the tier. */
  readonly manifest?: number;
}

/** What a writer needs of its file, and a reader. */
export type WrittenFile = Pick<DiskFile, "close" | "sync" | "syncInBackground" | "write">;
export type ReadFile = Pick<DiskFile, "close" | "path" | "read" | "readInBackground" | "sizeBytes">;

/** How large a whole snapshot is, and the CRC-32 of all its bytes. */
export interface SnapshotSize {
  readonly sizeBytes: number;
  readonly checksum: number;
}

/** Small chunks are written together, in pieces of about this size. */
const writeBytes = 1024 * 1024;
/** Buffers begin with so much: most snapshots are small. */
const firstBytes = 16 * 1024;
/** So much is put on disk at a time: the log of the node beside shares the disk, and its syncs wait for what is queued there. */
const syncBytes = 1024 * 1024;

/** Writes a new snapshot, chunk by chunk, in constant memory. Every call may throw DiskError. */
export class SnapshotWriter {
  readonly #file: WrittenFile;
  /** As large as was needed so far, up to `writeBytes`. */
  #buffer = new Uint8Array(firstBytes);
  readonly #chunkHeader = new Uint8Array(chunkHeaderBytes);
  readonly #chunkView = new DataView(this.#chunkHeader.buffer);
  #filledBytes = 0;
  #offset = 0;
  #syncedBytes = 0;
  /** Of the chunks, and of all bytes. */
  #chainCrc: number;
  #checksum = 0;

  constructor(
    disk: { create(path: string, sizeBytes: number): WrittenFile },
    path: string,
    { point, membership, owner, kind, manifest = 0 }: SnapshotHead,
  ) {
    this.#file = disk.create(path, 0);
    const header = new Uint8Array(headerBytes);
    const view = new DataView(header.buffer);
    header.set(magic);
    view.setUint32(8, kind === undefined ? formatVersion : kindsVersion, true);
    setUint53(view, 16, point.index);
    setUint53(view, 24, point.term);
    view.setFloat64(32, point.stampMs, true);
    view.setUint32(40, point.crc, true);
    setUint53(view, 44, membership.index);
    writeOwner(header, ownerOffset, owner);
    this.#chainCrc = Bun.hash.crc32(header.subarray(0, crcOffset));
    view.setUint32(crcOffset, this.#chainCrc, true);
    this.#put(header);
    this.write(encodeMembership(membership.membership));
    if (kind === undefined) return;
    const chunk = Buffer.alloc(kindChunkBytes, kinds.indexOf(kind));
    chunk.writeDoubleLE(manifest, 1);
    this.add(chunk);
  }

  /** Adds a chunk, which may be used again on return. */
  write(body: Uint8Array): void {
    this.add(body);
    if (!this.isSyncDue) return;
    this.#file.sync();
    this.#syncedBytes = this.#offset;
  }

  /** As `write`, for who may not wait for the disk: calls `syncInBackground` when that is due. */
  add(body: Uint8Array): void {
    assert(body.length > 0 && body.length <= snapshotChunkBytesMax, "a chunk within its limits");
    this.#putHeader(body.length, body);
    this.#put(body);
  }

  get isSyncDue(): boolean {
    return this.#offset - this.#syncedBytes >= syncBytes;
  }

  /** Puts on disk what was written; `done` is called later, with the error if it failed. Nothing may be added meanwhile. */
  syncInBackground(done: (error: DiskError | null) => void): void {
    this.#syncedBytes = this.#offset;
    this.#file.syncInBackground(done);
  }

  /** Ends the file, which is durable on return but for its name. */
  finish(): SnapshotSize {
    const size = this.end();
    this.#file.sync();
    this.close();
    return size;
  }

  /** Writes the end. Before the file counts it has to be synced once more. */
  end(): SnapshotSize {
    this.#putHeader(0, new Uint8Array(0));
    this.#flush();
    return { sizeBytes: this.#offset, checksum: this.#checksum };
  }

  close(): void {
    this.#file.close();
  }

  #putHeader(length: number, body: Uint8Array): void {
    this.#chunkView.setUint32(0, length, true);
    this.#chainCrc = Bun.hash.crc32(body, Bun.hash.crc32(this.#chunkHeader.subarray(0, 4), this.#chainCrc));
    this.#chunkView.setUint32(4, this.#chainCrc, true);
    this.#put(this.#chunkHeader);
  }

  #put(bytes: Uint8Array): void {
    this.#checksum = Bun.hash.crc32(bytes, this.#checksum);
    if (this.#filledBytes + bytes.length > writeBytes) this.#flush();
    if (bytes.length > writeBytes) {
      this.#file.write(bytes, this.#offset);
      this.#offset += bytes.length;
      return;
    }
    const neededBytes = this.#filledBytes + bytes.length;
    if (neededBytes > this.#buffer.length) {
      const larger = new Uint8Array(Math.min(writeBytes, 2 * neededBytes));
      larger.set(this.#buffer);
      this.#buffer = larger;
    }
    this.#buffer.set(bytes, this.#filledBytes);
    this.#filledBytes += bytes.length;
  }

  #flush(): void {
    if (this.#filledBytes === 0) return;
    this.#file.write(this.#buffer.subarray(0, this.#filledBytes), this.#offset);
    this.#offset += this.#filledBytes;
    this.#filledBytes = 0;
  }
}

/** A body that is longer than this is read in a buffer of its own. */
const readBytes = 1024 * 1024;
const usualChunkBytesMax = 256 * 1024;

/** Reads a snapshot chunk by chunk, in constant memory, and proves on the way that it is whole. */
export class SnapshotReader {
  readonly head: SnapshotHead;
  readonly #file: ReadFile;
  readonly #chunkHeader = new Uint8Array(chunkHeaderBytes);
  /** As large as the longest chunk so far, up to `readBytes`. */
  #buffer = new Uint8Array(firstBytes);
  #offset = headerBytes;
  /** What was read ahead, and from where. */
  #ahead = new Uint8Array(0);
  #aheadOffset = 0;
  #chainCrc: number;
  #checksum: number;
  #ended = false;

  /** Opens the snapshot at `path` and reads where it stands. `mayBeOfAnyKind`: it may have format 2. Throws StorageError, or DiskError. */
  constructor(disk: { open(path: string): ReadFile }, path: string, mayBeOfAnyKind: boolean = false) {
    this.#file = disk.open(path);
    try {
      const header = new Uint8Array(headerBytes);
      const count = this.#read(header, 0);
      const view = new DataView(header.buffer);
      this.#chainCrc = view.getUint32(crcOffset, true);
      const isWhole = count === headerBytes && magic.equals(header.subarray(0, magic.length));
      if (!isWhole || Bun.hash.crc32(header.subarray(0, crcOffset)) !== this.#chainCrc)
        throw this.#damaged(0, "its header is invalid");
      const version = view.getUint32(8, true);
      if (version !== formatVersion && version !== kindsVersion) throw newerFormat(path, 0, version);
      this.#checksum = Bun.hash.crc32(header);
      const point = {
        index: getUint53(view, 16),
        term: getUint53(view, 24),
        stampMs: view.getFloat64(32, true),
        crc: view.getUint32(40, true),
      };
      const membership = this.#readMembership(getUint53(view, 44));
      this.head = {
        point,
        membership,
        owner: readOwner(header, ownerOffset),
        ...(version === kindsVersion && this.#readKind()),
      };
      if (version === kindsVersion && !mayBeOfAnyKind) throw notASnapshot(path, this.head);
    } catch (error) {
      this.#file.close();
      throw error;
    }
  }

  get path(): string {
    return this.#file.path;
  }

  get sizeBytes(): number {
    return this.#file.sizeBytes;
  }

  /** How many bytes have been read. */
  get offset(): number {
    return this.#offset;
  }

  /** The next chunk, verified; null at the end. Valid until the next call. Throws StorageError, or DiskError. */
  next(): Uint8Array | null {
    if (this.#ended) return null;
    const offset = this.#offset;
    const header = this.#chunkHeader;
    if (this.#read(header, offset) < chunkHeaderBytes) throw this.#damaged(offset, "the file is truncated");
    const view = new DataView(header.buffer);
    const length = view.getUint32(0, true);
    const end = offset + chunkHeaderBytes + length;
    if (length > snapshotChunkBytesMax || end > this.#file.sizeBytes)
      throw this.#damaged(offset, "a chunk extends past the end of the file");
    if (length > this.#buffer.length && length <= readBytes)
      this.#buffer = new Uint8Array(Math.min(readBytes, 2 * length));
    const body = length <= readBytes ? this.#buffer.subarray(0, length) : new Uint8Array(length);
    const count = this.#read(body, offset + chunkHeaderBytes);
    this.#chainCrc = Bun.hash.crc32(body, Bun.hash.crc32(header.subarray(0, 4), this.#chainCrc));
    if (count < length || view.getUint32(4, true) !== this.#chainCrc)
      throw this.#damaged(offset, "a chunk has a wrong checksum");
    this.#checksum = Bun.hash.crc32(body, Bun.hash.crc32(header, this.#checksum));
    this.#offset = end;
    if (length > 0) return body;
    if (end !== this.#file.sizeBytes) throw this.#damaged(end, "there is data after the last chunk");
    this.#ended = true;
    return null;
  }

  /** Calls `done` later, when chunks of so many bytes, and a usual one more, can be had without waiting for the disk. None may be asked for meanwhile. */
  readAhead(sizeBytes: number, done: () => void): void {
    const length = Math.min(sizeBytes + usualChunkBytesMax, this.sizeBytes - this.#offset);
    const { buffer } = this.#ahead;
    const into = buffer.byteLength >= length ? new Uint8Array(buffer, 0, length) : new Uint8Array(length);
    this.#file.readInBackground(into, this.#offset, (count) => {
      this.#ahead = into.subarray(0, count);
      this.#aheadOffset = this.#offset;
      done();
    });
  }

  /** Of the whole file, once `next` has answered null. */
  get size(): SnapshotSize {
    assert(this.#ended, "a snapshot read to its end");
    return { sizeBytes: this.#offset, checksum: this.#checksum };
  }

  close(): void {
    this.#file.close();
  }

  /** As the file's own, but what the medium does not give back is damage. */
  #read(into: Uint8Array, offset: number): number {
    const from = offset - this.#aheadOffset;
    if (from + into.length <= this.#ahead.length) {
      into.set(this.#ahead.subarray(from, from + into.length));
      return into.length;
    }
    try {
      return this.#file.read(into, offset);
    } catch (error) {
      if (!(error instanceof DiskError) || error.leavesOpen) throw error;
      throw this.#damaged(offset, `read failed (${error.code})`);
    }
  }

  #readMembership(index: number): MembershipRecord {
    const body = this.next();
    const membership = body === null ? null : decodeMembership(body);
    if (membership === null) throw this.#damaged(headerBytes, "it holds no cluster membership");
    return { index, membership };
  }

  #readKind(): Pick<SnapshotHead, "kind" | "manifest"> {
    const body = this.next();
    const kind = body?.length === kindChunkBytes ? kinds[body[0]!] : undefined;
    if (kind === undefined) throw this.#damaged(headerBytes, "its kind is not known");
    return kind === "checkpoint" ? { kind, manifest: bufferOf(body!).readDoubleLE(1) } : { kind };
  }

  #damaged(offset: number, finding: string): StorageError {
    return snapshotDamaged(this.path, offset, finding);
  }
}

/** The error for a file of format 2 where the data are needed as a whole. */
export function notASnapshot(path: string, { kind }: SnapshotHead): StorageError {
  if (kind === "witness")
    return new StorageError(
      "FOREIGN_FILE",
      path,
      `${path} belongs to a witness, which has no data. Use the files of a data node.`,
    );
  return new StorageError(
    "FOREIGN_FILE",
    path,
    `${path} is a checkpoint, or a part of one: its values are in the tier of its node. Make a backup with vlot backup, or use the node's whole directory.`,
  );
}

/** The error for a snapshot that cannot be used. */
export function snapshotDamaged(path: string, offset: number, finding: string): StorageError {
  return new StorageError(
    "SNAPSHOT_DAMAGED",
    path,
    `the snapshot ${path} is corrupt at offset ${offset}: ${finding}. ${rejoinAdvice}`,
  );
}
