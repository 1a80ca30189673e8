// A socket that can be closed while it is still connecting. `Bun.connect` returns nothing to close until the socket is open, and
// the kernel retries for two minutes, so a silent peer used up all descriptors. A Node socket can be destroyed at any time. It
// wraps a Bun socket, which is taken over once it opens, because the Node socket buffers what it could not write, and links must
// know what was written.

import type { Socket, SocketHandler } from "bun";
import type { Socket as NodeSocket } from "node:net";
import { assert } from "../../base/assert.ts";

/** Connects from its construction on. */
export class OpeningSocket {
  readonly #socket: NodeSocket;
  #isGivenUp = false;

  /**
   * `address` is one of IPv4 or IPv6. One of `handler.open` and `failed` is called, after this returns; what happens on the open socket
   * is told to `handler`, too.
   */
  constructor(
    address: string,
    port: number,
    handler: SocketHandler<unknown>,
    failed: (error: unknown) => void,
  ) {
    // Loaded lazily: Node's streams take 8 ms and 4 MB, which a single node does not need.
    const { Socket } = process.getBuiltinModule("node:net");
    this.#socket = new Socket();
    this.#socket.once("error", (error) => {
      if (!this.#isGivenUp) failed(error);
    });
    this.#socket.once("connect", () => {
      const socket = insideOf(this.#socket);
      socket.reload({ socket: handler });
      handler.open?.(socket);
    });
    try {
      this.#socket.connect({ host: address, port });
    } catch (error) {
      // An invalid port, which is reported like any other failure.
      this.#socket.destroy(error instanceof Error ? error : new Error(String(error)));
    }
  }

  /** To be called before it is open: closes it, and nothing is called any more. */
  giveUp(): void {
    this.#isGivenUp = true;
    this.#socket.destroy();
  }
}

function insideOf(socket: NodeSocket): Socket<unknown> {
  const inside: unknown = Reflect.get(socket, "_handle");
  assert(isBunSocket(inside), "a socket of Bun in one of Node");
  return inside;
}

function isBunSocket(value: unknown): value is Socket<unknown> {
  return typeof value === "object" && value !== null && "reload" in value && "setNoDelay" in value;
}
