// What an operator asks of the cluster through this node: to add, remove, replace, move, promote and demote nodes, to hand leadership over,
// to hold an election. Each is answered when it is done and committed, or when it is certain that it will not be.

import type { Clock } from "../../base/clock.ts";
import { ruleLevels, rulesAt } from "../../base/level-rules.ts";
import type { Logger } from "../../base/logger.ts";
import type { Random } from "../../base/random.ts";
import { memberRolesLevel } from "../../base/version.ts";
import type { Config } from "../../config/config.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { currentCopies } from "./copies.ts";
import type { MembershipChange } from "../../raft/membership.ts";
import type { CampaignRefusal, Raft } from "../../raft/raft.ts";
import {
  type LogIndex,
  type Member,
  type Newcomer,
  type NodeId,
  type SkipDecision,
  witnessCountOf,
} from "../../raft/types.ts";
import { levelOf, nodeIdMax, noNode } from "../../raft/types.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { witnessErrors } from "../../resp/witness-errors.ts";
import type { Log } from "../../storage/log/log.ts";
import { ConfirmedAnswers } from "./confirmed-answers.ts";
import { needOf, type MemberWithLinks, vacancyCount } from "./majority.ts";
import type { Done } from "../../engine/requests/request.ts";
import { preferredSuccessor, type ReplicaState } from "./leader-priority.ts";
import { LeadershipTransfer } from "./leadership-transfer.ts";
import { PendingChanges } from "./pending-changes.ts";
import type { AddResult } from "../../engine/ports/membership-port.ts";
import { wrongTimeMs } from "../../base/problems.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";

/** The member that is administered. */
export interface AdministeredMember extends MemberWithLinks {
  readonly raft: Raft;
  readonly replica: ReplicaState & {
    readonly stateMachine: { readonly keyspace: Pick<Keyspace, "shard"> };
    readonly time: { nowMs(): number };
    readonly log: Log;
  };
  /** Something was done to the core from outside: goes on from there. */
  settle(): void;
}

export interface AdministrationOptions {
  readonly member: AdministeredMember;
  readonly config: Config;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
  readonly log: Log;
  readonly clusterId: string;
}

/** A voter may have lost its files when it was silent for so many election timeouts and another node asks for its place. */
const silentTimeouts = 2;

const asSpare = { staysLearner: true, isSpare: true } as const;

const campaignRefusals: Readonly<Record<CampaignRefusal, string>> = {
  "not-voter": "this node is a learner (non-voting)",
  witness: "this node is a witness",
  "no-room": "this node's disk is full",
  promised: "this node has granted the leader a read lease, which has not expired yet",
};

/** The administration of one member; O(members) a call. */
export class Administration {
  readonly #options: AdministrationOptions;
  readonly #changes = new PendingChanges();
  readonly #answers = new ConfirmedAnswers();
  #transfer: LeadershipTransfer | null = null;

  constructor(options: AdministrationOptions) {
    this.#options = options;
  }

