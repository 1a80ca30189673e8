// How long commands took from their arrival until their replies left, in a few buckets, so that those of all gateways can be added up.

/** The upper bound of each bucket. */
export const replyBoundsMicros: readonly number[] = [
  ...[100, 250, 500, 1000, 2500, 5000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000],
  ...[1e6, 2.5e6, 5e6, 1e7, Infinity],
];

export class ReplyTimes {
  /** By the index of the bound. */
  readonly counts = new Float64Array(replyBoundsMicros.length);
  count = 0;
  micros = 0;

  /** So many commands have taken `micros` each. */
  record(micros: number, count: number): void {
    this.addToBucket(micros, count);
    this.micros += micros * count;
  }

  /** So many commands have taken at most `boundMicros`. The caller adds their time to `micros`. */
  addToBucket(boundMicros: number, count: number): void {
    let at = 0;
    while (boundMicros > replyBoundsMicros[at]!) at++;
    this.counts[at]! += count;
    this.count += count;
  }

  /** The lowest bound that this share of the commands did not exceed; 0 without commands. */
  boundOf(share: number): number {
    let seen = 0;
    const at = this.counts.findIndex((count) => (seen += count) >= share * this.count);
    return this.count === 0 ? 0 : replyBoundsMicros[at]!;
  }

  reset(): void {
    this.counts.fill(0);
    this.count = this.micros = 0;
  }
}
