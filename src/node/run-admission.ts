// Which runs a member takes now, and where they go. A run is admitted as a whole, so it is taken only while none of its commands could
// be held or refused for a reason of its own. Otherwise they come one by one (requests/leader-admission.ts).

import type { ByteString } from "../base/byte-range.ts";
import { rulesAt } from "../base/level-rules.ts";
import type { RunnableCommand } from "../engine/command.ts";
import { mayMeetReservation } from "../sharding/coordination/cross-shard/returnable-writes.ts";
import { slotOfKey } from "../sharding/state/pins.ts";
import type { FollowerReads } from "./followers/follower-reads.ts";
import type { ForwardableRun } from "./followers/forwarded-runs.ts";
import type { MemberDisposition } from "./member-options.ts";
import type { Replica } from "./replica/replica.ts";
import type { Requester } from "./requests/request.ts";
import type { Run, RunIntake, RunScope } from "./requests/run.ts";
import { loggedCallerOf } from "./requests/write-admission.ts";

export interface RunTakingMember {
  readonly disposition: MemberDisposition;
  readonly level: number;
  readonly replica: Replica;
  readonly followerReads: FollowerReads;
  readonly indexing: { readonly isActive: boolean };
  readonly sharding: { readonly holdsSomeKeys: boolean };
  readonly limits: { admitsAllWrites(): boolean };
  wake(): void;
}

export class RunAdmission implements RunIntake {
  readonly #member: RunTakingMember;

  constructor(member: RunTakingMember) {
    this.#member = member;
  }

  /** For a requester whose commands this node serves or forwards. */
  scopeFor(requester: Requester): RunScope {
    const { disposition, followerReads, indexing, limits, replica, sharding } = this.#member;
    if (disposition === "proxy")
      return requester.pendingWrites > 0 ? "none" : followerReads.runScopeFor(requester);
    if (disposition !== "serve" || requester.pendingProxied > 0 || sharding.holdsSomeKeys) return "none";
    if (replica.sequenceOf(requester) !== "none") return "none";
    return !indexing.isActive && !replica.refusesWrites && limits.admitsAllWrites() ? "all" : "reads";
  }

  admits(command: RunnableCommand, dbIndex: number, key: ByteString): boolean {
    const { keyspace } = this.#member.replica.stateMachine;
    const { pins, shard } = keyspace;
    if (command.level !== undefined && command.level > this.#member.level) return false;
    if (shard === null) return true;
    return (
      shard.standingOf(slotOfKey(pins, dbIndex, key)) === "served" &&
      !mayMeetReservation(keyspace, command, key)
    );
  }

  /** This node leads an unsharded cluster, whose level logs the caller of a transaction as `submitTransaction` does. */
  get admitsTransactions(): boolean {
    const { disposition, level, replica } = this.#member;
    const isSharded = replica.stateMachine.keyspace.shard !== null;
    return disposition === "serve" && !isSharded && rulesAt(level).logsStandaloneClients;
  }

  /** As `submitWrites`, for a run that is one transaction. */
  submitTransaction(run: Run, seesOneServer: boolean): boolean {
    this.#member.wake();
    run.caller = { user: run.requester.user, noMemory: false, mayRunLong: true, seesOneServer };
    return this.#member.replica.submitWrite(run);
  }

  /** Whether this node answers all of it from its own data: then it goes to `submitReads`. */
  isLocalRead({ isWrite, requester }: Run): boolean {
    const { disposition, followerReads } = this.#member;
    return !isWrite && (disposition === "serve" || followerReads.answersReadsOf(requester));
  }

  /** Takes any other run of a client, for the log or for the leader. False if it has to wait. */
  submit(run: ForwardableRun): boolean {
    if (this.#member.disposition === "serve") return this.submitWrites(run);
    this.#member.wake();
    return this.#member.followerReads.forward(run);
  }

  submitWrites(run: Run): boolean {
    this.#member.wake();
    run.caller = loggedCallerOf(run.requester.user, this.#member.level);
    return this.#member.replica.submitWrite(run);
  }

  submitReads(run: Run, isAlone: boolean): void {
    const { disposition, followerReads, replica } = this.#member;
    this.#member.wake();
    if (disposition === "proxy") followerReads.submitReads(run);
    else if (!isAlone || !replica.reads.answerAtOnce(run)) replica.submitRead(run);
  }
}
