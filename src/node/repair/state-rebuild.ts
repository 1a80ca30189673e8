// Builds this node's state again beside the one in use: loads a snapshot or checkpoint, and applies the log until it has caught up. No client
// hears of those entries a second time.

import type { Clock } from "../../base/clock.ts";
import { CorruptValueError } from "../../base/corrupt-value.ts";
import { completed } from "../../base/slices.ts";
import { callback, type Task } from "../../base/task.ts";
import type { CommandTable } from "../../engine/table.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { CommandPosition, LogIndex } from "../../raft/types.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import type { Disk } from "../../storage/disk/disk.ts";
import { snapshotDamaged } from "../../storage/snapshots/snapshot-file.ts";
import { clusterProblem } from "../../storage/snapshots/snapshot-store.ts";
import { CommandFailure } from "../../state-machine/command-failure.ts";
import type { Replica } from "../replica/replica.ts";
import { dropsValuesOf, isBeforeSkip, planForSkips } from "../../state-machine/skipped-commands.ts";
import {
  type LoadedState,
  type Loading,
  loadState,
  type PrepareTier,
} from "../../state-machine/state-loader.ts";
import { StateMachine } from "../../state-machine/state-machine.ts";
import { headOfState } from "../snapshots/snapshot-head.ts";
import type { Tiering } from "../tier/tiering.ts";

export interface StateRebuildOptions {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly commands: CommandTable;
  readonly files: NodeFiles;
  readonly member: { readonly replica: Replica; readonly tiering: Tiering };
}

/** Where applying has met a corrupt page, or with page 0 a lost value. */
export interface FailedCommand extends CommandPosition {
  readonly page: number;
}

/** Is run before each entry, with the state so far. False gives the rebuild up. */
export type BeforeEntry = (keyspace: Keyspace, index: LogIndex) => Task<boolean>;

const sliceMs = 10;
/** For simulations, whose clock stands still during a slice. */
const entriesPerSliceMax = 256;

/** One attempt. `close` has to follow. */
export class StateRebuild {
  readonly #options: StateRebuildOptions;
  readonly #machine: StateMachine;
  #loading: Loading | null = null;

  constructor(options: StateRebuildOptions) {
    const { stateMachine } = options.member.replica;
    this.#options = options;
    this.#machine = new StateMachine(options.commands);
    this.#machine.backlogBytes = stateMachine.backlogBytes;
    this.#machine.unrepeatable = stateMachine.unrepeatable;
  }

  /** Loads the file at `path`, or begins with an empty state. Throws StorageError or DiskError. */
  *load(path: string | null): Task<void> {
    const { files, member } = this.#options;
    const { guard, log, raft } = member.replica;
    if (path === null) return void completed(member.tiering.prepare(this.#machine.keyspace, null));
    const prepare: PrepareTier = (keyspace, head) => member.tiering.prepare(keyspace, head);
    const { newest } = files.snapshots;
    const mayDrop = path === newest?.path && dropsValuesOf(guard.skips, newest.point.index);
    const state = yield* callback<LoadedState | Error>((done) => {
      this.#loading = loadState({ ...this.#options, prepare }, path, done, mayDrop);
    });
    if (state instanceof Error) throw state;
    // A snapshot has the term only with waiters, and a leader serves only from a state of its own term.
    state.keyspace.waiters.term ||= state.head.point.term;
    this.#machine.restore(state);
    if (path === newest?.path) return;
    const { crc, index } = state.head.point;
    const problem = clusterProblem(path, state.head, files.snapshots.clusterId);
    if (problem !== null) throw problem;
    const isInLog = index >= log.firstIndex - 1 && index <= Math.min(raft.commitIndex, log.lastIndex);
    if (!isInLog || log.soundCrcAt(index) !== crc || isBeforeSkip(guard.skips, index))
      throw snapshotDamaged(path, 0, `the log of this node does not continue from its index ${index}`);
  }

  /** Returns the state once it can take the place of the one in use, which must be done at once; null if it was given up. Throws as `Log.entry`. */
  *catchUp(before: BeforeEntry | null): Task<Omit<LoadedState, "size"> | FailedCommand | null> {
    const { clock, files, member } = this.#options;
    const { guard, log, raft } = member.replica;
    const machine = this.#machine;
    for (let count = 0, untilMs = 0; !this.#hasCaughtUp; count++) {
      const index = machine.appliedIndex + 1;
      const isDecided = guard.skips.every(
        (skip) => skip.index !== index || skip.skipIndex <= raft.commitIndex,
      );
      const mayApply = index <= Math.min(raft.commitIndex, log.lastIndex) && isDecided;
      if (!mayApply || count >= entriesPerSliceMax || clock.monotonicMs() >= untilMs) {
        yield* callback<void>((done) => clock.after(1, done));
        [count, untilMs] = [0, clock.monotonicMs() + sliceMs];
        continue;
      }
      if ((before !== null && !(yield* before(machine.keyspace, index))) || index < log.firstIndex)
        return null;
      const failed = this.#apply(index);
      if (failed !== null) return failed;
    }
    const head = headOfState(member.replica, files, machine);
    return head === null ? null : { keyspace: machine.release(), head, dropped: [] };
  }

  /** Frees the state, unless it is in use. */
  close(): void {
    const { keyspace } = this.#machine;
    this.#loading?.cancel();
    if (keyspace !== this.#options.member.replica.stateMachine.keyspace) keyspace.tier?.close();
  }

  /** A state between a command and its skip holds more than its keyspace. */
  get #hasCaughtUp(): boolean {
    const { guard, stateMachine: used } = this.#options.member.replica;
    const { appliedIndex } = this.#machine;
    const isHalfApplied = used.isWithinEntry || (!used.isLoaded && guard.corruption !== null);
    const neededIndex = used.appliedIndex + Number(isHalfApplied);
    return appliedIndex >= neededIndex && !used.isWithinEntry && !isBeforeSkip(guard.skips, appliedIndex);
  }

  #apply(index: LogIndex): FailedCommand | null {
    const { guard, log } = this.#options.member.replica;
    const entry = log.entry(index);
    try {
      this.#machine.beginEntry(entry, planForSkips(guard.skips, index));
      if (entry.kind === "command") this.#machine.runBody(log.body(index));
      return null;
    } catch (error) {
      const cause = error instanceof CommandFailure ? error.cause : error;
      if (!(cause instanceof CorruptValueError)) throw error;
      return {
        index,
        position: error instanceof CommandFailure ? error.command.position : 0,
        page: cause.page,
      };
    }
  }
}
