// What has held up this node for long, event by event, for LATENCY: as much as Redis keeps of it.

import type { LatencyEvent, LatencyPort, LatencySample } from "../../engine/ports/diagnosis-ports.ts";

/** Of one event; older ones are forgotten. */
const samplesMax = 160;

/** Those of Redis' names whose events there are here. */
export type LatencyEventName =
  | "command"
  | "fast-command"
  /** A sync of the log, which every write waits for. */
  | "aof-fsync-always"
  /** The node did nothing else for as long: one long piece of work, a collection of garbage, or the machine stood still. */
  | "event-loop"
  /** A write had to wait until a majority had stored it: for as long for a disk, the network, or a processor. */
  | "write-waits-disk"
  | "write-waits-network"
  | "write-waits-processor";

class RecordedEvent implements LatencyEvent {
  readonly name: string;
  readonly samples: LatencySample[] = [];
  maxMs = 0;
  culprit = "";

  constructor(name: string) {
    this.name = name;
  }

  note(atSeconds: number, ms: number, culprit: string): void {
    this.culprit = culprit;
    this.maxMs = Math.max(this.maxMs, ms);
    const last = this.samples.at(-1);
    if (last?.atSeconds === atSeconds) {
      if (ms > last.ms) this.samples[this.samples.length - 1] = { atSeconds, ms };
      return;
    }
    this.samples.push({ atSeconds, ms });
    if (this.samples.length > samplesMax) this.samples.shift();
  }
}

export class LatencyMonitor implements LatencyPort {
  /** Shorter moments are not kept; Infinity keeps none. */
  thresholdMs = Infinity;
  readonly #byName = new Map<string, RecordedEvent>();
  readonly #wallMs: () => number;

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs;
  }

  /** The event has just cost `ms`; `culprit` is the node to blame, if it may be another one. */
  note(name: LatencyEventName, ms: number, culprit = ""): void {
    const wholeMs = Math.floor(ms);
    if (wholeMs < this.thresholdMs) return;
    let event = this.#byName.get(name);
    if (event === undefined) {
      event = new RecordedEvent(name);
      this.#byName.set(name, event);
    }
    event.note(Math.floor(this.#wallMs() / 1000), wholeMs, culprit);
  }

  get events(): readonly LatencyEvent[] {
    return [...this.#byName.values()];
  }

  find(name: string): LatencyEvent | undefined {
    return this.#byName.get(name);
  }

  reset(names: readonly string[]): number {
    if (names.length > 0) return names.filter((name) => this.#byName.delete(name)).length;
    const count = this.#byName.size;
    this.#byName.clear();
    return count;
  }
}
