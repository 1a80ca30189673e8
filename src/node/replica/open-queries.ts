// The queries of this node that have begun and have no reply yet: those that run in slices, and those that wait for their index.
//
// A query begins where any read does, when the applied state is new enough for it. Each later applied state is committed as well, so the
// query is linearizable on whichever of them it runs, on this node or on another, and whoever leads by then.

import type { Budget } from "../../base/budget.ts";
import type { Clock, Timer } from "../../base/clock.ts";
import { SliceScheduler, type SliceSchedulerOptions } from "../../base/slice-scheduler.ts";
import type { Sliced } from "../../base/slices.ts";
import type { Continuation, ReadObstacle } from "../../engine/ports/continuation.ts";
import { ReplyBuffer } from "../../resp/reply-buffer.ts";
import type { Reply } from "../../resp/reply.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import type { StateMachine } from "../../state-machine/state-machine.ts";
import { endAnswered } from "../../engine/requests/open-requests.ts";
import type { Request, Requester } from "../../engine/requests/request.ts";
import type { Config } from "../../config/config.ts";

export interface OpenQueriesOptions extends SliceSchedulerOptions {
  readonly clock: Clock;
  readonly config: Config;
  readonly stateMachine: Pick<StateMachine, "isLoaded" | "isLocked" | "keyspace" | "read">;
  /** `done` is called later, with the encoded reply of another node, or null. False if there is nobody to ask. */
  readonly askFollowers?: (request: Request, done: (encoded: Uint8Array | null) => void) => boolean;
  readonly events: { repliesWritten(): void };
}

/** Each running query can keep old pages of an index in memory. */
export const runningQueriesMax = 64;
/** A query catches up with so much indexing by itself. */
const shortWaitMs = 2;
/** For a longer wait, other nodes are asked, and asked again after this time. */
const longWaitMs = 50;
const pollMs = 1;

const crowded: ReadObstacle = {
  waitMsOf: () => 0,
  errorOf: () => searchErrors.tooManyQueries(runningQueriesMax),
};

/** One for each member. */
export class OpenQueries {
  readonly options: OpenQueriesOptions;
  readonly slices: SliceScheduler;
  /** Oldest first. */
  readonly #waiting = new Set<OpenQuery>();
  #timer: Timer | null = null;
  #isStopped = false;

  constructor(options: OpenQueriesOptions) {
    this.options = options;
    this.slices = new SliceScheduler(options);
  }

  get count(): number {
    return this.slices.count + this.#waiting.size;
  }

