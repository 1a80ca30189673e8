// `vlot archive list|verify|prune`.

import type { ArchiveError } from "../../archive/archive-error.ts";
import { Catalog, type Position } from "../../archive/catalog.ts";
import { noKey } from "../../archive/envelope.ts";
import { namesBefore, oldestNeeded } from "../../archive/retention.ts";
import { promiseOf } from "../../archive/task-promises.ts";
import type { Environment } from "../../base/environment.ts";
import { startExitStatus, usageError } from "../../config/config-error.ts";
import { Config } from "../../config/config.ts";
import { intMax } from "../../config/option.ts";
import { offlineAdvice } from "../../object-store/object-store.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { withScratchFolder } from "../backup/scratch-folder.ts";
import { archiveExitStatuses, withFailuresTold } from "../failures.ts";
import { printUsage, secondsFlag, subcommandFlags } from "../flags.ts";
import { megabytes, Progress } from "../progress.ts";
import { counted, isConfirmed, printable } from "../terminal.ts";
import type { ArchivedCluster, ArchivedHistory } from "./archived-history.ts";
import { isMissing } from "./history.ts";
import { archiveUsage, clustersIn, selectionFlags } from "./history-source.ts";
import { archiveFlags, installedSource, type NamedSource, namedSource } from "./named-source.ts";
import { replayContext } from "./replay-context.ts";
import { chainText, positionText, timeText } from "./restore-plan.ts";
import { absentShards, verify } from "./verify.ts";

const usage = `Usage: vlot archive list [URL] [--json]
       vlot archive verify [URL] [--deep] [--quiet]
       vlot archive prune [URL] [--archive-retention 7d] [--dry-run] [--yes]

URL is the archive-url of a cluster: s3://bucket/prefix or file:///path. The default is that of the installed node.

list     shows which times can be restored, for each cluster and shard
verify   downloads every object, and checks its checksum and the chain of log entries. --deep also replays the log,
         and compares the digest with that of each snapshot. Exit status 4 means a corrupt or missing object
prune    deletes what no restore within the retention period needs (the installed one, or 7 days), after a confirmation.
         The newest snapshot and the log after it are kept. A running cluster does this by itself

${archiveUsage}`;

interface Action {
  readonly flags: readonly string[];
  readonly run: (
    clusters: readonly ArchivedCluster[],
    flags: ReadonlyMap<string, string>,
    source: NamedSource,
  ) => Promise<number>;
}

const actions: ReadonlyMap<string, Action> = new Map([
  ["list", { flags: ["json"], run: list }],
  ["verify", { flags: ["deep", "quiet"], run: verifyAll }],
  ["prune", { flags: ["archive-retention", "dry-run", "yes"], run: prune }],
]);

/** The exit status is one of the table in docs/reference/cli.md#exit-statuses. */
export async function archive(args: readonly string[], env: Environment): Promise<number> {
  if (args.includes("--help") || args.at(-1) === "-h") return printUsage(usage);
  const [name = "", ...rest] = args;
  const action = actions.get(name);
  const misuse = "vlot archive takes list, verify or prune, and a URL; see --help";
  if (action === undefined) throw usageError(misuse);
  const { words, flags } = subcommandFlags(
    `archive ${name}`,
    rest,
    [...action.flags, ...selectionFlags, ...archiveFlags],
    1,
  );
  const source = namedSource(words[0] ?? installedSource(env, misuse, "archive"), flags, env);
  return withFailuresTold("archive", async () => action.run(await clustersIn(source, flags), flags, source));
}

function list(clusters: readonly ArchivedCluster[], flags: ReadonlyMap<string, string>): Promise<number> {
  if (flags.has("json")) {
    const described = clusters.map(({ id, shards }) => ({ id, shards: shards.map(summaryOf) }));
    console.log(JSON.stringify({ clusters: described }, null, 2));
    return Promise.resolve(0);
  }
  for (const { id, shards } of clusters) {
    console.log(printable(`Cluster ${id}`));
    for (const history of shards) for (const line of shardLines(history)) console.log(printable(line));
  }
  return Promise.resolve(0);
}

function summaryOf(history: ArchivedHistory): Record<string, unknown> {
  const { catalog, objects, shardId } = history;
  return {
    id: shardId,
    objects: objects.length,
    storedBytes: storedBytesOf(history),
    offlineObjects: offlineCountOf(history),
    restorable: Catalog.ofOnline(objects).chains.map(({ start, end }) => ({
      from: placeOf(start),
      to: placeOf(end),
    })),
    snapshots: catalog.snapshots.map((snapshot) => ({
      ...placeOf(snapshot),
      bytes: snapshot.sizeBytes,
      keyId: snapshot.keyId === noKey.id ? null : snapshot.keyId,
    })),
    gaps: catalog.gaps,
  };
}

function placeOf({ last, stampMs }: Position): object {
  return { index: last, time: timeText(stampMs) };
}

