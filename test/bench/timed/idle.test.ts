// What a node costs that nobody uses: a promise of docs/reference/performance.md, watched with room for a busy machine. CPU time is counted by the
// kernel, so that other processes hardly change it; in the first minute the compiler adds to it.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { usageOf } from "../../support/processor-use.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

const watchedMs = 4000;
const watchesMax = 4;
/** Of one core, for all threads of three nodes; 0.01 once the program is compiled. */
const coreShareMax = 0.06;
/** Of one node's main thread: it takes some 15. */
const wakingsPerSecondMax = 30;
const residentBytesMax = 60_000_000;

scenario("three idle nodes hardly use the processor, and little memory", async (place) => {
  const { nodes } = await Cluster.form(place, 3);
  await until("every node has given back the memory of its start", () =>
    nodes.every(({ residentBytes }) => residentBytes < residentBytesMax),
  );
  let used = await usedWhileWatched(nodes);
  // A slow machine takes longer to compile the program, and to collect what that leaves.
  const isBusy = (): boolean => used.coreShare >= coreShareMax || used.residentBytes >= residentBytesMax;
  for (let watch = 1; watch < watchesMax && isBusy(); watch++) used = await usedWhileWatched(nodes);
  expect(used.coreShare).toBeLessThan(coreShareMax);
  expect(used.wakingsPerSecond).toBeLessThan(wakingsPerSecondMax);
  expect(used.residentBytes).toBeLessThan(residentBytesMax);
});

interface Used {
  /** Of one core, by all nodes together. */
  readonly coreShare: number;
  /** Of the main thread that wakes most. */
  readonly wakingsPerSecond: number;
  /** Of the largest node, at the end. */
  readonly residentBytes: number;
}

async function usedWhileWatched(nodes: readonly VlotProcess[]): Promise<Used> {
  const before = nodes.map(usageOf);
  const startedNs = Bun.nanoseconds();
  await Bun.sleep(watchedMs);
  const seconds = (Bun.nanoseconds() - startedNs) / 1e9;
  const after = nodes.map(usageOf);
  const cpuSeconds = after.reduce(
    (sum, node, at) => sum + node.cpuSeconds - (before[at]?.cpuSeconds ?? 0),
    0,
  );
  const wakings = after.map((node, at) => node.wakings - (before[at]?.wakings ?? 0));
  return {
    coreShare: cpuSeconds / seconds,
    wakingsPerSecond: Math.max(...wakings) / seconds,
    residentBytes: Math.max(...nodes.map(({ residentBytes }) => residentBytes)),
  };
}
