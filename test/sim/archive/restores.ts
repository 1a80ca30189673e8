// Restores from a simulated archive, and what they must give according to the committed logs.

import { archivedClusters } from "../../../src/cli/archive/archived-history.ts";
import { cutOf, stateAt } from "../../../src/cli/archive/cut.ts";
import { clustersAt } from "../../../src/cli/archive/history-source.ts";
import { verify } from "../../../src/cli/archive/verify.ts";
import { slotSources } from "../../../src/cli/backup/slot-sources.ts";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { digestOfValue } from "../../../src/commands/debug/redis-digest.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import { StateLoader } from "../../../src/state-machine/state-loader.ts";
import { slotOfKey } from "../../../src/shard-state/pins.ts";
import { Shard } from "../../../src/shard-state/shard.ts";
import { SnapshotReader } from "../../../src/storage/snapshots/snapshot-file.ts";
import { MemoryDisk } from "../../storage/memory-disk.ts";
import { resultOf } from "./virtual-store.ts";

const commands = new CommandTable(allCommands);

const ignore = () => undefined;

/** Warnings are appended to `warnings`. */
function newContext(warnings = []) {
  const disk = new MemoryDisk();
  disk.makeDirectory("/scratch");
  return {
    disk,
    readOnlyDisk: disk,
    scratch: "/scratch",
    commands,
    passed: ignore,
    discarded: ignore,
    warn: (text) => warnings.push(text),
    inform: ignore,
  };
}

/** The clusters in the store that a restore to `target` could mean. */
export function clustersOf(store, target) {
  return clustersAt(resultOf(archivedClusters(store.archive)), target);
}

/** Throws the first problem that `vlot archive verify --deep` would report. Returns how many snapshots it has compared. */
export function verifyAll(store, table = commands) {
  let count = 0;
  for (const history of resultOf(archivedClusters(store.archive)).flatMap(({ shards }) => shards)) {
    // A shard may join another cluster before its first snapshot is complete.
    if (history.catalog.snapshots.length === 0) continue;
    const { problems, comparedCount } = resultOf(verify({ ...newContext(), commands: table }, history, true));
    if (problems.length > 0) throw problems[0];
    count += comparedCount;
  }
  return count;
}

/** The state of one shard. */
export function restoredState(history, target, warnings = []) {
  return resultOf(stateAt(newContext(warnings), history, target));
}

/** A restore of all shards. `keyspaceOf` gives the state that has a slot's keys, if any does; `keys` has a line for each key. */
export function restoredCut(histories, target, mode = "whole") {
  const warnings = [];
  const context = newContext(warnings);
  const cut = resultOf(cutOf(context, histories, target, mode));
  const keyspaces = cut.files.map((path) => {
    const loader = new StateLoader(new SnapshotReader(context.disk, path));
    while (loader.step());
    return loader.result.keyspace;
  });
  const sources = slotSources(keyspaces.map(({ shard }) => shard ?? Shard.first("alone")));
  if (typeof sources === "string") throw new Error(`archive: slots ${sources} are in no file of the cut`);
  const keys = keyspaces.flatMap((keyspace, at) => linesOf(keyspace, (slot) => sources[slot] === at));
  return { ...cut, warnings, keys, keyspaceOf: (slot) => keyspaces[sources[slot]] };
}

/** Names, values and expiry times, as text. */
export function keysInSlot(keyspace, slot) {
  return linesOf(keyspace, (each) => each === slot)
    .toSorted()
    .join("\n");
}

function linesOf({ databases, pins }, isWanted) {
  return databases.flatMap((database) =>
    [...database.listing.storedEntries()]
      .filter(({ key }) => isWanted(slotOfKey(pins, database.index, key)))
      .map((entry) => `${database.index} ${entry.key} ${entry.expireAtMs} ${digestOfValue(entry)}`),
  );
}
