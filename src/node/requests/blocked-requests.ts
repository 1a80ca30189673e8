// Requests of this node's clients that wait for a key, by their number in the state (keyspace/waiters.ts). What becomes of them
// the state machine decides, alike on all nodes; here the answer finds its way to the client.

import { assert } from "../../base/assert.ts";
import { isBetweenNodes } from "../../engine/command.ts";
import { byteStringOf } from "../../base/byte-strings.ts";
import type { BlockingPop } from "../../engine/requests/blocking-pop.ts";
import { ownWrite } from "../../engine/requests/own-call.ts";
import { integerReply } from "../../engine/slots/encoded-replies.ts";
import { isUndoablePop, timeoutMsOf } from "../../engine/requests/call-timeout.ts";
import type { Clock } from "../../base/clock.ts";
import { type DeniedCall, reportDenial } from "../../engine/call-report.ts";
import type { WaitingAnswers } from "../../engine/execution-events.ts";
import { type Unblocking, unblockCommand, unblockedAnswers } from "../../commands/waiting/unblock.ts";
import { errors } from "../../resp/errors.ts";
import { noReply } from "../../resp/no-reply.ts";
import { ReplyBuffer } from "../../resp/reply-buffer.ts";
import type { Reply } from "../../resp/reply.ts";
import { KeptReplies } from "../../forwarding/kept-replies.ts";
import { Request, type Requester } from "../../engine/requests/request.ts";
import type { UnheardAnswers } from "../../forwarding/unheard-answers.ts";
import { AdoptedWait } from "../../forwarding/waiting-call.ts";

/** How waiting ends: a read of this node at once, else by an entry of the log. */
export interface Enders {
  endRead(waiterId: number): boolean;
  submitWrite(request: Request): void;
}

interface Waiting {
  isWaiting(waiterId: number): boolean;
}

/** All operations on one request are O(1): thousands of clients that wait may go at once. */
export class BlockedRequests implements WaitingAnswers {
  /** Is told what becomes of waiters that have no request here. */
  readonly kept = new KeptReplies();
  /** Is told when a request that is blocked on this node alone stops waiting. */
  readEnded: (requester: Requester) => void = () => undefined;
  readonly #requests = new Map<number, Request>();
  /** When each began to wait, on the monotonic clock: the cluster's time may stand still without a majority. */
  readonly #sinceMs = new Map<number, number>();
  /** The number under which a client's request waits, one at a time. */
  readonly #waiterIds = new Map<Requester, number>();
  /** How many of the logged requests would move an element to a key of this name. */
  readonly #destinations = new Map<string, number>();
  /** Waiters whose clients have gone while the log took no entry that says so: what they wait for would still be given to them. */
  readonly #goneIds: number[] = [];
  /** Infinity while a leader is known. */
  #leaderlessSinceMs = Infinity;
  readonly #clock: Pick<Clock, "wallMs" | "monotonicMs">;
  /** Is told of answers whose requesters have gone. */
  readonly unheard: Pick<UnheardAnswers, "add" | "isUnheard">;
  /** The answer at hand, when its requester has. */
  #unheardReply: ReplyBuffer | null = null;

  constructor(
    clock: Pick<Clock, "wallMs" | "monotonicMs">,
    unheard: Pick<UnheardAnswers, "add" | "isUnheard">,
  ) {
    this.#clock = clock;
    this.unheard = unheard;
  }

  get count(): number {
    return this.#requests.size;
  }

  /** `request` waits as number `waiterId`; it stays open. */
  add(waiterId: number, request: Request): void {
    // A follower of version 0.19 may send a RAFT.RESERVE while its last one still waits.
    assert(
      !this.#waiterIds.has(request.requester) || isBetweenNodes(request.command),
      "a requester to have one blocked command at most",
    );
    request.requester.open.put(request, waiterId > 0 ? "batch" : "reads");
    request.keepOnlyStrings();
    this.#requests.set(waiterId, request);
    this.#sinceMs.set(waiterId, this.#clock.monotonicMs());
    this.#waiterIds.set(request.requester, waiterId);
    if (waiterId > 0) this.#countDestination(request, 1);
    request.requester.waits?.(request, waiterId);
  }

