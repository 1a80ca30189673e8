// The data of a whole cluster out of the snapshots of its shards.

import { adoptPins } from "../../commands/shard-entries/definition-entries.ts";
import { definitionKinds } from "../../keyspace/definitions.ts";
import { databaseCount, Keyspace } from "../../keyspace/keyspace.ts";
import { StorageError } from "../../storage/errors.ts";
import type { FoundingData } from "../founding.ts";
import type { Progress } from "../progress.ts";
import { addKeys } from "./add-keys.ts";
import { shardOfFile } from "./shard-of-file.ts";
import { slotSources } from "./slot-sources.ts";

/** Throws StorageError when a file is damaged, or one is missing. */
export function unitedData(files: readonly string[], progress: Progress): Omit<FoundingData, "slots"> {
  const sources = slotSources(files.map(shardOfFile));
  if (typeof sources === "string")
    throw new StorageError(
      "SNAPSHOT_DAMAGED",
      files[0] ?? "",
      `slots ${sources} are in none of these files: the file of a shard is missing`,
    );
  const keyspace = new Keyspace(databaseCount);
  let clockMs = 0;
  for (const [at, path] of files.entries()) {
    const { rest, stampMs } = addKeys(keyspace, path, (slot) => sources[slot] === at, progress);
    clockMs = Math.max(clockMs, rest.clockMs, stampMs);
    adoptRest(keyspace, rest);
    adoptPins(keyspace, rest.pins);
  }
  progress.clear();
  keyspace.beginEntry(clockMs);
  return { keyspace, point: { index: 1, term: 1, stampMs: clockMs, crc: 0 } };
}

/** Users, functions, scripts and settings: those of the first shard that has them. */
function adoptRest({ definitions, settings }: Keyspace, rest: Keyspace): void {
  for (const kind of definitionKinds)
    for (const [name, text] of rest.definitions.entries(kind))
      if (definitions.get(kind, name) === undefined) definitions.set(kind, name, text);
  for (const [name, text] of rest.settings) if (!settings.has(name)) settings.set(name, text);
}
