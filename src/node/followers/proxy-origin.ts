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
import type { Clock } from "../../base/clock.ts";
import { rulesAt } from "../../base/level-rules.ts";
import { type Unblocking, unblockCommand } from "../../commands/waiting/unblock.ts";
import type { ProxyRequest, ProxyResponse } from "../../peer/proxy-codec.ts";
import { noNode, type NodeId, type Term } from "../../raft/types.ts";
import { errors } from "../../resp/errors.ts";
import { noReply } from "../../resp/no-reply.ts";
import { ReplyBuffer } from "../../resp/reply-buffer.ts";
import type { Reply } from "../../resp/reply.ts";
import type { BlockedRequests } from "../requests/blocked-requests.ts";
import type { SentWrite } from "../requests/kept-replies.ts";
import { Request, type Requester } from "../requests/request.ts";
import type { PassedWrites, StateMachine } from "../replica/state-machine.ts";
import type { UnheardAnswers } from "../requests/unheard-answers.ts";
import { AdoptedWait, readWaitingCall, type WaitingCall } from "../requests/waiting-call.ts";
import { proxiedBegan, proxiedEnded } from "../requests/pending-work.ts";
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
  readonly send: (to: NodeId, request: ProxyRequest) => boolean;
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

interface Outstanding {
  readonly requestId: number;
  readonly request: Request;
  /** Infinity for one whose answer may take any time. */
  readonly sentAtMs: number;
  /** In which it can be executed; 0 when the log does not tell of it. */
  term: Term;
  /** In another shard's log, it comes after this entry. */
  readonly index: number;
  /** Its reply, by this node's own state; null while that has none. */
  reply: Uint8Array | null;
  /** Came back unexecuted. */
  returned: boolean;
  /** Its number in the state while it waits for a key; 0 while nothing is known of that. */
  waiterId: number;
}

class OriginClient {
  readonly requester: Requester;
  clientId: number;
  /** The leader to which its outstanding requests went. */
  leader: NodeId = noNode;
  /** A request came back unexecuted: wait until all are back, then go on under a new number. */
  broken = false;
  /** In the order of sending. */
  outstanding: Outstanding[] = [];
  /** How many of them came back unexecuted. */
  returnedCount = 0;
  /** How many of the oldest have been looked at when a write behind them ran here. */
  seenCount = 0;
  /** When the link to the leader was lost with requests on it. */
  lostAtMs = 0;

  constructor(requester: Requester, clientId: number) {
    this.requester = requester;
    this.clientId = clientId;
  }
}

export class ProxyOrigin implements PassedWrites {
  readonly node: NodeId;
  readonly #options: ProxyOriginOptions;
  readonly #clients = new Map<Requester, OriginClient>();
  /** Whose each outstanding request is; in the order of sending, since ids ascend. */
  readonly #clientByRequest = new Map<number, OriginClient>();
  /** Questions to end the waiting of a client, by their number. */
  readonly #unblocks = new Map<number, { leader: NodeId; done: (hasWaited: boolean) => void }>();
  /** What clients that have gone had on its way and may take something, until the log tells; oldest first. */
  readonly #left = new Map<number, { readonly request: Request; readonly atMs: number }>();
  /** Those whose leader is lost, with requests on their way. */
  readonly #lost = new Set<OriginClient>();
  readonly #ownReply = new ReplyBuffer();
  #nextRequestId: number;
  #nextClientId = 1;
  /** For INFO raft. */
  requests = 0;
  failedRequests = 0;
  failedResponses = 0;

  constructor(options: ProxyOriginOptions) {
    this.#options = options;
    this.node = options.node;
    this.#nextRequestId = options.firstId;
  }

  get outstandingCount(): number {
    return this.#clientByRequest.size;
  }

