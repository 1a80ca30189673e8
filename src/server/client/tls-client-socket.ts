// An encrypted connection as a `ClientSocket`. Only the runtime may write to its socket, because plain bytes would corrupt the TLS stream.

import type { Socket } from "bun";
import type { Encryption } from "../../engine/ports/client-port.ts";
import type { ClientSocket } from "./peer-connection.ts";

type EncryptedSocket = Socket<unknown> & { readonly fd?: number };

/** Its handshake must be done. */
export class TlsClientSocket implements ClientSocket {
  readonly encryption: Encryption;
  readonly remoteAddress: string | undefined;
  readonly remotePort: number | undefined;
  readonly localAddress: string | undefined;
  readonly localPort: number | undefined;
  readonly #socket: EncryptedSocket;

  constructor(socket: EncryptedSocket, encryption: Encryption) {
    this.#socket = socket;
    this.encryption = encryption;
    this.remoteAddress = socket.remoteAddress;
    this.remotePort = socket.remotePort;
    this.localAddress = socket.localAddress;
    this.localPort = socket.localPort;
  }

  get fd(): number {
    return this.#socket.fd ?? -1;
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
