// Waits until this node has applied everything that was acknowledged before, for commands that it answers from its own copy of the
// users and the cluster-wide settings. A follower asks the leader for a read index; the leader confirms that it still leads. Callers
// that arrive while a question is under way share the next one.
//
// The wait is limited to half an election timeout, counted from the loss of the leader if that was earlier: an operator must be able
// to log in on a node that is cut off.

import type { Clock, Timer } from "../../base/clock.ts";
import type { CommandTable } from "../../engine/table.ts";
import type { Config } from "../../config/config.ts";
import type { ReadIndexAnswer } from "../../peer/read-index-codec.ts";
import { type NodeId, noNode } from "../../raft/types.ts";
import { confirmState } from "../../engine/requests/read-barrier.ts";
import type { FollowingMember } from "./follower-reads.ts";

export interface CatchUpOptions {
  readonly clock: Clock;
  readonly commands: CommandTable;
  readonly config: Config;
  readonly member: Pick<FollowingMember, "raft" | "replica" | "transport"> & {
    readonly awaitsVoters: boolean;
    readonly disposition: string;
    readonly haltError: string | null;
    readonly isLedByWitness: boolean;
    readonly members: readonly unknown[];
    readonly witness: { readonly appliedIndex: number; want(index: number): void } | null;
  };
}

interface Caller {
  /** On the monotonic clock. */
  readonly untilMs: number;
  readonly done: (hasCaughtUp: boolean) => void;
}

/** A question to the leader, which may be this node. */
interface Question {
  readonly number: number;
  readonly leaderId: NodeId;
  /** How many of the oldest callers the question is for. */
  callerCount: number;
  answer: ReadIndexAnswer | null;
}

/** The questions of follower-reads.ts, which use the same link, count from 1. */
const firstNumber = 2 ** 52;
/** Between two attempts, and two checks of the time limit. */
const pollMs = 20;

export class CatchUp {
  readonly #options: CatchUpOptions;
  /** Oldest first. */
  readonly #callers: Caller[] = [];
  #question: Question | null = null;
  #nextNumber = firstNumber;
  #timer: Timer | null = null;
  /** Infinity while a leader is known. */
  #leaderLostMs: number;

  constructor(options: CatchUpOptions) {
    this.#options = options;
    this.#leaderLostMs = options.clock.monotonicMs();
  }

  /** Committed entries wait to be applied here, while another member may answer its clients from them. */
  get mayBeOvertaken(): boolean {
    const { members, replica } = this.#options.member;
    return replica.isApplyLate && members.length > 1;
  }

  /** Calls `done` at the end of a turn once this node has caught up, or the time is up. False, without a call, if there is nothing to wait for. */
  wait(done: (hasCaughtUp: boolean) => void): boolean {
    const { clock, config, member } = this.#options;
    const isSoleVoter = this.#isLeading && member.raft.leaseEndMs === Infinity && !this.mayBeOvertaken;
    const canApply = member.replica.stateMachine.isLoaded && member.haltError === null;
    if (isSoleVoter || !canApply) return false;
    const nowMs = clock.monotonicMs();
    const untilMs = Math.min(nowMs, this.#leaderLostMs) + config.get("election-timeout") / 2;
    if (untilMs <= nowMs) return false;
    if (this.#callers.push({ untilMs, done }) === 1) clock.endOfTurn(this.#ask);
    this.#timer ??= clock.after(pollMs, this.#poll);
    return true;
  }

  /** The answer of node `from` to a question, which may be one of follower-reads.ts. */
  receive(from: NodeId, answer: ReadIndexAnswer): void {
    const question = this.#question;
    if (question?.number !== answer.number || question.leaderId !== from) return;
    if (answer.index === 0) return this.linkLost(from);
    question.answer = answer;
    this.#options.member.witness?.want(answer.index);
    this.changed();
    this.#options.member.replica.settle();
    this.applied();
  }

  /** More has been applied. */
  applied(): void {
    const index = this.#question?.answer?.index ?? Infinity;
    const { replica, witness } = this.#options.member;
    if ((witness ?? replica.stateMachine).appliedIndex >= index) this.#caughtUp();
  }

  /** Role, leader or log may have changed. */
  changed(): void {
    const { clock, member } = this.#options;
    const { leaderId } = member.raft;
    if (leaderId !== noNode && !member.isLedByWitness) this.#leaderLostMs = Infinity;
    else if (this.#leaderLostMs === Infinity) this.#leaderLostMs = clock.monotonicMs();
    const question = this.#question;
    if (question === null) return;
    if (question.answer !== null) member.raft.learnCommitted(question.answer.index, question.answer.term);
    else if (question.leaderId !== leaderId) this.#question = null;
  }

  /** No answer will come from node `id`: the next poll asks again. */
  linkLost(id: NodeId): void {
    if (this.#question?.leaderId === id && this.#question.answer === null) this.#question = null;
  }

  stop(): void {
    this.#timer?.cancel();
    this.#question = null;
    this.#release(this.#callers.length, false);
  }

  /** Logins must not wait during a bootstrap: the nodes that join need them. */
  get #isLeading(): boolean {
    const { member } = this.#options;
    return member.disposition === "serve" || member.awaitsVoters;
  }

  readonly #ask = (): void => {
    if (this.#question !== null || this.#callers.length === 0) return;
    const { commands, member } = this.#options;
    const { leaderId, currentTerm } = member.raft;
    const number = this.#nextNumber++;
    const question: Question = { number, leaderId, callerCount: this.#callers.length, answer: null };
    if (this.#isLeading) {
      this.#question = question;
      confirmState(member.replica, commands, (isConfirmed) => {
        if (this.#question !== question) return;
        if (isConfirmed) this.#caughtUp();
        else this.#question = null;
      });
    } else if (member.transport.sendReadIndexQuestion(leaderId, { number, term: currentTerm }))
      this.#question = question;
  };

  readonly #poll = (): void => {
    const { clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const lateCount = this.#callers.findLastIndex(({ untilMs }) => untilMs <= nowMs) + 1;
    this.#release(lateCount, false);
    if (this.#question !== null && (this.#question.callerCount -= lateCount) <= 0) this.#question = null;
    this.#timer = this.#callers.length === 0 ? null : clock.after(pollMs, this.#poll);
    this.#ask();
  };

  #caughtUp(): void {
    this.#release(this.#question?.callerCount ?? 0, true);
    this.#question = null;
    if (this.#callers.length > 0) this.#options.clock.endOfTurn(this.#ask);
  }

  #release(count: number, hasCaughtUp: boolean): void {
    for (const { done } of this.#callers.splice(0, count))
      this.#options.clock.endOfTurn(() => done(hasCaughtUp));
  }
}