  /**
   * Adds a node as learner; `id` 0 draws one. Asking again for what is done already is answered alike, so that a node
   * which lost the answer may ask again, until it has taken part.
   *
   * A node that asks from the address of a member which is gone takes its place: it has lost its files, and with them its
   * id. Only one voter leaves by that, and the change takes a majority of the others: as safe as in replacement.ts.
   */
  addNode(newcomer: Newcomer, done: (result: AddResult) => void): void {
    const { id, host, port } = newcomer;
    const { raft } = this.#options.member;
    const { members, usedIds } = raft.membership;
    const nodeId = id === noNode ? this.#unusedId(usedIds) : id;
    const added = this.#placed(nodeId, done);
    const sameAddress = members.find((member) => member.host === host && member.port === port);
    if (sameAddress?.id === nodeId) {
      // One that has taken part already and asks to be added has lost what it vouched for: it must not come back as it was.
      if (this.#hasTakenPart(sameAddress)) return added(errors.nodeIdUsed);
      if (sameAddress.isWitness !== newcomer.isWitness) return added(witnessErrors.otherRole(nodeId));
      return this.#answerUnchanged(added);
    }
    if (usedIds.includes(nodeId)) return added(errors.nodeIdUsed);
    if (sameAddress === undefined)
      return this.#change(
        {
          ...(this.#isFull && !newcomer.staysLearner && asSpare),
          ...newcomer,
          kind: "add-learner",
          id: nodeId,
        },
        added,
      );
    if (this.#isAtItsAddress(sameAddress)) return added(errorFor.addressInUse(sameAddress.id));
    // It may only have been restarted. A learner has nothing yet that would be missed.
    if (sameAddress.voting && !this.#isSilent(sameAddress.id))
      return added(errorFor.addressInDoubt(sameAddress.id));
    this.#replace(sameAddress.id, { ...newcomer, id: nodeId }, (error) => {
      const gone = `Node ${sameAddress.id} at ${formatAddress(sameAddress)} is gone`;
      if (error === null)
        this.#options.logger.warning(`${gone}: node ${nodeId}, which joined from there, has taken its place`);
      added(error);
    });
  }

  /**
   * Lets node `by` take the place of member `id`, in one change: `by` is a learner at its address, which may be that of
   * `id`, and `id` is gone for good; `by.id` 0 draws one. Asking again for what is done already is answered alike, until
   * `by` has taken part.
   */
  replaceNode(id: NodeId, by: Newcomer, done: (result: AddResult) => void): void {
    const { member } = this.#options;
    const { raft } = member;
    const { members, usedIds } = raft.membership;
    const nodeId = by.id === noNode ? this.#unusedId(usedIds) : by.id;
    const placed = this.#placed(nodeId, done);
    const sameAddress = members.find(({ host, port }) => host === by.host && port === by.port);
    if (!members.some((known) => known.id === id)) {
      // A removal that may yet be rolled back is nothing to act upon.
      if (raft.membershipIndex > raft.commitIndex) return placed(errors.votingChangeInProgress);
      const successor = members.find((known) => known.id === nodeId);
      // It may have been started at another address since it asked first.
      if (successor !== undefined && !this.#hasTakenPart(successor)) return this.moveNode(nodeId, by, done);
      return usedIds.includes(id)
        ? placed(errors.nodeIdRemoved)
        : this.#answerConfirmed(errors.nodeIdUnknown, placed);
    }
    if (sameAddress !== undefined && sameAddress.id !== id)
      return placed(errorFor.addressInUse(sameAddress.id));
    this.#replace(id, { ...by, id: nodeId }, placed);
  }

  #replace(id: NodeId, by: Newcomer, done: Done): void {
    this.change({ ...by, kind: "replace", id, by: by.id }, done);
  }

  /**
   * Lists member `id` where it is reached now. A member that is listed there and does not answer there has moved as well,
   * and is listed where `id` was until it says better. Asking again for what is done already is answered alike.
   */
  moveNode(id: NodeId, { host, port }: Address, done: (result: AddResult) => void): void {
    const { raft } = this.#options.member;
    const { members, usedIds } = raft.membership;
    const placed = this.#placed(id, done);
    // A removal that may yet be rolled back is nothing to act upon.
    if (!members.some((member) => member.id === id) && raft.membershipIndex > raft.commitIndex)
      return placed(errors.votingChangeInProgress);
    if (!members.some((member) => member.id === id))
      return usedIds.includes(id)
        ? placed(errors.nodeIdRemoved)
        : this.#answerConfirmed(errors.nodeIdUnknown, placed);
    const listedThere = members.find((member) => member.host === host && member.port === port);
    if (listedThere?.id === id) return this.#answerUnchanged(placed);
    if (listedThere !== undefined && this.#isAtItsAddress(listedThere))
      return placed(errorFor.addressTaken(listedThere.id));
    this.#change({ kind: "update-address", id, host, port }, placed);
  }

  /** The cluster has its `voter-count`, with the learners that are about to vote. */
  get #isFull(): boolean {
    const { config, member } = this.#options;
    return vacancyCount(member.raft.membership, config) <= 0;
  }

  #isAtItsAddress({ id }: Member): boolean {
    const { member } = this.#options;
    return id === member.id || member.transport.isWhereListed(id);
  }

