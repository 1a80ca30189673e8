// A gateway keeps the reads of its clients until the end of the turn, when it knows how each is to be sent:
//
//   logged (logged-reads.ts)      if a write of its client follows in this turn, or is likely to before the reply
//   confirmed by the gateway      otherwise, unless a logged command of the client is open. One confirmation serves all reads of the turn
//   confirmed by the leader       in the remaining cases
//
// A gathered read is outstanding from the start, so it keeps its place if earlier requests are returned.

import { assert } from "../base/assert.ts";
import type { Request } from "../engine/requests/request.ts";
import type { NodeId } from "../raft/types.ts";
import type { Confirm, Confirmation } from "./confirmation.ts";
import { isLoggable } from "./logged-reads.ts";
import type { OriginClient, OriginClients, Outstanding } from "./origin-clients.ts";
import type { LogPosition, ProxyOriginOptions } from "./proxy-origin.ts";

/** What only a gateway does with reads. */
export interface GatewayReads {
  readonly confirm: Confirm;
  /** Where the log of the leader behind `link` stands; undefined if that is not known. */
  readonly positionOf: (link: NodeId) => LogPosition | undefined;
}

interface Options extends Pick<ProxyOriginOptions, "clock" | "senderTo">, GatewayReads {
  readonly clients: OriginClients;
  /** Sends an outstanding request; false if the link does not take it. */
  readonly send: (client: OriginClient, outstanding: Outstanding) => boolean;
}

/** After so many reads without an open write, the next write of a client is not expected soon. */
const readsPerWriteMax = 64;

/** One for each gateway. */
export class GatheredReads {
  readonly #options: Options;
  /** The clients that have had reads gathered in this turn. */
  #gathering: OriginClient[] = [];

  constructor(options: Options) {
    this.#options = options;
  }

  /** Whether the caller is to add `request` to the outstanding ones without sending it. */
  takes(client: OriginClient, request: Request, link: NodeId): boolean {
    const { clock, senderTo } = this.#options;
    if (request.isWrite || request.command.waits?.(request.args) === true) return false;
    // The caller has to learn if the link is full or closed, or the read would come back in every turn.
    if (client.isCongested || senderTo(link) === null) return false;
    if (client.gatheredCount++ === 0 && this.#gathering.push(client) === 1) clock.endOfTurn(this.#endOfTurn);
    return true;
  }

  /** Sends the client's gathered reads ahead of `request`. False if that has to wait for them, or for earlier reads. */
  sendBefore(client: OriginClient, { isWrite }: Request): boolean {
    const newest = client.outstanding.at(-1);
    if (isWrite && (newest?.request.isWrite === false || client.expectedReads >= 0))
      client.expectedReads = readsPerWriteMax;
    if (client.gatheredCount === 0) return !isWrite || newest === undefined || !isUnloggedRead(newest);
    const position = isWrite ? this.#loggingPosition(client) : undefined;
    if (isWrite && position === undefined) return false;
    this.#send(client, position, null);
    return !client.broken;
  }

  readonly #endOfTurn = (): void => {
    const clients = this.#gathering;
    this.#gathering = [];
    // No read arrives during this loop, so a confirmation that is asked for in it serves them all.
    const confirmations = new Map<NodeId, Confirmation | null>();
    for (const client of clients) {
      if (client.gatheredCount === 0) continue;
      const position = isWriteExpected(client) ? this.#loggingPosition(client) : undefined;
      const isPlain = position === undefined && client.outstanding[0]!.requestId > client.loggedId;
      if (isPlain && !confirmations.has(client.leader))
        confirmations.set(client.leader, this.#options.confirm(client.leader));
      this.#send(client, position, isPlain ? confirmations.get(client.leader)! : null);
    }
    assert(this.#gathering.length === 0, "no read to arrive after its confirmation was asked for");
    for (const client of clients) this.#options.clients.settle(client);
  };

  /** The position with which the client's gathered reads are logged. Undefined if a write behind them would have to wait all the same. */
  #loggingPosition({ gatheredCount, leader, outstanding, requester }: OriginClient): LogPosition | undefined {
    const { positionOf, senderTo } = this.#options;
    const from = outstanding.length - gatheredCount;
    const rules = senderTo(leader)?.rules;
    // A logged read counts as an access.
    if (rules === undefined || requester.noTouch) return undefined;
    if (from > 0 && isUnloggedRead(outstanding[from - 1]!)) return undefined;
    for (let at = from; at < outstanding.length; at++)
      if (!isLoggable(outstanding[at]!.request, rules)) return undefined;
    return positionOf(leader);
  }

  /** A read that cannot be sent counts as returned, with the later ones. The caller then has to `settle` the client. */
  #send(client: OriginClient, position: LogPosition | undefined, confirmation: Confirmation | null): void {
    const { clients, send } = this.#options;
    const { outstanding } = client;
    for (; client.gatheredCount > 0; client.gatheredCount--) {
      const read = outstanding[outstanding.length - client.gatheredCount]!;
      read.term = position?.term ?? 0;
      read.index = position?.index ?? 0;
      read.confirmation = confirmation;
      if (!client.broken && send(client, read)) continue;
      client.broken = true;
      read.term = 0;
      clients.markReturned(client, read);
    }
  }
}

function isUnloggedRead({ request, term }: Outstanding): boolean {
  return !request.isWrite && term === 0;
}

/** Whether the client has sent writes behind open reads, and still does. It counts the gathered reads. */
function isWriteExpected(client: OriginClient): boolean {
  const { expectedReads, gatheredCount, outstanding, writeId } = client;
  if (expectedReads <= 0 || outstanding.length === gatheredCount) return false;
  if (outstanding[0]!.requestId > writeId) client.expectedReads = Math.max(0, expectedReads - gatheredCount);
  return true;
}
