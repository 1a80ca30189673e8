// Sends the queues of a forwarding link's clients in turn, a part at a time, as far as the window allows.

import { frameType } from "../frame.ts";
import type { Link } from "../link.ts";
import { ClientQueue } from "./client-queue.ts";
import { FlowWindow } from "./flow-window.ts";

/** The queue of a gateway's messages and changed keys. No client has this id. */
export const pushesId = 0;

/** From this size on, a request may be dropped by its receiver, and a reply is handed on in parts. */
export const largeMessageBytesMin: number = 1024 * 1024;

/** Which pauses a sender ignores because it is short of memory. The receiver then has to keep the responses, or to close their clients. */
export type IgnoredPauses = "none" | "not-firm" | "all";

const partsPerWindow = 8;
const partBytesMax = 256 * 1024;
/** An item up to this size passes the queues of other clients although the window is full, as far as `#passBytes` allows. */
const smallBytes = 4096;
const similarBytesMax = 4 * 1024 * 1024;

/** One for each end of a link. */
export class PartSender {
  readonly window = new FlowWindow();
  /** All bytes that were ever added to the queue of pushes. */
  pushedBytes = 0;
  readonly #link: Link;
  readonly #begunBytesMax: number;
  /** In the order of their turns. */
  readonly #queues = new Map<number, ClientQueue>();
  /** The sizes of the messages that have been sent in part. */
  #begunBytes = 0;
  /** The same for those below `largeMessageBytesMin`, which the receiver has to hold whole. */
  #collectedBytes = 0;
  /**
   * What small items may still take while queues wait for the window; Infinity while none does. Each part adds its own size, so the queues
   * get at least half of the line. Further small items take their turns among them.
   */
  #passBytes = Infinity;
  /** The sizes of the messages that wait for similar ones, by client, oldest first. */
  readonly #held = new Map<number, number>();

  /** The receiver takes incomplete messages of up to `begunBytesMax` together. */
  constructor(link: Link, begunBytesMax: number) {
    this.#link = link;
    this.#begunBytesMax = begunBytesMax;
  }

  get isEmpty(): boolean {
    return this.#queues.size === 0;
  }

