// The memory that a node's main thread and its heartbeat thread share: whether the main one gets on, and for every link what may
// be said there in its place.
//
//   main thread         the link is taken ──► it writes to the socket ──► the link is free (only whole frames have left)
//   heartbeat thread    it speaks ──► the links that are free: their frames leave ──► it speaks no more
//
// Each says what it is about to do before it looks at what the other does (Dekker's way), so no frame ever begins in the middle
// of another. Memory accesses through `Atomics` are in one order for all.

import { assert } from "../../base/assert.ts";

/** Positions of what concerns the whole process, in words of 32 bits. */
const turnsAt = 0;
const restingAt = 1;
const speakingAt = 2;
const intervalAt = 3;
const signsAt = 4;
const ordersAt = 5;
/** Positions within a link's part. */
const socketAt = 0;
const freeAt = 1;
const lengthAt = 2;
const frameAt = 3;

const headWords = 16;
const linkWords = 64;
/** Three links in each direction to 42 other nodes. */
const linksMax = 256;
/** Longest frame that can be said. */
const frameBytesMax = (linkWords - frameAt) * 4;

/** How long the main thread waits at most before it looks again whether the other still speaks. */
const lookAgainMs = 1;

export class HeartbeatBoard {
  readonly memory: SharedArrayBuffer;
  readonly #words: Int32Array<SharedArrayBuffer>;
  readonly #bytes: Uint8Array<SharedArrayBuffer>;

  constructor(memory = new SharedArrayBuffer((headWords + linksMax * linkWords) * 4)) {
    this.memory = memory;
    this.#words = new Int32Array(memory);
    this.#bytes = new Uint8Array(memory);
  }

  // ── Main thread ─────────────────────────────────────────────────────────────────────────────────────────────────

  /** The main thread has got on. A heartbeat is due every `intervalMs`. */
  turned(intervalMs: number): void {
    Atomics.store(this.#words, intervalAt, intervalMs);
    Atomics.add(this.#words, turnsAt, 1);
  }

  /** Amid its work, the main thread gets on. Cheap: it may say so a million times a second. */
  progressed(): void {
    Atomics.add(this.#words, signsAt, 1);
  }

  /** While the node rests, the other thread sleeps. */
  setResting(isResting: boolean): void {
    Atomics.store(this.#words, restingAt, isResting ? 1 : 0);
    if (!isResting) Atomics.notify(this.#words, restingAt);
  }

  /** The other thread has been sent an order. */
  ordered(): void {
    Atomics.add(this.#words, ordersAt, 1);
  }

  /**
   * Allocates a place for a link, or returns -1 if none is free. `socket` is a file descriptor, or the number of one of the heartbeat
   * thread's own links. The link starts as after `take`, so the heartbeat thread does not write to it before `free` is called.
   */
  add(socket: number): number {
    for (let link = headWords; link < this.#words.length; link += linkWords) {
      if (this.#words[link + socketAt] !== 0) continue;
      this.#words[link + freeAt] = 0;
      this.#words[link + lengthAt] = 0;
      Atomics.store(this.#words, link + socketAt, socket);
      return link;
    }
    return -1;
  }

  /** The link has ended; its socket may be closed on return. */
  remove(link: number): void {
    this.take(link);
    Atomics.store(this.#words, link + socketAt, 0);
  }

  /** On return the other thread says nothing on this link, until it is free. */
  take(link: number): void {
    Atomics.store(this.#words, link + freeAt, 0);
    while (Atomics.load(this.#words, speakingAt) !== 0) Atomics.wait(this.#words, speakingAt, 1, lookAgainMs);
  }

  /** All that was written on this link is whole frames. */
  free(link: number): void {
    Atomics.store(this.#words, link + freeAt, 1);
  }

  /** What is said on a link that is taken now, once it is free. */
  setFrame(link: number, frame: Uint8Array): void {
    assert(frame.length <= frameBytesMax, "a frame of a heartbeat's size");
    this.#bytes.set(frame, (link + frameAt) * 4);
    this.#words[link + lengthAt] = frame.length;
  }

  // ── Heartbeat thread ────────────────────────────────────────────────────────────────────────────────────────────

  /** How often the main thread has got on so far, modulo 2^32. */
  get turns(): number {
    return Atomics.load(this.#words, turnsAt);
  }

  /** How often it has said amid its work that it gets on, modulo 2^32. */
  get signs(): number {
    return Atomics.load(this.#words, signsAt);
  }

  get intervalMs(): number {
    return Atomics.load(this.#words, intervalAt);
  }

  /** How many orders have been sent so far, modulo 2^32. */
  get orders(): number {
    return Atomics.load(this.#words, ordersAt);
  }

  get isResting(): boolean {
    return Atomics.load(this.#words, restingAt) !== 0;
  }

  /** Sleeps for `pauseMs`, and for as long as the node rests. */
  sleep(pauseMs: number): void {
    Atomics.wait(this.#words, restingAt, 0, pauseMs);
    while (Atomics.load(this.#words, restingAt) !== 0) Atomics.wait(this.#words, restingAt, 1);
  }

  /** Calls `send` with the socket and the frame of each link that is free; the frame is valid during the call. */
  speak(send: (socket: number, frame: Uint8Array) => void): void {
    const words = this.#words;
    Atomics.store(words, speakingAt, 1);
    try {
      for (let link = headWords; link < words.length; link += linkWords) {
        if (Atomics.load(words, link + freeAt) === 0) continue;
        const start = (link + frameAt) * 4;
        const socket = Atomics.load(words, link + socketAt);
        send(socket, this.#bytes.subarray(start, start + words[link + lengthAt]!));
      }
    } finally {
      // Whatever happens here, the main thread must not wait for it for ever.
      Atomics.store(words, speakingAt, 0);
      Atomics.notify(words, speakingAt);
    }
  }
}
