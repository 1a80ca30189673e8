// The tracking of HOTKEYS. Commands come here only while it is active (traffic.ts).

import type { Clock, Timer } from "../../base/clock.ts";
import { SeededRandom } from "../../base/random.ts";
import type {
  HotKey,
  HotKeysPort,
  HotKeysReport,
  HotKeysRequest,
  KeyCosts,
} from "../../engine/ports/diagnosis-ports.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";
import { type Pins, slotOfKey } from "../../shard-state/pins.ts";
import { Heaviest } from "./heaviest.ts";
import { type MeasuredCall, shownKey } from "./used-keys.ts";

/** From HOTKEYS START until the next one, or HOTKEYS RESET. */
interface Tracking {
  readonly request: HotKeysRequest;
  readonly byMicros: Heaviest<null> | null;
  readonly byBytes: Heaviest<null> | null;
  readonly all: KeyCosts;
  readonly selected: KeyCosts;
  readonly sampled: KeyCosts;
  readonly random: SeededRandom;
  readonly startWallMs: number;
  readonly startMs: number;
  readonly startCpu: NodeJS.CpuUsage;
  /** On the monotonic clock; null while it is active. */
  endMs: number | null;
  timer: Timer | null;
}

/** One for each server. */
export class HotKeys implements HotKeysPort {
  readonly #clock: Clock;
  readonly #switched: () => void;
  #tracking: Tracking | null = null;

  /** `switched` is called when `isActive` has changed. */
  constructor(clock: Clock, switched: () => void) {
    this.#clock = clock;
    this.#switched = switched;
  }

  get isActive(): boolean {
    return this.#tracking?.endMs === null;
  }

  /** Whether `report` has something to return. */
  get hasTracked(): boolean {
    return this.#tracking !== null;
  }

  start(request: HotKeysRequest): void {
    const clock = this.#clock;
    const startWallMs = Math.floor(clock.wallMs());
    this.#tracking = {
      request,
      byMicros: request.tracksCpu ? new Heaviest(() => null) : null,
      byBytes: request.tracksNet ? new Heaviest(() => null) : null,
      all: { micros: 0, bytes: 0 },
      selected: { micros: 0, bytes: 0 },
      sampled: { micros: 0, bytes: 0 },
      random: new SeededRandom(startWallMs),
      startWallMs,
      startMs: clock.monotonicMs(),
      startCpu: process.cpuUsage(),
      endMs: null,
      timer: request.durationMs === 0 ? null : clock.after(request.durationMs, () => void this.stop()),
    };
    this.#switched();
  }

  stop(): boolean {
    const tracking = this.#tracking;
    if (tracking?.endMs !== null) return false;
    tracking.endMs = this.#clock.monotonicMs();
    tracking.timer?.cancel();
    this.#switched();
    return true;
  }

  reset(): void {
    this.stop();
    this.#tracking = null;
  }

  /** Divides the call's costs equally among its keys, of which it has at least one. */
  record({ bytes, micros }: MeasuredCall, keys: readonly NamedKey[], pins: Pins): void {
    const { all, byBytes, byMicros, random, request, sampled, selected } = this.#tracking!;
    const { sampleRatio, slots } = request;
    const counted =
      slots === null ? keys : keys.filter(({ dbIndex, key }) => slots.has(slotOfKey(pins, dbIndex, key)));
    const share = counted.length / keys.length;
    addTo(all, micros, bytes);
    addTo(selected, micros * share, bytes * share);
    if (sampleRatio > 1 && random.below(sampleRatio) !== 0) return;
    const [microsEach, bytesEach] = [micros / keys.length, Math.floor(bytes / keys.length)];
    addTo(sampled, micros * share, bytesEach * counted.length);
    for (const { key } of counted) {
      const name = shownKey(key);
      if (microsEach > 0) byMicros?.add(name, microsEach);
      if (bytesEach > 0) byBytes?.add(name, bytesEach);
    }
  }

  report(): HotKeysReport | null {
    if (this.#tracking === null) return null;
    const { all, byBytes, byMicros, endMs, request, sampled, selected, startCpu, startMs, startWallMs } =
      this.#tracking;
    const { system, user } = process.cpuUsage(startCpu);
    const topOf = (table: Heaviest<null> | null): readonly HotKey[] =>
      (table?.ranked() ?? []).slice(0, request.count).map(({ name, weight }) => [name, Math.ceil(weight)]);
    return {
      ...{ request, all, selected, sampled, startWallMs },
      durationMs: (endMs ?? this.#clock.monotonicMs()) - startMs,
      userMs: user / 1000,
      systemMs: system / 1000,
      byMicros: topOf(byMicros),
      byBytes: topOf(byBytes),
    };
  }
}

function addTo(costs: KeyCosts, micros: number, bytes: number): void {
  costs.micros += micros;
  costs.bytes += bytes;
}
