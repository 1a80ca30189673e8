// Replies that a leader takes from its own membership without a log entry, such as "no change is needed" and "there is no such node". A
// leader that has been replaced and does not know it yet would answer from an old membership. So these replies wait, as a read does, until a
// majority has confirmed that this node still leads.

import type { Raft } from "../../raft/raft.ts";
import type { Term } from "../../raft/types.ts";
import { errors } from "../../resp/errors.ts";
import type { Done } from "../../engine/requests/request.ts";

type ConfirmingRaft = Pick<Raft, "canServe" | "confirmedRound" | "currentTerm" | "requestRead">;

interface HeldAnswer {
  readonly round: number;
  readonly term: Term;
  readonly error: string | null;
  readonly done: Done;
}

export class ConfirmedAnswers {
  /** Oldest round first. */
  readonly #held: HeldAnswer[] = [];

  /** Starts a round for the answer `error`. The caller has the core's messages sent, and calls `settle`. */
  add(raft: ConfirmingRaft, nowMs: number, error: string | null, done: Done): void {
    const round = raft.requestRead(nowMs);
    if (round === null) done(errors.clusterDown);
    else this.#held.push({ round, term: raft.currentTerm, error, done });
  }

  /** Gives the answers whose rounds are confirmed, and an error for all once this node no longer leads. */
  settle(raft: ConfirmingRaft): void {
    while (this.#held.length > 0) {
      const { round, term, error, done } = this.#held[0]!;
      const stillLeads = raft.canServe && raft.currentTerm === term;
      if (stillLeads && round > raft.confirmedRound) return;
      this.#held.shift();
      done(stillLeads ? error : errors.clusterDown);
    }
  }
}
