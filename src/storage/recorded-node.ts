// Who the node in a data directory is, and where its files say that it and the other members are.

import type { Member, NodeId } from "../raft/types.ts";
import type { DataDirectory } from "./data-directory.ts";
import type { Address } from "./notes/identity.ts";

export interface RecordedNode {
  readonly clusterId: string;
  readonly nodeId: NodeId;
  readonly address: Address;
  /** Empty if the files do not tell. */
  readonly members: readonly Member[];
  /** It is known to be the only member. */
  readonly isAlone: boolean;
}

/** Null for a directory without a node. A node with corrupt files counts, also while it waits to be replaced. */
export function recordedNode({ damage, files, replacement }: DataDirectory): RecordedNode | null {
  if (replacement !== null) {
    const { address, clusterId, oldId } = replacement;
    return { clusterId, nodeId: oldId, address, members: [], isAlone: false };
  }
  const identity = (damage ?? files)?.identity;
  if (identity === undefined) return null;
  const { clusterId, founder, nodeId } = identity;
  const records = [files?.snapshots.newest?.membership, files?.log.memberships().at(-1)];
  const newest = records.toSorted((a, b) => (b?.index ?? 0) - (a?.index ?? 0))[0];
  const members = (damage ?? newest)?.membership?.members ?? (founder === null ? [] : [founder]);
  const { host, port } = members.find(({ id }) => id === nodeId) ?? identity.address;
  const isAlone = members.length === 1 && members[0]?.id === nodeId;
  return { clusterId, nodeId, address: { host, port }, members, isAlone };
}
