// The leader's responses to forwarded commands: replies, refusals, reports, and notices that a command is blocked. The rules are in
// proxy-origin.ts.

import { assert } from "../base/assert.ts";
import { asBytes, type ByteRange } from "../base/byte-range.ts";
import { isBetweenNodes } from "../engine/command.ts";
import { timeoutMsOf } from "../engine/requests/call-timeout.ts";
import type { FrameItems, ProxyResponse } from "../peer/proxy-codec.ts";
import type { NodeId } from "../raft/types.ts";
import { Request } from "../engine/requests/request.ts";
import type { LinkCalls } from "./link-calls.ts";
import { AdoptedWait, deferredId, readWaitingCall, type WaitingCall } from "./waiting-call.ts";
import type { OriginClient, OriginClients, Outstanding } from "./origin-clients.ts";
import { decodeReport } from "./report-codec.ts";
import type { ForwardedWork, ProxyOriginOptions } from "./proxy-origin.ts";
import { lastingCopyOf } from "../base/lasting-bytes.ts";
import { LargeReplies, ownReplyBytesMax } from "./large-replies.ts";

type Options = Pick<ProxyOriginOptions, "clock" | "hasLog" | "memory" | "state" | "unheard" | "waiting">;

export class LeaderResponses {
  /** Requests that have come back unexecuted. */
  returnedCount = 0;
  readonly large: LargeReplies;
  readonly #options: Options;
  readonly #clients: OriginClients;
  readonly #calls: LinkCalls;

  constructor(options: Options, { calls, clients }: ForwardedWork) {
    this.#options = options;
    this.#clients = clients;
    this.#calls = calls;
    this.large = new LargeReplies({ ...options, ended: (client, response) => this.#take(client, response) });
  }

  /** Answers from node `from`; replies' bytes are used during the call only. */
  receive(from: NodeId, responses: FrameItems<ProxyResponse>): void {
    responses.forEach((response) => this.receiveOne(from, response));
  }

  receiveOne(from: NodeId, response: ProxyResponse): void {
    const client = this.#clients.byRequest.get(response.requestId);
    if (client === undefined) this.#calls.receive(from, response);
    // The request has been answered or has timed out already, or it was not sent to that node.
    if (client === undefined || client.leader !== from) return;
    if (response.kind === "notExecuted") this.returned(client, response.requestId);
    else if (response.kind === "waits")
      this.#waits(client, response.requestId, readWaitingCall(response.bytes));
    else if (response.kind === "report") takeReport(client, response.requestId, response.bytes);
    else if (response.kind === "unlogged") markUnlogged(client, response.requestId);
    else if (response.kind === "part") this.large.receive(client, response);
    else this.#take(client, response);
  }

  /**
   * An internal command may take over the waiter id of an earlier one, whose end this node has perhaps not applied yet. So it is adopted only
   * when this node applies it.
   */
  #waits(client: OriginClient, requestId: number, call: WaitingCall | null): void {
    const command = client.outstanding.find((each) => each.requestId === requestId)?.request.command;
    const mayReuseId = command !== undefined && isBetweenNodes(command) && (call?.waiterId ?? 0) > 0;
    if (!mayReuseId || this.#options.hasLog === false) this.adopt(client, requestId, call);
  }

  /** `response` ends a request. */
  #take(client: OriginClient, response: ProxyResponse): void {
    if (client.held.length === 0 && isConfirmed(client.outstanding[0]!)) this.answer(client, response);
    else this.#hold(client, response);
  }

  /** The client's oldest request is a read that has yet to be confirmed. */
  #hold(client: OriginClient, response: ProxyResponse): void {
    const isReply = response.kind === "reply";
    client.held.push(isReply ? { ...response, bytes: lastingCopyOf(asBytes(response.bytes)) } : response);
    client.heldBytes += isReply ? response.bytes.length : 0;
    client.followOutput();
    if (client.held.length === 1) this.#release(client);
  }

  /** Passes on the held responses as far as they are confirmed. */
  #release(client: OriginClient): void {
    while (client.held.length > 0) {
      const { confirmation } = client.outstanding[0]!;
      if (confirmation?.state === "open") return confirmation.whenDecided(() => this.#release(client));
      if (confirmation?.state === "failed") {
        assert(
          client.outstanding.every(({ request, term }) => !request.isWrite && term === 0),
          "no logged command behind a read that is repeated",
        );
        return this.giveUp(client);
      }
      const response = client.held.shift()!;
      client.heldBytes -= response.kind === "reply" ? response.bytes.length : 0;
      this.answer(client, response);
    }
  }

