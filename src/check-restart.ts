// `vlot check-restart`: what the new executable does before a running process lets it take over (server/restart/own-executable.ts). It takes
// those steps of a start that can fail because of the options, as far as it can while that process has the ports and the data directory.

import { accessSync, constants, existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { LineLogger } from "./base/line-logger.ts";
import { messageOf } from "./base/message-of.ts";
import { ConfigError, startExitStatus, usageError } from "./config/config-error.ts";
import type { Config } from "./config/config.ts";
import { needsHost } from "./host/plan.ts";
import { plannedNodes } from "./host/serve-several.ts";
import { demandExecutableMemory } from "./config/executable-memory.ts";
import { systemClock } from "./platform/system-clock.ts";
import { archiveOf } from "./serve.ts";
import { openSecurity } from "./server-process.ts";
import { AutoInitMark } from "./server/auto-init-mark.ts";
import { type BoundSocket, ListenError, listenOnAll } from "./server/bound-addresses.ts";
import { openLog } from "./server/log/process-log.ts";
import { StandardError } from "./server/log/standard-error.ts";
import { type RunningOptions, runningOptionsOf } from "./server/restart/own-executable.ts";
import { nodeName } from "./storage/data-directory.ts";
import { SystemDisk } from "./storage/disk/system-disk.ts";

/** `config` comes from `argv` among others. Throws ConfigError. */
export function checkRestart(running: RunningOptions, argv: readonly string[], config: Config): void {
  const next = runningOptionsOf(config);
  for (const name of ["dir", "role"] as const)
    if (next[name] !== running[name])
      throw usageError(
        `${name} has changed to ${next[name]}, so this would not be the same node. Undo that, or stop and start the node by hand`,
        "CONFLICT",
      );
  demandExecutableMemory();
  const clock = systemClock;
  openLog({ config, clock, standardError: new StandardError(), isInBackground: false });
  const silent = new LineLogger({ pid: 0, write: ignore, wallMs: () => 0, isUtc: true, level: "warning" });
  openSecurity({ config, clock, logger: silent, renewed: ignore });
  archiveOf(config);
  const disk = new SystemDisk();
  if (needsHost(config, disk)) plannedNodes({ argv, config }, disk);
  else if (config.get("auto-init") && existsSync(join(next.dir, nodeName)))
    new AutoInitMark(config, silent).check(true, next.dir);
  checkSocketFolder(config.get("unixsocket"));
  try {
    const open = (hostname: string, port: number): BoundSocket => tryPort(hostname, port, running);
    for (const port of next.ports) listenOnAll({ bind: config.get("bind"), port, logger: silent, open });
  } catch (error) {
    if (!(error instanceof ListenError)) throw error;
    throw new ConfigError("BAD_VALUE", error.message, startExitStatus, error);
  }
}

function ignore(): void {
  // The check reports only errors.
}

function checkSocketFolder(path: string): void {
  try {
    if (path !== "") accessSync(dirname(path), constants.W_OK);
  } catch (error) {
    const message = `cannot create the unixsocket '${path}': ${messageOf(error)}`;
    throw new ConfigError("BAD_FILE", message, startExitStatus, error);
  }
}

/** Listens for a moment. The ports of the running process will be free, and the system reports any other error first. */
function tryPort(hostname: string, port: number, running: RunningOptions): BoundSocket {
  try {
    Bun.listen({ hostname, port, socket: { data: ignore } }).stop(true);
  } catch (error) {
    const isInUse = error instanceof Error && "code" in error && error.code === "EADDRINUSE";
    if (!isInUse || !running.ports.includes(port)) throw error;
  }
  return { stop: ignore };
}
