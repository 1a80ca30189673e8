// Which options a gateway has, and what `role gateway` implies.

import type { Config } from "./config.ts";
import { type NamedRow, type OptionName, options } from "./options.ts";

/** Beside all of the groups `network` and `encryption`. */
const gatewayNames: ReadonlySet<string> = new Set<OptionName>([
  ...(["gateway-token", "gateway-token-file"] as const),
  ...(["role", "join", "cluster-name", "gateway-user", "gateway-password", "gateway-password-file"] as const),
  ...([
    "acllog-max-len",
    "protected-mode",
    "loglevel",
    "logfile",
    "pidfile",
    "daemonize",
    "supervised",
  ] as const),
  ...(["latency-tracking", "latency-tracking-info-percentiles", "latency-monitor-threshold"] as const),
  ...(["slowlog-log-slower-than", "slowlog-max-len"] as const),
  ...(["commandlog-request-larger-than", "commandlog-large-request-max-len"] as const),
  ...(["commandlog-reply-larger-than", "commandlog-large-reply-max-len"] as const),
  ...([
    "maxclients",
    "proto-max-bulk-len",
    "client-query-buffer-limit",
    "client-output-buffer-limit",
  ] as const),
  ...(["maxmemory-clients", "tracking-table-max-keys", "cluster-enabled"] as const),
  ...([
    "connection-timeout",
    "proxy-response-timeout",
    "leader-wait-timeout",
    "shutdown-drain-timeout",
  ] as const),
  ...(["standalone", "auto-standalone", "follower-mode", "follower-proxy"] as const),
]);

/** A gateway could not prove to the nodes which certificate its client has shown. */
const nodeNames: ReadonlySet<string> = new Set<OptionName>([
  "tls-auth-clients-user",
  "cluster-announce-tls-port",
]);

/** Whether the option has an effect on a gateway. */
export function isGatewayOption({ group, name }: NamedRow): boolean {
  return gatewayNames.has(name) || ((group === "network" || group === "encryption") && !nodeNames.has(name));
}

/** Sets what `role gateway` implies. Returns the message for an option that does not fit the role, or null. */
export function applyRole(config: Config): string | null {
  if (config.get("role") !== "gateway")
    return config.get("gateway-token") !== "" && config.get("cluster-token") === ""
      ? "a gateway-token is only for role gateway: a node needs the cluster-token"
      : null;
  if (config.get("join").length === 0)
    return "a gateway needs the address of at least one node: add --join host:port";
  const foreign = options.find(
    (row) => !isGatewayOption(row) && row.name !== "dir" && isGiven(config, row.name),
  );
  if (foreign !== undefined)
    return `${foreign.name} (${config.origin(foreign.name).detail}) is not an option of a gateway: ${adviceFor(foreign.name)}`;
  if (!config.get("standalone") && config.origin("standalone").kind !== "default")
    return "role gateway implies standalone yes: remove standalone";
  return config.load("standalone", "yes", config.origin("role"));
}

/**
 * Where a gateway remembers its cluster's members; null for nowhere. `dir` is not among a gateway's options, because CONFIG GET shows that of a
 * node, and CONFIG REWRITE must not write it: versions up to 0.18 accept it only in the environment.
 */
export function gatewayDirectoryOf(config: Config): string | null {
  return isGiven(config, "dir") ? config.get("dir") : null;
}

function isGiven(config: Config, name: OptionName): boolean {
  return config.origin(name).kind !== "default";
}

function adviceFor(name: string): string {
  if (name.startsWith("requirepass")) return "its clients log in as the users of the cluster";
  if (name.startsWith("cluster-token")) return "it gets a gateway-token, which `vlot token --gateway` makes";
  if (/^cluster-(user|password)/.test(name)) return "it logs in with gateway-user and gateway-password";
  return "remove it, or set it on the nodes";
}
