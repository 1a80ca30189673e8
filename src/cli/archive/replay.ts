// The state of one shard at a point of its history: a snapshot, and the entries after it applied by the code that every replica runs.

import { ArchiveError } from "../../archive/archive-error.ts";
import type { ArchivedEntry } from "../../archive/log-objects.ts";
import type { SnapshotObject } from "../../archive/object-names.ts";
import type { Task } from "../../base/task.ts";
import type { CommandTable } from "../../engine/table.ts";
import { dropsValuesOf, planForSkips, type Skip, skipsIn } from "../../state-machine/skipped-commands.ts";
import { StateLoader } from "../../state-machine/state-loader.ts";
import { StateMachine } from "../../state-machine/state-machine.ts";
import { storedSnapshot } from "../../node/snapshots/held-checkpoint.ts";
import { type ReplayedState, writeState } from "../stored-state.ts";
import { emptyMembership, type MembershipRecord } from "../../raft/types.ts";
import type { Disk } from "../../storage/disk/disk.ts";
import { bodyOf, type ChainPoint, chainStart, checksumOf } from "../../storage/log/record.ts";
import { SnapshotReader } from "../../storage/snapshots/snapshot-file.ts";
import { forEachEntry, type History } from "./history.ts";
import { isWithin, planOf, type RestorePlan, type Target, timeText } from "./restore-plan.ts";
import type { Position } from "../../archive/catalog.ts";

export interface ReplayContext {
  /** For the files in `scratch`, an existing folder that the caller removes. */
  readonly disk: Disk;
  readonly scratch: string;
  /** For reading snapshot files. */
  readonly readOnlyDisk: Disk;
  readonly commands: CommandTable;
  /** So many more bytes have been downloaded, loaded or applied. */
  readonly passed: (sizeBytes: number) => void;
  /** No `Replay` made so far is used any more, so their memory can be freed. */
  readonly discarded: () => void;
  /** Something that the operator must know, although the result is complete. */
  readonly warn: (text: string) => void;
  /** An entry with a later time was stamped by a wrong clock. */
  readonly latestMs?: number;
  /** A step that the printed plan did not show. */
  readonly inform: (text: string) => void;
}

/** Follows a replay. */
export interface ReplayObserver {
  /** False ends the replay before the entry. */
  readonly admits: (entry: ArchivedEntry) => boolean;
  readonly applied: (entry: ArchivedEntry) => void;
}

/** For the scratch files, which belong to no node. */
export const placeholderId = "0".repeat(32);

/** Writes or replaces the state at position `at` among the files of the scratch folder, and returns its path. */
export function writeFile({ disk, scratch }: ReplayContext, state: ReplayedState, at: number): string {
  const path = `${scratch}/${at + 1}.vlot`;
  disk.remove(path);
  const steps = writeState(disk, { path, owner: { clusterId: placeholderId, nodeId: 1 } }, state);
  while (steps.next().done !== true);
  return path;
}

/** A state that can be moved forward. Tasks throw ArchiveError, CommandFailure, and the errors of the store or the disk. */
export class Replay {
  /** The snapshot that it began with. */
  readonly start: SnapshotObject;
  readonly #context: ReplayContext;
  readonly #history: History;
  readonly #machine: StateMachine;
  #point: ChainPoint = chainStart;
  #membership: MembershipRecord = { index: 0, membership: emptyMembership };

  private constructor(context: ReplayContext, history: History, start: SnapshotObject) {
    this.start = start;
    this.#context = context;
    this.#history = history;
    this.#machine = new StateMachine(context.commands);
  }

