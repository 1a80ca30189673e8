// The check of a node's snapshots: the one in force, or on its way to be, is read to its end. What its chunks say is not
// understood here: the caller brings the loader that a node would use.

import type { LogIndex, MembershipRecord } from "../../raft/types.ts";
import type { Findings } from "./check-finding.ts";
import { type Disk, failureOf } from "../disk/disk.ts";
import type { ChainPoint } from "../log/record.ts";
import { SnapshotReader } from "../snapshots/snapshot-file.ts";
import {
  clusterProblem,
  installationProblem,
  installingName,
  snapshotIndexOfName,
  unfinishedEnd,
} from "../snapshots/snapshot-store.ts";
import type { StorageError } from "../errors.ts";

/** A snapshot that is whole. */
export interface CheckedSnapshot {
  readonly path: string;
  readonly sizeBytes: number;
  /** The last entry that it covers. */
  readonly point: ChainPoint;
  readonly membership: MembershipRecord;
  /** It takes the place of the log, which counts for nothing any more; the next start finishes that. */
  readonly isInstalling: boolean;
}

/** Reads all chunks of a snapshot that was just opened, and closes it in any case. Throws StorageError or DiskError. */
export type SnapshotLoad = (reader: SnapshotReader) => StorageError | null | void;

export interface SnapshotCheckOptions {
  readonly disk: Disk;
  readonly directory: string;
  /** The node's; null when nobody can tell. */
  readonly clusterId: string | null;
  /** As in LogOptions. */
  readonly securedIndex: LogIndex;
  readonly load: SnapshotLoad;
}

/** Checks what is in the directory; changes nothing. Null when there is no snapshot, or only a bad one. */
export function checkSnapshots(options: SnapshotCheckOptions, findings: Findings): CheckedSnapshot | null {
  const { disk, directory, securedIndex } = options;
  const names = findings.catching(() => disk.list(directory)) ?? [];
  const isInstalling = names.includes(installingName);
  const inForce = isInstalling
    ? installingName
    : names.findLast((name) => snapshotIndexOfName(name) !== null);
  for (const name of names) {
    const path = `${directory}/${name}`;
    if (name === inForce) continue;
    if (name.endsWith(unfinishedEnd))
      findings.add("repair", { path }, "an incomplete snapshot: will be removed");
    else if (snapshotIndexOfName(name) !== null)
      findings.add("repair", { path }, "a snapshot superseded by a newer one: will be removed");
    else findings.add("note", { path }, "not a vlot file");
  }
  if (inForce === undefined) return null;
  const checked = findings.catching(() => readThrough(options, `${directory}/${inForce}`, findings));
  if (checked === null) return null;
  const problem = isInstalling ? installationProblem(checked, securedIndex) : null;
  if (problem !== null) findings.addError(problem);
  else if (isInstalling)
    findings.add(
      "repair",
      checked,
      "installation of the leader's snapshot was interrupted: will be completed",
    );
  return { ...checked, isInstalling };
}

/** The highest index that a file there has in its name; 0 if there is none. */
export function namedSnapshotIndex(disk: Disk, directory: string): LogIndex {
  let names: string[] = [];
  failureOf(() => (names = disk.list(directory)));
  return Math.max(0, ...names.map((name) => snapshotIndexOfName(name) ?? 0));
}

function readThrough(
  { disk, clusterId, load }: SnapshotCheckOptions,
  path: string,
  findings: Findings,
): Omit<CheckedSnapshot, "isInstalling"> {
  const reader = new SnapshotReader(disk, path, true);
  const problem = clusterId === null ? null : clusterProblem(path, reader.head, clusterId);
  if (problem !== null) {
    reader.close();
    throw problem;
  }
  const damage = load(reader);
  if (damage != null) findings.addError(damage);
  const { point, membership } = reader.head;
  return { path, sizeBytes: reader.size.sizeBytes, point, membership };
}

/** A {@link SnapshotLoad} that does not decode the chunks. */
export function verifyChecksums(reader: SnapshotReader): void {
  try {
    while (reader.next() !== null);
  } finally {
    reader.close();
  }
}
