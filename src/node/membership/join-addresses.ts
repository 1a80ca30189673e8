// A name in `join` stands for all its addresses. A connection to the name reaches only the first of them that accepts it, so the others
// are asked for by themselves.

import { isIpAddress } from "../../base/ip-address.ts";
import type { Address } from "../../config/option.ts";
import type { Network } from "../../peer/connection.ts";

/** A name that has several addresses. */
export interface SharedName {
  readonly name: Address;
  /** Its IPv4 and its IPv6 addresses, each if there are several. One machine may have an address of both kinds. */
  readonly families: readonly (readonly Address[])[];
}

/** Resolves the names among `addresses`, without a cache. `done` is called once, and before this returns if there are none. */
export function findSharedNames(
  network: Network,
  addresses: readonly Address[],
  timeoutMs: number,
  done: (names: readonly SharedName[]) => void,
): void {
  resolveAll(network, addresses, timeoutMs, (resolved) => {
    const names = resolved.map((all, at) => {
      const families = [false, true].map((isV6) => all.filter(({ host }) => host.includes(":") === isV6));
      return { name: addresses[at]!, families: families.filter(({ length }) => length > 1) };
    });
    done(names.filter(({ families }) => families.length > 0));
  });
}

/** `done` gets the IP addresses of each of `addresses`, in their order. It is called before this returns if none is a name. */
export function resolveAll(
  network: Network,
  addresses: readonly Address[],
  timeoutMs: number,
  done: (resolved: readonly (readonly Address[])[]) => void,
): void {
  const resolved = addresses.map((address) => [address]);
  let openCount = addresses.filter(({ host }) => !isIpAddress(host)).length;
  if (network.resolve === undefined || openCount === 0) return done(resolved);
  for (const [at, { host: name, port }] of addresses.entries())
    if (!isIpAddress(name))
      network.resolve(name, timeoutMs, (hosts) => {
        resolved[at] = [...new Set(hosts)].map((host) => ({ host, port }));
        if (--openCount === 0) done(resolved);
      });
}

/** The addresses of those names. */
export function addressesOf(names: readonly SharedName[]): readonly Address[] {
  return names.flatMap(({ families }) => families.flat());
}