  /** Whether a write to another key may serve a logged request that then pushes to a key of this name. */
  isDestination(key: string): boolean {
    return this.#destinations.has(key);
  }

  #countDestination({ args, command }: Request, change: 1 | -1): void {
    const [, source, destination = ""] = args;
    if (command.movedEnds === undefined || destination === source) return;
    const count = (this.#destinations.get(destination) ?? 0) + change;
    if (count > 0) this.#destinations.set(destination, count);
    else this.#destinations.delete(destination);
  }

  /** Somebody else has answered the request. */
  release(waiterId: number): void {
    this.#remove(waiterId);
  }

  /**
   * Ends the waiting of `requester`: with the answer null, with an error, or with none. `done` is told whether it waited, once
   * that is committed; false also when this node has ceased to lead.
   */
  unblock(
    requester: Requester,
    how: Unblocking,
    { endRead, submitWrite }: Enders,
    done: (hasWaited: boolean) => void,
  ): void {
    const waiterId = this.waiterIdOf(requester);
    if (waiterId <= 0) return done(waiterId < 0 && endRead(waiterId));
    submitWrite(this.#unblockingOf(waiterId, how, done));
  }

  #unblockingOf(waiterId: number, how: Unblocking, done: (hasWaited: boolean) => void): Request {
    return ownWrite(unblockCommand, [unblockCommand.name, String(waiterId), how], (answer) => {
      const hasWaited = answer !== null && byteStringOf(answer) === integerReply(1);
      if (how === "drop" && !hasWaited) this.dropSoon(waiterId);
      done(hasWaited);
    });
  }

  /** The client of this waiter has gone, or has had an error. */
  dropSoon(waiterId: number): void {
    this.#goneIds.push(waiterId);
  }

