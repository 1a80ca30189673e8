// The node that a data directory belonged to last. A directory without a node that has this file bootstraps no cluster by itself: the old
// cluster may still run, and clients would get a second, empty one at a member's address. A note (note-file.ts):
//
//   {"format":1,"clusterId":"…","nodeId":1234,"others":[{"host":"10.0.0.2","port":6379},…],"join":"","mayBootstrap":"no"}
//   crc32 1a2b3c4d

import { orNull } from "../../base/or-null.ts";
import { isNodeId, type NodeId, noNode } from "../../raft/types.ts";
import { type Disk, failureOf } from "../disk/disk.ts";
import { StorageError } from "../errors.ts";
import { type Address, addressOf } from "./identity.ts";
import { readNote, writeNote } from "./note-file.ts";

export const formerMemberName: string = "former-member";

const permissions = ["no", "by-command", "yes"] as const;

export interface FormerMember {
  /** "" if it is not known. */
  readonly clusterId: string;
  /** `noNode` if it is not known. */
  readonly nodeId: NodeId;
  /** The members to ask whether the node may join again. Empty if it has left at its own request. */
  readonly others: readonly Address[];
  /** The option `join` at that time. */
  readonly join: string;
  /**
   * RAFT.CLUSTER INIT is always allowed. `by-command`: so are commands such as CLUSTER MEET, because the node was reset. `yes`: so are the
   * options, as in an empty directory.
   */
  readonly mayBootstrap: (typeof permissions)[number];
}

/** A former member of which nothing more is known. */
export const unknownMember: FormerMember = {
  clusterId: "",
  nodeId: noNode,
  others: [],
  join: "",
  mayBootstrap: "no",
};

/** What CLUSTER RESET makes of it. */
export function afterReset(member: FormerMember): FormerMember {
  return { ...member, others: [], mayBootstrap: "by-command" };
}

/** Null when there is none. A corrupt file still shows that there was a member. Throws DiskError. */
export function readFormerMember(disk: Disk, directory: string): FormerMember | null {
  if (!disk.list(directory).includes(formerMemberName)) return null;
  const path = `${directory}/${formerMemberName}`;
  const corrupt = new StorageError("IDENTITY_DAMAGED", path, `${path} is corrupt`);
  return orNull(() => readNote(disk, path, corrupt, formerMemberOf), StorageError) ?? unknownMember;
}

/**
 * Writes or replaces the note, durably on return. On a full disk an earlier note is removed instead, because it may allow more; the node's
 * folder then shows that there was a member. Throws any other DiskError.
 */
export function writeFormerMember(disk: Disk, directory: string, member: FormerMember): void {
  const { clusterId, nodeId, join, mayBootstrap } = member;
  const others = member.others.map(({ host, port }) => ({ host, port }));
  const fields = { clusterId, nodeId, others, join, mayBootstrap };
  const error = failureOf(() => writeNote(disk, directory, formerMemberName, fields));
  if (error === null) return;
  if (!error.lacksSpace) throw error;
  disk.remove(`${directory}/${formerMemberName}`);
  disk.syncDirectory(directory);
}

function formerMemberOf(fields: Record<string, unknown>): FormerMember | null {
  const { clusterId, join, nodeId } = fields;
  const mayBootstrap = permissions.find((each) => each === fields["mayBootstrap"]);
  const others = Array.isArray(fields["others"]) ? fields["others"].map(addressOf) : [null];
  if (typeof clusterId !== "string" || typeof join !== "string" || mayBootstrap === undefined) return null;
  if (!others.every((other) => other !== null)) return null;
  return { clusterId, nodeId: isNodeId(nodeId) ? nodeId : noNode, others, join, mayBootstrap };
}
