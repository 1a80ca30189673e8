// Which way a data command takes: to this node's log or its reads, to the leader, to other shards, or back to the client with an error.
// It only decides. router.ts starts the command on that way.

import { publishCommand } from "../commands/pubsub/publishing.ts";
import { callsNoWritesScript } from "../commands/scripting/no-writes.ts";
import { tokenCommands } from "../commands/transactions/watched-keys.ts";
import type { RunnableCommand } from "../engine/command.ts";
import { needsMemory } from "../engine/limits/memory-guard.ts";
import { slotOfCall } from "../engine/slots/ownership.ts";
import type { CommandTable } from "../engine/table.ts";
import type { Request } from "../engine/requests/request.ts";
import { errors } from "../resp/errors.ts";
import { searchErrors } from "../resp/search-errors.ts";
import { shardErrors } from "../resp/shard-errors.ts";
import type { ClientRouting } from "./client-routing.ts";
import type { Client } from "./client/client.ts";
import type { SharedWay } from "./client/command-queue.ts";
import { MemoryChecks } from "./client/memory-checks.ts";
import type { LocalNode, RoutedNode } from "./routed-node.ts";
import type { RouterOptions } from "./router.ts";

/**
 * - `serve`: this node leads. `forward`: another node of this shard does. `shards`: shard-queues.ts sends the command.
 * - `stale-read`: this follower answers from its own data, after READONLY.
 * - `no-leader`, `no-owner`: the command is held until there is a leader, or the owner of its slot is known.
 * - `elsewhere`: the client is redirected, or told that this node has no cluster.
 * - `cross-slot`: the client may not use the keys of several slots in one command, and does.
 * - `after-failure`: a write must not take effect without the earlier one of its pipeline that has failed.
 */
export type Way =
  SharedWay | "stale-read" | "no-leader" | "no-owner" | "elsewhere" | "cross-slot" | "after-failure";

/** What becomes of a data command between MULTI and EXEC. With `asking`, the client is resumed when the leader has answered. */
export type QueueVerdict =
  | { readonly kind: "queue" | "asking" | "no-owner" | "elsewhere" }
  | { readonly kind: "refuse"; readonly error: string };

const queueIt: QueueVerdict = { kind: "queue" };

/** One for all clients of a process. */
export class DataRouter {
  readonly #commands: CommandTable;
  readonly #node: RoutedNode;
  readonly #local: LocalNode | null;
  readonly #routing: ClientRouting;
  readonly #memory: MemoryChecks;

  constructor({ clock, commands, config, local, node }: RouterOptions, routing: ClientRouting) {
    this.#local = local;
    this.#commands = commands;
    this.#node = node;
    this.#routing = routing;
    this.#memory = new MemoryChecks({ clock, config, node });
  }

