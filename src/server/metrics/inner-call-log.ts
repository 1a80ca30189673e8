// Reports the inner commands of scripts and transactions to INFO and MONITOR. Redis counts each as if a client had sent it, and
// shows it after the outer command. An error that an inner call raises, and that then ends the script, is counted once.

import { type GivenArguments, stringsOf } from "../../base/argument-views.ts";
import type { Clock } from "../../base/clock.ts";
import type { RunnableCommand } from "../../engine/command.ts";
import type { InnerCalls } from "../../engine/inner-calls.ts";
import type { Monitors } from "../messaging/monitors.ts";
import type { Sender } from "./slow-log.ts";
import type { Statistics } from "./statistics.ts";

/** Who sends the calls of scripts, as SLOWLOG has it. */
const theScript: Sender = { address: "", name: "" };

interface BegunCall {
  args: GivenArguments;
  isOfScript: boolean;
  /** On the monotonic clock. */
  sinceMs: number;
}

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
  /** The slow calls from a transaction's first slow command on. Its sender is known only when it has ended. */
  #slow: SlowCall[] = [];
  /** The command that is being answered has run others: any errors in its reply are theirs. */
  hasRun = false;

  constructor(clock: Pick<Clock, "monotonicMs">, statistics: Statistics, monitors: Monitors) {
    this.#clock = clock;
    this.#statistics = statistics;
    this.#monitors = monitors;
  }

  began(command: RunnableCommand, args: GivenArguments, dbIndex: number, isOfScript: boolean): void {
    if (this.#monitors.isWatched)
      this.#monitors.recordInner({ command, args: stringsOf(args), dbIndex, isOfScript });
    this.hasRun = true;
    const begun = (this.#begun[this.#depth++] ??= { args, isOfScript, sinceMs: 0 });
    begun.args = args;
    begun.isOfScript = isOfScript;
    this.#statistics.commands.forgetErrorsBelow(this.#depth);
    begun.sinceMs = this.#clock.monotonicMs();
  }

  ended(command: RunnableCommand, error: string | null): void {
    if (this.#depth === 0) return;
    const depth = this.#depth--;
    const begun = this.#begun[depth - 1] as BegunCall;
    const tookMs = this.#clock.monotonicMs() - begun.sinceMs;
    const { args, isOfScript } = begun;
    begun.args = noArguments;
    const { commands, latencyTracked, slowCommands } = this.#statistics;
    const counters = commands.of(command);
    counters.called(tookMs, latencyTracked);
    if (tookMs >= slowCommands.thresholdMs) {
      const call = { command, args: stringsOf(args), tookMs, isOfScript };
      if (isOfScript && this.#slow.length === 0) slowCommands.record(theScript, command, call.args, tookMs);
      else this.#slow.push(call);
      if (this.#slow.length > 2 * slowCommands.log.lengthMax) this.#dropOldest(slowCommands.log.lengthMax);
    }
    this.#statistics.commandsProcessed++;
    if (error === null) return;
    counters.failedCalls++;
    commands.countError(error, depth);
  }

  refused(args: readonly string[], error: string): void {
    const { commands } = this.#statistics;
    commands.rejected(args);
    commands.countError(error, this.#depth + 1);
  }

  /** The command that ran others for `sender` has been answered, and counted. */
  outerEnded(sender: Sender): void {
    const { slowCommands } = this.#statistics;
    if (this.#slow.length > 0) {
      for (const { command, args, tookMs, isOfScript } of this.#slow.splice(0))
        slowCommands.record(isOfScript ? theScript : sender, command, args, tookMs);
    }
    this.#depth = 0;
    this.hasRun = false;
    this.#statistics.commands.forgetErrorsBelow(0);
    this.#monitors.forgetInner();
  }

  /** SLOWLOG would drop them too. */
  #dropOldest(keptCount: number): void {
    this.#slow.splice(0, this.#slow.length - keptCount);
  }
}
