// Opens a node's data directory. That reads and checks the whole log, which can take minutes, so it is done in slices between other work:
// a liveness probe must get its answer meanwhile.

import type { Sliced } from "../base/slices.ts";
import { DataDirectory } from "../storage/data-directory.ts";
import { DiskError } from "../storage/disk/disk.ts";
import { StorageError } from "../storage/errors.ts";
import type { UsersFile } from "../storage/notes/users-note.ts";
import { segmentSizeOf } from "./configured.ts";
import type { ClusterNodeOptions } from "./node-options.ts";
import type { LoadingStatus } from "./replica/data-loading.ts";
import { definitionsIn } from "./replica/users-in-force.ts";

/** Most directories are open within the first slice, before any client is served. */
const firstSliceMs = 500;
const sliceMs = 10;

export type OpeningOutcome = DataDirectory | DiskError | StorageError;

export class DirectoryOpening {
  /** How much there is to load is not known yet. */
  readonly status: LoadingStatus;
  readonly #options: ClusterNodeOptions;
  readonly #steps: Sliced<DataDirectory>;
  readonly #done: (outcome: OpeningOutcome) => void;
  #users: UsersFile | null = null;
  #isCancelled = false;

  constructor(options: ClusterNodeOptions, done: (outcome: OpeningOutcome) => void) {
    const { clock, config, directory: path, disk } = options;
    this.#options = options;
    this.#done = done;
    this.status = { startedAtSeconds: Math.floor(clock.wallMs() / 1000), totalBytes: 0, loadedBytes: 0 };
    this.#steps = DataDirectory.opening({
      disk,
      path,
      segmentSizeBytes: segmentSizeOf(config),
      replacesDamaged: config.get("repair"),
      usersRead: (users) => void (this.#users = users),
    });
  }

  /** Calls `done` once, which may be before this returns. If it is later, the node's last known users apply until then. */
  begin(): void {
    const { config, events } = this.#options;
    if (this.#slice(firstSliceMs)) return;
    config.markPartOfCluster();
    events.usersChanged(definitionsIn(this.#users!));
  }

  /** For a process that is about to exit: the files stay open. */
  cancel(): void {
    this.#isCancelled = true;
  }

  /** False if there is more to do in a later turn. */
  #slice(lengthMs: number): boolean {
    const { clock } = this.#options;
    const outcome = this.#stepUntil(clock.monotonicMs() + lengthMs);
    if (outcome === null) clock.endOfTurn(() => this.#isCancelled || this.#slice(sliceMs));
    else this.#done(outcome);
    return outcome !== null;
  }

  #stepUntil(untilMs: number): OpeningOutcome | null {
    try {
      do {
        const step = this.#steps.next();
        if (step.done === true) return step.value;
      } while (this.#options.clock.monotonicMs() < untilMs);
      return null;
    } catch (error) {
      if (error instanceof DiskError || error instanceof StorageError) return error;
      throw error;
    }
  }
}
