// Creates and polls the parts that make a member's cluster one of several shards. They are idle while it is the only shard.

import { parseSafeInteger } from "../base/numbers/parse-integer.ts";
import { outcomeOfError } from "../engine/slots/call-outcome.ts";
import { submit } from "../engine/requests/leader-admission.ts";
import type { NodeId } from "../raft/types.ts";
import { prepareCommand } from "../shard-entries/cross-shard/prepare.ts";
import { pauseMsOf, quiesceCommand } from "../shard-entries/cross-shard/quiesce.ts";
import { crossShardErrors } from "../resp/cross-shard-errors.ts";
import { Coordinator } from "./cross-shard/coordinator.ts";
import { LockQueue } from "./cross-shard/lock-queue.ts";
import { placeInSequence } from "./cross-shard/returnable-writes.ts";
import { Resolver } from "./cross-shard/resolver.ts";
import type { CrossShardStatus } from "./cross-shard/status.ts";
import {
  refusalByShard,
  type ClientView,
  slotOfCall,
  slotsOfCall,
  type SlottedCall,
} from "../engine/slots/ownership.ts";
import { relayedCommand } from "../shard-entries/spreading.ts";
import { requeueCommand } from "../commands/waiting/requeue.ts";
import type { Requeued } from "../forwarding/unheard-answers.ts";
import { DefinitionGossip, pushUsers } from "./definition-gossip.ts";
import type { ShardEnvironment, ShardMember } from "./member.ts";
import { formatAddress } from "../config/parse-value.ts";
import type { TransportOptions } from "../peer/transport-options.ts";
import { shardErrors } from "../resp/shard-errors.ts";
import type { Request } from "../engine/requests/request.ts";
import { AllShards } from "./all-shards.ts";
import { LostShardWatch } from "./lost-shard-watch.ts";
import { RemoteShardProxy } from "../forwarding/remote-shard-proxy.ts";
import { OutgoingMigrations } from "./outgoing-migrations.ts";
import { ShardMessages } from "./shard-messages.ts";
import { SiblingShards } from "./sibling-shards.ts";
import { AbandonedMigrations } from "./abandoned-migrations.ts";
import { ShardGossiper } from "./shard-gossip.ts";
import { newShardCalls, type ShardCalls } from "./shard-calls.ts";
import type { CallOutcome } from "../engine/slots/call-outcome.ts";
import { ForwardedCalls, type OwnShard } from "../forwarding/forwarded-calls.ts";
import { hasRemoteShards } from "../shard-state/sharded-cluster.ts";
import type { Shard } from "../shard-state/shard.ts";
import { isForOwnSlot } from "./slot-admission.ts";
import { SubscriberGossip } from "./subscriber-gossip.ts";

export interface ShardingOptions extends ShardEnvironment {
  /** Held commands may continue. */
  readonly slotsReopened: () => void;
  readonly member: ShardMember & { readonly sharding: Sharding };
  readonly linkOptions: TransportOptions;
  /** The feature level of this build. */
  readonly featureLevel: number;
  readonly files: { readonly identity: { readonly clusterId: string; readonly nodeId: NodeId } };
  /** `changed`: held commands may run now. `repliesWritten`: replies can be sent. */
  readonly events: { changed(): void; repliesWritten(): void };
}

/** Request ids start below this, which leaves enough ids for any uptime. */
const requestIdsMax = 2 ** 48;

/** For errors that are not addressed to a particular client. */
const ownView: ClientView = {};

/** One for each member. */
export class Sharding {
  readonly proxy: RemoteShardProxy;
  readonly definitions: DefinitionGossip;
  readonly lostShards: LostShardWatch;
  readonly all: AllShards;
  readonly coordinator: Coordinator;
  readonly locks: LockQueue;
  readonly #calls: ShardCalls;
  readonly #forwarded: ForwardedCalls;
  readonly #resolver: Resolver;
  readonly #options: ShardingOptions;
  readonly #migrations: OutgoingMigrations;
  readonly #abandoned: AbandonedMigrations;
  readonly #gossip: ShardGossiper;
  readonly #messages: ShardMessages;
  readonly #subscribers: SubscriberGossip;
  readonly #siblings: SiblingShards;
  /** Until then, on the monotonic clock, PREPAREs are refused for a backup. */
  #quietUntilMs = 0;
  /** The revision of the routes at the last poll, if the shard was joining then; otherwise -1. */
  #joiningRevision = -1;