function shardLines(history: ArchivedHistory): string[] {
  const { catalog, shardId } = history;
  const keys = [
    ...new Set(catalog.snapshots.map(({ keyId }) => (keyId === noKey.id ? "not encrypted" : `key ${keyId}`))),
  ];
  const facts = [
    counted(catalog.snapshots.length, "snapshot", "snapshots"),
    counted(catalog.logs.length, "log object", "log objects"),
    `${megabytes(storedBytesOf(history))} stored`,
    ...keys,
  ];
  const offlineCount = offlineCountOf(history);
  const offline = `    OFFLINE: ${counted(offlineCount, "object", "objects")} in a storage class such as Glacier; ${offlineAdvice}`;
  const chains = Catalog.ofOnline(history.objects).chains.flatMap((chain) => {
    const hole = catalog.holeAfter(chain.end.last);
    const reason = hole !== null && isMissing(history, hole) ? "MISSING" : "not archived";
    const line = `    restorable ${chainText(chain)}`;
    return hole === null ? [line] : [line, `    ${reason}: entries ${hole.first} to ${hole.last}`];
  });
  return [
    `  Shard ${shardId}: ${facts.join(", ")}`,
    ...(chains.length > 0 ? chains : ["    nothing is restorable yet"]),
    ...(offlineCount > 0 ? [offline] : []),
  ];
}

function offlineCountOf({ objects }: ArchivedHistory): number {
  return objects.filter(({ isOffline }) => isOffline).length;
}

function storedBytesOf({ objects }: Pick<ArchivedHistory, "objects">): number {
  return objects.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

/** At most this many problems of one shard are printed. */
const shownProblemsMax = 20;

function verifyAll(
  clusters: readonly ArchivedCluster[],
  flags: ReadonlyMap<string, string>,
): Promise<number> {
  const progress = new Progress(flags.has("quiet"));
  const say = (line: string): void => void (flags.has("quiet") || console.log(printable(line)));
  const all: ArchiveError[] = [];
  const complain = (problems: readonly ArchiveError[]): void => {
    for (const { message } of problems.slice(0, shownProblemsMax))
      console.error(printable(`vlot archive: ${message}`));
    if (problems.length > shownProblemsMax)
      console.error(`vlot archive: and ${problems.length - shownProblemsMax} more problems`);
    all.push(...problems.slice(0, shownProblemsMax));
  };
  return withScratchFolder(async (scratch) => {
    for (const { id, shards } of clusters) {
      // Oldest first, because the most recently written shard has the newest list of shards.
      let owners: readonly string[] = [];
      for (const history of shards.toSorted((one, other) => newestMsOf(one) - newestMsOf(other))) {
        const { snapshots, logs } = history.catalog;
        const totalBytes = [...snapshots, ...logs].reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
        const result = await promiseOf(
          verify(replayContext(scratch, progress, totalBytes), history, flags.has("deep")),
        );
        progress.clear();
        for (const note of result.notes) say(`Note: ${note}.`);
        complain(result.problems);
        owners = result.slotOwners;
        const deep = flags.has("deep") ? `. ${comparisonText(result.comparedCount, snapshots.length)}` : "";
        const objects = counted(history.objects.length, "object", "objects");
        if (result.problems.length === 0)
          say(`Cluster ${id}, shard ${history.shardId}: ${objects} verified${deep}.`);
      }
      if (!flags.has("from-shard")) complain(absentShards(id, shards, owners));
    }
    return Math.max(0, ...all.map(({ code }) => archiveExitStatuses[code]));
  });
}

/** A snapshot can be compared only with the log replayed from an earlier one, so the first of each chain is only loaded. */
function comparisonText(comparedCount: number, snapshotCount: number): string {
  const replayed = "The snapshots load and the log replays";
  if (comparedCount === 0)
    return `${replayed}. No digests were compared: that needs two snapshots with the log between them`;
  return `${replayed}. Replaying gives the same digest as ${comparedCount} of ${snapshotCount} snapshots; the first after the start or a gap cannot be compared`;
}

function newestMsOf({ catalog }: ArchivedHistory): number {
  return catalog.chains.at(-1)?.end.stampMs ?? 0;
}

async function prune(
  clusters: readonly ArchivedCluster[],
  flags: ReadonlyMap<string, string>,
  { env, installation }: NamedSource,
): Promise<number> {
  const text = flags.get("archive-retention") ?? env["VLOT_ARCHIVE_RETENTION"];
  const seconds =
    text === undefined
      ? (installation?.config ?? new Config()).get("archive-retention")
      : secondsFlag("archive-retention", text, 0, intMax);
  const sinceMs = seconds === 0 ? -Infinity : systemClock.wallMs() - 1000 * seconds;
  const expired: [ArchivedHistory, readonly string[]][] = [];
  for (const history of clusters.flatMap(({ shards }) => shards)) {
    const { catalog, shard } = history;
    const oldest = oldestNeeded(catalog.snapshots, sinceMs);
    const names = oldest === undefined ? [] : await promiseOf(namesBefore(shard, catalog.snapshots, oldest));
    if (oldest === undefined || names.length === 0) continue;
    const doomed = new Set(names);
    const size = megabytes(storedBytesOf({ objects: history.objects.filter(({ key }) => doomed.has(key)) }));
    const objects = counted(names.length, "object", "objects");
    console.log(
      printable(
        `${history.where}: ${objects} to delete, ${size}. The oldest restorable state will be ${positionText(oldest)}.`,
      ),
    );
    expired.push([history, names]);
  }
  if (expired.length === 0) console.log("Nothing has expired.");
  if (expired.length === 0 || flags.has("dry-run")) return 0;
  if (!flags.has("yes") && !isConfirmed("archive prune", "Delete these objects?")) return startExitStatus;
  for (const [{ shard }, names] of expired) await promiseOf(shard.remove(names));
  console.log("Deleted.");
  return 0;
}
