// What becomes of a command: refused, answered here, or handed to the node. Its one hard duty is order: replies must
// leave in the order of the requests, so a command that may not run yet is not taken, and the client comes again with
// it. While no leader is known commands are held for a while instead of failed: an election takes less time than most
// clients need to recover from an error.

import { assert } from "../base/assert.ts";
import type { Clock, Timer } from "../base/clock.ts";
import { takeArguments, type ValueBytes } from "../base/value-bytes.ts";
import type { Forwarded, LocalCommand, RunnableCommand } from "../commands/command.ts";
import { publishCommand } from "../commands/pubsub/publishing.ts";
import { callsNoWritesScript } from "../commands/scripting/no-writes.ts";
import { slotOfCall } from "../commands/shard-entries/ownership.ts";
import type { CommandTable, FoundCommand, LookupError } from "../commands/table.ts";
import { exec, multi } from "../commands/transactions/session.ts";
import { tokenCommands } from "../commands/transactions/watched-keys.ts";
import type { Config } from "../config/config.ts";
import type { ClusterNode } from "../node/cluster-node.ts";
import { obstacleTo, slotHandover, submit } from "../node/requests/leader-admission.ts";
import { Request } from "../node/requests/request.ts";
import { callerOf } from "../node/requests/write-admission.ts";
import { crossShardErrors } from "../resp/cross-shard-errors.ts";
import { errorFor, errors } from "../resp/errors.ts";
import { searchErrors } from "../resp/search-errors.ts";
import { shardErrors } from "../resp/shard-errors.ts";
import { withoutRedirection } from "../resp/standalone-errors.ts";
import { ClientRouting, isSentinelCommand } from "./client-routing.ts";
import { CatchUpWaits } from "./client/catch-up-waits.ts";
import type { Client } from "./client/client.ts";
import { ForwardedCall, type SentCommand } from "./client/forwarded-call.ts";
import { ShardQueues } from "./client/shard-queues.ts";
import { LeftBehind } from "./client/left-behind.ts";
import { Pause } from "./client/pause.ts";
import { execArgs } from "./client/pipelined-transactions.ts";
import { pendingCount, pendingHere } from "../node/requests/pending-work.ts";

export interface RouterOptions {
  readonly commands: CommandTable;
  readonly node: ClusterNode;
  readonly config: Config;
  readonly clock: Clock;
}

/** Requests that one client may have under way before its further input waits. */
const pendingPerClientMax = 10_000;
/** The same through the proxy: their answers, however large, pile up on both nodes if the client does not read them. */
const proxiedPerClientMax = 256;
const heldCheckIntervalMs = 50;

export class Router {
  readonly #commands: CommandTable;
  readonly #node: ClusterNode;
  readonly #config: Config;
  readonly #clock: Clock;
  readonly pause: Pause;
  readonly #catchUp: CatchUpWaits;
  readonly #leftBehind: LeftBehind;
  readonly #routing: ClientRouting;
  /** Clients whose next command waits for a leader, and since when. */
  readonly #held = new Map<Client, number>();
  #heldTimer: Timer | null = null;
  /** Clients that have asked for keys of other shards. */
  readonly #queues = new Map<Client, ShardQueues>();
  readonly #stalledQueues = new Set<ShardQueues>();

  constructor(options: RouterOptions) {
    this.#commands = options.commands;
    this.#node = options.node;
    this.#config = options.config;
    this.#clock = options.clock;
    this.pause = new Pause(options.clock, (untilMs) => options.node.member?.ownSettings.setPause(untilMs));
    this.#catchUp = new CatchUpWaits(options.node);
    this.#leftBehind = new LeftBehind(options.clock, options.config.get("cluster-enabled"));
    this.#routing = new ClientRouting(options.node, options.config);
  }

