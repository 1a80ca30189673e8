// Limits the requests of all clients that are in flight in a process: those that are arriving, and those that have no reply yet.
//
//   memory   A connection with much in flight claims what that will take, with its copies. While the claims exceed their share of what
//            the process has left, further connections are not read. A request that does not fit even alone is dropped, and gets OOM.
//   leader   While `sentBytesMax` are unanswered, large requests and long pipelines wait, because the leader may have less memory than this process.
//
// While others wait, a claim that has not been renewed for `claimMs` ends, so that a slow client or shard holds up nobody else.
// With little memory left, that of complete requests lasts while any are answered: on slow disks, they would otherwise pile up and fill it.

import type { Clock } from "../../base/clock.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";

/** What the window needs of a connection. */
export interface WindowedInput {
  /** The incomplete request: how much of it has arrived, and the least that it will have. */
  readonly arrivedBytes: number;
  readonly expectedBytes: number;
  /** Of the complete request that waits for its turn, and of those that have no reply yet. Whole numbers. */
  readonly unsentBytes: number;
  readonly sentBytes: number;
  /** Drops the incomplete request. */
  dropRequest(neededBytes: number, leftBytes: number): void;
  /** It has waited, and is to ask again. */
  windowOpened(): void;
}

interface Claim {
  /** 0 while the connection is not to be read, and after `claimMs`. */
  bytes: number;
  sentBytes: number;
  /** What it takes now. */
  readonly heldBytes: number;
  /** No large request is still arriving. */
  readonly isComplete: boolean;
  /** When it was granted, or the connection last had a reply or another `renewalBytes` of its request. */
  readonly sinceMs: number;
  readonly arrivedBytes: number;
}

type WindowClock = Pick<Clock, "after" | "endOfTurn" | "monotonicMs">;

/** The reserve pays for a connection that has less in flight. */
export const freeInputBytes = 64 * 1024;
/**
 * A request is read and joined. A node also puts it into an entry, and stores that. A gateway sends it from the joined strings:
 * 2.0 to 2.3 were measured there.
 */
export const requestCopies = { node: 4, gateway: 2.5 } as const;
/** At 20 ms for a write, that is 400 MB a second. */
const sentBytesMax = 8 * 1024 * 1024;
const claimMs = 1000;
const renewalBytes = 1024 * 1024;
/** A larger claim is not granted by an old measurement. An idle gateway may have none at all. */
const measuredBytesMin = 8 * 1024 * 1024;
/** With less than so many margins left, claims of complete requests end only when none has been answered for so long. */
const tight = { margins: 4, silenceMs: 5000 } as const;
/** Several claims get this share of what is left. A single one may get all. */
const sharedPart = 1 / 4;

/** One for each server. All operations are O(1), and O(waiting connections) when a claim ends. */
export class InputWindow {
  /** One of `requestCopies`. */
  readonly copies: number;
  readonly #clock: WindowClock;
  readonly #memory: MemoryBudget;
  readonly #claims = new Map<WindowedInput, Claim>();
  #claimedBytes = 0;
  #sentBytes = 0;
  #answeredMs = -Infinity;
  /** Oldest first. */
  readonly #waiting = new Set<WindowedInput>();
  #isPolling = false;
  #isOpening = false;
  #isScheduled = false;

  constructor(clock: WindowClock, memory: MemoryBudget, copies: number) {
    this.copies = copies;
    this.#clock = clock;
    this.#memory = memory;
  }

