// What the coordination of shards needs of the node that it runs on.

import type { Clock } from "../base/clock.ts";
import type { LevelRules } from "../base/level-rules.ts";
import type { Logger } from "../base/logger.ts";
import type { MemoryBudget } from "../base/memory-budget.ts";
import type { Random } from "../base/random.ts";
import type { Config } from "../config/config.ts";
import type { Address } from "../config/option.ts";
import type { CommandTable } from "../engine/table.ts";
import type { CatchUp } from "../node/followers/catch-up.ts";
import type { FollowerReads } from "../node/followers/follower-reads.ts";
import type { ProxyOrigin } from "../forwarding/proxy-origin.ts";
import type { ProxyTarget } from "../forwarding/proxy-target.ts";
import type { ProxyTargetOptions } from "../forwarding/proxy-target-options.ts";
import type { Replica } from "../node/replica/replica.ts";
import type { LeadingMember } from "../engine/requests/own-call.ts";
import type { Request } from "../engine/requests/request.ts";
import type { UnheardAnswers } from "../forwarding/unheard-answers.ts";
import type { Network } from "../peer/connection.ts";
import type { Raft } from "../raft/raft.ts";
import type { Member, NodeId } from "../raft/types.ts";
import type { SlotRange } from "../shard-state/slots.ts";
import type { ShardCalls } from "./shard-calls.ts";
import type { MigrationLimits } from "./stepwise-copy.ts";

/** The part of a cluster member that sharding uses. */
export interface ShardMember extends LeadingMember {
  readonly id: NodeId;
  readonly raft: Raft;
  readonly replica: Replica;
  readonly level: number;
  readonly rules: LevelRules;
  readonly leader: Member | undefined;
  /** The current leader, or the last one known. */
  readonly lastLeaderId: NodeId;
  readonly members: readonly Member[];
  /** The node is about to exit. */
  readonly isClosing: boolean;
  readonly catchUp: CatchUp;
  readonly followerReads: FollowerReads;
  readonly proxyOrigin: ProxyOrigin;
  readonly proxyTarget: ProxyTarget;
  readonly transport: { readonly busy: { progressMsOf(id: NodeId): number } };
  readonly unheard: UnheardAnswers;
  readonly indexing: { readonly isHolding: boolean; holds(request: Request): boolean };
  readonly limits: {
    readonly eviction: ShardMember["indexing"] & { holdsCoordinated(request: Request): boolean };
  };
  tlsPortOf(id: NodeId): number;
  wake(): void;
}

/** The services of the node. */
export interface ShardEnvironment {
  readonly config: Config;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
  readonly network: Network;
  readonly memoryBudget: MemoryBudget;
  readonly commands: CommandTable;
  /** Undefined unless `--processes` has started nodes of other shards on this machine. */
  readonly siblings?: Siblings | undefined;
  /** Which slots a cluster owns that this node bootstraps by itself; all when left out. None in the later shards of `--processes`. */
  readonly firstSlots?: readonly SlotRange[] | undefined;
  /** The simulator makes them tiny. */
  readonly migrationLimits?: MigrationLimits | undefined;
  /** Called with requests that were executed here for clients of other nodes. */
  readonly executedFor?: ProxyTargetOptions["executed"];
}

/** What a part of the coordination needs: these services of the node, these properties of its member, and calls to other shards. */
export type CoordinationOptions<
  Service extends keyof ShardEnvironment,
  Property extends keyof ShardMember,
> = Pick<ShardEnvironment, Service> & {
  readonly calls: ShardCalls;
  readonly member: Pick<ShardMember, Property>;
};

/** The other shards that were started together with this one, each with a node on this machine. */
export interface Siblings {
  readonly count: number;
  /** The addresses of the sibling nodes that are running, derived from this node's address. Other processes on their ports are not listed. */
  readonly running: (own: Address) => readonly Address[];
}
