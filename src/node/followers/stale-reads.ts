// Reads of clients that have sent READONLY, answered by a node that does not lead from the data that it has. They may be
// old: what the leader has committed meanwhile is not in them. How old at most is known, as every message of the leader
// says what was committed when it was sent, and past a limit the node answers no more.
//
//   heard:     t1: up to 80 committed     t2: up to 95     t3: up to 120
//   applied:   ───────── 80 ──── 91 ─────────── 103 ───►   has all that was committed at t2: now - t2 is its age
//
// A leader that was replaced and does not know it yet may be the one that is heard, for an election timeout at most. And the network may
// hold up what was said, until the link is given up. What came while this node stood still does not count (ticks.ts).

import type { Clock } from "../../base/clock.ts";
import { hasHiddenKeys, keysOf } from "../../engine/keys-of.ts";
import type { Raft } from "../../raft/raft.ts";
import type { LogIndex, Message } from "../../raft/types.ts";
import type { Request } from "../../engine/requests/request.ts";
import type { StateMachine } from "../../state-machine/state-machine.ts";
import type { OpenQueries } from "../replica/open-queries.ts";

export interface StaleReadsOptions {
  readonly raft: Pick<Raft, "role" | "currentTerm" | "termAt">;
  readonly clock: Pick<Clock, "monotonicMs" | "wallMs">;
  readonly stateMachine: StateMachine;
  readonly queries?: Pick<OpenQueries, "begin">;
  /** Age of the data, in milliseconds, at which no more reads are answered from them. */
  readonly ageMsMax: () => number;
}

export class StaleReads {
  readonly #options: StaleReadsOptions;
  /** By then everything was committed that is applied here for certain; on the monotonic clock. */
  #completeAtMs = -Infinity;
  /** Once this is applied, `#completeAtMs` may become `#heardMs`. */
  #heardIndex: LogIndex = 0;
  #heardMs = -Infinity;

  constructor(options: StaleReadsOptions) {
    this.#options = options;
  }

  /** To be called with every message of another node, once the core has it. */
  heard(message: Message): void {
    const { raft, clock, stateMachine } = this.#options;
    if (message.kind !== "AppendEntries" || message.term !== raft.currentTerm || !stateMachine.isLoaded)
      return;
    const { appliedIndex } = stateMachine;
    // A busy leader does not say how much is committed, and an old message less than is known.
    if (message.leaderCommit < this.#heardIndex) return;
    // Before a leader has committed an entry of its own term it does not say how far those before it got.
    if (appliedIndex < this.#heardIndex || raft.termAt(appliedIndex) !== message.term) return;
    this.#completeAtMs = this.#heardMs;
    this.#heardIndex = message.leaderCommit;
    this.#heardMs = clock.monotonicMs();
  }

  /** Writes the answer to a read, unless the data here are too old for it; false then, and the leader has to be asked. A query may answer later. */
  answer(request: Request): boolean | "later" {
    const { command, args, dbIndex, requester } = request;
    const { raft, clock, stateMachine, ageMsMax, queries } = this.#options;
    if (raft.role === "leader" || !stateMachine.isLoaded || this.#ageMs >= ageMsMax()) return false;
    // Nobody here could tell when its time is up.
    if (command.waits?.(args) === true) return false;
    const { keyspace } = stateMachine;
    const nowMs = clock.wallMs();
    // The entry that frees a key may be long in coming; by its deadline the key is gone all the same.
    return keyspace.readAhead(nowMs, () => {
      if (keyspace.nextDeadlineMs <= nowMs && showsExpiredFields()) return false;
      const { reply, noTouch, userId } = requester;
      if (command.queriedIndex === undefined || queries === undefined)
        stateMachine.read(request, reply, { nowMs, noTouch, user: userId });
      else if (!queries.begin(request, nowMs)) {
        requester.open.put(request, "reads");
        return "later";
      }
      return true;
    });

    /** Single fields of a hash are there until they are freed. */
    function showsExpiredFields(): boolean {
      if (hasHiddenKeys(command) || command.queriedIndex !== undefined) return true;
      return keysOf(command, args).some((at) => keyspace.isExpiredAt(dbIndex, args[at] ?? "", nowMs));
    }
  }

  get #ageMs(): number {
    const isReached = this.#options.stateMachine.appliedIndex >= this.#heardIndex;
    return this.#options.clock.monotonicMs() - (isReached ? this.#heardMs : this.#completeAtMs);
  }
}
