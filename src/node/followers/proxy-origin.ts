// The follower's side of the proxy: clients' commands go to the leader, and its answers back to whoever asked. What the
// rules are for:
//   · a client's answers leave in the order of its requests, so what comes back unexecuted waits for those before it;
//   · once one came back, all that followed come back too (the leader refuses the rest of that client number), and the
//     client goes on under a new number, in its old order;
//   · a write is never sent twice: only what the leader surely did not execute is dispatched anew;
//   · when the leader is lost, the log tells what became of the writes on their way: this node notes the reply when it runs
//     one of its own, and none of a term can come any more once an entry of a later term has been applied;
//   · where the log cannot tell, the outcome of a write is unknown, and the answer says so.

import { assert } from "../../base/assert.ts";
import { ByteRange } from "../../base/byte-range.ts";
import type { Clock } from "../../base/clock.ts";
import { rulesAt } from "../../base/level-rules.ts";
import type { Unblocking } from "../../commands/waiting/unblock.ts";
import type { ProxyRequest, ProxyResponse, SentRequest } from "../../peer/proxy-codec.ts";
import { readGroupedReply, type ReplyGroup } from "../../peer/proxy-decoder.ts";
import { noNode, type NodeId, type Term } from "../../raft/types.ts";
import { noReply } from "../../resp/no-reply.ts";
import { ReplyBuffer } from "../../resp/reply-buffer.ts";
import type { Reply } from "../../resp/reply.ts";
import type { BlockedRequests } from "../requests/blocked-requests.ts";
import type { SentWrite } from "../requests/kept-replies.ts";
import { Request, type Requester } from "../requests/request.ts";
import type { PassedWrites, StateMachine } from "../replica/state-machine.ts";
import { someRequest } from "../requests/run.ts";
import type { UnheardAnswers } from "../requests/unheard-answers.ts";
import { AdoptedWait, readWaitingCall, type WaitingCall } from "../requests/waiting-call.ts";
import { AbandonedPops } from "./abandoned-pops.ts";
import { type ForwardableRun, ForwardedRuns } from "./forwarded-runs.ts";
import { ForwardedUnblocks } from "./forwarded-unblocks.ts";
import { type OriginClient, OriginClients, type Outstanding } from "./origin-clients.ts";
import { decodeReport } from "./report-codec.ts";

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

type Mutable<Fields> = { -readonly [Name in keyof Fields]: Fields[Name] };

export class ProxyOrigin implements PassedWrites {
  readonly node: NodeId;
  readonly #options: ProxyOriginOptions;
  readonly #clients: OriginClients;
  readonly #runs: ForwardedRuns;
  readonly #received = new ByteRange();
  readonly #abandoned: AbandonedPops;
  readonly #unblocks: ForwardedUnblocks;
  readonly #ownReply = new ReplyBuffer();
  #nextRequestId: number;
  /** For INFO raft. */
  requests = 0;
  failedRequests = 0;

  constructor(options: ProxyOriginOptions) {
    this.#options = options;
    this.node = options.node;
    this.#clients = new OriginClients(options);
    this.#runs = new ForwardedRuns(this.#clients);
    this.#abandoned = new AbandonedPops(options);
    this.#unblocks = new ForwardedUnblocks(options.send);
    this.#nextRequestId = options.firstId;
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
      this.failedRequests++;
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
    if (sentCount < run.count) this.failedRequests++;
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
    const seesOneServer =
      request.caller.seesOneServer === true && rulesAt(this.#options.levelOf(leader)).logsStandaloneClients;
    return {
      kind: "request",
      requestId,
      clientId,
      term,
      dbIndex: request.dbIndex,
      protocol: requester.reply.protocol,
      noTouch: requester.noTouch,
      seesOneServer: seesOneServer || undefined,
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

  /** Answers from node `from`; replies' bytes are used during the call only. */
  receive(from: NodeId, responses: readonly (ProxyResponse | ReplyGroup)[]): void {
    const reply = this.#received;
    for (const response of responses) {
      if (response.kind === "replies") this.#receiveGroup(from, response);
      else if (
        response.kind !== "reply" ||
        !this.#answerRun(from, response.requestId, reply.set(response.bytes, 0, response.bytes.length))
      )
        this.#receiveOne(from, response);
    }
    reply.clear();
  }

  #receiveGroup(from: NodeId, group: ReplyGroup): void {
    const reply = this.#received;
    for (let at = 0, { requestId } = group; at < group.bytes.length; requestId++) {
      at = readGroupedReply(group, at, reply);
      if (this.#answerRun(from, requestId, reply)) continue;
      if (
        this.#runs.has(requestId) ||
        this.#clients.byRequest.has(requestId) ||
        this.#unblocks.has(requestId)
      )
        this.#receiveOne(from, {
          kind: "reply",
          requestId,
          bytes: group.bytes.subarray(at - reply.length, at),
        });
    }
  }

  #answerRun(from: NodeId, requestId: number, reply: ByteRange): boolean {
    const sent = this.#runs.expecting(requestId);
    if (sent?.client.leader !== from) return false;
    this.#runs.answer(sent, reply);
    return true;
  }

