// A follower loads the leader's snapshot beside its own state, so that nothing changes if the snapshot turns out to be useless. Data that
// take more than half of the memory do not fit twice. So a node that runs out of memory during such a load frees its own keys, and counts
// as loading from then on. If the snapshot is then not installed, the node rebuilds its state from its own files.

import { assert } from "../../base/assert.ts";
import type { Logger } from "../../base/logger.ts";
import { type RunningTask, startTask, type Task } from "../../base/task.ts";
import { DiskError } from "../../storage/disk/disk.ts";
import { StorageError } from "../../storage/errors.ts";
import type { ClusterMember } from "../member/cluster-member.ts";
import { StateRebuild, type StateRebuildOptions } from "./state-rebuild.ts";
import { CommandFailure } from "../../state-machine/command-failure.ts";

export interface StateReleaseOptions extends StateRebuildOptions {
  readonly logger: Logger;
  readonly member: Pick<ClusterMember, "compactor" | "memory" | "raft" | "replica" | "settle" | "tiering">;
  /** The process must end in `failed`. */
  readonly events: { failed(error: Error): void };
}

/** One for each member. */
export class StateRelease {
  readonly #options: StateReleaseOptions;
  #phase: "kept" | "freeing" | "freed" = "kept";
  #rebuilding: RunningTask | null = null;

  constructor(options: StateReleaseOptions) {
    this.#options = options;
  }

  /** To be called before each slice of loading a received snapshot. False if the slice has to wait, because memory is being freed. */
  makeSpace(): boolean {
    const { memory, replica } = this.#options.member;
    this.stop();
    if (this.#phase === "kept" && this.#mayRelease && memory.isUsedUp()) this.#release();
    if (this.#phase !== "freeing") return true;
    if (replica.stateMachine.keyspace.defragment()) return false;
    this.#phase = "freed";
    memory.collectGarbage();
    return false;
  }

  /** The received snapshot has been discarded. */
  snapshotUnused(): void {
    if (this.#phase !== "kept") this.#rebuilding ??= startTask(this.#rebuild());
  }

  /** The node has another state now. */
  restored(): void {
    this.stop();
    this.#phase = "kept";
  }

  stop(): void {
    this.#rebuilding?.cancel();
    this.#rebuilding = null;
  }

  /** A tier bounds the memory of both states, and a halted node needs its state to tell where it has halted. */
  get #mayRelease(): boolean {
    const { guard, raft, stateMachine } = this.#options.member.replica;
    const { isLoaded, isWithinEntry, keyspace } = stateMachine;
    return (
      isLoaded && !isWithinEntry && keyspace.tier === null && guard.halt === null && raft.role !== "leader"
    );
  }

  #release(): void {
    const { logger, member } = this.#options;
    const { stateMachine } = member.replica;
    logger.notice(
      "The leader's snapshot does not fit in memory beside this node's data: freeing those first",
    );
    this.#phase = "freeing";
    member.compactor.abandon();
    stateMachine.discardState(stateMachine.appliedIndex);
    stateMachine.keyspace.clear();
    member.settle();
  }

  *#rebuild(): Task<void> {
    const { events, files, logger, member } = this.#options;
    const rebuild = new StateRebuild(this.#options);
    try {
      member.memory.collectGarbage();
      yield* rebuild.load(files.snapshots.newest?.path ?? null);
      const state = yield* rebuild.catchUp(null);
      assert(state !== null && !("page" in state), "a state without a tier to follow from snapshot and log");
      this.#rebuilding = null;
      member.replica.resumeFrom(state);
      logger.notice(`Rebuilt the state at index ${state.head.point.index} from this node's own files`);
    } catch (error) {
      if (!(error instanceof DiskError || error instanceof StorageError || error instanceof CommandFailure))
        throw error;
      events.failed(error);
    } finally {
      rebuild.close();
    }
  }
}
