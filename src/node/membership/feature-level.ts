// Keeps a cluster of different builds consistent (base/version.ts lists the levels): the cluster runs at the lowest feature level
// of its members, and the leader raises the level once the last member has been upgraded.
//
// A member with `max-feature-level` opens its control links as a build of that level would. So it holds the cluster at that level
// under any leader, and nothing about the hold enters the log. The other kind of hold is replicated (keyspace/level-hold.ts).

import type { Clock } from "../../base/clock.ts";
import { rulesAt } from "../../base/level-rules.ts";
import type { Logger } from "../../base/logger.ts";
import { bootstrapLevelMin } from "../../base/version.ts";
import type { Config } from "../../config/config.ts";
import type { Transport } from "../../peer/transport.ts";
import type { Raft } from "../../raft/raft.ts";
import type { NodeId } from "../../raft/types.ts";

export interface LevelOptions {
  readonly clock: Clock;
  readonly config: Config;
  readonly logger: Logger;
  /** The highest feature level of this build. */
  readonly featureLevel: number;
}

/** The member that leads. */
export interface LevelRaiser {
  readonly id: NodeId;
  readonly level: number;
  readonly raft: Raft;
  readonly transport: Transport;
  readonly hasCurrentLeader: boolean;
  readonly hasLevelHold: boolean;
  readonly witness: object | null;
  settle(): void;
}

/**
 * Raises the cluster to the highest level that all members support, including learners. Does nothing while a member is unreachable
 * or another membership change is in progress. To be called periodically. O(members).
 */
export function raiseLevel(member: LevelRaiser, options: LevelOptions): void {
  const { clock, logger, featureLevel } = options;
  const { raft, transport } = member;
  if (member.level >= featureLevel) return;
  // A leader does not reopen its links: its followers would take the disconnect for its failure.
  if (raft.role !== "leader") return transport.renewOffers();
  // Only a leader that has applied all earlier entries knows that there is no hold.
  if (member.witness !== null || !member.hasCurrentLeader || member.hasLevelHold) return;
  let level = allowedLevel(options);
  for (const { id } of raft.membership.members)
    if (id !== member.id) level = Math.min(level, transport.levelOf(id) ?? 0);
  // From level 17 on, members with different names refuse each other's links.
  if (raft.membership.members.some(({ id }) => transport.hasOtherName(id)))
    while (rulesAt(level).comparesMembers) level--;
  if (level <= member.level) return;
  const raised = raft.proposeMembership({ kind: "raise-level", level }, clock.wallMs());
  if (typeof raised === "string") return;
  logger.notice(
    `All members are upgraded: raising the cluster to feature level ${level} (index ${raised.index})`,
  );
  member.settle();
}

type LevelLimits = Pick<LevelOptions, "config" | "featureLevel">;

/** The highest level to which this node lets its cluster rise. */
export function allowedLevel({ config, featureLevel }: LevelLimits): number {
  return Math.min(featureLevel, config.get("max-feature-level") || featureLevel);
}

/** The level at which a new cluster begins. */
export function bootstrapLevel(limits: LevelLimits): number {
  return Math.min(
    limits.featureLevel,
    Math.max(allowedLevel(limits), bootstrapLevelMin, limits.config.firstUsers.level),
  );
}
