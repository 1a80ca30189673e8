// The IP addresses of this machine. The runtime lists them through a netlink socket, which a service may be forbidden (systemd's
// RestrictAddressFamilies without AF_NETLINK). Older system interfaces are used then.

import { networkInterfaces } from "node:os";
import { type OwnAddress, platform } from "./platform.ts";

/** The addresses of all network interfaces that are up, in their order; IPv6 in its shortest form. */
export function ownAddresses(): readonly OwnAddress[] {
  try {
    const found = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
    return found.map(({ address, internal }) => ({ address, isInternal: internal }));
  } catch {
    return platform.addressesWithoutNetlink();
  }
}
