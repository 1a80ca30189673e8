// Connections that begin and end in this process: who is on one is a client like any other, with a user's permissions, and needs neither
// a port that can be reached nor a place among the clients of maxclients. What is written arrives in the next turn.

import type { Clock } from "../../base/clock.ts";
import type { Address } from "../../config/option.ts";
import type { Connection, Dial, DialHandlers, Network } from "../../peer/connection.ts";
import type { Client } from "./client.ts";
import type { ClientSocket } from "./peer-connection.ts";

export interface InnerNetworkOptions {
  readonly clock: Pick<Clock, "endOfTurn">;
  /** Makes a client of the server's end. */
  readonly adopt: (socket: ClientSocket) => Client;
  /** On whose behalf it is: the server sees connections come from there. */
  readonly from: Address;
}

/** Whatever host and port are asked for, it is this process that answers. */
export class InnerNetwork implements Network {
  readonly #options: InnerNetworkOptions;

  constructor(options: InnerNetworkOptions) {
    this.#options = options;
  }

  connect(host: string, port: number, _timeoutMs: number, handlers: DialHandlers): Dial {
    let isWanted = true;
    this.#options.clock.endOfTurn(() => {
      if (isWanted) handlers.connected(this.#open({ host, port }, handlers));
    });
    return {
      cancel: () => {
        isWanted = false;
      },
    };
  }

  #open(here: Address, handlers: DialHandlers): Connection {
    const { clock, adopt, from } = this.#options;
    let isOpen = true;
    const end = (): void => {
      if (!isOpen) return;
      isOpen = false;
      clock.endOfTurn(() => {
        client.connection.socketClosed();
        handlers.closed();
      });
    };
    const deliver = (bytes: Uint8Array, take: (chunk: Buffer) => void): number => {
      if (!isOpen) return -1;
      // The sender may use them again.
      const chunk = Buffer.from(bytes);
      clock.endOfTurn(() => take(chunk));
      return bytes.length;
    };
    const client = adopt({
      remoteAddress: from.host,
      remotePort: from.port,
      localAddress: here.host,
      localPort: here.port,
      write: (bytes) => deliver(bytes, (chunk) => handlers.data(chunk)),
      end,
      pause: () => undefined,
      resume: () => undefined,
    });
    return {
      remoteAddress: here.host,
      write: (bytes) => deliver(bytes, (chunk) => client.connection.received(chunk)),
      close: end,
    };
  }
}
