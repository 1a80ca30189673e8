// The way of every command that a client sends, by a socket or by HTTP. Its stages, each of which may end it:
//
//   1 order        the command may have to wait for earlier ones (client/start-rule.ts)
//   2 refusals     unknown commands, permissions, subscribers and monitors, commands that would cover one of several shards
//   3 pause        CLIENT PAUSE
//   4 transaction  after MULTI the command is queued, and EXEC turns the queue into one data command
//   5 scope        a local command runs here, and a data command becomes a request
//   6 way          the request is served, forwarded, sent to shards, held or refused, as data-router.ts decides
//
// A command that has started has a place in its connection's queue, from which the replies leave in order (client/command-queue.ts).

import { ArgumentViews, type GivenArguments, stringsOf } from "../base/argument-views.ts";
import { assert, unreachable } from "../base/assert.ts";
import type { Clock } from "../base/clock.ts";
import type { MemoryBudget } from "../base/memory-budget.ts";
import { ReplyLimits } from "../forwarding/reply-limits.ts";
import type { Forwarded, LocalCommand, RunnableCommand } from "../engine/command.ts";
import type { CommandTable, FoundCommand } from "../engine/table.ts";
import { exec, execArgs, namesExec } from "../commands/transactions/session.ts";
import type { Config } from "../config/config.ts";
import { mustWait, obstacleTo } from "../engine/requests/leader-admission.ts";
import { callerOf, Request } from "../engine/requests/request.ts";
import { crossShardErrors } from "../resp/cross-shard-errors.ts";
import { errorFor, errors } from "../resp/errors.ts";
import { shardErrors } from "../resp/shard-errors.ts";
import { withoutRedirection } from "../resp/standalone-errors.ts";
import { ClientRouting, isSentinelCommand } from "./client-routing.ts";
import { CatchUpWaits } from "./client/catch-up-waits.ts";
import type { Client } from "./client/client.ts";
import { LeftBehind } from "./client/left-behind.ts";
import { type AskLeader, Pause } from "./client/pause.ts";
import { answerQueued, atOncePlace, inTurnPlace, queuedPlace } from "./client/places.ts";
import type { Asker } from "./client/shard-place.ts";
import { ShardQueues, type ShardQueuesOptions } from "./client/shard-queues.ts";
import { SubstituteCall, type SentCommand } from "./client/substitute-call.ts";
import { DataRouter, takesOldData, type Way } from "./data-router.ts";
import { HeldClients } from "./held-clients.ts";
import type { LocalNode, RoutedNode } from "./routed-node.ts";
import { isLocalWith, mayStart, type Outcome } from "./client/start-rule.ts";

export interface RouterOptions {
  readonly commands: CommandTable;
  readonly node: RoutedNode;
  /** Null on a gateway. */
  readonly local: LocalNode | null;
  readonly config: Config;
  readonly clock: Clock;
  readonly memoryBudget: MemoryBudget;
  /** That of an earlier router, which this one replaces. */
  readonly pause?: Pause | undefined;
}

export class Router {
  readonly #commands: CommandTable;
  readonly #node: RoutedNode;
  readonly #local: LocalNode | null;
  readonly #clock: Clock;
  readonly pause: Pause;
  /** Null on a node. */
  readonly #askHome: AskLeader | null;
  readonly #catchUp: CatchUpWaits;
  readonly #routing: ClientRouting;
  readonly #data: DataRouter;
  readonly #held: HeldClients;
  readonly #leftBehind: LeftBehind;
  readonly #replyLimits: ReplyLimits;
  readonly #shardOptions: ShardQueuesOptions;

  constructor(options: RouterOptions) {
    const { clock, config, local, node } = options;
    this.#commands = options.commands;
    this.#node = node;
    this.#local = local;
    this.#clock = clock;
    this.pause = options.pause ?? new Pause(clock, (untilMs) => local?.pauseExpiry(untilMs));
    const askHome: AskLeader = (args, done) =>
      void node.leaders.ask(node.clusterId, { args, waitMs: config.get("leader-wait-timeout") }, done);
    this.#askHome = local === null ? askHome : null;
    this.#catchUp = new CatchUpWaits(node);
    this.#routing = new ClientRouting(node, config);
    this.#data = new DataRouter(options, this.#routing);
    this.#held = new HeldClients(clock, config);
    this.#leftBehind = new LeftBehind(clock, config.get("cluster-enabled"));
    this.#replyLimits = new ReplyLimits(options.memoryBudget, clock);
    this.#shardOptions = { clock, config, local, node, held: this.#held, routing: this.#routing };
  }

