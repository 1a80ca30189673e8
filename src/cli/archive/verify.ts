// Verifies the archive of one shard: every object's checksum, the chain of entries, and on request the states that replaying gives.

import { ArchiveError } from "../../archive/archive-error.ts";
import { checkLink } from "../../archive/log-objects.ts";
import {
  folderName,
  gapName,
  type LogObject,
  partName,
  snapshotName,
  startName,
  type SnapshotObject,
} from "../../archive/object-names.ts";
import type { Task } from "../../base/task.ts";
import { stateDigest } from "../../keyspace/snapshots/snapshot.ts";
import type { ArchivedHistory } from "./archived-history.ts";
import { isMissing, missingError, prefetchCount } from "./history.ts";
import { Replay, type ReplayContext } from "./replay.ts";
import { newestState, notArchived } from "./restore-plan.ts";

export interface Verification {
  readonly problems: readonly ArchiveError[];
  /** What is worth knowing, but may be no fault of the archive. */
  readonly notes: readonly string[];
  /** Snapshots whose digest equals that of the log replayed up to them. */
  readonly comparedCount: number;
  /** The shards that own slots in the newest state; empty unless it was replayed. */
  readonly slotOwners: readonly string[];
}

/** What replaying has found so far. */
interface Replayed {
  comparedCount: number;
  slotOwners: readonly string[];
}

/** Reads every object. With `isDeep`, also replays each chain if no problem was found. Throws the errors of the store or the disk. */
export function* verify(
  context: ReplayContext,
  history: ArchivedHistory,
  isDeep: boolean,
): Task<Verification> {
  const { catalog, shard } = history;
  const problems: ArchiveError[] = [];
  function* collectingProblems(task: Task<unknown>): Task<void> {
    try {
      yield* task;
    } catch (error) {
      if (!(error instanceof ArchiveError)) throw error;
      problems.push(error);
    }
  }
  for (const snapshot of catalog.snapshots)
    yield* collectingProblems(verifySnapshot(context, history, snapshot));
  for (const name of [...catalog.gaps.map(gapName), ...catalog.starts.map(startName)])
    yield* collectingProblems(shard.read(name));
  for (const log of catalog.redundant) yield* collectingProblems(history.entries(log, []));
  for (const at of catalog.logs.keys())
    yield* collectingProblems(verifyLog(context, history, catalog.logs, at));
  // The leader may have merged or removed objects meanwhile.
  yield* history.relist();
  if (history.catalog.snapshots.length === 0) problems.push(notArchived(history, newestState));
  for (const { end } of history.catalog.chains) {
    const hole = history.catalog.holeAfter(end.last);
    if (hole !== null && isMissing(history, hole)) problems.push(missingError(history, hole));
  }
  const replayed: Replayed = { comparedCount: 0, slotOwners: [] };
  if (isDeep && problems.length === 0) yield* collectingProblems(compareDigests(context, history, replayed));
  return { problems, notes: notesOf(history), ...replayed };
}

/** A problem for each of `owners` that is not among the cluster's `shards`. */
export function absentShards(
  clusterId: string,
  shards: readonly ArchivedHistory[],
  owners: readonly string[],
): ArchiveError[] {
  return owners
    .filter((owner) => !shards.some(({ shardId }) => shardId === owner))
    .map(
      (owner) =>
        new ArchiveError(
          "MISSING",
          `shard ${owner} owns slots of cluster ${clusterId}, but has no objects in the archive`,
        ),
    );
}

function* verifySnapshot(
  { passed }: ReplayContext,
  history: ArchivedHistory,
  snapshot: SnapshotObject,
): Task<void> {
  try {
    yield* history.readSnapshot(snapshot, (part) => passed(part.length));
  } catch (error) {
    if (!(error instanceof ArchiveError && error.code === "MISSING")) throw error;
    yield* history.relist();
    const hasExpired = !history.catalog.snapshots.some(({ uploadId }) => uploadId === snapshot.uploadId);
    if (!hasExpired) throw error;
  }
}

/** Verifies `logs[at]`, also against its predecessor and the snapshots that end within it. */
function* verifyLog(
  { passed }: ReplayContext,
  history: ArchivedHistory,
  logs: readonly LogObject[],
  at: number,
): Task<void> {
  const log = logs[at]!;
  const entries = yield* history.entries(log, logs.slice(at + 1, at + 1 + prefetchCount));
  if (entries === null) return;
  passed(log.sizeBytes);
  const where = history.nameOf(log);
  for (const { last, crc } of [...logs.slice(Math.max(0, at - 1), at), ...history.catalog.snapshots]) {
    const successor = entries[last + 1 - log.first];
    if (successor !== undefined) checkLink(successor, { index: last, crc }, where);
    else if (last === log.last && crc !== log.crc)
      throw new ArchiveError("CORRUPT", `entry ${last} in ${where} differs from the snapshot at that index`);
  }
}

/** Replays from each snapshot to the next of its chain, or to the chain's end. */
function* compareDigests(context: ReplayContext, history: ArchivedHistory, found: Replayed): Task<void> {
  const { catalog, shard } = history;
  /** Returns the digest at `nextIndex`; null if the chain ends before. */
  function* replayFrom(
    snapshot: SnapshotObject,
    replayed: string | null,
    nextIndex: number,
  ): Task<string | null> {
    const replay = yield* Replay.load(context, history, snapshot);
    const { keyspace } = replay.state;
    if (replayed !== null) {
      const digest = stateDigest(keyspace);
      const finding = `has digest ${digest}, but replaying the log up to it gives ${replayed}`;
      if (digest !== replayed)
        throw new ArchiveError("CORRUPT", `${shard.urlOf(snapshotName(snapshot))} ${finding}`);
      found.comparedCount++;
    }
    const toIndex = Math.min(nextIndex, catalog.chainFrom(snapshot).end.last);
    yield* replay.advance({ ...newestState, toIndex });
    const owners = keyspace.shard?.table.runs().map(({ owner }) => folderName(owner)) ?? [];
    found.slotOwners = [...new Set(owners)].filter((owner) => owner !== "");
    return toIndex === nextIndex ? stateDigest(keyspace) : null;
  }
  let replayed: string | null = null;
  for (const [at, snapshot] of catalog.snapshots.entries()) {
    replayed = yield* replayFrom(snapshot, replayed, catalog.snapshots[at + 1]?.last ?? Infinity);
    context.discarded();
  }
}

function notesOf({ catalog, objects, shard }: ArchivedHistory): string[] {
  const complete = new Set(catalog.snapshots.map((snapshot) => folderOf(partName(snapshot, 1))));
  const uploads = new Set(
    objects.filter(({ key }) => key.startsWith("parts/")).map(({ key }) => folderOf(key)),
  );
  return [
    ...catalog.gaps.map(
      ({ first, last }) =>
        `entries ${first} to ${last} were never archived, because the archive was too far behind`,
    ),
    ...[...uploads.difference(complete)].map(
      (folder) =>
        `${shard.urlOf(folder)} has no object under snapshots/: its upload is running or was interrupted, or that object is missing`,
    ),
  ];
}

function folderOf(name: string): string {
  return name.slice(0, name.lastIndexOf("/") + 1);
}