  /** Takes a request for `leader`; false when it may not go yet. */
  submit(request: Request, leader: NodeId): boolean {
    const requester = request.requester;
    const client = this.#clientOf(requester);
    if (client.outstanding.length > 0 && (client.broken || client.leader !== leader)) return false;
    if (client.leader !== leader && client.leader !== noNode) this.#renumber(client);
    const requestId = this.#newRequestId();
    const position = this.#options.positionFor?.(request, leader);
    const term = position?.term ?? this.#options.term();
    const sent = this.#options.send(leader, {
      kind: "request",
      requestId,
      clientId: client.clientId,
      term,
      dbIndex: request.dbIndex,
      protocol: requester.reply.protocol,
      noTouch: requester.noTouch,
      seesOneServer:
        (request.caller.seesOneServer === true &&
          rulesAt(this.#options.levelOf(leader)).logsStandaloneClients) ||
        undefined,
      report: this.#reportWanted(request, leader),
      user: requester.user,
      args: request.args,
    });
    if (!sent) {
      this.failedRequests++;
      return false;
    }
    client.leader = leader;
    const mayWait = request.command.waits?.(request.args) === true;
    const sentAtMs = mayWait ? Infinity : this.#options.clock.monotonicMs();
    client.outstanding.push({
      requestId,
      request,
      sentAtMs,
      term,
      index: position?.index ?? 0,
      reply: null,
      returned: false,
      waiterId: 0,
    });
    this.#clientByRequest.set(requestId, client);
    proxiedBegan(requester);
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

  #reportWanted({ report }: Request, leader: NodeId): ProxyRequest["report"] {
    if (!rulesAt(this.#options.levelOf(leader)).reportsCalls) return undefined;
    return report?.wantsReads === true ? "reads" : "denials";
  }

  #newRequestId(): number {
    assert(this.#nextRequestId < Number.MAX_SAFE_INTEGER, "a request id below 2^53");
    return this.#nextRequestId++;
  }

  #keepReturned(request: Request): void {
    const client = this.#clientOf(request.requester);
    const requestId = this.#newRequestId();
    client.outstanding.push({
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
    this.#clientByRequest.set(requestId, client);
    proxiedBegan(request.requester);
  }

  /** Ends the waiting of the requester's command at the leader; `done` is told whether it has waited. */
  unblock(requester: Requester, how: Unblocking, done: (hasWaited: boolean) => void): void {
    const client = this.#clients.get(requester);
    if (client === undefined || client.outstanding.length === 0) return done(false);
    const requestId = this.#newRequestId();
    const sent = this.#options.send(client.leader, {
      kind: "request",
      requestId,
      clientId: client.clientId,
      term: 0,
      dbIndex: 0,
      protocol: 2,
      noTouch: false,
      user: "",
      // The leader knows the number of what waits.
      args: [unblockCommand.name, "0", how],
    });
    if (sent) this.#unblocks.set(requestId, { leader: client.leader, done });
    else done(false);
  }

  #endUnblock(requestId: number, response: ProxyResponse): void {
    const unblock = this.#unblocks.get(requestId);
    if (unblock === undefined) return;
    this.#unblocks.delete(requestId);
    unblock.done(response.kind === "reply" && Buffer.from(response.bytes).toString("latin1") === ":1\r\n");
  }

  /** Answers from node `from`; replies' bytes are used during the call only. */
  receive(from: NodeId, responses: readonly ProxyResponse[]): void {
    for (const response of responses) {
      const client = this.#clientByRequest.get(response.requestId);
      if (client === undefined) this.#endUnblock(response.requestId, response);
      // Given up already: its client has been told that the outcome is unknown. Or never asked of that node.
      if (client === undefined || client.leader !== from) continue;
      if (response.kind === "notExecuted") this.#returned(client, response.requestId);
      else if (response.kind === "waits")
        this.#adopt(client, response.requestId, readWaitingCall(response.bytes));
      else if (response.kind === "report") takeReport(client, response.requestId, response.bytes);
      else this.#answer(client, response);
    }
  }

