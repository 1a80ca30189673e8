// One end of a forwarding link. It collects the clients' traffic of one turn, and sends it as one frame.
//
// From feature level 18 on, each client has its own flow control. What is large, or does not fit into the window (flow/flow-window.ts),
// waits in a queue of its client, and the queues are sent in turn. So each client's items keep their order, but those of different
// clients may pass each other. Items of no client, such as a gateway's views, are never passed. The frames for that:
//
//   proxyPart    [client id, offset, size of the message, number of its items] and bytes; size 0 withdraws the incomplete message
//   proxyAck     [bytes in all bodies received], and from feature level 20 on [the memory that the receiver has left]
//   proxyPause   [client id, whether nothing is to be sent for it], and from level 20 on [whether the pause is firm]

import type { Clock } from "../base/clock.ts";
import { type LevelRules, rulesAt } from "../base/level-rules.ts";
import { type MemoryBudget, unlimitedMemory } from "../base/memory-budget.ts";
import { type ClientQueue, takeFrom } from "./flow/client-queue.ts";
import { usefulSpareBytesMax, windowBytesMin } from "./flow/flow-window.ts";
import { LazyArguments } from "./flow/lazy-arguments.ts";
import { PartReceiver } from "./flow/part-receiver.ts";
import { type IgnoredPauses, largeMessageBytesMin, PartSender, pushesId } from "./flow/part-sender.ts";
import { type Frame, framePrefixBytes, frameType } from "./frame.ts";
import { FieldReader, headerBytesMax } from "./header-codec.ts";
import { levelOfVersion } from "./hello.ts";
import type { Link } from "./link.ts";
import {
  ProxyBatch,
  type ProxyResponse,
  type ReplyPart,
  requestSizeBytes,
  responseHeadBytes,
  type SentRequest,
} from "./proxy-codec.ts";
import type { LinkEnvironment, TransportOptions } from "./transport-options.ts";

/** Whose response it is. */
export interface Recipient {
  readonly clientId: number;
  /** It must not pass the pushes that were sent before it. */
  readonly followsPushes: boolean;
  /** A part of its queued responses has left. */
  readonly partSent?: () => void;
}

/**
 * A batch of requests of this size does not wait for the end of the turn. Responses always wait: before one leaves, the apply marker
 * has to record that its command was applied.
 */
const flushBytes = 256 * 1024;
const frameOverheadBytes = framePrefixBytes + headerBytesMax;
const unacknowledgedBytesMax = windowBytesMin / 2;
/** A link is dropped if its window has been full for so many response timeouts, and for so many checks, which a long command delays. */
const stuckFactor = 30;
const stuckChecksMin = 4;
const queuedBytesMin = 1024 * 1024;
/** Once this share of the reserve is in use, no pause counts. */
const pausedReserveShareMax = 1 / 2;

type ItemsType = typeof frameType.proxyRequests | typeof frameType.proxyResponses;

export class ProxySender {
  /** Those of the link's peer protocol. */
  readonly rules: LevelRules;
  readonly #link: Link;
  readonly #type: ItemsType;
  readonly #clock: Clock;
  readonly #options: TransportOptions;
  readonly #memory: MemoryBudget;
  readonly #batch = new ProxyBatch();
  /** Both are null below feature level 18. */
  readonly #parts: PartSender | null;
  readonly #receiver: PartReceiver | null;
  #scheduled = false;
  /** Of the requests in `#batch`. */
  #unsentRequestIds: number[] = [];
  #receivedBytes = 0;
  #acknowledgedBytes = 0;
  #owesAcknowledgement = false;
  /** What the other end has last said of its memory. */
  #peerSpareBytes = Infinity;
  /** When a part was last sent or received. */
  #partMs = -Infinity;
  /** When the first part arrived since a message was last completed; Infinity if none has. */
  #partsBeganMs = Infinity;
  /** Since when parts have waited for an acknowledgement. */
  #waitingSinceMs = Infinity;
  #waitingSinceCheck = 0;

