// Where the other nodes and the clients reach this one, when the operator has not said so.

import { isIpAddress } from "../../base/ip-address.ts";
import type { Config } from "../../config/config.ts";
import type { Address } from "../../config/option.ts";
import type { OwnAddress } from "../../platform/platform.ts";
import { type AddressFamily, outsideAddress, ownAddresses } from "./own-addresses.ts";

export interface Machine {
  /** What is listened on, in the words of `bind`: that may be less. */
  readonly bound?: readonly string[];
  readonly own?: () => readonly OwnAddress[];
}

/**
 * `addr`, else cluster-announce-*, else an address of `bind`, else the best of this machine for others to reach it at.
 * While protected mode lets nobody in from outside, only the loopback address can be reached, so that one it is.
 *
 * A member was reached at `before` until now, which is null for a node without cluster. Without a word of the options its
 * host stays the same as long as it may lead here: of several that do, none is better than the one that all others know.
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
    const isGuarded = config.get("requirepass") !== "" || config.firstUsers.guardsDefault;
    this.#isProtected = config.get("protected-mode") && !isGuarded;
  }

  get best(): string {
    const named = this.#bound.filter((host) => !wildcards.has(host));
    const outside = named.find((host) => !isLoopback(host));
    if (outside !== undefined) return outside;
    const loopback = named[0] ?? (this.#families.has("ipv4") ? "127.0.0.1" : "::1");
    if (this.#families.size === 0 || this.#isProtected) return loopback;
    return outsideAddress(this.#own(), this.#families) ?? loopback;
  }

  bestAfter(before: string): string {
    // Where a name leads is the business of those who look it up.
    if (!isIpAddress(before)) return before;
    if (this.#families.size === 0) return this.#bound.includes(before) ? before : this.best;
    const own = this.#own();
    const [address] = before.split("%");
    // At the start of the machine an interface may be late: then there is nothing better yet.
    if (isLoopback(before) || own.some((known) => known.address === address)) return before;
    return outsideAddress(own, this.#families) ?? before;
  }
}

function isLoopback(host: string): boolean {
  return host.startsWith("127.") || host === "::1" || host === "localhost";
}
