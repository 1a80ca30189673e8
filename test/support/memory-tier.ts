// A tier on a disk in memory, for keyspaces that have no node.

import { Tier } from "../../src/keyspace/tier/tier.ts";
import { TierDirectory } from "../../src/storage/tier/tier-directory.ts";
import { TierFiles } from "../../src/storage/tier/tier-files.ts";
import { MemoryDisk } from "../storage/memory-disk.ts";

export const tierPath = "/tier";

/** With the default budget, nearly every value is cold between commands. Background work ends with `disk.completeAllSyncs`. */
export function addMemoryTier(keyspace, budgetBytes = 1) {
  const disk = new MemoryDisk();
  const failures = [];
  const clock = { monotonicMs: () => 0, after: (_, callback) => (callback(), { cancel() {} }) };
  const directory = new TierDirectory({
    clock,
    disk,
    path: tierPath,
    failed: ({ error }) => failures.push(error),
  });
  const files = new TierFiles(directory);
  const tier = new Tier(keyspace, { store: files, budgetBytes, wallMs: () => keyspace.clockMs });
  keyspace.tier = tier;
  return { directory, disk, failures, files, tier };
}