  get requestIds(): readonly number[] {
    return [...this.#queues.values()].flatMap(({ requestIds }) => requestIds);
  }

  /** O(queues). */
  get queuedBytes(): number {
    return this.#queues.values().reduce((bytes, { sizeBytes }) => bytes + sizeBytes, 0);
  }

  queuedBytesOf(clientId: number): number {
    return this.#queues.get(clientId)?.sizeBytes ?? 0;
  }

  /** Whether an item joins the `batchBytes` that leave in one frame at the end of this turn. */
  passes(clientId: number, sizeBytes: number, batchBytes: number): boolean {
    const { sizeBytes: windowBytes, transitBytes } = this.window;
    const totalBytes = transitBytes + batchBytes + sizeBytes;
    if (this.#queues.size === 0)
      return totalBytes <= (sizeBytes <= smallBytes ? 2 * windowBytes : Math.min(windowBytes, partBytesMax));
    if (this.#queues.has(clientId) || sizeBytes > Math.min(smallBytes, this.#passBytes)) return false;
    if (totalBytes > 2 * windowBytes) return false;
    this.#passBytes -= sizeBytes;
    return true;
  }

  queueOf(clientId: number): ClientQueue {
    let queue = this.#queues.get(clientId);
    if (queue === undefined) this.#queues.set(clientId, (queue = new ClientQueue(clientId)));
    return queue;
  }

  /** Forgets what waits for the client. The receiver is told to forget what it has got of that. */
  drop(clientId: number): void {
    const message = this.#queues.get(clientId)?.next;
    this.#queues.delete(clientId);
    this.#held.delete(clientId);
    if (message === undefined || message.offset === 0) return;
    this.#countBegun(message.sizeBytes, -1);
    this.#link.send(frameType.proxyPart, [clientId, 0, 0, 0]);
  }

  /** Returns whether any part has been sent. */
  send(nowMs: number, ignored: IgnoredPauses = "none"): boolean {
    const { window } = this;
    const before = window.transitBytes;
    const drained = new Set<() => void>();
    window.forgetIfOld(nowMs);
    const partBytes = Math.min(partBytesMax, Math.floor(window.sizeBytes / partsPerWindow));
    for (let skipped = 0; skipped < this.#queues.size && window.transitBytes < window.sizeBytes;) {
      const queue = this.#queues.values().next().value!;
      const maySend = this.#keepsTurn(queue) || !isHeldBack(queue, ignored);
      const hasSent = maySend && this.#sendPart(queue, partBytes);
      if (!this.#keepsTurn(queue)) this.#queues.delete(queue.clientId);
      if (queue.isPaused || queue.sizeBytes > 0) this.#queues.set(queue.clientId, queue);
      if (hasSent) window.measure(nowMs);
      if (hasSent && queue.partSent !== null) drained.add(queue.partSent);
      if (hasSent) skipped = 0;
      else if (this.#queues.has(queue.clientId)) skipped++;
    }
    const isWaiting = this.#queues.size > 0 && window.transitBytes >= window.sizeBytes;
    const sentBytes = window.transitBytes - before;
    this.#passBytes = isWaiting ? Math.min(this.#passBytes + sentBytes, window.sizeBytes / 2) : Infinity;
    for (const partSent of drained) partSent();
    return window.transitBytes > before;
  }

  /**
   * While the receiver holds more incomplete messages than it can afford, the message at hand is completed before another begins, even if
   * its client is paused. So the receiver holds at most one message more than that, for any number of clients.
   */
  #keepsTurn({ begunBytes }: ClientQueue): boolean {
    const isCollected = begunBytes > 0 && begunBytes < largeMessageBytesMin;
    return isCollected && this.#collectedBytes > this.window.affordableBytes;
  }

  #countBegun(sizeBytes: number, sign: 1 | -1): void {
    this.#begunBytes += sign * sizeBytes;
    if (sizeBytes < largeMessageBytesMin) this.#collectedBytes += sign * sizeBytes;
  }

  /** The receiver keeps each begun message in memory. One waits only for those of about its size, which do not delay it much. */
  #awaitsSimilar(clientId: number, sizeBytes: number): boolean {
    if (sizeBytes < partBytesMax) return false;
    // A message that is held must not be passed by the ones that it would have to wait for.
    for (const [heldId, heldBytes] of this.#held) {
      if (heldId === clientId) break;
      if (isSimilar(heldBytes, sizeBytes) && this.#queues.get(heldId)?.isPaused === false) return true;
    }
    if (this.#begunBytes < similarBytesMax) return false;
    let similarBytes = 0;
    for (const { begunBytes, isPaused } of this.#queues.values())
      if (!isPaused && isSimilar(begunBytes, sizeBytes)) similarBytes += begunBytes;
    return similarBytes >= similarBytesMax;
  }

  #sendPart(queue: ClientQueue, bytesMax: number): boolean {
    const message = queue.next;
    if (message === undefined) return false;
    const { count, offset, pushedBytes, sizeBytes } = message;
    if (offset === 0) {
      if (pushedBytes > this.pushedBytes - this.queuedBytesOf(pushesId)) return false;
      const { clientId } = queue;
      if (this.#begunBytes + sizeBytes > this.#begunBytesMax || this.#awaitsSimilar(clientId, sizeBytes)) {
        this.#held.set(clientId, sizeBytes);
        return false;
      }
      this.#held.delete(clientId);
      this.#countBegun(sizeBytes, 1);
    }
    const part = queue.takePart(bytesMax);
    if (message.offset === sizeBytes) this.#countBegun(sizeBytes, -1);
    this.window.sent(part.length);
    this.#link.send(frameType.proxyPart, [queue.clientId, offset, sizeBytes, count], [part]);
    return true;
  }
}

function isHeldBack({ isPaused, isPauseFirm }: ClientQueue, ignored: IgnoredPauses): boolean {
  return isPaused && (ignored === "none" || (ignored === "not-firm" && isPauseFirm));
}

function isSimilar(oneBytes: number, otherBytes: number): boolean {
  return oneBytes <= 2 * otherBytes && 2 * oneBytes >= otherBytes;
}
