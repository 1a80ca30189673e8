// Records one client's commands in the statistics of this node, and shows them to MONITOR.

import { exec, execArgs } from "../../commands/transactions/session.ts";
import type { Request } from "../../engine/requests/request.ts";
import { noPins } from "../../shard-state/pins.ts";
import type { CountedCall } from "../metrics/statistics.ts";
import { requestBytesOf } from "../metrics/traffic.ts";
import type { Client } from "./client.ts";
import type { ClientHost } from "./client-host.ts";
import type { ClientOutput } from "./client-output.ts";
import type { SentCommand } from "./substitute-call.ts";
import type { MonitoredClient } from "../messaging/monitors.ts";

const sentExec: SentCommand = { command: exec, args: execArgs };

/** Owned by its client. */
export class Account implements MonitoredClient {
  readonly #client: Client;
  readonly #host: Pick<ClientHost, "statistics" | "messaging" | "innerCalls" | "plainRedirects">;
  readonly #out: ClientOutput;
  #frontDbIndex = 0;

  constructor(
    client: Client,
    host: Pick<ClientHost, "statistics" | "messaging" | "innerCalls" | "plainRedirects">,
    out: ClientOutput,
  ) {
    this.#client = client;
    this.#host = host;
    this.#out = out;
  }

  get address(): string {
    return this.#client.address;
  }

  get unixPath(): string | null {
    return this.#client.unixPath;
  }

  /** That of the command whose reply is being written. A later SELECT may have started already. */
  get dbIndex(): number {
    return this.#client.queue.isEmpty ? this.#client.dbIndex : this.#frontDbIndex;
  }

  /** The first command of the client's queue runs on this database. */
  startsAt(dbIndex: number): void {
    this.#frontDbIndex = dbIndex;
  }

