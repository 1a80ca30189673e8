// Whether other nodes would still reach this one after a change of `bind`, its ports or its announced address. Something may forward that
// address to the node, so only what has changed is judged.

import { isLoopbackHost } from "../../base/ip-address.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { ownAddresses } from "../../platform/own-addresses.ts";
import { isBound, isHostName } from "../bound-addresses.ts";

export interface Endpoint {
  /** The announced one. */
  readonly address: Address;
  /** Those on which links are accepted. */
  readonly ports: readonly number[];
  readonly bind: readonly string[];
  /** Protected mode refuses other machines. */
  readonly isProtected: boolean;
}

export interface AddressProbes {
  readonly resolve: (host: string) => Promise<readonly string[]>;
  /** Null if the running process answers there. */
  readonly reach: (address: Address) => Promise<string | null>;
}

const byHand = "If that is intended, restart this node by hand.";

/** Null if there is none. */
export async function addressProblem(
  running: Endpoint,
  next: Endpoint,
  probes: AddressProbes,
): Promise<string | null> {
  if (Bun.deepEquals(running, next)) return null;
  const [before, after] = [formatAddress(running.address), formatAddress(next.address)];
  if (!isLocal(running) && isLocal(next))
    return next.isProtected
      ? "without a password, protected-mode would refuse the other nodes. Keep requirepass, or set a cluster-token."
      : `other machines could not reach it at ${after} with bind ${next.bind.join(" ")}. Correct bind or addr. ${byHand}`;
  if (await listensAt(next, next.address, probes)) return null;
  const isForwarded =
    next.ports.includes(running.ports[0]!) &&
    !(await listensAt(running, next.address, probes)) &&
    (before === after || (await probes.reach(next.address)) === null);
  if (isForwarded) return null;
  return `it would announce ${after}, but listen on port ${next.ports[0]} with bind ${next.bind.join(" ")}. Correct addr, port or bind. ${byHand}`;
}

function isLocal({ address, bind, isProtected }: Endpoint): boolean {
  return (
    isProtected ||
    isLoopbackHost(address.host) ||
    bind.every((word) => isLoopbackHost(word.replace(/^-/, "")))
  );
}

async function listensAt(
  { bind, ports }: Endpoint,
  { host, port }: Address,
  probes: AddressProbes,
): Promise<boolean> {
  if (!ports.includes(port)) return false;
  const resolve = (word: string): Promise<readonly string[]> =>
    isHostName(word) ? probes.resolve(word) : Promise.resolve([word]);
  const [found = [], ...bound] = await Promise.all([host, ...bind].map(resolve));
  // A machine's own name may lead to a loopback address there, and to any of its addresses elsewhere.
  if (!isLoopbackHost(host) && found.length > 0 && found.every(isLoopbackHost)) return true;
  const own = ownAddresses().map(({ address }) => address);
  return found.some(
    (address) => (isLoopbackHost(address) || own.includes(address)) && isBound(bound.flat(), address),
  );
}
