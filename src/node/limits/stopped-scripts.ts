// The scripts that have run into their step limit on this node within the last minute, by its own clock. A leader keeps further calls of
// them out of the log, and any node refuses them as reads, so that a client that retries cannot keep the cluster busy. Calls that are
// in the log already are refused by the replicas (commands/scripting/run.ts).

import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import { refusalOfCalls } from "../../engine/call-refusal.ts";
import type { Call } from "../../engine/call.ts";
import type { ScriptStops } from "../../engine/execution-events.ts";
import { refusedAfterStopMs } from "../../commands/scripting/run.ts";
import { scriptIdOf } from "../../commands/scripting/script-id.ts";
import type { CommandTable } from "../../engine/table.ts";
import type { Config } from "../../config/config.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { scriptErrors } from "../../resp/script-errors.ts";

export interface StoppedScriptsOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly commands: CommandTable;
  readonly config: Config;
  readonly logger: Logger;
}

export class StoppedScripts implements ScriptStops {
  readonly #options: StoppedScriptsOptions;
  /** Until when each is refused, by its id; the earliest first. */
  readonly #untilMs = new Map<string, number>();

  constructor(options: StoppedScriptsOptions) {
    this.#options = options;
    options.config.onChange("script-max-steps", () => this.#untilMs.clear());
  }

  add(id: string): void {
    const { clock, logger } = this.#options;
    this.#untilMs.delete(id);
    this.#untilMs.set(id, clock.monotonicMs() + refusedAfterStopMs);
    logger.warning(
      `Script ${id} was stopped at script-max-steps, and is refused for a minute. Look for an endless loop in it.`,
    );
  }

  has(id: string): boolean {
    return this.#hasAny() && this.#untilMs.has(id);
  }

  /** The error reply to a write that calls one of these scripts, by itself or in a transaction; null for others. */
  refusalOf(call: Call, keyspace: Keyspace): string | null {
    return call.command.runsOthers === true && this.#hasAny() ? this.#refusalOfScripts(call, keyspace) : null;
  }

  #refusalOfScripts(call: Call, keyspace: Keyspace): string | null {
    return refusalOfCalls(call, this.#options.commands, scriptErrors.refusedAfterStop, (each) =>
      this.#untilMs.has(scriptIdOf(each, keyspace) ?? ""),
    );
  }

  #hasAny(): boolean {
    if (this.#untilMs.size === 0) return false;
    const nowMs = this.#options.clock.monotonicMs();
    for (const [id, untilMs] of this.#untilMs) {
      if (untilMs > nowMs) return true;
      this.#untilMs.delete(id);
    }
    return false;
  }
}
