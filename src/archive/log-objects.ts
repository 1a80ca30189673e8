// The contents of a log object: records as in the Raft log (storage/log/record.ts), with zeros for their local parts.

import type { Entry, LogIndex } from "../raft/types.ts";
import {
  bodyBytesAt,
  chainPointAt,
  checksumOf,
  decodeRecords,
  entryAt,
  indexAt,
  kindAt,
  previousCrcAt,
  recordSizeBytes,
} from "../storage/log/record.ts";
import { ArchiveError } from "./archive-error.ts";
import type { LogObject } from "./object-names.ts";

const localPartBytes = 8;

/** Copies runs of verified, consecutive records into the contents of one object, and describes it. Uses `space` if they fit. */
export function packRecords(
  runs: readonly Uint8Array[],
  space: Uint8Array = new Uint8Array(0),
): { log: LogObject; contents: Uint8Array } {
  const sizeBytes = runs.reduce((sum, { length }) => sum + length, 0);
  const contents =
    sizeBytes <= space.length ? space.subarray(0, sizeBytes) : Buffer.allocUnsafeSlow(sizeBytes);
  let end = 0;
  for (const run of runs) {
    contents.set(run, end);
    end += run.length;
  }
  const view = new DataView(contents.buffer, contents.byteOffset, contents.length);
  let lastOffset = 0;
  let hasSkip = false;
  for (let offset = 0; offset < contents.length; offset += recordSizeBytes(bodyBytesAt(view, offset))) {
    for (let at = 0; at < localPartBytes; at++) contents[offset + at] = 0;
    if (kindAt(view, offset) === "membership") hasSkip ||= isIntervention(entryAt(contents, view, offset));
    lastOffset = offset;
  }
  const { index: last, stampMs, crc } = chainPointAt(view, lastOffset);
  const range = { first: indexAt(view, 0), last };
  return {
    log: { ...range, stampMs: Math.ceil(stampMs), crc, sizeBytes: contents.length, hasSkip },
    contents,
  };
}

/** Whether the entry makes its object one with `hasSkip`. */
export function isIntervention({ membership }: Entry): boolean {
  return membership?.skip !== undefined || membership?.timeReset !== undefined;
}

/** An entry of an archive, which always has its record. */
export type ArchivedEntry = Entry & { readonly record: Uint8Array };

/** The entries in the contents of `log`, verified against each other and against its name. Throws ArchiveError. */
export function unpackRecords(log: LogObject, contents: Uint8Array, where: string): readonly ArchivedEntry[] {
  const decoded = decodeRecords(contents, null);
  if (decoded.kind === "error")
    throw new ArchiveError("CORRUPT", `${where} is corrupt at offset ${decoded.offset}: ${decoded.problem}`);
  const entries = decoded.entries.filter((entry): entry is ArchivedEntry => entry.record !== null);
  const last = entries.at(-1);
  if (entries[0]?.index !== log.first || last?.index !== log.last || checksumOf(last.record) !== log.crc)
    throw new ArchiveError("CORRUPT", `${where} does not contain the entries that its name promises`);
  return entries;
}

/** Throws ArchiveError unless `entry` is the successor of the entry at `index` whose record has the checksum `crc`. */
export function checkLink(
  entry: ArchivedEntry,
  before: { index: LogIndex; crc: number },
  where: string,
): void {
  const view = new DataView(entry.record.buffer, entry.record.byteOffset, entry.record.length);
  if (entry.index !== before.index + 1 || previousCrcAt(view, 0) !== before.crc)
    throw new ArchiveError(
      "CORRUPT",
      `entry ${entry.index} in ${where} does not follow entry ${before.index}: they belong to different histories`,
    );
}
