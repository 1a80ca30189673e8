// Lets a client's transactions be under way together, as its other commands are. MULTI and the commands to be queued are taken
// while earlier requests are open, and their replies (OK, QUEUED) are written right after the reply to the last of those:
//
//   sent      SET a   MULTI  INCR b  EXEC   MULTI  INCR b  EXEC
//   requests  SET a                  first                 second
//   replies   +OK     +OK    +QUEUED [1]    +OK    +QUEUED [2]
//
// When a request comes back unexecuted, so does everything after it, and the client has seen no reply to any of that. The
// connection's transaction is then put back as it was before that request, and the commands are dispatched again.

import type { QueuedCommand, Transaction } from "../../engine/transactions/transaction.ts";
import type { Request } from "../../node/requests/request.ts";
import type { Submission } from "../../node/requests/run.ts";
import type { Reply } from "../../resp/reply.ts";
import { SentTransaction } from "./sent-transaction.ts";

type Args = readonly string[];
/** One command, or all that a transaction has queued. */
type Deferred = Args | SentTransaction;

/** What a client sends for the request that holds its transaction. */
export const execArgs: Args = ["EXEC"];

/** Owned by one client, which tells it of every request. */
export class PipelinedTransactions {
  readonly #transaction: Transaction;
  #newest: Submission | null = null;
  /** The MULTI and the queued commands that came right after an open request. */
  #deferred: Map<Submission, Deferred[]> | null = null;
  /** The commands of each open request that is a transaction. */
  #sent: Map<Submission, Iterable<QueuedCommand>> | null = null;

  constructor(transaction: Transaction) {
    this.#transaction = transaction;
  }

  /** Whether replies can be put behind the newest open request. After a request has come back, that one is not known. */
  get canDefer(): boolean {
    return this.#newest !== null && !this.#transaction.isWatching;
  }

  /** The node has taken `request`. While a transaction is open that is its EXEC, which ends it, and `sent` has its commands if none was queued. */
  began(request: Submission, sent: SentTransaction | null = null): void {
    this.#newest = request;
    if (!this.#transaction.isOpen) return;
    (this.#sent ??= new Map()).set(request, sent ?? [...this.#transaction.queued]);
    this.#transaction.end();
  }

  /** Records that the reply to MULTI, or to queued commands, is owed. Only if `canDefer`. */
  defer(args: Deferred): void {
    const deferred = (this.#deferred ??= new Map<Submission, Deferred[]>());
    const known = deferred.get(this.#newest!);
    if (known === undefined) deferred.set(this.#newest!, [args]);
    else known.push(args);
  }

  /** The commands of the transaction that the open `request` is; undefined for other requests. */
  commandsOf(request: Request): Iterable<QueuedCommand> | undefined {
    return this.#sent?.get(request.endedRun ?? request);
  }

  /** The reply to `request` has been written: writes those that waited for it. True if there were any, the first being that to MULTI. */
  answered(request: Request, reply: Reply): boolean {
    const ended = request.endedRun ?? request;
    if (ended === this.#newest) this.#newest = null;
    this.#sent?.delete(ended);
    const deferred = this.#deferred?.get(ended);
    if (deferred === undefined) return false;
    this.#deferred?.delete(ended);
    reply.ok();
    for (let at = 1; at < deferred.length; at++) {
      const queued = deferred[at]!;
      answerQueued(reply, queued instanceof SentTransaction ? queued.length : 1);
    }
    return true;
  }

  /** The commands to dispatch again for `request`. `isOldest`: no request before it has come back with it. */
  cameBack(request: Request, isOldest: boolean): readonly Args[] {
    const ended = request.endedRun ?? request;
    const queued = this.#sent?.get(ended);
    const deferred = this.#deferred?.get(ended) ?? [];
    this.#sent?.delete(ended);
    this.#deferred?.delete(ended);
    this.#newest = null;
    if (isOldest && this.#transaction.isOpen) this.#transaction.end();
    if (isOldest && queued !== undefined) this.#transaction.reopen([...queued]);
    const following = deferred.flatMap((each) =>
      each instanceof SentTransaction ? Array.from(each, ({ args }) => args) : [each],
    );
    return [queued === undefined ? request.args : execArgs, ...following];
  }
}

/** Answers `count` commands between MULTI and EXEC. */
export function answerQueued(reply: Reply, count: number): void {
  for (let left = count; left > 0; left--) reply.simple("QUEUED");
}
