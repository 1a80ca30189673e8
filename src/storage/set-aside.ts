// The folders in a data directory that hold the files of its earlier nodes (data-directory.ts), such as `removed-1234`.

import type { NodeId } from "../raft/types.ts";
import type { Disk } from "./disk/disk.ts";
import { type FormerMember, readFormerMember, unknownMember } from "./notes/former-member.ts";

const kinds = ["removed", "damaged", "diverged", "recovered"] as const;

export type SetAsideKind = (typeof kinds)[number];

export interface SetAsideFolder {
  readonly name: string;
  readonly kind: SetAsideKind;
  readonly nodeId: NodeId;
}

/** A folder gets this name before its first file is deleted, so that a crash leaves no part of it under its own name. */
export const discardedName: string = "discarded";

/** The folders among the names in a data directory. */
export function setAsideAmong(names: readonly string[]): readonly SetAsideFolder[] {
  return names.flatMap((name) => {
    const [, word, digits] = /^([a-z]+)-(\d+)(?:-\d+)?$/.exec(name) ?? [];
    const kind = kinds.find((each) => each === word);
    return kind === undefined ? [] : [{ name, kind, nodeId: Number(digits) }];
  });
}

/** Null if no node has left this directory. Versions before 0.18 leave only the node's folder. Throws DiskError. */
export function formerMemberIn(disk: Disk, directory: string): FormerMember | null {
  const recorded = readFormerMember(disk, directory);
  if (recorded !== null) return recorded;
  const [folder] = setAsideAmong(disk.list(directory));
  return folder === undefined ? null : { ...unknownMember, nodeId: folder.nodeId };
}
