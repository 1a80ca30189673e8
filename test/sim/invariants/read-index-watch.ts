// The read indexes that leaders name to followers, seen on the wire: none is older than what was committed when the
// follower asked, nor named without the word of a majority that its leader still leads (11). The question is the asking
// follower's own word.

import type { LogIndex, Membership } from "../../../src/raft/types.ts";
import type { Frame } from "../../../src/peer/frame.ts";
import { decodeAnswer, decodeQuestion } from "../../../src/peer/read-index-codec.ts";
import { Violation } from "./violation.ts";
import type { WatchedNode } from "./watched-node.ts";

/** How things stood when a follower asked. */
interface Asked {
  readonly follower: WatchedNode;
  readonly committedIndex: LogIndex;
  readonly roundSent: number;
  readonly hadLease: boolean;
  /** By the leader's clock. */
  readonly clockMs: number;
  readonly membership: Membership;
}

export class ReadIndexWatch {
  /** By the names of both machines and the number of the question. */
  readonly #asked = new Map<string, Asked>();
  /** Answers that were judged. */
  answers = 0;

  /** `follower` asks `leader`. */
  asked(follower: WatchedNode, leader: WatchedNode, { fields, body }: Frame): void {
    const question = decodeQuestion(fields, body.length);
    // A question may leave a full link only after its follower has given it up with its term.
    if (typeof question === "string" || question.term < follower.member.raft.currentTerm) return;
    const { invariants, confirmations } = follower.cluster;
    this.#asked.set(keyOf(follower.name, leader.name, question.number), {
      follower,
      committedIndex: invariants.committedIndex,
      roundSent: confirmations.roundSent(leader.id),
      hadLease: leader.hasLease,
      clockMs: leader.clockMs,
      membership: leader.member.raft.membership,
    });
  }

  /** `leader` answers the follower on the machine `to`. */
  answered(leader: WatchedNode, to: string, { fields, body }: Frame): void {
    const answer = decodeAnswer(fields, body.length);
    if (typeof answer === "string") return;
    const key = keyOf(to, leader.name, answer.number);
    const asked = this.#asked.get(key);
    this.#asked.delete(key);
    if (asked === undefined || answer.index === 0 || !leader.confirmsReads) return;
    this.answers++;
    const { follower, committedIndex, roundSent } = asked;
    const told = `${leader.name} tells ${to} to read from entry ${answer.index}`;
    if (answer.index < committedIndex)
      throw new Violation(11, `${told}; committed was ${committedIndex} when it asked`);
    const { confirmations } = leader.cluster;
    const isConfirmed = [asked.membership, leader.member.raft.membership].some((membership) =>
      confirmations.isConfirmed(leader.id, roundSent, membership, follower.id),
    );
    if (!isConfirmed && !asked.hadLease && !leader.hasHadLeaseAt(asked.clockMs))
      throw new Violation(11, `${told} without having made sure, since it asked, that it leads`);
  }

  /** The process on `host` is gone; its numbers begin anew. */
  stopped(host: string): void {
    for (const key of this.#asked.keys()) if (key.split(" ").includes(host)) this.#asked.delete(key);
  }
}

function keyOf(follower: string, leader: string, number: number): string {
  return `${follower} ${leader} ${number}`;
}
