// Whether both ends of a link have said that they do not use it. Then a sign of life every ten seconds is enough, where signs would otherwise
// be most of an idle cluster's traffic. The first frame of either end restores the usual pace, so a link that has died meanwhile is noticed
// as quickly as any other once it is used.
//
//   alive [0]   this end uses the link        alive [1]   it does not        alive []   says neither: a busy node, or an older one

const idleAfterMs = 10_000;
/** Between the signs of a link that is idle at both ends. */
const idleSignMs = 10_000;

/** One for each end of a link. Times are on the monotonic clock. */
export class LinkIdleness {
  #usedMs: number;
  #signedMs = -Infinity;
  #isIdleHere = false;
  #isIdleThere = false;

  constructor(nowMs: number) {
    this.#usedMs = nowMs;
  }

  get isIdle(): boolean {
    return this.#isIdleHere && this.#isIdleThere;
  }

  /** How much longer than usual the other end may be silent. */
  get extraSilenceMs(): number {
    return this.isIdle ? idleSignMs : 0;
  }

  /** A frame other than a sign has been sent or received. */
  used(nowMs: number): void {
    this.#usedMs = nowMs;
    this.#isIdleHere = this.#isIdleThere = false;
  }

  heard(isIdleThere: boolean): void {
    this.#isIdleThere = isIdleThere;
  }

  /** A sign would be due at the usual pace. Returns which one to send. */
  nextSign(nowMs: number): "used" | "idle" | "none" {
    if (this.isIdle && nowMs - this.#signedMs < idleSignMs) return "none";
    this.#signedMs = nowMs;
    this.#isIdleHere = nowMs - this.#usedMs >= idleAfterMs;
    return this.#isIdleHere ? "idle" : "used";
  }
}
