// From a URL or a directory on the command line to the histories of the shards that it means.

import { existsSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { ArchiveError } from "../../archive/archive-error.ts";
import type { Position } from "../../archive/catalog.ts";
import { type ArchiveSettings, openArchive } from "../../archive/open-archive.ts";
import { promiseOf } from "../../archive/task-promises.ts";
import { usageError } from "../../config/config-error.ts";
import { fillRandom } from "../../platform/system-random.ts";
import { isStoreUrl } from "../../object-store/open-store.ts";
import { interruptedText, stagedName } from "../../storage/shard-folders.ts";
import { type ArchivedCluster, archivedClusters } from "./archived-history.ts";
import { DirectoryHistory, nodeDirectoriesIn, shardIdsIn } from "./directory-history.ts";
import type { History } from "./history.ts";
import type { NamedSource } from "./named-source.ts";
import { isWithin, type Target, timeText } from "./restore-plan.ts";

type Flags = ReadonlyMap<string, string>;

/** The flags that say which part of an archive to read. */
export const selectionFlags = ["cluster", "from-shard"] as const;

export const archiveUsage = `  --cluster ID            which cluster, if the archive has several; the start of its id is enough
  --from-shard ID         only this shard
  --archive-endpoint URL  address of an S3-compatible store other than AWS; or set VLOT_ARCHIVE_ENDPOINT
  --archive-key-file F    the keys of an encrypted archive; or set VLOT_ARCHIVE_KEY_FILE

S3 credentials come from the usual AWS variables and files. For the archive of the installed node, its settings are used.`;

/** The clusters in the archive at `settings.url`, a URL or a path, narrowed by `selectionFlags`; at least one. `sought` is for the message if there is none. Throws ArchiveError or StoreError. */
export async function clustersIn(
  settings: ArchiveSettings,
  flags: Flags,
  sought = "archive",
): Promise<readonly ArchivedCluster[]> {
  const url = isStoreUrl(settings.url) ? settings.url : Bun.pathToFileURL(resolve(settings.url)).href;
  const archive = openArchive({ ...settings, url }, fillRandom);
  const all = await promiseOf(archivedClusters(archive));
  if (all.length === 0)
    throw new ArchiveError(
      "NOT_ARCHIVED",
      `there is no ${sought} at ${archive.store.url.replace(/\/$/, "")}`,
    );
  const clusters = chosen("cluster", flags, all, ({ id }) => id);
  const shards = chosen(
    "from-shard",
    flags,
    clusters.flatMap((cluster) => cluster.shards),
    ({ shardId }) => shardId,
  );
  return clusters
    .map(({ id, shards: own }) => ({ id, shards: own.filter((shard) => shards.includes(shard)) }))
    .filter((cluster) => cluster.shards.length > 0);
}

/** The shards of one cluster, from an archive or the directory of a stopped node. Throws ConfigError if several clusters have `target`. */
export async function historiesIn(
  settings: NamedSource,
  flags: Flags,
  target: Target,
  sought = "archive",
): Promise<readonly History[]> {
  const path = resolve(settings.url);
  const isDirectory =
    !isStoreUrl(settings.url) && statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
  const nodes = isDirectory ? nodeDirectoriesIn(path) : [];
  if (nodes.length > 0 && existsSync(join(path, stagedName)))
    throw new ArchiveError("NOT_ARCHIVED", `in ${path}, ${interruptedText}`);
  if (nodes.length > 0)
    return chosen(
      "from-shard",
      flags,
      nodes.map((node) => new DirectoryHistory(node)),
      ({ shardId }) => shardId,
    );
  const clusters = await clustersIn(settings, flags, sought);
  const candidates = clustersAt(clusters, target);
  const [first, second] = candidates.length > 0 ? candidates : clusters;
  if (first !== undefined && second === undefined) return first.shards;
  const own = settings.installation === undefined ? [] : shardIdsIn(settings.installation.directory);
  const [current, another] = candidates.filter(({ shards }) =>
    shards.some(({ shardId }) => own.includes(shardId)),
  );
  if (current !== undefined && another === undefined) {
    console.error(
      `The archive has several clusters. Using that of this machine, ${current.id}; --cluster chooses another.`,
    );
    return current.shards;
  }
  const lines = clusters.map((cluster) => `  --cluster ${cluster.id}   ${periodText(cluster)}`);
  const text = [
    "the archive has several clusters, for example because one was restored from another. Choose one:",
    ...lines,
  ];
  throw usageError(text.join("\n"));
}

/** Those that had begun by `target`, except a cluster whose shards had all joined another by then. */
export function clustersAt(clusters: readonly ArchivedCluster[], target: Target): readonly ArchivedCluster[] {
  const startsOf = ({ shards }: ArchivedCluster): Map<string, Position> =>
    new Map(
      shards.flatMap(({ shardId, catalog }) => {
        const start = catalog.snapshots.findLast((snapshot) => isWithin(catalog, snapshot, target));
        return start === undefined ? [] : [[shardId, start]];
      }),
    );
  const starts = clusters.map(startsOf);
  // A shard's first snapshot in a folder has the time of its move there, but may be of an entry from before the move.
  const continuesElsewhere = ([shardId, { last, stampMs }]: [string, Position]): boolean =>
    starts.some((cluster) => {
      const other = cluster.get(shardId);
      return other !== undefined && (other.last > last || other.stampMs > stampMs);
    });
  return clusters.filter((_, at) => ![...starts[at]!].every(continuesElsewhere));
}

function periodText({ shards }: ArchivedCluster): string {
  const chains = shards.flatMap(({ catalog }) => catalog.chains);
  if (chains.length === 0) return "no complete snapshot";
  const fromMs = Math.min(...chains.map(({ start }) => start.stampMs));
  return `${timeText(fromMs)} to ${timeText(Math.max(...chains.map(({ end }) => end.stampMs)))}`;
}

/** The items whose id begins with the flag's value, if they all have one id; all items without the flag. Throws ConfigError. */
function chosen<Item>(
  flag: string,
  flags: Flags,
  items: readonly Item[],
  idOf: (item: Item) => string,
): readonly Item[] {
  const start = flags.get(flag);
  if (start === undefined) return items;
  const matching = items.filter((item) => idOf(item).startsWith(start));
  if (new Set(matching.map(idOf)).size === 1) return matching;
  const ids = [...new Set(items.map(idOf))].join(", ");
  throw usageError(`--${flag} must match exactly one of: ${ids}`, "BAD_VALUE");
}
