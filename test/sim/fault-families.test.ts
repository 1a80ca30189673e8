// Each family of faults alone, so that no other keeps it from getting anywhere: whole histories of the simulator, with
// all that it checks, in which only kinds of one family strike.

import { expect, test } from "bun:test";
import {
  clockFaultKinds,
  diskFaultKinds,
  type FaultKind,
  kindsBeyondThePromise,
  membershipFaultKinds,
  networkFaultKinds,
  processFaultKinds,
  snapshotFaultKinds,
} from "./faults/fault-kinds.ts";
import { type Counts, testHistories } from "./histories.ts";
import { runSeed } from "./history.ts";
import { drawSwarm } from "./swarm.ts";
import { longest } from "../support/long-tests.ts";

function only(kinds: readonly FaultKind[], seed: number): Counts {
  const { failure, faults, workload } = runSeed(seed, { kinds });
  if (failure !== null) throw new Error(failure);
  const struck = Object.values(faults).reduce((sum, times) => sum + times, 0);
  return { struck, acknowledged: workload.acknowledged };
}

const families: Readonly<Record<string, readonly FaultKind[]>> = {
  network: networkFaultKinds,
  process: processFaultKinds,
  disk: diskFaultKinds.filter((kind) => !kindsBeyondThePromise.includes(kind)),
  snapshots: snapshotFaultKinds,
  clock: clockFaultKinds,
  membership: membershipFaultKinds,
};

/** The first seed that draws all of `kinds`, for a short history of three nodes and one client, with the shortest pauses between faults. */
function seedWithAll(kinds: readonly FaultKind[]): number {
  for (let seed = 1; ; seed++) {
    const { faults, machines, clients, faultPauseMsMax, safetyMs } = drawSwarm(seed, kinds);
    const isSmall = machines === 3 && clients === 1 && safetyMs <= 1200;
    if (isSmall && faults.size === kinds.length && faultPauseMsMax === 100) return seed;
  }
}

for (const [name, kinds] of Object.entries(families)) {
  test(`faults of the ${name} alone cost nothing that was acknowledged`, () => {
    const { struck, acknowledged } = only(kinds, seedWithAll(kinds));
    expect(struck).toBeGreaterThan(0);
    expect(acknowledged).toBeGreaterThan(0);
  });

  longest(testHistories)(`faults of the ${name} alone, in other clusters and other mixes`, 3, (seed) =>
    only(kinds, seed),
  );
}
