// Keeps the users that a member enforces in line with its state, and tells the other parts when they change.

import { UsersInForce } from "../replica/users-in-force.ts";
import type { ClusterMember } from "./cluster-member.ts";
import type { ClusterMemberOptions } from "./member-options.ts";

type UsingMember = Pick<ClusterMember, "followerReads" | "lag" | "raft" | "replica" | "witness">;

/** One for each member. */
export class MemberUsers {
  /** `DefinitionVersions.usersDigest` of the users in force. */
  digest = 0;
  readonly #member: UsingMember;
  readonly #inForce: UsersInForce;
  /** This node has caught up since its start, in a shard with slots: a new shard gets older users from the others. */
  #hasServed = false;

  constructor(member: UsingMember, { events, files, logger }: ClusterMemberOptions) {
    this.#member = member;
    this.#inForce = new UsersInForce({ ...files, ...events, logger });
  }

  tick(): void {
    const { isLoaded, isWithinEntry } = this.#member.replica.stateMachine;
    if (!this.#hasServed && isLoaded && !isWithinEntry) this.applied();
    this.#inForce.note();
  }

  restored(): void {
    this.applied();
    this.#inForce.note();
  }

  applied(): void {
    const { followerReads, lag, raft, replica, witness } = this.#member;
    if (witness?.appliedIndex === 0) return;
    this.digest = replica.stateMachine.keyspace.editions?.usersDigest ?? 0;
    const isChanged = this.#inForce.follow(witness ?? replica.stateMachine, this.#hasServed);
    // A node that catches up may follow thousands of changes, so it notes them only once a tick.
    if (replica.stateMachine.appliedIndex >= raft.commitIndex) this.#inForce.note();
    if (!this.#hasServed && lag.hasCaughtUp) {
      const { shard } = replica.stateMachine.keyspace;
      this.#hasServed = shard === null || shard.table.ownsSlots(shard.id);
    }
    if (!isChanged) return;
    raft.announceCommit();
    followerReads.usersChanged();
  }
}
