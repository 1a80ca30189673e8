// A connection to another node as a client has one, for RESP commands one after the other.

import type { Clock, Timer } from "../../base/clock.ts";
import type { Connection, Dial, Network } from "../../peer/connection.ts";
import type { Credentials } from "../../peer/hello.ts";
import { ReplyParser, type ReplyValue } from "../../resp/reply-parser.ts";
import { encodeRequest } from "../../resp/request-encoder.ts";

export interface RemotePlace {
  readonly network: Network;
  readonly clock: Clock;
  readonly host: string;
  readonly port: number;
  /** Sent first when set, as AUTH. */
  readonly credentials: Credentials | null;
}

/** The answer, or `unreachable`: no connection, so nothing was executed; or `lost`: sent, but no answer came. */
export type RemoteAnswer =
  | { readonly kind: "reply"; readonly value: ReplyValue }
  | { readonly kind: "unreachable"; readonly reason: string }
  | { readonly kind: "lost"; readonly reason: string };

type Done = (answer: RemoteAnswer) => void;

/** A connection of this name is shown the addresses that nodes use, and not those that they announce to clients. */
export const toolClientName = "vlot-tool";

const nothing = new Uint8Array(0);

export class RemoteLine {
  /** It takes no more calls. */
  isClosed = false;
  readonly #place: RemotePlace;
  readonly #parser = new ReplyParser();
  #dial: Dial | null = null;
  #connection: Connection | null = null;
  #repliesToSkip: number;
  #unsent: Uint8Array = nothing;
  #done: Done | null = null;
  #timer: Timer | null = null;
  #timeoutMs = 0;

  constructor(place: RemotePlace) {
    this.#place = place;
    this.#repliesToSkip = place.credentials === null ? 0 : 1;
  }

  /**
   * Sends the command, once the one before is answered; `done` is called exactly once. Whatever is no reply closes the line. The timeout
   * starts again whenever a part of a long command or reply gets through, so that a slow link only makes the call slow.
   */
  call(args: readonly string[], timeoutMs: number, done: Done): void {
    this.#done = done;
    this.#unsent = encodeRequest(args);
    if (args[0] === "CLUSTER" && args[1] === "SHARDS") {
      // HELLO needs no permission.
      this.#unsent = Buffer.concat([encodeRequest(["HELLO", "2", "SETNAME", toolClientName]), this.#unsent]);
      this.#repliesToSkip++;
    }
    if (this.#connection === null) this.#open(timeoutMs);
    else this.#send();
    this.#timeoutMs = timeoutMs;
    // After that of the attempt to connect, which knows more of the reason.
    this.#startTimer();
  }

  #startTimer(): void {
    if (this.#done === null) return;
    this.#timer?.cancel();
    this.#timer = this.#place.clock.after(this.#timeoutMs, () => {
      this.#dial?.cancel();
      this.#fail("timed out");
    });
  }

  close(): void {
    this.isClosed = true;
    this.#timer?.cancel();
    this.#connection?.close();
  }

  #open(timeoutMs: number): void {
    const { network, host, port, credentials } = this.#place;
    if (credentials !== null)
      this.#unsent = Buffer.concat([
        encodeRequest(["AUTH", credentials.user, credentials.password]),
        this.#unsent,
      ]);
    this.#dial = network.connect(host, port, timeoutMs, {
      resolved: () => undefined,
      connected: (opened) => {
        this.#connection = opened;
        this.#send();
      },
      failed: (reason) => this.#fail(reason),
      drain: () => {
        if (this.#send()) this.#startTimer();
      },
      closed: () => this.#fail("connection closed"),
      data: (chunk) => this.#take(chunk),
    });
  }

  /** Returns whether the socket has taken any bytes. */
  #send(): boolean {
    const taken = this.#connection?.write(this.#unsent) ?? -1;
    if (taken > 0) this.#unsent = this.#unsent.subarray(taken);
    return taken > 0;
  }

  #take(chunk: Uint8Array): void {
    this.#parser.push(new Uint8Array(chunk));
    for (let value = this.#parser.next(); value !== null; value = this.#parser.next()) {
      const isOfLogin = this.#repliesToSkip > 0;
      if (isOfLogin && value.kind !== "error") {
        this.#repliesToSkip--;
        continue;
      }
      this.#finish({ kind: "reply", value });
      // What follows would be taken for the answer to another call.
      if (isOfLogin) this.close();
      return;
    }
    if (this.#parser.error !== null) this.#fail(this.#parser.error);
    else this.#startTimer();
  }

  #fail(reason: string): void {
    const kind = this.#connection === null ? "unreachable" : "lost";
    this.isClosed = true;
    this.#finish({ kind, reason });
    this.close();
  }

  #finish(answer: RemoteAnswer): void {
    const done = this.#done;
    this.#done = null;
    this.#timer?.cancel();
    done?.(answer);
  }
}