  /**
   * Runs what `client` has `sent` or hands them on. False when the command may not run yet: the client keeps it, stops
   * reading its input, and dispatches it again when some of its requests are answered or `resume` is called on it.
   */
  dispatch(client: Client, sent: readonly string[], value: ValueBytes | null): boolean {
    if (client.isHeldUp) return false;
    if (value !== null && client.transaction.isOpen)
      return this.dispatch(client, takeArguments({ args: sent, value }), null);
    const found = this.#commands.lookup(sent);
    client.lastCommand = found.fullName;
    if (client.inbox.awaitsReport && !isLocalWith(found, "changesSubscriptions")) return false;
    const pending = pendingCount(client);
    const { isStandalone } = this.#routing;
    if (isStandalone && isSentinelCommand(found, sent))
      return pending === 0 && this.#reject(client, sent, errorFor.unknownCommand(sent));
    if (found.kind === "error") return pending === 0 && this.#reject(client, sent, found.text);
    const mayRun = client.access.isUnrestricted && !found.isForNodes;
    const refusal = mayRun ? null : client.access.refusalOf(found, sent, false);
    if (refusal !== null) return pending === 0 && this.#deny(client, found, sent);
    const restriction = client.inbox.isRestricted ? restrictionOf(client, found) : null;
    if (restriction !== null) return pending === 0 && this.#reject(client, sent, restriction);
    const partial = isStandalone ? this.#routing.refusalOfPart(client, found, sent) : null;
    if (partial !== null) return pending === 0 && this.#reject(client, sent, partial);
    if (
      this.pause.isOn &&
      this.pause.holds(client, { command: found.command, args: sent }, this.#node.keyspace)
    )
      return false;
    const args = found.beforeLogging === null ? sent : found.beforeLogging(sent);
    if (client.transaction.isOpen && !isLocalWith(found, "controlsTransaction"))
      return (pending === 0 || client.pipelined.canDefer) && this.#queue(client, found, args);
    if (found.command === exec && client.transaction.isOpen && client.transaction.isSelfContained)
      return pending < pendingPerClientMax && this.#execute(client);
    if (found.command.scope === "local") {
      if (pending > 0) return found.command === multi && openBehindRequests(client, args);
      if (this.#catchUp.holds(client, found.command, args)) return false;
      if (found.command.group === "cluster") this.#routing.noteClusterCommand(client, found.command);
      const forwarded = found.command.forward?.(client.context, args) ?? null;
      if (forwarded !== null) return this.#forward(client, { command: found.command, args }, forwarded);
      client.runLocal(found.command, args);
      return true;
    }
    if (pending >= pendingPerClientMax) return false;
    const finished = found.command.finishedByClientNode?.(args) ?? null;
    if (finished !== null)
      return pending === 0 && this.#forward(client, { command: found.command, args }, finished);
    const request = new Request(client, found.command, args, client.dbIndex, found.isWrite);
    request.value = value;
    return this.#route(client, client, request);
  }

  readonly valuePlaceOf = (name: string): number => this.#commands.valuePlaceOf(name);

  /** Keeps a command for EXEC, unless it is clear already that it cannot be done. */
  #queue(client: Client, { command, isWrite }: FoundCommand, args: readonly string[]): boolean {
    const isIdle = pendingCount(client) === 0;
    if (command.flags.includes("no_multi"))
      return isIdle && this.#refuse(client, args, errors.notInTransaction);
    if (command.scope === "data") {
      if (command.group === "search" && this.#node.crossShard !== null)
        return isIdle && this.#refuse(client, args, searchErrors.inShardedTransaction);
      const request = new Request(client, command, args, client.dbIndex, isWrite);
      const disposition = this.#routing.dispositionFor(client);
      const isRefused =
        disposition === "refuse" || (disposition === "redirect" && !this.#isForAnyNode(client, request));
      if (isRefused && !takesOldData(client, command))
        return isIdle && this.#sendAway(client, args, this.#node.refusal(request, client.link));
      const isElsewhere = this.#node.remoteShards !== null && this.#isForOtherShards(client, request);
      if (disposition === "serve" && !isElsewhere) {
        // EXEC waits for the end of a slot's handover, and then goes to the new owner.
        const foreign = this.#routing.spansShards(client) ? null : this.#shardRefusal(client, request);
        const refusal = foreign ?? (isWrite ? this.#node.limitRefusal(request) : null);
        if (refusal !== null) return isIdle && this.#refuse(client, args, refusal);
      }
    }
    client.transaction.queue(command, args, isWrite);
    if (isIdle) client.reply.simple("QUEUED");
    else client.pipelined.defer(args);
    return true;
  }

  /** Sends the open transaction like any other data command: the client's next commands need not wait for its reply. */
  #execute(client: Client): boolean {
    const args = client.transaction.toArgs() ?? [];
    const found = this.#commands.lookup(args);
    assert(found.kind === "command" && found.command.scope === "data", "a transaction as one data command");
    return this.#route(
      client,
      client,
      new Request(client, found.command, args, client.dbIndex, found.isWrite),
    );
  }

  /** Has the leader do what a command of the client stands for. */
  #forward(client: Client, sent: SentCommand, forwarded: Forwarded): boolean {
    const found = this.#commands.lookup(forwarded.args);
    assert(
      found.kind === "command" && found.command.scope === "data",
      "a data command in the place of another",
    );
    const call = new ForwardedCall(client, sent, forwarded, (ended) => this.#node.forget(ended));
    return this.#route(
      client,
      call,
      new Request(call, found.command, forwarded.args, forwarded.dbIndex ?? client.dbIndex, found.isWrite),
    );
  }

  /** `requester` is the client, or what stands for it. */
  #route(client: Client, requester: Client | ForwardedCall, request: Request): boolean {
    const node = this.#node;
    const { command, isWrite } = request;
    const disposition = this.#routing.dispositionFor(client);
    const here = pendingHere(client);
    if (command.runsOthers === true)
      request.caller = callerOf(client.user, request, this.#routing.seesOneServer(client));
    client.inbox.tracking?.prepare(request);
    if (isWrite && client.connection.followsFailure && this.#routing.spansShards(client))
      return (
        pendingCount(client) === 0 &&
        this.#refuse(client, sentArgs(requester, request), crossShardErrors.earlierCommandFailed)
      );
    const isOwn = node.isForOwnSlot(request);
    const mayUseQueues = (!isOwn || this.#queues.size > 0) && node.remoteShards !== null;
    const isTaken = mayUseQueues ? this.#takeIntoQueues(client, requester, request) : null;
    if (isTaken !== null) return isTaken;
    if (disposition === "serve") {
      if (client.pendingProxied > 0) return false;
      const obstacle = (isOwn ? null : this.#shardRefusal(client, request)) ?? obstacleTo(node, request);
      if (obstacle === slotHandover)
        return this.#hold(client, sentArgs(requester, request), node.holdRefusal());
      if (obstacle !== null)
        return here === 0 && this.#refuse(client, sentArgs(requester, request), obstacle);
      if (
        !isWrite &&
        pendingCount(client) === 0 &&
        client.connection.hasSentAll &&
        node.answerAtOnce(request)
      )
        return this.#answered(client, requester, request);
      if (!submit(node, request)) return false;
      this.#released(client);
      requester.began(request);
      return true;
    }
    request.useStrings();
    const staleRead = client.readOnly ? this.#staleReadOf(client, request) : null;
    if (staleRead !== null) {
      if (pendingCount(client) > 0) return false;
      if (this.#readHere(client, requester, staleRead)) return true;
    }
    if (disposition === "proxy" || (disposition === "redirect" && this.#isForAnyNode(client, request))) {
      // The leader does not know what kind of client it is.
      if (node.remoteShards !== null && this.#isCrossSlot(client, request))
        return (
          pendingCount(client) === 0 &&
          this.#refuse(client, sentArgs(requester, request), shardErrors.crossSlot)
        );
      // Those are from when this node led.
      if (client.pendingWrites > 0) return false;
      if (client.pendingProxied + client.pendingReads >= proxiedPerClientMax) return false;
      if (!node.submitProxied(request))
        return client.pendingReads === 0 && this.#hold(client, sentArgs(requester, request));
      this.#released(client);
      requester.began(request);
      return true;
    }
    if (pendingCount(client) > 0) return false;
    if (disposition === "wait") return this.#hold(client, sentArgs(requester, request));
    if (disposition === "refuse" && command.withoutCluster === "has-none" && node.prospect !== null) {
      client.reply.array(0);
      return this.#answered(client, requester, request);
    }
    if (disposition === "refuse" && command.withoutCluster === "founds" && node.foundWithoutSlots())
      return this.#route(client, requester, request);
    return this.#sendAway(client, sentArgs(requester, request), node.refusal(request, client.link));
  }

  /** With several shards: the client may not use the keys of several slots in one command, and does. */
  #isCrossSlot(client: Client, request: Request): boolean {
    return (
      slotOfCall(this.#commands, request, this.#node.pins) === "several" && !this.#routing.spansShards(client)
    );
  }

  #shardRefusal(client: Client, request: Request): string | null {
    const refusal = this.#node.shardRefusal(request, client.link);
    return refusal === shardErrors.crossSlot && this.#routing.spansShards(client) ? null : refusal;
  }

  /** With several shards: the command is sent to another one, or to several. */
  #isForOtherShards(client: Client, request: Request): boolean {
    if (this.#routing.isCoordinated(client, request)) return true;
    if (!this.#routing.forwards(client) || this.#isCrossSlot(client, request)) return false;
    return this.#node.remoteShards?.wayFor(request) != null;
  }

  /** Whether a follower that redirects has this command executed all the same. */
  #isForAnyNode(client: Client, request: Request): boolean {
    const { command, args, isWrite } = request;
    if (command.isForAnyNode === true || slotOfCall(this.#commands, request, this.#node.pins) === "none")
      return true;
    if (!client.readOnly || this.#node.shardRefusal(request, client.link) !== null) return false;
    // Redirected, its transaction would run on a connection that watches nothing.
    if (tokenCommands.includes(command) || client.transaction.isWatching) return true;
    return !isWrite && command.waits?.(args) === true;
  }

  /** The request as a read that a follower may answer from old data after READONLY; null if it is none. */
  #staleReadOf(client: Client, request: Request): Request | null {
    const { requester, command, args, dbIndex } = request;
    // A watched key must not be read from a state older than its version: EXEC would not notice the change in between.
    if (client.transaction.isWatching) return null;
    if (takesOldData(client, command)) return request;
    const { keyspace } = this.#node;
    if (keyspace === null || !callsNoWritesScript(request, keyspace)) return null;
    const read = new Request(requester, command, args, dbIndex, false);
    read.caller = callerOf(client.user, read, this.#routing.seesOneServer(client));
    read.report = request.report;
    return read;
  }

  /** What becomes of a command for another shard, or behind one; null when it goes the way of all others. */
  #takeIntoQueues(client: Client, requester: Client | ForwardedCall, request: Request): boolean | null {
    const known = this.#queues.size === 0 ? undefined : this.#queues.get(client);
    if (known?.isActive !== true) {
      const isRelayed = request.command === publishCommand && this.#routing.spansShards(client);
      if (!isRelayed && known?.wantsCommand !== true && !this.#isForOtherShards(client, request)) return null;
      if (pendingCount(client) > 0) return false;
    } else if (this.#isCrossSlot(client, request)) return false;
    const queues = known ?? this.#newQueues(client);
    request.useStrings();
    if (queues.take(requester, request)) {
      this.#released(client);
      return true;
    }
    return this.#hold(client, sentArgs(requester, request), shardErrors.slotNotServed);
  }

  #newQueues(client: Client): ShardQueues {
    const queues = new ShardQueues(client, {
      node: this.#node,
      clock: this.#clock,
      patienceMs: () => this.#config.get("leader-wait-timeout"),
      spansShards: () => this.#routing.spansShards(client),
      keepsOrder: () => this.#routing.seesOneServer(client),
      isCoordinated: (call) => this.#routing.isCoordinated(client, call),
      hidesRedirects: () => this.#routing.isStandalone,
      stalled: (stalled, soon) => {
        this.#stalledQueues.add(stalled);
        this.#heldTimer ??= this.#clock.after(heldCheckIntervalMs, this.#checkHeld);
        if (soon) this.#clock.endOfTurn(() => stalled.retry());
      },
    });
    this.#queues.set(client, queues);
    return queues;
  }

  /** Answers a read from what this node has, though it does not lead. */
  #readHere(client: Client, requester: Client | ForwardedCall, request: Request): boolean {
    const startMs = this.#clock.monotonicMs();
    if (!this.#node.answerStale(request)) return false;
    request.tookMs = this.#clock.monotonicMs() - startMs;
    return this.#answered(client, requester, request);
  }

  /** The answer has been written without the request being under way. */
  #answered(client: Client, requester: Client | ForwardedCall, request: Request): true {
    this.#released(client);
    requester.began(request);
    requester.answered(request);
    return true;
  }

  /** Refuses a command for lack of permission, once this node knows the newest rules. */
  #deny(client: Client, found: FoundCommand, args: readonly string[]): boolean {
    if (!this.#catchUp.holdsRefusal(client))
      return this.#reject(client, args, client.access.refusalOf(found, args, true)!);
    // CLIENT LIST must not show a blocking command that CLIENT UNBLOCK cannot end yet.
    client.lastCommand = "";
    return false;
  }

  /** Refuses what is no proper call, or not for this client now. If that is EXEC, its transaction is over. */
  #reject(client: Client, args: readonly string[], error: string): true {
    const isExec = (args[0] as string).toLowerCase() === "exec";
    return this.#refuse(
      client,
      args,
      isExec ? errorFor.transactionDiscarded(error.replace(/^ERR /, "")) : error,
    );
  }

  /** Refuses what another node is to do. */
  #sendAway(client: Client, args: readonly string[], redirection: string): true {
    this.#refuse(client, args, redirection);
    if (!client.followsRedirects && this.#routing.dispositionFor(client) === "redirect")
      client.account.redirected();
    if (this.#leftBehind.isDeaf(client)) client.closeAfterReplies();
    return true;
  }

  #refuse(client: Client, args: readonly string[], error: string): true {
    client.refuse(args, this.#routing.isStandalone ? withoutRedirection(error) : error);
    this.#released(client);
    return true;
  }

  /** The cluster's state has changed: lets every held client try again. */
  resumeHeld(): void {
    this.#leftBehind.look(this.#node.leading);
    this.#retryStalled();
    for (const client of [...this.#held.keys()]) client.connection.resume();
  }

  /** Ends the waiting of the client's command; `done` is told whether it has waited. */
  unblock(client: Client, how: "timeout" | "error", done: (hasWaited: boolean) => void): void {
    const queues = this.#queues.get(client);
    if (queues?.isActive === true) queues.unblock(how, done);
    else this.#node.unblock(client, how, done);
  }

  /** The client is gone. */
  forget(client: Client): void {
    this.#held.delete(client);
    this.#queues.get(client)?.close();
    this.#queues.delete(client);
    this.pause.forget(client);
  }

  #hold(client: Client, args: readonly string[], refusal: string | null = this.#node.waitRefusal()): boolean {
    const nowMs = this.#clock.monotonicMs();
    const sinceMs = this.#held.get(client);
    if (sinceMs === undefined) {
      this.#held.set(client, nowMs);
      this.#heldTimer ??= this.#clock.after(heldCheckIntervalMs, this.#checkHeld);
    }
    if (nowMs - (sinceMs ?? nowMs) < this.#config.get("leader-wait-timeout")) return false;
    if (pendingCount(client) > 0 || refusal === null) return false;
    // The client's next commands would wait as long again: what it has sent meanwhile fails at once, until it pauses.
    client.refuse(args, refusal);
    return true;
  }

  /** The client's command found its way: the next time that it is held counts anew. */
  #released(client: Client): void {
    if (this.#held.size > 0) this.#held.delete(client);
  }

  readonly #checkHeld = (): void => {
    this.#heldTimer = null;
    const nowMs = this.#clock.monotonicMs();
    const limitMs = this.#config.get("leader-wait-timeout");
    this.#retryStalled();
    for (const [client, sinceMs] of [...this.#held]) {
      if (nowMs - sinceMs >= limitMs) client.connection.resume();
      // Nothing more of it is waiting: its next command gets the full time again.
      if (!client.connection.isStalled) this.#held.delete(client);
    }
    if (this.#held.size + this.#stalledQueues.size > 0)
      this.#heldTimer ??= this.#clock.after(heldCheckIntervalMs, this.#checkHeld);
  };

  #retryStalled(): void {
    for (const queues of [...this.#stalledQueues]) {
      queues.retry();
      if (!queues.isStalled || queues.isClosed) this.#stalledQueues.delete(queues);
    }
  }
}

/** Takes a MULTI while requests of the client are open; false when it has to wait for them. */
function openBehindRequests(client: Client, args: readonly string[]): boolean {
  const { pipelined, transaction } = client;
  if (transaction.isOpen || !pipelined.canDefer) return false;
  transaction.open(client.dbIndex);
  pipelined.defer(args);
  return true;
}

/** Why a client that is here for messages may not send this; null when it may. */
function restrictionOf(client: Client, found: FoundCommand): string | null {
  const { command, fullName } = found;
  const { isMonitor, subscriber } = client.inbox;
  if (isMonitor && command.scope === "data") return errors.monitorsOnlyWatch;
  const isConfined = subscriber.isActive && client.protocol === 2;
  const isAllowed =
    isLocalWith(found, "changesSubscriptions") || isLocalWith(found, "isAllowedForSubscribers");
  return isConfined && !isAllowed ? errorFor.onlySubscribing(fullName) : null;
}

function isLocalWith(found: FoundCommand | LookupError, fact: keyof LocalCommand): boolean {
  return found.kind === "command" && found.command.scope === "local" && found.command[fact] === true;
}

/** The client has said READONLY, and this is a read that a node which does not lead may answer at once. */
function takesOldData({ readOnly }: Client, command: RunnableCommand): boolean {
  return readOnly && command.flags.includes("readonly");
}

/** What the client has sent. */
function sentArgs(requester: Client | ForwardedCall, request: Request): readonly string[] {
  if (requester instanceof ForwardedCall) return requester.args;
  return requester.transaction.isOpen ? execArgs : request.args;
}
