// The member behind the address that a subcommand was given, which may be a name with several addresses, or a load balancer.

import { isIpAddress } from "../base/ip-address.ts";
import type { Address } from "../config/option.ts";
import { formatAddress } from "../config/parse-value.ts";
import { membersIn } from "../health/member-roles.ts";
import { addressesOf, findSharedNames, type SharedName } from "../node/membership/join-addresses.ts";
import type { Network } from "../peer/connection.ts";
import type { NodeReport } from "./ask-node.ts";
import { isEncrypting } from "./encryption.ts";

const lookupTimeoutMs = 1000;
const localHosts: readonly string[] = ["localhost", "127.0.0.1", "::1"];

/**
 * The address to ask in place of `given`. A connection to a name reaches only the first address that accepts it, which may hang or have
 * no cluster, so all addresses are asked at once. Returns `given` if it has one address, or if no node reports its state.
 */
export async function bestAddress(
  given: Address,
  network: Network,
  report: (address: Address) => Promise<NodeReport>,
): Promise<Address> {
  const addresses = addressesOf(await sharedNames(given, network));
  if (addresses.length === 0) return given;
  return new Promise((resolve, reject) => {
    const reports = addresses.map(async (address): Promise<NodeReport> => {
      const answer = await report(address);
      if (rankOf(answer) === bestRank) resolve(address);
      return answer;
    });
    Promise.all(reports).then((all) => {
      const [best] = all.filter(({ problem }) => problem === null).sort((a, b) => rankOf(b) - rankOf(a));
      resolve(best?.address ?? given);
    }, reject);
  });
}

const bestRank = 3;

/** A data node that knows a leader is best, then any data node, then a witness, then a node without a cluster. */
function rankOf({ fields }: NodeReport): number {
  if (!(Number(fields.get("raft_node_id")) > 0)) return 0;
  if (fields.get("raft_is_witness") === "yes") return 1;
  return Number(fields.get("raft_leader_id")) > 0 ? bestRank : 2;
}

/**
 * The address under which to show the node that was reached through `given` and has reported `first`. It is the one that the `others`
 * list, unless `given` names that one machine too.
 */
export async function shownAddress(
  given: Address,
  first: NodeReport,
  others: readonly NodeReport[],
  network: Network,
): Promise<Address> {
  const own = others
    .filter(({ fields }) => fields.get("raft_dbid") === first.fields.get("raft_dbid"))
    .flatMap(({ fields }) => membersIn(fields, isEncrypting()))
    .find(({ id }) => String(id) === first.fields.get("raft_node_id"))?.address;
  if (own === undefined) return first.address;
  if (localHosts.includes(given.host) || formatAddress(own) === formatAddress(given)) return given;
  if (own.port !== given.port || (await sharedNames(given, network)).length > 0) return own;
  const [givenHosts, ownHosts] = await Promise.all([hostsOf(given, network), hostsOf(own, network)]);
  return givenHosts.some((host) => ownHosts.includes(host)) ? given : own;
}

function sharedNames(address: Address, network: Network): Promise<readonly SharedName[]> {
  return new Promise((resolve) => findSharedNames(network, [address], lookupTimeoutMs, resolve));
}

/** The IP addresses of a host; none if its name cannot be resolved. */
export function hostsOf({ host }: Address, network: Network): Promise<readonly string[]> {
  return new Promise((resolve) => {
    if (isIpAddress(host) || network.resolve === undefined) resolve([host]);
    else network.resolve(host, lookupTimeoutMs, resolve);
  });
}
