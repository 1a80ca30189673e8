// What the clients of gateways have done, as far as the gateways have reported it to this node (gateway/client-reporter.ts). A gateway
// reports each figure to one node, so the sum over all nodes has it once. The totals outlive the gateways.

import { flatCopyOf } from "../../base/byte-strings.ts";
import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import type { CommandTable } from "../../engine/table.ts";
import type { Field } from "./info-section.ts";
import { replyBoundsMicros, ReplyTimes } from "./reply-times.ts";

/**
 * What a sum in a report counts. `calls` and `micros` are of the command with its name, and `errors` of that code, all without what a
 * node has counted itself. `failures` are all errors. `connections` are `received` or `rejected`.
 * `replies` took at most as many microseconds as the name says, and `waited` is their time together.
 */
export type ClientFigure = "calls" | "micros" | "errors" | "failures" | "connections" | "replies" | "waited";

/** The sums of one or more reports. */
export class ClientSums {
  commands = 0;
  errors = 0;
  readonly replies = new ReplyTimes();

  /** Ignores a figure that it does not sum. */
  add(figure: string, name: string, sum: number): void {
    if (figure === "calls") this.commands += sum;
    else if (figure === "failures") this.errors += sum;
    else if (figure === "waited") this.replies.micros += sum;
    else if (figure === "replies") this.replies.addToBucket(parseSafeInteger(name) ?? Infinity, sum);
  }
}

/** Scripts choose their error codes. */
const errorCodesMax = 128;
/** Stands for a command that this node does not know, and for a code that is unusual or beyond the limit. */
const otherName = "other";

/** One for each node. Its size is bounded, whatever a gateway sends. */
export class GatewayTotals {
  sums = new ClientSums();
  readonly #table: CommandTable;
  readonly #commands = new Map<string, { calls: number; micros: number }>();
  readonly #errors = new Map<string, number>();
  #connections = { received: 0, rejected: 0 };

  constructor(table: CommandTable) {
    this.#table = table;
  }

  /** Adds one sum of a report. */
  add(figure: string, name: string, sum: number): void {
    this.sums.add(figure, name, sum);
    if (figure === "calls" || figure === "micros") {
      const command = this.#table.find(name);
      const fullName = [command?.container ?? [], command?.name ?? otherName].flat().join("|");
      const counters = this.#commands.get(fullName) ?? { calls: 0, micros: 0 };
      this.#commands.set(fullName, counters);
      counters[figure] += sum;
    } else if (figure === "errors") {
      const fits = this.#errors.has(name) || this.#errors.size < errorCodesMax;
      const code = fits && /^[\w-]{1,32}$/.test(name) ? flatCopyOf(name) : otherName;
      this.#errors.set(code, (this.#errors.get(code) ?? 0) + sum);
    } else if (figure === "connections" && (name === "received" || name === "rejected"))
      this.#connections[name] += sum;
  }

  /** The fields of INFO gateway_clients. */
  get fields(): readonly Field[] {
    const { commands, errors, replies } = this.sums;
    let count = 0;
    const buckets = replyBoundsMicros.map((bound, at) => `${bound}=${(count += replies.counts[at]!)}`);
    return [
      ["gateways_connections_received", this.#connections.received],
      ["gateways_rejected_connections", this.#connections.rejected],
      ["gateways_commands_processed", commands],
      ["gateways_error_replies", errors],
      ["gateways_latency_usec", replies.micros],
      ["gateways_latency_buckets", buckets.join()],
      ...Array.from(this.#commands, ([name, { calls, micros }]): Field => [
        `gateways_cmdstat_${name}`,
        `calls=${calls},usec=${micros}`,
      ]),
      ...Array.from(this.#errors, ([code, sum]): Field => [`gateways_errorstat_${code}`, `count=${sum}`]),
    ];
  }

  /** CONFIG RESETSTAT. */
  reset(): void {
    this.sums = new ClientSums();
    this.#commands.clear();
    this.#errors.clear();
    this.#connections = { received: 0, rejected: 0 };
  }
}
