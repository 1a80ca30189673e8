// `vlot check-restart`: what the new executable does before a running process lets it take over (server/restart/own-executable.ts). It takes
// those steps of a start that can fail because of the options, as far as it can while that process has the ports and the data directory.

import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { silentLogger } from "./base/logger.ts";
import { orNull } from "./base/or-null.ts";
import { featureLevel } from "./base/version.ts";
import { ConfigError, startExitStatus, usageError } from "./config/config-error.ts";
import type { Config } from "./config/config.ts";
import { options } from "./config/options.ts";
import { needsHost, ownOptions } from "./host/plan.ts";
import { plannedNodes } from "./host/serve-several.ts";
import { demandExecutableMemory } from "./config/executable-memory.ts";
import { advertisedAddress } from "./node/membership/advertised-address.ts";
import { BunNetwork } from "./peer/sockets/bun-network.ts";
import { systemClock } from "./platform/system-clock.ts";
import { archiveOf } from "./process/node-process.ts";
import { openSecurity } from "./process/server-process.ts";
import { AutoInitMark } from "./server/auto-init-mark.ts";
import { ListenError } from "./server/bound-addresses.ts";
import { openLog } from "./server/log/process-log.ts";
import { StandardError } from "./server/log/standard-error.ts";
import { type NextNode, type RunningOptions, runningOptionsOf } from "./server/restart/own-executable.ts";
import { trialLinkProblem } from "./server/restart/trial-links.ts";
import { trySockets } from "./server/restart/trial-sockets.ts";
import { nodeName } from "./storage/data-directory.ts";
import { SystemDisk } from "./storage/disk/system-disk.ts";
import { StorageError } from "./storage/errors.ts";
import { readIdentity } from "./storage/notes/identity.ts";
import type { Security } from "./tls/security.ts";

const clock = systemClock;

/** Resolves to the command's output. `config` comes from `argv` among others. Rejects with ConfigError. */
export async function checkRestart(
  running: RunningOptions,
  argv: readonly string[],
  config: Config,
): Promise<string> {
  const next = runningOptionsOf(config);
  for (const name of ["dir", "role"] as const)
    if (next[name] !== running[name])
      throw usageError(
        `${name} has changed to ${next[name]}, so this would not be the same node. Undo that, or stop and start the node by hand`,
        "CONFLICT",
      );
  openLog({ config, clock, standardError: new StandardError(), isInBackground: false });
  const security = checkStart(argv, config);
  try {
    trySockets(config, running, silentLogger);
  } catch (error) {
    if (!(error instanceof ListenError)) throw error;
    throw new ConfigError("BAD_VALUE", error.message, startExitStatus, error);
  }
  const nodes = nodesOf(argv, config);
  if (running.wantsNodes) return `${featureLevel}\n${Buffer.from(JSON.stringify(nodes)).toString("base64")}`;
  await checkLinks(config, security, nodes[0]!.directory);
  return String(featureLevel);
}

/** The checks that write nothing, and need no folder of the service. Throws ConfigError. */
export function checkStart(argv: readonly string[], config: Config): Security {
  demandExecutableMemory();
  const security = openSecurity({ config, clock, logger: silentLogger });
  archiveOf(config);
  const [disk, dir] = [new SystemDisk(), config.get("dir")];
  if (needsHost(config, disk)) plannedNodes({ argv, config }, disk);
  else if (config.get("auto-init") && existsSync(join(dir, nodeName)))
    new AutoInitMark(config, silentLogger).check(true, dir);
  return security;
}

function nodesOf(argv: readonly string[], config: Config): readonly NextNode[] {
  const disk = new SystemDisk();
  const planned = needsHost(config, disk)
    ? plannedNodes({ argv, config }, disk)
    : [{ directory: resolve(config.get("dir")) }];
  const texts = options.map(({ name }) => [name, config.text(name)] as const);
  return planned.map(({ directory }, at) => ({
    directory,
    options: Object.fromEntries([...texts, ...ownOptions(config, at)]),
  }));
}

async function checkLinks(config: Config, security: Security, directory: string): Promise<void> {
  const identity = orNull(() => readIdentity(new SystemDisk(), join(directory, nodeName)), StorageError);
  if (identity === null) return;
  const network = new BunNetwork(clock, undefined, () => security.exitFor("link"));
  const own = advertisedAddress(config, config.get("port") || config.get("tls-port"), identity.address);
  const problem = await trialLinkProblem({ clock, config, network }, own);
  if (problem !== null) throw usageError(problem, "CONFLICT");
}
