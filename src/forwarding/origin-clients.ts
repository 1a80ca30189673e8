// The requests that a node's clients have under way at another node, in the order of sending, and the order in which they are answered or
// handed back. proxy-origin.ts has the rules.

import { assert } from "../base/assert.ts";
import type { ByteRange } from "../base/byte-range.ts";
import { Spares } from "../base/spares.ts";
import { type NodeId, noNode, type Term } from "../raft/types.ts";
import { errors } from "../resp/errors.ts";
import { argsWithTimeout } from "../engine/requests/call-timeout.ts";
import { Request, type Requester } from "../engine/requests/request.ts";
import type { ProxyResponse } from "../peer/proxy-codec.ts";
import type { Confirmation } from "./confirmation.ts";
import type { ArrivingReply } from "./large-replies.ts";
import type { OriginLink, ProxyOriginOptions } from "./proxy-origin.ts";

/** A request that has been sent. */
export class Outstanding {
  requestId = 0;
  request!: Request;
  /** Infinity for one whose answer may take any time. */
  sentAtMs = 0.5;
  /** The only term in which it can be executed; 0 if the log does not show its outcome. */
  term: Term = 0;
  /** In another shard's log, it comes after this entry. */
  index = 0;
  /** Its reply, by this node's own state; null while that has none. */
  reply: Uint8Array | null = null;
  /** Came back unexecuted. */
  returned = false;
  /** Its number in the state while it waits for a key; 0 while nothing is known of that. */
  waiterId = 0;
  /** The leader has said that it is blocked without being in the log. It may have been logged since. */
  isDeferred = false;
  /** When its wait ends, on the monotonic clock, and how: by its timeout, or by CLIENT UNBLOCK. They count only while it is blocked. */
  waitsUntilMs = 0.5;
  ending: "timeout" | "error" = "timeout";
  /** Since when no leader can tell what became of it. It counts only while it is blocked, too. */
  leaderlessSinceMs = Infinity;
  /** For a read whose reply counts only with this. */
  confirmation: Confirmation | null = null;
  /** The leader has not logged this read, and waits to hear that its reply has arrived. */
  needsReceipt = false;
}

/** A client is paused while more bytes of its replies wait for a confirmation. */
const heldBytesMax = 1024 * 1024;

const spares = new Spares<Outstanding>(96);

/** One client with requests at another node. */
export class OriginClient {
  requester: Requester;
  clientId: number;
  /** The leader to which its outstanding requests went. */
  leader: NodeId = noNode;
  /** The link on which they went. */
  link: OriginLink | null = null;
  /** The leader has been asked to hold back the client's responses. */
  isPaused = false;
  /** It has also been told that this process cannot hold the reply. */
  isPauseFirm = false;
  /** A request came back unexecuted: wait until all are back, then go on under a new number. */
  broken = false;
  /** In the order of sending. */
  outstanding: Outstanding[] = [];
  /** How many of the outstanding requests came back unexecuted. */
  returnedCount = 0;
  /** How many of the oldest requests precede the last write that this node has applied for the client. */
  seenCount = 0;
  /** When the link to the leader was lost with requests on it. */
  lostAtMs = 0;
  /** How often its requests have timed out since its last reply. */
  timeoutCount = 0;
  /** The leader's term if a link was lost since its last reply while a read that may be large was on it. */
  lostReadTerm: Term | null = null;
  /** The responses to its oldest requests, of which the first waits for its confirmation; and the size of their replies. */
  held: ProxyResponse[] = [];
  heldBytes = 0;
  /** The large reply that is arriving in parts. */
  arriving: ArrivingReply | null = null;
  /** The ids of its newest write, and of its newest request that is a write or has a term. */
  writeId = -1;
  loggedId = -1;
  /** This and the next two belong to gathered-reads.ts. So many of the newest outstanding requests are reads that have not been sent. */
  gatheredCount = 0;
  /** How many more reads are logged because a write is expected behind them; -1 until one has followed an open read. */
  expectedReads = -1;
  /** The link has not taken its last request. */
  isCongested = false;

  constructor(requester: Requester, clientId: number) {
    this.requester = requester;
    this.clientId = clientId;
  }

