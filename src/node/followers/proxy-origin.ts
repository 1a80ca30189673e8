// The follower's side of the proxy: clients' commands go to the leader, and its answers back to whoever asked. What the
// rules are for:
//   · a client's answers leave in the order of its requests, so what comes back unexecuted waits for those before it;
//   · once one came back, all that followed come back too (the leader refuses the rest of that client number), and the
//     client goes on under a new number, in its old order;
//   · a write is never sent twice: only what the leader surely did not execute is dispatched anew;
//   · when the leader is lost, the log tells what became of the writes on their way: this node notes the reply when it runs
//     one of its own, and none of a term can come any more once an entry of a later term has been applied;
//   · where the log cannot tell, the outcome of a write is unknown, and the answer says so.
//
// This file sends requests. leader-responses.ts takes the responses, and logged-outcomes.ts what the log tells.

import { assert } from "../../base/assert.ts";
import type { Clock } from "../../base/clock.ts";
import { rulesAt } from "../../base/level-rules.ts";
import type { Unblocking } from "../../commands/waiting/unblock.ts";
import type { ProxyRequest, SentRequest } from "../../peer/proxy-codec.ts";
import { noNode, type NodeId, type Term } from "../../raft/types.ts";
import type { BlockedRequests } from "../requests/blocked-requests.ts";
import type { SentWrite } from "../requests/kept-replies.ts";
import { Request, type Requester } from "../requests/request.ts";
import type { StateMachine } from "../replica/state-machine.ts";
import { someRequest } from "../requests/run.ts";
import type { UnheardAnswers } from "../requests/unheard-answers.ts";
import { AbandonedPops } from "./abandoned-pops.ts";
import { type ForwardableRun, ForwardedRuns } from "./forwarded-runs.ts";
import { ForwardedUnblocks } from "./forwarded-unblocks.ts";
import { LeaderResponses } from "./leader-responses.ts";
import { LoggedOutcomes } from "./logged-outcomes.ts";
import { type OriginClient, OriginClients } from "./origin-clients.ts";

/** Where the log of another shard stood. */
export type LogPosition = Pick<SentWrite, "index" | "term">;

export interface ProxyOriginOptions {
  readonly node: NodeId;
  /** Of requests; another one for each life of the node, so that nothing of an earlier one is taken for the present. */
  readonly firstId: number;
  /** The term that the leader leads; 0 where this node's log does not tell what became of a write. */
  readonly term: () => Term;
  /** For a request to another shard whose outcome can be asked for there: it replaces `term`. */
  readonly positionFor?: (request: Request, to: NodeId) => LogPosition | undefined;
  /** False when the request surely was not and will not be sent. */
  readonly send: (to: NodeId, request: SentRequest) => boolean;
  /** The feature level whose requests node `to` understands. */
  readonly levelOf: (to: NodeId) => number;
  /** Tells the leader that a client number is used no more. */
  readonly closeClient: (to: NodeId, clientId: number) => void;
  readonly clock: Pick<Clock, "monotonicMs" | "wallMs">;
  /** What this node has applied of the log. */
  readonly state: Pick<StateMachine, "appliedTerm" | "argsOfWaiter" | "isLocked" | "isWaiting" | "read">;
  /** Where answers of waiting commands go when this node's own state gives them. */
  readonly waiting: Pick<BlockedRequests, "add" | "release">;
  /** Is told of answers whose clients have gone. */
  readonly unheard: Pick<UnheardAnswers, "add" | "isUnheard">;
}

/** What has been sent and is not answered yet. */
export interface ForwardedWork {
  readonly clients: OriginClients;
  readonly runs: ForwardedRuns;
  readonly unblocks: ForwardedUnblocks;
  readonly abandoned: AbandonedPops;
}

type Mutable<Fields> = { -readonly [Name in keyof Fields]: Fields[Name] };

