// Connections that are kept for the next call, because opening one takes several turns of two busy nodes.

import { formatAddress } from "../config/parse-value.ts";
import type { RemoteCall } from "./remote-call.ts";
import { type RemoteAnswer, RespClient } from "./resp-client.ts";

/** Each connection carries one call at a time. */
export class ConnectionPool {
  readonly #idleByAddress = new Map<string, RespClient[]>();

  /** As `callRemote`, on a connection that may have been used before. */
  call(call: RemoteCall, done: (answer: RemoteAnswer) => void): void {
    const address = formatAddress(call);
    const idle = (this.#idleByAddress.get(address) ?? []).filter(({ isClosed }) => !isClosed);
    const client = idle.pop() ?? new RespClient(call);
    this.#idleByAddress.set(address, idle);
    client.send(call.args, call.timeoutMs, (answer) => {
      const others = this.#idleByAddress.get(address);
      if (others === undefined) client.close();
      else if (!client.isClosed) others.push(client);
      done(answer);
    });
  }

  /** Closes the idle connections now, and the others when their calls end. The pool can be used again. */
  close(): void {
    for (const idle of this.#idleByAddress.values()) for (const client of idle) client.close();
    this.#idleByAddress.clear();
  }
}
