// Reports the inner commands of scripts and transactions to INFO and MONITOR. Redis counts each as if a client had sent it, and
// shows it after the outer command. An error that an inner call raises, and that then ends the script, is counted once.
//
// Reading the clock twice takes as long as a short command, so most such calls are not timed: they count with the duration of the last
// one that was. All counts are exact.
//
// The calls of an attempt that is rolled back do not count. Their durations wait for its end, and its errors are taken back.

import { argumentsOf, type GivenArguments, stringsOf } from "../../base/argument-views.ts";
import type { Clock } from "../../base/clock.ts";
import { CallReport } from "../../engine/call-report.ts";
import type { RunnableCommand } from "../../engine/command.ts";
import type { InnerCalls } from "../../engine/inner-calls.ts";
import type { Request } from "../../engine/requests/request.ts";
import { errorReply } from "../../engine/slots/encoded-replies.ts";
import { isTransaction } from "../../engine/slots/footprint.ts";
import type { Reply } from "../../resp/reply.ts";
import type { Monitors } from "../messaging/monitors.ts";
import type { CommandStatistics } from "./command-statistics.ts";
import type { GatewayCalls, InnerFigure } from "./gateway-calls.ts";
import type { Sender } from "./slow-log.ts";
import type { Statistics } from "./statistics.ts";

/** Who sends the calls of scripts, as SLOWLOG has it. */
const theScript: Sender = { address: "", name: "" };

interface BegunCall {
  args: GivenArguments;
  isOfScript: boolean;
  timing: Timing;
  /** On the monotonic clock; NaN for a call that is not timed. */
  sinceMs: number;
}

/** How the inner calls of one command are timed. */
interface Timing {
  readonly counters: CommandStatistics;
  /** Redis gives it the flag `fast`. Any other command is always timed, so that SLOWLOG shows it. */
  readonly isFast: boolean;
  /** How many more calls may go untimed, and the duration with which they count. */
  untimedCount: number;
  sampleMs: number;
  /** The calls of the running attempt that were too many to be kept one by one, and their time together. */
  excessCount: number;
  excessMs: number;
  /** The calls of the running outer command and their time, while a gateway wants to know. */
  recentCount: number;
  recentMs: number;
}

/** One call in 17 is timed. That is a prime, so that the samples do not always come from the same line of a script. */
const untimedInARow = 16;
/** Until a command has had so many calls, all are timed. */
const sampledCallsMin = 100;
/** A call with more arguments is always timed. */
const untimedArgumentsMax = 32;
/** A longer call is not typical of the next ones. With a lower threshold for SLOWLOG, all calls are timed. */
const sampleMsMax = 0.1;

/** An attempt keeps the durations of so many calls. Its further calls count with the mean of their command. */
const pendingCallsMax = 4096;
/** A gateway is told of half as many errors of one script at most. */
const recentErrorsMax = 100_000;

const noArguments: readonly string[] = [];

interface SlowCall {
  readonly command: RunnableCommand;
  readonly args: readonly string[];
  readonly tookMs: number;
  readonly isOfScript: boolean;
}

export class InnerCallLog implements InnerCalls {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #statistics: Statistics;
  readonly #monitors: Monitors;
  /** The number of unfinished calls; 2 for a script's call within a transaction. */
  #depth = 0;
  /** The unfinished calls. The objects are reused, because a script may make millions of calls. */
  readonly #begun: BegunCall[] = [];
  readonly #timings = new Map<RunnableCommand, Timing>();
  /** The slow calls from a transaction's first slow command on. Its sender is known only when it has ended. */
  #slow: SlowCall[] = [];
  /** By the id of the gateway. */
  readonly #gateways = new Map<number, GatewayCalls>();
  #isMonitoredElsewhere = false;
  /** Those with a `recentCount`. */
  readonly #recent: Timing[] = [];
  /** What the errors of the running outer command have added to the counters. */
  readonly #recentErrors: (readonly [figure: InnerFigure, name: string])[] = [];
  /** The command that is being answered has run others: any errors in its reply are theirs. */
  hasRun = false;
  #isAttempt = false;
  /** The ended calls of the running attempt. The arrays are reused. */
  #pendingCount = 0;
  readonly #pendingTimings: Timing[] = [];
  readonly #pendingMs = new Float64Array(pendingCallsMax);
  /** What there was when it began. */
  #slowCountBefore = 0;
  #monitoredCountBefore = 0;
  #errorCountBefore = 0;
  #hadRunBefore = false;
  /** Null until it has had an error. */
  #restoreErrors: (() => void) | null = null;

