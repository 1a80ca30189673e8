// The clock by which a member stamps entries and judges expiry times. The log's time never goes back, so one stamp from a clock that is a
// year ahead would expire all keys with a TTL, and last. So this clock shows the latest time that a majority of the voters' clocks have
// reached: of three, the middle one. While the machine's own clock is within `clockToleranceMs` of that, it is used as it is.
//
// The other clocks are known as offsets to this process's monotonic clock, so a jump of the machine's clock is noticed at once, without a
// message. An offset is a lower bound, because a report takes time to arrive. So an error makes keys expire late, and not early.

import type { Clock, ProcessorTime, Timer } from "../../base/clock.ts";
import { wrongTimeMs } from "../../base/problems.ts";

/** By how much the log's time can be ahead of a majority of the clocks. */
export const clockToleranceMs = 1000;
/** A clock before 2020 has not been set, and says nothing about the log's time. */
export const setClockMsMin: number = Date.UTC(2020, 0);

/** What a member knows about the clocks of its cluster. */
export interface ClockReadings {
  /** Of the other voters that have reported. Infinity for a build below feature level 17, which is taken to agree. */
  readonly offsetsMs: readonly number[];
  readonly voterCount: number;
  /** This node is one of them. */
  readonly isVoter: boolean;
  readonly lastStampMs: number;
}

/** One for each node. It is the machine's clock until it gets readings. */
export class ClusterClock implements Clock {
  readonly machine: Clock;
  /** Called, within `wallMs`, when the machine's clock has left the tolerance: the other clocks may have been set too. */
  skewNoticed: () => void = () => undefined;
  #isSkewed = false;
  /** The majority's time is the machine's time, clamped to the monotonic clock plus `[#lowMs, #highMs]`. */
  #lowMs = -Infinity;
  #highMs = Infinity;
  /** While no other voter has reported, the time does not pass the log's. */
  #limitMs = Infinity;

  /** What `wallMs` has subtracted when the readings last came from a majority. */
  #lastSkewMs = 0;
  /** Of the nodes that are to join the cluster that this node has bootstrapped. They count until it has a second voter. */
  #expected: ClockReadings | null = null;

  constructor(machine: Clock) {
    this.machine = machine;
  }

  /** As of the last `wallMs`. */
  get isSkewed(): boolean {
    return this.#isSkewed;
  }

  wallMs(): number {
    const ownMs = this.machine.wallMs();
    const agreedMs = this.#agreedMs(ownMs);
    const wasSkewed = this.#isSkewed;
    this.#isSkewed = Math.abs(ownMs - agreedMs) > clockToleranceMs;
    if (this.#isSkewed && !wasSkewed) this.skewNoticed();
    return Math.min(this.#isSkewed ? agreedMs : ownMs, this.#limitMs);
  }

  /** As `wallMs`, but it advances while no other voter reports. It must not stamp entries. */
  estimatedMs(): number {
    return this.#limitMs === Infinity ? this.wallMs() : this.machine.wallMs() - this.#lastSkewMs;
  }

  /** By how much the machine's clock is ahead of the majority's; negative if it is behind. */
  get skewMs(): number {
    const ownMs = this.machine.wallMs();
    return ownMs - this.#agreedMs(ownMs);
  }

  /** This node is about to bootstrap a cluster for nodes with these clocks. */
  expectVoters(offsetsMs: readonly number[]): void {
    const readings = {
      offsetsMs,
      voterCount: offsetsMs.length + 1,
      isVoter: true,
      lastStampMs: setClockMsMin,
    };
    this.setReadings(readings);
    this.#expected = readings;
  }

  /** Null for a node that is no member. */
  setReadings(given: ClockReadings | null): void {
    if (given === null || given.voterCount > 1) this.#expected = null;
    const readings = this.#expected ?? given;
    this.#lowMs = -Infinity;
    this.#highMs = this.#limitMs = Infinity;
    if (readings === null) return;
    const { offsetsMs, voterCount, isVoter, lastStampMs } = readings;
    if (voterCount <= Number(isVoter)) return;
    if (offsetsMs.length === 0) return void (this.#limitMs = lastStampMs);
    const majority = Math.floor(voterCount / 2) + 1;
    const latestFirst = offsetsMs.toSorted((a, b) => (a === b ? 0 : b - a));
    this.#lowMs = latestFirst.filter(Number.isFinite)[majority - 1] ?? -Infinity;
    // A machine that has booted in 1970 must not hold the time back while another one is down.
    const plausible = latestFirst.filter((each) => each + this.monotonicMs() >= lastStampMs - wrongTimeMs);
    const counted = (latestFirst.length - plausible.length) * 2 <= voterCount ? plausible : latestFirst;
    this.#highMs = counted[majority - 1 - Number(isVoter)] ?? counted.at(-1) ?? Infinity;
    const { skewMs } = this;
    if (this.#lowMs > -Infinity) this.#lastSkewMs = Math.abs(skewMs) > clockToleranceMs ? skewMs : 0;
  }

  monotonicMs(): number {
    return this.machine.monotonicMs();
  }

  get mayStandStill(): boolean {
    return this.machine.mayStandStill === true;
  }

  processorTime(): ProcessorTime | null {
    return this.machine.processorTime?.() ?? null;
  }

  after(delayMs: number, callback: () => void): Timer {
    return this.machine.after(delayMs, callback);
  }

  endOfTurn(callback: () => void): void {
    this.machine.endOfTurn(callback);
  }

  #agreedMs(ownMs: number): number {
    if (this.#lowMs === -Infinity && this.#highMs === Infinity) return ownMs;
    const nowMs = this.machine.monotonicMs();
    return Math.floor(Math.min(Math.max(ownMs, nowMs + this.#lowMs), nowMs + this.#highMs));
  }
}
