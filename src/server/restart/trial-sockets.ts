// Opens the sockets of a configuration for a moment, as far as that is possible while the process that is to be replaced has its own.

import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";
import { ownAddresses } from "../../platform/own-addresses.ts";
import { type BoundSocket, isBound, isHostName, ListenError, listenOnAll } from "../bound-addresses.ts";
import { Listener } from "../listener.ts";
import { type RunningOptions, runningOptionsOf } from "./own-executable.ts";

const handlers = { data: (): void => undefined };

/** Throws ListenError. */
export function trySockets(config: Config, running: RunningOptions, logger: Logger): void {
  const { bind, ports, unixSocket: path } = runningOptionsOf(config);
  const repeated = ports.find((port, at) => ports.indexOf(port) !== at);
  if (repeated !== undefined)
    throw new ListenError(
      `sockets on port ${repeated}`,
      "give port, tls-port, metrics-port and http-port different values",
    );
  const open = (hostname: string, port: number): BoundSocket => {
    tryPort(hostname, port, running);
    return { stop: () => undefined };
  };
  for (const port of ports) listenOnAll({ bind, port, logger, open });
  // All addresses at once, because they may overlap.
  new Listener({ bind, port: 0, unixSocket: null, handlers, logger }).stop();
  try {
    if (path !== "" && path !== running.unixSocket)
      new Listener({ bind: [], port: 0, unixSocket: { path, permissions: 0o700 }, handlers, logger }).stop();
  } catch (error) {
    if (!isInUse(error) || running.unixSocket !== undefined) throw error;
  }
}

/** The sockets of the running process will be free, and the system reports any other error first. */
export function tryPort(
  hostname: string,
  port: number,
  running: Pick<RunningOptions, "bind" | "ports">,
): void {
  try {
    const settings = { hostname, port, socket: handlers, ipv6Only: true };
    Bun.listen(settings).stop(true);
  } catch (error) {
    if (!isInUse(error) || !running.ports.includes(port)) throw error;
    if (
      running.bind === undefined ||
      isBound(running.bind, hostname) ||
      [hostname, ...running.bind].some(isHostName)
    )
      return;
    if (hostname !== "0.0.0.0" && hostname !== "::") throw error;
    for (const { address } of ownAddresses())
      if (isBound([hostname], address) && !address.startsWith("fe80:")) tryPort(address, port, running);
  }
}

function isInUse(error: unknown): boolean {
  return error instanceof Error && "code" in error && error.code === "EADDRINUSE";
}
