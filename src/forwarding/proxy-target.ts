// The leader's side of the proxy, with a stand-in for each client of each forwarding node. The stand-in submits the client's commands in
// their order, and sends each reply back under its request id. A command that this node certainly did not execute is returned, with all
// later ones of its client, and the other node sends them again. While this node leads but cannot serve yet, commands are held here like
// those of its own clients: if they were returned, they would be resent at once.

import { argumentsOf, stringsOf } from "../base/argument-views.ts";
import { asBytes, ByteRange, equalsString } from "../base/byte-range.ts";
import { recordGarbage } from "../base/command-garbage.ts";
import type { Recipient } from "../peer/proxy-sender.ts";
import { isLoggable, loggedFormOf, replyOfLoggedRead, transactionHead } from "./logged-reads.ts";
import { answerTexts } from "../shard-entries/cross-shard/parts.ts";
import { denialFor } from "../engine/permissions/permission.ts";
import { restrictedUser } from "../engine/permissions/users.ts";
import { CallReport, reportDenial } from "../engine/call-report.ts";
import { isUnblocking, unblockCommand } from "../commands/waiting/unblock.ts";
import { databaseCount } from "../keyspace/database-count.ts";
import type { FoundCommand } from "../engine/table.ts";
import {
  droppedRequestWord,
  type FrameItems,
  type ProxyRequest,
  type ProxyRequestItem,
  type ProxyResponse,
} from "../peer/proxy-codec.ts";
import { errorFor, errors } from "../resp/errors.ts";
import { ReplyBuffer } from "../resp/reply-buffer.ts";
import { obstacleTo, mustWait, submit } from "../engine/requests/leader-admission.ts";
import { callIdsFrom } from "./link-calls.ts";
import {
  areOfOneSender,
  isOfOtherShard,
  isUnknownOutcome,
  keptBytesMax,
  originInOtherShard,
  outcomesWord,
  type SentWrite,
} from "./kept-replies.ts";
import { callerOf, Request, type Requester } from "../engine/requests/request.ts";
import { deferredId, type WaitingCall, waitingCallBytes } from "./waiting-call.ts";
import { OpenRequests } from "../engine/requests/open-requests.ts";
import { encodeReport } from "./report-codec.ts";
import { takeFrom } from "../peer/flow/client-queue.ts";
import type { ProxyTargetOptions, TargetSession } from "./proxy-target-options.ts";

/** From this size on, a reply is encoded as it is sent. */
const lazyBytesMin = 256 * 1024;
/** A smaller reply is copied so often on its way to the link and to the kept replies. Only garbage collection frees those copies. */
const replyCopies = 4;
const recordedBytesMin = 4096;
const noBytes = new Uint8Array(0);

/** Reused for every reply. */
const sentReply = {
  kind: "reply" as const,
  requestId: 0,
  bytes: new ByteRange(),
  tookMs: undefined as number | undefined,
};

export class ProxyTarget {
  /** When the link of a gateway last ended, on the monotonic clock. */
  gatewayLostMs = -Infinity;
  readonly #options: ProxyTargetOptions;
  readonly #sessions = new Map<TargetSession, SessionClients>();
  /** Since when this node has been seen not to lead. */
  #refusingSinceMs = Infinity;

  constructor(options: ProxyTargetOptions) {
    this.#options = options;
  }

  receive(session: TargetSession, items: FrameItems<ProxyRequestItem>): void {
    const clients = this.#clientsOf(session);
    items.forEach((item) => {
      if (item.kind === "request") clients.take(item);
      else if (item.kind === "clientClosed") clients.close(item.clientId);
      else clients.replyReceived(item.clientId);
    });
  }

  /** The link is lost: its clients' answers go nowhere. */
  sessionClosed(session: TargetSession): void {
    if (session.gateway !== undefined) this.gatewayLostMs = this.#options.monotonicMs();
    this.#sessions.get(session)?.closeAll();
    this.#sessions.delete(session);
  }

  /** Whether the process that has sent `write` may be at the other end of the session. Nodes of different shards can have the same id. */
  mayHaveSent(session: TargetSession, { requestId }: SentWrite): boolean {
    const { seenId = null } = this.#sessions.get(session) ?? {};
    return seenId === null || areOfOneSender(seenId, requestId);
  }

  /** How many stand-ins the session has. */
  clientCountOf(session: TargetSession): number {
    return this.#sessions.get(session)?.count ?? 0;
  }

