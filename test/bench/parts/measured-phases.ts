// Measures the steps of a journey.

import type { VlotProcess } from "../../support/vlot-process.ts";
import { ownMemoryBytes } from "./usage.ts";

type Phase = (name: string, nodes: readonly VlotProcess[], work: () => Promise<unknown>) => Promise<void>;

/** Each step adds a row: its name behind `prefix`, its seconds, and the peak anonymous memory of any node in MB. */
export function measuredPhases(rows: [string, number, number][], prefix: string): Phase {
  return async (name, nodes, work) => {
    const startMs = performance.now();
    const peaks = nodes.map(() => 0);
    const sampler = setInterval(() => {
      for (const [at, node] of nodes.entries())
        peaks[at] = Math.max(peaks[at]!, (node.isRunning && ownMemoryBytes(node.pid)) || 0);
    }, 20);
    await work().finally(() => clearInterval(sampler));
    rows.push([prefix + name, (performance.now() - startMs) / 1000, Math.max(...peaks) / 1e6]);
    console.error(rows.at(-1)!.join(" "), peaks.map((each) => Math.round(each / 1e6)).join(" "));
  };
}
