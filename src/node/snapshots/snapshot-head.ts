// The head of a file that has this node's applied state.

import { emptyMembership, type LogIndex, type MembershipRecord } from "../../raft/types.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import { foundingMembership } from "../../storage/notes/identity.ts";
import type { SnapshotHead } from "../../storage/snapshots/snapshot-file.ts";
import type { Replica } from "../replica/replica.ts";

/** To be called between two entries. Null if the log is corrupt at the applied one. */
export function headOfState(
  replica: Replica,
  files: NodeFiles,
  machine: Pick<Replica["stateMachine"], "appliedIndex" | "stampMs"> = replica.stateMachine,
): SnapshotHead | null {
  const { appliedIndex: index, stampMs } = machine;
  const crc = replica.log.soundCrcAt(index);
  if (crc === null) return null;
  const point = { index, term: replica.log.termAt(index), stampMs, crc };
  const { clusterId, nodeId } = files.identity;
  return { point, membership: membershipAt(replica, files, index), owner: { clusterId, nodeId } };
}

/** The one in effect at an entry that has been applied. */
function membershipAt({ log, raft }: Replica, files: NodeFiles, index: LogIndex): MembershipRecord {
  if (raft.membershipIndex <= index) return { index: raft.membershipIndex, membership: raft.membership };
  const { hardState, identity, snapshots } = files;
  const founding = { index: 0, membership: foundingMembership(identity, hardState.level) ?? emptyMembership };
  return (
    log.memberships().findLast((each) => each.index <= index) ?? snapshots.newest?.membership ?? founding
  );
}
