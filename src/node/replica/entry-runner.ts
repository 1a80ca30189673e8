// Runs the commands of committed entries, one entry at a time, and pauses in the middle of one that takes long: an entry holds
// the commands of many clients, and a few scripts in it would keep everything else waiting for seconds, heartbeats
// included. What is read meanwhile is the state after some command of the log, as it is between two entries.

import { assert } from "../../base/assert.ts";
import type { GivenUpEntry } from "./given-up-entries.ts";
import type { Clock } from "../../base/clock.ts";
import { returnedId } from "../../engine/call.ts";
import { lookAheadMax } from "../../keyspace/table/key-table.ts";
import type { LogIndex } from "../../raft/types.ts";
import { bodyStartOf } from "../../state-machine/batch-reader.ts";
import { ReplyBuffer } from "../../resp/reply-buffer.ts";
import type { BlockedRequests } from "../requests/blocked-requests.ts";
import { openQueryId, type Reads } from "./reads.ts";
import type { Request, Requester } from "../../engine/requests/request.ts";
import { prefetch } from "../../state-machine/key-prefetch.ts";
import type { StateMachine } from "../../state-machine/state-machine.ts";
import { endAnswered, handBack } from "../../engine/requests/open-requests.ts";
import { answerUnknown } from "../requests/refusals.ts";
import type { WriteTrace } from "../requests/write-trace.ts";

export interface EntryRunnerOptions {
  readonly clock: Pick<Clock, "monotonicMs" | "wallMs">;
  readonly stateMachine: StateMachine;
  readonly reads: Pick<Reads, "run">;
  readonly blocked: BlockedRequests;
  readonly log: { body(index: LogIndex): Uint8Array };
  /** The requester has gone: what it waits for is to go to somebody else. */
  readonly forget: (requester: Requester) => void;
  readonly isLeading: () => boolean;
  readonly trace?: Pick<WriteTrace, "longWaits">;
}

export class EntryRunner {
  readonly #options: EntryRunnerOptions;
  /** The requests that this node's clients wait for, if the entry at hand is run from those and not from its body. */
  #requests: readonly Request[] | null = null;
  /** Where to go on: among those requests, or in the body of the entry at `#index`. */
  #at = 0;
  #index: LogIndex = 0;
  #untilMs = 0;
  #givenUp: GivenUpEntry | null = null;

  constructor(options: EntryRunnerOptions) {
    this.#options = options;
  }

  /** Runs the requests of the entry that the state machine has begun; false when there is more to do after `untilMs`. */
  runRequests(requests: readonly Request[], untilMs: number): boolean {
    const { stateMachine, trace } = this.#options;
    assert(this.#requests === null, "the requests of the previous entry to have run");
    trace?.longWaits.tell(requests, stateMachine.appliedIndex);
    this.#requests = requests;
    this.#at = 0;
    return this.goOn(untilMs);
  }

  /** As `runRequests`, for the entry at `index`, which this node has not proposed, or has given up. */
  runBody(index: LogIndex, untilMs: number, givenUp: GivenUpEntry | null): boolean {
    assert(this.#requests === null, "the requests of the previous entry to have run");
    this.#givenUp = givenUp;
    this.#index = index;
    this.#at = bodyStartOf(this.#options.log.body(index));
    return this.goOn(untilMs);
  }

  /** Goes on with the entry at hand; true when all of it has run. */
  goOn(untilMs: number): boolean {
    const { stateMachine } = this.#options;
    stateMachine.isWithinEntry = false;
    this.#untilMs = untilMs;
    const requests = this.#requests;
    const isDone = requests === null ? this.#goOnWithBody() : this.#goOnWithRequests(requests);
    // Among the requests may be reads that wait, which only a leader can tell when their time is up.
    if (requests !== null && !this.#options.isLeading()) stateMachine.dropReads();
    stateMachine.isWithinEntry = !isDone;
    if (isDone) this.#requests = null;
    return isDone;
  }

  /** Another state takes the place of the one at hand: gives the requests that will not run, after the one that has thrown if `hasFailed`. */
  abandon(hasFailed: boolean = false): Request[] {
    const rest = this.#requests?.slice(this.#at - Number(hasFailed)) ?? [];
    this.#requests = null;
    answerUnknown({ requests: this.#givenUp?.takeRest() ?? [], refusal: null });
    return rest;
  }

  #goOnWithBody(): boolean {
    const { log, stateMachine } = this.#options;
    if (stateMachine.isResetting) return stateMachine.continueReset(this.#isLate);
    const body = log.body(this.#index);
    this.#at = stateMachine.runBody(body, this.#at, this.#isLate, this.#givenUp);
    return this.#at === body.length;
  }

  readonly #isLate = (): boolean => this.#options.clock.monotonicMs() >= this.#untilMs;

  #goOnWithRequests(requests: readonly Request[]): boolean {
    const { blocked, clock, forget, reads, stateMachine } = this.#options;
    let startMs = clock.monotonicMs();
    let stopped: Requester | null = null;
    while (this.#at < requests.length) {
      if (this.#at % lookAheadMax === 0) prefetch(stateMachine.keyspace, requests, this.#at);
      const request = requests[this.#at++]!;
      const requester = request.requester;
      const unheard = requester.isClosed && blocked.unheard.isUnheard(request) ? new ReplyBuffer() : null;
      let waiterId = returnedId;
      if (request.isWrite) waiterId = stateMachine.run(request, unheard ?? requester.reply);
      else if (request.returnable === "no" || !stateMachine.isSequenceStopped)
        waiterId = reads.run(request, clock.wallMs());
      const isStopped = request.returnable !== "no" && stateMachine.isSequenceStopped;
      // One look at the clock (25 ns) a request.
      const endMs = clock.monotonicMs();
      request.tookMs = endMs - startMs;
      startMs = endMs;
      if (waiterId === openQueryId) requester.open.put(request, "reads");
      else if (waiterId === returnedId) handBack(request);
      else if (waiterId !== 0) {
        blocked.add(waiterId, request);
        if (requester.isClosed) forget(requester);
      } else {
        if (unheard !== null) blocked.unheard.add(request, unheard.takeAll());
        request.endsSequence = isStopped;
        endAnswered(request);
      }
      stopped = isStopped ? requester : stopped;
      // A requester gets all that is returned in one turn, or it would send some of it again before the rest.
      if (endMs >= this.#untilMs && stopped?.open.hasBatched !== true) break;
    }
    return this.#at === requests.length;
  }
}
