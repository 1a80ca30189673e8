// A connection with one subscription, in RESP2 or RESP3, that collects its messages.

import type { ReplyValue } from "../../../src/resp/reply-parser.ts";
import { textOf, type VirtualClient } from "../world/virtual-client.ts";
import { sendChecked } from "./gateway-clients.ts";

export interface Message {
  readonly channel: string;
  readonly payload: string;
}

export class Subscriber {
  readonly client: VirtualClient;
  readonly command: readonly string[];
  readonly #messages: Message[] = [];
  #isConfirmed = false;

  constructor(client: VirtualClient, command: readonly string[], protocol: 2 | 3) {
    this.client = client;
    this.command = command;
    if (protocol === 3) sendChecked(client, ["HELLO", "3"]);
    client.send(command, null);
    // In RESP3, only an error arrives this way.
    this.#listen();
  }

  get isConfirmed(): boolean {
    this.#takePushes();
    return this.#isConfirmed;
  }

  /** In the order of their arrival. */
  get messages(): readonly Message[] {
    this.#takePushes();
    return this.#messages;
  }

  describe(): string {
    return `the client of ${this.command.join(" ")} at ${this.client.target}`;
  }

  #listen(): void {
    this.client.expect((reply) => {
      if (reply === null) return;
      this.#received(reply);
      this.#listen();
    });
  }

  #takePushes(): void {
    for (const push of this.client.pushes.splice(0)) this.#received(push);
  }

  #received(reply: ReplyValue): void {
    const [kind = "", ...rest] = "items" in reply ? reply.items.map(textOf) : [];
    if (/^[ps]?message$/.test(kind)) this.#messages.push({ channel: rest.at(-2)!, payload: rest.at(-1)! });
    else if (/^[ps]?subscribe$/.test(kind) && !this.#isConfirmed) this.#isConfirmed = true;
    else throw new Error(`${this.describe()} got ${textOf(reply)}`);
  }
}
