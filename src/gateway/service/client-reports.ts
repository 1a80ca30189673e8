// A node's end of what one gateway reports about its clients (gateway/client-reporter.ts). A gateway is trusted less than a node, so
// whatever it sends has to leave well-formed figures of a bounded size.

import { type Activity, activityIn, gatewayDelayMsMax, sampleMs } from "../../base/activity.ts";
import type { Clock, Timer } from "../../base/clock.ts";
import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { ClientSums, type GatewayTotals } from "../../server/metrics/gateway-totals.ts";

/** A gateway whose clients do anything reports about once a second. */
const currentMsMax = 2500;
/** A sample with the longest texts, each byte escaped, is shorter. */
const sampleBytesMax = 256 * 1024;

/** One for each link. */
export class ClientReports {
  readonly #clock: Clock;
  readonly #totals: GatewayTotals;
  /** Of all reports on this link. */
  readonly #sums = new ClientSums();
  #last = { sums: new ClientSums(), intervalMs: 1, atMs: -Infinity };
  /** Sends texts to the gateway; null while it reports to another node. */
  #push: ((texts: readonly string[]) => void) | null = null;
  readonly #waiting: ((activity: Activity | null) => void)[] = [];
  #timer: Timer | null = null;

  constructor(clock: Clock, totals: GatewayTotals) {
    this.#clock = clock;
    this.#totals = totals;
  }

  /** The gateway reports on this link. */
  get isOn(): boolean {
    return this.#push !== null;
  }

  /** `report`. */
  switchTo(push: ((texts: readonly string[]) => void) | null): void {
    this.#push = push;
  }

  /** The words of `figures`. */
  add([interval = "", ...texts]: readonly string[]): void {
    const sums = new ClientSums();
    for (let at = 0; at + 2 < texts.length; at += 3) {
      const sum = parseSafeInteger(texts[at + 2]!) ?? 0;
      if (sum <= 0) continue;
      for (const each of [sums, this.#sums, this.#totals]) each.add(texts[at]!, texts[at + 1]!, sum);
    }
    const intervalMs = Math.max(1, parseSafeInteger(interval) ?? 0);
    this.#last = { sums, intervalMs, atMs: this.#clock.monotonicMs() };
  }

  /** Its part of the gateway's line in INFO gateways. */
  get text(): string {
    const { atMs, intervalMs, sums } = this.#last;
    const { commands, errors, replies } =
      this.#clock.monotonicMs() - atMs <= currentMsMax ? sums : new ClientSums();
    const perSecond = (count: number): number => Math.round((count * 10_000) / intervalMs) / 10;
    return [
      `commands=${this.#sums.commands},errors=${this.#sums.errors}`,
      `ops_per_sec=${perSecond(commands)},errors_per_sec=${perSecond(errors)}`,
      `latency_usec=${Math.round(replies.micros / Math.max(1, replies.count))}`,
      `latency_p99_usec=${replies.boundOf(0.99)}`,
    ].join();
  }

  /** Asks the gateway for a sample. `done` gets null if none comes in time. */
  sample(done: (activity: Activity | null) => void): void {
    if (this.#waiting.push(done) > 1) return;
    this.#timer = this.#clock.after(sampleMs + gatewayDelayMsMax, () => this.#end(null));
    this.#push?.(["sample"]);
  }

  /** `sampled`. */
  sampled(json: string): void {
    if (this.#waiting.length > 0) this.#end(json.length > sampleBytesMax ? null : activityIn(json));
  }

  #end(activity: Activity | null): void {
    this.#timer?.cancel();
    for (const done of this.#waiting.splice(0)) done(activity);
  }
}
