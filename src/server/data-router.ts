// Where a data command goes: to this node's log or its reads, to the leader, to other shards, or back to the client as a redirection.
// As in router.ts, false means that the command was not taken and has to be offered again.

import type { Clock } from "../base/clock.ts";
import { publishCommand } from "../commands/pubsub/publishing.ts";
import { callsNoWritesScript } from "../commands/scripting/no-writes.ts";
import { tokenCommands } from "../commands/transactions/watched-keys.ts";
import type { Config } from "../config/config.ts";
import type { RunnableCommand } from "../engine/command.ts";
import { needsMemory } from "../engine/limits/memory-guard.ts";
import { slotOfCall } from "../engine/slots/ownership.ts";
import type { CommandTable } from "../engine/table.ts";
import { obstacleTo, mustWait } from "../engine/requests/leader-admission.ts";
import { pendingCount, pendingHere } from "../engine/requests/pending-work.ts";
import { callerOf, Request } from "../engine/requests/request.ts";
import { crossShardErrors } from "../resp/cross-shard-errors.ts";
import { errors } from "../resp/errors.ts";
import { searchErrors } from "../resp/search-errors.ts";
import { shardErrors } from "../resp/shard-errors.ts";
import { withoutRedirection } from "../resp/standalone-errors.ts";
import type { ClientRouting } from "./client-routing.ts";
import type { Client } from "./client/client.ts";
import { SubstituteCall } from "./client/substitute-call.ts";
import { LeftBehind } from "./client/left-behind.ts";
import { MemoryChecks } from "./client/memory-checks.ts";
import { execArgs } from "./client/pipelined-transactions.ts";
import { ShardQueues } from "./client/shard-queues.ts";
import { HeldClients } from "./held-clients.ts";
import type { LocalNode, RoutedNode } from "./routed-node.ts";
import type { RouterOptions } from "./router.ts";

/** Requests that one client may have under way through the proxy: their answers pile up on both nodes if the client does not read them. */
const proxiedPerClientMax = 256;

export class DataRouter {
  readonly #commands: CommandTable;
  readonly #node: RoutedNode;
  readonly #local: LocalNode | null;
  readonly #config: Config;
  readonly #clock: Clock;
  readonly #routing: ClientRouting;
  readonly #held: HeldClients;
  readonly #leftBehind: LeftBehind;
  readonly #memory: MemoryChecks;
  /** Clients that have asked for keys of other shards. */
  readonly #queues = new Map<Client, ShardQueues>();

  constructor({ clock, commands, config, local, node }: RouterOptions, routing: ClientRouting) {
    this.#local = local;
    this.#commands = commands;
    this.#node = node;
    this.#config = config;
    this.#clock = clock;
    this.#routing = routing;
    this.#held = new HeldClients(clock, config);
    this.#memory = new MemoryChecks({ clock, config, node });
    this.#leftBehind = new LeftBehind(clock, config.get("cluster-enabled"));
  }

