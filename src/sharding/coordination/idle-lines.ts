// Connections to nodes of other shards that are kept for the next call: to open one takes several turns of two busy nodes.

import { formatAddress } from "../../config/parse-value.ts";
import type { RemoteCall } from "../../node/requests/remote-call.ts";
import { type RemoteAnswer, RemoteLine } from "../../node/requests/remote-line.ts";

/** Those that nobody needs any more are closed with `close`. */
export class IdleLines {
  readonly #byAddress = new Map<string, RemoteLine[]>();

  /** As `callRemote`, on a connection that may have been used before. */
  call(call: RemoteCall, done: (answer: RemoteAnswer) => void): void {
    const address = formatAddress(call);
    const idle = (this.#byAddress.get(address) ?? []).filter(({ isClosed }) => !isClosed);
    const line = idle.pop() ?? new RemoteLine(call);
    this.#byAddress.set(address, idle);
    line.call(call.args, call.timeoutMs, (answer) => {
      const others = this.#byAddress.get(address);
      if (others === undefined) line.close();
      else if (!line.isClosed) others.push(line);
      done(answer);
    });
  }

  close(): void {
    for (const lines of this.#byAddress.values()) for (const line of lines) line.close();
    this.#byAddress.clear();
  }
}
