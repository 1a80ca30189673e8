// The error replies about witnesses and spares.

/** `address` is `host:port`. */
interface Node {
  readonly id: number;
  readonly address: string;
}

export const witnessErrors = {
  noData: (leader: string | null): string =>
    `ERR this node is a witness and has no data: connect to a data node${leader === null ? "" : `, such as ${leader}`}`,
  // Manual: See [while a data node is away](witnesses.md#while-a-data-node-is-away).
  awaitsNodes: (nodes: readonly Node[]): string => `CLUSTERDOWN No raft leader: ${awaitedText(nodes)}`,
  bootstrap: "ERR this node is a witness, so it can only join a cluster",
  // Manual: Every majority must include a data node.
  majority: "ERR most of the voters would be witnesses: add a data node or remove a witness first",
  transferTarget: "ERR the target node is a witness, which has no data",
  otherRole: (id: number): string => `ERR node ${id} was added with another role: remove it, and join again`,
  lastCopy: (id: number): string =>
    `TRYAGAIN node ${id} has the only current copy of the data. Wait until another data node has caught up`,
  enoughVoters: (count: number): string =>
    `ERR the cluster has its voter-count of ${count}: raise that option first`,
} as const;

/** Says that one of `nodes` has to come back. */
export function awaitedText(nodes: readonly Node[]): string {
  const names = nodes.map((node) => `node ${node.id} at ${node.address}`);
  return `waiting for ${names.join(" or ")}, which has writes that the witness no longer holds`;
}
