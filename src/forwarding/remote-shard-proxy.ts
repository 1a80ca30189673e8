// Forwards commands of this node's clients to the leaders of other shards, and accepts the commands that their nodes forward. It is a
// follower's proxy (forwarding/proxy-origin.ts, proxy-target.ts) with one difference: this node's log cannot show the outcome of a write
// whose reply is lost, so it asks the nodes of that shard (lost-writes.ts).
//
// The owners of slots come from this node's log, which may be outdated. A MOVED reply is kept as a hint until the log has newer information.

import { unlimitedMemory } from "../base/memory-budget.ts";
import { slotOfCall, slotsOfCall, type SlottedCall } from "../engine/slots/ownership.ts";
import { callWithBody } from "../commands/scripting/evaluation.ts";
import type { Unblocking } from "../commands/waiting/unblock.ts";
import type { Definitions } from "../keyspace/definitions.ts";
import type { ForwardingEnvironment } from "./forwarder.ts";
import type { LinkCalls } from "./link-calls.ts";
import type { Confirm } from "./confirmation.ts";
import type { ProxyResponse } from "../peer/proxy-codec.ts";
import {
  type RemoteLinkEnvironment,
  RemoteShardLinks,
  type RemoteShardListener,
} from "../peer/remote-shard-links.ts";
import type { LogIndex } from "../raft/types.ts";
import type { Pins } from "../shard-state/pins.ts";
import { addressParts, type ShardNode } from "../shard-state/remote-shard.ts";
import type { Shard } from "../shard-state/shard.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import { type LogPosition, ProxyOrigin, type ProxyOriginOptions } from "./proxy-origin.ts";
import type { Request, Requester } from "../engine/requests/request.ts";
import type { UnheardAnswers } from "./unheard-answers.ts";
import { certainCopies, witnessesOfShard } from "../shard-state/witnesses.ts";
import { LostWrites } from "./lost-writes.ts";

export interface RemoteShardProxyOptions extends ForwardingEnvironment {
  readonly links: RemoteLinkEnvironment;
  /** Set on a gateway. */
  readonly chosenLinks?: ChosenLinks;
  /** Null while the cluster is the only shard. */
  readonly shard: () => Shard | null;
  readonly pins: () => Pins;
  readonly settings: () => ReadonlyMap<string, string>;
  /** Of this node's cluster. */
  readonly level: () => number;
  /** The definitions in the applied state. */
  readonly definitions: () => Definitions;
  /** The id of the first request; it differs at each start of the node. */
  readonly firstId: number;
  /** Receives the commands that nodes of other shards forward. */
  readonly target: Pick<RemoteShardListener, "requests" | "sessionClosed">;
  /** Requeues elements that were popped for disconnected clients, on any shard. */
  readonly unheard: Pick<UnheardAnswers, "add" | "isUnheard">;
  /** As `BusyMembers.progressMsOf`, of the leader of this node's own shard. */
  readonly ownLeaderProgressMs?: () => number;
  /** Commands that could not be sent may be sendable now. */
  readonly changed: () => void;
  /** Replies have been written and can be flushed. */
  readonly repliesWritten: () => void;
}

/** A gateway finds the leaders itself, and has its own requests on the links. */
export interface ChosenLinks {
  /** The link to the shard's leader; 0 while there is none. */
  linkTo(shardId: ShardId): number;
  /** As `LostWritesOptions.linksBeside`. */
  linksBeside(link: number): readonly number[];
  /** As `LostWritesOptions.toldPosition`. */
  positionOf(link: number): LogPosition | undefined;
  readonly confirm: Confirm;
  /** Whether the response is for the gateway itself, which has then handled it. */
  takes(link: number, response: ProxyResponse): boolean;
  linkDown(link: number): void;
}

/** The route to another shard, through its presumed leader. */
export interface ShardRoute {
  readonly shardId: ShardId;
  readonly node: ShardNode;
  /** Number of the link to that node. */
  readonly link: number;
}

