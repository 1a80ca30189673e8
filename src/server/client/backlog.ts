// Limits what the small requests and pipelines of all connections take together. The input window and the pace limit only what one
// connection has, and a thousand connections have a thousand times that.
//
//   commands   While the process has `commandsMax` commands under way, a connection gets no more than an equal share of them. The limit
//              follows the memory, and also how many were answered lately, so that a slow leader has few to hold for each gateway.
//   input      A single read may bring 512 kB. So once the requests that wait or are under way have used their share of the memory, all
//              sockets are paused until some of these requests are answered. That may take long, as during CLIENT PAUSE. So a socket is
//              still read if its connection has little input, and if its client has disconnected.
//   order      The sockets that were read longest ago are resumed first. But a read mostly ends within a request. While such incomplete
//              requests exceed their share, their connections keep their places, and so finish before further ones begin.

import type { Clock } from "../../base/clock.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";
import { platform } from "../../platform/platform.ts";
import type { CommandQueue } from "./command-queue.ts";
import { freeInputBytes } from "./input-window.ts";

/** What the backlog needs of a connection. */
export interface BacklogSource {
  /** As in `WindowedInput`. */
  readonly expectedBytes: number;
  readonly fileDescriptor: number;
  /** The result of `BacklogPart.mayRead` may have changed. */
  backlogChanged(): void;
}

/** The shares of the memory that is left, which the commands, the input and the incomplete requests may take. */
const shares = { commands: 1 / 8, input: 1 / 3, incomplete: 1 / 8 } as const;
/** The sockets are resumed at this share of the limit on the input. */
const resumedShare = 3 / 4;
const commandCounts = { min: 1024, max: 16_384 } as const;
/** A small command under way takes about so much, with its garbage. One in the queues for several shards has more objects. */
const commandBytes = { plain: 1024, shards: 4096 } as const;
/** A command counts once more for so many of its bytes, which are copied about twice. */
const weightBytes = 512;
/** The input window limits what a connection has beyond this. */
const weighedBytesMax = 1024 * 1024;
/** The limit can still grow if a round trip takes half as long. */
const periodMs = 500;
const inputBytesMin = 2 * 1024 * 1024;
/** So much input counts as little; for a poll, also this share of the memory that is left. */
const smallInputBytes = 4096;
const smallInputShare = 1 / 512;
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

  /** How many commands the leaders answer in a period, within `commandCounts`. */
  get commandsMax(): number {
    const answeredCount = Math.max(this.#answeredCount, this.#earlierAnsweredCount);
    return Math.max(commandCounts.min, Math.min(commandCounts.max, answeredCount));
  }

  /** How many commands of `bytes` their share of the memory holds. */
  fittingCountOf(bytes: number): number {
    return Math.max(commandCounts.min, (this.#memory.spareBytes * shares.commands) / bytes);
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
    return Math.max(inputBytesMin, this.#memory.spareBytes * shares.input);
  }

  add(part: BacklogPart): void {
    this.#parts.add(part);
  }

  remove(part: BacklogPart): void {
    this.#parts.delete(part);
  }

  get hasManyIncomplete(): boolean {
    return this.incompleteBytes > this.#memory.spareBytes * shares.incomplete;
  }

  moveToBack(part: BacklogPart): void {
    if (this.#parts.delete(part)) this.#parts.add(part);
  }

  addInput(bytes: number): void {
    this.#bytes += bytes;
    if (this.isFull ? this.#bytes < this.#bytesMax * resumedShare : bytes > 0 && this.#bytes > this.#bytesMax)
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
      if (this.isFull && this.#bytes < this.#bytesMax * resumedShare) this.#setFull(false);
      if (this.isFull) this.#poll();
      this.#pollLater();
    });
  }

  #poll(): void {
    const { spareBytes } = this.#memory;
    let leftBytes = spareBytes * shares.incomplete;
    for (const part of this.#parts)
      leftBytes -= part.poll(Math.max(smallInputBytes, Math.min(leftBytes, spareBytes * smallInputShare)));
  }
}

type UnderWay = Pick<CommandQueue, "length" | "sizeBytes" | "way">;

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

  /** Whether another command may start while those of `queue` are under way. */
  allowsMore(queue: UnderWay): boolean {
    const backlog = this.#backlog;
    const commandCount = weightedCountOf(queue);
    const fittingCount = backlog.fittingCountOf(commandBytesOf(queue));
    const commandsMax = Math.min(backlog.commandsMax, fittingCount);
    const totalCount = backlog.commandCount - this.#commandCount + commandCount;
    if (totalCount < commandsMax) return true;
    // Those that came first may have more than their shares, so the sum needs a limit of its own.
    return commandCount * (backlog.busyCount + 1) < commandsMax && totalCount < 2 * fittingCount;
  }

  /** `queue` is null while the client is blocked. `bytes` is the size of the requests that need no help from the client or from others. */
  update(queue: UnderWay | null, bytes: number): void {
    if (!this.#hasEnded) this.#record(queue === null ? 0 : weightedCountOf(queue), bytes);
  }

  /** To be called before further commands start, which would hide how many were answered. */
  countAnswered(queue: UnderWay): void {
    const commandCount = weightedCountOf(queue);
    if (commandCount < this.#commandCount) this.#record(commandCount, this.#bytes);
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

  /** Lets the socket be read once if the connection then has at most `bytesMax`. Returns how much that read will bring. */
  poll(bytesMax: number): number {
    const isAsked = !this.#isPolled && this.#bytes <= bytesMax;
    const bytes = isAsked ? platform.unreadBytes(this.#source.fileDescriptor) : null;
    if (bytes === null || this.#bytes + bytes > bytesMax) return 0;
    this.setPolled(true);
    return bytes;
  }

  setPolled(isPolled: boolean): void {
    this.#isPolled = isPolled;
    this.#source.backlogChanged();
  }
}

/** The memory that each small command of `queue` takes. */
export function commandBytesOf({ way }: UnderWay): number {
  return way === "shards" ? commandBytes.shards : commandBytes.plain;
}

function weightedCountOf({ length, sizeBytes }: UnderWay): number {
  return length + Math.floor(Math.min(sizeBytes, weighedBytesMax) / weightBytes);
}
