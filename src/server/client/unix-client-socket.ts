// A connection through a unix socket, as clients need one: the runtime gives it no addresses, and Redis shows the path of the socket for both.

import type { Socket } from "bun";
import type { ClientSocket } from "./peer-connection.ts";

type AcceptedSocket = Socket<unknown> & { readonly fd?: number };

/** `socket` as a client needs it. */
export function clientSocketOf(socket: AcceptedSocket): ClientSocket {
  const { listener } = socket;
  if (listener !== undefined && "unix" in listener && typeof listener.unix === "string")
    return new UnixClientSocket(socket, listener.unix);
  return socket;
}

class UnixClientSocket implements ClientSocket {
  readonly unixPath: string;
  readonly remotePort = 0;
  readonly localPort = 0;
  readonly #socket: AcceptedSocket;

  constructor(socket: AcceptedSocket, path: string) {
    this.#socket = socket;
    this.unixPath = path;
  }

  get fd(): number {
    return this.#socket.fd ?? -1;
  }

  get remoteAddress(): string {
    return this.unixPath;
  }

  get localAddress(): string {
    return this.unixPath;
  }

  write(bytes: Uint8Array): number {
    return this.#socket.write(bytes);
  }

  end(): void {
    this.#socket.end();
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }
}
