// `vlot check-restart`: what the new executable does before a running process lets it take over (server/restart/own-executable.ts). It takes
// those steps of a start that can fail because of the options, as far as it can while that process has the ports and the data directory.

import { accessSync, constants, existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { silentLogger } from "./base/logger.ts";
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
import { openLog } from "./server/log/process-log.ts";
import { StandardError } from "./server/log/standard-error.ts";
import { type RunningOptions, runningOptionsOf } from "./server/restart/own-executable.ts";
import { listenError } from "./setup/free-ports.ts";
import { nodeName } from "./storage/data-directory.ts";
import { SystemDisk } from "./storage/disk/system-disk.ts";
import type { Security } from "./tls/security.ts";

/** `config` comes from `argv` among others. Throws ConfigError. */
export function checkRestart(running: RunningOptions, argv: readonly string[], config: Config): void {
  const next = runningOptionsOf(config);
  for (const name of ["dir", "role"] as const)
    if (next[name] !== running[name])
      throw usageError(
        `${name} has changed to ${next[name]}, so this would not be the same node. Undo that, or stop and start the node by hand`,
        "CONFLICT",
      );
  openLog({ config, clock: systemClock, standardError: new StandardError(), isInBackground: false });
  checkStart(argv, config);
  checkSocketFolder(config.get("unixsocket"));
  for (const port of next.ports) {
    const error = listenError(config, port, running.ports);
    if (error !== null) throw new ConfigError("BAD_VALUE", error.message, startExitStatus, error);
  }
}

/** The checks that write nothing, and need no folder of the service. Throws ConfigError. */
export function checkStart(argv: readonly string[], config: Config): Security {
  demandExecutableMemory();
  const security = openSecurity({
    config,
    clock: systemClock,
    logger: silentLogger,
    renewed: () => undefined,
  });
  archiveOf(config);
  const [disk, dir] = [new SystemDisk(), config.get("dir")];
  if (needsHost(config, disk)) plannedNodes({ argv, config }, disk);
  else if (config.get("auto-init") && existsSync(join(dir, nodeName)))
    new AutoInitMark(config, silentLogger).check(true, dir);
  return security;
}

function checkSocketFolder(path: string): void {
  try {
    if (path !== "") accessSync(dirname(path), constants.W_OK);
  } catch (error) {
    const message = `cannot create the unixsocket '${path}': ${messageOf(error)}`;
    throw new ConfigError("BAD_FILE", message, startExitStatus, error);
  }
}
