// The history in the directory of a stopped node: its snapshot and its log, with each segment in the place of a log object. Nothing in
// the directory is changed.

import { noKey } from "../../archive/envelope.ts";
import { orNull } from "../../base/or-null.ts";
import { completed } from "../../base/slices.ts";
import { join } from "node:path";
import { ArchiveError } from "../../archive/archive-error.ts";
import { Catalog } from "../../archive/catalog.ts";
import { type ArchivedEntry, isIntervention } from "../../archive/log-objects.ts";
import { folderName, type LogObject, type SnapshotObject } from "../../archive/object-names.ts";
import { immediately, type Task } from "../../base/task.ts";
import type { LogIndex } from "../../raft/types.ts";
import { checkDirectory, type CheckedNode } from "../../storage/check/check-directory.ts";
import { nodeName } from "../../storage/data-directory.ts";
import { ReadOnlyDisk } from "../../storage/disk/read-only-disk.ts";
import { type ChainPoint, chainStart } from "../../storage/log/record.ts";
import { openSegment, segmentFilesIn } from "../../storage/log/segment-files.ts";
import { storedEntries } from "../../storage/log/stored-entries.ts";
import { readIdentity } from "../../storage/notes/identity.ts";
import type { Owner } from "../../storage/owner.ts";
import { statusOf } from "../check-report.ts";
import type { History } from "./history.ts";

const disk = new ReadOnlyDisk();

/** The directories of the nodes in the directory `path`: itself, and those that `--processes` has made in it. */
export function nodeDirectoriesIn(path: string): readonly string[] {
  const folders = disk.list(path).filter((name) => /^shard-\d+$/.test(name));
  return [path, ...folders.map((name) => join(path, name))].filter((folder) => {
    const names = disk.list(folder);
    return names.includes(nodeName) || names.includes("identity");
  });
}

/** The shards of the nodes in `path`, which may be running; none if they cannot be read. */
export function shardIdsIn(path: string): readonly string[] {
  const identities = orNull(
    () => nodeDirectoriesIn(path).map((folder) => readIdentity(disk, join(folder, nodeName))),
    Error,
  );
  return identities?.map(({ clusterId }) => folderName(clusterId)) ?? [];
}

/** See `History`. */
export class DirectoryHistory implements History {
  readonly shardId: string;
  readonly where: string;
  readonly catalog: Catalog;
  /** The node does not know whether later entries were committed. */
  readonly committedIndex: LogIndex;
  readonly #node: CheckedNode;
  readonly #owner: Owner;
  /** By the index of its first entry, what each segment follows. */
  readonly #before = new Map<LogIndex, ChainPoint>();

  /** Verifies all files. The history ends at `toIndex` at the latest. Throws ArchiveError if they are corrupt, and StorageError if a server uses them. */
  constructor(path: string, toIndex: LogIndex = Infinity) {
    const report = checkDirectory(disk, path);
    const { node } = report;
    if (statusOf(report) !== 0 || node === null || node.identity === null)
      throw new ArchiveError(
        "CORRUPT",
        `${path} has corrupt or incompatible files: run vlot check for details, or use another node`,
      );
    const { identity, hardState, snapshot } = node;
    this.#node = node;
    this.#owner = { clusterId: identity.clusterId, nodeId: identity.nodeId };
    this.shardId = folderName(identity.clusterId);
    this.where = path;
    const logs = snapshot?.isInstalling === true ? [] : this.#segments(toIndex);
    const starts = [
      ...(logs[0]?.first === 1 ? [snapshotAt(chainStart, 0)] : []),
      ...(snapshot === null ? [] : [snapshotAt(snapshot.point, snapshot.sizeBytes)]),
    ];
    this.catalog = new Catalog(starts, logs, []);
    const isAlone = node.membership?.membership.members.length === 1;
    this.committedIndex = isAlone
      ? Infinity
      : Math.max(hardState?.securedIndex ?? 0, snapshot?.point.index ?? 0);
  }

  relist(): Task<void> {
    return immediately(undefined);
  }

  snapshotFile({ last }: SnapshotObject): Task<string | null> {
    return immediately(last === 0 ? null : (this.#node.snapshot?.path ?? null));
  }

  entries({ first, last }: LogObject): Task<readonly ArchivedEntry[]> {
    return immediately([...this.#read(first, last)].map(({ entry }) => entry as ArchivedEntry));
  }

  nameOf({ first }: LogObject): string {
    return `the log segment from entry ${first} in ${this.where}`;
  }

  #segments(toIndex: LogIndex): LogObject[] {
    const lastIndex = Math.min(toIndex, this.#node.log?.lastIndex ?? 0);
    const files = segmentFilesIn(disk, this.#logDirectory, null).kept.filter(
      ({ firstIndex }) => firstIndex <= lastIndex,
    );
    return files.flatMap((file, at) => {
      const segment = completed(openSegment(disk, file, this.#owner));
      this.#before.set(file.firstIndex, segment.before);
      segment.file.close();
      const last = (files[at + 1]?.firstIndex ?? lastIndex + 1) - 1;
      const empty = { last, stampMs: 0, crc: 0, sizeBytes: 0, hasSkip: false };
      const logs = [{ ...empty, first: file.firstIndex }];
      for (const { entry, point } of this.#read(file.firstIndex, last)) {
        const log = logs.at(-1)!;
        log.stampMs = Math.ceil(point.stampMs);
        log.crc = point.crc;
        log.sizeBytes += entry.record?.length ?? 0;
        log.hasSkip ||= isIntervention(entry);
        // As in an archive, a reset of the time ends its object.
        if (entry.membership?.timeReset === undefined || entry.index === last) continue;
        log.last = entry.index;
        logs.push({ ...empty, first: entry.index + 1 });
        this.#before.set(entry.index + 1, point);
      }
      return logs;
    });
  }

  /** The entries stay valid, because a read-only disk copies a segment instead of mapping it. */
  #read(first: LogIndex, toIndex: LogIndex): ReturnType<typeof storedEntries> {
    const after = this.#before.get(first) ?? chainStart;
    return storedEntries({ disk, directory: this.#logDirectory, owner: this.#owner, after, toIndex });
  }

  get #logDirectory(): string {
    return join(this.#node.path, "log");
  }
}

function snapshotAt({ index, stampMs, crc }: ChainPoint, sizeBytes: number): SnapshotObject {
  return { last: index, stampMs: Math.ceil(stampMs), crc, sizeBytes, uploadId: "", keyId: noKey.id };
}
