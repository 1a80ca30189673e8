// The address at which other nodes and clients reach this node, if the operator has not configured one.

import { isIpAddress, isLoopbackHost } from "../../base/ip-address.ts";
import type { Config } from "../../config/config.ts";
import type { Address } from "../../config/option.ts";
import { ownAddresses } from "../../platform/own-addresses.ts";
import type { OwnAddress } from "../../platform/platform.ts";

export interface Machine {
  /** The addresses that are actually bound, in the syntax of `bind`; they may be fewer than configured. */
  readonly bound?: readonly string[];
  readonly own?: () => readonly OwnAddress[];
}

/**
 * `addr`, else cluster-announce-*, else an address of `bind`, else this machine's best external address. In protected mode only
 * the loopback address is reachable, so that address is used.
 *
 * `before` is a member's previous address, and null for a node without a cluster. Unless an option says otherwise, the previous
 * host is kept while it may still lead to this machine, because all other nodes know it.
 */
export function advertisedAddress(
  config: Config,
  port: number,
  before: Address | null,
  machine: Machine = {},
): Address {
  const addr = config.get("addr");
  if (addr !== null) return addr;
  const announcedPort = config.get("cluster-announce-port");
  const shownPort = announcedPort === 0 ? port : announcedPort;
  const announced = config.get("cluster-announce-hostname") || config.get("cluster-announce-ip");
  if (announced !== "") return { host: announced, port: shownPort };
  const hosts = new BoundHosts(config, machine);
  return { host: before === null ? hosts.best : hosts.bestAfter(before.host), port: shownPort };
}

/** The hosts that this node may announce instead, if they lead to its peers: those on which it listens. None if an option names the host. */
export function announceableHosts(config: Config, machine: Machine = {}): readonly string[] {
  const announced = config.get("cluster-announce-hostname") || config.get("cluster-announce-ip");
  return config.get("addr") !== null || announced !== "" ? [] : new BoundHosts(config, machine).external;
}

const wildcards: ReadonlyMap<string, AddressFamily> = new Map([
  ["*", "ipv4"],
  ["0.0.0.0", "ipv4"],
  ["::*", "ipv6"],
  ["::", "ipv6"],
]);

class BoundHosts {
  readonly #bound: readonly string[];
  readonly #families: ReadonlySet<AddressFamily>;
  readonly #own: () => readonly OwnAddress[];
  readonly #isProtected: boolean;

  constructor(config: Config, { bound = config.get("bind"), own = ownAddresses }: Machine) {
    this.#bound = bound.map((word) => (word.startsWith("-") ? word.slice(1) : word));
    this.#families = new Set(this.#bound.flatMap((host) => wildcards.get(host) ?? []));
    this.#own = own;
    const isGuarded =
      config.get("requirepass") !== "" ||
      config.firstUsers.guardsDefault ||
      config.get("cluster-token") !== "";
    this.#isProtected = config.get("protected-mode") && !isGuarded;
  }

  get best(): string {
    const named = this.#bound.filter((host) => !wildcards.has(host));
    const outside = named.find((host) => !isLoopbackHost(host));
    if (outside !== undefined) return outside;
    const loopback = named[0] ?? (this.#families.has("ipv4") ? "127.0.0.1" : "::1");
    if (this.#families.size === 0 || this.#isProtected) return loopback;
    return outsideAddress(this.#own(), this.#families) ?? loopback;
  }

  get external(): readonly string[] {
    const named = this.#bound.filter((host) => !wildcards.has(host) && !isLoopbackHost(host));
    const own = this.#families.size === 0 ? [] : this.#own();
    return [...named, ...own.flatMap((each) => outsideAddress([each], this.#families) ?? [])];
  }

  bestAfter(before: string): string {
    // A host name is kept: only the nodes that resolve it can tell where it leads.
    if (!isIpAddress(before)) return before;
    if (this.#families.size === 0) return this.#bound.includes(before) ? before : this.best;
    const own = this.#own();
    const [address] = before.split("%");
    // After a boot an interface may come up late; the old address is kept until a better one exists.
    if (isLoopbackHost(before) || own.some((known) => known.address === address)) return before;
    return outsideAddress(own, this.#families) ?? before;
  }
}

export type AddressFamily = "ipv4" | "ipv6";

/**
 * The address in `own` at which other machines best reach this one by one of `families`: the first IPv4 address, else the first
 * global IPv6 address, else a unique local one. Never a link-local address.
 */
export function outsideAddress(
  own: readonly OwnAddress[],
  families: ReadonlySet<AddressFamily>,
): string | undefined {
  const ranks = own.map(({ address, isInternal }) => {
    const family = address.includes(":") ? "ipv6" : "ipv4";
    return isInternal || !families.has(family) ? unreachable : rankOf(address);
  });
  const best = Math.min(...ranks, unreachable);
  return best === unreachable ? undefined : own[ranks.indexOf(best)]?.address;
}

const unreachable = 3;

function rankOf(address: string): number {
  if (/^(169\.254\.|fe[89ab])/.test(address)) return unreachable;
  if (!address.includes(":")) return 0;
  return /^f[cd]/.test(address) ? 2 : 1;
}
