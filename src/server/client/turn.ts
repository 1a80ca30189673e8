// What clients have to do at the end of a turn of the event loop: go on with input that had to wait, and send replies,
// once for all that a turn has brought.

import type { Clock } from "../../base/clock.ts";
import type { ClientConnection } from "./client-connection.ts";

/** What is used of a client. */
type TurnTaker = Pick<ClientConnection, "flushScheduled" | "processScheduled" | "flush" | "process">;

/**
 * How long sending may take before other sockets have their turn. Each client costs 5 µs and more: a message to ten thousand
 * subscribers would keep the heartbeats of the cluster waiting.
 */
const flushMsMax = 10;
/** After so many clients the clock is looked at. */
const flushStride = 64;

export class Turn<Taker extends TurnTaker = TurnTaker> {
  readonly #clock: Clock;
  readonly #beforeFlush: (client: Taker) => void;
  #toProcess: Taker[] = [];
  #toFlush: Taker[] = [];
  #scheduled = false;

  constructor(clock: Clock, beforeFlush: (client: Taker) => void = () => undefined) {
    this.#clock = clock;
    this.#beforeFlush = beforeFlush;
  }

  processLater(client: Taker): void {
    if (client.processScheduled) return;
    client.processScheduled = true;
    this.#toProcess.push(client);
    this.#schedule();
  }

  flushLater(client: Taker): void {
    if (client.flushScheduled) return;
    client.flushScheduled = true;
    this.#toFlush.push(client);
    this.#schedule();
  }

  /** Sends what is written by now: all of it, but in the next turn what would take longer than `msMax`. */
  flush(msMax = flushMsMax): void {
    const clients = this.#toFlush;
    if (clients.length === 0) return;
    this.#toFlush = [];
    const untilMs = clients.length > flushStride ? this.#clock.monotonicMs() + msMax : Infinity;
    for (let i = 0; i < clients.length; i++) {
      if (i > 0 && i % flushStride === 0 && this.#clock.monotonicMs() > untilMs) {
        this.#toFlush = clients.slice(i).concat(this.#toFlush);
        this.#schedule();
        return;
      }
      const client = clients[i] as Taker;
      client.flushScheduled = false;
      this.#beforeFlush(client);
      client.flush();
    }
  }

  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#clock.endOfTurn(this.#end);
  }

  readonly #end = (): void => {
    this.#scheduled = false;
    const clients = this.#toProcess;
    this.#toProcess = [];
    for (let i = 0; i < clients.length; i++) {
      const client = clients[i] as Taker;
      client.processScheduled = false;
      client.process();
    }
    this.flush();
  };
}