  /** Starts what `client` has `sent`. A command that waits is offered again when a reply has been written, or the client is resumed. */
  dispatch(client: Client, sent: GivenArguments): Outcome {
    const found = this.#commands.lookup(sent);
    if (!mayStart(client, found, this.#local === null)) return "waits";
    client.lastCommand = found.fullName;

    const isStandalone = client.followerMode === "standalone";
    if (isStandalone && isSentinelCommand(found, sent))
      return this.#reject(client, sent, errorFor.unknownCommand(stringsOf(sent)));
    if (found.kind === "error") return this.#reject(client, sent, found.text);
    if (client.access.refusalOf(found, sent, false) !== null) return this.#deny(client, found, sent);
    const refusal =
      restrictionOf(client, found) ??
      this.#refusalOfWitness(client, found, sent) ??
      (isStandalone ? this.#routing.refusalOfPart(client, found, sent) : null);
    if (refusal !== null) return this.#reject(client, sent, refusal);

    const { command } = found;
    if (this.pause.isOn && this.pause.holds(client, { command, sent }, this.#node.keyspace, this.#askHome))
      return "waits";

    const args = found.beforeLogging === null ? sent : found.beforeLogging(stringsOf(sent));
    if (client.transaction.isOpen) {
      if (!isLocalWith(found, "controlsTransaction")) return this.#queueForExec(client, found, args);
      if (command === exec && client.transaction.isSelfContained) return this.#execute(client);
    }

    if (command.scope === "local") return this.#runLocal(client, command, stringsOf(args));
    if (command.group === "pubsub" && this.#catchUp.holdsPublisher(client)) return "waits";
    const finished = command.finishedByClientNode?.(stringsOf(args)) ?? null;
    if (finished === null) return this.#submit(client, found, args);
    return this.#substitute(client, { command, args: stringsOf(args) }, finished);
  }

  /** The cluster's state has changed: lets every held client try again. */
  resumeHeld(): void {
    this.#leftBehind.look(this.#node.leading);
    this.#held.resumeAll();
  }

  /** Ends the waiting of the client's command; `done` is told whether it has waited. */
  unblock(client: Client, how: "timeout" | "error", done: (hasWaited: boolean) => void): void {
    if (client.shards?.isActive === true) client.shards.unblock(how, done);
    else this.#node.unblock(client, how, done);
  }

  /** The client is gone. */
  forget(client: Client): void {
    this.#replyLimits.release(client);
    this.#held.release(client);
    client.shards?.close();
    this.pause.forget(client);
  }

  // ── Refusals ────────────────────────────────────────────────────────────────────────────────────────────────────

  #refusalOfWitness(client: Client, { command }: FoundCommand, sent: GivenArguments): string | null {
    if (command.scope !== "local" || command.needsData === undefined || this.#local?.isWitness !== true)
      return null;
    const needsData = command.needsData === true || command.needsData(stringsOf(sent));
    return needsData ? this.#local.witnessRefusal(client.link) : null;
  }

  /** Refuses a command for lack of permission, once this node knows the newest rules. An earlier command may change them. */
  #deny(client: Client, found: FoundCommand, args: GivenArguments): Outcome {
    if (client.queue.isEmpty && !this.#catchUp.holdsRefusal(client))
      return this.#reject(client, args, client.access.refusalOf(found, args, true)!);
    // CLIENT LIST must not show a blocking command that CLIENT UNBLOCK cannot end yet.
    client.lastCommand = "";
    return "waits";
  }

  /** Refuses what is no proper call, or not for this client now. If that is EXEC, its transaction is over. */
  #reject(client: Client, sent: GivenArguments, error: string): Outcome {
    const args = stringsOf(sent);
    const shown = namesExec(args) ? errorFor.transactionDiscarded(error.replace(/^ERR /, "")) : error;
    return this.#refuse(client, args, shown);
  }

  /** For an error that depends on the state of the cluster, which the client's earlier commands may change. */
  #refuseAlone(client: Client, args: readonly string[], error: string): Outcome {
    return client.queue.isEmpty ? this.#refuse(client, args, error) : "waits";
  }

  #refuse(client: Client, args: readonly string[], error: string): Outcome {
    client.refuse(args, client.followerMode === "standalone" ? withoutRedirection(error) : error);
    this.#held.release(client);
    return "started";
  }

  // ── Transactions and local commands ─────────────────────────────────────────────────────────────────────────────

  /** Keeps a command for EXEC, unless it is clear already that it cannot run. */
  #queueForExec(client: Client, found: FoundCommand, args: GivenArguments): Outcome {
    const { command, isWrite } = found;
    if (command.flags.includes("no_multi"))
      return this.#refuse(client, stringsOf(args), errors.notInTransaction);
    const lacking = client.transactionRefusal();
    if (lacking !== null) {
      if (client.queue.isEmpty) client.transaction.dropQueued();
      return this.#refuseAlone(client, stringsOf(args), lacking);
    }
    const outcome = command.scope === "data" ? this.#checkForExec(client, found, args) : "queue";
    if (outcome !== "queue") return outcome;
    const queued = client.transaction.queue(command, args, isWrite);
    if (client.queue.isEmpty) answerQueued(client.reply);
    else client.place(queuedPlace(client, queued));
    return "started";
  }

  #checkForExec(client: Client, found: FoundCommand, args: GivenArguments): Outcome | "queue" {
    const request = Request.take(client, found, args, client.dbIndex);
    const verdict = this.#data.verdictInTransaction(client, request);
    let outcome: Outcome | "queue" = "waits";
    if (verdict.kind === "queue") outcome = "queue";
    else if (verdict.kind === "refuse") outcome = this.#refuseAlone(client, request.args, verdict.error);
    else if (verdict.kind === "no-owner")
      outcome = this.#held.hold(client, request.args, shardErrors.slotNotServed);
    else if (verdict.kind === "elsewhere" && client.queue.isEmpty)
      outcome = this.#sendAway(client, request.args, request);
    request.release();
    return outcome;
  }

  /** Sends the open transaction like any other data command: the client's next commands need not wait for its reply. */
  #execute(client: Client): Outcome {
    const args = ArgumentViews.of(client.transaction.toArgs()!);
    const outcome = this.#submit(client, this.#dataCommandOf(args), args);
    args.release();
    return outcome;
  }

