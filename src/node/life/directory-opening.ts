// Opens a node's data directory. That reads and checks the whole log, which can take minutes, so it is done in slices between other work:
// a liveness probe must get its answer meanwhile. Then a node at a new address makes sure that it is no copy (membership/address-claim.ts),
// and an empty node with `init` waits a moment for the call of an existing cluster (membership/init-guard.ts).

import type { Sliced } from "../../base/slices.ts";
import { DataDirectory } from "../../storage/data-directory.ts";
import { DiskError } from "../../storage/disk/disk.ts";
import { StorageError } from "../../storage/errors.ts";
import type { UsersFile } from "../../storage/notes/users-note.ts";
import { segmentSizeOf } from "../configured.ts";
import type { ClusterNodeOptions } from "../node-options.ts";
import type { LoadingStatus } from "../replica/data-loading.ts";
import { definitionsIn } from "../replica/users-in-force.ts";
import type { Timer } from "../../base/clock.ts";
import { isSameAddress } from "../../peer/hello.ts";
import { recordedNode } from "../../storage/recorded-node.ts";
import { AddressClaim } from "../membership/address-claim.ts";
import { callWaitMs } from "../membership/foreign-calls.ts";
import { placeProblem } from "../membership/new-node.ts";

/** Most directories are open within the first slice, before any client is served. */
const firstSliceMs = 500;
const sliceMs = 10;

export type OpeningOutcome = DataDirectory | DiskError | StorageError;

export interface DirectoryOpeningOptions extends ClusterNodeOptions {
  /** As in hellos; undefined for a build below feature level 17. */
  readonly process: string | undefined;
}

export class DirectoryOpening {
  /** How much there is to load is not known yet. */
  readonly status: LoadingStatus;
  readonly #options: DirectoryOpeningOptions;
  readonly #steps: Sliced<DataDirectory>;
  readonly #done: (outcome: OpeningOutcome) => void;
  #users: UsersFile | null = null;
  #isCancelled = false;
  #wait: Timer | null = null;
  /** Ends the wait for a call; null unless that is under way. */
  #endCallWait: (() => void) | null = null;

  constructor(options: DirectoryOpeningOptions, done: (outcome: OpeningOutcome) => void) {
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

  /** Calls `done` once, which may be before this returns. The node's last known users apply from now on. */
  begin(): void {
    this.#slice(firstSliceMs);
  }

  /** For a process that is about to exit: the files stay open. */
  cancel(): void {
    this.#isCancelled = true;
    this.#wait?.cancel();
  }

  /** Clients wait meanwhile, as if the cluster were there already. */
  get isAwaitingCall(): boolean {
    return this.#endCallWait !== null;
  }

  /** The cluster that this node is meant for has called. */
  called(): void {
    if (this.#endCallWait === null) return;
    this.#wait?.cancel();
    this.#wait = this.#options.clock.after(0, this.#endCallWait);
  }

  #slice(lengthMs: number): void {
    const { clock } = this.#options;
    const outcome = this.#stepUntil(clock.monotonicMs() + lengthMs);
    if (outcome instanceof Error) return this.#done(outcome);
    if (outcome !== null) return this.#check(outcome);
    this.#applyUsers();
    clock.endOfTurn(() => this.#isCancelled || this.#slice(sliceMs));
  }

  #check(directory: DataDirectory): void {
    const { advertised, clock, config, process } = this.#options;
    const recorded = recordedNode(directory);
    if (directory.files === null) this.#applyUsers();
    if (process === undefined) return this.#done(directory);
    if (recorded === null) {
      if (!config.get("init") || placeProblem(this.#options) !== null) return this.#done(directory);
      this.#endCallWait = () => this.#done(directory);
      this.#wait = clock.after(callWaitMs, this.#endCallWait);
      return;
    }
    const address = advertised(recorded.address);
    if (isSameAddress(address, recorded.address)) return this.#done(directory);
    this.#applyUsers();
    this.#wait = new AddressClaim({ ...this.#options, address, process, recorded }, (error) =>
      this.#done(error ?? directory),
    );
  }

  /** Until there is a member, whose state has the users. */
  #applyUsers(): void {
    const users = this.#users;
    if (users === null) return;
    this.#users = null;
    this.#options.config.markPartOfCluster();
    this.#options.events.usersChanged(definitionsIn(users), false);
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
