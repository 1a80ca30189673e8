// Finds the outcomes of forwarded writes in this node's log. Applying a write gives its reply. After a leader is lost, a write that is not
// in the log was never executed. The rules are in proxy-origin.ts.

import { asBytes, ByteRange, startsWith } from "../base/byte-range.ts";
import { isBetweenNodes } from "../engine/command.ts";
import { returnedId } from "../engine/call.ts";
import { specifiesAllKeys } from "../engine/slots/ownership.ts";
import { ownReplyBytesMax } from "./large-replies.ts";
import type { LinkCalls } from "./link-calls.ts";
import { replyOfLoggedRead } from "./logged-reads.ts";
import type { NodeId, Term } from "../raft/types.ts";
import { noReply } from "../resp/no-reply.ts";
import { ReplyBuffer } from "../resp/reply-buffer.ts";
import type { Reply } from "../resp/reply.ts";
import type { SentWrite } from "./kept-replies.ts";
import type { Request } from "../engine/requests/request.ts";
import type { AbandonedPops } from "./abandoned-pops.ts";
import type { LeaderResponses } from "./leader-responses.ts";
import type { OriginClient, OriginClients, Outstanding } from "./origin-clients.ts";
import type { ForwardedWork, ProxyOriginOptions } from "./proxy-origin.ts";
import { bytesOf } from "../base/byte-strings.ts";
import { errorReply } from "../engine/slots/encoded-replies.ts";
import { workErrors } from "../resp/work-errors.ts";
import { lastingCopyOf } from "../base/lasting-bytes.ts";

type Options = Pick<ProxyOriginOptions, "clock" | "hasLog" | "memory" | "node" | "reads" | "state" | "term">;

export class LoggedOutcomes {
  readonly node: NodeId;
  readonly #options: Options;
  readonly #clients: OriginClients;
  readonly #calls: LinkCalls;
  readonly #abandoned: AbandonedPops;
  readonly #responses: LeaderResponses;
  /** For reads, and for the pops of clients that have gone. */
  readonly #ownReply = unheardBuffer();
  /** For the writes of clients. It holds no more than memory allows, because the leader's reply can pass through in parts. */
  #writeReply = unheardBuffer(0);
  #writeReplyBytesMax = 0;
  readonly #received = new ByteRange();
  #appliedTerm: Term = 0;

  constructor(options: Options, { abandoned, calls, clients }: ForwardedWork, responses: LeaderResponses) {
    this.node = options.node;
    this.#options = options;
    this.#clients = clients;
    this.#calls = calls;
    this.#abandoned = abandoned;
    this.#responses = responses;
  }

