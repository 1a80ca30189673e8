// The IP addresses of this machine, and which of them other machines can reach. The runtime lists them through a netlink socket,
// which a service may be forbidden (systemd's RestrictAddressFamilies without AF_NETLINK). Older system interfaces are used then.

import { networkInterfaces } from "node:os";
import { type OwnAddress, platform } from "../../platform/platform.ts";

export type AddressFamily = "ipv4" | "ipv6";

/** The addresses of all network interfaces that are up, in their order; IPv6 in its shortest form. */
export function ownAddresses(): readonly OwnAddress[] {
  try {
    const found = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
    return found.map(({ address, internal }) => ({ address, isInternal: internal }));
  } catch {
    return platform.addressesWithoutNetlink();
  }
}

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
