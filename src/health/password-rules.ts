// Findings about the password of the user `default`. The option requirepass applies only to the node that is started with it.

import type { Finding } from "./finding.ts";
import type { NodeView } from "./node-view.ts";
import { cliAddress } from "./phrases.ts";

/** About the nodes of all shards. */
export function differentPasswordNeeds(nodes: readonly NodeView[]): readonly Finding[] {
  const guarded = nodes.filter(({ needsPassword }) => needsPassword === true);
  const open = nodes.filter(({ needsPassword }) => needsPassword === false);
  if (guarded.length === 0 || open.length === 0) return [];
  return [
    {
      severity: "risk",
      text: `Clients need a password on ${listOf(guarded)}, but none on ${listOf(open)}.`,
      advice:
        "Give all nodes the same cluster-password, then set the clients' password with CONFIG SET, which applies to all nodes and shards.",
      command: `redis-cli ${cliAddress(open[0]!)} CONFIG SET requirepass "$PASSWORD"`,
    },
  ];
}

function listOf(nodes: readonly NodeView[]): string {
  return nodes.map(({ address }) => address).join(", ");
}