  /** The link to `leader` is lost, and so are the requests and responses in transit. Unless it `hasFailed`, this end has closed it. */
  linkLost(leader: NodeId, hasFailed: boolean = true, leaderTerm: Term = this.#options.term()): void {
    this.#calls.linkDown(leader);
    for (const client of [...this.#clients.byRequester.values()]) {
      if (client.leader !== leader || client.outstanding.length === 0) continue;
      client.abandonArriving();
      // The requests of a client that is lost already were not on this link, and a link that fails again and again must not extend its wait.
      if (!this.#clients.lost.has(client)) {
        if (hasFailed) giveUpSuspectedReads(client, leaderTerm);
        client.lostAtMs = this.#options.clock.monotonicMs();
      }
      client.broken = true;
      this.#clients.lost.add(client);
      this.#resolve(client);
    }
  }

  /** A forwarded write is about to run on this node: where its reply goes. */
  replyTo(requestId: number): Reply {
    const client = this.#clients.byRequest.get(requestId);
    // The leader's reply has arrived first, which is the usual case.
    if (client === undefined) return this.#abandoned.has(requestId) ? this.#ownReply : noReply;
    if (client.isPassing(requestId)) return noReply;
    const bytesMax = ownReplyBytesMax(this.#options.memory);
    if (bytesMax !== this.#writeReplyBytesMax)
      this.#writeReply = unheardBuffer((this.#writeReplyBytesMax = bytesMax));
    this.#ownReply.protocol = this.#writeReply.protocol = client.requester.reply.protocol;
    if (client.outstanding[client.seenCount]?.requestId !== requestId) this.#readBefore(client, requestId);
    return this.#writeReply;
  }

  /** Records the replies to the client's reads that were sent before the write with that id. */
  #readBefore(client: OriginClient, requestId: number): void {
    const { state, clock } = this.#options;
    const nowMs = clock.wallMs();
    // A read behind a returned request has to see it, once that has been sent again.
    const firstReturned =
      client.returnedCount === 0 ? Infinity : client.outstanding.findIndex(({ returned }) => returned);
    for (; client.seenCount < client.outstanding.length; client.seenCount++) {
      const earlier = client.outstanding[client.seenCount] as Outstanding;
      if (earlier.requestId === requestId) break;
      // The read was sent before the write and must not see it, so its reply is taken from the current state.
      if (earlier.request.isWrite || client.seenCount >= firstReturned || earlier.waiterId !== 0) continue;
      if (state.isLocked(earlier.request)) continue;
      const waiterId = state.read(earlier.request, this.#ownReply, { nowMs, noTouch: true });
      const reply = this.#ownReply.takeAll();
      if (waiterId === 0) earlier.reply = reply;
    }
  }

  /** The write has run, with the result of `StateMachine.run`. */
  hasRun(requestId: number, waiterId: number): void {
    if (waiterId === returnedId) return this.wasNotExecuted(requestId, null);
    const client = this.#clients.byRequest.get(requestId);
    const written = this.#writeReply;
    const isTooLarge = written.isTooLarge || written.sizeBytes > this.#writeReplyBytesMax;
    if (client === undefined) {
      // The client may have gone while its command ran.
      const buffer = isTooLarge || written.sizeBytes > 0 ? written : this.#ownReply;
      this.#abandoned.hasRun(requestId, waiterId, buffer);
      if (buffer === written || buffer.sizeBytes > 0) buffer.clear();
      return;
    }
    const reply = this.#received;
    if (isTooLarge) written.clear();
    written.takeAllAs(reply);
    const executed = client.outstanding[client.seenCount];
    if (executed?.requestId === requestId && !client.isPassing(requestId)) {
      if (waiterId !== 0)
        this.#responses.adopt(client, requestId, {
          waiterId,
          args: this.#options.state.argsOfWaiter(waiterId),
        });
      else if (isTooLarge) executed.term = 0;
      else if (client.seenCount === 0 && executed.waiterId === 0 && !awaitsLeader(executed.request, reply))
        this.#clients.answerOldest(client, reply);
      else {
        executed.reply = lastingCopyOf(asBytes(reply));
        if (!startsWith(reply, "-")) client.requester.applied?.(executed.request);
      }
    }
    reply.clear();
  }

  /** Entries have been applied: they may tell what became of requests whose leader is lost. */
  applied(): void {
    if (this.#clients.lost.size > 0) for (const client of [...this.#clients.lost]) this.#resolve(client);
    const { hasLog, state } = this.#options;
    if (hasLog === false || state.appliedTerm === this.#appliedTerm) return;
    this.#appliedTerm = state.appliedTerm;
    // A new term drops the logged waiters. Those that were not logged must not depend on their former leader either.
    for (const client of [...this.#clients.byRequester.values()]) {
      const [pop] = client.outstanding;
      if (pop?.isDeferred === true && pop.reply === null && pop.term !== 0 && pop.term < state.appliedTerm)
        this.#responses.returned(client, pop.requestId);
    }
  }

  /** A snapshot has replaced entries that this node never applied, so the log no longer tells the outcomes of open writes. */
  restored(): void {
    for (const client of [...this.#clients.byRequester.values()]) {
      for (const outstanding of client.outstanding) outstanding.term = 0;
      // The leader's reply was kept until this node would apply the command.
      const [oldest] = client.outstanding;
      if (oldest?.request.command.isAwaitedHere === true && oldest.reply !== null)
        this.#clients.answerOldest(client, oldest.reply);
    }
    this.applied();
  }

  /** Answers or resends the requests that went to a lost leader, once all their outcomes are known. */
  #resolve(client: OriginClient): void {
    if (this.#responses.isFirstWaiting(client)) return;
    if (!client.outstanding.some(this.#isOpen)) this.#clients.conclude(client, ({ term }) => term === 0);
  }

  /** Whether the log may still show the outcome of one of the client's writes. */
  hasOpenWrite({ outstanding }: OriginClient): boolean {
    return outstanding.some(this.#isOpen);
  }

  /** Without a log, only a read that is logged has a term. */
  readonly #isOpen = ({ request, returned, reply, term }: Outstanding): boolean =>
    (request.isWrite || this.#options.hasLog === false) &&
    !returned &&
    reply === null &&
    term !== 0 &&
    term >= this.#options.state.appliedTerm;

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
    if (outstanding === undefined || !this.#isOpen(outstanding)) return;
    outstanding.reply = outstanding.request.isWrite ? reply : replyOfLoggedRead(reply);
  }

  /** The same for one that never will be executed; `rest` are its arguments if it has waited. */
  wasNotExecuted(requestId: number, rest: readonly string[] | null): void {
    const client = this.#clients.byRequest.get(requestId);
    const outstanding = client?.outstanding.find((each) => each.requestId === requestId);
    if (outstanding === undefined || !this.#isOpen(outstanding)) return;
    if (rest !== null) outstanding.request.args = rest;
    this.#clients.markReturned(client!, outstanding);
  }
}

/** The leader counts, shows and logs the calls within a command. */
function unheardBuffer(bytesMax?: number): ReplyBuffer {
  const buffer = new ReplyBuffer(bytesMax);
  buffer.isUnheard = true;
  return buffer;
}

/**
 * A read that was running when its node died may have killed it, so it is sent to only one more node. Small and blocked reads are not
 * suspected. A node that still leads in the same `term` (0 if unknown) has not died.
 */
function giveUpSuspectedReads(client: OriginClient, term: Term): void {
  const { outstanding } = client;
  const writeAt = outstanding.findIndex(({ request, returned }) => request.isWrite || returned);
  const reads = writeAt < 0 ? outstanding : outstanding.slice(0, writeAt);
  const last = reads.findLastIndex(
    ({ reply, request, sentAtMs }) =>
      reply === null &&
      sentAtMs < Infinity &&
      !request.command.flags.includes("fast") &&
      !isBetweenNodes(request.command),
  );
  if (last < 0) return;
  const earlierTerm = client.lostReadTerm;
  client.lostReadTerm = term;
  if (earlierTerm === null || (term !== 0 && term === earlierTerm)) return;
  for (const read of reads.slice(0, last + 1)) read.reply ??= bytesOf(errorReply(workErrors.readGivenUp));
}

/** Whether the client's node waits for the leader's response although it has the reply: a report may come with it (engine/call-report.ts). */
function awaitsLeader({ command }: Request, reply: ByteRange): boolean {
  if (command.isAwaitedHere === true) return false;
  return command.runsOthers === true || !specifiesAllKeys(command) || startsWith(reply, "-");
}
