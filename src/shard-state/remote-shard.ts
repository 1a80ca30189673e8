// Another shard, as it has described itself: where its nodes are, and which slots it owns.

import type { ShardId } from "./slot-table.ts";
import type { SlotRange } from "./slots.ts";

/** One node of a shard. */
export interface ShardNode {
  /** Unique within its shard. */
  readonly id: number;
  /** `host:port` */
  readonly address: string;
  /** The node's TLS port for clients; 0 for none. */
  readonly tlsPort: number;
}

export interface RemoteShard {
  /** The index of the last entry in the shard's log when it sent this description. */
  readonly asOf: number;
  /** The leader first; at least one. */
  readonly nodes: readonly ShardNode[];
}

/** The description of itself that a shard gossips to the other shards. */
export interface ShardGossip extends RemoteShard {
  readonly id: ShardId;
  /** Its own slots. */
  readonly slots: readonly (SlotRange & { readonly epoch: number })[];
}

/** `7/0/127.0.0.1:6379,8/6390/127.0.0.1:6380` */
export function formatNodes(nodes: readonly ShardNode[]): string {
  return nodes.map(({ id, tlsPort, address }) => `${id}/${tlsPort}/${address}`).join();
}

/** Null for an empty or malformed text. */
export function parseNodes(text: string): readonly ShardNode[] | null {
  const nodes: ShardNode[] = [];
  for (const part of text.split(",")) {
    const [, id, tlsPort, address] = /^(\d+)\/(\d+)\/(.+:\d+)$/.exec(part) ?? [];
    if (address === undefined) return null;
    nodes.push({ id: Number(id), tlsPort: Number(tlsPort), address });
  }
  return nodes;
}

/** Splits `host:port`, and removes the brackets of an IPv6 address. */
export function addressParts(address: string): { readonly host: string; readonly port: number } {
  const colon = address.lastIndexOf(":");
  return {
    host: address.slice(0, colon).replace(/^\[(.*)\]$/, "$1"),
    port: Number(address.slice(colon + 1)),
  };
}

/** A placeholder for a list of nodes that must not be empty, when no node is known. */
export const unknownNode: ShardNode = { id: 0, tlsPort: 0, address: "unknown:0" };

/** A shard that an operator has declared lost. */
export interface LostShard {
  /** The shard that has replaced it; "" until one has. */
  readonly successor: ShardId;
  /** The last known nodes; at least one. */
  readonly nodes: readonly ShardNode[];
}

/** The shard that now stands for `id`: the last in its chain of successors, or `id` itself if it has none. */
export function finalSuccessorOf(lost: ReadonlyMap<ShardId, LostShard>, id: ShardId): ShardId {
  let successor = id;
  for (let steps = 0; steps < lost.size; steps++) successor = lost.get(successor)?.successor || successor;
  return successor;
}
