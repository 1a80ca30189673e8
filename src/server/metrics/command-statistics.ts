// What each command has been called for, what it cost and how often it failed: INFO's Commandstats, Latencystats and
// Errorstats.

import type { Invocation } from "../../engine/call-refusal.ts";
import { type Command, isBetweenNodes } from "../../engine/command.ts";
import { hasOneKeyAtMost } from "../../engine/keys-of.ts";
import { needsOneShard } from "../../engine/slots/ownership.ts";
import type { CommandDurations } from "../../engine/ports/diagnosis-ports.ts";
import type { CommandTable } from "../../engine/table.ts";
import { LatencyHistogram } from "./latency-histogram.ts";

/** The counters of one command, under the name that INFO shows. */
export class CommandStatistics {
  readonly name: string;
  calls = 0;
  /** Time spent in the command's handler; waiting for other nodes is not in it. */
  micros = 0;
  /** How that time was distributed; null while no call was counted in it. */
  latency: LatencyHistogram | null = null;
  /** Refused before it ran: arity, authentication, no leader, a leader elsewhere. */
  rejectedCalls = 0;
  /** Ran and answered with an error. */
  failedCalls = 0;
  /** Would have been refused if the cluster had several shards. */
  oneShardCalls = 0;
  /** Whether that can happen, so that each call has to be looked at. */
  readonly mayNeedOneShard: boolean;

  constructor(name: string, mayNeedOneShard = false) {
    this.name = name;
    this.mayNeedOneShard = mayNeedOneShard;
  }

  /** A call has been answered that took `tookMs`; `latencyTracked`: it counts in the distribution too. */
  called(tookMs: number, latencyTracked: boolean): void {
    this.calls++;
    this.micros += tookMs * 1000;
    if (latencyTracked) (this.latency ??= new LatencyHistogram()).record(tookMs * 1e6);
  }

  reset(): void {
    this.calls = 0;
    this.micros = 0;
    this.latency = null;
    this.rejectedCalls = 0;
    this.failedCalls = 0;
    this.oneShardCalls = 0;
  }
}

/** Error codes told apart; the codes are ours, so more of them would be a mistake. */
const errorCodesMax = 128;

/** The counters of all commands of a table, and of the errors that were sent. */
export class CommandLedger {
  readonly #table: CommandTable;
  readonly #byCommand = new Map<Command, CommandStatistics>();
  readonly #byName = new Map<string, CommandStatistics>();
  readonly #errors = new Map<string, number>();
  totalErrors = 0;
  /** The last error, and at which depth it was answered. */
  #raised = "";
  #raisedAt = 0;

  constructor(table: CommandTable) {
    this.#table = table;
    for (const command of table.commands) {
      this.#add(command, command.name);
      if (command.scope !== "container") continue;
      for (const inner of command.subcommands) this.#add(inner, `${command.name}|${inner.name}`);
    }
  }

  /** The counters of a command of the table. One map access: this is on the path of every command. */
  of(command: Command): CommandStatistics {
    const statistics = this.#byCommand.get(command);
    if (statistics !== undefined) return statistics;
    // A container's word alone (COMMAND) runs as a command that the table has made of it.
    const byName = this.#byName.get(command.name) ?? new CommandStatistics(command.name);
    this.#byCommand.set(command, byName);
    return byName;
  }

  /** A call was answered with a result: notes whether it would have been with several shards. `counted` is what the client has called. */
  countIfOneShard(counted: CommandStatistics, call: Invocation): void {
    if (needsOneShard(this.#table, call)) counted.oneShardCalls++;
  }

  /** `args` were refused before they ran. Unknown commands have no counters, and give undefined. */
  rejected(args: readonly string[]): CommandStatistics | undefined {
    const command = this.#table.find(args[0] as string);
    if (command === undefined) return undefined;
    const inner = command.scope === "container" ? args[1] : undefined;
    const refused = inner === undefined ? command : this.#table.find(`${command.name}|${inner}`);
    if (refused === undefined) return undefined;
    this.of(refused).rejectedCalls++;
    return this.of(refused);
  }

  /**
   * A command was answered with an error; `text` begins with its code. `depth` says within how many others the command ran: when it
   * ends with what one within it has raised, that is the same error. Returns the code, or null in that case.
   */
  countError(text: string, depth = 0): string | null {
    const isRaised = this.isRaised(text, depth);
    this.#raised = text;
    this.#raisedAt = depth;
    if (isRaised) return null;
    const space = text.indexOf(" ");
    const code = space < 0 ? text : text.slice(0, space);
    this.addErrors(code, 1);
    return code;
  }

  /** Whether the error of a command at `depth` is the one that a command within it has raised. */
  isRaised(text: string, depth: number): boolean {
    return this.#raisedAt === depth + 1 && text.startsWith(this.#raised);
  }

  addErrors(code: string, added: number): void {
    this.totalErrors += added;
    const count = this.#errors.get(code);
    if (count !== undefined || this.#errors.size < errorCodesMax)
      this.#errors.set(code, (count ?? 0) + added);
  }

  /** Returns what restores all counts of errors as they are now. O(commands). */
  savedErrors(): () => void {
    const { totalErrors } = this;
    const errors = [...this.#errors];
    const counts = Array.from(
      this.#byName.values(),
      (each) => [each, each.rejectedCalls, each.failedCalls] as const,
    );
    return () => {
      this.totalErrors = totalErrors;
      this.#raisedAt = 0;
      this.#errors.clear();
      for (const [code, count] of errors) this.#errors.set(code, count);
      for (const [each, rejectedCalls, failedCalls] of counts)
        Object.assign(each, { rejectedCalls, failedCalls });
    };
  }

  /** A command begins at `depth`: the errors of those below that have run have nothing to do with it. */
  forgetErrorsBelow(depth: number): void {
    if (this.#raisedAt > depth) this.#raisedAt = 0;
  }

  /** Those that were called or refused, in the order of the table. */
  *used(): Iterable<CommandStatistics> {
    for (const statistics of this.#byName.values()) {
      if (statistics.calls > 0 || statistics.rejectedCalls > 0) yield statistics;
    }
  }

  /** How the durations of each command are distributed, as far as they were counted. */
  durations(): readonly CommandDurations[] {
    const durations: CommandDurations[] = [];
    for (const { name, latency } of this.#byName.values()) {
      if (latency !== null) durations.push({ name, calls: latency.total, cumulative: latency.cumulative() });
    }
    return durations;
  }

  /** How often an error of this code was sent. */
  errorCount(code: string): number {
    return this.#errors.get(code) ?? 0;
  }

  /** Codes and how often each was sent, sorted by code. */
  errorCounts(): [code: string, count: number][] {
    return [...this.#errors].sort(([left], [right]) => (left < right ? -1 : 1));
  }

  reset(): void {
    for (const statistics of this.#byName.values()) statistics.reset();
    this.#errors.clear();
    this.totalErrors = 0;
  }

  #add(command: Command, name: string): void {
    const mayNeedOneShard =
      command.scope === "data" && (command.swapsDatabases === true || !hasOneKeyAtMost(command));
    const statistics = new CommandStatistics(name, mayNeedOneShard);
    this.#byCommand.set(command, statistics);
    if (!isBetweenNodes(command)) this.#byName.set(name, statistics);
  }
}
