// The error replies about addresses at which nodes do not reach each other.

/** `address` is `host:port`. */
interface Node {
  readonly id: number;
  readonly address: string;
}

const remedy = "Check the firewalls, or restart";

export const addressErrors = {
  notReached: (reason: string): string => `ERR not reached: ${reason}`,
  // Manual: See [the address of a node](membership.md#the-address-of-a-node).
  newNodeUnreached: (member: Node, address: string, reason: string): string =>
    `TRYAGAIN node ${member.id} at ${member.address} does not reach the new node at ${address} (${reason}). ${remedy} the new node with an address that all nodes reach, in --addr host:port`,
  memberUnreached: (member: Node, address: string, reason: string): string =>
    `TRYAGAIN the new node at ${address} does not reach node ${member.id} at ${member.address} (${reason}). ${remedy} node ${member.id} with an address that all nodes reach, in --addr host:port`,
  memberMoving: "TRYAGAIN a member is changing to an address that the new node reaches",
} as const;
