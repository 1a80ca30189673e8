// Merges small log objects, so that a restore fetches few: first those of each past minute, then those of each past hour.
// A merged object is stored before the objects in it are removed, and those are removed only on a later pass, so that a restore
// which has just listed them usually still finds them.

import type { Task } from "../base/task.ts";
import { ArchiveError } from "./archive-error.ts";
import { type ArchivedEntry, checkLink, packRecords, unpackRecords } from "./log-objects.ts";
import { checksumOf } from "../storage/log/record.ts";
import { type LogObject, logName } from "./object-names.ts";
import { objectBytesMax, type ShardArchive } from "./shard-archive.ts";

/** Short periods in a long one. */
export const periodsPerHour = 60;
/** A larger object is not worth writing again. */
const mergedBytesMax = objectBytesMax / 4;

/** The runs of `logs` to merge into one object each. `minuteMs` is the length of the short period. */
export function mergeGroups(logs: readonly LogObject[], nowMs: number, minuteMs: number): LogObject[][] {
  const groups: LogObject[][] = [];
  let period: string | null = null;
  let sizeBytes = 0;
  for (const log of logs) {
    const group = groups.at(-1);
    // The name of an object that ends with a reset of the time says when that was.
    const own = log.sizeBytes > mergedBytesMax || log.hasSkip ? null : periodOf(log.stampMs, nowMs, minuteMs);
    const follows = own !== null && own === period && log.first <= (group?.at(-1)?.last ?? 0) + 1;
    if (follows && group !== undefined && sizeBytes + log.sizeBytes <= objectBytesMax) {
      group.push(log);
      sizeBytes += log.sizeBytes;
    } else {
      groups.push([log]);
      sizeBytes = log.sizeBytes;
    }
    period = own;
  }
  return groups.filter(({ length }) => length > 1);
}

/** Names the longest period around `stampMs` that is over; null if none is. */
function periodOf(stampMs: number, nowMs: number, minuteMs: number): string | null {
  for (const lengthMs of [minuteMs * periodsPerHour, minuteMs]) {
    const number = Math.floor(stampMs / lengthMs);
    if (number < Math.floor(nowMs / lengthMs)) return `${lengthMs} ${number}`;
  }
  return null;
}

/** Stores one object with the entries of `group`. Does nothing if another leader has removed one of them. Throws ArchiveError. */
export function* merge(shard: ShardArchive, group: readonly LogObject[]): Task<void> {
  const records: Uint8Array[] = [];
  let newest: ArchivedEntry | null = null;
  for (const log of group) {
    const name = logName(log);
    const contents = yield* shard.read(name);
    if (contents === null) return;
    const entries = unpackRecords(log, contents, shard.urlOf(name));
    const first: ArchivedEntry | undefined =
      newest === null ? entries[0] : entries[newest.index + 1 - log.first];
    if (first === undefined) throw new ArchiveError("CORRUPT", `${shard.urlOf(name)} has no new entries`);
    if (newest !== null)
      checkLink(first, { index: newest.index, crc: checksumOf(newest.record) }, shard.urlOf(name));
    records.push(contents.subarray(first.record.byteOffset - contents.byteOffset));
    newest = entries.at(-1) ?? null;
  }
  const { log, contents } = packRecords(records);
  yield* shard.write(logName(log), contents);
}