  /**
   * Runs a read whose command has `queriedIndex`, and which is the last request of its requester. True if its reply is written. Otherwise
   * it must count as a pending read, and is answered later.
   */
  begin(request: Request, nowMs: number): boolean {
    const query = new OpenQuery(this, request);
    if (this.#isCrowded) query.postpone(crowded);
    else query.attempt(nowMs);
    query.isLate = !query.isAnswered;
    return query.isAnswered;
  }

  stop(): void {
    this.#isStopped = true;
    this.slices.stop();
    this.#timer?.cancel();
  }

  wait(query: OpenQuery): void {
    this.#waiting.add(query);
    if (!this.#isStopped) this.#timer ??= this.options.clock.after(pollMs, this.#poll);
  }

  /** Polls the waiting queries now. */
  runWaiting(): void {
    if (this.#isStopped) return;
    this.#timer?.cancel();
    this.#poll();
  }

  get #isCrowded(): boolean {
    return this.slices.count >= runningQueriesMax;
  }

  readonly #poll = (): void => {
    const { clock, stateMachine } = this.options;
    const untilMs = clock.monotonicMs() + shortWaitMs;
    for (const query of [...this.#waiting]) {
      const mayRun = stateMachine.isLoaded && !this.#isCrowded && clock.monotonicMs() <= untilMs;
      query.poll(mayRun);
      if (query.obstacle === null || query.isAnswered) this.#waiting.delete(query);
    }
    this.#timer = null;
    const [first] = this.#waiting;
    if (first !== undefined) this.wait(first);
  };
}

class OpenQuery implements Continuation {
  readonly leave: Continuation["leave"];
  /** Null unless it waits. */
  obstacle: ReadObstacle | null = null;
  isAnswered = false;
  /** `begin` has returned. */
  isLate = false;
  readonly #queries: OpenQueries;
  readonly #request: Request;
  #isContinued = false;
  #waitsUntilMs = Infinity;
  #isAsking = false;
  /** When the other nodes last had no answer. */
  #refusedMs = -Infinity;

  constructor(queries: OpenQueries, request: Request) {
    const { requester } = request;
    this.#queries = queries;
    this.#request = request;
    this.leave = requester.keep?.bind(requester) ?? null;
  }

  attempt(nowMs: number): void {
    const { noTouch, reply, userId: user } = this.#request.requester;
    this.#isContinued = false;
    this.obstacle = null;
    this.#queries.options.stateMachine.read(this.#request, reply, {
      nowMs,
      noTouch,
      user,
      continuation: this,
    });
    if (!this.#isContinued) this.#end();
  }

  run(budget: Budget, work: (reply: Reply) => Sliced<string | null>): void {
    const { requester } = this.#request;
    const written = ReplyBuffer.draftOf(requester.reply);
    this.#isContinued = true;
    this.#queries.slices.start({
      work: work(written),
      budget,
      isAbandoned: () => requester.isClosed,
      done: (error) => {
        if (error !== null) requester.reply.error(error ?? searchErrors.abandoned);
        else bufferOf(requester)?.appendDraft(written);
        this.#request.tookMs = budget.slicedMs;
        this.#end();
      },
    });
  }

  postpone(obstacle: ReadObstacle): void {
    const { clock, config } = this.#queries.options;
    this.#isContinued = true;
    this.obstacle = obstacle;
    // The wait ends before a follower that has forwarded the query would time out.
    this.#waitsUntilMs = Math.min(
      this.#waitsUntilMs,
      clock.monotonicMs() + config.get("proxy-response-timeout") / 2,
    );
    this.#queries.wait(this);
  }

  poll(mayRun: boolean): void {
    if (this.isAnswered || this.#isAsking) return;
    const { clock, stateMachine } = this.#queries.options;
    const { keyspace } = stateMachine;
    const obstacle = this.obstacle!;
    const nowMs = clock.monotonicMs();
    const waitMs = obstacle.waitMsOf(keyspace);
    const isShort = waitMs !== null && waitMs <= shortWaitMs;
    if (this.#request.requester.isClosed || nowMs >= this.#waitsUntilMs)
      return this.#fail(obstacle.errorOf(keyspace));
    if (isShort && mayRun && !stateMachine.isLocked(this.#request)) return this.attempt(clock.wallMs());
    if ((waitMs ?? Infinity) > longWaitMs && nowMs - this.#refusedMs >= longWaitMs && this.#askFollowers())
      return;
    if (waitMs === null) this.#fail(obstacle.errorOf(keyspace));
  }

  #askFollowers(): boolean {
    const { askFollowers, clock } = this.#queries.options;
    if (askFollowers === undefined) return false;
    this.#isAsking = askFollowers(this.#request, (encoded) => {
      this.#isAsking = false;
      this.#refusedMs = clock.monotonicMs();
      if (encoded === null) return;
      bufferOf(this.#request.requester)?.appendRaw(encoded);
      this.#end();
    });
    return this.#isAsking;
  }

  #fail(error: string): void {
    this.#request.requester.reply.error(error);
    this.#end();
  }

  #end(): void {
    this.isAnswered = true;
    if (!this.isLate) return;
    endAnswered(this.#request);
    this.#queries.options.events.repliesWritten();
  }
}

/** Any other kind of reply belongs to a client that has switched replies off. */
function bufferOf({ reply }: Requester): ReplyBuffer | null {
  return reply instanceof ReplyBuffer ? reply : null;
}
