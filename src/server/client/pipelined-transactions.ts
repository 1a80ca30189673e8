// Lets a client's transactions be under way together, as its other commands are. MULTI and the commands to be queued are taken
// while earlier requests are open, and their replies (OK, QUEUED) are written right after the reply to the last of those:
//
//   sent      SET a   MULTI  INCR b  EXEC   MULTI  INCR b  EXEC
//   requests  SET a                  first                 second
//   replies   +OK     +OK    +QUEUED [1]    +OK    +QUEUED [2]
//
// When a request comes back unexecuted, so does everything after it, and the client has seen no reply to any of that. The
// connection's transaction is then put back as it was before that request, and the commands are dispatched again.

import { type GivenArguments, releaseArguments, stringsOf } from "../../base/argument-views.ts";
import type { Transaction } from "../../engine/transactions/transaction.ts";
import type { Request } from "../../engine/requests/request.ts";
import type { Reply } from "../../resp/reply.ts";

type Args = readonly string[];

/** What a client sends for the request that holds its transaction. */
export const execArgs: Args = ["EXEC"];

/** Owned by one client, which tells it of every request. */
export class PipelinedTransactions {
  readonly #transaction: Transaction;
  #newest: Request | null = null;

  constructor(transaction: Transaction) {
    this.#transaction = transaction;
  }

  /** Whether replies can be put behind the newest open request. After a request has come back, that one is not known. */
  get canDefer(): boolean {
    return this.#newest !== null && !this.#transaction.isWatching;
  }

  /** The node has taken `request`. While a transaction is open that is its EXEC, which ends it. */
  began(request: Request): void {
    this.#newest = request;
    if (!this.#transaction.isOpen) return;
    request.queued = this.#transaction.queued;
    this.#transaction.end();
  }

  /** Records that the reply to MULTI, or to a queued command, is owed. Only if `canDefer`. Views must be held by the transaction. */
  defer(args: GivenArguments): void {
    (this.#newest!.deferred ??= []).push(args);
  }

  /** The reply to `request` has been written: writes those that waited for it. True if there were any, the first being that to MULTI. */
  answered(request: Request, reply: Reply): boolean {
    const { deferred, queued } = request;
    if (request === this.#newest) this.#newest = null;
    if (queued === null && deferred === null) return false;
    request.deferred = request.queued = null;
    if (queued !== null) for (let at = 0; at < queued.length; at++) releaseArguments(queued[at]!.sent);
    if (deferred === null) return false;
    reply.ok();
    for (let left = deferred.length - 1; left > 0; left--) answerQueued(reply);
    return true;
  }

  /** The commands to dispatch again for `request`. `isOldest`: no request before it has come back with it. */
  cameBack(request: Request, isOldest: boolean): readonly Args[] {
    const { deferred, queued } = request;
    request.deferred = request.queued = this.#newest = null;
    if (isOldest && this.#transaction.isOpen) this.#transaction.end();
    if (isOldest && queued !== null) this.#transaction.reopen(queued);
    return [queued === null ? request.args : execArgs, ...(deferred ?? []).map(stringsOf)];
  }
}

/** Answers a command between MULTI and EXEC. */
export function answerQueued(reply: Reply): void {
  reply.simple("QUEUED");
}
