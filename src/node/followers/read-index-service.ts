// The leader's side of reads on followers (follower-reads.ts): it tells a follower from which state on that may answer. As
// for its own reads (reads.ts) it must know what is committed, and make sure that it still leads. When it cannot tell it says so, and the follower passes its reads on.

import type { Clock } from "../../base/clock.ts";
import type { ProxySession } from "../../peer/incoming-link.ts";
import type { ReadIndexQuestion } from "../../peer/read-index-codec.ts";
import type { LogIndex, Term } from "../../raft/types.ts";
import type { FollowingMember } from "./follower-reads.ts";

/** A question whose round is under way. */
interface OpenQuestion {
  readonly session: ProxySession;
  readonly number: number;
  readonly round: number;
  /** The term that this node led when the question came. */
  readonly ledTerm: Term;
  /** What was committed then. */
  readonly index: LogIndex;
  readonly term: Term;
  readonly hasSeenTimes: boolean;
}

interface Confirming extends Pick<OpenQuestion, "ledTerm" | "round"> {
  readonly done: (isConfirmed: boolean) => void;
}

/** The member that may lead. */
export type AskedMember = Pick<FollowingMember, "raft" | "replica" | "transport"> & {
  readonly limits: { readonly eviction: { wait(index: LogIndex, done: () => void): boolean } };
};

export class ReadIndexService {
  readonly #member: AskedMember;
  readonly #clock: Clock;
  /** Oldest round first. */
  #open: OpenQuestion[] = [];
  /** Those of `confirm`, oldest round first. */
  readonly #confirming: Confirming[] = [];
  readonly #isHolding: () => boolean;

  /** While the leader `isHolding` its own clients' commands, followers must not answer theirs. */
  constructor(member: AskedMember, clock: Clock, isHolding: () => boolean = () => false) {
    this.#isHolding = isHolding;
    this.#member = member;
    this.#clock = clock;
  }

  /** Answers now, or once the core has confirmed a round. */
  receive(session: ProxySession, { number, term }: ReadIndexQuestion): void {
    const { raft, replica } = this.#member;
    if (this.#isHolding()) return this.#refuse(session, number);
    const nowMs = this.#clock.monotonicMs();
    const proof = replica.reads.proof();
    const round =
      proof === "none"
        ? raft.requestTrustedRead(nowMs)
        : raft.requestReadFor(session.from, term, nowMs, proof === "lease");
    if (round === null) return this.#refuse(session, number);
    const index = raft.commitIndex;
    const question = {
      session,
      number,
      round,
      ledTerm: raft.currentTerm,
      index,
      term: raft.termAt(index),
      hasSeenTimes: !replica.stateMachine.keyspace.seenTimes.isEmpty,
    };
    if (round <= raft.confirmedRound) this.#answer(question);
    else {
      this.#open.push(question);
      replica.roundWatch.begin();
    }
    // Under a lease, the core may have asked for the next one.
    if (round > raft.confirmedRound || (proof === "lease" && raft.hasReady)) replica.settle();
  }

  /** Tells `done`, perhaps at once, whether a majority has confirmed after this call that this node leads its current term. */
  confirm(done: (isConfirmed: boolean) => void): void {
    const { raft, replica } = this.#member;
    const round = raft.requestRead(this.#clock.monotonicMs());
    if (round === null || round <= raft.confirmedRound) return done(round !== null);
    this.#confirming.push({ round, ledTerm: raft.currentTerm, done });
    replica.roundWatch.begin();
    replica.settle();
  }

  /** Answers the questions whose rounds are confirmed, and all of them once this node leads no more. */
  changed(): void {
    const { raft } = this.#member;
    while (this.#confirming.length > 0) {
      const { ledTerm, round } = this.#confirming[0]!;
      const stillLeads = raft.canServe && raft.currentTerm === ledTerm;
      if (stillLeads && round > raft.confirmedRound) break;
      this.#confirming.shift()!.done(stillLeads);
    }
    while (this.#open.length > 0) {
      const question = this.#open[0] as OpenQuestion;
      const stillLeads = raft.canServe && raft.currentTerm === question.ledTerm;
      if (stillLeads && question.round > raft.confirmedRound) return;
      this.#open.shift();
      if (stillLeads) this.#answer(question);
      else this.#refuse(question.session, question.number);
    }
  }

  /** A client of the follower may have exceeded maxmemory, and its next read has to see the eviction. */
  #answer(question: OpenQuestion): void {
    const { limits, raft } = this.#member;
    const evicted = (): void =>
      this.#send({ ...question, index: raft.commitIndex, term: raft.termAt(raft.commitIndex) });
    if (!limits.eviction.wait(question.index, evicted)) this.#send(question);
  }

  #send({ session, number, index, term, hasSeenTimes }: OpenQuestion): void {
    const wallMs = Math.floor(this.#clock.wallMs());
    const answer = { number, index, term, wallMs };
    this.#member.transport.sendReadIndexAnswer(session, hasSeenTimes ? { ...answer, hasSeenTimes } : answer);
  }

  #refuse(session: ProxySession, number: number): void {
    this.#member.transport.sendReadIndexAnswer(session, { number, index: 0, term: 0, wallMs: 0 });
  }
}
