// How a cluster of several builds stays of one mind (base/version.ts says what the levels are): it runs at the level of the
// least able member, and the leader raises it once the last one has been upgraded.
//
// A member with `max-feature-level` opens its control links as a build of that level would. So it holds the cluster under any leader,
// and nothing about the hold enters the log.

import type { Clock } from "../../base/clock.ts";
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
 * another change is under way. To be called now and then. O(members).
 */
export function raiseLevel(member: LevelRaiser, options: LevelOptions): void {
  const { clock, logger, featureLevel } = options;
  const { raft, transport } = member;
  if (member.level >= featureLevel) return;
  // A leader keeps its links: its followers would take their end for its death.
  if (raft.role !== "leader") return transport.renewOffers();
  let level = allowedLevel(options);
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

type LevelLimits = Pick<LevelOptions, "config" | "featureLevel">;

/** The highest level to which this node lets its cluster rise. */
export function allowedLevel({ config, featureLevel }: LevelLimits): number {
  return Math.min(featureLevel, config.get("max-feature-level") || featureLevel);
}

/** The level at which a new cluster begins. */
export function bootstrapLevel(limits: LevelLimits): number {
  return Math.min(limits.featureLevel, Math.max(allowedLevel(limits), bootstrapLevelMin));
}
