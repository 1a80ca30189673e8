// Connections with both ends in this process. The client on such a connection has a user's permissions like any other, but needs no port and
// does not count for maxclients. Written bytes arrive in the next turn.

import type { Clock } from "../../base/clock.ts";
import type { Address } from "../../config/option.ts";
import type { Connection, Dial, DialHandlers, Network } from "../../peer/connection.ts";
import type { Client } from "./client.ts";
import type { ClientSocket } from "./peer-connection.ts";

export interface InnerNetworkOptions {
  readonly clock: Pick<Clock, "endOfTurn">;
  /** Makes a client of the server's end. */
  readonly adopt: (socket: ClientSocket) => Client;
  /** The address from which the server sees these connections come. */
  readonly from: Address;
}

/** Every host and port leads to this process. */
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
      // The sender may reuse its bytes.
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
