// The commands of one connection, from when they are parsed until their replies are written. Each command that has started has a place.
// Replies leave from the front, so a reply that is known early waits in its place and holds up no later command:
//
//   front                                        back     not started
//   SET a 1     PING         MULTI   INCR b   EXEC        INFO
//   (request)   (in turn)    +OK     +QUEUED  (request)
//
// A request is its own place. The node answers the requests of a client in their order, and writes the reply straight to the output. Only
// while another kind of place waits at the front does the reply go aside, into a place that keeps it.
//
// When a request comes back unexecuted, so do all later ones, and the client has seen no reply to any command behind it. These commands
// lose their places and start again.
//
// Nothing re-enters the queue. While a command is dispatched or a place writes its reply, the queue is busy: no other command starts, no
// other place writes, and a returned request or the end of the connection takes effect afterwards (`whenIdle`).

import { argumentsOf, type GivenArguments, stringsOf } from "../../base/argument-views.ts";
import { assert } from "../../base/assert.ts";
import { Request } from "../../engine/requests/request.ts";

/** The place of a command whose reply the node does not write to the output itself. */
export interface Place {
  /** The request that the command has made; null for one that this process answers by itself. */
  readonly request: Request | null;
  /** For one without a request: the command, as it is to start again. */
  readonly args?: GivenArguments;
  /** Whether the reply can be written, now that all earlier ones have been. If not, `advance` is called when that changes. */
  isReady(): boolean;
  writeReply(): void;
}

/** The ways on which requests keep their order, so that several can be under way. Any other request is `alone`. */
export type SharedWay = "serve" | "forward" | "shards";

/** What the queue needs of its client. */
export interface QueueOwner {
  /** The reply of a `Place` has been written. */
  replyWritten(): void;
  /** Puts the session back to where it was before `request` started. Returns the command that has made the request. */
  undo(request: Request): readonly string[];
}

/** What a place takes besides the arguments of its command. */
const placeBytes = 64;
/** Larger arrays are freed when the queue is empty. */
const keptCapacity = 256;

/** All operations but iteration are O(1), amortized. */
export class CommandQueue {
  /** The commands that have started and have no reply yet, and how many of them are requests. */
  length = 0;
  requestCount = 0;
  /** A write has started since there were no requests. */
  hasWrites = false;
  /** The size of these commands. */
  sizeBytes = 0;
  /** The way of the requests. It counts only while there are some. */
  way: SharedWay | "alone" = "alone";
  /** A reply that is written now is not the next in order. */
  writesAside = false;
  /** Parsed commands that wait for their start. The next one is the last. */
  readonly unstarted: GivenArguments[] = [];
  readonly #owner: QueueOwner;
  /** Rings, whose length is a power of two. */
  #places: (Request | Place | undefined)[] = [];
  #sizes: number[] = [];
  #head = 0;
  /** So many places from the front have no request that awaits its reply. */
  #keptCount = 0;
  /** Requests that have come back, while later ones have not yet. */
  #returned: Set<Request> | null = null;
  #activity: "idle" | "dispatch" | "reply" = "idle";
  readonly #postponed: (() => void)[] = [];

  constructor(owner: QueueOwner) {
    this.#owner = owner;
  }

  get isEmpty(): boolean {
    return this.length === 0;
  }

  /** Requests are coming back. Nothing starts until all have. */
  get isReturning(): boolean {
    return this.#returned !== null;
  }

  /** The size of `unstarted`. */
  get unstartedBytes(): number {
    let bytes = 0;
    for (const args of this.unstarted) for (const arg of argumentsOf(args)) bytes += arg.length;
    return bytes;
  }

  get front(): Request | Place | undefined {
    return this.length === 0 ? undefined : this.#places[this.#head];
  }

  /** Whether a command that takes `way` keeps its order if it starts now. */
  admits(way: SharedWay | "alone"): boolean {
    if (this.length === 0) return true;
    return way !== "alone" && (this.requestCount === 0 || way === this.way);
  }

  get isIdle(): boolean {
    return this.#activity === "idle";
  }

  /** Runs `action` now, or as soon as the dispatch or the reply under way has returned. */
  whenIdle(action: () => void): void {
    if (this.isIdle) action();
    else this.#postponed.push(action);
  }

  /** The queue is busy until `leave`. After a dispatch, the caller also has to `advance` it. */
  enter(activity: "dispatch" | "reply"): void {
    assert(this.isIdle, "nothing to re-enter a connection's queue");
    this.#activity = activity;
  }

