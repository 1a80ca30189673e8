// Loads the snapshot that a member's log continues from, at its start. Later entries are applied after that.

import { type DiskError, failureOf } from "../../storage/disk/disk.ts";
import type { StorageError } from "../../storage/errors.ts";
import {
  type LoadedState,
  type Loading,
  loadState,
  type PrepareTier,
} from "../../state-machine/state-loader.ts";
import { UndecodableValues } from "../replica/undecodable-values.ts";
import type { ClusterMember } from "./cluster-member.ts";
import type { ClusterMemberOptions } from "./member-options.ts";

export interface OwnSnapshotOptions extends ClusterMemberOptions {
  readonly member: Pick<
    ClusterMember,
    "compactor" | "dataLoading" | "replica" | "settle" | "tiering" | "users" | "witness"
  >;
}

/** One for each member. */
export class OwnSnapshot {
  readonly #options: OwnSnapshotOptions;
  /** Null if the node has no snapshot. */
  #loading: Loading | null = null;
  /** Null unless the node has halted at its snapshot. */
  #undecodable: UndecodableValues | null = null;

  constructor(options: OwnSnapshotOptions) {
    this.#options = options;
  }

  get readBytes(): number {
    return this.#loading?.readBytes ?? 0;
  }

  /** Starts to load it, if there is one. */
  load(mayDrop: boolean = false): void {
    const { events, files, member } = this.#options;
    const { replica } = member;
    const snapshot = files.snapshots.newest;
    if (snapshot === null) return;
    replica.stateMachine.awaitState(snapshot.point.index);
    const loaded = (outcome: LoadedState | DiskError | StorageError): void => {
      if (outcome instanceof Error)
        return !mayDrop && outcome.code === "VALUE_UNDECODABLE" ? this.load(true) : events.failed(outcome);
      if (outcome.dropped.length > 0)
        this.#undecodable = new UndecodableValues(replica, outcome, this.#options);
      else {
        files.snapshots.noteChecksum(outcome.size.checksum);
        this.#continueFrom(outcome);
      }
    };
    const prepare: PrepareTier = (keyspace, head) => member.tiering.prepare(keyspace, head);
    this.#loading = loadState({ ...this.#options, prepare }, snapshot.path, loaded, mayDrop);
  }

  tick(): void {
    if (this.#undecodable?.isDropped === true) this.#dropValues(this.#undecodable);
    this.#options.member.dataLoading.report(this.readBytes);
  }

  /** It may still be loading, and would replace the newer state. */
  restored(): void {
    this.#loading?.cancel();
    this.#undecodable?.state.keyspace.tier?.close();
    this.#undecodable = null;
  }

  stop(): void {
    this.#loading?.cancel();
  }

  #continueFrom(state: LoadedState): void {
    const { logger, member } = this.#options;
    member.replica.stateMachine.restore(state);
    member.witness?.restored();
    member.compactor.loaded();
    member.tiering.tick();
    member.users.restored();
    logger.notice(`Loaded the snapshot at index ${state.head.point.index}`);
    member.settle();
  }

  /** The snapshot gets no checksum, so it is not sent to any node before a new one has replaced it. */
  #dropValues(values: UndecodableValues): void {
    this.#undecodable = null;
    const error = failureOf(() => values.save());
    if (error !== null) return this.#options.events.failed(error);
    this.#continueFrom(values.state);
    this.#options.member.compactor.renew();
  }
}
