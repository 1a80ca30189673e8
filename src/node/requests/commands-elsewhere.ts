// Commands for a server that is no node of the cluster, and its answers. They go one behind the other, without waiting for answers.

import type { Clock, Timer } from "../../base/clock.ts";
import type { SentElsewhere } from "../../engine/ports/cluster-port.ts";
import type { Address } from "../../config/option.ts";
import type { Connection, Network } from "../../peer/connection.ts";
import { ReplyParser, type ReplyValue } from "../../resp/reply-parser.ts";
import { encodeRequest } from "../../resp/request-encoder.ts";

export interface CommandsElsewhere {
  readonly address: Address;
  /** At least one. */
  readonly commands: readonly (readonly string[])[];
  /** For which that server may neither take nor send anything. */
  readonly timeoutMs: number;
}

const portMax = 65_535;

/** Sends the commands on a connection of their own; `done` is called once, never before this returns. */
export function sendElsewhere(
  { network, clock }: { readonly network: Network; readonly clock: Clock },
  sent: CommandsElsewhere,
  done: (result: SentElsewhere) => void,
): void {
  new Sending(network, clock, sent, done).begin();
}

class Sending {
  readonly #network: Network;
  readonly #clock: Clock;
  readonly #sent: CommandsElsewhere;
  readonly #done: (result: SentElsewhere) => void;
  readonly #parser = new ReplyParser();
  readonly #answers: ReplyValue[] = [];
  #connection: Connection | null = null;
  /** Commands that have been encoded, and what is left of the last of them. */
  #encodedCount = 0;
  #unsent: Uint8Array = new Uint8Array(0);
  #timeoutTimer: Timer | null = null;
  #isOver = false;

  constructor(
    network: Network,
    clock: Clock,
    sent: CommandsElsewhere,
    done: (result: SentElsewhere) => void,
  ) {
    this.#network = network;
    this.#clock = clock;
    this.#sent = sent;
    this.#done = done;
  }

  begin(): void {
    const { address, timeoutMs } = this.#sent;
    const { host, port } = address;
    if (port < 1 || port > portMax) {
      this.#clock.after(0, () => this.#end("writing"));
      return;
    }
    const dial = this.#network.connect(host, port, timeoutMs, {
      resolved: () => undefined,
      connected: (connection) => {
        this.#connection = connection;
        this.#getsOn();
        this.#send();
      },
      failed: () => this.#end("writing"),
      drain: () => this.#send(),
      data: (chunk) => this.#take(chunk),
      closed: () => this.#end(this.#stage),
    });
    this.#timeoutTimer = this.#clock.after(timeoutMs, () => {
      dial.cancel();
      this.#end("connecting");
    });
  }

  get #stage(): "writing" | "reading" {
    const isSent = this.#unsent.length === 0 && this.#encodedCount === this.#sent.commands.length;
    return isSent ? "reading" : "writing";
  }

  /** The other side has done something: it has its time anew. */
  #getsOn(): void {
    this.#timeoutTimer?.cancel();
    this.#timeoutTimer = this.#clock.after(this.#sent.timeoutMs, () => this.#end(this.#stage));
  }

  #send(): void {
    const { commands } = this.#sent;
    while (!this.#isOver) {
      if (this.#unsent.length === 0) {
        const next = commands[this.#encodedCount];
        if (next === undefined) return;
        this.#encodedCount++;
        this.#unsent = encodeRequest(next);
      }
      const taken = this.#connection?.write(this.#unsent) ?? -1;
      if (taken > 0) {
        this.#unsent = this.#unsent.subarray(taken);
        this.#getsOn();
      }
      if (this.#unsent.length > 0) return;
    }
  }

  #take(chunk: Uint8Array): void {
    if (this.#isOver) return;
    this.#getsOn();
    this.#parser.push(new Uint8Array(chunk));
    for (let answer = this.#parser.next(); answer !== null; answer = this.#parser.next())
      this.#answers.push(answer);
    if (this.#parser.error !== null) this.#end("reading");
    else if (this.#answers.length >= this.#sent.commands.length) this.#end(null);
  }

  #end(problem: SentElsewhere["problem"]): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#timeoutTimer?.cancel();
    this.#connection?.close();
    this.#done({ answers: this.#answers, problem });
  }
}