  /** Whether the connection's next request may begin. If not, it waits. */
  maySend(input: WindowedInput): boolean {
    if (this.#sentBytes < sentBytesMax || input.sentBytes + input.unsentBytes < freeInputBytes) return true;
    this.#wait(input);
    return false;
  }

  /** To be called when the connection's figures may have changed. False: its socket is not to be read, and it waits. */
  update(input: WindowedInput): boolean {
    const { arrivedBytes, expectedBytes, sentBytes, unsentBytes } = input;
    const wholeBytes = sentBytes + unsentBytes;
    if (expectedBytes + wholeBytes < freeInputBytes) {
      if (this.#claims.size > 0) this.#record(input, null);
      return true;
    }
    const old = this.#claims.get(input);
    const heldBytes = arrivedBytes + wholeBytes + sentBytes;
    const bytes = (expectedBytes + wholeBytes) * this.copies;
    const isKept = old !== undefined && bytes <= old.bytes && this.#memory.spareBytes >= 0;
    const isGranted = isKept || this.#grants(input, bytes - arrivedBytes, old?.bytes ?? 0);
    const sinceMs = isKept && !hasAdvanced(old, input) ? old.sinceMs : this.#clock.monotonicMs();
    const isComplete = expectedBytes < freeInputBytes;
    const claim = { bytes: isGranted ? bytes : 0, sentBytes, arrivedBytes, heldBytes, isComplete, sinceMs };
    this.#record(input, claim);
    if (!isGranted) this.#wait(input);
    return isGranted;
  }

  /** The connection has ended. */
  forget(input: WindowedInput): void {
    this.#waiting.delete(input);
    this.#record(input, null);
  }

  #grants(input: WindowedInput, bytes: number, ownBytes: number): boolean {
    const memory = this.#memory;
    if (bytes - ownBytes >= measuredBytesMin) memory.measure();
    const { spareBytes } = memory;
    const otherBytes = this.#claimedBytes - ownBytes;
    const isPlenty = otherBytes + bytes <= (spareBytes - memory.marginBytes) * sharedPart;
    if (isPlenty || (otherBytes === 0 && bytes <= spareBytes)) return true;
    const isNext = this.#waiting.size === 0 || this.#isOpening;
    if (isNext && otherBytes + bytes <= spareBytes * sharedPart) return true;
    // Memory may be free once other requests have their replies. But each connection that waits keeps one read.
    const { arrivedBytes, expectedBytes, sentBytes, unsentBytes } = input;
    if (expectedBytes < freeInputBytes || (spareBytes >= 0 && otherBytes + sentBytes + unsentBytes > 0))
      return false;
    const neededBytes = expectedBytes * this.copies;
    if (!memory.take(neededBytes - arrivedBytes))
      input.dropRequest(neededBytes, memory.spareBytes + arrivedBytes);
    return true;
  }

  #record(input: WindowedInput, claim: Claim | null): void {
    const old = this.#claims.get(input);
    if (claim === null) this.#claims.delete(input);
    else this.#claims.set(input, claim);
    const sentBytes = (claim?.sentBytes ?? 0) - (old?.sentBytes ?? 0);
    this.#claimedBytes += (claim?.bytes ?? 0) - (old?.bytes ?? 0);
    this.#sentBytes += sentBytes;
    this.#memory.transientBytes += (claim?.heldBytes ?? 0) - (old?.heldBytes ?? 0);
    if (sentBytes < 0) this.#answeredMs = this.#clock.monotonicMs();
    if (old !== undefined && (claim === null || sentBytes < 0)) this.#openSoon();
  }

  #wait(input: WindowedInput): void {
    this.#waiting.add(input);
    if (this.#isPolling) return;
    this.#isPolling = true;
    this.#clock.after(claimMs / 4, () => {
      this.#isPolling = false;
      this.#endOldClaims();
      this.#memory.measure();
      this.#open();
    });
  }

  #endOldClaims(): void {
    const nowMs = this.#clock.monotonicMs();
    const { marginBytes, spareBytes } = this.#memory;
    const isTight = spareBytes < tight.margins * marginBytes;
    for (const claim of this.#claims.values()) {
      const silentMs = nowMs - Math.max(claim.sinceMs, this.#answeredMs);
      if (nowMs - claim.sinceMs < claimMs || (isTight && claim.isComplete && silentMs < tight.silenceMs))
        continue;
      this.#claimedBytes -= claim.bytes;
      this.#sentBytes -= claim.sentBytes;
      claim.bytes = claim.sentBytes = 0;
    }
  }

  #openSoon(): void {
    if (this.#waiting.size === 0 || this.#isScheduled) return;
    this.#isScheduled = true;
    this.#clock.endOfTurn(() => {
      this.#isScheduled = false;
      this.#open();
    });
  }

  /** Those that still have to wait add themselves again, in their order. */
  #open(): void {
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    this.#isOpening = true;
    for (const input of waiting) input.windowOpened();
    this.#isOpening = false;
  }
}

function hasAdvanced(old: Claim, { arrivedBytes, sentBytes }: WindowedInput): boolean {
  if (sentBytes < old.sentBytes) return true;
  return Math.floor(arrivedBytes / renewalBytes) !== Math.floor(old.arrivedBytes / renewalBytes);
}
