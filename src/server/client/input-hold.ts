// Slows down a sender whose commands have to wait: while more than a little of its input has piled up, the socket is not
// read, so the kernel's buffers fill and TCP holds the sender back.
//
// Many clients send a whole pipeline before they read. If the commands wait for such a client to read, both sides would wait for ever. So more
// may pile up from a client that has taken no reply for a while.

/** Input that may pile up before the socket is paused. */
const heldBytesMax = 256 * 1024;

export interface Pausable {
  pause(): void;
  resume(): void;
}

export class InputHold {
  readonly #socket: Pausable;
  isPaused = false;
  /** Input that may pile up beyond the usual amount. */
  extraBytes = 0;

  constructor(socket: Pausable) {
    this.#socket = socket;
  }

  /** To be told after each round of processing whether input waits, how much there is, and whether the window is closed for it. */
  update(waits: boolean, bufferedBytes: number, lacksWindow: boolean): void {
    const pause = lacksWindow || (waits && bufferedBytes > heldBytesMax + this.extraBytes);
    if (pause === this.isPaused) return;
    this.isPaused = pause;
    if (pause) this.#socket.pause();
    else this.#socket.resume();
  }
}