  #receiveOne(from: NodeId, response: ProxyResponse): void {
    this.#runs.splitAt(response.requestId);
    const client = this.#clients.byRequest.get(response.requestId);
    if (client === undefined) this.#unblocks.receive(response);
    // Given up already: its client has been told that the outcome is unknown. Or never asked of that node.
    if (client === undefined || client.leader !== from) return;
    if (response.kind === "notExecuted") this.#returned(client, response.requestId);
    else if (response.kind === "waits")
      this.#adopt(client, response.requestId, readWaitingCall(response.bytes));
    else if (response.kind === "report") takeReport(client, response.requestId, response.bytes);
    else this.#answer(client, response);
  }

  /** The link to `leader` is lost with all that was on its way. */
  linkLost(leader: NodeId): void {
    this.#unblocks.linkLost(leader);
    this.#runs.splitAll();
    for (const client of [...this.#clients.byRequester.values()]) {
      if (client.leader !== leader || client.outstanding.length === 0) continue;
      client.broken = true;
      client.lostAtMs = this.#options.clock.monotonicMs();
      this.#clients.lost.add(client);
      this.#resolve(client);
    }
  }

  // ── What the log tells ──────────────────────────────────────────────────────────────────────────────────────────

  replyTo(requestId: number): Reply {
    const sent = this.#runs.expecting(requestId);
    if (sent !== null) {
      this.#ownReply.protocol = sent.run.requester.reply.protocol;
      return this.#ownReply;
    }
    this.#runs.splitAt(requestId);
    const client = this.#clients.byRequest.get(requestId);
    // The leader has answered: so it is nearly always.
    if (client === undefined) return this.#abandoned.has(requestId) ? this.#ownReply : noReply;
    this.#ownReply.protocol = client.requester.reply.protocol;
    const { state, clock } = this.#options;
    const nowMs = clock.wallMs();
    for (; client.seenCount < client.outstanding.length; client.seenCount++) {
      const earlier = client.outstanding[client.seenCount] as Outstanding;
      if (earlier.requestId === requestId) break;
      // It was sent before the write and must not see it: what is there now is what it may be answered with.
      if (earlier.request.isWrite || earlier.returned || earlier.waiterId !== 0) continue;
      if (state.isLocked(earlier.request)) continue;
      const waiterId = state.read(earlier.request, this.#ownReply, { nowMs, noTouch: true });
      const reply = this.#ownReply.takeAll();
      if (waiterId === 0) earlier.reply = reply;
    }
    return this.#ownReply;
  }

  hasRun(requestId: number, waiterId: number): void {
    const sent = this.#runs.expecting(requestId);
    if (sent !== null) {
      this.#ownReply.takeAllAs(this.#received);
      this.#runs.answer(sent, this.#received);
      return this.#received.clear();
    }
    const client = this.#clients.byRequest.get(requestId);
    if (client === undefined) {
      this.#abandoned.hasRun(requestId, waiterId, this.#ownReply);
      // The client may have gone while its command ran.
      if (this.#ownReply.sizeBytes > 0) this.#ownReply.takeAll();
      return;
    }
    const reply = this.#ownReply.takeAll();
    const executed = client.outstanding[client.seenCount];
    if (executed?.requestId !== requestId) return;
    if (waiterId === 0) {
      executed.reply = reply;
      if (client.outstanding[0] === executed && executed.request.command.isAwaitedHere === true)
        this.#answer(client, { kind: "reply", requestId, bytes: reply });
    } else this.#adopt(client, requestId, { waiterId, args: this.#options.state.argsOfWaiter(waiterId) });
  }

  /** Entries have been applied: they may tell what became of requests whose leader is lost. */
  applied(): void {
    if (this.#clients.lost.size > 0) for (const client of [...this.#clients.lost]) this.#resolve(client);
  }

  /** A snapshot has taken the place of entries: what was in them nobody here has seen. */
  restored(): void {
    this.#runs.splitAll();
    for (const client of this.#clients.byRequester.values())
      for (const outstanding of client.outstanding) outstanding.term = 0;
    this.applied();
  }

  /** Answers, or asks again, what a lost leader was asked, once it is certain what became of all of it. */
  #resolve(client: OriginClient): void {
    if (this.#isFirstWaiting(client)) return;
    if (!client.outstanding.some(this.#isOpen)) this.#clients.conclude(client, ({ term }) => term === 0);
  }

  readonly #isOpen = ({ request, returned, reply, term }: Outstanding): boolean =>
    request.isWrite && !returned && reply === null && term !== 0 && term >= this.#options.state.appliedTerm;

  /** By lost leader, the writes whose outcome is yet to be found out. */
  openWrites(): Map<NodeId, SentWrite[]> {
    const writes = new Map<NodeId, SentWrite[]>();
    for (const { leader, outstanding } of this.#clients.lost) {
      if (!writes.has(leader)) writes.set(leader, []);
      writes.get(leader)!.push(...outstanding.filter(this.#isOpen));
    }
    return writes;
  }

  /** Another shard tells the reply to one of `openWrites`. `applied` is to follow. */
  wasExecuted(requestId: number, reply: Uint8Array): void {
    const outstanding = this.#clients.byRequest
      .get(requestId)
      ?.outstanding.find((each) => each.requestId === requestId);
    if (outstanding !== undefined && this.#isOpen(outstanding)) outstanding.reply = reply;
  }

  /** The same for one that never will be executed; `rest` are its arguments if it has waited. */
  wasNotExecuted(requestId: number, rest: readonly string[] | null): void {
    const client = this.#clients.byRequest.get(requestId);
    const outstanding = client?.outstanding.find((each) => each.requestId === requestId);
    if (outstanding === undefined || !this.#isOpen(outstanding)) return;
    if (rest !== null) outstanding.request.args = rest;
    this.#clients.markReturned(client!, outstanding);
  }

  #isFirstWaiting({ outstanding }: OriginClient): boolean {
    const waiterId = outstanding[0]?.waiterId ?? 0;
    return waiterId !== 0 && this.#options.state.isWaiting(waiterId);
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
      if ((client.outstanding[0]?.sentAtMs ?? Infinity) <= dueMs) this.#giveUp(client);
    for (const client of this.#clients.lost)
      if (client.lostAtMs <= nowMs - leaderWaitMs) this.#giveUp(client);
    this.#abandoned.expire(dueMs);
  }

  #answer(client: OriginClient, response: ProxyResponse): void {
    const { requester } = client;
    const oldest = client.outstanding[0];
    assert(oldest !== undefined, "a client with a request under way");
    if (oldest.requestId !== response.requestId) {
      // A leader answers in order; one that does not is not to be trusted with the order of the rest.
      return this.#giveUp(client);
    }
    if (response.kind === "reply" && oldest.reply === null && isAwaited(oldest, response.bytes)) {
      // Should this node be long in coming as far, its client gets that all the same.
      oldest.reply = new Uint8Array(response.bytes);
      return;
    }
    this.#clients.takeOldest(client);
    const { unheard } = this.#options;
    if (response.kind === "reply" && oldest.waiterId !== 0 && unheard.isUnheard(oldest.request))
      return unheard.add(oldest.request, response.bytes);
    if (response.kind === "reply") requester.answeredByLeader(oldest.request, response.bytes);
    else this.#clients.answerUnknown(client, oldest.request);
    this.#clients.settle(client);
  }

  /** The command waits: this node's own state will say what becomes of it as well, and does so when the leader cannot. */
  #adopt(client: OriginClient, requestId: number, call: WaitingCall | null): void {
    const waiting = client.outstanding.find((outstanding) => outstanding.requestId === requestId);
    if (waiting === undefined || call === null) return;
    const { request } = waiting;
    // A negative number comes also when another shard is about to send it back: with the rest of its time.
    if (waiting.waiterId === 0 || call.waiterId < 0) request.args = call.args;
    if (waiting.waiterId !== 0) return;
    client.requester.waits?.(request, call.waiterId);
    if (call.waiterId < 0) return;
    waiting.waiterId = call.waiterId;
    const answered = (encoded: Uint8Array): void => {
      if (this.#clients.byRequest.get(requestId) !== client) return;
      request.report ??= adopted.report;
      if (client.outstanding[0] === waiting)
        this.#answer(client, { kind: "reply", requestId, bytes: encoded });
      else waiting.reply = encoded;
    };
    const dropped = (rest: readonly string[]): void => {
      request.args = rest;
      if (this.#clients.byRequest.get(requestId) === client) this.#returned(client, requestId);
    };
    const stand = new AdoptedWait(client.requester.reply.protocol, answered, dropped);
    const { command, args, dbIndex, isWrite } = request;
    const adopted = new Request(stand, command, args, dbIndex, isWrite);
    this.#options.waiting.add(call.waiterId, adopted);
  }

  #returned(client: OriginClient, requestId: number): void {
    this.failedRequests++;
    client.broken = true;
    const returned = client.outstanding.find((outstanding) => outstanding.requestId === requestId);
    if (returned !== undefined) {
      // The leader may say so before this node has come as far.
      const rest = this.#options.state.argsOfWaiter(returned.waiterId);
      if (rest.length > 0) returned.request.args = rest;
      this.#clients.markReturned(client, returned);
    }
    this.#clients.settle(client);
  }

  /** It takes too long to find out more. */
  #giveUp(client: OriginClient): void {
    if (!this.#isFirstWaiting(client)) this.#clients.conclude(client, () => true);
  }
}

function takeReport({ outstanding }: OriginClient, requestId: number, bytes: Uint8Array): void {
  const reported = outstanding.find((each) => each.requestId === requestId);
  if (reported !== undefined) reported.request.report = decodeReport(bytes);
}

/** Whether this node has to run the command before it passes on the leader's answer. An error means that nobody runs it. */
function isAwaited({ request, term }: Outstanding, encodedReply: Uint8Array): boolean {
  return request.command.isAwaitedHere === true && term !== 0 && encodedReply[0] !== 0x2d;
}