  /** The replies that wait for all links. O(links). */
  get unsentBytes(): number {
    return this.#sessions.keys().reduce((bytes, { sender }) => bytes + sender.queuedBytes, 0);
  }

  /** As `Link.isFrameArriving`, for any link. O(links). */
  isFrameArriving(beganMs: number, advancedMs: number): boolean {
    return this.#sessions.keys().some(({ sender }) => sender.isFrameArriving(beganMs, advancedMs));
  }

  /** As `ProxySender.sayBusy`, on all links that have carried commands. */
  sayBusy(): void {
    for (const { sender } of this.#sessions.keys()) sender.sayBusy();
  }

  /** A coordinator is late. If that is a gateway, its other commands end now. */
  dropSilentGateways(): void {
    for (const { gateway } of [...this.#sessions.keys()]) gateway?.dropIfSilent();
  }

  /**
   * A former leader learns the outcomes of its requests from the new one, which it may not reach. After `waitMs` it closes the links that
   * still have open requests, and their senders find the outcomes as after its death. To be called periodically.
   */
  dropStranded(waitMs: number): void {
    const { monotonicMs, standing } = this.#options;
    if (this.#sessions.size === 0 || standing() !== "refuse") return;
    this.#refusingSinceMs = Math.min(this.#refusingSinceMs, monotonicMs());
    if (monotonicMs() - this.#refusingSinceMs < waitMs) return;
    for (const [{ sender }, clients] of this.#sessions)
      if (clients.hasOpenRequests)
        sender.breakLink("this node no longer leads, and has requests without an outcome");
  }

  /** The held commands may be submitted now, or must be returned. */
  standingChanged(): void {
    if (this.#options.standing() !== "refuse") this.#refusingSinceMs = Infinity;
    for (const clients of this.#sessions.values()) clients.pumpAll();
  }

  /** Answers what was held for longer than `limitMs`. A command in a lock queue that advances must not time out, or it would lose its place. */
  checkHeld(limitMs: number): void {
    for (const [{ sender }, clients] of this.#sessions) {
      if (clients.checkHeld(limitMs)) sender.sayBusy();
      // The death of a process must be noticed before its blocked clients take elements.
      if (clients.hasOpenRequests) sender.wake();
    }
  }

  #clientsOf(session: TargetSession): SessionClients {
    let clients = this.#sessions.get(session);
    if (clients === undefined) {
      clients = new SessionClients(session, this.#options);
      this.#sessions.set(session, clients);
    }
    return clients;
  }
}

/** The clients of one follower. */
class SessionClients {
  /** The last id of a command that the session has carried or asked about. */
  seenId: number | null = null;
  readonly #session: TargetSession;
  readonly #options: ProxyTargetOptions;
  readonly #clients = new Map<number, ProxiedClient>();

  constructor(session: TargetSession, options: ProxyTargetOptions) {
    this.#session = session;
    this.#options = options;
  }

  get count(): number {
    return this.#clients.size;
  }

  take(item: ProxyRequest): void {
    const { clientId, requestId } = item;
    if (requestId < callIdsFrom) this.seenId = requestId;
    else {
      const [name, askedId] = stringsOf(item.args);
      if (name === outcomesWord && askedId !== undefined) this.seenId = Number(askedId);
    }
    this.#clientOf(clientId).take(item);
  }

  #clientOf(clientId: number): ProxiedClient {
    let client = this.#clients.get(clientId);
    if (client === undefined) {
      client = new ProxiedClient(this.#options, this.#session, clientId);
      this.#clients.set(clientId, client);
    }
    return client;
  }

  get hasOpenRequests(): boolean {
    return this.#clients.values().some((client) => client.open.count > 0);
  }

  close(clientId: number): void {
    this.#session.sender.drop(clientId);
    this.#clients.get(clientId)?.close();
    this.#clients.delete(clientId);
  }

  replyReceived(clientId: number): void {
    this.#clients.get(clientId)?.replyReceived();
  }

  closeAll(): void {
    for (const client of this.#clients.values()) client.linkLost();
    this.#clients.clear();
  }

  pumpAll(): void {
    for (const client of this.#clients.values()) client.pump();
  }

  checkHeld(limitMs: number): boolean {
    let isQueued = false;
    for (const client of this.#clients.values()) isQueued = client.checkHeld(limitMs) || isQueued;
    return isQueued;
  }
}

class ProxiedClient implements Requester, Recipient {
  readonly clientId: number;
  followsPushes = false;
  noTouch = false;
  userId = "";
  confirmsReads = false;
  readonly reply = new ReplyBuffer(undefined, 0);
  readonly open = new OpenRequests();
  readonly #options: ProxyTargetOptions;
  readonly #session: TargetSession;
  #waiting: ProxyRequest[] = [];
  /** Since when the wait of the first of `#waiting` counts towards the timeout; Infinity while none waits. */
  #waitingSinceMs = Infinity;
  /** The first of `#waiting` is held by a lock, a slot migration or an index. */
  #isHeld = false;
  /** Its node asks for reports. */
  #takesReports = false;
  /** Its last request is a query, which may be answered after any later one. */
  #endsWithQuery = false;
  #refusing = false;
  /** The requests that were reported as `unlogged`, and whose replies the sender has not acknowledged. */
  #unloggedCount = 0;
  /** Its newest request, if that was deferred. */
  #pop: Request | null = null;
  /** Its newest request that has blocked. */
  #blocked: Request | null = null;
  #closed = false;

  constructor(options: ProxyTargetOptions, session: TargetSession, clientId: number) {
    this.clientId = clientId;
    this.#options = options;
    this.#session = session;
  }

  /** `item` is valid during the call. */
  take(item: ProxyRequest): void {
    const name = argumentsOf(item.args)[0]!;
    this.followsPushes = item.getsPushes === true;
    // It must not queue behind the blocked command that it is to end.
    if (equalsString(name, unblockCommand.name)) return this.#unblock(item);
    if (this.#isOfOtherShard && equalsString(name, outcomesWord)) return this.#reportOutcomes(item);
    if (item.clientId === 0 && this.#takesQuestion(item)) return;
    if (this.#waiting.length === 0 && this.#submit(item)) return;
    this.#waiting.push({ ...item, args: stringsOf(item.args) });
    if (this.#waiting.length === 1) this.#waitingSinceMs = this.#options.monotonicMs();
    else this.pump();
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  get needsLoggedPops(): boolean {
    return !this.#session.sender.rules.defersPops;
  }

  /** Link calls have the client id 0, and are not held behind pushes. */
  get isOutputFull(): boolean {
    return this.clientId !== 0 && this.#session.sender.isFullFor(this.clientId);
  }

  readonly partSent = (): void => {
    if (this.#waiting.length > 0) this.pump();
  };

  replyReceived(): void {
    if (this.#unloggedCount > 0 && --this.#unloggedCount === 0) this.pump();
  }

  close(): void {
    this.#closed = true;
    this.#waiting = [];
    this.#options.forget(this);
  }

  linkLost(): void {
    this.close();
    const origin = this.#pop?.isDeferred === true ? this.#pop.origin : null;
    if (origin !== null && !this.#isOfOtherShard) this.#options.logAsReturned(origin);
  }

  answered(request: Request): void {
    this.#options.executed?.(this.#session.from, request);
    if (request.command.isAwaitedHere === true) this.#options.announceCommit();
    if (request.endsSequence) this.#refusing = true;
    const { bytes } = sentReply;
    const rest = this.reply.sizeBytes >= lazyBytesMin ? this.#detachReply(request) : undefined;
    this.reply.takeAllAs(bytes);
    if (rest === undefined) this.#keep(request, bytes);
    if (!this.#closed) {
      this.#sendReport(request.forwardedId, request);
      if (request.isDeferred && this.#session.sender.rules.acknowledgesPops)
        this.#awaitReceipt(request.forwardedId);
      sentReply.requestId = request.forwardedId;
      sentReply.tookMs = this.#session.gateway === undefined ? undefined : request.tookMs;
      if (rest !== undefined) this.#respond({ ...sentReply, bytes: noBytes, rest });
      else if (!request.standsForRead) this.#respond(sentReply);
      else this.#respond({ ...sentReply, bytes: replyOfLoggedRead(asBytes(bytes)) });
    }
    if (bytes.length >= recordedBytesMin) recordGarbage(replyCopies * bytes.length);
    bytes.clear();
    request.release();
    if (this.#waiting.length > 0) this.pump();
  }

  /** Takes a large reply away without a copy. One that has to be kept is joined, and is sent from the same memory. */
  #detachReply(request: Request): ReplyBuffer {
    const isKept = request.origin !== null && isOfOtherShard(request.origin.node);
    const whole = isKept && this.reply.sizeBytes <= keptBytesMax ? this.reply.takeAll() : null;
    if (whole !== null) this.reply.appendRaw(whole);
    const rest = this.reply.detach();
    this.#keep(request, whole && new ByteRange().set(whole, 0, whole.length));
    if (request.standsForRead) takeFrom(rest, transactionHead.length);
    return rest;
  }

  /** The other replicas keep the reply when they run the write from the log. Null while it has none. */
  #keep({ origin }: Request, reply: ByteRange | null): void {
    if (origin === null) return;
    const isUnknown = reply !== null && isUnknownOutcome(reply);
    // The sender then looks for the outcome in its log, or asks all replicas.
    if (isUnknown) this.#session.sender.breakLink("the outcome of a write is not known here");
    if (isOfOtherShard(origin.node)) this.#options.keep(origin, isUnknown ? null : reply);
  }

  #takesQuestion(item: ProxyRequest): boolean {
    return this.#options.answers?.take(this, item, (response) => this.#respond(response)) === true;
  }

  #reportOutcomes({ requestId, args: given }: ProxyRequest): void {
    const args = stringsOf(given);
    const writes: SentWrite[] = [];
    for (let at = 1; at + 2 < args.length; at += 3)
      writes.push({ requestId: Number(args[at]), term: Number(args[at + 1]), index: Number(args[at + 2]) });
    this.#options.findOutcomes(this.#session, writes, (texts) => {
      const reply = new ReplyBuffer();
      answerTexts(reply, texts);
      if (!this.#closed) this.#respond({ kind: "reply", requestId, bytes: reply.takeAll() });
    });
  }

  #sendReport(requestId: number, { report }: Request): void {
    if (report !== null && this.#takesReports)
      this.#respond({ kind: "report", requestId, bytes: encodeReport(report, this.#session.sender.rules) });
  }

  /** Tells the follower what it needs to answer the blocked client itself if this node is lost. */
  waits(request: Request, waiterId: number): void {
    this.#blocked = request;
    if (!request.isDeferred) this.#keep(request, null);
    const args = this.#options.argsOfWaiter(waiterId);
    this.#reportWait(request, { waiterId: request.isDeferred ? deferredId : waiterId, args });
  }

  #reportWait(request: Request, call: WaitingCall): void {
    if (this.#closed) return;
    this.#respond({ kind: "waits", requestId: request.forwardedId, bytes: waitingCallBytes(call) });
  }

  takeBack(request: Request): void {
    const mayStay = !request.isWrite && request !== this.#blocked && !this.#refusing && !this.#closed;
    // A sender takes repeated returns for the lack of a leader, so a read whose key has been locked waits here.
    if (mayStay && (this.isOutputFull || this.#options.offersAgain?.(() => this.pump()) === true))
      return this.#postpone(request);
    this.#refusing = true;
    // A node of another shard cannot see the remaining timeout in its own log. It takes a read with such a report for one that has blocked.
    const mayHaveBlocked = request.isWrite
      ? request.command.waits?.(request.args) === true
      : request === this.#blocked;
    if (this.#isOfOtherShard && mayHaveBlocked) {
      this.#reportWait(request, { waiterId: -1, args: request.args });
      if (request.origin !== null) this.#options.keepDropped?.(request.origin, request.args);
    }
    if (!this.#closed) this.#respond({ kind: "notExecuted", requestId: request.forwardedId });
    if (request.returnable !== "no") this.pump();
  }

  /** The read waits here until the replies before it have left, or its keys are unlocked. A sender's request ids ascend. */
  #postpone({ args, assumesOneShard, caller, dbIndex, forwardedId, report }: Request): void {
    const { clientId, noTouch, reply, userId } = this;
    const item: ProxyRequest = {
      ...{ kind: "request", requestId: forwardedId, clientId, dbIndex, args, term: 0 },
      ...{ protocol: reply.protocol, noTouch, user: userId },
      seesOneServer: caller.seesOneServer === true || undefined,
      assumesOneShard: assumesOneShard || undefined,
      replyBytesMax: caller.replyBytesMax,
      report: !this.#takesReports ? undefined : report?.wantsReads === true ? "reads" : "denials",
    };
    this.#waiting.splice(
      this.#waiting.findLastIndex(({ requestId }) => requestId < forwardedId) + 1,
      0,
      item,
    );
  }

  /** Never called: a stand-in's requests are executed here or not at all. */
  answeredByLeader(request: Request): void {
    this.takeBack(request);
  }

  get #isOfOtherShard(): boolean {
    return this.#session.isOfOtherShard;
  }

  #respond(response: ProxyResponse): void {
    this.#session.sender.response(response, this);
  }

  /** Submits the waiting commands, as far as possible. */
  pump(): void {
    let done = 0;
    while (done < this.#waiting.length && this.#submit(this.#waiting[done] as ProxyRequest)) done++;
    if (done > 0) this.#waiting.splice(0, done);
    if (this.#waiting.length === 0) this.#waitingSinceMs = Infinity;
    else if (done > 0 || this.#waitingSinceMs === Infinity)
      this.#waitingSinceMs = this.#options.monotonicMs();
  }

  /**
   * Fails the commands that were held for too long. Those that arrived behind them fail too, or each would wait as long again. True if they
   * wait for locks without a limit.
   */
  checkHeld(limitMs: number): boolean {
    if (this.#waiting.length === 0) return false;
    this.pump();
    const { standing, waitRefusal, monotonicMs } = this.#options;
    if (standing() !== "wait" && !this.#isHeld) return false;
    const refusal = waitRefusal();
    if (refusal === null) this.#waitingSinceMs = monotonicMs();
    if (refusal === null || monotonicMs() - this.#waitingSinceMs < limitMs) return refusal === null;
    while (this.#waiting.length > 0 && this.#answerError(this.#waiting[0] as ProxyRequest, refusal))
      this.#waiting.shift();
    return false;
  }

  #unblock({ requestId, args }: ProxyRequest): void {
    const how = stringsOf(args)[2] ?? "";
    if (!isUnblocking(how)) return;
    this.#options.unblock(this, how, (hasWaited) => {
      // Another client waits for this reply. This client's queue may be paused, and is dropped when it is closed.
      this.#session.sender.response({
        kind: "reply",
        requestId,
        bytes: Buffer.from(`:${hasWaited ? 1 : 0}\r\n`),
      });
    });
  }

  /** False when the item must wait for answers that are still open. */
  #submit(item: ProxyRequest): boolean {
    // A read runs as the user that its requester has at that time.
    if (this.#awaitsQuery || (item.user !== this.userId && this.open.count > 0)) return false;
    const standing = this.#options.standing();
    const isLate = item.term !== 0 && item.term !== this.#options.term();
    if (this.#refusing || isLate || standing === "refuse") return this.#sendBack(item);
    if (standing === "wait" || this.isOutputFull) return false;
    if (equalsString(argumentsOf(item.args)[0]!, droppedRequestWord)) {
      const [, neededBytes, leftBytes] = stringsOf(item.args).map((text) => Number(text) || 0);
      return this.#answerError(item, errorFor.needsMemory(neededBytes ?? 0, leftBytes ?? 0));
    }
    const found = this.#options.commands.lookup(item.args);
    // A follower of another version may know a command that this node does not, and that must not enter the log.
    if (found.kind === "error") return this.#answerError(item, found.text);
    if (found.command.scope !== "data")
      return this.#answerError(item, errorFor.unknownCommand(stringsOf(item.args)));
    if (item.dbIndex >= databaseCount) return this.#answerError(item, errors.databaseOutOfRange);
    const admitted = this.#session.gateway?.admit(item, found) ?? item;
    if (typeof admitted === "string") return this.#answerError(item, admitted);
    if (this.#session.gateway !== undefined && !this.#mayFollowReads(item, found)) return false;
    // Admission copies it into the log entry.
    this.reply.protocol = item.protocol;
    const wantsLog = !found.isWrite && item.term !== 0 && this.#session.gateway !== undefined;
    const logged = wantsLog ? this.#loggedFormOf(item, found) : null;
    const request = logged ?? Request.take(this, found, admitted.args, item.dbIndex);
    const outcome = this.#admit(item, found, request);
    // A refusal has no effect, so it need not wait for receipts.
    const awaitsReceipts = found.isWrite && this.#unloggedCount > 0;
    if (outcome !== null || awaitsReceipts || !submit(this.#options, request))
      return (request.release(), outcome === true);
    this.#pop = request.isDeferred ? request : null;
    if (wantsLog && logged === null && this.#session.sender.rules.logsReadsByCost)
      this.#awaitReceipt(item.requestId);
    return true;
  }

  /** No replica keeps the reply, so the client's later writes wait until it has arrived. */
  #awaitReceipt(requestId: number): void {
    this.#unloggedCount++;
    this.#respond({ kind: "unlogged", requestId });
  }

  /** False if a gateway's request has to wait for earlier ones. The reads that the gateway confirms have a queue of their own. */
  #mayFollowReads(item: ProxyRequest, { isWrite }: FoundCommand): boolean {
    const confirms = !isWrite && this.#session.gateway!.confirms(item);
    if (confirms !== this.confirmsReads ? this.open.count > 0 : confirms && this.open.hasBatched)
      return false;
    this.confirmsReads = confirms;
    return true;
  }

  /** Null if the read is answered without the log. Behind such a read, a kept reply would be of no use. */
  #loggedFormOf({ args, dbIndex }: ProxyRequest, { command }: FoundCommand): Request | null {
    const { commands, writeRefusal } = this.#options;
    const { gateway, sender } = this.#session;
    if (command.scope !== "data" || this.#unloggedCount > 0) return null;
    const read = { command, args: stringsOf(args), dbIndex };
    if (!isLoggable(read, sender.rules) || !gateway!.mayLog(read)) return null;
    const logged = loggedFormOf(this, commands, read);
    return writeRefusal(logged) === null ? logged : null;
  }

  /** Null if the request is to be submitted. Otherwise true if it has been answered or sent back, and false if it has to wait. */
  #admit(item: ProxyRequest, found: FoundCommand, request: Request): boolean | null {
    // The follower has checked this too, but it may not have applied the newest rules.
    const user = found.isForNodes ? null : restrictedUser(item.user, this.#options.users());
    const denied = user === null ? null : denialFor(user, found, item.args, item.dbIndex);
    request.assumesOneShard = item.assumesOneShard === true;
    if (this.#options.isMisrouted(request)) return this.#sendBack(item);
    this.#takesReports = item.report !== undefined;
    if (item.report === "reads") request.report = new CallReport(true);
    if (request.command.runsOthers === true)
      request.caller = callerOf(item.user, request, item.seesOneServer === true, item.replyBytesMax);
    // Admission copies the user into the log entry.
    this.userId = item.user;
    const obstacle = denied?.text ?? obstacleTo(this.#options, request);
    this.#isHeld = obstacle === mustWait;
    if (obstacle === mustWait) return false;
    if (denied === null && this.#redirectionOf(request) !== null) return this.#sendBack(item);
    if (denied !== null)
      reportDenial(request, { context: "toplevel", denial: denied, found, args: request.args });
    if (obstacle !== null) return this.#answerError(item, obstacle, request);
    this.noTouch = item.noTouch;
    request.forwardedId = item.requestId;
    const { from } = this.#session;
    // For NOLOOP, the log also names the sender of a step of a tracking client's cross-shard transaction.
    const isTrackedStep = item.report === "reads" && request.command.carriesClock === true;
    if ((item.term !== 0 || isTrackedStep) && request.isWrite)
      request.setOrigin(this.#isOfOtherShard ? originInOtherShard(from, item.protocol) : from);
    this.#endsWithQuery = request.command.queriedIndex !== undefined;
    return null;
  }

  get #awaitsQuery(): boolean {
    return (this.#endsWithQuery &&= this.open.count > 0);
  }

  #redirectionOf(call: Pick<Request, "command" | "args" | "dbIndex">): string | null {
    return this.#options.redirection(call, this.#isOfOtherShard);
  }

  /** Returns the command once all earlier ones are answered; later ones are then returned too. Another shard gets a redirect for the first. */
  #sendBack(item: ProxyRequest): boolean {
    if (this.open.count > 0) return false;
    const getsRedirect = this.#isOfOtherShard && !this.#refusing && this.#session.gateway === undefined;
    this.#refusing = true;
    const found = getsRedirect ? this.#options.commands.lookup(item.args) : null;
    const isKnown = found?.kind === "command" && found.command.scope === "data";
    const moved = isKnown
      ? this.#redirectionOf({ command: found.command, args: stringsOf(item.args), dbIndex: item.dbIndex })
      : null;
    if (moved !== null) return this.#answerError(item, moved);
    this.#respond({ kind: "notExecuted", requestId: item.requestId });
    return true;
  }

  /** False when answers to what went before are still open. */
  #answerError(item: ProxyRequest, error: string, refused?: Request): boolean {
    if (this.open.count > 0) return false;
    if (refused !== undefined) this.#sendReport(item.requestId, refused);
    if (item.term !== 0 && this.#session.sender.rules.acknowledgesPops) this.#awaitReceipt(item.requestId);
    this.reply.error(error);
    this.#respond({ kind: "reply", requestId: item.requestId, bytes: this.reply.takeAll() });
    return true;
  }
}
