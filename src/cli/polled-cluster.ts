// The common arguments of the subcommands that poll a running cluster: the first node, the login, and TLS.

import type { Environment } from "../base/environment.ts";
import { systemClock } from "../platform/system-clock.ts";
import type { Address } from "../config/option.ts";
import type { Credentials } from "../peer/hello.ts";
import { ShardsPoller } from "../health/shards-poller.ts";
import { askNode, reportOf } from "./ask-node.ts";
import { connectionFlags, connectionUsage, nodeTarget } from "./connection-flags.ts";
import { commandNetwork, isEncrypting } from "./encryption.ts";
import { subcommandFlags } from "./flags.ts";
import { bestAddress } from "./member-address.ts";

export interface PollingCommand {
  readonly name: string;
  /** Its own flags, as `--help` shows them, by their names. */
  readonly flags: Readonly<Record<string, string>>;
  /** What `--help` says below the usage line. */
  readonly about?: string;
  readonly readsSettings: boolean;
}

export interface PolledCluster {
  readonly watch: ShardsPoller;
  /** The node that was named. */
  readonly address: Address;
  readonly login: Credentials | null;
  /** The values of the flags, by name. */
  readonly flags: ReadonlyMap<string, string>;
}

/** Null after `--help` was answered. Throws ConfigError. */
export function polledCluster(
  { name, flags: own, about, readsSettings }: PollingCommand,
  args: readonly string[],
  env: Environment,
): PolledCluster | null {
  const known = [...Object.keys(own), ...connectionFlags, "help"];
  const { words, flags } = subcommandFlags(name, args, known, 1);
  if (flags.has("help")) {
    const shown = Object.values(own).map((flag) => `[${flag}]`);
    console.log(
      `Usage: vlot ${name} [NODE] ${shown.join(" ")}\n\n${about === undefined ? "" : `${about}\n\n`}${connectionUsage}`,
    );
    return null;
  }
  const { address, login } = nodeTarget(words[0] ?? "", flags, env);
  return { watch: clusterPoller(address, login, readsSettings), address, login, flags };
}

/** As `polledCluster`, but of a name with several addresses, the poller starts at one that answers: `start`. */
export async function reachedCluster(
  command: PollingCommand,
  args: readonly string[],
  env: Environment,
): Promise<(PolledCluster & { readonly start: Address }) | null> {
  const polled = polledCluster(command, args, env);
  if (polled === null) return null;
  const start = await startAddress(polled.address, polled.login);
  return { ...polled, start, watch: clusterPoller(start, polled.login, command.readsSettings) };
}

/** `bestAddress` on the real network. */
export function startAddress(given: Address, login: Credentials | null): Promise<Address> {
  return bestAddress(given, commandNetwork, (address) => reportOf(address, login));
}

/** A poller that discovers the cluster from the node at `start`, and logs in with `login`. */
export function clusterPoller(
  start: Address,
  login: Credentials | null,
  readsSettings = false,
): ShardsPoller {
  return new ShardsPoller({
    start,
    ask: (address, command) => askNode(address, login, command),
    clock: systemClock,
    isEncrypted: isEncrypting(),
    readsSettings,
  });
}