  /** The link to `leader` is lost with all that was on its way. */
  linkLost(leader: NodeId): void {
    for (const [requestId, unblock] of [...this.#unblocks]) {
      if (unblock.leader !== leader) continue;
      this.#unblocks.delete(requestId);
      unblock.done(false);
    }
    for (const client of [...this.#clients.values()]) {
      if (client.leader !== leader || client.outstanding.length === 0) continue;
      client.broken = true;
      client.lostAtMs = this.#options.clock.monotonicMs();
      this.#lost.add(client);
      this.#resolve(client);
    }
  }

  // ── What the log tells ──────────────────────────────────────────────────────────────────────────────────────────

  replyTo(requestId: number): Reply {
    const client = this.#clientByRequest.get(requestId);
    // The leader has answered: so it is nearly always.
    if (client === undefined) return this.#left.has(requestId) ? this.#ownReply : noReply;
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
    const client = this.#clientByRequest.get(requestId);
    if (client === undefined) return this.#leftHasRun(requestId, waiterId);
    const reply = this.#ownReply.takeAll();
    const executed = client.outstanding[client.seenCount];
    if (executed?.requestId !== requestId) return;
    if (waiterId === 0) {
      executed.reply = reply;
      if (client.outstanding[0] === executed && executed.request.command.isAwaitedHere === true)
        this.#answer(client, { kind: "reply", requestId, bytes: reply });
    } else this.#adopt(client, requestId, { waiterId, args: this.#options.state.argsOfWaiter(waiterId) });
  }

  #leftHasRun(requestId: number, waiterId: number): void {
    const left = this.#left.get(requestId);
    if (left === undefined) return;
    this.#left.delete(requestId);
    const reply = this.#ownReply.takeAll();
    if (waiterId === 0) this.#options.unheard.add(left.request, reply);
    else this.#watch(left.request, waiterId);
  }

  /** Entries have been applied: they may tell what became of requests whose leader is lost. */
  applied(): void {
    if (this.#lost.size > 0) for (const client of [...this.#lost]) this.#resolve(client);
  }

  /** A snapshot has taken the place of entries: what was in them nobody here has seen. */
  restored(): void {
    for (const client of this.#clients.values())
      for (const outstanding of client.outstanding) outstanding.term = 0;
    this.applied();
  }

  /** Answers, or asks again, what a lost leader was asked, once it is certain what became of all of it. */
  #resolve(client: OriginClient): void {
    if (this.#isFirstWaiting(client)) return;
    if (!client.outstanding.some(this.#isOpen)) this.#conclude(client, ({ term }) => term === 0);
  }

  readonly #isOpen = ({ request, returned, reply, term }: Outstanding): boolean =>
    request.isWrite && !returned && reply === null && term !== 0 && term >= this.#options.state.appliedTerm;

  /** By lost leader, the writes whose outcome is yet to be found out. */
  openWrites(): Map<NodeId, SentWrite[]> {
    const writes = new Map<NodeId, SentWrite[]>();
    for (const { leader, outstanding } of this.#lost) {
      if (!writes.has(leader)) writes.set(leader, []);
      writes.get(leader)!.push(...outstanding.filter(this.#isOpen));
    }
    return writes;
  }

  /** Another shard tells the reply to one of `openWrites`. `applied` is to follow. */
  wasExecuted(requestId: number, reply: Uint8Array): void {
    const outstanding = this.#clientByRequest
      .get(requestId)
      ?.outstanding.find((each) => each.requestId === requestId);
    if (outstanding !== undefined && this.#isOpen(outstanding)) outstanding.reply = reply;
  }

  /** The same for one that never will be executed; `rest` are its arguments if it has waited. */
  wasNotExecuted(requestId: number, rest: readonly string[] | null): void {
    const client = this.#clientByRequest.get(requestId);
    const outstanding = client?.outstanding.find((each) => each.requestId === requestId);
    if (outstanding === undefined || !this.#isOpen(outstanding)) return;
    if (rest !== null) outstanding.request.args = rest;
    this.#markReturned(client!, outstanding);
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
    for (const client of this.#clientByRequest.values()) {
      const oldest = client.outstanding[0];
      if (oldest?.sentAtMs === Infinity) continue;
      if (oldest === undefined || oldest.sentAtMs > dueMs) break;
      this.#giveUp(client);
    }
    for (const client of this.#lost) if (client.lostAtMs <= nowMs - leaderWaitMs) this.#giveUp(client);
    for (const [requestId, { atMs }] of this.#left) if (atMs <= dueMs) this.#left.delete(requestId);
  }

  /** The client has gone: nobody waits for its answers. */
  forget(requester: Requester): void {
    const client = this.#clients.get(requester);
    if (client === undefined) return;
    this.#clients.delete(requester);
    this.#lost.delete(client);
    // This may run while the client is being answered. No later answer may follow, or an element would be given back twice.
    for (const outstanding of client.outstanding.splice(0)) {
      const { requestId, waiterId } = outstanding;
      this.#clientByRequest.delete(requestId);
      if (waiterId !== 0) this.#options.waiting.release(waiterId);
      if (outstanding.request.command.giveBack !== undefined) this.#leave(outstanding);
    }
    this.#announceClosed(client);
  }

  /** Whatever the leader takes for a client that has gone, before it hears of that, this node finds in the log and gives back. */
  #leave({ request, requestId, reply, returned, term, waiterId }: Outstanding): void {
    if (reply !== null) this.#options.unheard.add(request, reply);
    else if (waiterId !== 0) this.#watch(request, waiterId);
    else if (term !== 0 && !returned)
      this.#left.set(requestId, { request, atMs: this.#options.clock.monotonicMs() });
  }

  #watch(request: Request, waiterId: number): void {
    const { unheard, waiting } = this.#options;
    const answered = (encoded: Uint8Array): void => unheard.add(request, encoded);
    const stand = new AdoptedWait(2, answered, () => undefined, true);
    const { command, args, dbIndex, isWrite } = request;
    waiting.add(waiterId, new Request(stand, command, args, dbIndex, isWrite));
  }

  #clientOf(requester: Requester): OriginClient {
    let client = this.#clients.get(requester);
    if (client === undefined) {
      client = new OriginClient(requester, this.#nextClientId++);
      this.#clients.set(requester, client);
    }
    return client;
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
    this.#takeOldest(client);
    const { unheard } = this.#options;
    if (response.kind === "reply" && oldest.waiterId !== 0 && unheard.isUnheard(oldest.request))
      return unheard.add(oldest.request, response.bytes);
    if (response.kind === "reply") requester.answeredByLeader(oldest.request, response.bytes);
    else this.#answerUnknown(client, oldest.request);
    this.#settle(client);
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
      if (this.#clientByRequest.get(requestId) !== client) return;
      request.report ??= adopted.report;
      if (client.outstanding[0] === waiting)
        this.#answer(client, { kind: "reply", requestId, bytes: encoded });
      else waiting.reply = encoded;
    };
    const dropped = (rest: readonly string[]): void => {
      request.args = rest;
      if (this.#clientByRequest.get(requestId) === client) this.#returned(client, requestId);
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
      this.#markReturned(client, returned);
    }
    this.#settle(client);
  }

  #markReturned(client: OriginClient, outstanding: Outstanding): void {
    if (outstanding.returned) return;
    outstanding.returned = true;
    client.returnedCount++;
  }

  /** It takes too long to find out more. */
  #giveUp(client: OriginClient): void {
    if (!this.#isFirstWaiting(client)) this.#conclude(client, () => true);
  }

  /**
   * Answers what is known to have been executed, or may have been by `isUnknown`, and all that stands before; the rest is asked
   * again.
   */
  #conclude(client: OriginClient, isUnknown: (outstanding: Outstanding) => boolean): void {
    client.broken = true;
    const last = client.outstanding.findLastIndex(
      (outstanding) =>
        outstanding.reply !== null ||
        (outstanding.request.isWrite && !outstanding.returned && isUnknown(outstanding)),
    );
    // Before any answer: the last one may cause a new request, which is under way and must not count as returned.
    for (const outstanding of client.outstanding.slice(last + 1)) this.#markReturned(client, outstanding);
    this.#lost.delete(client);
    for (let i = 0; i <= last && client.outstanding.length > 0; i++) {
      const { request, reply } = this.#takeOldest(client);
      if (reply === null) this.#answerUnknown(client, request);
      else client.requester.answeredByLeader(request, reply);
    }
    this.#settle(client);
  }

  #answerUnknown(client: OriginClient, request: Request): void {
    this.failedResponses++;
    client.requester.reply.error(errors.timeoutNoReply);
    client.requester.answered(request);
  }

  #takeOldest(client: OriginClient): Outstanding {
    const oldest = client.outstanding.shift();
    assert(oldest !== undefined, "a client with a request under way");
    this.#clientByRequest.delete(oldest.requestId);
    if (oldest.returned) client.returnedCount--;
    if (client.seenCount > 0) client.seenCount--;
    if (oldest.waiterId !== 0) this.#options.waiting.release(oldest.waiterId);
    proxiedEnded(client.requester);
    return oldest;
  }

  /**
   * Hands back what came back, once all of it is here: what is handed back goes before anything newer, so a request
   * that came later would pass those before it. Then the client gets its new number.
   */
  #settle(client: OriginClient): void {
    if (!client.broken || client.outstanding.length > client.returnedCount) return;
    const { outstanding } = client;
    this.#lost.delete(client);
    client.outstanding = [];
    client.returnedCount = 0;
    client.seenCount = 0;
    client.broken = false;
    this.#renumber(client);
    for (const { requestId, request, waiterId } of outstanding) {
      this.#clientByRequest.delete(requestId);
      if (waiterId !== 0) this.#options.waiting.release(waiterId);
      proxiedEnded(client.requester);
      client.requester.takeBack(request);
    }
  }

  /** The client goes on under a new number: whoever knows the old one may forget it. */
  #renumber(client: OriginClient): void {
    this.#announceClosed(client);
    client.clientId = this.#nextClientId++;
    client.leader = noNode;
  }

  #announceClosed(client: OriginClient): void {
    if (client.leader !== noNode) this.#options.closeClient(client.leader, client.clientId);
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
