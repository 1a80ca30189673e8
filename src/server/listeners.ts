// All sockets on which this process listens, as configured: the plain port, the TLS port and the unix socket.

import type { SocketHandler } from "bun";
import type { Logger } from "../base/logger.ts";
import type { Config } from "../config/config.ts";
import { Listener } from "./listener.ts";

export interface ListenersOptions<Data> {
  readonly config: Config;
  readonly logger: Logger;
  readonly handlers: SocketHandler<Data>;
  /** For the TLS port; null without a certificate. */
  readonly encrypted: SocketHandler<Data> | null;
}

/** Listens from its construction until `stop`. */
export class Listeners<Data> {
  readonly #plain: Listener<Data>;
  readonly #encrypted: Listener<Data> | null;

  /** Opens all sockets, or throws ListenError. Sockets that are already open then stay open, so the process must exit. */
  constructor({ config, logger, handlers, encrypted }: ListenersOptions<Data>) {
    const bind = config.get("bind");
    const port = config.get("port");
    const tlsPort = config.get("tls-port");
    const path = config.get("unixsocket");
    const permissions = parseInt(config.get("unixsocketperm"), 8);
    this.#plain = new Listener({
      bind: port === 0 && tlsPort !== 0 ? [] : bind,
      port,
      unixSocket: path === "" ? null : { path, permissions },
      handlers,
      logger,
    });
    const isEncrypting = encrypted !== null && tlsPort !== 0;
    this.#encrypted = isEncrypting
      ? new Listener({ bind, port: tlsPort, unixSocket: null, handlers: encrypted, logger })
      : null;
  }

  /** The plain port, or the TLS port if there is no plain one. */
  get port(): number {
    return this.#plain.port === 0 ? this.tlsPort : this.#plain.port;
  }

  /** The port for encrypted connections; 0 when there is none. */
  get tlsPort(): number {
    return this.#encrypted?.port ?? 0;
  }

  /** The words of `bind` that are listened on. */
  get bound(): readonly string[] {
    return (this.#encrypted ?? this.#plain).bound;
  }

  /** Stops accepting; open connections stay. */
  stop(): void {
    this.#plain.stop();
    this.#encrypted?.stop();
  }
}