  /** Passes on the response to the oldest request of the client. */
  answer(client: OriginClient, response: ProxyResponse): void {
    const oldest = client.outstanding[0];
    assert(oldest !== undefined, "a client with a request under way");
    if (oldest.requestId !== response.requestId) {
      // A leader answers in order. If it has not, the outcomes of the client's other requests count as unknown.
      return this.giveUp(client);
    }
    assert(isConfirmed(oldest), "a read to be confirmed before it is answered");
    const { hasLog = true, unheard } = this.#options;
    if (response.kind === "reply" && response.tookMs !== undefined) oldest.request.tookMs = response.tookMs;
    if (response.kind !== "reply") {
      this.#clients.answerUnknown(client, this.#clients.takeOldest(client));
      this.#clients.settle(client);
    } else if (oldest.reply === null && hasLog && isAwaited(oldest, response.bytes))
      // Kept for the case that this node does not apply the command in time.
      oldest.reply = new Uint8Array(asBytes(response.bytes));
    else if (oldest.waiterId === 0) this.#clients.answerOldest(client, response.bytes);
    else {
      // First, because finding that the client has gone requeues the elements of its outstanding requests.
      const { request } = this.#clients.takeOldest(client);
      if (unheard.isUnheard(request)) return unheard.add(request, asBytes(response.bytes));
      client.requester.answeredByLeader(request, response.bytes);
      this.#clients.settle(client);
    }
  }

  /** The command is blocked. This node then also follows it in its own state, so that it can answer if the leader is lost. */
  adopt(client: OriginClient, requestId: number, call: WaitingCall | null): void {
    const waiting = client.outstanding.find((outstanding) => outstanding.requestId === requestId);
    if (waiting === undefined || call === null) return;
    const { request } = waiting;
    // Another shard also sends a negative id just before it returns the command, with the remaining timeout in the arguments.
    if (waiting.waiterId === 0 || call.waiterId < 0) request.args = call.args;
    const isDeferred = request.isWrite && call.waiterId === deferredId;
    // Any other write with such an id has not been blocked, so nothing says that its keys are empty.
    if (waiting.waiterId !== 0 || (call.waiterId < 0 && request.isWrite && !isDeferred)) return;
    client.requester.waits?.(request, call.waiterId);
    if (!waiting.isDeferred) {
      waiting.waitsUntilMs = this.#options.clock.monotonicMs() + (timeoutMsOf(request) ?? Infinity);
      waiting.ending = "timeout";
    }
    waiting.isDeferred = isDeferred;
    waiting.leaderlessSinceMs = Infinity;
    if (call.waiterId < 0) return;
    waiting.waiterId = call.waiterId;
    const answered = (encoded: Uint8Array): void => {
      if (this.#clients.byRequest.get(requestId) !== client || client.isPassing(requestId)) return;
      request.report ??= adopted.report;
      if (client.outstanding[0] === waiting)
        this.answer(client, { kind: "reply", requestId, bytes: encoded });
      else waiting.reply = encoded;
    };
    const dropped = (rest: readonly string[]): void => {
      request.args = rest;
      if (this.#clients.byRequest.get(requestId) === client) this.returned(client, requestId);
    };
    const stand = new AdoptedWait(client.requester.reply.protocol, answered, dropped);
    // Only the leader has a reply that is too large for this node, so the log does not show the outcome.
    stand.limitReply(ownReplyBytesMax(this.#options.memory), () => void (waiting.term = 0));
    const { command, args, dbIndex, isWrite } = request;
    const adopted = new Request(stand, command, args, dbIndex, isWrite);
    this.#options.waiting.add(call.waiterId, adopted);
  }

  /** The request was not executed, and never will be. */
  returned(client: OriginClient, requestId: number): void {
    this.returnedCount++;
    client.broken = true;
    const returned = client.outstanding.find((outstanding) => outstanding.requestId === requestId);
    if (returned !== undefined) {
      // The leader's response may arrive before this node has applied the entry that drops the command.
      const rest = this.#options.state.argsOfWaiter(returned.waiterId);
      if (rest.length > 0) returned.request.args = rest;
      this.#clients.markReturned(client, returned);
    }
    this.#clients.settle(client);
  }

  /** Stops waiting for the client's responses, unless its oldest command is blocked on a key. */
  giveUp(client: OriginClient): void {
    if (!this.isFirstWaiting(client)) this.#clients.conclude(client, () => true);
  }

  /** Whether the client's oldest command is blocked on a key. */
  isFirstWaiting({ outstanding }: OriginClient): boolean {
    const waiterId = outstanding[0]?.waiterId ?? 0;
    return waiterId !== 0 && this.#options.state.isWaiting(waiterId);
  }
}

function isConfirmed({ confirmation }: Outstanding): boolean {
  return confirmation === null || confirmation.state === "confirmed";
}

function markUnlogged({ outstanding }: OriginClient, requestId: number): void {
  const read = outstanding.find((each) => each.requestId === requestId);
  if (read !== undefined) read.needsReceipt = true;
}

function takeReport({ outstanding }: OriginClient, requestId: number, bytes: Uint8Array): void {
  const reported = outstanding.find((each) => each.requestId === requestId);
  if (reported !== undefined) reported.request.report = decodeReport(bytes);
}

/** Whether this node has to apply the command before it passes on the leader's reply. After an error reply, no node applies it. */
function isAwaited({ request, term }: Outstanding, encodedReply: Uint8Array | ByteRange): boolean {
  return request.command.isAwaitedHere === true && term !== 0 && asBytes(encodedReply)[0] !== 0x2d;
}