  /** Pauses the responses while the client leaves its replies unread, or a large one waits for memory. */
  followOutput(): void {
    const { arriving } = this;
    const waits = arriving !== null && arriving.waitsSinceMs !== null;
    const isFull = waits || this.requester.isOutputFull === true || this.heldBytes > heldBytesMax;
    const isPaused = isFull && this.outstanding.length > 0;
    const isFirm = isPaused && (waits || arriving?.outlet != null);
    if (isPaused === this.isPaused && isFirm === this.isPauseFirm) return;
    this.link?.pause(this.clientId, (this.isPaused = isPaused), (this.isPauseFirm = isFirm));
  }

  /** Whether a part of the reply to that request has been passed on, so that no other reply can take its place. */
  isPassing(requestId: number): boolean {
    return this.arriving?.outlet != null && this.arriving.outstanding.requestId === requestId;
  }

  /** The rest of the large reply will not come, or is not wanted any more. */
  abandonArriving(): void {
    this.arriving?.outlet?.cut();
    this.arriving = null;
  }

  /** Its outstanding requests are about to be handed back or dropped. */
  forgetUnfinished(): void {
    this.abandonArriving();
    this.gatheredCount = this.heldBytes = 0;
    if (this.held.length > 0) this.held = [];
  }
}

type Options = Pick<ProxyOriginOptions, "clock" | "waiting">;

/** All clients of one `ProxyOrigin`. */
export class OriginClients {
  readonly byRequester = new Map<Requester, OriginClient>();
  /** The client of each outstanding request, by request id. */
  readonly byRequest = new Map<number, OriginClient>();
  /** Those whose leader is lost, with requests on their way. */
  readonly lost = new Set<OriginClient>();
  /** Requests that were answered with an unknown outcome. */
  unknownCount = 0;
  readonly #options: Options;
  readonly #givenUp: (client: OriginClient, outstanding: Outstanding) => void;
  #nextClientId = 1;

  /** `givenUp` is called for each request whose outcome stays unknown, before its client is told so. */
  constructor(options: Options, givenUp: (client: OriginClient, outstanding: Outstanding) => void) {
    this.#options = options;
    this.#givenUp = givenUp;
  }

  /** The caller sets the time, the term and the index of the result. */
  add(client: OriginClient, request: Request, requestId: number): Outstanding {
    const outstanding = spares.take() ?? new Outstanding();
    outstanding.request = request;
    outstanding.requestId = requestId;
    client.outstanding.push(outstanding);
    this.byRequest.set(requestId, client);
    return outstanding;
  }

  /** Passes on the reply to the client's oldest request, which has not been blocked: nothing else refers to its record, which is reused. */
  answerOldest(client: OriginClient, reply: Uint8Array | ByteRange): void {
    const oldest = this.takeOldest(client);
    const { request } = oldest;
    oldest.request = undefined as never;
    oldest.reply = null;
    oldest.returned = oldest.needsReceipt = oldest.isDeferred = false;
    oldest.confirmation = null;
    spares.put(oldest);
    client.requester.answeredByLeader(request, reply);
    client.followOutput();
    this.settle(client);
  }

  /** The client has gone. `left` is called for each of its requests. */
  remove(requester: Requester, left: (outstanding: Outstanding) => void): void {
    const client = this.byRequester.get(requester);
    if (client === undefined) return;
    this.byRequester.delete(requester);
    this.lost.delete(client);
    client.forgetUnfinished();
    // This may run while the client is being answered. No later answer may follow, or an element would be requeued twice.
    for (const outstanding of client.outstanding.splice(0)) {
      this.byRequest.delete(outstanding.requestId);
      if (outstanding.waiterId !== 0) this.#options.waiting.release(outstanding.waiterId);
      left(outstanding);
    }
    this.#announceClosed(client);
  }

  /** The outcomes of the client's requests go to `successor` from now on. */
  handOver(client: OriginClient, successor: Requester): void {
    this.byRequester.delete(client.requester);
    this.byRequester.set(successor, client);
    client.requester = successor;
    for (const { request } of client.outstanding) request.requester = successor;
  }