  constructor(clock: Pick<Clock, "monotonicMs">, statistics: Statistics, monitors: Monitors) {
    this.#clock = clock;
    this.#statistics = statistics;
    this.#monitors = monitors;
  }

  began(command: RunnableCommand, args: GivenArguments, dbIndex: number, isOfScript: boolean): void {
    if (this.#monitors.isWatched || this.#isMonitoredElsewhere)
      this.#monitors.recordInner({ command, args: stringsOf(args), dbIndex, isOfScript });
    this.hasRun = true;
    const timing = this.#timings.get(command) ?? this.#newTiming(command);
    const begun = (this.#begun[this.#depth++] ??= { args, isOfScript, timing, sinceMs: NaN });
    begun.timing = timing;
    begun.args = args;
    begun.isOfScript = isOfScript;
    this.#statistics.commands.forgetErrorsBelow(this.#depth);
    const isUntimed =
      timing.untimedCount > 0 &&
      timing.counters.calls + this.#pendingCount >= sampledCallsMin &&
      argumentsOf(args).length <= untimedArgumentsMax &&
      this.#statistics.slowCommands.thresholdMs > sampleMsMax;
    begun.sinceMs = isUntimed ? NaN : this.#clock.monotonicMs();
  }

  ended(command: RunnableCommand, error: string | null): void {
    if (this.#depth === 0) return;
    const depth = this.#depth--;
    const begun = this.#begun[depth - 1] as BegunCall;
    const tookMs = this.#durationOf(begun);
    const { args, isOfScript } = begun;
    begun.args = noArguments;
    const { commands, slowCommands } = this.#statistics;
    if (this.#isAttempt) this.#addPending(begun.timing, tookMs);
    else this.#count(begun.timing, tookMs);
    if (tookMs >= slowCommands.thresholdMs) {
      const call = { command, args: stringsOf(args), tookMs, isOfScript };
      if (isOfScript && this.#slow.length === 0 && !this.#isAttempt)
        slowCommands.record(theScript, command, call.args, tookMs);
      else this.#slow.push(call);
      if (this.#slow.length > 2 * slowCommands.log.lengthMax) this.#dropOldest(slowCommands.log.lengthMax);
    }
    if (error === null) return;
    if (this.#isAttempt) this.#restoreErrors ??= commands.savedErrors();
    begun.timing.counters.failedCalls++;
    this.#recordError("failedCalls", begun.timing.counters, commands.countError(error, depth));
  }

  refused(args: readonly string[], error: string): void {
    const { commands } = this.#statistics;
    if (this.#isAttempt) this.#restoreErrors ??= commands.savedErrors();
    this.#recordError("rejectedCalls", commands.rejected(args), commands.countError(error, this.#depth + 1));
  }

  #recordError(figure: InnerFigure, counters: CommandStatistics | undefined, code: string | null): void {
    if (this.#gateways.size === 0 || this.#recentErrors.length >= recentErrorsMax) return;
    if (counters !== undefined) this.#recentErrors.push([figure, counters.name]);
    if (code !== null) this.#recentErrors.push(["errors", code]);
  }

  attemptBegan(): void {
    this.#isAttempt = true;
    this.#slowCountBefore = this.#slow.length;
    this.#monitoredCountBefore = this.#monitors.innerCount;
    this.#errorCountBefore = this.#recentErrors.length;
    this.#hadRunBefore = this.hasRun;
  }

  attemptEnded(isKept: boolean): void {
    const count = this.#pendingCount;
    if (isKept)
      for (let at = 0; at < count; at++) this.#count(this.#pendingTimings[at]!, this.#pendingMs[at]!);
    else {
      this.#restoreErrors?.();
      this.#slow.splice(this.#slowCountBefore);
      this.#monitors.forgetInner(this.#monitoredCountBefore);
      this.#recentErrors.splice(this.#errorCountBefore);
      this.hasRun = this.#hadRunBefore;
    }
    while (this.#slow[0]?.isOfScript === true) {
      const { command, args, tookMs } = this.#slow.shift()!;
      this.#statistics.slowCommands.record(theScript, command, args, tookMs);
    }
    if (count === pendingCallsMax)
      for (const timing of this.#timings.values()) this.#endExcess(timing, isKept);
    this.#isAttempt = false;
    this.#pendingCount = 0;
    this.#restoreErrors = null;
  }

  /** Collects the inner commands of a gateway's clients in `calls`, until the returned function is called. */
  collect(gatewayId: number, calls: GatewayCalls): () => void {
    const changed = (): void =>
      void (this.#isMonitoredElsewhere = this.#gateways.values().some(({ isMonitored }) => isMonitored));
    this.#gateways.set(gatewayId, calls);
    changed();
    return () => {
      if (this.#gateways.get(gatewayId) === calls) this.#gateways.delete(gatewayId);
      changed();
    };
  }

  /** To be called before `outerEnded` for a request of another process. The steps of cross-shard commands are not the client's own calls. */
  passOn(senderId: number, request: Request): void {
    const calls = this.#gateways.get(senderId);
    if (calls === undefined || (request.command.script === undefined && !isTransaction(request))) return;
    for (const { counters, recentCount, recentMs } of this.#recent) {
      calls.add("calls", counters.name, recentCount);
      calls.add("micros", counters.name, recentMs * 1000);
    }
    // The gateway counts an error reply itself.
    if (this.#recentErrors.at(-1)?.[0] === "errors" && this.#isRaisedIn(request.requester.reply))
      calls.add("raised", this.#recentErrors.pop()![1], 1);
    for (const [figure, name] of this.#recentErrors) calls.add(figure, name, 1);
    if (calls.isMonitored) (request.report ??= new CallReport(false)).innerCalls = this.#monitors.takeInner();
  }

  /** Whether `reply` holds nothing but the error that the last inner command has raised. */
  #isRaisedIn({ lastError, sizeBytes }: Reply): boolean {
    return sizeBytes === errorReply(lastError).length && this.#statistics.commands.isRaised(lastError, 0);
  }

  /** The command that ran others for `sender` has been answered, and counted. */
  outerEnded(sender: Sender): void {
    const { slowCommands } = this.#statistics;
    if (this.#slow.length > 0) {
      for (const { command, args, tookMs, isOfScript } of this.#slow.splice(0))
        slowCommands.record(isOfScript ? theScript : sender, command, args, tookMs);
    }
    for (let timing = this.#recent.pop(); timing !== undefined; timing = this.#recent.pop())
      timing.recentCount = timing.recentMs = 0;
    if (this.#recentErrors.length > 0) this.#recentErrors.length = 0;
    this.#depth = 0;
    this.hasRun = false;
    this.#statistics.commands.forgetErrorsBelow(0);
    this.#monitors.forgetInner();
  }

  #count(timing: Timing, tookMs: number): void {
    timing.counters.called(tookMs, this.#statistics.latencyTracked);
    this.#statistics.commandsProcessed++;
    if (this.#gateways.size === 0) return;
    if (timing.recentCount++ === 0) this.#recent.push(timing);
    timing.recentMs += tookMs;
  }

  #addPending(timing: Timing, tookMs: number): void {
    if (this.#pendingCount < pendingCallsMax) {
      this.#pendingTimings[this.#pendingCount] = timing;
      this.#pendingMs[this.#pendingCount++] = tookMs;
    } else {
      timing.excessCount++;
      timing.excessMs += tookMs;
    }
  }

  #endExcess(timing: Timing, isKept: boolean): void {
    const { excessCount, excessMs } = timing;
    for (let left = isKept ? excessCount : 0; left > 0; left--) this.#count(timing, excessMs / excessCount);
    timing.excessCount = timing.excessMs = 0;
  }

  #newTiming(command: RunnableCommand): Timing {
    const counters = this.#statistics.commands.of(command);
    const timing = {
      counters,
      isFast: command.flags.includes("fast"),
      untimedCount: 0,
      sampleMs: 0,
      excessCount: 0,
      excessMs: 0,
      recentCount: 0,
      recentMs: 0,
    };
    this.#timings.set(command, timing);
    return timing;
  }

  #durationOf({ sinceMs, timing }: BegunCall): number {
    if (Number.isNaN(sinceMs)) {
      timing.untimedCount--;
      return timing.sampleMs;
    }
    timing.sampleMs = this.#clock.monotonicMs() - sinceMs;
    timing.untimedCount = timing.isFast && timing.sampleMs <= sampleMsMax ? untimedInARow : 0;
    return timing.sampleMs;
  }

  /** SLOWLOG would drop them too. */
  #dropOldest(keptCount: number): void {
    this.#slow.splice(0, this.#slow.length - keptCount);
  }
}
