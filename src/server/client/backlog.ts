// Limits what the small requests and pipelines of all connections take together. The input window and the pace limit only what one
// connection has, and a thousand connections have a thousand times that.
//
//   commands   While the process has `commandsMax` commands under way, a connection gets no more than an equal share of them. The limit
//              follows the memory, and also how many were answered lately, so that a slow leader has few to hold for each gateway.
//   input      A single read may bring 512 kB. So once the requests that wait or are under way have used their share of the memory, all
//              sockets are paused until half of these requests are answered. Meanwhile a connection that waits for no reply is still
//              read if only a little has arrived for it.
//   order      The sockets that were read longest ago are resumed first. But a read mostly ends within a request. While such incomplete
//              requests exceed the same share, their connections keep their places, and so finish before further ones begin.

import type { Clock } from "../../base/clock.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";
import { platform } from "../../platform/platform.ts";
import { freeInputBytes } from "./input-window.ts";

/** What the backlog needs of a connection. */
export interface BacklogSource {
  /** As in `WindowedInput`. */
  readonly expectedBytes: number;
  readonly fileDescriptor: number;
  /** The result of `BacklogPart.mayRead` may have changed. */
  backlogChanged(): void;
}

/** The commands and the input may each take this share of the memory that is left. */
const memoryShare = 1 / 8;
const commandCounts = { min: 1024, max: 16_384 } as const;
/** A small command under way takes about so much, with its garbage. */
const commandBytes = 1024;
/** The limit can still grow if a round trip takes half as long. */
const periodMs = 500;
const inputBytesMin = 2 * 1024 * 1024;
/** So much input counts as a little. */
const smallInputBytes = 4096;
const pollMsMin = 5;
/** A poll takes about 1 µs for each connection, so this keeps it at a tenth of the time. */
const pollMsPerConnection = 0.01;

/** One for each server. Pausing, resuming and polling are O(connections), and all else is O(1). */
export class Backlog {
  /** The sockets are paused. */
  isFull = false;
  commandCount = 0;
  /** The connections that have commands under way. */
  busyCount = 0;
  incompleteBytes = 0;
  #bytes = 0;
  /** In the order in which they are resumed. */
  readonly #parts = new Set<BacklogPart>();
  readonly #clock: Pick<Clock, "after" | "monotonicMs">;
  readonly #memory: MemoryBudget;
  #isPolling = false;
  /** The commands that were answered in this period. */
  #answeredCount = 0;
  /** Those of the last period, if many were under way at its beginning and its end. Otherwise it says nothing about the leader's speed. */
  #earlierAnsweredCount = Infinity;
  #beganBusy = false;
  #periodBeganMs = -Infinity;

  constructor(clock: Pick<Clock, "after" | "monotonicMs">, memory: MemoryBudget) {
    this.#clock = clock;
    this.#memory = memory;
  }

  get commandsMax(): number {
    const fittingCount = (this.#memory.spareBytes * memoryShare) / commandBytes;
    const answeredCount = Math.max(this.#answeredCount, this.#earlierAnsweredCount);
    return Math.max(commandCounts.min, Math.min(commandCounts.max, fittingCount, answeredCount));
  }

  addCommands(count: number): void {
    if (count < 0) this.#recordAnswers(-count);
    this.commandCount += count;
  }

  #recordAnswers(count: number): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#periodBeganMs >= periodMs) {
      const isBusy = this.commandCount >= commandCounts.min / 2;
      this.#earlierAnsweredCount = isBusy && this.#beganBusy ? this.#answeredCount : Infinity;
      this.#answeredCount = 0;
      this.#periodBeganMs = nowMs;
      this.#beganBusy = isBusy;
    }
    this.#answeredCount += count;
  }

  get #bytesMax(): number {
    return Math.max(inputBytesMin, this.#memory.spareBytes * memoryShare);
  }

  add(part: BacklogPart): void {
    this.#parts.add(part);
  }

  remove(part: BacklogPart): void {
    this.#parts.delete(part);
  }

  get hasManyIncomplete(): boolean {
    return this.incompleteBytes > this.#bytesMax;
  }

