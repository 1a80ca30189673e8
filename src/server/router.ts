// What becomes of a client's command: it is refused, queued for EXEC, answered here, or passed to data-router.ts. Replies must leave in the
// order of the requests, so a command that may not run yet is not taken, and the client offers it again.

import { assert } from "../base/assert.ts";
import type { Clock } from "../base/clock.ts";
import type { Forwarded, LocalCommand } from "../engine/command.ts";
import type { CommandTable, FoundCommand, LookupError } from "../engine/table.ts";
import { exec, multi, namesExec } from "../commands/transactions/session.ts";
import type { Config } from "../config/config.ts";
import type { ClusterNode } from "../node/cluster-node.ts";
import { Request } from "../node/requests/request.ts";
import { errorFor, errors } from "../resp/errors.ts";
import { ClientRouting, isSentinelCommand } from "./client-routing.ts";
import { CatchUpWaits } from "./client/catch-up-waits.ts";
import type { Client } from "./client/client.ts";
import { ForwardedCall, type SentCommand } from "./client/forwarded-call.ts";
import { Pause } from "./client/pause.ts";
import { pendingCount } from "../node/requests/pending-work.ts";
import { answerQueued } from "./client/pipelined-transactions.ts";
import type { RunInput } from "./client/run-input.ts";
import { DataRouter, proxiedPerClientMax } from "./data-router.ts";
import { RunRouter } from "./run-router.ts";

export interface RouterOptions {
  readonly commands: CommandTable;
  readonly node: ClusterNode;
  readonly config: Config;
  readonly clock: Clock;
}

/** Requests that one client may have under way before its further input waits. */
const pendingPerClientMax = 10_000;

export class Router {
  readonly #commands: CommandTable;
  readonly #node: ClusterNode;
  readonly pause: Pause;
  readonly #catchUp: CatchUpWaits;
  readonly #routing: ClientRouting;
  readonly #data: DataRouter;
  readonly #runs: RunRouter;

  constructor(options: RouterOptions) {
    this.#commands = options.commands;
    this.#node = options.node;
    this.pause = new Pause(options.clock, (untilMs) => options.node.member?.ownSettings.setPause(untilMs));
    this.#catchUp = new CatchUpWaits(options.node);
    this.#routing = new ClientRouting(options.node, options.config);
    this.#data = new DataRouter(options, this.#routing);
    this.#runs = new RunRouter({
      commands: options.commands,
      admissionFor: (client) => this.#data.runAdmissionFor(client),
      pendingMax: () => (options.node.disposition === "proxy" ? proxiedPerClientMax : pendingPerClientMax),
      seesOneServer: (client) => this.#routing.seesOneServer(client),
    });
  }

  /**
   * Runs what `client` has `sent` or hands them on. False when the command may not run yet: the client keeps it, stops
   * reading its input, and dispatches it again when some of its requests are answered or `resume` is called on it.
   */
  dispatch(client: Client, sent: readonly string[]): boolean {
    if (client.isHeldUp) return false;
    const found = this.#commands.lookup(sent);
    client.lastCommand = found.fullName;
    if (client.inbox.awaitsReport && !isLocalWith(found, "changesSubscriptions")) return false;
    const pending = pendingCount(client);
    const isStandalone = client.followerMode === "standalone";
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
      if (found.command.group === "cluster") this.#routing.recordClusterCommand(client, found.command);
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
    return this.#data.route(client, client, request);
  }

  dispatchRun(client: Client, input: RunInput): boolean {
    if (this.pause.isOn || !this.#runs.take(client, input)) return false;
    this.#data.taken(client);
    return true;
  }

  /** The cluster's state has changed: lets every held client try again. */
  resumeHeld(): void {
    this.#data.resumeHeld();
  }

  /** Ends the waiting of the client's command; `done` is told whether it has waited. */
  unblock(client: Client, how: "timeout" | "error", done: (hasWaited: boolean) => void): void {
    this.#data.unblock(client, how, done);
  }

  /** The client is gone. */
  forget(client: Client): void {
    this.#data.forget(client);
    this.pause.forget(client);
  }

  /** Keeps a command for EXEC, unless it is clear already that it cannot be done. */
  #queue(client: Client, { command, isWrite }: FoundCommand, args: readonly string[]): boolean {
    const isIdle = pendingCount(client) === 0;
    if (command.flags.includes("no_multi"))
      return isIdle && this.#data.refuse(client, args, errors.notInTransaction);
    const isRefused =
      command.scope === "data"
        ? this.#data.refuseInTransaction(client, new Request(client, command, args, client.dbIndex, isWrite))
        : null;
    if (isRefused !== null) return isRefused;
    client.transaction.queue(command, args, isWrite);
    if (isIdle) answerQueued(client.reply, 1);
    else client.pipelined.defer(args);
    return true;
  }

  /** Sends the open transaction like any other data command: the client's next commands need not wait for its reply. */
  #execute(client: Client): boolean {
    const args = client.transaction.toArgs() ?? [];
    const found = this.#commands.lookup(args);
    assert(found.kind === "command" && found.command.scope === "data", "a transaction as one data command");
    return this.#data.route(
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
    return this.#data.route(
      client,
      call,
      new Request(call, found.command, forwarded.args, forwarded.dbIndex ?? client.dbIndex, found.isWrite),
    );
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
    return this.#data.refuse(
      client,
      args,
      namesExec(args) ? errorFor.transactionDiscarded(error.replace(/^ERR /, "")) : error,
    );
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
