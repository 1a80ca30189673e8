// The commands within the scripts and transactions of a gateway's clients. They run on a node, but belong in the gateway's INFO and MONITOR.

import type { CommandTable } from "../../engine/table.ts";
import type { Statistics } from "./statistics.ts";

/** What is to be added to the counters of one command. */
export interface InnerCounts {
  calls: number;
  failedCalls: number;
  tookMs: number;
}

/** One for each gateway that has asked this node for them. */
export class GatewayCalls {
  /** The gateway has clients in MONITOR mode. It then gets the calls themselves, in the report of each command. */
  readonly isMonitored: boolean;
  readonly #counts = new Map<string, InnerCounts>();

  constructor(isMonitored: boolean) {
    this.isMonitored = isMonitored;
  }

  add(name: string, { calls, failedCalls, tookMs }: InnerCounts): void {
    const sums = this.#counts.get(name);
    if (sums === undefined) return void this.#counts.set(name, { calls, failedCalls, tookMs });
    sums.calls += calls;
    sums.failedCalls += failedCalls;
    sums.tookMs += tookMs;
  }

  /** The counts since the last call, as `{ name calls failed-calls milliseconds }`. */
  takeTexts(): string[] {
    const texts = [...this.#counts].flatMap(([name, { calls, failedCalls, tookMs }]) =>
      [name, calls, failedCalls, tookMs].map(String),
    );
    this.#counts.clear();
    return texts;
  }
}

/** On the gateway: adds what `takeTexts` has returned. */
export function addInnerCounts(
  statistics: Statistics,
  commands: CommandTable,
  texts: readonly string[],
): void {
  for (let at = 0; at + 3 < texts.length; at += 4) {
    const command = commands.find(texts[at]!);
    if (command === undefined) continue;
    const counters = statistics.commands.of(command);
    counters.calls += Number(texts[at + 1]);
    counters.failedCalls += Number(texts[at + 2]);
    counters.micros += Number(texts[at + 3]) * 1000;
    statistics.commandsProcessed += Number(texts[at + 1]);
  }
}