  /** The way of a request of `client`. `isOwn`: it certainly concerns no other shard. */
  wayOf(client: Client, request: Request, isOwn: boolean): Way {
    if (request.isWrite && client.connection.followsFailure && this.#routing.spansShards(client))
      return "after-failure";
    if (!isOwn && request.requester === client && this.#lacksOwner(client, request)) return "no-owner";
    if ((!isOwn || client.shards !== null) && this.#node.remoteShards !== null) {
      if (client.shards?.isActive === true)
        return this.#isCrossSlot(client, request) ? "cross-slot" : "shards";
      if (this.#needsShardQueues(client, request)) return "shards";
    }
    if (this.#node.disposition === "serve") return "serve";
    return client.readOnly && this.#takesStaleRead(client, request)
      ? "stale-read"
      : this.wayToLeader(client, request);
  }

  /** The way of a request that needs the leader of this shard, which is another node. */
  wayToLeader(client: Client, request: Request): Way {
    const disposition = this.#routing.dispositionFor(client);
    if (disposition === "proxy" || (disposition === "redirect" && this.#isForAnyNode(client, request)))
      // The leader does not know what kind of client it is.
      return this.#node.remoteShards !== null && this.#isCrossSlot(client, request)
        ? "cross-slot"
        : "forward";
    return disposition === "wait" || this.#local === null ? "no-leader" : "elsewhere";
  }

  /** A command is queued for EXEC unless it is clear already that it cannot run. */
  verdictInTransaction(client: Client, request: Request): QueueVerdict {
    const { command, isWrite } = request;
    if (command.group === "search" && this.#node.crossShard !== null)
      return { kind: "refuse", error: searchErrors.inShardedTransaction };
    const local = this.#local;
    if (local === null) return this.#verdictOfLeader(client, request);
    const disposition = this.#routing.dispositionFor(client);
    const isRefused =
      disposition === "refuse" || (disposition === "redirect" && !this.#isForAnyNode(client, request));
    if (isRefused && !takesOldData(client, command)) return { kind: "elsewhere" };
    const isElsewhere = this.#node.remoteShards !== null && this.#isForOtherShards(client, request);
    if (disposition !== "serve" || isElsewhere) return this.#verdictOfLeader(client, request);
    // EXEC waits for the end of a slot's handover, and then goes to the new owner.
    const foreign = this.#routing.spansShards(client) ? null : this.shardRefusal(client, request);
    if (foreign === shardErrors.slotNotServed && local.awaitsOwners(request)) return { kind: "no-owner" };
    const error = foreign ?? (isWrite ? local.limitRefusal(request) : null);
    return error === null ? queueIt : { kind: "refuse", error };
  }

  /** The error reply to a request whose keys this node's shard does not have; else null. */
  shardRefusal(client: Client, request: Request): string | null {
    const refusal = this.#local?.shardRefusal(request, client.link) ?? null;
    return refusal === shardErrors.crossSlot && this.#routing.spansShards(client) ? null : refusal;
  }

  /** As `verdictInTransaction`, for a command that this process does not run by itself. */
  #verdictOfLeader(client: Client, request: Request): QueueVerdict {
    // As on the leader, the client's earlier writes may yet free memory.
    if (!needsMemory(request) || client.queue.hasWrites) return queueIt;
    const { clusterId, remoteShards } = this.#node;
    const state = this.#memory.check(client, remoteShards?.routeFor(request)?.shardId ?? clusterId);
    if (state === "free") return queueIt;
    return state === "wait" ? { kind: "asking" } : { kind: "refuse", error: errors.outOfMemory };
  }

  /** The command has keys or is for all shards, and this node does not know the owners of the slots yet. */
  #lacksOwner(client: Client, request: Request): boolean {
    if (this.#local?.awaitsOwners(request) !== true) return false;
    const hasKeys = slotOfCall(this.#commands, request, this.#node.pins) !== "none";
    return hasKeys || (request.command.internal !== true && this.#routing.isCoordinated(client, request));
  }

  /** For a client with no command in its shard queues. */
  #needsShardQueues(client: Client, request: Request): boolean {
    // A message is relayed, and a script may have to run again elsewhere.
    const mayInvolveOthers =
      (request.command === publishCommand || this.#node.crossShard?.mayRunAgain(request) === true) &&
      this.#routing.spansShards(client);
    return (
      mayInvolveOthers || client.shards?.wantsCommand === true || this.#isForOtherShards(client, request)
    );
  }

  /** With several shards: the command is sent to another one, or to several. */
  #isForOtherShards(client: Client, request: Request): boolean {
    if (this.#routing.isCoordinated(client, request)) return true;
    if (!this.#routing.forwards(client) || this.#isCrossSlot(client, request)) return false;
    return this.#node.remoteShards?.routeFor(request) != null;
  }

  #isCrossSlot(client: Client, request: Request): boolean {
    return (
      slotOfCall(this.#commands, request, this.#node.pins) === "several" && !this.#routing.spansShards(client)
    );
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

  #takesStaleRead(client: Client, request: Request): boolean {
    // A watched key must not be read from a state older than its version: EXEC would not notice the change in between.
    if (client.transaction.isWatching) return false;
    const { keyspace } = this.#node;
    return (
      takesOldData(client, request.command) || (keyspace !== null && callsNoWritesScript(request, keyspace))
    );
  }
}

/** The client has said READONLY, and this is a read that a node which does not lead may answer at once. */
export function takesOldData({ readOnly }: Client, command: RunnableCommand): boolean {
  return readOnly && command.flags.includes("readonly");
}
