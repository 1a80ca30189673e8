// One blocking command of a client, from its first dispatch to its reply. In an outage it is held, sent and returned many times. A
// CLIENT UNBLOCK stays in force through all of that, and under `standalone yes` its deadline does too.

import { asBytes, type ByteRange } from "../../base/byte-range.ts";
import { bytesOf } from "../../base/byte-strings.ts";
import type { Clock, Timer } from "../../base/clock.ts";
import { errorReply, nilArrayReply } from "../../engine/slots/encoded-replies.ts";
import { errors } from "../../resp/errors.ts";

type Done = (hasWaited: boolean) => void;

export interface UnblockOptions {
  readonly clock: Pick<Clock, "after">;
  /** Asks the node at which the command waits for keys to end it. */
  readonly attempt: (done: Done) => void;
  readonly done: Done;
}

const attemptEveryMs = 100;

export class BlockingCall {
  /** On the monotonic clock; Infinity if it has none. */
  readonly deadlineMs: number;
  /** It has been held or returned, so that only the rest of its time is left. */
  isDelayed = false;
  /** Set by CLIENT UNBLOCK: the command ends so as soon as it is known to be unexecuted. */
  unblocking: "timeout" | "error" | null = null;
  /** It has got the reply that `unblocking` asks for. */
  isUnblocked = false;
  #hasEnded = false;
  /** Until CLIENT UNBLOCK has its reply. */
  #unblock: UnblockOptions | null = null;
  #openAttempts = 0;
  #timer: Timer | null = null;

  constructor(deadlineMs: number) {
    this.deadlineMs = deadlineMs;
  }

  /** `done` is told true once the command has been ended, and false if it gets another reply or an earlier call ends it. */
  unblock(how: "timeout" | "error", options: UnblockOptions): void {
    if (this.unblocking !== null) return options.done(false);
    this.unblocking = how;
    this.#unblock = options;
    this.attempt();
  }

  /** Tries to end the command where it waits, if that has been asked for. */
  attempt(): void {
    const unblock = this.#unblock;
    if (unblock === null || this.#hasEnded) return;
    this.#timer?.cancel();
    this.#timer = unblock.clock.after(attemptEveryMs, () => this.attempt());
    this.#openAttempts++;
    unblock.attempt((hasWaited) => {
      this.#openAttempts--;
      this.isUnblocked ||= hasWaited;
      this.#answerIfKnown();
    });
  }

  /** The encoded reply that `unblocking` asks for; null if nobody has asked. */
  unblockedReply(protocol: 2 | 3): Uint8Array | null {
    if (this.unblocking === null) return null;
    return bytesOf(this.unblocking === "error" ? errorReply(errors.unblocked) : nilArrayReply(protocol));
  }

  /** The reply of another node shows whether an attempt has succeeded, even if the response to the attempt is lost. */
  replied(encoded: Uint8Array | ByteRange, protocol: 2 | 3): void {
    const wanted = this.unblockedReply(protocol);
    this.isUnblocked ||= wanted !== null && Buffer.compare(wanted, asBytes(encoded)) === 0;
  }

  /** The command has its reply, or its client has gone. */
  end(): void {
    this.#hasEnded = true;
    this.#answerIfKnown();
  }

  #answerIfKnown(): void {
    const unblock = this.#unblock;
    if (unblock === null || !(this.isUnblocked || (this.#hasEnded && this.#openAttempts === 0))) return;
    this.#unblock = null;
    this.#timer?.cancel();
    unblock.done(this.isUnblocked);
  }
}