  /** This node has run the command in `tookMs`, and written the answer. */
  ran(call: CountedCall, tookMs: number): void {
    const { statistics } = this.#host;
    if (statistics.traffic.isOn) this.#measure(call, tookMs);
    statistics.called(this.#client, call, tookMs);
    this.#ended(call, this.#out.countErrors());
  }

  /** The same, for a command on data. */
  answered(request: Request): void {
    const { tookMs, longWait } = request;
    if (request.queued !== null) {
      const failed = this.#out.countErrors() && !this.#host.innerCalls.hasRun;
      return this.ranInstead(sentExec, request, { isFromHere: true, failed });
    }
    if (longWait !== null) this.#host.statistics.slowCommands.recordWait(this.#client, request, longWait);
    this.ran(request, tookMs);
  }

  /** The reply to `request`, which was written to another buffer, is an error. */
  failed(request: Request): void {
    this.#host.statistics.commands.of(request.queued === null ? request.command : exec).failedCalls++;
  }

  /** The leader has run the command. It tells only gateways how long that took. */
  ranElsewhere(request: Request, failed: boolean): void {
    const { command, queued } = request;
    if (command.runsOthers === true) this.#client.inbox.recordInner(request, queued);
    if (queued !== null) return this.ranInstead(sentExec, request, { isFromHere: false, failed });
    const { commands, traffic } = this.#host.statistics;
    if (request.tookMs > 0) {
      if (traffic.isOn) this.#measure(request, request.tookMs);
      this.#host.statistics.called(this.#client, request, request.tookMs);
      return this.#ended(request, failed);
    }
    if (traffic.isOn) this.#measure(request, 0);
    const counters = commands.of(command);
    counters.calls++;
    if (counters.mayNeedOneShard) commands.countIfOneShard(counters, request);
    this.#ended(request, failed);
  }

  /** Writes the reply to a command that has run before its turn, and has left `dbIndex` selected. */
  ranEarlier(call: CountedCall, encoded: Uint8Array, dbIndex: number): void {
    this.#frontDbIndex = dbIndex;
    if (this.#out.appendEncoded(encoded)) this.#host.statistics.commands.of(call.command).failedCalls++;
    this.ran(call, 0);
  }

  /** The command is about to block. MONITOR shows it now, and not when it gets its reply. */
  waits({ command, args }: Request): void {
    this.#host.messaging.monitors.show(this, command, args);
  }

  /** A command has been answered for which `request` was executed, here or by the leader. */
  ranInstead(
    sent: SentCommand,
    request: Request,
    how: { readonly isFromHere: boolean; readonly failed: boolean },
  ): void {
    const { statistics, messaging, innerCalls } = this.#host;
    const { command, args } = sent;
    const counters = statistics.commands.of(command);
    if (how.isFromHere || request.tookMs > 0) statistics.called(this.#client, sent, request.tookMs);
    else counters.calls++;
    if (command === exec && !how.isFromHere)
      statistics.slowCommands.recordTransaction(this.#client, request.tookMs);
    if (how.failed) counters.failedCalls++;
    // A transaction counts with all that it has queued.
    if (statistics.traffic.isOn) this.#measure(request, request.tookMs, sent);
    // `request` is a transaction, or the read for a WATCH.
    statistics.commands.countIfOneShard(counters, request);
    statistics.commandsProcessed++;
    messaging.monitors.showInner(this);
    messaging.monitors.show(this, command, args);
    innerCalls.outerEnded(this.#client);
  }

  /** Passes on the reply that the leader has given to one command of the client's transaction. */
  passPart(encoded: Uint8Array): void {
    this.#out.appendPart(encoded);
    this.#host.messaging.monitors.showNextInner(this);
  }

  /** A client that is not known as a cluster client has been sent to the leader. */
  redirected(): void {
    this.#host.plainRedirects.record(this.#client.address);
  }

  /** A command has been refused, and its error has been written. */
  refused(args: readonly string[]): void {
    const { commands, traffic } = this.#host.statistics;
    commands.rejected(args);
    if (traffic.activity.isActive) traffic.activity.refused(this.#client);
    this.#out.countErrors();
    this.skipEarlierReplies();
  }

  /** What has been written so far does not count for the size of the next reply. */
  skipEarlierReplies(): void {
    this.#out.takeReplyBytes();
  }

  /** `shown` is what the client has sent, where `call` ran in its place. */
  #measure(call: CountedCall, tookMs: number, shown = call): void {
    const { traffic } = this.#host.statistics;
    const requestBytes = requestBytesOf(call.views?.all ?? call.args);
    const replyBytes = this.#out.takeReplyBytes();
    traffic.record(this.#client, shown, requestBytes, replyBytes);
    if (!traffic.countsSlots && !traffic.countsKeys) return;
    const { command } = call;
    const { dbIndex } = this;
    const pins = this.#client.context.cluster.keyspace?.pins ?? noPins;
    if (traffic.countsKeys) {
      // The keys of EXEC are in the transaction that ran for it.
      const keyed = shown.command === exec ? call : shown;
      const bytes = (keyed === call ? requestBytes : requestBytesOf(keyed.args)) + replyBytes;
      traffic.recordKeys(this.#client, { call: keyed, dbIndex, micros: tookMs * 1000, bytes }, pins);
    }
    if (traffic.countsSlots && command.scope === "data")
      traffic.recordSlot({ command, args: call.args, dbIndex, tookMs }, pins, requestBytes, replyBytes);
  }

  #ended(call: CountedCall, failed: boolean): void {
    const { statistics, messaging, innerCalls } = this.#host;
    const { command } = call;
    if (failed) statistics.commands.of(command).failedCalls++;
    statistics.commandsProcessed++;
    if (messaging.monitors.isWatched && !this.#client.wait.isForKeys)
      messaging.monitors.show(this, command, call.args);
    if (command.scope !== "data" || command.runsOthers !== true) return;
    messaging.monitors.showInner(this);
    innerCalls.outerEnded(this.#client);
  }
}
