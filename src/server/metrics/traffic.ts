// The sizes of requests and replies: the logs of large ones for COMMANDLOG, the sums by slot for CLUSTER SLOT-STATS, and those by key and
// client for HOTKEYS and RAFT.ACTIVITY. While all of these are switched off, a command costs one test of `isOn`.

import { type Arguments, argumentsOf, givenIn, type WithArguments } from "../../base/argument-views.ts";
import type { Clock } from "../../base/clock.ts";
import type { DataCommand } from "../../engine/command.ts";
import type { SlotTraffic, TrafficPort } from "../../engine/ports/diagnosis-ports.ts";
import type { Request } from "../../engine/requests/request.ts";
import { slotOfCall } from "../../engine/slots/ownership.ts";
import type { CommandTable } from "../../engine/table.ts";
import type { Config } from "../../config/config.ts";
import type { Pins } from "../../shard-state/pins.ts";
import { ActivitySampler, type SampledClient } from "./activity-sampler.ts";
import { HotKeys } from "./hot-keys.ts";
import { type Sender, SlowLog } from "./slow-log.ts";
import { slotCount } from "../../shard-state/slots.ts";
import { type MeasuredCall, usedKeysOf } from "./used-keys.ts";

const optionNames = [
  "commandlog-request-larger-than",
  "commandlog-reply-larger-than",
  "commandlog-large-request-max-len",
  "commandlog-large-reply-max-len",
  "cluster-slot-stats-enabled",
] as const;

/** A data command that has been answered. */
export interface AnsweredCall {
  readonly command: DataCommand;
  readonly args: readonly string[];
  readonly dbIndex: number;
  readonly tookMs: number;
}

/** Of the commands of this node's clients, wherever they ran. */
export class Traffic implements TrafficPort {
  /** Whether commands must be passed to `record`. */
  isOn = false;
  /** Whether data commands must also be passed to `recordSlot`. */
  countsSlots = false;
  /** Whether commands must also be passed to `recordKeys`. */
  countsKeys = false;
  readonly hotKeys: HotKeys;
  readonly activity: ActivitySampler;
  readonly largeRequests = new SlowLog(0);
  readonly largeReplies = new SlowLog(0);
  bySlot: SlotTraffic | null = null;
  readonly #commands: CommandTable;
  readonly #wallMs: () => number;
  readonly #switchedOn: () => void;
  #requestBytesMin = Infinity;
  #replyBytesMin = Infinity;

  /** `switchedOn` is called when recording resumes: the replies written until then belong to no recorded command. */
  constructor(config: Config, commands: CommandTable, clock: Clock, switchedOn: () => void) {
    this.#commands = commands;
    this.#wallMs = () => clock.wallMs();
    this.#switchedOn = switchedOn;
    this.hotKeys = new HotKeys(clock, () => this.#switch());
    this.activity = new ActivitySampler(clock, () => this.#switch());
    for (const name of optionNames) config.onChange(name, () => this.#adopt(config));
    this.#adopt(config);
  }

  /** A command has been answered. */
  record(caller: Sender, shown: WithArguments, requestBytes: number, replyBytes: number): void {
    if (requestBytes < this.#requestBytesMin && replyBytes < this.#replyBytesMin) return;
    const call = { caller, args: argumentsOf(givenIn(shown)), atSeconds: Math.floor(this.#wallMs() / 1000) };
    if (requestBytes >= this.#requestBytesMin) this.largeRequests.addMeasured(call, requestBytes);
    if (replyBytes >= this.#replyBytesMin) this.largeReplies.addMeasured(call, replyBytes);
  }

  /** Counts a call for the slot of its keys, if they have exactly one. */
  recordSlot(call: AnsweredCall, pins: Pins, requestBytes: number, replyBytes: number): void {
    const slot = slotOfCall(this.#commands, call, pins);
    if (typeof slot !== "number" || this.bySlot === null) return;
    this.bySlot.cpuMicros[slot]! += call.tookMs * 1000;
    this.bySlot.bytesIn[slot]! += requestBytes;
    this.bySlot.bytesOut[slot]! += replyBytes;
  }

  /** Counts a call for its keys and its client. */
  recordKeys(client: SampledClient, measured: MeasuredCall, pins: Pins): void {
    const keys = usedKeysOf(this.#commands, measured);
    if (this.activity.isActive) this.activity.record(client, measured, keys);
    if (keys.length > 0 && this.hotKeys.isActive) this.hotKeys.record(measured, keys, pins);
  }

  /** This node has executed a request for another process, and the reply is still in its requester's buffer. */
  recordForwarded(request: Request, pins: Pins): void {
    if (!this.hotKeys.isActive) return;
    const { dbIndex, requester, tookMs, views } = request;
    const bytes = requestBytesOf(views?.all ?? request.args) + (requester.reply.sizeBytes ?? 0);
    const measured = { call: request, dbIndex, micros: tookMs * 1000, bytes };
    const keys = usedKeysOf(this.#commands, measured);
    if (keys.length > 0) this.hotKeys.record(measured, keys, pins);
  }

  /** CONFIG RESETSTAT. */
  resetSlots(): void {
    if (this.bySlot !== null) this.bySlot = noSlotTraffic();
  }

  #adopt(config: Config): void {
    const requestBytes = config.get("commandlog-request-larger-than");
    const replyBytes = config.get("commandlog-reply-larger-than");
    this.#requestBytesMin = requestBytes < 0 ? Infinity : requestBytes;
    this.#replyBytesMin = replyBytes < 0 ? Infinity : replyBytes;
    this.largeRequests.lengthMax = config.get("commandlog-large-request-max-len");
    this.largeReplies.lengthMax = config.get("commandlog-large-reply-max-len");
    this.countsSlots = /yes|cpu|net/i.test(config.get("cluster-slot-stats-enabled"));
    if (this.countsSlots) this.bySlot ??= noSlotTraffic();
    this.#switch();
  }

  #switch(): void {
    const wasOn = this.isOn;
    this.countsKeys = this.hotKeys.isActive || this.activity.isActive;
    const logsSizes = Math.min(this.#requestBytesMin, this.#replyBytesMin) < Infinity;
    this.isOn = logsSizes || this.countsSlots || this.countsKeys;
    if (this.isOn && !wasOn) this.#switchedOn();
  }
}

function noSlotTraffic(): SlotTraffic {
  return {
    cpuMicros: new Float64Array(slotCount),
    bytesIn: new Float64Array(slotCount),
    bytesOut: new Float64Array(slotCount),
  };
}

/** The length of a request as an array of bulk strings. */
export function requestBytesOf(args: Arguments): number {
  let bytes = 3 + digitsOf(args.length);
  for (let at = 0; at < args.length; at++) bytes += 5 + digitsOf(args[at]!.length) + args[at]!.length;
  return bytes;
}

function digitsOf(count: number): number {
  let digits = 1;
  for (let bound = 10; bound <= count; bound *= 10) digits++;
  return digits;
}