  /** Answers the client's only request with `reply`. The outcome of the request goes to `successor`. */
  answerEarly(client: OriginClient, reply: Uint8Array, successor: Requester): void {
    const { outstanding, requester } = client;
    const { request } = outstanding[0]!;
    const { args, command, dbIndex, isWrite } = request;
    outstanding[0]!.request = new Request(successor, command, args, dbIndex, isWrite);
    this.handOver(client, successor);
    requester.answeredByLeader(request, reply);
  }

  clientOf(requester: Requester): OriginClient {
    let client = this.byRequester.get(requester);
    if (client === undefined) {
      client = new OriginClient(requester, this.#nextClientId++);
      this.byRequester.set(requester, client);
    }
    return client;
  }

  markReturned(client: OriginClient, outstanding: Outstanding): void {
    if (outstanding.returned) return;
    outstanding.returned = true;
    client.returnedCount++;
  }

  /** Answers the requests up to the last one that was executed, or whose outcome `isUnknown`. The later ones are dispatched again. */
  conclude(client: OriginClient, isUnknown: (outstanding: Outstanding) => boolean): void {
    client.broken = true;
    client.forgetUnfinished();
    const last = client.outstanding.findLastIndex(
      (outstanding) =>
        outstanding.reply !== null ||
        (outstanding.request.isWrite && !outstanding.returned && isUnknown(outstanding)),
    );
    // Before any answer: the last one may cause a new request, which is under way and must not count as returned.
    for (const outstanding of client.outstanding.slice(last + 1)) this.markReturned(client, outstanding);
    this.lost.delete(client);
    for (let i = 0; i <= last && client.outstanding.length > 0; i++) {
      const oldest = this.takeOldest(client);
      if (oldest.reply === null) this.answerUnknown(client, oldest);
      else client.requester.answeredByLeader(oldest.request, oldest.reply);
    }
    this.settle(client);
  }

  answerUnknown(client: OriginClient, outstanding: Outstanding): void {
    const { request } = outstanding;
    this.#givenUp(client, outstanding);
    this.unknownCount++;
    client.requester.reply.error(request.isWrite ? errors.timeoutNoReply : errors.timeoutNoReplyToRead);
    client.requester.answered(request);
  }

  takeOldest(client: OriginClient): Outstanding {
    const oldest = client.outstanding.shift();
    assert(oldest !== undefined, "a client with a request under way");
    this.byRequest.delete(oldest.requestId);
    client.lostReadTerm = null;
    client.timeoutCount = 0;
    if (client.arriving?.outstanding === oldest) client.abandonArriving();
    if (oldest.needsReceipt) client.link?.replyReceived(client.clientId);
    if (oldest.returned) client.returnedCount--;
    if (client.seenCount > 0) client.seenCount--;
    if (oldest.waiterId !== 0) this.#options.waiting.release(oldest.waiterId);
    return oldest;
  }

  /**
   * Once all outstanding requests have come back unexecuted, hands them back together, which keeps their order. Then the client gets a new
   * id.
   */
  settle(client: OriginClient): void {
    if (!client.broken || client.outstanding.length > client.returnedCount) return;
    const { outstanding } = client;
    this.lost.delete(client);
    client.forgetUnfinished();
    client.outstanding = [];
    client.returnedCount = 0;
    client.seenCount = 0;
    client.broken = false;
    this.renumber(client);
    for (const { isDeferred, requestId, request, waiterId, waitsUntilMs } of outstanding) {
      if (isDeferred && Number.isFinite(waitsUntilMs))
        request.args = argsWithTimeout(request, waitsUntilMs - this.#options.clock.monotonicMs());
      this.byRequest.delete(requestId);
      if (waiterId !== 0) this.#options.waiting.release(waiterId);
      client.requester.takeBack(request);
    }
  }

  /** Gives the client a new id, and tells the leader that the old one is closed. */
  renumber(client: OriginClient): void {
    this.#announceClosed(client);
    client.clientId = this.#nextClientId++;
    client.leader = noNode;
  }

  #announceClosed(client: OriginClient): void {
    client.link?.clientClosed(client.clientId);
    client.link = null;
    client.isPaused = client.isPauseFirm = false;
  }
}
