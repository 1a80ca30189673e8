// The names of an archive's objects. They say enough to plan a restore from a listing alone.
//
//   <cluster>/<shard>/log/<last>-<first>-<time>-<crc>-<bytes>          log records, back to back
//   <cluster>/<shard>/log/<last>-<first>-<time>-<crc>-<bytes>-skip     the same, with an entry that skips an earlier command, or a last one that resets the time
//   <cluster>/<shard>/log/<last>-<first>-gap                           these entries could not be archived
//   <cluster>/<shard>/log/<last>-start                                 a leader found the archive empty, and began after this entry
//   <cluster>/<shard>/parts/<last>-<upload>/<number>                   a snapshot file, in parts
//   <cluster>/<shard>/snapshots/<last>-<upload>-<time>-<crc>-<bytes>-<key>   its checksum; stored after all its parts
//
// <time> and <crc> are those of the last entry (a shard's first snapshot has the time at which archiving began), and
// <bytes> is the size before compression. The last index comes first, so that
// a listing from an index on has every object with later entries. A log object's name follows from its entries alone: two
// leaders that archive the same range store the same object.

import type { LogIndex } from "../raft/types.ts";

/** Entries `[first, last]`. */
export interface IndexRange {
  readonly first: LogIndex;
  readonly last: LogIndex;
}

/** What the name of a snapshot or a log object says of its contents. */
interface Contents {
  readonly last: LogIndex;
  /** Of the last entry, rounded up to a whole millisecond. */
  readonly stampMs: number;
  /** Of the last entry's record. */
  readonly crc: number;
  readonly sizeBytes: number;
}

export interface LogObject extends Contents, IndexRange {
  readonly hasSkip: boolean;
}

export interface SnapshotObject extends Contents {
  /** Hex digits that keep the parts of two uploads apart. */
  readonly uploadId: string;
  readonly keyId: string;
}

export const logFolder = "log/";
export const partsFolder = "parts/";
export const snapshotsFolder = "snapshots/";

/** Sorts after the names in `folder` that end before `index`, and before all others. */
export function boundaryName(folder: string, index: LogIndex): string {
  return `${folder}${String(index).padStart(16, "0")}`;
}

/** Relative to the shard's folder, as are all names here. */
export function logName(log: LogObject): string {
  return `${boundaryName(logFolder, log.last)}-${log.first}-${contentsText(log)}${log.hasSkip ? "-skip" : ""}`;
}

/** The name of the record that these entries are not in the archive. */
export function gapName({ first, last }: IndexRange): string {
  return `${boundaryName(logFolder, last)}-${first}-gap`;
}

/** The name of the object that says after which entry a leader began an archive that it found empty. */
export function startName(last: LogIndex): string {
  return `${boundaryName(logFolder, last)}-start`;
}

/** The name of the object that says that a snapshot is complete. */
export function snapshotName(snapshot: SnapshotObject): string {
  const { last, uploadId, keyId } = snapshot;
  return `${boundaryName(snapshotsFolder, last)}-${uploadId}-${contentsText(snapshot)}-${keyId}`;
}

/** `number` counts from 1. */
export function partName({ last, uploadId }: SnapshotObject, number: number): string {
  return `${boundaryName(partsFolder, last)}-${uploadId}/${String(number).padStart(6, "0")}`;
}

function contentsText({ stampMs, crc, sizeBytes }: Contents): string {
  return `${stampMs}-${crc.toString(16).padStart(8, "0")}-${sizeBytes}`;
}

/** Null for any other name. */
export function parseLogName(name: string): LogObject | null {
  const match = /^log\/(\d{16})-(\d{1,16})-(\d{1,16})-([0-9a-f]{8})-(\d{1,16})(-skip)?$/.exec(name);
  if (match === null) return null;
  const [, last, first, stampMs, crc = "", sizeBytes, skip] = match;
  return {
    first: Number(first),
    last: Number(last),
    stampMs: Number(stampMs),
    crc: Number.parseInt(crc, 16),
    sizeBytes: Number(sizeBytes),
    hasSkip: skip !== undefined,
  };
}

/** Null for any other name. */
export function parseGapName(name: string): IndexRange | null {
  const match = /^log\/(\d{16})-(\d{1,16})-gap$/.exec(name);
  return match === null ? null : { first: Number(match[2]), last: Number(match[1]) };
}

/** Null for any other name. */
export function parseStartName(name: string): LogIndex | null {
  const match = /^log\/(\d{16})-start$/.exec(name);
  return match === null ? null : Number(match[1]);
}

/** Null for any other name. */
export function parseSnapshotName(name: string): SnapshotObject | null {
  const match = /^snapshots\/(\d{16})-([0-9a-f]+)-(\d{1,16})-([0-9a-f]{8})-(\d{1,16})-([0-9a-f]{16})$/.exec(
    name,
  );
  if (match === null) return null;
  const [, last, uploadId = "", stampMs, crc = "", sizeBytes, keyId = ""] = match;
  return {
    last: Number(last),
    stampMs: Number(stampMs),
    crc: Number.parseInt(crc, 16),
    sizeBytes: Number(sizeBytes),
    uploadId,
    keyId,
  };
}

/** A cluster's or a shard's id as the name of a folder. An operator may choose any 32 characters for an id. */
export function folderName(id: string): string {
  return id.replace(/[^\w-]/g, (char) => `!${char.charCodeAt(0).toString(16).padStart(2, "0")}`);
}