  #runLocal(client: Client, command: LocalCommand, args: readonly string[]): Outcome {
    // Nodes are heard at once. A script that configures a new cluster finds it there, as it does a moment later.
    const isForLinks = command.internal === true || command.flags.includes("no_auth");
    if (this.#local?.isAwaitingCall === true && !isForLinks) return this.#held.hold(client, args, null);
    const isInTurn = command.inPipeline === "in-turn";
    if (!isInTurn && !isWatch(command) && this.#catchUp.holds(client, command, args)) return "waits";
    if (command.group === "cluster") this.#routing.recordClusterCommand(client, command);
    const forwarded = command.forward?.(client.context, args) ?? null;
    if (forwarded !== null) return this.#substitute(client, { command, args }, forwarded);
    const catchUp = isInTurn ? this.#catchUp.alongside(client, command, args) : null;
    if (client.queue.isEmpty && catchUp === null) client.runLocal(command, args);
    else
      client.place(
        isInTurn ? inTurnPlace(client, command, args, catchUp) : atOncePlace(client, command, args),
      );
    return "started";
  }

  /** Has the leader run the data command that a command of the client stands for. */
  #substitute(client: Client, sent: SentCommand, forwarded: Forwarded): Outcome {
    if (!client.queue.isEmpty) return "waits";
    const { args, dbIndex = client.dbIndex } = forwarded;
    const call = new SubstituteCall(client, sent, forwarded, (ended) => this.#node.forget(ended));
    if (isWatch(sent.command)) call.catchUp = this.#catchUp.alongside(client, sent.command, sent.args);
    return this.#route(client, call, Request.take(call, this.#dataCommandOf(args), args, dbIndex));
  }

  #dataCommandOf(args: GivenArguments): FoundCommand {
    const found = this.#commands.lookup(args);
    assert(
      found.kind === "command" && found.command.scope === "data",
      "a data command in the place of another",
    );
    return found;
  }

