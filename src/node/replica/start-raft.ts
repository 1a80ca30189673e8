// The Raft core of a node that starts: what it remembers is in the node's files.

import type { Clock } from "../../base/clock.ts";
import type { Random } from "../../base/random.ts";
import type { Config } from "../../config/config.ts";
import type { RaftOptions } from "../../raft/options.ts";
import { Raft } from "../../raft/raft.ts";
import { emptyMembership } from "../../raft/types.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import { foundingMembership } from "../../storage/notes/identity.ts";
import { raftTuningOf } from "../configured.ts";
import type { LogRoom } from "./log-room.ts";
import type { ApplyMarkerStore } from "../../storage/notes/apply-marker.ts";

export interface RaftStart {
  readonly config: Config;
  readonly clock: Clock;
  readonly random: Random;
  readonly files: NodeFiles;
  readonly applyMarker?: ApplyMarkerStore | undefined;
}

/** The core, as it goes on from what is on disk, where `room` is made sure of. */
export function startRaft(
  start: RaftStart,
  room: LogRoom,
  space: Pick<RaftOptions, "capacityBytes" | "growthBytes" | "memoryBytes" | "unusedTierBytes">,
): Raft {
  const { config, clock, random, files } = start;
  const { identity, log, hardState, snapshots } = files;
  const { nodeId } = identity;
  const { currentTerm, votedFor, promisedMs } = hardState;
  const { newest } = snapshots;
  const coveredIndex = newest?.point.index ?? 0;
  const memberships = log.memberships().filter(({ index }) => index > coveredIndex);
  if (newest !== null) memberships.unshift(newest.membership);
  // A founder's own stands in for the first of the log.
  const founding = memberships.length === 0 ? foundingMembership(identity, hardState.level) : null;
  if (founding !== null) memberships.push({ index: 0, membership: founding });
  room.begin(memberships.at(-1)?.membership ?? emptyMembership);
  return new Raft({
    ...raftTuningOf(config),
    id: nodeId,
    log,
    hardState: { currentTerm, votedFor, promisedMs },
    memberships,
    // So the state is made ready while the others are being looked for.
    committedIndex: Math.max(coveredIndex, hardState.securedIndex, markedIndexOf(start)),
    appliedIndex: coveredIndex,
    newestSnapshot: () => snapshots.newestPoint,
    room: room.room,
    ...space,
    random,
    nowMs: clock.monotonicMs(),
  });
}

/** The last entry that the previous process knew to be committed, or 0. Without syncs, a power cut may have undone that. */
function markedIndexOf({ applyMarker, config, files: { identity, log } }: RaftStart): number {
  const { index = 0, term = 0 } = applyMarker?.open(identity).committed ?? {};
  const isInLog = index >= log.firstIndex && index <= log.lastIndex && log.termAt(index) === term;
  return isInLog && config.get("log-fsync") ? index : 0;
}
