// Makes snapshots inside the process that asks for them, a few steps at a time on its clock: for worlds in which there are
// no child processes. An end of the process is the end of this too; it may also end alone, between any two steps.

import type { Clock } from "../../../src/base/clock.ts";
import type { CommandTable } from "../../../src/engine/table.ts";
import { makeSnapshot, type SnapshotTask } from "../../../src/node/snapshots/snapshot-maker.ts";
import type {
  SnapshotJob,
  SnapshotResult,
  SnapshotWorker,
} from "../../../src/node/snapshots/snapshot-worker.ts";
import { type Disk, DiskError } from "../../../src/storage/disk/disk.ts";
import { isDamage, StorageError } from "../../../src/storage/errors.ts";

export interface StepwiseOptions {
  readonly clock: Pick<Clock, "after">;
  readonly disk: Disk;
  readonly commands: CommandTable;
  /** How long the next step takes. */
  readonly stepMs: () => number;
}

export class StepwiseWorker implements SnapshotWorker {
  readonly #options: StepwiseOptions;
  isPreferred = false;
  /** How many it was given. */
  tasks = 0;
  /** So many times longer takes each step of what is not urgent: a machine without a processor to spare. */
  patience = 1;
  /** How many more steps succeed. */
  #stepsLeft = Infinity;

  constructor(options: StepwiseOptions) {
    this.#options = options;
  }

  /** After `steps` more the work under way then comes to nothing, and what it has written stays behind. */
  dieAfter(steps: number): void {
    this.#stepsLeft = steps;
  }

  make(task: SnapshotTask, done: (result: SnapshotResult) => void): SnapshotJob {
    const { clock, disk, commands, stepMs } = this.#options;
    this.tasks++;
    // As it travels to another process.
    const steps = makeSnapshot(disk, commands, JSON.parse(JSON.stringify(task)));
    const pauseMs = (): number => stepMs() * (task.isUrgent ? 1 : this.patience);
    const goOn = (): void => {
      const result = this.#survivesStep() ? nextResult(steps) : killed;
      if (result === null) timer = clock.after(pauseMs(), goOn);
      else done(result);
    };
    let timer = clock.after(pauseMs(), goOn);
    return { cancel: () => timer.cancel() };
  }

  #survivesStep(): boolean {
    const survives = this.#stepsLeft > 0;
    this.#stepsLeft = survives ? this.#stepsLeft - 1 : Infinity;
    return survives;
  }
}

/** The outcome, or null when there is more to do. */
function nextResult(steps: ReturnType<typeof makeSnapshot>): SnapshotResult | null {
  try {
    const step = steps.next();
    return step.done === true ? step.value : null;
  } catch (error) {
    if (!(error instanceof DiskError || error instanceof StorageError)) throw error;
    return { error: error.message, foundDamage: isDamage(error) };
  }
}

const killed: SnapshotResult = { error: "its process ended with SIGKILL", foundDamage: false };
