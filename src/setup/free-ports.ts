// Tries whether a port can be opened on this machine.

import { silentLogger } from "../base/logger.ts";
import type { Config } from "../config/config.ts";
import { type BoundSocket, ListenError, listenOnAll } from "../server/bound-addresses.ts";
import { tryPort } from "../server/restart/trial-sockets.ts";

/** Listens on the addresses of `bind` for a moment. `ownPorts` are those of a running process, which will be free. */
export function listenError(config: Config, port: number, ownPorts: readonly number[]): ListenError | null {
  const open = (hostname: string): BoundSocket => {
    tryPort(hostname, port, { ports: ownPorts });
    return { stop: () => undefined };
  };
  try {
    listenOnAll({ bind: config.get("bind"), port, logger: silentLogger, open });
    return null;
  } catch (error) {
    if (error instanceof ListenError) return error;
    throw error;
  }
}
