// The commands that took longest to execute on this node, for SLOWLOG: the newest of those past slowlog-log-slower-than.

import type { Arguments } from "../../base/argument-views.ts";
import { shortened } from "../../base/byte-strings.ts";
import type { SlowCall, SlowLogPort } from "../../engine/ports/diagnosis-ports.ts";
import { shownArguments } from "../messaging/shown-arguments.ts";

/** What is kept of a call's arguments, as in Redis: a slow call must not hold on to much memory. */
const argumentsMax = 32;
const argumentBytesMax = 128;

/** Who has sent a command. */
export interface Sender {
  readonly address: string;
  readonly name: string;
}

/** A call as the log takes it. */
export interface LoggedCall {
  readonly caller: Sender;
  /** Only what is kept of them becomes a string. */
  readonly args: Arguments;
  readonly tookMs: number;
  /** Seconds since 1970. */
  readonly atSeconds: number;
  /** Is shown behind the arguments. */
  readonly remark?: string;
}

export class SlowLog implements SlowLogPort {
  /** Newest first. */
  #calls: SlowCall[] = [];
  #nextId = 0;
  #lengthMax: number;

  constructor(lengthMax: number) {
    this.#lengthMax = lengthMax;
  }

  /** Beyond so many the oldest calls are forgotten; 0 keeps none. */
  set lengthMax(lengthMax: number) {
    this.#lengthMax = lengthMax;
    if (this.#calls.length > lengthMax) this.#calls.length = lengthMax;
  }

  get length(): number {
    return this.#calls.length;
  }

  add(call: LoggedCall): void {
    this.addMeasured(call, Math.floor(call.tookMs * 1000));
  }

  /** `amount` is what the log is about: microseconds or bytes. */
  addMeasured({ caller, args, atSeconds, remark }: Omit<LoggedCall, "tookMs">, amount: number): void {
    if (this.#lengthMax === 0) return;
    const shownArgs = shortenedArguments(shownArguments(args));
    if (remark !== undefined) shownArgs.push(remark);
    this.#calls.unshift({
      id: this.#nextId++,
      atSeconds,
      micros: amount,
      args: shownArgs,
      address: caller.address,
      name: caller.name,
    });
    if (this.#calls.length > this.#lengthMax) this.#calls.pop();
  }

  newest(count: number): readonly SlowCall[] {
    return this.#calls.slice(0, count);
  }

  clear(): void {
    this.#calls = [];
  }
}

/** The first of the arguments and the first bytes of each, with a word on what is missing. */
function shortenedArguments(args: Arguments): string[] {
  const kept = args.length > argumentsMax ? args.slice(0, argumentsMax - 1) : args;
  const short = kept.map((arg) => shortened(arg, argumentBytesMax));
  if (kept.length < args.length) short.push(`... (${args.length - kept.length} more arguments)`);
  return short;
}
