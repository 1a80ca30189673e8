// The process of a gateway. How its parts belong together is in gateway-assembly.ts.

import type { Config } from "../config/config.ts";
import { gatewayDirectoryOf } from "../config/gateway-role.ts";
import { readinessOf } from "../gateway/gateway-status.ts";
import { ownInfo } from "../gateway/info.ts";
import { KnownMembers } from "../gateway/known-members.ts";
import { systemClock } from "../platform/system-clock.ts";
import { type ServeOptions, ServerProcess } from "./server-process.ts";
import { GatewayAssembly } from "./gateway-assembly.ts";
import { SystemDisk } from "../storage/disk/system-disk.ts";
import { openGatewayPort } from "../web/gateway-pages.ts";
import type { WebPort } from "../web/web-port.ts";

/** Starts the gateway; returns when it listens. Ends the process when it cannot start. */
export function serveGateway(options: ServeOptions): void {
  const { config } = options;
  const shell: ServerProcess = new ServerProcess(options, () => ({
    server: serving.server,
    shutdown: serving.shutdown,
    commands: serving.commands,
    // It counts as started without a cluster, so that an outage does not keep its application from starting.
    status: () => {
      const { isWell, text } = readinessOf(serving.gateway);
      return { serves: true, text: `The gateway is ${text}`, isChanging: !isWell };
    },
    openWebPort: () => openPort(shell, serving, config),
  }));
  const directory = gatewayDirectoryOf(config);
  const serving: GatewayAssembly = new GatewayAssembly({
    ...shell.services,
    knownMembers:
      directory === null
        ? undefined
        : new KnownMembers({ ...shell.services, disk: new SystemDisk(), directory }),
    events: { changed: () => shell.supervision.changed(), ended: () => shell.exitAfterResponses() },
  });
  shell.begin();
  shell.listen();
  serving.start();
  shell.started(`this is a gateway to ${config.text("join")}`);
}

function openPort(shell: ServerProcess, serving: GatewayAssembly, config: Config): WebPort | null {
  const { logger, security } = shell;
  const web = openGatewayPort({
    ...{ clock: systemClock, config, logger, server: serving.server },
    info: () => ownInfo(serving.host, ["everything"]),
    readiness: () => readinessOf(serving.gateway),
    https: () => (shell.isEncryptedOnly ? security.https : null),
    isShuttingDown: () => serving.shutdown.isUnderWay,
    certificateExpiresInSeconds: () => security.expiresInSeconds,
  });
  if (web !== null) logger.notice(`Metrics and health are on port ${web.port}, by ${web.listener.protocol}`);
  return web;
}
