// What a client's next command has to wait for: the reply to a command that may take any time. That is a local command that answers later,
// or a request that may block on a key. Whether a request blocks is known only when it has run.

import type { ByteRange } from "../../base/byte-range.ts";
import type { Request } from "../../engine/requests/request.ts";
import type { BlockingCall } from "./blocking-call.ts";

/**
 * A client that has disconnected looks the same as one that sends its commands, ends its input, and then reads the replies, as `nc` does.
 * Both get their replies, as from Redis. But a client that waited for longer than this before it ended its input has probably given up, if
 * its commands were also held up by a pause or an outage. A pop must then take nothing.
 */
const endOfInputMs = 10;
/** Commands that have no replies after this long count as held up by an outage. */
export const outageMsMin = 1000;

/** Owned by one client. */
export class ClientWait {
  /** A local command has yet to answer. */
  isForLater = false;
  /** The local command has been forwarded as a data command, so its reply does not take long. */
  isForwarding = false;
  /** The local command has sent a write, which may have changed the client's own user. It holds until the whole reply is written. */
  isForWrite = false;
  /** The local command is a blocking one, such as WAIT, so its reply may never come. */
  isBlockingLocal = false;
  /** The request is blocked on keys. */
  isForKeys = false;
  /** The client's command has been blocked on keys, although it may have been taken back since. */
  hasBlocked = false;
  /** The node is about to exit, and ends the requests that are blocked, or that have yet to run on several shards. */
  isEndedByShutdown = false;
  /** Its next command is held by CLIENT PAUSE. */
  isForPause = false;
  /** Under `standalone yes`: its blocking command, whether that is held or under way. */
  blocking: BlockingCall | null = null;
  /** Since its last input, a command has waited for a leader or for the end of a pause, or for `outageMsMin`. */
  isDelayed = false;
  /** It has given up while CLIENT PAUSE held its command, so no further pop of it starts, whether that would block or not. */
  hasLeftDuringPause = false;
  /** The request that may wait for a key, or that changes what the client may do next. */
  #request: Request | null = null;
  #hasEndedLate = false;
  /** Called after the reply that the client waits for. */
  #afterLater: (() => void) | null = null;
  /** The callbacks of `whenKnown`. */
  #curious: (() => void)[] = [];

  /** The client is blocked on keys, or waits for a reply that may take any time. */
  get isForOthers(): boolean {
    return this.isForKeys || (this.isForLater && !this.isForwarding);
  }

  /** The request that waits for keys; null when none does. */
  get blocked(): Request | null {
    return this.isForKeys ? this.#request : null;
  }

  /** A request is under way that everything else of the client has to wait for. */
  get isForRequest(): boolean {
    return this.#request !== null;
  }

  /** The client has disconnected, and its request would pop an element, which would then be lost. */
  get popsForGoneClient(): boolean {
    return this.#hasEndedLate && this.isDelayed && this.#request?.command.requeue !== undefined;
  }

  /** The client has ended its input, `idleMs` after its last command. */
  inputEnded(idleMs: number): void {
    this.#hasEndedLate = idleMs > endOfInputMs;
    this.hasLeftDuringPause ||= this.#hasEndedLate && this.isForPause;
  }

  /** The node has taken `request`. */
  began(request: Request): void {
    const { command } = request;
    const answersLater = command.queriedIndex !== undefined || command.waits?.(request.args) === true;
    if (command.isAwaitedHere === true || answersLater) this.#request = request;
  }

  /** The request waits for a key. */
  forKeys(): void {
    this.isForKeys = this.hasBlocked = true;
    this.#tell();
    this.blocking?.attempt();
  }

  /** `request` will be dispatched again. */
  takenBack(request: Request): void {
    if (request !== this.#request) return;
    this.isDelayed = true;
    if (this.blocking !== null) this.blocking.isDelayed = true;
    this.#request = null;
    this.isForKeys = false;
    this.#tell();
  }

  /** Another node's reply to `request` is about to be passed on. */
  replied(request: Request, encoded: Uint8Array | ByteRange, protocol: 2 | 3): void {
    if (request === this.#request) this.blocking?.replied(encoded, protocol);
  }

  /** `request` has been answered; null when the client has disconnected. */
  ended(request: Request | null): void {
    if (request !== null && request !== this.#request) return;
    this.#request = null;
    this.isForKeys = false;
    this.commandEnded();
    this.#tell();
  }

  /** The command at hand has its reply. */
  commandEnded(): void {
    const { blocking } = this;
    this.hasBlocked = false;
    this.blocking = null;
    blocking?.end();
  }

  /** Calls `then` once the request under way waits for a key, or has ended; at once when there is none. */
  whenKnown(then: () => void): void {
    if (this.#request === null || this.isForKeys) then();
    else this.#curious.push(then);
  }

  #tell(): void {
    if (this.#curious.length > 0) for (const then of this.#curious.splice(0)) then();
  }

  /** If an answer is to come later: has `goOn` called right after it, and returns true. */
  afterLater(goOn: () => void): boolean {
    if (this.isForLater) this.#afterLater = goOn;
    return this.isForLater;
  }

  /** The reply has arrived. Returns the callback of `afterLater`. */
  endLater(): (() => void) | null {
    this.isForLater = this.isBlockingLocal = false;
    // Writing the reply may set a new callback, if one of its parts comes later still.
    const goOn = this.#afterLater;
    this.#afterLater = null;
    return goOn;
  }
}
