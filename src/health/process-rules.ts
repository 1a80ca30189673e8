// Findings about machines that run several nodes with `processes`: each machine should have a member of every shard.

import type { Address } from "../config/option.ts";
import { formatAddress, parseAddress } from "../config/parse-value.ts";
import type { Finding } from "./finding.ts";
import type { NodeView } from "./node-view.ts";
import { cliFor } from "./phrases.ts";

/** A node that its machine should run, and that no shard lists. */
export interface AbsentNode {
  readonly address: Address;
  /** The address of a member on the same machine. */
  readonly sibling: string;
  /** The address of a member of the shard that it belongs in. */
  readonly peer: string;
}

/**
 * `nodes` are the members of all shards. slot-rules.ts reports a shard that no machine has. The nodes of one machine may announce different
 * hosts, such as a name and an IP address, so a result may still be a member: see `isMemberOf`.
 */
export function absentNodes(nodes: readonly NodeView[]): readonly AbsentNode[] {
  const listed = new Set(nodes.map(({ address }) => address));
  const hosted = nodes.filter(({ processes }) => (processes ?? 1) > 1);
  const silent = nodes.flatMap(({ address, problem }) =>
    problem === null ? [] : (parseAddress(address, null) ?? []),
  );
  // The leader of each shard comes first.
  const peers = new Map(hosted.toReversed().map(({ address, processOffset }) => [processOffset, address]));
  const absent = hosted.flatMap(({ address: sibling, processes, processOffset }) => {
    const own = parseAddress(sibling, null);
    return [...peers].flatMap(([offset, peer]): readonly AbsentNode[] => {
      if (own === null || offset >= processes!) return [];
      const address = { host: own.host, port: own.port - processOffset + offset };
      // A member that does not answer has a finding of its own. Unless it has a sibling at its own host, it may be on this machine.
      const mayBeSilent = silent.some(
        ({ host, port }) => port === address.port && !listed.has(formatAddress({ host, port: own.port })),
      );
      return mayBeSilent || listed.has(formatAddress(address)) ? [] : [{ address, sibling, peer }];
    });
  });
  return [...new Map(absent.map((node) => [formatAddress(node.address), node])).values()];
}

/** Whether the node whose INFO has these fields is one of the shard's members, under whatever address. */
export function isMemberOf(
  shard: { readonly id: string; readonly nodes: readonly NodeView[] },
  field: (name: string) => string,
): boolean {
  return (
    shard.id === field("raft_dbid") && shard.nodes.some(({ id }) => String(id) === field("raft_node_id"))
  );
}

/** `field` returns a field of the absent node's INFO, or "". */
export function absentNodeFinding(
  { address, peer, sibling }: AbsentNode,
  field: (name: string) => string,
): Finding {
  const name = formatAddress(address);
  const fact = `${name} is not a member of the shard of ${peer}, although its machine is in the cluster with ${sibling}`;
  if (field("raft_state") === "")
    return {
      // Manual: `That node does not answer` With [`processes`](membership.md#use-all-cores), one node of a machine has left its shard and exited.
      severity: "risk",
      text: `${fact}. That node does not answer.`,
      advice:
        "It exits if an operator removes it; see that machine's log. Unless it is meant to stay out, restart vlot on that machine:",
      command: "systemctl restart vlot",
    };
  const status = field("raft_join_status");
  const isEmpty = ["uninitialized", "joining"].includes(field("raft_state"));
  if (!isEmpty)
    return {
      // Manual: `Its state is` Such a node runs, but is no member of its shard.
      severity: "risk",
      text: `${fact}. Its state is ${field("raft_state")}.`,
      advice: "If this persists, ask that node:",
      command: `vlot doctor ${name}`,
    };
  return {
    // Manual: `It waits to join:` Such a node has no cluster.
    severity: "risk",
    text: `${fact}. ${status === "" ? "It has no cluster." : `It waits to join: ${status}`}`,
    advice:
      "A node that was removed for dead-member-timeout joins again by itself when it reaches the shard's leader. Otherwise add it:",
    command: `${cliFor({ address: name })} RAFT.CLUSTER JOIN ${peer}`,
  };
}