  /** The state in a snapshot. */
  static *load(context: ReplayContext, history: History, snapshot: SnapshotObject): Task<Replay> {
    const { disk, passed, readOnlyDisk, scratch } = context;
    const replay = new Replay(context, history, snapshot);
    const download = `${scratch}/download`;
    const path = yield* history.snapshotFile(snapshot, { disk, path: download, passed });
    if (path === null) return replay;
    const skips = yield* replay.#skipsAfter(snapshot.last);
    const loader = new StateLoader(
      storedSnapshot(readOnlyDisk, new SnapshotReader(readOnlyDisk, path, true)),
      dropsValuesOf(skips, snapshot.last),
    );
    for (let before = 0; loader.step(); before = loader.readBytes) passed(loader.readBytes - before);
    disk.remove(download);
    replay.#machine.restore(loader.result);
    replay.#point = loader.result.head.point;
    replay.#membership = loader.result.head.membership;
    return replay;
  }

  /** The state in the best snapshot of `plan` that can be read. */
  static *begin(context: ReplayContext, history: History, { starts }: RestorePlan): Task<Replay> {
    const failures: ArchiveError[] = [];
    for (const snapshot of starts) {
      try {
        const replay = yield* Replay.load(context, history, snapshot);
        for (const { message } of failures)
          context.warn(`${message}; using an older snapshot and more of the log instead`);
        return replay;
      } catch (error) {
        if (!(error instanceof ArchiveError)) throw error;
        failures.push(error);
      }
    }
    throw failures[0];
  }

  get state(): ReplayedState {
    return { keyspace: this.#machine.keyspace, point: this.#point, membership: this.#membership };
  }

  /** Applies the entries up to `target`. */
  *advance(target: Target, observer?: ReplayObserver): Task<void> {
    const history = this.#history;
    const toIndex = Math.min(target.toIndex, planOf(history, target)?.end?.last ?? Infinity);
    if (this.#point.index >= toIndex) return;
    const skips = yield* this.#skipsAfter(this.#point.index);
    const hasArrived = yield* forEachEntry(history, this.#point, (entry) => {
      const position = { last: entry.index, stampMs: entry.stampMs };
      if (!isWithin(history.catalog, position, target)) return (this.#checkTimeOf(position), false);
      if (observer?.admits(entry) === false) return false;
      this.#apply(entry, skips);
      observer?.applied(entry);
      return entry.index < toIndex;
    });
    if (hasArrived) return;
    const lost = `the log object with entry ${this.#point.index + 1} has disappeared from ${history.where}`;
    throw new ArchiveError("MISSING", lost);
  }

  /** The entry at which a replay has stopped for its time may have been written before the target. */
  #checkTimeOf(position: Position): void {
    const { latestMs = Infinity, warn } = this.#context;
    if (position.stampMs <= Math.min(latestMs, this.#history.catalog.timeOf(position))) return;
    warn(
      `entry ${position.last} of shard ${this.#history.shardId} was stamped by a wrong clock (${timeText(position.stampMs)}), so it and the next ones may be from before the wanted time. ` +
        "They are left out. To include them, find their index with vlot log, and use --to-index",
    );
  }

  #apply(entry: ArchivedEntry, skips: readonly Skip[]): void {
    const { index, term, stampMs, membership, record } = entry;
    this.#machine.beginEntry(entry, planForSkips(skips, index));
    if (entry.kind === "command") this.#machine.runBody(bodyOf(record));
    if (membership !== null) this.#membership = { index, membership };
    this.#point = { index, term, stampMs, crc: checksumOf(record) };
    this.#context.passed(record.length);
  }

  /** A skip comes later in the log than its command, so the objects with skips are read first. */
  *#skipsAfter(afterIndex: number): Task<readonly Skip[]> {
    const history = this.#history;
    const memberships: MembershipRecord[] = [];
    for (const { first, last, hasSkip } of history.catalog.logs) {
      if (!hasSkip || last <= afterIndex) continue;
      yield* forEachEntry(history, { index: first - 1, crc: null }, ({ index, membership }) => {
        if (membership !== null && index > (memberships.at(-1)?.index ?? 0))
          memberships.push({ index, membership });
        return index < last;
      });
    }
    return skipsIn(memberships);
  }
}
