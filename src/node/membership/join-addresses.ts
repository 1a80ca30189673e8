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
  const names = addresses.filter(({ host }) => !isIpAddress(host));
  if (network.resolve === undefined || names.length === 0) return done([]);
  const found: SharedName[] = [];
  for (const name of names)
    network.resolve(name.host, timeoutMs, (hosts) => {
      const all = [...new Set(hosts)].map((host) => ({ host, port: name.port }));
      const families = [false, true].map((isV6) => all.filter(({ host }) => host.includes(":") === isV6));
      found.push({ name, families: families.filter(({ length }) => length > 1) });
      if (found.length === names.length) done(found.filter((each) => each.families.length > 0));
    });
}

/** The addresses of those names. */
export function addressesOf(names: readonly SharedName[]): readonly Address[] {
  return names.flatMap(({ families }) => families.flat());
}
