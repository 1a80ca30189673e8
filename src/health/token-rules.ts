// The next step for a cluster that is getting a token, or another one.

import type { Finding } from "./finding.ts";
import { gatewayViews } from "./gateway-view.ts";
import type { NodeView } from "./node-view.ts";
import { addressesOf } from "./phrases.ts";

function step(text: string, advice: string, command = ""): readonly Finding[] {
  // Manual: `is missing on` Step 1 of [introducing or replacing the token](security.md#introduce-or-replace-the-token) is not finished.
  // Manual: `these gateways do not use it yet` Step 2 of that procedure is not finished.
  // Manual: `are still accepted by` Step 3 of that procedure is not finished.
  return [{ severity: "hint", text, advice, command }];
}

/** About the nodes of all shards; at most one finding. */
export function tokenFindings(nodes: readonly NodeView[]): readonly Finding[] {
  const known = nodes.filter(({ tokenIds }) => tokenIds !== null);
  const id = (
    known.find(({ tokenIds }) => tokenIds!.length > 1) ?? known.find(({ tokenIds }) => tokenIds!.length > 0)
  )?.tokenIds![0];
  if (id === undefined) return [];
  const unfinished = known.filter(({ requiresToken, tokenIds }) => !requiresToken || tokenIds!.length > 1);
  if (unfinished.length === 0) return [];
  const hasOld = unfinished.some(({ tokenIds }) => tokenIds!.length > 1);
  const lacking = known.filter(({ tokenIds }) => !tokenIds!.includes(id));
  if (lacking.length > 0)
    return step(
      `The cluster-token with the id ${id} is missing on ${addressesOf(lacking)}. It is set on ${addressesOf(known.filter((node) => !lacking.includes(node)))}.`,
      hasOld
        ? "Give every node the new token and the old one, in that order."
        : "Give every node the token, and keep its cluster-password for now.",
    );
  const gateways = gatewayViews(nodes).filter(({ tokenId }) => tokenId !== id);
  if (gateways.length > 0)
    return step(
      `All nodes have the cluster-token with the id ${id}, but these gateways do not use it yet: ${gateways.map(({ address }) => address).join(", ")}.`,
      "Give each of them a new gateway-token.",
      `vlot token --gateway ${known[0]!.address}`,
    );
  return step(
    `Links ${hasOld ? "with the old token" : "without the token"} are still accepted by ${addressesOf(unfinished)}.`,
    hasOld
      ? "Remove the old token from cluster-token on every node."
      : "Remove cluster-password from every node.",
  );
}
