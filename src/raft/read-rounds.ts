// ReadIndex by rounds (dissertation §6.4). A linearizable read needs proof that the leader still leads *after* the read
// arrived. A round is a number that travels in every AppendEntries and comes back in every response; once a majority has
// echoed a number, no other node can have been elected before that number was first sent, and all reads that joined the
// round may be answered as soon as the commit index of their arrival is applied. Reads share rounds: the round stays open
// until a message carries it, then the next read opens another.
//
//      request → 7    request → 7    (7 leaves)    request → 8    majority echoes 7: reads of round 7 are confirmed
//
// A round asks the quickest voters only, as many as it takes: with three nodes on two cores that serves a tenth to a third more reads.
// When one of them keeps it waiting, all are asked until a majority has answered.

import { assert } from "../base/assert.ts";

export class ReadRounds {
  #round = 0;
  #open = false;
  #confirmed = 0;
  /** Somebody has not answered in time. */
  asksAll = false;
  /** Rounds up to here belong to earlier terms. */
  #termStart = 0;

  /** This leader stood still after it had sent this round, and no later one is confirmed; null when all is well. */
  #doubtedRound: number | null = null;

  /** The number that goes into every message. It never goes back, also across terms. */
  get round(): number {
    return this.#round;
  }

  /** Highest confirmed round of this term; 0 when none. */
  get confirmed(): number {
    return this.#confirmed;
  }

  /** Whether some round still waits for its majority. */
  get isPending(): boolean {
    return this.#round > this.#confirmed && this.#round > this.#termStart;
  }

  /** Whether reads may do without a round, for those who take that risk. */
  get isTrusted(): boolean {
    return this.#doubtedRound === null;
  }

  /** Another may lead by now. What a majority has echoed before does not tell, though it is read only now. */
  doubt(): void {
    this.#doubtedRound = this.#open ? this.#round - 1 : this.#round;
  }

  /** Joins the open round, or opens one. */
  join(): number {
    if (!this.#open) {
      this.#open = true;
      this.#round++;
      assert(this.#round < Number.MAX_SAFE_INTEGER, "fewer than 2^53 read rounds in the life of a process");
    }
    return this.#round;
  }

  /** Messages with this round leave: whoever reads from now on needs a later one. */
  close(): void {
    this.#open = false;
  }

  /** A majority has echoed all rounds up to `round`. */
  confirm(round: number): void {
    if (round <= this.#confirmed) return;
    this.#confirmed = round;
    this.asksAll = false;
    if (this.#doubtedRound !== null && round > this.#doubtedRound) this.#doubtedRound = null;
  }

  /** Leadership is lost or new: nothing is confirmed, and the rounds so far count for no one. */
  reset(): void {
    this.#open = false;
    this.#confirmed = 0;
    this.asksAll = false;
    this.#termStart = this.#round;
    this.#doubtedRound = null;
  }
}