  leave(): void {
    this.#activity = "idle";
    while (this.#postponed.length > 0) this.#postponed.shift()!();
  }

  /** A command of `sizeBytes` has started. */
  push(place: Request | Place, sizeBytes: number): void {
    if (this.length === this.#places.length) this.#grow();
    const at = this.#indexOf(this.length++);
    this.#places[at] = place;
    this.sizeBytes += this.#sizes[at] = sizeBytes + placeBytes;
    const request = requestOf(place);
    if (request !== null) this.requestCount++;
    if (request?.isWrite === true) this.hasWrites = true;
    if (this.length === 1 && !(place instanceof Request)) this.writesAside = true;
  }

  /** The reply to `request` has been written to the output. */
  answered(request: Request): void {
    // The place that has written it is removed afterwards.
    if (this.#activity === "reply") return;
    assert(this.front === request, "the requests of a client to be answered in their order");
    this.#shift();
    if (this.length > 0 && !(this.front instanceof Request)) this.advance();
  }

  /** The reply to `request` has been written aside, and `place` keeps it. */
  keep(request: Request, place: Place): void {
    while (this.#keptCount < this.length && !(this.#at(this.#keptCount) instanceof Request))
      this.#keptCount++;
    assert(this.#at(this.#keptCount) === request, "the requests of a client to be answered in their order");
    this.#places[this.#indexOf(this.#keptCount++)] = place;
  }

  /** Writes the replies that are next in order, as far as they are known. */
  advance(): void {
    while (this.#activity !== "reply") {
      const { front } = this;
      this.writesAside = front !== undefined && !(front instanceof Request);
      if (front === undefined || front instanceof Request || !this.isIdle || !front.isReady()) return;
      this.writesAside = false;
      this.enter("reply");
      front.writeReply();
      this.#shift();
      this.leave();
      this.#owner.replyWritten();
    }
  }

  /** `request` was not executed. It starts again, with all commands behind it, once the later requests have come back too. */
  takeBack(request: Request): void {
    const returned = (this.#returned ??= new Set()).add(request);
    while (returned.size > 0) {
      assert(this.length > 0, "a returned request to have a place");
      const place = this.#at(this.length - 1)!;
      if (place instanceof Request && !returned.delete(place)) return;
      assert(place instanceof Request || place.request === null, "no reply behind a returned request");
      this.dropNewest();
      this.unstarted.push(place instanceof Request ? this.#owner.undo(place) : stringsOf(place.args!));
    }
    this.#returned = null;
    this.#keptCount = Math.min(this.#keptCount, this.length);
  }

  /** Takes away the place of the newest command. */
  dropNewest(): void {
    assert(this.isIdle, "no command to lose its place during a dispatch or a reply");
    this.#remove(this.#indexOf(this.length - 1));
  }

  /** The client has gone. Only commands for several shards keep their places, because they are still sent in their order. */
  close(): void {
    this.unstarted.length = 0;
    if (this.way === "shards") return;
    while (this.length > 0) this.dropNewest();
    this.writesAside = false;
  }

  /** From the front to the back. */
  *[Symbol.iterator](): Generator<Request | Place> {
    for (let offset = 0; offset < this.length; offset++) yield this.#at(offset)!;
  }

  #at(offset: number): Request | Place | undefined {
    return this.#places[this.#indexOf(offset)];
  }

  #indexOf(offset: number): number {
    return (this.#head + offset) & (this.#places.length - 1);
  }

  #shift(): void {
    const at = this.#head;
    this.#head = this.#indexOf(1);
    if (this.#keptCount > 0) this.#keptCount--;
    this.#remove(at);
  }

  #remove(at: number): void {
    if (requestOf(this.#places[at]!) !== null && --this.requestCount === 0) this.hasWrites = false;
    this.#places[at] = undefined;
    this.sizeBytes -= this.#sizes[at]!;
    if (--this.length > 0 || this.#places.length <= keptCapacity) return;
    this.#places = [];
    this.#sizes = [];
    this.#head = 0;
  }

  #grow(): void {
    const length = Math.max(2, 4 * this.length);
    const isUsed = (offset: number): boolean => offset < this.length;
    this.#sizes = Array.from({ length }, (_, at) => (isUsed(at) ? this.#sizes[this.#indexOf(at)]! : 0));
    this.#places = Array.from({ length }, (_, at) => (isUsed(at) ? this.#at(at) : undefined));
    this.#head = 0;
  }
}

function requestOf(place: Request | Place): Request | null {
  return place instanceof Request ? place : place.request;
}
