// Where the installed node listens, and which addresses may get its login.

import { hostname } from "node:os";
import { isLoopbackHost } from "../base/ip-address.ts";
import type { Config } from "../config/config.ts";
import type { Address } from "../config/option.ts";
import { advertisedAddress, announceableHosts } from "../node/membership/advertised-address.ts";

/** The address at which this machine reaches its first node. */
export function localAddress(config: Config, isTls: boolean): Address {
  const port = (isTls ? config.get("tls-port") : 0) || config.get("port") || config.get("tls-port");
  const hosts = boundHosts(config);
  return { host: hosts.find(isLoopbackHost) ?? hosts[0] ?? "127.0.0.1", port };
}

/** Whether the options show that `address` is a node of this machine, or of one in `join`. No name is resolved. */
export function isInstalledNode(config: Config, { host, port }: Address): boolean {
  const external = announceableHosts(config);
  const hosts = [...boundHosts(config), ...external, ...(external.length > 0 ? [hostname()] : [])];
  if (hosts.includes("127.0.0.1")) hosts.push("localhost");
  const ports = [config.get("port"), config.get("tls-port")].filter((each) => each !== 0);
  const firstNodes = [
    ...ports.map((own) => advertisedAddress(config, own, null)),
    ...ports.flatMap((own) => hosts.map((each) => ({ host: each, port: own }))),
    ...config.get("join"),
  ];
  return firstNodes.some(
    (first) => first.host === host && port >= first.port && port < first.port + config.get("processes"),
  );
}

/** The hosts of `bind`, with loopback in place of a wildcard. */
function boundHosts(config: Config): readonly string[] {
  return config.get("bind").map((word) =>
    word
      .replace(/^-/, "")
      .replace(/^(\*|0\.0\.0\.0)$/, "127.0.0.1")
      .replace(/^::\*?$/, "::1"),
  );
}
