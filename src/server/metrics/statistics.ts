// The server's counters: INFO's Stats section, and the rates in it, which are averages over the last samples.

import { argumentsOf, givenIn, type WithArguments } from "../../base/argument-views.ts";
import type { DenialKind } from "../../engine/permissions/denial-log.ts";
import type { Invocation } from "../../engine/call-refusal.ts";
import type { CommandTable } from "../../engine/table.ts";
import type { RunnableCommand } from "../../engine/command.ts";
import type { Request } from "../../engine/requests/request.ts";
import { CommandLedger } from "./command-statistics.ts";
import { GatewayTotals } from "./gateway-totals.ts";
import { ReplyTimes } from "./reply-times.ts";
import type { SlowCommands } from "./slow-commands.ts";
import type { Sender } from "./slow-log.ts";
import type { Traffic } from "./traffic.ts";

/** A command that has been answered. */
export interface CountedCall extends WithArguments {
  readonly command: RunnableCommand;
}

/** Samples that a rate averages over, as in Redis. */
const samplesMax = 16;

/** How fast a counter has grown lately. */
class Rate {
  readonly #perSecond = new Float64Array(samplesMax);
  #next = 0;
  #last = 0;

  sample(count: number, elapsedMs: number): void {
    // The counter went back: the statistics were reset.
    const grown = Math.max(0, count - this.#last);
    this.#last = count;
    this.#perSecond[this.#next] = elapsedMs > 0 ? (grown * 1000) / elapsedMs : 0;
    this.#next = (this.#next + 1) % samplesMax;
  }

  get perSecond(): number {
    let sum = 0;
    for (const value of this.#perSecond) sum += value;
    return sum / samplesMax;
  }
}

export class Statistics {
  connectionsReceived = 0;
  /** Refused because of maxclients. */
  connectionsRejected = 0;
  /** Closed for client-query-buffer-limit and client-output-buffer-limit. */
  queryBufferDisconnections = 0;
  outputBufferDisconnections = 0;
  /** Closed for maxmemory-clients. */
  evictedClients = 0;
  /** Of Redis replicas. A refused partial sync becomes a full sync. */
  fullSyncs = 0;
  partialSyncs = 0;
  refusedPartialSyncs = 0;
  /** Refused for want of permission, and wrong logins. */
  readonly denied: Record<DenialKind, number> = { auth: 0, command: 0, key: 0, channel: 0, database: 0 };
  commandsProcessed = 0;
  netInputBytes = 0;
  netOutputBytes = 0;
  readsProcessed = 0;
  writesProcessed = 0;
  /** The highest `used_memory`, and the most that the process has used. */
  peakMemoryBytes = 0;
  peakProcessBytes = 0;
  /** latency-tracking: whether each command's durations are kept for Latencystats. */
  latencyTracked = true;
  readonly commands: CommandLedger;
  readonly slowCommands: SlowCommands;
  readonly traffic: Traffic;
  /** Only a gateway measures these. */
  readonly replyTimes = new ReplyTimes();
  /** Only a node has these. */
  readonly gateways: GatewayTotals;
  /** How often the counters were reset. */
  resetCount = 0;
  readonly commandRate = new Rate();
  readonly inputRate = new Rate();
  readonly outputRate = new Rate();
  #sampledAtMs = 0;

  constructor(table: CommandTable, slowCommands: SlowCommands, traffic: Traffic) {
    this.traffic = traffic;
    this.commands = new CommandLedger(table);
    this.gateways = new GatewayTotals(table);
    this.slowCommands = slowCommands;
  }

  /** A command of `caller` has been executed, which took `tookMs`. */
  called(caller: Sender, call: CountedCall, tookMs: number): void {
    const { command } = call;
    const counters = this.commands.of(command);
    counters.called(tookMs, this.latencyTracked);
    if (counters.mayNeedOneShard) this.commands.countIfOneShard(counters, call as Invocation);
    if (tookMs >= this.slowCommands.thresholdMs) this.#recordSlow(caller, call, tookMs);
  }

  /** A request has been executed that counts elsewhere: here only if it was slow. */
  noteSlow(caller: Sender, request: Request): void {
    if (request.tookMs >= this.slowCommands.thresholdMs) this.#recordSlow(caller, request, request.tookMs);
  }

  #recordSlow(caller: Sender, call: CountedCall, tookMs: number): void {
    this.slowCommands.record(caller, call.command, argumentsOf(givenIn(call)), tookMs);
  }

  /** To be called at regular times. */
  sample(nowMs: number): void {
    const elapsedMs = nowMs - this.#sampledAtMs;
    this.#sampledAtMs = nowMs;
    this.commandRate.sample(this.commandsProcessed, elapsedMs);
    this.inputRate.sample(this.netInputBytes, elapsedMs);
    this.outputRate.sample(this.netOutputBytes, elapsedMs);
  }

  /** No client has sent or received anything since the oldest sample. */
  get isQuiet(): boolean {
    return this.inputRate.perSecond === 0 && this.outputRate.perSecond === 0;
  }

  noteMemory(usedBytes: number, processBytes: number): void {
    if (processBytes > this.peakProcessBytes) this.peakProcessBytes = processBytes;
    if (usedBytes > this.peakMemoryBytes) this.peakMemoryBytes = usedBytes;
  }

  /** CONFIG RESETSTAT. */
  reset(): void {
    this.connectionsReceived = 0;
    this.connectionsRejected = 0;
    this.queryBufferDisconnections = 0;
    this.outputBufferDisconnections = 0;
    this.evictedClients = 0;
    this.fullSyncs = 0;
    this.partialSyncs = 0;
    this.refusedPartialSyncs = 0;
    Object.assign(this.denied, { auth: 0, command: 0, key: 0, channel: 0, database: 0 });
    this.commandsProcessed = 0;
    this.netInputBytes = 0;
    this.netOutputBytes = 0;
    this.readsProcessed = 0;
    this.writesProcessed = 0;
    this.peakMemoryBytes = 0;
    this.peakProcessBytes = 0;
    this.commands.reset();
    this.replyTimes.reset();
    this.gateways.reset();
    this.resetCount++;
    this.traffic.resetSlots();
  }
}
