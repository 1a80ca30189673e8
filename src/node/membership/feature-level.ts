// How a cluster of several builds stays of one mind (base/version.ts says what the levels are): it runs at the level of the
// least able member, and the leader raises it once the last one has been upgraded.

import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Transport } from "../../peer/transport.ts";
import type { Raft } from "../../raft/raft.ts";
import type { NodeId } from "../../raft/types.ts";

export interface LevelOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** What this build can do. */
  readonly featureLevel: number;
}

/** The member that leads. */
export interface LevelRaiser {
  readonly id: NodeId;
  readonly level: number;
  readonly raft: Raft;
  readonly transport: Transport;
  settle(): void;
}

/**
 * Lets the cluster rise to what all of its members can do, learners too; nothing happens while one of them is away or
 * another change is under way. For a leader, now and then. O(members).
 */
export function raiseLevel(member: LevelRaiser, { clock, logger, featureLevel }: LevelOptions): void {
  const { raft, transport } = member;
  if (raft.role !== "leader" || member.level >= featureLevel) return;
  let level = featureLevel;
  for (const { id } of raft.membership.members)
    if (id !== member.id) level = Math.min(level, transport.levelOf(id) ?? 0);
  if (level <= member.level) return;
  const raised = raft.proposeMembership({ kind: "raise-level", level }, clock.wallMs());
  if (typeof raised === "string") return;
  logger.notice(
    `All members are upgraded: raising the cluster to feature level ${level} (index ${raised.index})`,
  );
  member.settle();
}