  /** Whether a peer has not answered this leader for so long that it must have ended. */
  #isSilent(id: NodeId): boolean {
    const { member, clock, config } = this.#options;
    const heardMs = member.raft.peers().find((peer) => peer.id === id)?.heardMs ?? 0;
    return clock.monotonicMs() - heardMs > silentTimeouts * config.get("election-timeout");
  }

  #placed(id: NodeId, done: (result: AddResult) => void): Done {
    return (error) => done(error === null ? { id, clusterId: this.#options.clusterId } : { error });
  }

  #hasTakenPart({ id, voting }: Member): boolean {
    return voting || this.#options.member.raft.matchIndexOf(id) > 0;
  }

  removeNode(id: NodeId, done: Done): void {
    this.change({ kind: "remove", id }, done);
  }

  /** Makes a change that names a member, and tells that member if it has been removed. */
  change(change: MembershipChange & { readonly id: NodeId }, done: Done): void {
    this.#change(change, (error) => {
      const isGone = !this.#options.member.raft.membership.members.some(({ id }) => id === change.id);
      if (error === null && isGone) this.#tellRemoved(change.id);
      done(error);
    });
  }

  /** Makes member `id` a non-voting replica, or lets it vote as soon as it has caught up. Asking for what is so already is answered alike. */
  setVoting(id: NodeId, mayVote: boolean, done: Done): void {
    const { raft } = this.#options.member;
    const member = raft.membership.members.find((each) => each.id === id);
    if (member === undefined) return this.#answerConfirmed(errors.nodeIdUnknown, done);
    if (mayVote ? !member.staysLearner : member.staysLearner && !member.isSpare)
      return this.#answerUnchanged(done);
    if (mayVote && this.#isFull)
      return done(witnessErrors.enoughVoters(this.#options.config.get("voter-count")));
    this.#change({ kind: mayVote ? "allow-promotion" : "demote", id }, done);
  }

  /** Appends the skip of a command; the caller has made sure that no member has applied it. */
  skipCommand(command: SkipDecision, done: Done): void {
    this.#change({ kind: "skip", command }, done);
  }

  /** As `AdministrationPort.resetTime`. */
  resetTime(keepsTtls: boolean, done: (result: string | number) => void): void {
    const { member, clock } = this.#options;
    const level = levelOf(member.raft.membership);
    if (!rulesAt(level).resetsTime)
      return done(errorFor.levelTooLow("raft.reset_time", ruleLevels.resetsTime, level));
    const fromMs = Math.floor(member.replica.time.nowMs());
    const aheadMs = fromMs - Math.floor(clock.wallMs());
    if (aheadMs <= 0) return this.#answerUnchanged((error) => done(error ?? 0));
    const { shard } = member.replica.stateMachine.keyspace;
    if (shard !== null && aheadMs <= wrongTimeMs) return done(errors.timeCatchesUp);
    if (shard !== null && shard.incomingMigrations.size + shard.outgoingMigrations.size > 0)
      return done(errors.resetDuringMigration);
    this.#change({ kind: "reset-time", reset: { fromMs, keepsTtls } }, (error) => done(error ?? aheadMs));
  }

  #tellRemoved(id: NodeId): void {
    const { member } = this.#options;
    if (id !== member.id) member.transport.sendRemovedNotice(id, member.raft.commitIndex);
  }

  /** `target` `noNode` picks the voter with the highest priority, and among equals the most caught-up one. */
  transferLeadership(target: NodeId, done: Done): void {
    const { member, clock, config } = this.#options;
    if (this.#transfer !== null) return done(errors.transferInProgress);
    const nowMs = clock.monotonicMs();
    const { settings } = member.replica.stateMachine.keyspace;
    const refusal = member.raft.transferLeadership(
      target || preferredSuccessor(member.raft, settings, nowMs),
      nowMs,
    );
    const isNonVoting = member.raft.membership.members.some(
      ({ id, staysLearner }) => id === target && staysLearner,
    );
    if (refusal === "unknown-id" && isNonVoting) return done(errors.transferTargetNonVoting);
    if (refusal !== null) return done(transferRefusals[refusal]);
    this.#transfer = new LeadershipTransfer(member.id, target, nowMs + config.get("election-timeout"), done);
    member.settle();
  }

  /** Starts an election at once; an error reply or null. */
  timeoutNow(): string | null {
    const { member, clock } = this.#options;
    const refusal = member.raft.campaignNow(clock.monotonicMs());
    member.settle();
    if (refusal === null) return null;
    return errorFor.electionFailed(campaignRefusals[refusal]);
  }

  /** All entries up to `index` have been applied. */
  applied(index: LogIndex): void {
    this.#changes.applied(index, (at) => this.#options.log.termAt(at));
  }

  /** A snapshot has taken the place of the log: it does not tell what became of single entries. */
  restored(): void {
    this.#changes.orphan(this.#options.clock.monotonicMs());
    this.#changes.giveUpOrphans(Infinity);
  }

  changed(): void {
    const { member, clock } = this.#options;
    if (this.#transfer?.check(member.raft.leaderId, clock.monotonicMs()) === true) this.#transfer = null;
    if (member.raft.role !== "leader") this.#changes.orphan(clock.monotonicMs());
    this.#answers.settle(member.raft);
  }

  tick(): void {
    const { member, clock, config } = this.#options;
    this.changed();
    // Full nodes may never come to it, behind commands that they cannot store.
    if (member.raft.fullness !== null) this.#changes.orphan(clock.monotonicMs());
    this.#changes.giveUpOrphans(clock.monotonicMs() - config.get("leader-wait-timeout"));
  }

  #change(change: MembershipChange, done: Done): void {
    const { member, clock } = this.#options;
    const needsLevel = change.kind === "demote" || "staysLearner" in change;
    const level = levelOf(member.raft.membership);
    if (needsLevel && !rulesAt(level).hasMemberRoles) {
      const wanted = change.kind === "demote" ? "raft.node|demote" : "voting no";
      return done(errorFor.levelTooLow(wanted, memberRolesLevel, level));
    }
    if ("isWitness" in change && !rulesAt(level).hasWitnesses)
      return done(errorFor.levelTooLow("role witness", ruleLevels.hasWitnesses, level));
    const losesVoter =
      change.kind === "remove" ||
      change.kind === "replace" ||
      change.kind === "demote" ||
      change.kind === "succeed";
    if (member.raft.role === "leader" && losesVoter) {
      // It takes effect before it is committed: there would be no way back.
      const need = needOf(change.id, member);
      if (need !== null) return done(need);
      const isLastCopy =
        change.id === member.id &&
        witnessCountOf(member.members) > 0 &&
        currentCopies(member, this.#options) === 1;
      if (
        isLastCopy &&
        member.members.some((each) => each.voting && !each.isWitness && each.id !== member.id)
      )
        return done(witnessErrors.lastCopy(change.id));
    }
    const result = member.raft.proposeMembership(change, clock.wallMs());
    if (result === "unknown-id") return this.#answerConfirmed(errors.nodeIdUnknown, done);
    if (typeof result === "string") return done(changeRefusals[result]);
    this.#changes.add(result.index, result.term, done);
    member.settle();
  }

  /** What was asked for is so already. */
  #answerUnchanged(done: Done): void {
    const { raft } = this.#options.member;
    if (raft.membershipIndex > raft.commitIndex) done(errors.votingChangeInProgress);
    else this.#answerConfirmed(null, done);
  }

  #answerConfirmed(error: string | null, done: Done): void {
    const { member, clock } = this.#options;
    this.#answers.add(member.raft, clock.monotonicMs(), error, done);
    member.settle();
  }

  #unusedId(usedIds: readonly NodeId[]): NodeId {
    for (;;) {
      const id = drawNodeId(this.#options.random);
      if (!usedIds.includes(id)) return id;
    }
  }
}

/** A random node id, in `[1, 2^31)`. */
export function drawNodeId(random: Random): NodeId {
  return 1 + random.below(nodeIdMax);
}

const changeRefusals = {
  "not-leader": errors.notLeader,
  "change-pending": errors.votingChangeInProgress,
  transferring: errors.transferInProgress,
  "no-room": errorFor.logUnwritable("ENOSPC"),
  "id-used": errors.nodeIdUsed,
  "already-voter": errors.nodeIdUsed,
  "bad-member": errors.nodeAddressInvalid,
  "last-voter": errors.lastVoter,
  "witness-majority": witnessErrors.majority,
} as const;

const transferRefusals = {
  "not-leader": errors.notLeader,
  transferring: errors.transferInProgress,
  "unknown-id": errors.nodeIdInvalid,
  "target-full": errorFor.logUnwritable("ENOSPC on the target node"),
  "target-loading": errors.transferTargetLoading,
  "target-witness": witnessErrors.transferTarget,
} as const;