export class ProxyOrigin {
  readonly responses: LeaderResponses;
  readonly outcomes: LoggedOutcomes;
  readonly #options: ProxyOriginOptions;
  readonly #clients: OriginClients;
  readonly #runs: ForwardedRuns;
  readonly #abandoned: AbandonedPops;
  readonly #unblocks: ForwardedUnblocks;
  #nextRequestId: number;
  /** For INFO raft. */
  requests = 0;
  #unsentCount = 0;

  constructor(options: ProxyOriginOptions) {
    this.#options = options;
    this.#clients = new OriginClients(options);
    this.#runs = new ForwardedRuns(this.#clients);
    this.#abandoned = new AbandonedPops(options);
    this.#unblocks = new ForwardedUnblocks(options.send);
    const work = {
      clients: this.#clients,
      runs: this.#runs,
      unblocks: this.#unblocks,
      abandoned: this.#abandoned,
    };
    this.responses = new LeaderResponses(options, work);
    this.outcomes = new LoggedOutcomes(options, work, this.responses);
    this.#nextRequestId = options.firstId;
  }

  get failedRequests(): number {
    return this.#unsentCount + this.responses.returnedCount;
  }

  get failedResponses(): number {
    return this.#clients.unknownCount;
  }

  get outstandingCount(): number {
    return this.#clients.byRequest.size + this.#runs.commandCount;
  }

