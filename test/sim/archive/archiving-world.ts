// Three simulated nodes with an archive, for cases with chosen faults.

import { SeededRandom } from "../../../src/base/random.ts";
import { newestState } from "../../../src/cli/archive/restore-plan.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { clustersOf, restoredState } from "./restores.ts";
import { VirtualStore } from "./virtual-store.ts";

export const intervalMs = 200;

/** The cluster has no data yet. `settings` are options of every node. */
export function emptyArchivingWorld(settings: Readonly<Record<string, string>> = {}) {
  const world = new VirtualWorld({
    seed: 1,
    machines: 3,
    settings: { "log-segment-size": "4kb", "log-max-file-size": "4kb", ...settings },
  });
  const store = new VirtualStore(world.time, new SeededRandom(1), { "archive-interval": String(intervalMs) });
  world.network.objectStore = store;
  world.formCluster();
  const acknowledgedMs: number[] = [];
  const write = (count: number): void => {
    for (let left = count; left > 0; left--) {
      world.expectCall(world.leader.name, ["SET", `k${acknowledgedMs.length}`, "v".repeat(200)], /^OK$/);
      acknowledgedMs.push(world.time.nowMs);
    }
  };
  const status = (machine = world.leader) => machine.process.node.raftStatus().archive;
  const catchUp = (): void =>
    world.runUntil("the archive", () => status().state === "archiving" && status().lagEntries === 0);
  const history = () => clustersOf(store, newestState)[0].shards[0];
  const restoredCount = (): number => restoredState(history(), newestState).keyspace.db(0).size;
  return { world, store, acknowledgedMs, write, status, catchUp, history, restoredCount };
}

/** The cluster has one key, which is archived. */
export function archivingWorld(settings: Readonly<Record<string, string>> = {}) {
  const formed = emptyArchivingWorld(settings);
  formed.write(1);
  formed.catchUp();
  return formed;
}
