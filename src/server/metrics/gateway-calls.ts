// The commands within the scripts and transactions of a gateway's clients. They run on a node, but belong in the gateway's INFO and MONITOR.

import type { CommandTable } from "../../engine/table.ts";
import type { Statistics } from "./statistics.ts";

/**
 * What a sum counts: a figure of the command with its name, or the errors with that code. Those that are `raised` have ended a script, so
 * the gateway counts them by itself.
 */
export type InnerFigure = (typeof commandFigures)[number] | "errors" | "raised";

const commandFigures = ["calls", "micros", "failedCalls", "rejectedCalls"] as const;

/** One for each gateway that has asked this node for them. */
export class GatewayCalls {
  /** The gateway has clients in MONITOR mode. It then gets the calls themselves, in the report of each command. */
  readonly isMonitored: boolean;
  readonly #sums = new Map<InnerFigure, Map<string, number>>();

  constructor(isMonitored: boolean) {
    this.isMonitored = isMonitored;
  }

  add(figure: InnerFigure, name: string, amount: number): void {
    let sums = this.#sums.get(figure);
    if (sums === undefined) this.#sums.set(figure, (sums = new Map()));
    sums.set(name, (sums.get(name) ?? 0) + amount);
  }

  /** The sums since the last call, as `{ figure name sum }`. */
  takeTexts(): string[] {
    const texts: string[] = [];
    for (const [figure, sums] of this.#sums)
      for (const [name, sum] of sums) texts.push(figure, name, String(sum));
    this.#sums.clear();
    return texts;
  }
}

/** On the gateway: adds what `takeTexts` has returned. */
export function addInnerCounts(
  statistics: Statistics,
  commands: CommandTable,
  texts: readonly string[],
): void {
  for (let at = 0; at + 2 < texts.length; at += 3) {
    const [name, sum] = [texts[at + 1]!, Number(texts[at + 2])];
    const figure = commandFigures.find((each) => each === texts[at]);
    const command = commands.find(name);
    if (texts[at] === "errors") statistics.commands.addErrors(name, sum);
    if (figure === undefined || command === undefined) continue;
    statistics.commands.of(command)[figure] += sum;
    if (figure === "calls") statistics.commandsProcessed += sum;
  }
}