  constructor(options: ShardingOptions) {
    const { events, files, linkOptions, member, random } = options;
    const { clusterId, nodeId } = files.identity;
    this.#options = options;
    this.proxy = new RemoteShardProxy({
      ...options,
      links: { ...options, clusterId, nodeId, options: linkOptions, clusterLevel: () => 0 },
      shard: () => member.replica.stateMachine.keyspace.shard,
      pins: () => member.replica.stateMachine.keyspace.pins,
      settings: () => member.replica.stateMachine.keyspace.settings,
      definitions: () => member.replica.stateMachine.definitions,
      level: () => member.level,
      unheard: member.unheard,
      ownLeaderProgressMs: () => member.transport.busy.progressMsOf(member.raft.leaderId),
      firstId: random.below(requestIdsMax),
      target: {
        requests: (session, items) => member.proxyTarget.receive(session, items),
        sessionClosed: (session) => member.proxyTarget.sessionClosed(session),
      },
      changed: () => {
        this.#forwarded.retry();
        events.changed();
      },
      repliesWritten: () => events.repliesWritten(),
    });
    this.#forwarded = new ForwardedCalls({ ...options, proxy: this.proxy, own: ownShardOf(options) });
    this.#calls = newShardCalls(
      options,
      this.#forwarded,
      (id) => member.replica.stateMachine.keyspace.shard?.remoteShards.get(id)?.nodes ?? [],
    );
    const shared = { ...options, calls: this.#calls };
    this.all = new AllShards({ ...shared, levels: () => member.replica.stateMachine.keyspace });
    this.coordinator = new Coordinator({
      ...shared,
      proxy: this.proxy,
      keyspace: () => member.replica.stateMachine.keyspace,
      hasScripts: true,
      slices: () => member.replica.reads.queries.slices,
      catchUp: (done) => member.catchUp.wait(done),
      isClosing: () => member.isClosing,
      unheard: member.unheard,
    });
    this.#resolver = new Resolver(shared);
    const offerHeld = (): void => this.offerHeld();
    this.locks = new LockQueue({
      ...options,
      keyspace: () => member.replica.stateMachine.keyspace,
      offerHeld,
    });
    this.definitions = new DefinitionGossip({
      ...shared,
      synced: () => {
        this.#migrations.tick();
        this.#messages.tick();
      },
    });
    this.#migrations = new OutgoingMigrations({
      ...shared,
      isInformed: (id) => this.definitions.isInformed(id),
      lacksIndexChange: (id) => this.definitions.lacksIndexChange(id),
    });
    this.#abandoned = new AbandonedMigrations(shared);
    this.lostShards = new LostShardWatch(shared);
    this.#gossip = new ShardGossiper(shared);
    this.#messages = new ShardMessages({ ...shared, offerHeld, definitions: this.definitions });
    this.#subscribers = new SubscriberGossip({ ...shared, offerHeld });
    this.#siblings = new SiblingShards({ ...shared, siblings: options.siblings ?? null });
  }

  /** Null while the cluster is the only shard. */
  get crossShardStatus(): CrossShardStatus | null {
    if (this.#options.member.replica.stateMachine.keyspace.shard === null) return null;
    return {
      counts: this.coordinator.counts,
      lockWaits: this.locks.waits,
      unresolved: this.#resolver.unresolved,
    };
  }

  stop(): void {
    this.#migrations.stop();
    this.#siblings.stop();
    this.#forwarded.stop();
    this.#messages.stop();
    this.#subscribers.stop();
    this.all.closeConnections();
    this.proxy.stop();
  }

  applied(): void {
    if (this.#options.member.replica.stateMachine.keyspace.shard !== null) this.tick();
  }

  tick(): void {
    this.lostShards.tick();
    this.#migrations.tick();
    this.#abandoned.tick();
    this.#gossip.tick();
    this.definitions.tick();
    this.proxy.tick();
    this.locks.tick();
    this.#messages.tick();
    this.#subscribers.tick();
    this.#resolver.tick();
    const revision = this.#joiningShard === null ? -1 : this.proxy.revision;
    if (revision !== this.#joiningRevision && this.#joiningRevision !== -1)
      this.#options.clock.endOfTurn(() => this.#options.events.changed());
    this.#joiningRevision = revision;
  }

  /** Whether this shard is joining, and has yet to learn who owns a slot of the call; for a call without keys, who owns any slot. */
  awaitsOwners(call: SlottedCall): boolean {
    const shard = this.#joiningShard;
    if (shard === null) return false;
    const slots = slotsOfCall(this.#options.commands, call, this.proxy.pins);
    return shard.remoteShards.size === 0 || slots.some((slot) => shard.nodeFor(slot) === undefined);
  }

  /** This shard, if `--processes` has started it without slots and it has none yet. It learns of the other shards one after the other. */
  get #joiningShard(): Shard | null {
    const { firstSlots, member } = this.#options;
    if (firstSlots?.length !== 0) return null;
    const { shard } = member.replica.stateMachine.keyspace;
    return shard === null || shard.table.ownsSlots(shard.id) ? null : shard;
  }

  /** A client of this shard has published a message, in the entry that is being applied. */
  published(channel: string, message: string): void {
    this.#messages.published(channel, message);
  }

  /** As `ClusterPort.pushUsers`. */
  pushUsers(names: readonly string[], done: (isEverywhere: boolean) => void): boolean {
    const { keyspace } = this.#options.member.replica.stateMachine;
    return pushUsers({ ...this.#options, calls: this.#calls }, keyspace, names, done);
  }

  /** As `UnheardAnswersOptions.sendToOwner`. */
  sendToOwner({ args, dbIndex }: Requeued, done: (outcome: CallOutcome) => void): boolean {
    const { commands, member } = this.#options;
    const { shard } = member.replica.stateMachine.keyspace;
    const slots =
      shard === null
        ? []
        : slotsOfCall(commands, { command: requeueCommand, args, dbIndex }, this.proxy.pins);
    if (shard === null || slots.every((slot) => shard.table.isOwn(slot))) return false;
    const [owner = "", ...others] = new Set(slots.map((slot) => shard.table.ownerOf(slot)));
    // An element that was moved to a list of another shard stays there.
    if (others.length > 0) return true;
    this.#forwarded.ask({ shardId: owner, args, dbIndex, needsOutcome: true }, done);
    return true;
  }

  /**
   * Whether a command has to wait: for a returnable write before it, until another shard has decided whose its slot is, or for the locks of
   * a cross-shard transaction.
   */
  holds(request: Request): boolean {
    const { commands, member } = this.#options;
    if (member.limits.eviction.holds(request)) return true;
    if (!placeInSequence(member.replica, this.#options, request) || member.indexing.holds(request))
      return true;
    if (
      request.command === relayedCommand &&
      (this.#messages.holds(request) || this.#subscribers.holds(request))
    )
      return true;
    const isPrepare = request.command === prepareCommand;
    if (request.command === quiesceCommand)
      this.#quietUntilMs = this.#options.clock.monotonicMs() + pauseMsOf(request.args);
    if (this.lostShards.isHolding && (isPrepare || slotOfCall(commands, request, this.proxy.pins) !== "none"))
      return true;
    // A PREPARE is refused instead: the migration may be waiting for the locks that its transaction has on the other shard.
    if (this.#migrations.heldSlotOf(request) !== undefined) return !isPrepare;
    return this.locks.holds(request) || member.limits.eviction.holdsCoordinated(request);
  }

  /** Offers all commands that are held again, also the calls of this node's coordinator. */
  offerHeld(): void {
    this.#options.member.proxyTarget.standingChanged();
    this.#forwarded.retry();
    this.#options.events.changed();
  }

  /** The error reply to a command that `holds` has held for too long; null if it should keep waiting. */
  get holdRefusal(): string | null {
    const { indexing, limits } = this.#options.member;
    if (indexing.isHolding || limits.eviction.isHolding || this.lostShards.isAsking) return null;
    if (this.locks.isAdvancing && !this.#migrations.holdsSlots && !this.lostShards.isHolding) return null;
    return this.locks.hasLocks ? crossShardErrors.keysLocked : shardErrors.slotWaits;
  }

  /** The error reply to a write that must not enter the log. Null for other writes, which the caller then submits. */
  admit(request: Request): string | null {
    const { command } = request;
    if (command.carriesClock === true)
      this.#options.member.replica.time.hear(parseSafeInteger(request.args[1] ?? "") ?? 0);
    if (command === prepareCommand && this.#options.clock.monotonicMs() < this.#quietUntilMs)
      return crossShardErrors.backupBegins;
    if (command === prepareCommand && this.locks.refuses(request)) return crossShardErrors.keysLocked;
    const heldSlot = command === prepareCommand ? this.#migrations.heldSlotOf(request) : undefined;
    return heldSlot === undefined ? this.refusalOf(request) : shardErrors.slotMigrating(heldSlot);
  }

  /** The error reply to a RAFT.RELAYED that is no longer held although a shard lacks its messages; null for other reads. */
  readRefusal(request: Request): string | null {
    return request.command === relayedCommand && this.#messages.isUnrelayed(request)
      ? crossShardErrors.notRelayed
      : null;
  }

  /** Some key of a call is another shard's. */
  isElsewhere(call: SlottedCall): boolean {
    const { commands, member } = this.#options;
    const { shard } = member.replica.stateMachine.keyspace;
    if (shard === null) return false;
    const slot = slotOfCall(commands, call, this.proxy.pins);
    if (typeof slot === "number") return !shard.table.isOwn(slot);
    for (const each of slotsOfCall(commands, call, this.proxy.pins))
      if (!shard.table.isOwn(each)) return true;
    return false;
  }

  /** Whether a follower has routed the request as if there were one shard, and has to route it again once it knows the others. */
  isMisrouted(request: Request): boolean {
    const { commands, member } = this.#options;
    const { keyspace } = member.replica.stateMachine;
    return (
      request.assumesOneShard && hasRemoteShards(keyspace.shard) && !isForOwnSlot(keyspace, request, commands)
    );
  }

  /** As `ProxyTargetOptions.redirection`. */
  redirectionOf(call: SlottedCall, isOfOtherShard: boolean): string | null {
    const { commands, member } = this.#options;
    if (!isOfOtherShard && !member.rules.tellsOfOtherShards) return null;
    const refusal = this.refusalOf(call);
    if (refusal !== null) return refusal.startsWith("MOVED ") ? refusal : null;
    if (member.raft.role === "leader") return null;
    const { leader } = member;
    const [slot] = slotsOfCall(commands, call, this.proxy.pins);
    return leader === undefined || slot === undefined
      ? null
      : shardErrors.slotMoved(slot, formatAddress(leader));
  }

  /** The error reply to a command that this shard would refuse once it is applied, by what has been applied so far; else null. */
  refusalOf(call: SlottedCall): string | null {
    const { commands, member } = this.#options;
    const { keyspace } = member.replica.stateMachine;
    return refusalByShard(keyspace, commands, call, ownView);
  }
}

function ownShardOf({ executedFor, member }: ShardingOptions): OwnShard {
  return {
    get id() {
      return member.replica.stateMachine.keyspace.shard?.id;
    },
    get isHolding() {
      return member.sharding.holdRefusal === null;
    },
    wake: () => member.wake(),
    submit(request) {
      const { disposition, followerReads, replica, sharding } = member;
      if (disposition !== "serve")
        return disposition !== "wait" && followerReads.submit(request) ? "taken" : "later";
      if (sharding.holds(request)) return "held";
      const refusal = request.isWrite ? member.writeRefusal(request) : sharding.readRefusal(request);
      if (refusal !== null) return outcomeOfError(refusal);
      return submit(replica, request) ? "taken" : "later";
    },
    executed: (request) => executedFor?.(member.id, request),
    forget(requester) {
      member.proxyOrigin.forget(requester);
      member.replica.forget(requester);
    },
  };
}