/** This node has none of another shard's state. */
const nothingKnown: Pick<ProxyOriginOptions, "state" | "waiting"> = {
  state: {
    appliedTerm: 0,
    argsOfWaiter: () => [],
    isLocked: () => false,
    isWaiting: () => false,
    read: () => 0,
  },
  waiting: { add: () => undefined, release: () => undefined, watch: () => undefined },
};

/** The sending and the receiving side, for one member. */
export class RemoteShardProxy {
  readonly links: RemoteShardLinks;
  readonly #options: RemoteShardProxyOptions;
  readonly #origin: ProxyOrigin;
  readonly #lost: LostWrites;
  readonly #shardOfLink = new Map<number, ShardId>();
  /** Hints from MOVED replies: for single slots, and for the leaders of whole shards. */
  readonly #slotHints = new Map<number, ShardRoute>();
  readonly #leaderHints = new Map<ShardId, ShardNode>();
  readonly #routes = new WeakMap<ShardNode, ShardRoute>();
  readonly #writtenTo = new WeakMap<object, Set<ShardId>>();
  #hintCount = 0;
  /** The revision of the slot table when the hints arrived. */
  #hintedRevision = 0;

  constructor(options: RemoteShardProxyOptions) {
    this.#options = options;
    this.links = new RemoteShardLinks(options.links, {
      ...options.target,
      changed: options.changed,
      responses: (from, responses) => {
        responses.forEach((response) => {
          if (options.chosenLinks?.takes(from, response) === true) return;
          this.#lost.receive(from, response);
          this.#origin.responses.receiveOne(from, response);
        });
        options.repliesWritten();
      },
      linkDown: (from, hasFailed) => {
        options.chosenLinks?.linkDown(from);
        // Only a gateway knows that the node has led in that term.
        const term = options.chosenLinks === undefined ? 0 : this.#lost.termOf(from);
        this.#origin.outcomes.linkLost(from, hasFailed, term);
        this.#lost.linkDown(from);
        options.repliesWritten();
      },
      isQuiet: () => this.#origin.outstandingCount === 0,
    });
    this.#origin = new ProxyOrigin({
      ...nothingKnown,
      hasLog: false,
      node: options.links.nodeId,
      firstId: options.firstId,
      clock: options.clock,
      memory: options.links.memoryBudget ?? unlimitedMemory,
      term: () => 0,
      lacksLeader: (to) => !this.#lost.hasLeader(to),
      isPatient: options.config.watch("standalone"),
      positionFor: (request, to) => this.#lost.positionFor(request, to),
      reads: options.chosenLinks && {
        confirm: options.chosenLinks.confirm,
        positionOf: (link) => this.#lost.positionOf(link),
      },
      senderTo: (to) => this.links.senderTo(to),
      levelOf: (to) => this.links.levelOf(to),
      unheard: options.unheard,
    });
    this.#lost = new LostWrites({
      ...options,
      links: this.links,
      origin: this.#origin,
      namesWaiters: options.chosenLinks !== undefined,
      toldPosition: (link) => options.chosenLinks?.positionOf(link),
      linksBeside: (link) => {
        if (options.chosenLinks !== undefined) return options.chosenLinks.linksBeside(link);
        const shardId = this.#shardOfLink.get(link) ?? "";
        const nodes = options.shard()?.remoteShards.get(shardId)?.nodes ?? [];
        return nodes.map((node) => this.#routeThrough(shardId, node).link);
      },
    });
  }

  stop(): void {
    this.#lost.stop();
    this.links.stop();
  }

  get calls(): LinkCalls {
    return this.#origin.calls;
  }

  /** Counts of outstanding and failed requests, for INFO. */
  get counts(): Pick<
    ProxyOrigin,
    "failedRequests" | "failedResponses" | "lostCount" | "outstandingCount" | "requests"
  > {
    return this.#origin;
  }

  /** To be called periodically. */
  tick(): void {
    const { config } = this.#options;
    this.#origin.checkTimeouts(config.get("proxy-response-timeout"), config.get("leader-wait-timeout"));
    // The reply of a pop can also time out on a link that stays.
    if (this.#origin.lostCount > 0) this.#lost.askLater();
  }

  /** Changes whenever the route of a command may have changed. */
  get revision(): number {
    const shard = this.#options.shard();
    return shard === null ? 0 : revisionOf(shard) + this.#hintCount + this.pins.epoch;
  }

  /** As this node has applied them. */
  get pins(): Pins {
    return this.#options.pins();
  }

  /** The route to the shard that owns the slot of a call's first key; null when that is this shard, or no usable node is known. */
  routeFor(call: SlottedCall): ShardRoute | null {
    const shard = this.#options.shard();
    if (shard === null) return null;
    const slot = slotOfCall(this.#options.commands, call, this.pins);
    const first = slot === "several" ? slotsOfCall(this.#options.commands, call, this.pins)[0]! : slot;
    if (first === "none" || shard.table.isOwn(first)) return null;
    const route = this.#routeToSlot(shard, first);
    return route === null || this.links.isTooOld(route.link) ? null : route;
  }

  /** The owner of a slot by the table and the hints; "" for none. */
  shardOfSlot(slot: number): ShardId {
    const shard = this.#options.shard();
    if (shard === null) return "";
    this.#dropOldHints(shard);
    const hint = shard.table.isOwn(slot) ? undefined : this.#slotHints.get(slot);
    return hint?.shardId ?? shard.table.ownerOf(slot);
  }

  /** The route to another shard through its presumed leader, or the `skipped`th node after it; null when no usable node is known. */
  routeToShard(shardId: ShardId, skipped: number): ShardRoute | null {
    const shard = this.#options.shard();
    if (shard === null) return null;
    this.#dropOldHints(shard);
    const hinted =
      this.#slotHints.size === 0
        ? undefined
        : [...this.#slotHints.values()].findLast((route) => route.shardId === shardId);
    const nodes = shard.remoteShards.get(shardId)?.nodes ?? [];
    const leader = this.#leaderHints.get(shardId) ?? hinted?.node ?? nodes[0];
    const node =
      skipped === 0
        ? leader
        : nodes[(nodes.findIndex(({ id }) => id === leader?.id) + skipped) % nodes.length];
    const route = node === undefined ? null : this.#routeThrough(shardId, node);
    return route === null || this.links.isTooOld(route.link) ? null : route;
  }

  /** Forwards a request; false when it cannot be sent now. */
  submit(request: Request, route: Pick<ShardRoute, "link" | "shardId">): boolean {
    const { chosenLinks } = this.#options;
    const link = chosenLinks === undefined ? route.link : chosenLinks.linkTo(route.shardId);
    if (this.links.awaitsBusyLink(link)) return false;
    return link !== 0 && this.#lost.mayGo(request, link) && this.#origin.submit(request, link);
  }

  /** Whether the leader of one of these shards has been busy within `response-timeout`, and all the others have a link. */
  waitsForBusyLeader(shardIds: readonly ShardId[]): boolean {
    const { chosenLinks, clock, config, ownLeaderProgressMs, shard } = this.#options;
    const busyTimes = shardIds.map((id) => {
      if (chosenLinks === undefined && id === shard()?.id) return ownLeaderProgressMs?.() ?? -Infinity;
      return this.links.linkOf(chosenLinks?.linkTo(id) ?? this.routeToShard(id, 0)?.link ?? 0)?.busyMs;
    });
    const recentMs = clock.monotonicMs() - config.get("response-timeout");
    return !busyTimes.includes(undefined) && busyTimes.some((busyMs) => busyMs! > recentMs);
  }

  /** As `LostWrites.advance`. */
  advance(link: number, index: LogIndex): void {
    this.#lost.advance(link, index);
  }

  /** Records a MOVED reply: the node at `address` serves `slot`. Returns whether that is new information. */
  redirected(slot: number, address: string): boolean {
    const shard = this.#options.shard();
    if (shard === null) return false;
    this.#dropOldHints(shard);
    const told = addressParts(address);
    for (const [shardId, { nodes }] of shard.remoteShards) {
      const node = nodes.find((each) => {
        const { host, port } = addressParts(each.address);
        return port === told.port && host === told.host;
      });
      if (node === undefined) continue;
      if (this.#routeToSlot(shard, slot)?.node === node) return false;
      // The slot may have come back to the owner that the log knows.
      this.#slotHints.delete(slot);
      if (shard.table.ownerOf(slot) === shardId) this.#leaderHints.set(shardId, node);
      else this.#slotHints.set(slot, this.#routeThrough(shardId, node));
      this.#hintCount++;
      return true;
    }
    return false;
  }

  /** The call to send instead of an EVALSHA whose script another shard does not know; null unless it was loaded on this one. */
  withScriptBody({ args, dbIndex }: SlottedCall): SlottedCall | null {
    const withBody = callWithBody(this.#options.definitions(), args);
    const found = withBody === null ? null : this.#options.commands.lookup(withBody);
    return withBody === null || found?.kind !== "command" || found.command.scope !== "data"
      ? null
      : { command: found.command, args: withBody, dbIndex };
  }

  /** `client` writes to that shard. */
  writesTo(client: object, shardId: ShardId): void {
    const known = this.#writtenTo.get(client);
    if (known === undefined) this.#writtenTo.set(client, new Set([shardId]));
    else known.add(shardId);
  }

  /** Those of `writesTo` that still exist. */
  shardsWrittenBy(client: object): ShardId[] {
    const shard = this.#options.shard();
    return [...(this.#writtenTo.get(client) ?? [])].filter(
      (id) => id === shard?.id || shard?.remoteShards.has(id) === true,
    );
  }

  /** How many replicas besides the leader certainly have each write of another shard: the rest of a majority. */
  certainCopiesIn(shardId: ShardId): number {
    const nodeCount = this.#options.shard()?.remoteShards.get(shardId)?.nodes.length ?? 0;
    return certainCopies(nodeCount, witnessesOfShard(this.#options.settings(), shardId));
  }

  /** The requester has disconnected. */
  forget(requester: Requester): void {
    this.#origin.forget(requester);
  }

  /** As `ProxyOrigin.unblock`. */
  unblock(requester: Requester, how: Unblocking, done: (hasWaited: boolean) => void): void {
    this.#origin.unblock(requester, how, done);
  }

  /** Requeues what a command has popped, because its reply cannot be delivered. */
  requeue(request: Request, encoded: Uint8Array): void {
    this.#options.unheard.add(request, encoded);
  }

  #routeToSlot(shard: Shard, slot: number): ShardRoute | null {
    this.#dropOldHints(shard);
    const hint = this.#slotHints.get(slot);
    if (hint !== undefined) return this.#routeThrough(hint.shardId, hint.node);
    const shardId = shard.table.ownerOf(slot);
    const node = this.#leaderHints.get(shardId) ?? shard.remoteShards.get(shardId)?.nodes[0];
    return node === undefined ? null : this.#routeThrough(shardId, node);
  }

  #routeThrough(shardId: ShardId, node: ShardNode): ShardRoute {
    const known = this.#routes.get(node);
    if (known !== undefined && this.links.has(known.link)) return known;
    const link = this.links.numberOf({ clusterId: shardId, id: node.id, ...addressParts(node.address) });
    const route = { shardId, node, link };
    this.#routes.set(node, route);
    for (const old of this.#shardOfLink.keys()) {
      if (this.links.has(old)) continue;
      this.#shardOfLink.delete(old);
      this.#lost.linkDown(old);
    }
    this.#shardOfLink.set(link, shardId);
    return route;
  }

  #dropOldHints(shard: Shard): void {
    const revision = revisionOf(shard);
    if (revision === this.#hintedRevision) return;
    this.#hintedRevision = revision;
    this.#slotHints.clear();
    this.#leaderHints.clear();
  }
}

function revisionOf({ revision, table }: Shard): number {
  return revision + table.revision;
}
