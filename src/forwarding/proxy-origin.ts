// The follower's side of the proxy: it forwards clients' commands to the leader, and passes the replies back. The rules:
//   · a client's replies leave in the order of its requests, so a request that is returned unexecuted waits for the earlier ones;
//   · after one request is returned, the leader returns all later ones with that client id. The client then gets a new id, and its
//     commands are sent again in their order;
//   · a write is sent again only if the leader certainly did not execute it;
//   · when the leader is lost, the log shows the outcomes of the writes in flight: this node records the reply when it applies such a
//     write, and no write of a term can appear after an entry of a later term has been applied;
//   · where the log does not show the outcome of a write, the reply says that it is unknown.
//
// This file sends requests. leader-responses.ts and large-replies.ts handle the responses, and logged-outcomes.ts the outcomes in the log.

import { argumentsOf, givenIn } from "../base/argument-views.ts";
import { assert } from "../base/assert.ts";
import { bytesOf } from "../base/byte-strings.ts";
import type { Clock } from "../base/clock.ts";
import { rulesAt } from "../base/level-rules.ts";
import type { MemoryBudget } from "../base/memory-budget.ts";
import { unblockCommand, unblockedAnswers, type Unblocking } from "../commands/waiting/unblock.ts";
import { blockingPopOf } from "../engine/requests/blocking-pop.ts";
import { isUndoablePop } from "../engine/requests/call-timeout.ts";
import { errorReply } from "../engine/slots/encoded-replies.ts";
import type { ProxySender } from "../peer/proxy-sender.ts";
import { errors } from "../resp/errors.ts";
import { ReplyBuffer } from "../resp/reply-buffer.ts";
import type { Reply } from "../resp/reply.ts";
import { GatheredReads, type GatewayReads } from "./gathered-reads.ts";
import { GoneClient } from "./gone-client.ts";
import type { Assumption, SentRequest } from "../peer/proxy-codec.ts";
import { noNode, type NodeId, type Term } from "../raft/types.ts";
import type { SentWrite } from "./kept-replies.ts";
import { Request, type Requester } from "../engine/requests/request.ts";
import { userIdUnder } from "../engine/permissions/user-id.ts";
import { LinkCalls } from "./link-calls.ts";
import type { UnheardAnswers } from "./unheard-answers.ts";
import { AbandonedPops, outcomeWaitMs } from "./abandoned-pops.ts";
import { LeaderResponses } from "./leader-responses.ts";
import { LoggedOutcomes } from "./logged-outcomes.ts";
import { type OriginClient, OriginClients, type Outstanding } from "./origin-clients.ts";

/** Where the log of another shard stood. */
export type LogPosition = Pick<SentWrite, "index" | "term">;

/** This end of the link to a leader. */
export type OriginLink = Pick<
  ProxySender,
  "busyMs" | "clientClosed" | "pause" | "progressMs" | "replyReceived" | "request" | "rules"
>;

