// The data that are left on a machine. Its shards may lag by different amounts, so they are cut where no cross-shard transaction or slot
// migration is incomplete (archive/cut.ts).

import { ArchiveError } from "../../archive/archive-error.ts";
import { promiseOf } from "../../archive/task-promises.ts";
import { leaveOthers } from "../../shard-entries/shard-entries.ts";
import { rangesOf, type SlotRange } from "../../shard-state/slots.ts";
import { cutOf, stateAt } from "../archive/cut.ts";
import { DirectoryHistory } from "../archive/directory-history.ts";
import { leftOutText } from "../archive/point-in-time.ts";
import { replayContext } from "../archive/replay-context.ts";
import { newestState } from "../archive/restore-plan.ts";
import { leaveOutLostKeys } from "../backup/left-out-keys.ts";
import { type ClusterData, mergedData } from "../backup/merged-data.ts";
import { shardOfFile } from "../backup/snapshot-files.ts";
import { Progress } from "../progress.ts";
import { printable } from "../terminal.ts";
import type { Survivor } from "./survivors.ts";

export interface RecoveredData extends ClusterData {
  /** No survivor has their keys. */
  readonly lostSlots: readonly SlotRange[];
  /** Transactions and migrations that are incomplete in a snapshot, which cannot be cut. */
  readonly faults: readonly string[];
}

/** Reads the survivors' files, and prints which entries it leaves out. Throws as `cutOf`. */
export async function recoveredData(
  survivors: readonly Survivor[],
  shardCount: number,
  scratch: string,
): Promise<RecoveredData> {
  const progress = new Progress(false);
  const context = replayContext(scratch, progress, 0);
  if (survivors.length === 1) {
    const { path, toIndex } = survivors[0]!;
    const { keyspace, point } = await promiseOf(
      stateAt(context, new DirectoryHistory(path), { ...newestState, toIndex: toIndex ?? Infinity }),
    );
    progress.clear();
    const lostSlots = rangesOf((slot) => keyspace.shard?.table.isOwn(slot) === false);
    leaveOthers(keyspace);
    leaveOutLostKeys(keyspace);
    return { keyspace, point, lostSlots, faults: [] };
  }
  const histories = survivors.map(({ path, toIndex }) => new DirectoryHistory(path, toIndex ?? Infinity));
  const { files, ends, lostSlots, faults } = await promiseOf(
    cutOf(context, histories, newestState, "recovery"),
  );
  progress.clear();
  requireOneCluster(histories, files);
  for (const [{ where }, end] of ends) {
    const text = leftOutText(end);
    if (text !== null) console.log(printable(`${where}: ${text}`));
  }
  return { ...mergedData(files, progress, { shardCount, lostSlots }), lostSlots, faults };
}

/** Of two clusters that both own a slot, one would silently lose its keys. */
function requireOneCluster(histories: readonly DirectoryHistory[], files: readonly string[]): void {
  const clusters = new Map<string, string>();
  for (const [at, { shardId, where }] of histories.entries()) {
    const { shardedClusterId, table } = shardOfFile(files[at]!);
    // The state from before the cluster had shards is named after its file.
    const id = shardedClusterId === files[at] ? shardId : shardedClusterId;
    if (rangesOf((slot) => table.isOwn(slot)).length > 0) clusters.set(id, where);
  }
  if (clusters.size > 1)
    throw new ArchiveError(
      "NOT_ARCHIVED",
      `${[...clusters.values()].join(" and ")} belong to different clusters. Move the folders of the unwanted one away. Nothing has been changed`,
    );
}