  /** Takes a request for `leader`; false when it may not go yet. */
  submit(request: Request, leader: NodeId): boolean {
    const requester = request.requester;
    const client = this.#clients.clientOf(requester);
    this.#runs.split(client);
    if (client.outstanding.length > 0 && (client.broken || client.leader !== leader)) return false;
    if (client.leader !== leader && client.leader !== noNode) this.#clients.renumber(client);
    const requestId = this.#newRequestId();
    const position = this.#options.positionFor?.(request, leader);
    const term = position?.term ?? this.#options.term();
    const sent = this.#options.send(
      leader,
      this.#sentRequestOf(request, client, leader, { requestId, term }),
    );
    if (!sent) {
      this.#unsentCount++;
      return false;
    }
    client.leader = leader;
    const mayWait = request.command.waits?.(request.args) === true;
    const sentAtMs = mayWait ? Infinity : this.#options.clock.monotonicMs();
    this.#clients.add(client, {
      requestId,
      request,
      sentAtMs,
      term,
      index: position?.index ?? 0,
      reply: null,
      returned: false,
      waiterId: 0,
    });
    this.requests++;
    return true;
  }

  /**
   * Takes several requests of one client; false when the first may not go yet. What cannot leave behind that counts as come
   * back, and so keeps its place.
   */
  submitAll(requests: readonly Request[], leader: NodeId): boolean {
    for (let i = 0; i < requests.length; i++) {
      const request = requests[i] as Request;
      if (this.submit(request, leader)) continue;
      if (i === 0) return false;
      this.#keepReturned(request);
    }
    return true;
  }

  /** Whether the requester's next commands can go to `leader` as a run. */
  takesRunsOf(requester: Requester, leader: NodeId): boolean {
    const client = this.#clients.byRequester.get(requester);
    return (
      client === undefined ||
      (client.outstanding.length === 0 && (client.runs.length === 0 || client.leader === leader))
    );
  }

  /** Only if `takesRunsOf` its requester. False when nothing could be sent. What cannot leave behind the first command counts as come back. */
  submitRun(run: ForwardableRun, leader: NodeId): boolean {
    const { clock, send } = this.#options;
    const client = this.#clients.clientOf(run.requester);
    if (client.leader !== leader && client.leader !== noNode) this.#clients.renumber(client);
    const term = this.#options.term();
    let sent: Mutable<SentRequest> | null = null;
    let sentCount = 0;
    const firstId = this.#newRequestId(run.count);
    someRequest(run, (request) => {
      sent ??= this.#sentRequestOf(request, client, leader, { requestId: firstId, term });
      sent.requestId = firstId + sentCount;
      sent.args = request.views!.all;
      if (!send(leader, sent)) return true;
      sentCount++;
      return false;
    });
    this.requests += sentCount;
    if (sentCount < run.count) this.#unsentCount++;
    if (sentCount === 0) return false;
    client.leader = leader;
    this.#runs.add({ run, client, endId: firstId + run.count, sentAtMs: clock.monotonicMs(), term });
    if (sentCount === run.count) return true;
    this.#runs.split(client);
    for (const unsent of client.outstanding.slice(sentCount - run.count))
      this.#clients.markReturned(client, unsent);
    client.broken = true;
    return true;
  }

  #sentRequestOf(
    request: Request,
    { clientId, requester }: OriginClient,
    leader: NodeId,
    { requestId, term }: Pick<ProxyRequest, "requestId" | "term">,
  ): SentRequest {
    const { logsStandaloneClients, checksRouting } = rulesAt(this.#options.levelOf(leader));
    return {
      kind: "request",
      requestId,
      clientId,
      term,
      dbIndex: request.dbIndex,
      protocol: requester.reply.protocol,
      noTouch: requester.noTouch,
      seesOneServer: (logsStandaloneClients && request.caller.seesOneServer === true) || undefined,
      assumesOneShard: (checksRouting && request.assumesOneShard) || undefined,
      report: this.#reportWanted(request, leader),
      user: requester.user,
      args: request.views?.all ?? request.args,
    };
  }

  #reportWanted({ report }: Request, leader: NodeId): ProxyRequest["report"] {
    if (!rulesAt(this.#options.levelOf(leader)).reportsCalls) return undefined;
    return report?.wantsReads === true ? "reads" : "denials";
  }

  /** The first of `count`. */
  #newRequestId(count = 1): number {
    this.#nextRequestId += count;
    assert(this.#nextRequestId <= Number.MAX_SAFE_INTEGER, "a request id below 2^53");
    return this.#nextRequestId - count;
  }

  #keepReturned(request: Request): void {
    const client = this.#clients.clientOf(request.requester);
    const requestId = this.#newRequestId();
    this.#clients.add(client, {
      requestId,
      request,
      sentAtMs: this.#options.clock.monotonicMs(),
      term: this.#options.term(),
      index: 0,
      reply: null,
      returned: true,
      waiterId: 0,
    });
    client.returnedCount++;
    client.broken = true;
  }

  /** Ends the waiting of the requester's command at the leader; `done` is told whether it has waited. */
  unblock(requester: Requester, how: Unblocking, done: (hasWaited: boolean) => void): void {
    const client = this.#clients.byRequester.get(requester);
    if (client === undefined || client.outstanding.length === 0) done(false);
    else this.#unblocks.send(client, this.#newRequestId(), how, done);
  }

  /** The client has gone: nobody waits for its answers. */
  forget(requester: Requester): void {
    const client = this.#clients.byRequester.get(requester);
    if (client !== undefined) this.#runs.take(client);
    this.#clients.remove(requester, this.#abandoned.add);
  }

  /**
   * Gives up what has waited for longer than `responseMs`, and with it all else that its client has under way; and what nobody
   * could say anything of for `leaderWaitMs` since its leader was lost.
   */
  checkTimeouts(responseMs: number, leaderWaitMs: number): void {
    const nowMs = this.#options.clock.monotonicMs();
    const dueMs = nowMs - responseMs;
    while ((this.#runs.oldest?.sentAtMs ?? Infinity) <= dueMs) this.#runs.split(this.#runs.oldest!.client);
    for (const client of new Set(this.#clients.byRequest.values()))
      if ((client.outstanding[0]?.sentAtMs ?? Infinity) <= dueMs) this.responses.giveUp(client);
    for (const client of this.#clients.lost)
      if (client.lostAtMs <= nowMs - leaderWaitMs) this.responses.giveUp(client);
    this.#abandoned.expire(dueMs);
  }
}