export interface ProxyOriginOptions {
  readonly node: NodeId;
  /** The first request id. It differs at each start of the node, so that requests of an earlier process are not taken for current ones. */
  readonly firstId: number;
  /** The leader's term; 0 if this node's log does not show the outcome of a write. */
  readonly term: () => Term;
  /** False if this node never applies the leader's log. */
  readonly hasLog?: boolean;
  /** Whether the outcomes of the writes that went to `leader` cannot be learned now, for lack of a leader that this process hears. */
  readonly lacksLeader?: (leader: NodeId) => boolean;
  /** If true, no such write times out meanwhile. Otherwise that holds only with `Requester.needsOutcome`. */
  readonly isPatient?: () => boolean;
  /** When that leader was last busy, or a large entry of its log last advanced on its way to this node. Commands wait behind both. */
  readonly leaderProgressMs?: (leader: NodeId) => number;
  /** For a request to another shard whose outcome can be asked for there: it replaces `term`. */
  readonly positionFor?: (request: Request, to: NodeId) => LogPosition | undefined;
  /** Set on a gateway. */
  readonly reads?: GatewayReads | undefined;
  /** Null while the link to that node is not open. */
  readonly senderTo: (to: NodeId) => OriginLink | null;
  /** The feature level whose requests node `to` understands. */
  readonly levelOf: (to: NodeId) => number;
  readonly clock: Clock;
  readonly memory: MemoryBudget;
  /** What this node has applied of the log. */
  readonly state: {
    readonly appliedTerm: Term;
    argsOfWaiter(waiterId: number): readonly string[];
    isLocked(request: Request): boolean;
    isWaiting(waiterId: number): boolean;
    read(request: Request, reply: Reply, options: { nowMs: number; noTouch: boolean }): number;
  };
  /** Receives the blocked commands that this node follows in its own state. */
  readonly waiting: {
    add(waiterId: number, request: Request): void;
    release(waiterId: number): void;
    watch(waiterId: number, request: Request): void;
  };
  /** Receives the replies for clients that have disconnected. */
  readonly unheard: Pick<UnheardAnswers, "add" | "isUnheard">;
}

/** What has been sent and is not answered yet. */
export interface ForwardedWork {
  readonly clients: OriginClients;
  readonly calls: LinkCalls;
  readonly abandoned: AbandonedPops;
}

const timeoutFactorMax = 64;
const noArguments: readonly string[] = [];

/** Reused for every request. */
const sent: { -readonly [Name in keyof SentRequest]: SentRequest[Name] } = {
  kind: "request",
  requestId: 0,
  clientId: 0,
  term: 0,
  assumedTerm: undefined,
  assumedIndex: undefined,
  dbIndex: 0,
  protocol: 2,
  noTouch: false,
  seesOneServer: undefined,
  assumesOneShard: undefined,
  getsPushes: undefined,
  replyBytesMax: undefined,
  report: undefined,
  user: "",
  args: noArguments,
};

export class ProxyOrigin {
  readonly responses: LeaderResponses;
  readonly outcomes: LoggedOutcomes;
  readonly calls: LinkCalls;
  readonly #options: ProxyOriginOptions;
  readonly #clients: OriginClients;
  readonly #abandoned: AbandonedPops;
  readonly #gathered: GatheredReads | null;
  #nextRequestId: number;
  /** For INFO raft. */
  requests = 0;
  #unsentCount = 0;

