// What a node has done in the last hour, for the console's charts: its counters every ten seconds, by its wall clock, so that those of
// several nodes can be added up. `INFO workload_history` has a field for each time; health/history.ts reads them.

import { isObserving } from "../../base/tool-client-name.ts";
import type { StatusSource } from "../../node/status/status.ts";
import type { Field } from "./info-section.ts";
import type { Statistics } from "./statistics.ts";

const intervalSeconds = 10;
const samplesMax = 3600 / intervalSeconds + 1;

export class WorkloadHistory {
  /** Oldest first. */
  readonly fields: Field[] = [];
  readonly #statistics: Pick<Statistics, "commands" | "gateways">;
  readonly #status: Pick<StatusSource, "raftStatus">;
  #lastSeconds = 0;

  constructor(
    statistics: Pick<Statistics, "commands" | "gateways">,
    status: Pick<StatusSource, "raftStatus">,
  ) {
    this.#statistics = statistics;
    this.#status = status;
  }

  /** To be called at least every ten seconds. */
  poll(wallMs: number): void {
    const seconds = Math.floor(wallMs / 1000 / intervalSeconds) * intervalSeconds;
    if (seconds === this.#lastSeconds) return;
    this.#lastSeconds = seconds;
    let calls = 0;
    let micros = 0;
    for (const command of this.#statistics.commands.used()) {
      if (isObserving(command.name)) continue;
      calls += command.calls;
      micros += command.micros;
    }
    const { log, role } = this.#status.raftStatus();
    const work = `calls=${calls},usec=${Math.round(micros)}`;
    const syncs = `fsyncs=${log.syncCount},fsync_usec=${Math.round(log.syncTotalMicros)}`;
    const { commands, errors, replies } = this.#statistics.gateways.sums;
    const reported = `gateway_calls=${commands},gateway_errors=${errors},gateway_replies=${replies.count},gateway_usec=${replies.micros}`;
    const sample = `${work},${syncs},leader=${Number(role === "leader")},${reported}`;
    if (this.fields.push([`at_${seconds}`, sample]) > samplesMax) this.fields.shift();
  }
}