  /** `requester` is the client, or what stands for it. */
  route(client: Client, requester: Client | SubstituteCall, request: Request): boolean {
    const node = this.#node;
    const local = this.#local;
    if (node.isClosing) return false;
    if (request.command.timeoutOf !== undefined && this.#held.resumeBlocking(client, request)) return true;
    const { command, isWrite } = request;
    const disposition = this.#routing.dispositionFor(client);
    if (command.runsOthers === true)
      request.caller = callerOf(client.userId, request, this.#routing.seesOneServer(client));
    client.inbox.prepare(request);
    if (isWrite && client.connection.followsFailure && this.#routing.spansShards(client))
      return (
        pendingCount(client) === 0 &&
        this.refuse(client, sentArgs(requester, request), crossShardErrors.earlierCommandFailed)
      );
    const isOwn = node.isForOwnSlot(request);
    if (
      !isOwn &&
      requester === client &&
      local?.awaitsOwners(request) === true &&
      this.#needsSlots(client, request)
    )
      return this.#held.hold(client, sentArgs(requester, request), shardErrors.slotNotServed, request);
    const mayUseQueues = (!isOwn || this.#queues.size > 0) && node.remoteShards !== null;
    const isTaken = mayUseQueues ? this.#takeIntoQueues(client, requester, request) : null;
    if (isTaken !== null) return isTaken;
    if (isWrite) client.hasWrittenHome = true;
    if (disposition === "serve") return this.#serve(client, requester, request, isOwn);
    const staleRead = client.readOnly ? this.#staleReadOf(client, request) : null;
    if (staleRead !== null) {
      if (pendingCount(client) > 0) return false;
      if (this.#readHere(client, requester, staleRead)) return true;
    }
    if (disposition === "proxy" || (disposition === "redirect" && this.#isForAnyNode(client, request)))
      return this.#forward(client, requester, request);
    if (pendingCount(client) > 0) return false;
    if (disposition === "wait" || local === null) return this.#holdForLeader(client, requester, request);
    if (disposition === "refuse" && command.withoutCluster === "has-none" && local.prospect !== null) {
      client.reply.array(0);
      return this.#answered(client, requester, request);
    }
    if (disposition === "refuse" && command.withoutCluster === "founds" && local.bootstrapWithoutSlots())
      return this.route(client, requester, request);
    return this.#sendAway(client, sentArgs(requester, request), local.refusal(request, client.link));
  }

  /** For a command between MULTI and EXEC: null if it can be queued; else whether it was refused now. */
  refuseInTransaction(client: Client, request: Request): boolean | null {
    const { command, isWrite } = request;
    const isIdle = pendingCount(client) === 0;
    if (command.group === "search" && this.#node.crossShard !== null)
      return isIdle && this.refuse(client, request.args, searchErrors.inShardedTransaction);
    const local = this.#local;
    if (local === null) return this.#refuseWithoutMemory(client, request);
    const disposition = this.#routing.dispositionFor(client);
    const isRefused =
      disposition === "refuse" || (disposition === "redirect" && !this.#isForAnyNode(client, request));
    if (isRefused && !takesOldData(client, command))
      return isIdle && this.#sendAway(client, request.args, local.refusal(request, client.link));
    const isElsewhere = this.#node.remoteShards !== null && this.#isForOtherShards(client, request);
    if (disposition !== "serve" || isElsewhere) return this.#refuseWithoutMemory(client, request);
    // EXEC waits for the end of a slot's handover, and then goes to the new owner.
    const foreign = this.#routing.spansShards(client) ? null : this.#shardRefusal(client, request);
    if (foreign === shardErrors.slotNotServed && local.awaitsOwners(request))
      return this.#held.hold(client, request.args, foreign);
    const refusal = foreign ?? (isWrite ? local.limitRefusal(request) : null);
    return refusal === null ? null : isIdle && this.refuse(client, request.args, refusal);
  }

  /** As `refuseInTransaction`, for a command that this process does not run by itself. */
  #refuseWithoutMemory(client: Client, request: Request): boolean | null {
    // As on the leader, the client's earlier writes may yet free memory.
    if (!needsMemory(request) || pendingCount(client) > 0) return null;
    const { clusterId, remoteShards } = this.#node;
    const state = this.#memory.check(client, remoteShards?.routeFor(request)?.shardId ?? clusterId);
    return state === "free"
      ? null
      : state === "full" && this.refuse(client, request.args, errors.outOfMemory);
  }

  /** Holds a local command until the cluster's state changes. */
  holdForStart(client: Client, args: readonly string[]): boolean {
    return this.#held.hold(client, args, null);
  }

  /** The cluster's state has changed: lets every held client try again. */
  resumeHeld(): void {
    this.#leftBehind.look(this.#node.leading);
    this.#held.resumeAll();
  }

  /** Ends the waiting of the client's command; `done` is told whether it has waited. */
  unblock(client: Client, how: "timeout" | "error", done: (hasWaited: boolean) => void): void {
    const queues = this.#queues.get(client);
    if (queues?.isActive === true) queues.unblock(how, done);
    else this.#node.unblock(client, how, done);
  }

  /** The client is gone. */
  forget(client: Client): void {
    this.#held.release(client);
    this.#queues.get(client)?.close();
    this.#queues.delete(client);
  }

  /** This node leads. `isOwn`: the keys are in one of its slots. */
  #serve(client: Client, requester: Client | SubstituteCall, request: Request, isOwn: boolean): boolean {
    const node = this.#local;
    if (node === null || client.pendingProxied > 0) return false;
    const obstacle = (isOwn ? null : this.#shardRefusal(client, request)) ?? obstacleTo(node, request);
    if (obstacle === mustWait)
      return this.#held.hold(client, sentArgs(requester, request), node.holdRefusal(), request);
    if (obstacle !== null)
      return pendingHere(client) === 0 && this.refuse(client, sentArgs(requester, request), obstacle);
    if (request.isWrite && !node.submitWrite(request)) return false;
    this.#held.release(client);
    requester.began(request);
    if (request.isWrite) return true;
    // A query holds up the commands behind it, so in a pipeline each would otherwise take a turn and a write to the socket.
    const isAlone =
      pendingCount(client) === 0 &&
      (request.command.queriedIndex !== undefined || (client.connection.hasSentAll && !client.isHeldUp));
    if (!isAlone || !node.answerAtOnce(request)) node.submitRead(request);
    return true;
  }

  /** Another node of this shard leads. */
  #forward(client: Client, requester: Client | SubstituteCall, request: Request): boolean {
    const node = this.#node;
    // The leader does not know what kind of client it is.
    if (node.remoteShards !== null && this.#isCrossSlot(client, request))
      return (
        pendingCount(client) === 0 && this.refuse(client, sentArgs(requester, request), shardErrors.crossSlot)
      );
    // Those writes are from when this node was the leader.
    if (client.pendingWrites > 0) return false;
    if (client.pendingProxied + client.pendingReads >= proxiedPerClientMax) return false;
    request.assumesOneShard =
      (node.keyspace?.shard?.remoteShards.size ?? 0) === 0 && this.#routing.maySpanShards(client, request);
    if (!node.submitProxied(request))
      return client.pendingReads === 0 && this.#holdForLeader(client, requester, request);
    this.#held.release(client);
    requester.began(request);
    return true;
  }

  #holdForLeader(client: Client, requester: Client | SubstituteCall, request: Request): boolean {
    client.wait.isDelayed = true;
    return this.#held.hold(client, sentArgs(requester, request), this.#node.waitRefusal(), request);
  }

  /** With several shards: the client may not use the keys of several slots in one command, and does. */
  #isCrossSlot(client: Client, request: Request): boolean {
    return (
      slotOfCall(this.#commands, request, this.#node.pins) === "several" && !this.#routing.spansShards(client)
    );
  }

  /** Whether the command has keys, or is for all shards. */
  #needsSlots(client: Client, request: Request): boolean {
    const hasKeys = slotOfCall(this.#commands, request, this.#node.pins) !== "none";
    return hasKeys || (request.command.internal !== true && this.#routing.isCoordinated(client, request));
  }

  #shardRefusal(client: Client, request: Request): string | null {
    const refusal = this.#local?.shardRefusal(request, client.link) ?? null;
    return refusal === shardErrors.crossSlot && this.#routing.spansShards(client) ? null : refusal;
  }

  /** With several shards: the command is sent to another one, or to several. */
  #isForOtherShards(client: Client, request: Request): boolean {
    if (this.#routing.isCoordinated(client, request)) return true;
    if (!this.#routing.forwards(client) || this.#isCrossSlot(client, request)) return false;
    return this.#node.remoteShards?.routeFor(request) != null;
  }

  /** Whether a follower that redirects has this command executed all the same. */
  #isForAnyNode(client: Client, request: Request): boolean {
    const { command, isWrite } = request;
    if (command.isForAnyNode === true || slotOfCall(this.#commands, request, this.#node.pins) === "none")
      return true;
    if (!client.readOnly || this.#local?.shardRefusal(request, client.link) !== null) return false;
    // Redirected, its transaction would run on a connection that watches nothing.
    if (tokenCommands.includes(command) || client.transaction.isWatching) return true;
    return !isWrite && command.waits?.(request.args) === true;
  }

  /** The request as a read that a follower may answer from old data after READONLY; null if it is none. */
  #staleReadOf(client: Client, request: Request): Request | null {
    const { requester, command, dbIndex } = request;
    // A watched key must not be read from a state older than its version: EXEC would not notice the change in between.
    if (client.transaction.isWatching) return null;
    if (takesOldData(client, command)) return request;
    const { keyspace } = this.#node;
    if (keyspace === null || !callsNoWritesScript(request, keyspace)) return null;
    const read = new Request(requester, command, request.args, dbIndex, false);
    read.caller = callerOf(client.userId, read, this.#routing.seesOneServer(client));
    read.report = request.report;
    return read;
  }

  /**
   * Takes or holds a command that is for another shard, or follows such a command. Null for a command that this node's shard handles
   * directly.
   */
  #takeIntoQueues(client: Client, requester: Client | SubstituteCall, request: Request): boolean | null {
    const known = this.#queues.size === 0 ? undefined : this.#queues.get(client);
    if (known?.isActive !== true) {
      // A message is relayed, and a script may have to run again elsewhere.
      const mayInvolveOthers =
        (request.command === publishCommand || this.#node.crossShard?.mayRunAgain(request) === true) &&
        this.#routing.spansShards(client);
      if (!mayInvolveOthers && known?.wantsCommand !== true && !this.#isForOtherShards(client, request))
        return null;
      if (pendingCount(client) > 0) return false;
    } else if (this.#isCrossSlot(client, request)) return false;
    const queues = known ?? this.#newQueues(client);
    if (queues.take(requester, request)) {
      this.#held.release(client);
      return true;
    }
    return this.#held.hold(client, sentArgs(requester, request), shardErrors.slotNotServed, request);
  }

  #newQueues(client: Client): ShardQueues {
    const queues = new ShardQueues(client, {
      node: this.#node,
      local: this.#local,
      clock: this.#clock,
      timeoutMs: () => this.#config.get("leader-wait-timeout"),
      electionTimeoutMs: () => this.#config.get("election-timeout"),
      spansShards: () => this.#routing.spansShards(client),
      keepsOrder: () => this.#routing.seesOneServer(client),
      isCoordinated: (call) => this.#routing.isCoordinated(client, call),
      hidesRedirects: () => client.followerMode === "standalone",
      stalled: (stalled, isSoon) => this.#held.stall(stalled, isSoon),
    });
    this.#queues.set(client, queues);
    return queues;
  }

  /** Answers a read from this follower's own data. */
  #readHere(client: Client, requester: Client | SubstituteCall, request: Request): boolean {
    const startMs = this.#clock.monotonicMs();
    const outcome = this.#local?.answerStale(request) ?? false;
    if (outcome === false) return false;
    request.tookMs = this.#clock.monotonicMs() - startMs;
    if (outcome === true) return this.#answered(client, requester, request);
    this.#held.release(client);
    requester.began(request);
    return true;
  }

  /** The answer has been written without the request being under way. */
  #answered(client: Client, requester: Client | SubstituteCall, request: Request): true {
    this.#held.release(client);
    requester.began(request);
    requester.answered(request);
    return true;
  }

  /** Refuses a command with a redirect to another node. */
  #sendAway(client: Client, args: readonly string[], redirection: string): true {
    this.refuse(client, args, redirection);
    if (!client.followsRedirects && this.#routing.dispositionFor(client) === "redirect")
      client.account.redirected();
    if (this.#leftBehind.isDeaf(client)) client.closeAfterReplies();
    return true;
  }

  refuse(client: Client, args: readonly string[], error: string): true {
    client.refuse(args, client.followerMode === "standalone" ? withoutRedirection(error) : error);
    this.#held.release(client);
    return true;
  }
}

/** The client has said READONLY, and this is a read that a node which does not lead may answer at once. */
function takesOldData({ readOnly }: Client, command: RunnableCommand): boolean {
  return readOnly && command.flags.includes("readonly");
}

/** What the client has sent. */
function sentArgs(requester: Client | SubstituteCall, request: Request): readonly string[] {
  if (requester instanceof SubstituteCall) return requester.args;
  return requester.transaction.isOpen ? execArgs : request.args;
}
