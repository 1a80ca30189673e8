// The data of a whole cluster out of the snapshots of its shards.

import { adoptPins } from "../../shard-entries/definition-entries.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import { definitionKinds, type Definitions } from "../../keyspace/definitions.ts";
import { DefinitionVersions } from "../../keyspace/definition-versions.ts";
import { Keyspace } from "../../keyspace/keyspace.ts";
import { rangesOf, type SlotRange, slotsOf } from "../../shard-state/slots.ts";
import { StorageError } from "../../storage/errors.ts";
import type { ChainPoint } from "../../storage/log/record.ts";
import { placeholderId } from "../archive/replay.ts";
import type { Progress } from "../progress.ts";
import { slotSources } from "./slot-sources.ts";
import { addKeys, pinsOfFile, shardOfFile } from "./snapshot-files.ts";

/** Data that a cluster begins with. */
export interface ClusterData {
  /** Of the first shard, which has all slots that no further one has. */
  readonly keyspace: Keyspace;
  readonly further?: readonly { readonly keyspace: Keyspace; readonly slots: readonly SlotRange[] }[];
  readonly point: ChainPoint;
}

export interface MergeOptions {
  /** The new cluster has so many shards. The keys of an old shard stay together, so that they fit its `maxmemory`. */
  readonly shardCount?: number;
  /** These stay empty. */
  readonly lostSlots?: readonly SlotRange[];
}

interface StateBesideKeys {
  readonly rest: Keyspace;
  readonly stampMs: number;
  /** False for a shard that was replaced or has left, whose state may be much older. */
  readonly hasSlots: boolean;
}

/** Throws StorageError if a file is corrupt or missing. */
export function mergedData(
  files: readonly string[],
  progress: Progress,
  { shardCount = 1, lostSlots = [] }: MergeOptions = {},
): ClusterData {
  const shards = files.map(shardOfFile);
  const sources = slotSources(shards);
  if (typeof sources === "string") throw missingShardError(files, sources);
  const lost = new Set(slotsOf(lostSlots));
  const ids = [...new Set(shards.filter((_, at) => sources.includes(at)).map(({ id }) => id))];
  // A pin changes the slots of keys. If it has not reached all shards, only a single keyspace is sure to have each key in the right shard.
  const withKeys = files.filter((_, at) => sources.includes(at) && shards[at]!.id !== placeholderId);
  const count =
    shardCount > 1 && new Set(withKeys.map((path) => pinsOfFile(path).epoch)).size > 1 ? 1 : shardCount;
  const targets = shards.map(({ id }) => Math.max(0, ids.indexOf(id)) % count);
  const keyspaces = Array.from({ length: Math.max(0, ...targets) + 1 }, () => new Keyspace(databaseCount));
  const states: StateBesideKeys[] = [];
  let clockMs = 0;
  for (const [at, path] of files.entries()) {
    const { rest, stampMs } = addKeys(
      keyspaces[targets[at]!]!,
      path,
      (slot) => sources[slot] === at && !lost.has(slot),
      progress,
    );
    clockMs = Math.max(clockMs, rest.clockMs, stampMs);
    states.push({ rest, stampMs, hasSlots: sources.includes(at) });
    for (const keyspace of keyspaces) adoptPins(keyspace, rest.pins);
  }
  progress.clear();
  const [first, ...further] = keyspaces.map((keyspace, target) => {
    adoptRest(keyspace, states);
    keyspace.beginEntry(clockMs);
    return { keyspace, slots: rangesOf((slot) => targets[sources[slot]!] === target) };
  });
  return { keyspace: first!.keyspace, further, point: { index: 1, term: 1, stampMs: clockMs, crc: 0 } };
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
