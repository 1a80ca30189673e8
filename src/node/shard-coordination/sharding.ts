// What a member does for its cluster to be one of several shards; nothing while it is the only one.

import { remoteShardLinksLevel } from "../../base/version.ts";
import {
  refusalByShard,
  type Sight,
  slotOfCall,
  type SlottedCall,
} from "../../commands/shard-entries/ownership.ts";
import { giveBackCommand } from "../../commands/waiting/give-back.ts";
import type { GivenBack } from "../requests/unheard-answers.ts";
import { callRemoteShard } from "./remote-shard-calls.ts";
import { formatAddress } from "../../config/parse-value.ts";
import type { TransportOptions } from "../../peer/transport-options.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import type { ClusterMember } from "../cluster-member.ts";
import type { ClusterMemberOptions } from "../member-options.ts";
import type { Request } from "../requests/request.ts";
import { DefinitionGossip } from "./definition-gossip.ts";
import { LostShardWatch } from "./lost-shard-watch.ts";
import { RemoteShardProxy } from "./remote-shard-proxy.ts";
import { ShardMoves, type ShardMovesOptions } from "./shard-moves.ts";
import { ShardMessages } from "./shard-messages.ts";
import { SiblingShards } from "./sibling-shards.ts";
import { ShardGossiper, type ShardGossipOptions } from "./shard-gossip.ts";

export interface ShardingOptions
  extends ClusterMemberOptions, Omit<ShardMovesOptions, "isInformed">, ShardGossipOptions {
  readonly member: ShardMovesOptions["member"] &
    ShardGossipOptions["member"] &
    Pick<ClusterMember, "leader" | "level" | "proxyTarget" | "unheard">;
  readonly linkOptions: TransportOptions;
}

/** Numbers of requests begin below this, which leaves enough for any life of a node. */
const requestIdsMax = 2 ** 48;

/** Nobody in particular is told. */
const ownSight: Sight = {};

/** The part of one member, from its start to its end. */
export class Sharding {
  readonly proxy: RemoteShardProxy;
  readonly definitions: DefinitionGossip;
  readonly lostShards: LostShardWatch;
  readonly #options: ShardingOptions;
  readonly #moves: ShardMoves;
  readonly #gossip: ShardGossiper;
  readonly #messages: ShardMessages;
  readonly #siblings: SiblingShards;

  constructor(options: ShardingOptions) {
    const { events, files, linkOptions, member, random } = options;
    const { clusterId, nodeId } = files.identity;
    this.#options = options;
    this.proxy = new RemoteShardProxy({
      ...options,
      links: { ...options, clusterId, nodeId, options: linkOptions, clusterLevel: () => 0 },
      shard: () => member.replica.stateMachine.keyspace.shard,
      definitions: () => member.replica.stateMachine.definitions,
      unheard: member.unheard,
      firstId: random.below(requestIdsMax),
      target: {
        requests: (session, items) => member.proxyTarget.receive(session, items),
        sessionClosed: (session) => member.proxyTarget.sessionClosed(session),
      },
      changed: () => events.changed(),
      repliesWritten: () => events.repliesWritten(),
    });
    this.definitions = new DefinitionGossip({ ...options, told: () => this.#moves.look() });
    this.#moves = new ShardMoves({ ...options, isInformed: (id) => this.definitions.isInformed(id) });
    this.lostShards = new LostShardWatch(options);
    this.#gossip = new ShardGossiper(options);
    this.#messages = new ShardMessages(options);
    this.#siblings = new SiblingShards({ ...options, siblings: options.siblings ?? null });
  }

  stop(): void {
    this.#moves.stop();
    this.#siblings.stop();
    this.proxy.stop();
  }

  /** To be called when entries have been applied, and now and then. */
  look(): void {
    this.lostShards.look();
    this.#moves.look();
    this.#gossip.look();
    this.definitions.look();
    this.proxy.look();
  }

  /** A client of this shard has published a message, in the entry that is being applied. */
  published(channel: string, message: string): void {
    this.#messages.published(channel, message);
  }

  /** As `UnheardAnswersOptions.sendOn`. */
  sendOn({ args, dbIndex }: GivenBack, done: (isUndone: boolean) => void): boolean {
    const { commands, member } = this.#options;
    const { shard } = member.replica.stateMachine.keyspace;
    const slot = slotOfCall(commands, { command: giveBackCommand, args });
    if (shard === null || typeof slot !== "number" || shard.standingOf(slot) !== "elsewhere") return false;
    const owner = shard.table.ownerOf(slot);
    const nodes = shard.remoteShards.get(owner)?.nodes ?? [];
    const call = { shard: owner, nodes, args: [String(dbIndex), ...args], isOnce: true };
    callRemoteShard(this.#options, call, (_answer, isUndone) => done(isUndone));
    return true;
  }

  /** Whether a command has to wait until another shard has decided whose its slot is. */
  holds(request: Request): boolean {
    if (this.lostShards.isHolding && slotOfCall(this.#options.commands, request) !== "none") return true;
    return this.#moves.holds(request);
  }

  /** The keys of a call are another shard's. */
  isElsewhere(call: SlottedCall): boolean {
    const { commands, member } = this.#options;
    const { shard } = member.replica.stateMachine.keyspace;
    const slot = shard === null ? "none" : slotOfCall(commands, call);
    return typeof slot === "number" && shard?.standingOf(slot) === "elsewhere";
  }

  /** As `ProxyTargetOptions.redirection`. */
  redirectionOf(call: SlottedCall, isOfOtherShard: boolean): string | null {
    const { commands, member } = this.#options;
    if (!isOfOtherShard && member.level < remoteShardLinksLevel) return null;
    const refusal = this.refusalOf(call);
    if (refusal !== null) return refusal.startsWith("MOVED ") ? refusal : null;
    const { leader } = member;
    const slot = slotOfCall(commands, call);
    const isHere = leader === undefined || member.raft.role === "leader";
    return isHere || typeof slot !== "number" ? null : shardErrors.slotMoved(slot, formatAddress(leader));
  }

  /** The error reply to a command that this shard would refuse once it is applied, by what has been applied so far; else null. */
  refusalOf(call: SlottedCall): string | null {
    const { commands, member } = this.#options;
    const { keyspace } = member.replica.stateMachine;
    return keyspace.shard === null ? null : refusalByShard(keyspace, slotOfCall(commands, call), ownSight);
  }
}
