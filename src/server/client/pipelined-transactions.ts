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
import type { QueuedCommand, Transaction } from "../../engine/transactions/transaction.ts";
import type { Request } from "../../node/requests/request.ts";
import type { Reply } from "../../resp/reply.ts";

type Args = readonly string[];

/** What a client sends for the request that holds its transaction. */
export const execArgs: Args = ["EXEC"];

/** Owned by one client, which tells it of every request. */
export class PipelinedTransactions {
  readonly #transaction: Transaction;
  #newest: Request | null = null;
  /** The MULTI and the queued commands that came right after an open request. */
  #deferred: Map<Request, GivenArguments[]> | null = null;
  /** The commands of each open request that is a transaction. */
  #sent: Map<Request, readonly QueuedCommand[]> | null = null;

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
    (this.#sent ??= new Map()).set(request, this.#transaction.queued);
    this.#transaction.end();
  }

  /** Records that the reply to MULTI, or to a queued command, is owed. Only if `canDefer`. Views must be held by the transaction. */
  defer(args: GivenArguments): void {
    const deferred = (this.#deferred ??= new Map<Request, GivenArguments[]>());
    const known = deferred.get(this.#newest!);
    if (known === undefined) deferred.set(this.#newest!, [args]);
    else known.push(args);
  }

  /** The commands of the transaction that the open `request` is; undefined for other requests. */
  commandsOf(request: Request): readonly QueuedCommand[] | undefined {
    return request.command.isTransaction === true ? this.#sent?.get(request) : undefined;
  }

  /** The reply to `request` has been written: writes those that waited for it. True if there were any, the first being that to MULTI. */
  answered(request: Request, reply: Reply): boolean {
    if (request === this.#newest) this.#newest = null;
    const queued = this.commandsOf(request);
    if (queued !== undefined) {
      this.#sent!.delete(request);
      for (const { sent } of queued) releaseArguments(sent);
    }
    const deferred = this.#deferred?.get(request);
    if (deferred === undefined) return false;
    this.#deferred!.delete(request);
    reply.ok();
    for (let left = deferred.length - 1; left > 0; left--) answerQueued(reply);
    return true;
  }

  /** The commands to dispatch again for `request`. `isOldest`: no request before it has come back with it. */
  cameBack(request: Request, isOldest: boolean): readonly Args[] {
    const queued = this.commandsOf(request);
    const deferred = this.#deferred?.get(request) ?? [];
    this.#sent?.delete(request);
    this.#deferred?.delete(request);
    this.#newest = null;
    if (isOldest && this.#transaction.isOpen) this.#transaction.end();
    if (isOldest && queued !== undefined) this.#transaction.reopen(queued);
    return [queued === undefined ? request.args : execArgs, ...deferred.map(stringsOf)];
  }
}

/** Answers a command between MULTI and EXEC. */
export function answerQueued(reply: Reply): void {
  reply.simple("QUEUED");
}
