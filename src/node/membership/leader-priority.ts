// `leader-priority`. Each node publishes its own in the replicated settings (own-settings.ts). A follower with a higher one than the
// leader's asks for leadership: only the follower knows whether it has loaded its data and is about to stay. Safety does not depend on any of this.

import type { Clock } from "../../base/clock.ts";
import { rulesAt } from "../../base/level-rules.ts";
import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";
import type { Network } from "../../peer/connection.ts";
import type { Raft } from "../../raft/raft.ts";
import { levelOf, type Member, type NodeId, noNode } from "../../raft/types.ts";
import { askLeader } from "../../calls/node-call.ts";

/** What decides whether a node is fit to lead. */
export interface ReplicaState {
  readonly stateMachine: {
    readonly appliedIndex: number;
    readonly keyspace: { readonly settings: ReadonlyMap<string, string> };
  };
  readonly guard: { readonly halt: object | null };
  readonly sync: { readonly overdueMs: number };
  readonly isDiskFull: boolean;
}

export interface LeaderPriorityOptions {
  readonly member: {
    readonly id: NodeId;
    readonly raft: Raft;
    readonly replica: ReplicaState;
    readonly isLoading: boolean;
    readonly indexing: { readonly isIncomplete: boolean };
    readonly space: { readonly isShort: boolean };
    readonly memory: { readonly isShort: boolean };
    readonly leader: Member | undefined;
    memberOf(id: NodeId): Member | undefined;
    wake(): void;
  };
  readonly clock: Clock;
  readonly config: Config;
  readonly logger: Logger;
  readonly network: Network;
}

/** Election timeouts for which a follower must have been healthy under one leader before it asks. */
const healthyTimeoutsMin = 2;
/** The wait doubles with each request up to this, so that a node which cannot keep leadership does not keep interrupting writes. */
const healthyTimeoutsMax = 256;
/** After leading for so many election timeouts, the wait is the shortest again. */
const settledTimeouts = 30;
/** Committed entries that a follower may have left to apply. */
const unappliedMax = 100;
/** A disk is stalled while a sync is overdue by this part of an election timeout. Past syncs do not count: an idle node has no newer ones. */
const stalledSyncPart = 0.25;

/** The name of a node's priority among the replicated settings. */
export function prioritySettingOf(id: NodeId): string {
  return `leader-priority:${id}`;
}

/** The name of the setting that is not empty while a node is building a search index. */
export function buildingSettingOf(id: NodeId): string {
  return `building-index:${id}`;
}

/** As the node has published it; 0 if it has not. */
export function priorityOf(settings: ReadonlyMap<string, string>, id: NodeId): number {
  return Number(settings.get(prioritySettingOf(id)) ?? "") || 0;
}

/**
 * Among the voters that could lead now, one with complete search indexes, and then with the highest priority. `noNode` if they are all
 * alike, or there is none.
 */
export function preferredSuccessor(raft: Raft, settings: ReadonlyMap<string, string>, nowMs: number): NodeId {
  if (!rulesAt(levelOf(raft.membership)).hasMemberRoles) return noNode;
  const able = raft
    .peers()
    .filter(
      ({ voting, isWitness, full, loading, state }) =>
        voting && !isWitness && !full && !loading && state === "replicate",
    )
    .filter(({ heardMs }) => nowMs - heardMs <= 2 * raft.heartbeatIntervalMs)
    .toSorted(
      (one, other) => compareFitness(settings, one.id, other.id) || other.matchIndex - one.matchIndex,
    );
  const [best] = able;
  return best === undefined || compareFitness(settings, best.id, able.at(-1)!.id) === 0 ? noNode : best.id;
}

/** Negative if `one` is the better leader. */
function compareFitness(settings: ReadonlyMap<string, string>, one: NodeId, other: NodeId): number {
  const building = (id: NodeId): number => Number((settings.get(buildingSettingOf(id)) ?? "") !== "");
  return building(one) - building(other) || priorityOf(settings, other) - priorityOf(settings, one);
}

/** One for each member. */
export class LeaderPriority {
  readonly #options: LeaderPriorityOptions;
  #term = 0;
  /** Since when this node has led, or has been ready to, in `#term`. */
  #sinceMs = Infinity;
  #healthyTimeouts = healthyTimeoutsMin;
  #isWithdrawn = false;

  constructor(options: LeaderPriorityOptions) {
    this.#options = options;
  }

  /** The node is shutting down, and no longer asks for leadership. */
  withdraw(): void {
    this.#isWithdrawn = true;
  }

  /** To be called periodically. */
  tick(): void {
    const { clock, config, member } = this.#options;
    const priority = config.get("leader-priority");
    const { raft, replica } = member;
    if (priority === 0 || !rulesAt(levelOf(raft.membership)).hasMemberRoles) return;
    const nowMs = clock.monotonicMs();
    const isLeader = raft.role === "leader";
    if (raft.currentTerm !== this.#term || !(isLeader || this.#isHealthy(nowMs))) this.#sinceMs = Infinity;
    else this.#sinceMs = Math.min(this.#sinceMs, nowMs);
    this.#term = raft.currentTerm;
    const timeouts = (nowMs - this.#sinceMs) / config.get("election-timeout");
    if (isLeader && timeouts >= settledTimeouts) this.#healthyTimeouts = healthyTimeoutsMin;
    if (isLeader || timeouts < 0) return;
    if (priority <= priorityOf(replica.stateMachine.keyspace.settings, raft.leaderId)) return;
    // An idle node would tick only every few seconds.
    member.wake();
    if (timeouts >= this.#healthyTimeouts) this.#ask();
  }

  #isHealthy(nowMs: number): boolean {
    const { member } = this.#options;
    const { raft, replica } = member;
    if (this.#isWithdrawn || member.isLoading || member.memberOf(member.id)?.voting !== true) return false;
    if (member.indexing.isIncomplete || member.space.isShort || member.memory.isShort) return false;
    if (raft.leaderId === noNode || replica.guard.halt !== null || replica.isDiskFull) return false;
    if (raft.commitIndex - replica.stateMachine.appliedIndex > unappliedMax) return false;
    const timeoutMs = this.#options.config.get("election-timeout");
    return replica.sync.overdueMs < stalledSyncPart * timeoutMs && nowMs - raft.leaderHeardMs <= timeoutMs;
  }

  #ask(): void {
    const { logger, member } = this.#options;
    this.#sinceMs = Infinity;
    this.#healthyTimeouts = Math.min(healthyTimeoutsMax, 2 * this.#healthyTimeouts);
    logger.notice(
      `This node has a higher leader-priority than node ${member.raft.leaderId}: requesting leadership`,
    );
    const args = ["RAFT.TRANSFER_LEADER", String(member.id)];
    askLeader(this.#options, member.leader, args, (error) => {
      if (error !== null)
        logger.notice(`Leadership was not transferred, and will be requested again later: ${error}`);
    });
  }
}
