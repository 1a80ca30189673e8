// What a client's next command has to wait for: the answer to one that takes any time. Either a local command answers when
// something has happened elsewhere, or the node has a request that may wait for a key; and nobody knows at first whether it will.

import type { Request } from "../../node/requests/request.ts";

/**
 * A client that ends its side this long after its last command has gone. Before that it may be one of those that send all they have to
 * say, end their side, and read the answers, as `nc` does.
 */
const endOfInputMs = 10;

/** Owned by one client. */
export class ClientWait {
  /** A local command has yet to answer. */
  isForLater = false;
  /** What it stands for is a command that the node executes as fast as any other. */
  isForwarding = false;
  /** Has found nothing, and waits for somebody to bring it. */
  isForKeys = false;
  /** Its next command is held by CLIENT PAUSE. */
  isForPause = false;
  /** The request that may wait for a key, or that changes what the client may do next. */
  #request: Request | null = null;
  #hasGone = false;
  /** What goes on when the answer is there that is waited for. */
  #afterLater: (() => void) | null = null;
  /** Who wants to know whether the request waits. */
  #curious: (() => void)[] = [];

  /** The client waits for something, of whichever kind. */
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

  /** The client has gone, and its request takes something away: that must not be for nobody. */
  get popsForGoneClient(): boolean {
    return this.#hasGone && this.#request?.command.requeue !== undefined;
  }

  /** The client has ended its side of the connection, so long after its last command. */
  inputEnded(idleMs: number): void {
    this.#hasGone = idleMs > endOfInputMs;
  }

  /** The node has taken `request`. */
  began(request: Request): void {
    const { command } = request;
    const answersLater = command.queriedIndex !== undefined || command.waits?.(request.args) === true;
    if (command.isAwaitedHere === true || answersLater) this.#request = request;
  }

  /** The request waits for a key. */
  forKeys(): void {
    this.isForKeys = true;
    this.#tell();
  }

  /** `request` has its answer, or is about to begin anew; null when the client has gone. */
  ended(request: Request | null): void {
    if (request !== null && request !== this.#request) return;
    this.#request = null;
    this.isForKeys = false;
    this.#tell();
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

  /** The answer is there; gives what is to follow it. */
  endLater(): (() => void) | null {
    this.isForLater = false;
    // The answer itself may leave something to go on with, when one of its parts comes later still.
    const goOn = this.#afterLater;
    this.#afterLater = null;
    return goOn;
  }
}
