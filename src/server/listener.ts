// The listening sockets: one per address of `bind`, all on one port, and one among the files if need be. What happens to a connection
// is its user's business.

import { rmSync, statSync } from "node:fs";
import type { SocketHandler, TCPSocketListener, UnixSocketListener } from "bun";
import type { Logger } from "../base/logger.ts";
import { platform } from "../platform/platform.ts";
import { ListenError, listenOnAll } from "./bound-addresses.ts";

/** Mode bits of a file that anybody may use. */
const everybody = 0o777;

export interface UnixSocketPlace {
  readonly path: string;
  /** Mode bits of the file; 0 for what the umask leaves. */
  readonly permissions: number;
}

export interface ListenOptions<Data> {
  /**
   * Redis' notation: `*` and `::*` are all addresses of a protocol, a leading `-` means "if there is such a one". Empty for none, when
   * there is a unix socket or another listener.
   */
  readonly bind: readonly string[];
  /** 0 lets the kernel pick one. */
  readonly port: number;
  /** Null for none. */
  readonly unixSocket: UnixSocketPlace | null;
  readonly handlers: SocketHandler<Data>;
  readonly logger: Logger;
}

/** Listens from its construction until `stop`. */
export class Listener<Data> {
  /** The port of all addresses; 0 without any. */
  readonly port: number;
  /** Those of `bind` that are listened on. */
  readonly bound: readonly string[];
  readonly #sockets: readonly (TCPSocketListener<Data> | UnixSocketListener<Data>)[];

  /** Listens on all addresses, or throws ListenError and listens on none. */
  constructor(options: ListenOptions<Data>) {
    const opened = listenAll(options);
    const sockets = [...opened.values()];
    this.bound = [...opened.keys()];
    const [first] = sockets;
    this.port = first?.port ?? 0;
    try {
      const { unixSocket, handlers } = options;
      this.#sockets = unixSocket === null ? sockets : [...sockets, listenAt(unixSocket, handlers)];
    } catch (error) {
      for (const socket of sockets) socket.stop(true);
      throw error;
    }
  }

  /** Accepts no more, and removes the file of the unix socket; what is connected stays. */
  stop(): void {
    for (const socket of this.#sockets) socket.stop(false);
  }
}

/** The sockets by their words in `bind`. */
function listenAll<Data>({
  bind,
  port,
  logger,
  handlers,
}: ListenOptions<Data>): Map<string, TCPSocketListener<Data>> {
  return listenOnAll({
    ...{ bind, port, logger },
    open: (hostname, openPort) => {
      const settings = {
        hostname,
        port: openPort,
        socket: handlers,
        // What a client sent before it closed its side is still answered.
        allowHalfOpen: true,
        // Each protocol has its own socket; the published types leave this setting out.
        ipv6Only: true,
      };
      return Bun.listen<Data>(settings);
    },
  });
}

/** Takes the place of a socket that nobody listens on any more. */
function listenAt<Data>(place: UnixSocketPlace, handlers: SocketHandler<Data>): UnixSocketListener<Data> {
  const { path, permissions } = place;
  // Whoever came between the making of the file and a chmod would be in.
  const umask = permissions === 0 ? null : process.umask(everybody & ~permissions);
  try {
    if (statSync(path, { throwIfNoEntry: false })?.isSocket() === true && platform.isAbandoned(path))
      rmSync(path);
    return Bun.listen<Data>({ unix: path, socket: handlers, allowHalfOpen: true });
  } catch (cause) {
    throw new ListenError(`Unix listening socket ${path}`, cause);
  } finally {
    if (umask !== null) process.umask(umask);
  }
}
