// A running 0.18 cannot describe its links (link-ends.ts). So the executable that is to replace it logs in with the new options, to that
// process and to the nodes of `join`.

import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { findNodeAt, type FoundNode } from "../../node/membership/address-probe.ts";
import type { CallingNode } from "../../calls/node-call.ts";

const refusal = /^(no TLS|NOAUTH|WRONGPASS|DENIED|ERR)\b/;

/** Why the node would be cut off, or null. The running process is at `own`. If that accepts the options, they have not changed. */
export async function trialLinkProblem(node: CallingNode, own: Address): Promise<string | null> {
  const others = node.config.get("join").filter((address) => formatAddress(address) !== formatAddress(own));
  if (others.length === 0 || typeof (await refusalAt(node, own)) !== "string") return null;
  const refusals = await Promise.all(others.map((address) => refusalAt(node, address)));
  const reason = refusals.includes(null) ? undefined : refusals.find((text) => text !== undefined);
  return reason === undefined
    ? null
    : `with these options the node could not link with ${reason}. Undo the change until the upgrade is done`;
}

/** Null if the node there accepts this one, and undefined if none answers. */
async function refusalAt(node: CallingNode, address: Address): Promise<string | null | undefined> {
  const found = await new Promise<FoundNode | string>((done) => findNodeAt(node, address, done));
  if (typeof found === "string")
    return refusal.test(found) ? `${formatAddress(address)}: ${found}` : undefined;
  const names = [found.state.clusterName, node.config.get("cluster-name")];
  if (names[0] === names[1] || names.includes("")) return null;
  return `${formatAddress(address)}: it has the cluster-name ${JSON.stringify(names[0])}`;
}
