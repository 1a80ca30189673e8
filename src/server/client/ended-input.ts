// A client that has ended its input while it waits for replies may still read them, or may have given up. Once it has had no reply for
// `outageMsMin`, its commands count as delayed, so that a blocking pop takes no element for it (client-wait.ts). A WAIT ends
// the connection then, because it may never be answered.

import type { Clock, Timer } from "../../base/clock.ts";
import { type EndOfInput, platform } from "../../platform/platform.ts";
import { outageMsMin } from "./client-wait.ts";
import type { Client } from "./client.ts";

/** One for each such connection. */
export class EndedInput {
  readonly #clock: Pick<Clock, "after" | "monotonicMs">;
  readonly #client: Client;
  /** The time of its last command or reply. */
  #activeAtMs: number;
  #timer: Timer | null = null;

  constructor(
    clock: Pick<Clock, "after" | "monotonicMs">,
    client: Client,
    end: EndOfInput | null = platform.endOfInput(client.connection.fileDescriptor),
  ) {
    const { lastActiveAtMs, wait } = client;
    const quietMs = Math.max(end?.quietMs ?? 0, clock.monotonicMs() - lastActiveAtMs);
    this.#clock = clock;
    this.#client = client;
    this.#activeAtMs = clock.monotonicMs() - quietMs;
    wait.inputEnded(
      end === null ? quietMs : client.encryption === null ? end.idleMs : idleMsOfTls(end, quietMs),
    );
    if (quietMs >= outageMsMin) wait.isDelayed = true;
    else this.#timer = clock.after(outageMsMin - quietMs, this.#check);
  }

  /** That reply may be the last one before the pop. */
  replied(): void {
    this.#activeAtMs = this.#clock.monotonicMs();
    this.#endPop();
  }

  /** A command such as WAIT has begun after the end of the input. */
  blockedLocally(): void {
    this.#activeAtMs = this.#clock.monotonicMs();
    this.#timer ??= this.#clock.after(outageMsMin, this.#check);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  readonly #check = (): void => {
    const restMs = this.#activeAtMs + outageMsMin - this.#clock.monotonicMs();
    if (restMs >= 1) return void (this.#timer = this.#clock.after(restMs, this.#check));
    this.#timer = null;
    this.#client.wait.isDelayed = true;
    if (this.#client.wait.isBlockingLocal) this.#client.connection.abandon();
    else this.#endPop();
  };

  #endPop(): void {
    if (this.#client.wait.popsForGoneClient) this.#client.connection.abandon();
  }
}

/**
 * The kernel takes the message that ends a TLS session for data, so the time counts from when this process read the last command. After a
 * hang, that says nothing, and the client is assumed to have waited.
 */
function idleMsOfTls(end: EndOfInput, quietMs: number): number {
  const sinceEndMs = end.quietMs - end.idleMs;
  return sinceEndMs >= outageMsMin ? quietMs : quietMs - sinceEndMs;
}
