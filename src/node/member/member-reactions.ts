// Passes events on to the parts of a cluster member, in a fixed order: entries were applied, a snapshot was loaded, time has passed.

import { memberJobs } from "../jobs/member-jobs.ts";
import { Scheduler } from "../jobs/scheduler.ts";
import { RemovalCheck } from "../membership/removal-check.ts";
import { CommitAnnouncer } from "../replica/commit-announcer.ts";
import type { DataLoading } from "../replica/data-loading.ts";
import { LeaderPriority } from "../membership/leader-priority.ts";
import type { ClusterMemberOptions } from "./member-options.ts";
import { type LoadedState, type Loading, loadState, type PrepareTier } from "../replica/state-loader.ts";
import { UndecodableValues } from "../replica/undecodable-values.ts";
import { UsersInForce } from "../replica/users-in-force.ts";
import type { LogIndex } from "../../raft/types.ts";
import { type DiskError, failureOf } from "../../storage/disk/disk.ts";
import type { StorageError } from "../../storage/errors.ts";
import type { ClusterMember } from "./cluster-member.ts";

export interface MemberReactionsOptions extends ClusterMemberOptions {
  readonly dataLoading: DataLoading;
  /** The member's disposition may have changed. */
  readonly changed: () => void;
}

/** One for each member. */
export class MemberReactions {
  /** The loading of this node's own snapshot at its start; null if it has none. */
  loading: Loading | null = null;
  readonly leaderPriority: LeaderPriority;
  readonly removalCheck: RemovalCheck;
  readonly #member: ClusterMember;
  readonly #options: MemberReactionsOptions;
  readonly #users: UsersInForce;
  readonly #scheduler: Scheduler;
  readonly #commitAnnouncer: CommitAnnouncer;
  /** This node has caught up since its start, in a shard with slots: a new shard gets older users from the others. */
  #hasServed = false;
  /** Null unless the node has halted at its own snapshot. */
  #undecodable: UndecodableValues | null = null;

  constructor(member: ClusterMember, options: MemberReactionsOptions) {
    this.#member = member;
    this.#options = options;
    this.#users = new UsersInForce({ ...options.files, ...options.events, logger: options.logger });
    this.leaderPriority = new LeaderPriority({ ...options, member });
    this.removalCheck = new RemovalCheck({ ...options, member, removed: () => options.events.removed() });
    const { leaderPriority, removalCheck } = this;
    const jobs = memberJobs({ ...options, member, leaderPriority, removalCheck });
    this.#scheduler = new Scheduler([{ tick: () => this.#followLoading() }, ...jobs], () => member.isStopped);
    this.#commitAnnouncer = new CommitAnnouncer(options.clock, member.replica);
  }

  /** Starts to load the snapshot that the log continues from. Later entries are applied after that. */
  loadOwnSnapshot(mayDrop = false): void {
    const { events, files } = this.#options;
    const { replica } = this.#member;
    const snapshot = files.snapshots.newest;
    if (snapshot === null) return;
    replica.stateMachine.awaitState(snapshot.point.index);
    const loaded = (outcome: LoadedState | DiskError | StorageError): void => {
      if (outcome instanceof Error)
        return !mayDrop && outcome.code === "VALUE_UNDECODABLE"
          ? this.loadOwnSnapshot(true)
          : events.failed(outcome);
      if (outcome.dropped.length > 0)
        this.#undecodable = new UndecodableValues(replica, outcome, this.#options);
      else {
        files.snapshots.noteChecksum(outcome.size.checksum);
        this.#continueFrom(outcome);
      }
    };
    const prepare: PrepareTier = (keyspace, head) => this.#member.tiering.prepare(keyspace, head);
    this.loading = loadState({ ...this.#options, prepare }, snapshot.path, loaded, mayDrop);
  }

  #continueFrom(state: LoadedState): void {
    this.#member.replica.stateMachine.restore(state);
    this.#member.witness?.restored();
    this.#member.compactor.loaded();
    this.#member.tiering.poll();
    this.#followUsers();
    this.#options.logger.notice(`Loaded the snapshot at index ${state.head.point.index}`);
    this.#member.settle();
  }

  /** The snapshot gets no checksum, so it is not sent to any node before a new one has replaced it. */
  #dropValues(values: UndecodableValues): void {
    this.#undecodable = null;
    const error = failureOf(() => values.save());
    if (error !== null) return this.#options.events.failed(error);
    this.#continueFrom(values.state);
    this.#member.compactor.renew();
  }

  /** As `ReplicaEvents.applied`. */
  applied(index: LogIndex, tookMs: number): void {
    const member = this.#member;
    const { changed, dataLoading } = this.#options;
    member.compactor.triggers.applied(tookMs);
    if (member.trace.isOn) member.trace.mark("applied", index);
    member.administration.applied(index);
    member.proxyOrigin.outcomes.applied();
    member.wake();
    dataLoading.applied();
    member.lag.update();
    member.ticks.forWaiters();
    this.#commitAnnouncer.applied();
    this.#followUsers();
    member.followerReads.applied();
    member.catchUp.applied();
    if (member.disposition === "wait") changed();
    member.space.applied();
    member.memory.applied();
    this.#scheduler.applied();
  }

  /** As `ReplicaEvents.restored`. */
  restored(): void {
    const member = this.#member;
    // This node's own snapshot may still be loading, and would replace the newer one.
    this.loading?.cancel();
    member.valueRepair.restored();
    member.stateRelease.restored();
    member.witness?.restored();
    member.compactor.abandon();
    member.exchange.sources.stop();
    member.lending.restart();
    this.#undecodable?.state.keyspace.tier?.close();
    this.#undecodable = null;
    member.tiering.poll();
    member.administration.restored();
    this.#followUsers();
    member.proxyOrigin.outcomes.restored();
    member.blocked.restored(member.replica.stateMachine);
  }

  /** The periodic work of all parts except the replica. */
  tick(): void {
    this.#scheduler.tick();
  }

  #followLoading(): void {
    const { isLoaded, isWithinEntry } = this.#member.replica.stateMachine;
    if (!this.#hasServed && isLoaded && !isWithinEntry) this.#followUsers();
    if (this.#undecodable?.isDropped === true) this.#dropValues(this.#undecodable);
    this.#options.dataLoading.report(this.loading?.readBytes ?? 0);
  }

  /** A witness has got the state of a data node. */
  fetched(): void {
    this.#followUsers();
    this.#member.catchUp.applied();
  }

  #followUsers(): void {
    const { followerReads, lag, raft, replica, witness } = this.#member;
    if (witness?.appliedIndex === 0) return;
    const isChanged = this.#users.follow(witness ?? replica.stateMachine, this.#hasServed);
    if (!this.#hasServed && lag.hasCaughtUp) {
      const { shard } = replica.stateMachine.keyspace;
      this.#hasServed = shard === null || shard.table.ownsSlots(shard.id);
    }
    if (!isChanged) return;
    raft.announceCommit();
    followerReads.usersChanged();
  }
}
