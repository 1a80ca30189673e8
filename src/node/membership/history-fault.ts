// Records what agreement/history-check.ts has found, so that the node never continues under its id: it is replaced (replacement.ts). If its
// log has writes that the cluster has lost, the replacement waits for the operator.

import type { Address } from "../../config/option.ts";
import type { LogIndex, Membership } from "../../raft/types.ts";
import { rejoinAdvice, StorageError } from "../../storage/errors.ts";
import type { Log } from "../../storage/log/log.ts";
import type { LostWrites } from "../../storage/notes/replacement-note.ts";
import { forEachCommand } from "../../state-machine/batch-reader.ts";
import { noteOf, type ReplacementBasis } from "./replacement.ts";

/** Why a node must not continue under its id, on the word of a leader. */
export type HistoryFault = { readonly leader: Address | null } & (
  | { readonly kind: "behind"; readonly acknowledgedIndex: LogIndex }
  | { readonly kind: "diverged"; readonly firstLostIndex: LogIndex }
);

/** The node's files must be open. Returns the error to exit with if `repair` is off. Throws DiskError or StorageError. */
export function recordHistoryFault(
  basis: ReplacementBasis,
  fault: HistoryFault,
  membership: Membership,
): StorageError | null {
  const { advertised, config, directory, random } = basis;
  const { identity, log } = directory.files!;
  const lost = fault.kind === "diverged" ? lostWritesIn(log, fault.firstLostIndex) : null;
  const finding =
    fault.kind === "behind"
      ? `this node has acknowledged entries up to ${fault.acknowledgedIndex}, but its log ends at ${log.lastIndex}: its disk has been restored from an older copy.`
      : `this node has committed entries from index ${fault.firstLostIndex} on that the cluster's leader does not have: a disk has been restored from an older copy.`;
  const error = new StorageError("LOG_DIVERGED", directory.path, `${finding} ${rejoinAdvice}`);
  const address = advertised(membership.members.find(({ id }) => id === identity.nodeId) ?? identity.address);
  const note = noteOf({ identity, error, membership }, address, random);
  // An old membership may not have the leader.
  const others = [...(fault.leader === null ? [] : [fault.leader]), ...note.others];
  directory.noteReplacement({ ...note, others, ...(lost !== null && { lost }) });
  return config.get("repair") || lost !== null ? null : error;
}

/** Null if the entries from `firstIndex` on have no commands. Takes time by their size. */
function lostWritesIn(log: Log, firstIndex: LogIndex): LostWrites | null {
  let commandCount = 0;
  for (let index = Math.max(firstIndex, log.firstIndex); index <= log.lastIndex; index++)
    if (log.entry(index).kind === "command") forEachCommand(log.body(index), () => void commandCount++);
  const isCompacted = firstIndex < log.firstIndex;
  return commandCount > 0 || isCompacted ? { firstIndex, commandCount, isCompacted } : null;
}