  // ── Requests ────────────────────────────────────────────────────────────────────────────────────────────────────

  #submit(client: Client, found: FoundCommand, args: GivenArguments): Outcome {
    const request = Request.take(client, found, args, client.dbIndex);
    const outcome = this.#route(client, client, request);
    if (outcome === "waits") request.release();
    return outcome;
  }

  #route(client: Client, asker: Asker, request: Request): Outcome {
    if (this.#node.isClosing) return "waits";
    const { command } = request;
    if (command.findsNothing !== undefined && client.wait.hasLeftDuringPause)
      return (client.closeAfterReplies(), "waits");
    if (command.timeoutOf !== undefined && this.#held.endsBlocking(client, request)) return "started";
    if (command.runsOthers === true)
      request.caller = callerOf(client.userId, request, this.#routing.seesOneServer(client));
    client.inbox.prepare(request);
    const isOwn = this.#node.isForOwnSlot(request);
    const way = this.#data.wayOf(client, request, isOwn);
    if (asker instanceof SubstituteCall && command.isTransaction === true)
      this.#limitReply(way, client, asker, request);
    if (way === "serve" && !isOwn) return this.#serveIfOwn(client, asker, request);
    return this.#start(way, client, asker, request);
  }

  /** The coordinator of a cross-shard transaction states its own limit. */
  #limitReply(way: Way, client: Client, call: SubstituteCall, request: Request): void {
    const isSent = way === "forward" || (way === "shards" && !this.#routing.isCoordinated(client, request));
    if (isSent && request.isWrite) call.limitReply(request, this.#replyLimits);
    else this.#replyLimits.release(client);
  }

  #start(way: Way, client: Client, asker: Asker, request: Request): Outcome {
    const shared = way === "serve" || way === "forward" || way === "shards" ? way : "alone";
    if (!client.queue.admits(shared)) return "waits";
    client.queue.way = shared;
    if (request.isWrite && way !== "shards" && shared !== "alone") client.hasWrittenHome = true;
    switch (way) {
      case "serve":
        return this.#serve(client, asker, request);
      case "forward":
        return this.#forward(client, asker, request);
      case "shards":
        return this.#sendToShards(client, asker, request);
      case "stale-read":
        return this.#readStale(client, asker, request);
      case "no-leader":
        client.wait.isDelayed = true;
        return this.#held.hold(client, sentArgs(asker, request), this.#node.waitRefusal(), request);
      case "no-owner":
        return this.#held.hold(client, sentArgs(asker, request), shardErrors.slotNotServed, request);
      case "elsewhere":
        return this.#answerWithoutLeader(client, asker, request);
      case "cross-slot":
        return this.#refuse(client, sentArgs(asker, request), shardErrors.crossSlot);
      case "after-failure":
        return this.#refuse(client, sentArgs(asker, request), crossShardErrors.earlierCommandFailed);
      default:
        return unreachable(way);
    }
  }

  #serveIfOwn(client: Client, asker: Asker, request: Request): Outcome {
    const refusal = this.#data.shardRefusal(client, request);
    if (refusal === null) return this.#start("serve", client, asker, request);
    return this.#refuseAlone(client, sentArgs(asker, request), refusal);
  }

  #serve(client: Client, asker: Asker, request: Request): Outcome {
    const node = this.#local!;
    const obstacle = obstacleTo(node, request);
    if (obstacle === mustWait)
      return this.#held.hold(client, sentArgs(asker, request), node.holdRefusal(), request);
    if (obstacle !== null) return this.#refuseAlone(client, sentArgs(asker, request), obstacle);
    if (request.isWrite && !node.submitWrite(request)) return "waits";
    const isFirst = client.queue.isEmpty;
    this.#began(client, asker, request);
    if (request.isWrite) return "started";
    // A query holds up the commands behind it, so in a pipeline each would otherwise take a turn and a write to the socket.
    const isLast =
      request.command.queriedIndex !== undefined ||
      (client.connection.hasSentAll && !client.wait.isForRequest);
    if (!isFirst || !isLast || !node.answerAtOnce(request)) node.submitRead(request);
    return "started";
  }

  #forward(client: Client, asker: Asker, request: Request): Outcome {
    const node = this.#node;
    request.assumesOneShard =
      (node.keyspace?.shard?.remoteShards.size ?? 0) === 0 && this.#routing.maySpanShards(client, request);
    if (node.submitProxied(request)) return this.#began(client, asker, request);
    return this.#start("no-leader", client, asker, request);
  }

  #sendToShards(client: Client, asker: Asker, request: Request): Outcome {
    client.shards ??= new ShardQueues(client, this.#shardOptions);
    if (!client.shards.take(asker, request))
      return this.#held.hold(client, sentArgs(asker, request), shardErrors.slotNotServed, request);
    this.#held.release(client);
    return "started";
  }

  /** Answers a read, or a script that does not write, from this follower's own data if it has that. */
  #readStale(client: Client, asker: Asker, request: Request): Outcome {
    let read = request;
    if (!takesOldData(client, request.command)) {
      read = new Request(asker, request.command, request.args, request.dbIndex, false);
      read.caller = callerOf(client.userId, read, this.#routing.seesOneServer(client));
      read.report = request.report;
    }
    const startMs = this.#clock.monotonicMs();
    const isAnswered = this.#local?.answerStale(read) ?? false;
    if (isAnswered === false)
      return this.#start(this.#data.wayToLeader(client, request), client, asker, request);
    read.tookMs = this.#clock.monotonicMs() - startMs;
    this.#began(client, asker, read);
    if (isAnswered === true) asker.answered(read);
    return "started";
  }

  /** This node does not lead, and does not forward the command. redis-cli sends some commands to a node that it is about to add. */
  #answerWithoutLeader(client: Client, asker: Asker, request: Request): Outcome {
    const local = this.#local!;
    const { withoutCluster } = this.#node.disposition === "refuse" ? request.command : {};
    if (withoutCluster === "founds" && local.bootstrapWithoutSlots())
      return this.#route(client, asker, request);
    if (withoutCluster !== "has-none" || local.prospect === null)
      return this.#sendAway(client, sentArgs(asker, request), request);
    client.reply.array(0);
    this.#began(client, asker, request);
    asker.answered(request);
    return "started";
  }

  /** Refuses a command with a redirect to another node. */
  #sendAway(client: Client, args: readonly string[], request: Request): Outcome {
    const [local, { link }] = [this.#local!, client];
    // A node that has been removed no longer coordinates or forwards, but such a client must not hear of slots.
    const hidesSlots = this.#routing.spansShards(client) && local.shardRefusal(request, link) !== null;
    this.#refuse(client, args, hidesSlots ? shardErrors.slotNotServed : local.refusal(request, link));
    if (!client.followsRedirects && this.#routing.dispositionFor(client) === "redirect")
      client.account.redirected();
    if (this.#leftBehind.isDeaf(client)) client.closeAfterReplies();
    return "started";
  }

  /** The node has taken the request, which is its own place. The client's later commands wait for a `SubstituteCall`, so that needs none. */
  #began(client: Client, asker: Asker, request: Request): Outcome {
    this.#held.release(client);
    if (asker === client) client.place(request);
    asker.began(request);
    return "started";
  }
}

/** It sends only a read and changes only its connection, so the read need not wait for the newest users. */
function isWatch(command: RunnableCommand): command is LocalCommand {
  if (command.scope !== "local" || command === exec) return false;
  return command.controlsTransaction === true && command.forward !== undefined;
}

/** Why a client that is here for messages may not send this; null when it may. */
function restrictionOf(client: Client, found: FoundCommand): string | null {
  if (!client.inbox.isRestricted) return null;
  const { command, fullName } = found;
  const { isMonitor, subscriber } = client.inbox;
  if (isMonitor && command.scope === "data") return errors.monitorsOnlyWatch;
  const isConfined = subscriber.isActive && client.protocol === 2;
  const isAllowed =
    isLocalWith(found, "changesSubscriptions") || isLocalWith(found, "isAllowedForSubscribers");
  return isConfined && !isAllowed ? errorFor.onlySubscribing(fullName) : null;
}

/** What the client has sent. */
function sentArgs(asker: Asker, request: Request): readonly string[] {
  if (asker instanceof SubstituteCall) return asker.args;
  return asker.transaction.isOpen ? execArgs : request.args;
}