  /** `version` is that of the link's peer protocol. */
  constructor(
    link: Link,
    type: ItemsType,
    { clock, memoryBudget, options }: Pick<LinkEnvironment, "clock" | "memoryBudget" | "options">,
    version: number,
  ) {
    this.rules = rulesAt(levelOfVersion(version));
    const { controlsFlow } = this.rules;
    // One message of any size leaves space for those of other clients.
    const begunBytesMax = 2 * options.frameBytesMax + flushBytes;
    this.#link = link;
    this.#type = type;
    this.#clock = clock;
    this.#options = options;
    this.#parts = controlsFlow ? new PartSender(link, begunBytesMax) : null;
    this.#memory = memoryBudget ?? unlimitedMemory;
    const arriving = type === frameType.proxyRequests ? "replies" : "requests";
    this.#receiver = controlsFlow ? new PartReceiver(begunBytesMax, arriving, this.#memory) : null;
  }

  /** When a large request or reply last advanced on this link, or the other end was last busy with commands, on the monotonic clock. */
  get progressMs(): number {
    return Math.max(this.#partMs, this.#link.transferMs, this.#link.busyMs);
  }

  /** As in `Link`. */
  get busyMs(): number {
    return this.#link.busyMs;
  }

  /** As in `Link`. A message in parts counts as one frame. */
  isFrameArriving(beganMs: number, advancedMs: number): boolean {
    const arePartsArriving = this.#partsBeganMs <= beganMs && this.#partMs >= advancedMs;
    return arePartsArriving || this.#link.isFrameArriving(beganMs, advancedMs);
  }

  /** What waits for all clients. */
  get queuedBytes(): number {
    return (this.#parts ?? this.#link).queuedBytes;
  }

  /** The bytes that an item for the client would wait behind. */
  queuedBytesOf(clientId: number): number {
    return this.#parts?.queuedBytesOf(clientId) ?? this.#link.queuedBytes;
  }

  /** So many responses wait for the client that its next command should not run yet: more than a window, or than the memory allows. */
  isFullFor(clientId: number): boolean {
    const parts = this.#parts;
    if (parts === null || parts.isEmpty) return false;
    const { spareBytes, usedReserveShare } = this.#memory;
    // Large replies are refused by then, so this stops the many small ones that a slow line has not taken.
    if (usedReserveShare > 1 / 4 && parts.queuedBytes > queuedBytesMin) return true;
    const bytesMax = Math.min(Math.max(parts.window.sizeBytes, queuedBytesMin), spareBytes / 16);
    return parts.queuedBytesOf(clientId) > Math.max(bytesMax, 0);
  }

  /** False when there is no room: the request surely has not been sent. */
  request(request: SentRequest): boolean {
    const { clientId, requestId } = request;
    const sizeBytes = requestSizeBytes(request);
    if (!this.#link.usable || frameOverheadBytes + sizeBytes > this.#options.frameBytesMax) return false;
    const queue = clientId === 0 ? null : this.#queueFor(clientId, sizeBytes);
    if (queue === null ? !this.#hasRoom(sizeBytes) : !this.#fits(queue.sizeBytes, sizeBytes)) return false;
    const isLarge = sizeBytes >= largeMessageBytesMin;
    // Its arguments may have yet to be joined, and are then copied into the batch.
    if (isLarge && queue === null && !this.#memory.take(2 * sizeBytes)) return false;
    if (isLarge && queue !== null) {
      queue.batch.requestHead(request);
      queue.added({ requestId, rest: new LazyArguments(request.args) });
    } else {
      (queue?.batch ?? this.#batch).request(request);
      if (queue === null) this.#unsentRequestIds.push(requestId);
      else queue.added({ requestId });
    }
    this.#schedule();
    return true;
  }

  clientClosed(clientId: number): void {
    if (!this.#link.usable) return;
    (this.#queueFor(clientId, 0)?.batch ?? this.#batch).clientClosed(clientId);
    this.#schedule();
  }

  /** Acknowledges the reply to an `unlogged` read. */
  replyReceived(clientId: number): void {
    if (!this.#link.usable) return;
    (this.#queueFor(clientId, 0)?.batch ?? this.#batch).replyReceived(clientId);
    this.#schedule();
  }

  /** Asks the other end to hold back the client's responses, or to continue with them. If it is short of memory, it obeys only a firm pause. */
  pause(clientId: number, isPaused: boolean, isFirm: boolean = false): void {
    const fields = this.rules.passesLargeReplies ? [clientId, isPaused, isFirm] : [clientId, isPaused];
    if (this.#parts !== null) this.#link.send(frameType.proxyPause, fields);
  }

  /**
   * False when the response cannot be sent. A link that cannot hold it is dropped: its other end waits for an answer
   * that would never come, and learns so that the outcome is unknown. It is told the same about a reply too large for
   * any frame.
   */
  response(response: ProxyResponse, to?: Recipient): boolean {
    const rest = response.kind === "reply" ? response.rest : undefined;
    const sizeBytes =
      responseHeadBytes + ("bytes" in response ? response.bytes.length : 0) + (rest?.sizeBytes ?? 0);
    if (response.kind === "reply" && frameOverheadBytes + sizeBytes > this.#options.frameBytesMax)
      return this.response({ kind: "unknownOutcome", requestId: response.requestId }, to);
    const queue = to === undefined ? null : this.#queueFor(to.clientId, sizeBytes, to.followsPushes);
    if (queue === null ? !this.#hasRoom(sizeBytes) : this.#isStuck) {
      this.breakLink("the other node does not read its replies");
      return false;
    }
    this.#memory.record(rest === undefined ? sizeBytes : 0);
    if (queue !== null) this.#enqueue(queue, response, to!);
    else this.#batch.response(rest === undefined ? response : withRestTaken(response));
    this.#schedule();
    return true;
  }

  /** The client has gone, so its responses that wait are not sent. */
  drop(clientId: number): void {
    this.#parts?.drop(clientId);
  }

  /** Tells the other end that its commands wait for work that makes progress. */
  sayBusy(): void {
    if (this.rules.reportsBusy) this.#link.send(frameType.busy, []);
  }

  /** As `Link.wake`. */
  wake(): void {
    this.#link.wake();
  }

  breakLink(reason: string): void {
    this.#link.breakSoon(reason);
  }

  /** The requests that were accepted and never will be sent, once the link has ended. */
  takeUnsentRequestIds(): readonly number[] {
    const ids = this.#unsentRequestIds;
    this.#unsentRequestIds = [];
    return [...ids, ...(this.#parts?.requestIds ?? [])];
  }

  /** To be given every frame of the link. It handles those of flow control, and passes all others and each complete message to `deliver`. The end that sends requests has `takePart` for large replies. */
  receive(
    frame: Frame,
    deliver: (frame: Frame) => string | null,
    takePart?: (part: ReplyPart) => void,
  ): string | null {
    if (this.#parts === null || this.#receiver === null) return deliver(frame);
    const otherType =
      this.#type === frameType.proxyRequests ? frameType.proxyResponses : frameType.proxyRequests;
    if (frame.type === frameType.proxyAck || frame.type === frameType.proxyPause)
      return this.#control(this.#parts, frame);
    if (frame.type === otherType) this.#received(frame.body.length, false);
    if (frame.type !== frameType.proxyPart) return deliver(frame);
    this.#received(frame.body.length, true);
    const message = this.#receiver.take(frame);
    this.#partsBeganMs = message === null ? Math.min(this.#partsBeganMs, this.#partMs) : Infinity;
    if (typeof message === "string") return `a malformed part: ${message}`;
    if (message !== null && "fields" in message) return deliver({ type: otherType, ...message });
    if (message !== null) takePart!(message);
    return null;
  }

  #control(parts: PartSender, { fields, type }: Frame): string | null {
    const reader = new FieldReader(fields);
    const number = reader.count("number");
    const isPaused = type === frameType.proxyPause && reader.boolean("pause");
    const isPauseFirm =
      type === frameType.proxyPause && this.rules.passesLargeReplies && reader.boolean("firm");
    if (type === frameType.proxyAck && this.rules.passesLargeReplies)
      this.#peerSpareBytes = reader.count("memory");
    reader.end();
    if (reader.error !== null) return `malformed flow control: ${reader.error}`;
    if (type === frameType.proxyPause) Object.assign(parts.queueOf(number), { isPaused, isPauseFirm });
    else if (parts.window.acknowledge(number, this.#clock.monotonicMs())) this.#waitingSinceMs = Infinity;
    else return "an acknowledgement of bytes that were not sent";
    if (!parts.isEmpty) this.#schedule();
    return null;
  }

  #received(bytes: number, isPart: boolean): void {
    this.#receivedBytes += bytes;
    if (isPart) this.#partMs = this.#clock.monotonicMs();
    else if (this.#receivedBytes - this.#acknowledgedBytes < unacknowledgedBytesMax) return;
    this.#owesAcknowledgement = true;
    this.#schedule();
  }

  /** Null if the item goes into the batch. */
  #queueFor(clientId: number, sizeBytes: number, followsPushes = false): ClientQueue | null {
    const parts = this.#parts;
    if (parts === null || !this.#link.usable) return null;
    const isBehindPushes = followsPushes && parts.queuedBytesOf(pushesId) > 0;
    if (!isBehindPushes && parts.passes(clientId, sizeBytes, this.#batch.sizeBytes)) return null;
    const queue = parts.queueOf(clientId);
    // Earlier items must not wait for the end of a large one.
    if (sizeBytes > unacknowledgedBytesMax) queue.seal();
    return queue;
  }

  #enqueue(queue: ClientQueue, response: ProxyResponse, { followsPushes, partSent }: Recipient): void {
    const parts = this.#parts!;
    queue.partSent = partSent ?? null;
    const before = queue.sizeBytes;
    queue.batch.response(response);
    queue.added({
      pushedBytes: followsPushes ? parts.pushedBytes : 0,
      rest: response.kind === "reply" ? response.rest : undefined,
    });
    if (queue.clientId === pushesId) parts.pushedBytes += queue.sizeBytes - before;
  }

  get #isStuck(): boolean {
    if (this.#link.checkCount - this.#waitingSinceCheck < stuckChecksMin) return false;
    return this.#clock.monotonicMs() - this.#waitingSinceMs > stuckFactor * this.#options.responseTimeoutMs;
  }

  #hasRoom(sizeBytes: number): boolean {
    if (!this.#link.usable) return false;
    if (frameOverheadBytes + sizeBytes + this.#batch.sizeBytes > this.#options.frameBytesMax) this.#flush();
    return this.#fits(this.#link.queuedBytes + this.#batch.sizeBytes, sizeBytes);
  }

  #fits(waitingBytes: number, sizeBytes: number): boolean {
    return waitingBytes === 0 || waitingBytes + sizeBytes <= this.#options.proxyQueueBytesMax;
  }

  #schedule(): void {
    if (this.#batch.sizeBytes >= flushBytes && this.#type === frameType.proxyRequests) this.#flush();
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#clock.endOfTurn(this.#endOfTurn);
  }

  readonly #endOfTurn = (): void => {
    this.#scheduled = false;
    this.#flush();
    if (this.#owesAcknowledgement) this.#acknowledge();
    const parts = this.#parts;
    parts?.window.fitInto(Math.min(this.#memory.spareBytes, this.#peerSpareBytes));
    if (parts === null || parts.isEmpty || !this.#link.usable) return;
    const nowMs = this.#clock.monotonicMs();
    if (parts.send(nowMs, this.#ignoredPauses)) this.#partMs = nowMs;
    if (parts.window.transitBytes < parts.window.sizeBytes || this.#waitingSinceMs !== Infinity) return;
    this.#waitingSinceMs = nowMs;
    this.#waitingSinceCheck = this.#link.checkCount;
  };

  #acknowledge(): void {
    this.#owesAcknowledgement = false;
    const fields = [(this.#acknowledgedBytes = this.#receivedBytes)];
    if (this.rules.passesLargeReplies)
      fields.push(Math.floor(Math.max(0, Math.min(this.#memory.spareBytes, usefulSpareBytesMax))));
    this.#link.send(frameType.proxyAck, fields);
  }

  get #ignoredPauses(): IgnoredPauses {
    const { isShort, usedReserveShare } = this.#memory;
    return !isShort ? "none" : usedReserveShare < pausedReserveShareMax ? "not-firm" : "all";
  }

  #flush(): void {
    if (this.#batch.count === 0 || !this.#link.usable) return;
    const { count, sizeBytes } = this.#batch;
    this.#unsentRequestIds = [];
    this.#parts?.window.sent(sizeBytes);
    this.#link.send(this.#type, [count], [this.#batch.take()]);
  }
}

function withRestTaken(response: ProxyResponse): ProxyResponse {
  if (response.kind !== "reply" || response.rest === undefined) return response;
  return { ...response, bytes: takeFrom(response.rest, Infinity), rest: undefined };
}