  moveToBack(part: BacklogPart): void {
    if (this.#parts.delete(part)) this.#parts.add(part);
  }

  addInput(bytes: number): void {
    this.#bytes += bytes;
    if (this.isFull ? this.#bytes < this.#bytesMax / 2 : bytes > 0 && this.#bytes > this.#bytesMax)
      this.#setFull(!this.isFull);
  }

  #setFull(isFull: boolean): void {
    this.isFull = isFull;
    for (const part of this.#parts) part.setPolled(false);
    this.#pollLater();
  }

  #pollLater(): void {
    if (!this.isFull || this.#isPolling) return;
    this.#isPolling = true;
    this.#clock.after(Math.max(pollMsMin, this.#parts.size * pollMsPerConnection), () => {
      this.#isPolling = false;
      this.#memory.measure();
      if (this.isFull && this.#bytes < this.#bytesMax / 2) this.#setFull(false);
      if (this.isFull) for (const part of this.#parts) part.poll();
      this.#pollLater();
    });
  }
}

/** What one connection has in the backlog. */
export class BacklogPart {
  readonly #backlog: Backlog;
  readonly #source: BacklogSource;
  #commandCount = 0;
  #bytes = 0;
  #incompleteBytes = 0;
  /** A poll has found a little input, which has not been read yet. */
  #isPolled = false;
  #hasHadTurn = false;
  #hasEnded = false;

  constructor(backlog: Backlog, source: BacklogSource) {
    this.#backlog = backlog;
    this.#source = source;
    backlog.add(this);
  }

  get mayRead(): boolean {
    return !this.#backlog.isFull || this.#isPolled || this.#hasEnded;
  }

  /** Whether another command may start, while the connection has `commandCount` under way. */
  allowsMore(commandCount: number): boolean {
    const backlog = this.#backlog;
    const { commandsMax } = backlog;
    const totalCount = backlog.commandCount - this.#commandCount + commandCount;
    return totalCount < commandsMax || commandCount * (backlog.busyCount + 1) < commandsMax;
  }

  /** `bytes` is the size of the requests that will be answered without any help from the client or from others. */
  update(commandCount: number, bytes: number): void {
    if (!this.#hasEnded) this.#record(commandCount, bytes);
  }

  #record(commandCount: number, bytes: number): void {
    const backlog = this.#backlog;
    backlog.addCommands(commandCount - this.#commandCount);
    backlog.busyCount += Math.sign(commandCount) - Math.sign(this.#commandCount);
    this.#commandCount = commandCount;
    // The input window limits a larger request.
    const expectedBytes = this.#hasEnded ? 0 : this.#source.expectedBytes;
    const incompleteBytes =
      expectedBytes > smallInputBytes && expectedBytes < freeInputBytes ? expectedBytes : 0;
    backlog.incompleteBytes += incompleteBytes - this.#incompleteBytes;
    this.#incompleteBytes = incompleteBytes;
    if (this.#hasHadTurn && bytes === 0 && (incompleteBytes === 0 || !backlog.hasManyIncomplete)) {
      this.#hasHadTurn = false;
      backlog.moveToBack(this);
    }
    const addedBytes = bytes - this.#bytes;
    this.#bytes = bytes;
    if (addedBytes !== 0) backlog.addInput(addedBytes);
  }

  /** `bytes` have been read from the socket. */
  received(bytes: number): void {
    this.#hasHadTurn ||= bytes > smallInputBytes;
    this.#isPolled = false;
  }

  /** The connection has ended, or belongs to another part of the node. */
  end(): void {
    this.#backlog.remove(this);
    this.#hasEnded = true;
    this.#record(0, 0);
  }

  poll(): void {
    if (this.#isPolled || this.#bytes > 0) return;
    const bytes = platform.unreadBytes(this.#source.fileDescriptor);
    if (bytes !== null && bytes > 0 && bytes <= smallInputBytes) this.setPolled(true);
  }

  setPolled(isPolled: boolean): void {
    this.#isPolled = isPolled;
    this.#source.backlogChanged();
  }
}
