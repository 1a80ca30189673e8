// Clusters that have run for years: their counters start just below a power of two at which a narrow field would overflow, and pass it
// during the history. The founder's disk gets a snapshot with such counters, and the other nodes receive it when they join.

import { randomHex, SeededRandom } from "../../src/base/random.ts";
import { featureLevel } from "../../src/base/version.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { keyspaceChunks } from "../../src/keyspace/snapshots/snapshot.ts";
import type { StateMachine } from "../../src/state-machine/state-machine.ts";
import { Shard } from "../../src/shard-state/shard.ts";
import { slotCount } from "../../src/shard-state/slots.ts";
import { DataDirectory } from "../../src/storage/data-directory.ts";
import { segmentSizeBytesMin } from "../../src/storage/log/segment.ts";
import { dataPath, virtualPort } from "./world/virtual-process.ts";
import type { VirtualWorld } from "./world/virtual-world.ts";

/**
 * At 2^33 an index times 2^20 is no longer exact; at 2^48 the durability mark of a log record wraps; 2^49 is 18 years at a million a
 * second. The first ones come soonest, for runs of few seeds.
 */
const boundaries = [2 ** 33, 2 ** 32, 2 ** 31, 2 ** 48, 2 ** 49];
const agedEvery = 4;
/** 17 years. */
const uptimeMsMax = 2 ** 39;

/** The counters whose crossings are counted. */
export const agedCounters = ["index", "term", "revision", "sequence", "waiters"] as const;

/** What the counters of the history of `seed` start below; null for the seeds that start at 0. */
export function boundaryOf(seed: number): number | null {
  if (seed % agedEvery !== agedEvery - 1) return null;
  return boundaries[Math.floor(seed / agedEvery) % boundaries.length] ?? null;
}

/** Ages the machines of `world`, none of which has started yet. With `ownsSlots` the cluster is the first shard of several. */
export function age(world: VirtualWorld, boundary: number, ownsSlots = false): void {
  const random = new SeededRandom(world.random.uint32());
  const below = (distanceMax: number): number => boundary - 1 - random.below(distanceMax);
  for (const machine of world.machines) {
    machine.firstRequestId = below(20);
    machine.clocks.addUptime(Math.min(boundary, uptimeMsMax) - 200 - random.below(2000));
  }
  const { name: host, disk, clocks } = world.machines[0];
  const clusterId = randomHex(random, 32);
  const stampMs = clocks.wallAt(world.time.nowMs);
  const keyspace = new Keyspace(databaseCount);
  keyspace.resume(stampMs, below(30), Array(databaseCount).fill(below(20)));
  keyspace.waiters.issuedCount = below(3);
  if (ownsSlots) {
    keyspace.shard = Shard.first(clusterId);
    const run = { first: 0, last: slotCount - 1, owner: clusterId, epoch: below(3), settledEpoch: 0 };
    keyspace.shard.table.setRun(run);
  }
  // The founder's first election comes on top of the term, and forming the cluster takes some entries.
  const point = { index: below(15) - 15, term: boundary - 2, stampMs, crc: 0 };
  const address = { host, port: virtualPort };
  const nodeId = 1 + random.below(2 ** 30);
  const identity = { clusterId, nodeId, founder: { id: nodeId, ...address, voting: true }, address };
  const directory = DataDirectory.open({ disk, path: dataPath, segmentSizeBytes: segmentSizeBytesMin });
  directory.create(identity, featureLevel, { point, chunks: keyspaceChunks(keyspace) });
  directory.close();
}

/** 1 for each counter that has reached `boundary` in one of `states`, as `crossed-index` and so on. */
export function crossings(states: Iterable<StateMachine>, boundary: number | null): Record<string, number> {
  const crossed: Record<string, number> = {};
  if (boundary === null) return crossed;
  for (const { appliedIndex, appliedTerm, keyspace } of states) {
    const values = {
      index: appliedIndex,
      term: appliedTerm,
      revision: keyspace.revision,
      sequence: keyspace.db(0).lastSequence,
      waiters: keyspace.waiters.issuedCount,
      epoch: Math.max(0, ...(keyspace.shard?.table.runs() ?? []).map(({ epoch }) => epoch)),
    };
    for (const [name, value] of Object.entries(values)) if (value >= boundary) crossed[`crossed-${name}`] = 1;
  }
  return crossed;
}
