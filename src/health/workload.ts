// A node's client workload: its commands without those of monitoring tools and other nodes, so that a node that is only being
// watched appears idle.

import { isObserving } from "../base/observing-commands.ts";
import { type InfoFields, partsOf } from "./info-fields.ts";

export interface Workload {
  readonly calls: number;
  /** Spent in executing them; waiting for disks and other nodes is not in it. */
  readonly micros: number;
}

/** Since the node's start, from the fields of its section Commandstats; null without any. */
export function workloadIn(statistics: InfoFields): Workload | null {
  if (statistics.size === 0) return null;
  let [calls, micros] = [0, 0];
  for (const [name, value] of statistics) {
    if (isObserving(name.slice("cmdstat_".length))) continue;
    const parts = partsOf(value);
    calls += Number(parts.get("calls"));
    micros += Number(parts.get("usec"));
  }
  return { calls, micros };
}