  constructor(options: ProxyOriginOptions) {
    this.#options = options;
    this.#clients = new OriginClients(options, (client, outstanding) => this.#abandon(client, outstanding));
    this.#abandoned = new AbandonedPops(options);
    this.calls = new LinkCalls(options);
    const work = { clients: this.#clients, calls: this.calls, abandoned: this.#abandoned };
    this.responses = new LeaderResponses(options, work);
    this.outcomes = new LoggedOutcomes(options, work, this.responses);
    this.#nextRequestId = options.firstId;
    this.#gathered =
      options.reads === undefined
        ? null
        : new GatheredReads({
            ...options,
            ...options.reads,
            clients: this.#clients,
            send: (client, { confirmation, request, requestId, term }) => {
              prepare(requestId, term, confirmation);
              return this.#send(request, client, client.leader);
            },
          });
  }

  get failedRequests(): number {
    return this.#unsentCount + this.responses.returnedCount;
  }

  get failedResponses(): number {
    return this.#clients.unknownCount;
  }

  get outstandingCount(): number {
    return this.#clients.byRequest.size;
  }

  /** How many clients have requests whose link was lost, and whose outcomes are not known yet. */
  get lostCount(): number {
    return this.#clients.lost.size;
  }

  /** Whether a client waits for one of those outcomes. O(lost clients). */
  get isOutcomeAwaited(): boolean {
    return this.#clients.lost.values().some(({ requester }) => requester.needsOutcome !== true);
  }

  /** How many requests of the requester have been taken, and neither answered nor handed back. */
  openCountOf(requester: Requester): number {
    return this.#clients.byRequester.get(requester)?.outstanding.length ?? 0;
  }

  /** Takes a request for `leader`; false when it may not go yet. */
  submit(request: Request, leader: NodeId): boolean {
    const requester = request.requester;
    const client = this.#clients.clientOf(requester);
    if (client.outstanding.length > 0 && (client.broken || client.leader !== leader)) return false;
    if (client.leader !== leader && client.leader !== noNode) this.#clients.renumber(client);
    const isGathered = this.#gathered?.takes(client, request, leader) === true;
    if (!isGathered && this.#gathered?.sendBefore(client, request) === false) return false;
    const requestId = this.#newRequestId();
    const position = this.#options.positionFor?.(request, leader);
    const term = position?.term ?? this.#options.term();
    prepare(requestId, term, null);
    if (!isGathered && !this.#send(request, client, leader)) return false;
    client.leader = leader;
    if (request.isWrite) requester.author?.forwarded(requestId);
    const outstanding = this.#clients.add(client, request, requestId);
    const mayWait = request.command.waits?.(request.args) === true;
    outstanding.sentAtMs = mayWait ? Infinity : this.#options.clock.monotonicMs();
    outstanding.term = term;
    outstanding.index = position?.index ?? 0;
    this.requests++;
    return true;
  }

  /**
   * Takes several requests of one client; false if the first cannot be sent yet. A later one that cannot be sent counts as returned, and so
   * keeps its place.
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

  /** Completes `sent`, after `prepare`. */
  #send(request: Request, client: OriginClient, leader: NodeId): boolean {
    const { clientId, requester } = client;
    const link = this.#options.senderTo(leader);
    if (link === null) return (this.#unsentCount++, false);
    const { controlsFlow, logsStandaloneClients, checksRouting, reportsCalls, limitsHeldReplies } = rulesAt(
      this.#options.levelOf(leader),
    );
    sent.clientId = clientId;
    sent.dbIndex = request.dbIndex;
    sent.protocol = requester.reply.protocol;
    sent.noTouch = requester.noTouch;
    sent.seesOneServer = (logsStandaloneClients && request.caller.seesOneServer === true) || undefined;
    sent.assumesOneShard = (checksRouting && request.assumesOneShard) || undefined;
    sent.getsPushes = (controlsFlow && this.#options.hasLog === false && requester.getsPushes) || undefined;
    sent.replyBytesMax = limitsHeldReplies ? request.caller.replyBytesMax : undefined;
    sent.report = !reportsCalls ? undefined : request.report?.wantsReads === true ? "reads" : "denials";
    sent.user = userIdUnder(link.rules, requester.userId);
    sent.args = argumentsOf(givenIn(request));
    const isSent = link.request(sent);
    sent.args = noArguments;
    client.isCongested = !isSent;
    if (!isSent) return (this.#unsentCount++, false);
    client.link = link;
    if (request.isWrite) client.writeId = sent.requestId;
    if (request.isWrite || sent.term !== 0) client.loggedId = sent.requestId;
    return true;
  }

  #newRequestId(): number {
    assert(this.#nextRequestId < Number.MAX_SAFE_INTEGER, "a request id below 2^53");
    return this.#nextRequestId++;
  }

  #keepReturned(request: Request): void {
    const client = this.#clients.clientOf(request.requester);
    const outstanding = this.#clients.add(client, request, this.#newRequestId());
    outstanding.sentAtMs = this.#options.clock.monotonicMs();
    outstanding.term = this.#options.term();
    outstanding.index = 0;
    this.#clients.markReturned(client, outstanding);
    client.broken = true;
  }

  /** Ends the waiting of the requester's command at the leader; `done` is told whether it has waited. */
  unblock(requester: Requester, how: Unblocking, done: (hasWaited: boolean) => void): void {
    const client = this.#clients.byRequester.get(requester);
    if (client === undefined || client.outstanding.length === 0) return done(false);
    // Should the link be lost, `#endLostPop` answers instead.
    if (how !== "drop") Object.assign(client.outstanding[0]!, { waitsUntilMs: -Infinity, ending: how });
    // The leader knows the id of the blocked command.
    const args = [unblockCommand.name, "0", how];
    if (!this.calls.ask(client.leader, args, (reply) => done(reply === ":1\r\n"), client)) done(false);
  }

  /** The protocol of the client that has sent an open request. */
  protocolOf(requestId: number): 2 | 3 | undefined {
    return this.#clients.byRequest.get(requestId)?.requester.reply.protocol;
  }

  /** The number under which the requester's command waits in the state; 0 while none is known to. */
  waiterIdOf(requester: Requester): number {
    return this.#clients.byRequester.get(requester)?.outstanding[0]?.waiterId ?? 0;
  }

  /** The client has gone: nobody waits for its answers. */
  forget(requester: Requester): void {
    const client = this.#options.hasLog === false ? this.#clients.byRequester.get(requester) : undefined;
    if (client?.outstanding.some(({ request }) => request.command.requeue !== undefined) === true) {
      // Only the leader's reply tells whether an element has to be requeued.
      const successor = new GoneClient(requester, this, this.#options.unheard);
      this.#clients.handOver(client, successor);
      return successor.waits();
    }
    this.#clients.remove(requester, this.#abandoned.add);
  }

  /** The client will not get the reply of a pop. Its outcome is still sought, in this node's log or on the leader's shard. */
  #abandon({ leader }: OriginClient, { index, request, requestId, term }: Outstanding): void {
    const { clock, hasLog, unheard } = this.#options;
    const { requester } = request;
    const pop = blockingPopOf(request);
    if (pop === null || (hasLog === false && (term === 0 || requester instanceof GoneClient))) return;
    const copy = new Request(
      new GoneClient(requester, this, unheard),
      pop.command,
      pop.args,
      pop.dbIndex,
      true,
    );
    if (hasLog !== false)
      return this.#abandoned.add({ request: copy, requestId, reply: null, returned: false, waiterId: 0 });
    const successor = this.#clients.clientOf(copy.requester);
    Object.assign(this.#clients.add(successor, copy, requestId), { index, term, sentAtMs: Infinity });
    Object.assign(successor, { broken: true, leader, lostAtMs: clock.monotonicMs() });
    this.#clients.lost.add(successor);
  }

  /**
   * Times out all requests of a client whose oldest one has waited for `responseMs` while its leader was not busy and no large request or reply has advanced,
   * or whose leader was lost `leaderWaitMs` ago without the log showing the outcomes.
   */
  checkTimeouts(responseMs: number, leaderWaitMs: number): void {
    const nowMs = this.#options.clock.monotonicMs();
    const dueMs = nowMs - responseMs;
    for (const client of new Set(this.#clients.byRequest.values())) {
      const sinceMs = Math.max(
        client.outstanding[0]?.sentAtMs ?? Infinity,
        client.link?.progressMs ?? -Infinity,
        this.#options.leaderProgressMs?.(client.leader) ?? -Infinity,
      );
      if (client.isPaused && !this.#clients.lost.has(client)) {
        restartTimeouts(client, nowMs);
        this.responses.large.check(client, responseMs);
        client.followOutput();
      } else if (
        (this.#options.isPatient?.() === true || client.requester.needsOutcome === true) &&
        this.#options.lacksLeader?.(client.leader) === true &&
        this.outcomes.hasOpenWrite(client)
      ) {
        restartTimeouts(client, nowMs);
        this.#endLostPop(client, nowMs, leaderWaitMs);
      } else if (sinceMs <= nowMs - this.#limitFor(client, responseMs * timeoutFactorOf(client))) {
        client.timeoutCount++;
        this.responses.giveUp(client);
      } else if (client.outstanding.length > 0) client.outstanding[0]!.leaderlessSinceMs = Infinity;
    }
    for (const client of this.#clients.lost)
      if (nowMs - client.lostAtMs >= this.#limitFor(client, leaderWaitMs)) this.#giveUpLost(client);
    if (this.#options.lacksLeader?.(noNode) === true) this.#abandoned.renew();
    this.#abandoned.expire(dueMs);
  }

  /** The nodes of another shard may name a leader that has just lost its majority, or whose entries wait for disk space. */
  #limitFor({ requester }: OriginClient, usualMs: number): number {
    const isLong = requester.needsOutcome === true && this.#options.hasLog === false;
    return isLong ? Math.max(usualMs, outcomeWaitMs) : usualMs;
  }

  /** A deferred pop gets the error of a logged one. It stays open, so that an element is requeued if the log shows that it has taken one. */
  #giveUpLost(client: OriginClient): void {
    const { outstanding, requester } = client;
    const { hasLog, unheard } = this.#options;
    const pop = hasLog !== false && outstanding.length === 1 ? outstanding[0]! : null;
    const mayTake = pop?.isDeferred === true && pop.request.command.requeue !== undefined;
    if (!mayTake) return this.responses.giveUp(client);
    if (requester.isClosed) return;
    const error = bytesOf(errorReply(errors.timeoutNotCommitted));
    this.#clients.answerEarly(client, error, new GoneClient(requester, this, unheard));
  }

  /**
   * A pop that was blocked at a lost leader ends at its timeout or by CLIENT UNBLOCK, also while no replica knows its outcome. If it has taken an element after
   * all, that is requeued. A node that has the leader's log does this for the waiter in its own state, if that has one.
   *
   * Other clients miss the element until then, so a timeout counts only after `leaderWaitMs`, when the loss is more than a failover.
   */
  #endLostPop(client: OriginClient, nowMs: number, leaderWaitMs: number): void {
    const { outstanding, requester } = client;
    if (outstanding.length !== 1) return;
    const pop = outstanding[0]!;
    const { ending, isDeferred, request, waiterId, waitsUntilMs } = pop;
    const isLost =
      this.#options.hasLog === false
        ? this.#clients.lost.has(client) && (waiterId !== 0 || isDeferred)
        : isDeferred;
    if (!isLost || requester.isClosed || !isUndoablePop(request)) return;
    pop.leaderlessSinceMs = Math.min(pop.leaderlessSinceMs, nowMs);
    const isUnblocked = waitsUntilMs === -Infinity;
    if (!isUnblocked && nowMs < Math.max(waitsUntilMs, pop.leaderlessSinceMs + leaderWaitMs)) return;
    const reply = new ReplyBuffer();
    reply.protocol = requester.reply.protocol;
    unblockedAnswers[ending]?.(reply);
    this.#clients.answerEarly(
      client,
      reply.takeAll(),
      new GoneClient(requester, this, this.#options.unheard),
    );
  }
}

function prepare(requestId: number, term: Term, assumption: Assumption | null): void {
  sent.requestId = requestId;
  sent.term = term;
  sent.assumedTerm = assumption?.assumedTerm;
  sent.assumedIndex = assumption?.assumedIndex;
}

/** Reads that time out are sent again. On a slow line they would queue behind their earlier copies forever, so their time doubles. */
function timeoutFactorOf({ outstanding, timeoutCount }: OriginClient): number {
  if (timeoutCount === 0 || outstanding.some(({ request }) => request.isWrite)) return 1;
  return Math.min(2 ** timeoutCount, timeoutFactorMax);
}

/** One millisecond ahead, so that a limit of 0 does not end the wait. */
function restartTimeouts(client: OriginClient, nowMs: number): void {
  client.lostAtMs = nowMs + 1;
  for (const outstanding of client.outstanding)
    outstanding.sentAtMs = Math.max(outstanding.sentAtMs, nowMs + 1);
}
