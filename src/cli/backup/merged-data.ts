// The data of a whole cluster out of the snapshots of its shards.

import { adoptPins } from "../../shard-entries/definition-entries.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import { definitionKinds, type Definitions } from "../../keyspace/definitions.ts";
import { DefinitionVersions } from "../../keyspace/definition-versions.ts";
import { Keyspace } from "../../keyspace/keyspace.ts";
import { StorageError } from "../../storage/errors.ts";
import type { FoundingData } from "../founding.ts";
import type { Progress } from "../progress.ts";
import { slotSources } from "./slot-sources.ts";
import { addKeys, shardOfFile } from "./snapshot-files.ts";

interface StateBesideKeys {
  readonly rest: Keyspace;
  readonly stampMs: number;
  /** False for a shard that was replaced or has left, whose state may be much older. */
  readonly hasSlots: boolean;
}

/** Throws StorageError if a file is corrupt or missing. */
export function mergedData(files: readonly string[], progress: Progress): Omit<FoundingData, "slots"> {
  const sources = slotSources(files.map(shardOfFile));
  if (typeof sources === "string") throw missingShardError(files, sources);
  const keyspace = new Keyspace(databaseCount);
  const states: StateBesideKeys[] = [];
  let clockMs = 0;
  for (const [at, path] of files.entries()) {
    const { rest, stampMs } = addKeys(keyspace, path, (slot) => sources[slot] === at, progress);
    clockMs = Math.max(clockMs, rest.clockMs, stampMs);
    states.push({ rest, stampMs, hasSlots: sources.includes(at) });
    adoptPins(keyspace, rest.pins);
  }
  progress.clear();
  adoptRest(keyspace, states);
  keyspace.beginEntry(clockMs);
  return { keyspace, point: { index: 1, term: 1, stampMs: clockMs, crc: 0 } };
}

/** Gives the keyspace the definitions and settings of several shards: those of the newest state that has them. */
export function adoptRest({ definitions, settings }: Keyspace, states: readonly StateBesideKeys[]): void {
  const current = states.filter(({ hasSlots }) => hasSlots);
  for (const { rest } of current.toSorted((one, other) => other.stampMs - one.stampMs)) {
    for (const kind of definitionKinds)
      for (const [name, text] of rest.definitions.entries(kind))
        if (definitions.get(kind, name) === undefined) definitions.set(kind, name, text);
    for (const [name, text] of rest.settings) if (!settings.has(name)) settings.set(name, text);
  }
  adoptNewestVersions(definitions, states);
}

/** A change or deletion of a user, for example, may not have reached all shards. Its newest version counts, as in gossip. */
function adoptNewestVersions(definitions: Definitions, states: readonly StateBesideKeys[]): void {
  const newest = new DefinitionVersions();
  for (const { rest } of states)
    for (const version of rest.editions?.after(0) ?? []) {
      const { kind, name } = version;
      if (!newest.isNewer(kind, name, version)) continue;
      newest.take(kind, name, version);
      const text = rest.definitions.get(kind, name);
      if (text === undefined) definitions.delete(kind, name);
      else definitions.set(kind, name, text);
    }
}

/** For a backup none of whose `files` has these slots. */
export function missingShardError(files: readonly string[], slots: string): StorageError {
  const text = `slots ${slots} are in none of these files: the file of a shard is missing`;
  return new StorageError("SNAPSHOT_DAMAGED", files[0] ?? "", text);
}
