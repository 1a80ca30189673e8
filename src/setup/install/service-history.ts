// Whether an installation has ever served. Only one that has not may be changed by a repeated install.sh without --reconfigure. In any doubt, it has.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { orNull } from "../../base/or-null.ts";
import type { Config } from "../../config/config.ts";
import { rootOf, wasUsed } from "../../host/plan.ts";
import { nodeName } from "../../storage/data-directory.ts";
import { ReadOnlyDisk } from "../../storage/disk/read-only-disk.ts";
import { chainStart } from "../../storage/log/record.ts";
import { storedEntries } from "../../storage/log/stored-entries.ts";
import { readIdentity } from "../../storage/notes/identity.ts";

/** `unused`: the node is a cluster of its own, whose log has never had a command or another member. */
export type ServiceHistory = "none" | "unused" | "served";

/** The process may be running. */
export function historyOf(config: Config): ServiceHistory {
  const [disk, dir] = [new ReadOnlyDisk(), config.get("dir")];
  // A gateway records the members when it first reaches them. Before 0.19, it had no directory.
  if (config.get("role") === "gateway")
    return existsSync(dir) && disk.list(dir).length === 0 ? "none" : "served";
  const shards = disk
    .list(dir)
    .map((name) => join(dir, name))
    .filter((path) => rootOf(path) !== path);
  if (shards.some((path) => wasUsed(disk, path))) return "served";
  if (!wasUsed(disk, dir)) return "none";
  return orNull(() => isUnused(disk, join(dir, nodeName)), Error) === true ? "unused" : "served";
}

function isUnused(disk: ReadOnlyDisk, path: string): boolean {
  const owner = readIdentity(disk, path);
  if (owner.founder === null || owner.expectedVoters !== undefined) return false;
  if (disk.list(join(path, "snapshots")).length > 0) return false;
  const entries = storedEntries({
    disk,
    directory: join(path, "log"),
    owner,
    after: chainStart,
    toIndex: Infinity,
  });
  for (const { entry } of entries)
    if (entry.kind === "command" || (entry.membership?.members.length ?? 1) > 1) return false;
  return true;
}