  /** Takes out the waiters of `dropSoon`, and returns the writes that end those which still wait. A leader calls it now and then. */
  takeDrops(state: Waiting): readonly Request[] {
    return this.#goneIds
      .splice(0)
      .filter((waiterId) => state.isWaiting(waiterId))
      .map((waiterId) => this.#unblockingOf(waiterId, "drop", () => undefined));
  }

  /** For how long no leader has been known; negative while one is. To be called at each tick. */
  leaderlessMs(nowMs: number, hasLeader: boolean): number {
    this.#leaderlessSinceMs = hasLeader ? Infinity : Math.min(this.#leaderlessSinceMs, nowMs);
    return nowMs - this.#leaderlessSinceMs;
  }

  /** While no leader is known: gives up all that wait. Nothing is served here, and perhaps elsewhere. */
  giveUp(): void {
    for (const [waiterId, request] of [...this.#requests])
      if (isOfOwnClient(request)) this.#abandon(waiterId, (reply) => reply.error(errors.timeoutNotCommitted));
  }

  /**
   * While no leader is known, under `standalone yes`: answers the pops whose timeouts have passed. A command whose effect cannot be undone
   * waits until the log shows its outcome.
   */
  timeOut(nowMs: number): void {
    for (const [waiterId, request] of [...this.#requests]) {
      if (!mayEndWithoutLog(request)) continue;
      if (nowMs - this.#sinceMs.get(waiterId)! >= (timeoutMsOf(request) ?? Infinity))
        this.#abandon(waiterId, (reply) => reply.nilArray());
    }
  }

  /** The number under which the requester's command waits; 0 if it does not. */
  waiterIdOf(requester: Requester): number {
    return this.#waiterIds.get(requester) ?? 0;
  }

  /** As `timeOut`, for CLIENT UNBLOCK of one command; false if that is not ended. */
  unblockWithoutLog(waiterId: number, how: Unblocking): boolean {
    const request = this.#requests.get(waiterId);
    const answer = unblockedAnswers[how];
    if (request === undefined || answer === null || !mayEndWithoutLog(request)) return false;
    this.#abandon(waiterId, answer);
    return true;
  }

  /** Answers a request that still waits in the state. If it gets an element there after all, that is requeued. */
  #abandon(waiterId: number, answer: (reply: Reply) => void): void {
    const request = this.#requests.get(waiterId);
    if (request === undefined) return;
    const call = { command: request.command, args: request.args, dbIndex: request.dbIndex };
    answer(this.replyTo(waiterId));
    this.resolved(waiterId);
    if (call.command.requeue !== undefined && !this.#requests.has(waiterId)) this.watch(waiterId, call);
  }

  /** Requeues what a waiter gets whose client does not wait any more. */
  watch(waiterId: number, call: BlockingPop): void {
    this.add(waiterId, this.standInFor(call));
  }

  /** An open request in the place of a pop whose client does not wait any more. The elements in its reply are requeued. */
  standInFor({ args, command, dbIndex }: BlockingPop): Request {
    const answered = (encoded: Uint8Array): void => this.unheard.add(request, encoded);
    const requester = new AdoptedWait(2, answered, () => undefined, true);
    const request = new Request(requester, command, args, dbIndex, true);
    requester.open.put(request, "batch");
    return request;
  }

  /**
   * A snapshot has taken the place of entries: what those came to who are not among the waiting any more, nobody here has seen.
   * Adopted ones are left to the leader that they came from, and to the proxy should it be lost, while their clients are there.
   */
  restored(state: Waiting): void {
    for (const [waiterId, { requester }] of [...this.#requests]) {
      if ((requester instanceof AdoptedWait && !requester.isClosed) || state.isWaiting(waiterId)) continue;
      this.replyTo(waiterId).error(errors.timeoutNotCommitted);
      this.resolved(waiterId);
    }
  }

  /**
   * No waiter of this node's state will be served: hands their requests back, with the arguments of `argsOf`. It has none for a request that
   * this node has forwarded to a later leader, where it still waits.
   */
  takeBackAll(argsOf: (waiterId: number) => readonly string[]): void {
    for (const waiterId of [...this.#requests.keys()]) {
      const args = argsOf(waiterId);
      if (args.length > 0) this.dropped(waiterId, args);
    }
  }

  // ── What the state machine tells ────────────────────────────────────────────────────────────────────────────────

  wallMs(): number {
    return this.#clock.wallMs();
  }

  replyTo(waiterId: number): Reply {
    const request = this.#requests.get(waiterId);
    if (request === undefined) return this.kept.replyToWaiter(waiterId) ?? noReply;
    this.#unheardReply = this.unheard.isUnheard(request) ? new ReplyBuffer() : null;
    return this.#unheardReply ?? request.requester.reply;
  }

  denied(waiterId: number, call: DeniedCall): void {
    const request = this.#requests.get(waiterId);
    if (request !== undefined) reportDenial(request, call);
  }

  resolved(waiterId: number): void {
    const request = this.#remove(waiterId);
    if (request === undefined) return this.kept.waiterEnded(waiterId, null);
    if (this.#unheardReply !== null) this.unheard.add(request, this.#unheardReply.takeAll());
    this.#unheardReply = null;
    request.requester.answered(request);
  }

  dropped(waiterId: number, args: readonly string[]): void {
    const request = this.#remove(waiterId);
    if (request === undefined) return this.kept.waiterEnded(waiterId, args);
    request.args = args;
    request.requester.takeBack(request);
  }

  #remove(waiterId: number): Request | undefined {
    const request = this.#requests.get(waiterId);
    if (request === undefined) return undefined;
    this.#requests.delete(waiterId);
    this.#sinceMs.delete(waiterId);
    this.#waiterIds.delete(request.requester);
    if (waiterId > 0) this.#countDestination(request, -1);
    else this.readEnded(request.requester);
    request.requester.open.remove(request);
    return request;
  }
}

/** Whether this node can answer the request now, and requeue what it gets later. */
function mayEndWithoutLog(request: Request): boolean {
  return isUndoablePop(request) && isOfOwnClient(request);
}

/** Only the client's node may end a pop without the log, or an element would be requeued twice. For a closed requester, it has done so. */
function isOfOwnClient({ origin, requester }: Request): boolean {
  return origin === null && !requester.isClosed;
}
