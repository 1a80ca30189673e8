// `vlot restore`: makes a new cluster, a lost shard's successor or some keys out of a backup, an archive or a stopped node.

import type { Environment } from "../../base/environment.ts";
import { bootstrapLevelMin, takeoverLevel } from "../../base/version.ts";
import { startExitStatus, usageError } from "../../config/config-error.ts";
import { archiveUsage, selectionFlags } from "../archive/history-source.ts";
import { archiveFlags, installedSource, namedSource } from "../archive/named-source.ts";
import { targetFlags, targetOf } from "../archive/point-in-time.ts";
import { timeText } from "../archive/restore-plan.ts";
import { connectionFlags, nodeTarget } from "../connection-flags.ts";
import { withFailuresTold } from "../failures.ts";
import { printUsage } from "../flags.ts";
import { destinationOf, type FoundingArguments, foundingArguments } from "../founding-arguments.ts";
import { found, inDataDirectory, keyCountText, openVacant, slotsOfShare } from "../founding.ts";
import { checkedBootstrapLevel, holdAtLevel } from "../bootstrap-level.ts";
import { Progress } from "../progress.ts";
import { printable } from "../terminal.ts";
import { rejoin, rejoinFlags, rejoinUsage } from "./rejoin.ts";
import { restoreKeys } from "./restore-keys.ts";
import { openSource, type RestoreSource } from "./restore-source.ts";
import { RoutedClient } from "./routed-client.ts";
import { withScratchFolder } from "./scratch-folder.ts";
import { leaveOutLostKeys } from "./left-out-keys.ts";

const usage = `Usage: vlot restore [SOURCE] [--dir DIRECTORY] [--at TIME] [--port 6379]
       vlot restore [SOURCE] --keys PATTERN --into NODE [--at TIME] [--replace]

The first form bootstraps a new cluster in a directory that contains no node. Afterwards, start vlot on that directory, and join
other nodes with empty directories. Server options such as --addr and --id apply as they do for RAFT.CLUSTER INIT.
Data beyond --tier-memory, by default a quarter of the machine's memory, are kept in temporary files.
The second form puts some keys back into a running cluster.

SOURCE is an archive (s3://bucket/prefix or file:///path), the directory of a stopped node, or a backup: a file, a folder, a URL,
or - for standard input. The installed node gives the defaults: its archive, directory, address and number of shards. Without an
archive, --keys reads its directory.

  --at TIME               the state at a time such as 2026-03-01T14:02:59Z or "10 minutes ago"; by default the newest
  --before N|TIME         the state just before a command, by the index or the time that vlot log shows for it
  --to-index N            the state after this log entry
  --allow-partial         restore each shard as far as its history goes, even if cross-shard transactions then lack a part
  --dry-run               read everything and say what would be restored, but change nothing
  --quiet                 show no progress
  --shard 2/3             bootstrap the second of three shards, with its slots and their keys; repeat for each shard
${rejoinUsage}
  --keys PATTERN          the keys that match, as for KEYS, in all databases
  --into NODE             any node of the cluster, with --user, --password and --tls as for vlot status
  --replace               overwrite keys that exist; by default they are left as they are
  --keys-only             do not restore the keys' search indexes and aliases, or the consumer groups of their change feeds
${archiveUsage}`;

const keyFlags = ["keys", "into", "replace", "keys-only", ...connectionFlags] as const;
const ownFlags = [
  "shard",
  "quiet",
  "dry-run",
  ...targetFlags,
  ...selectionFlags,
  ...archiveFlags,
  ...rejoinFlags,
  ...keyFlags,
];

/** Restores; the exit status is one of the table in docs/reference/cli.md#exit-statuses. */
export async function restore(args: readonly string[], env: Environment): Promise<number> {
  const given = foundingArguments("restore", args, env, ownFlags);
  const { words, flags } = given;
  if (flags.has("help")) return printUsage(usage);
  const misuse = "vlot restore takes a backup, an archive or the directory of a stopped node; see --help";
  const name =
    words[0] ?? installedSource(env, misuse, flags.has("keys") ? "archive or directory" : "archive");
  checkCombination(flags, given.config.origin("dir").kind === "flag");
  const target = targetOf(flags);
  const progress = new Progress(flags.has("quiet"));
  const settings = namedSource(name, flags, env);
  const open = (scratch: string): Promise<RestoreSource> =>
    openSource({ settings, flags, target, scratch, progress });
  const pattern = flags.get("keys");
  const dryRun = flags.has("dry-run");
  if (pattern !== undefined) {
    const wanted = {
      pattern,
      target: nodeTarget(flags.get("into") ?? "", flags, env),
      replace: flags.has("replace"),
      keysOnly: flags.has("keys-only"),
      dryRun,
      progress,
    };
    return withFailuresTold("restore", async () => {
      // A wrong address or login shows before the source is downloaded and replayed.
      (await RoutedClient.connect(wanted.target)).close();
      return withScratchFolder(async (scratch) =>
        restoreKeys({ ...wanted, files: await (await open(scratch)).files() }),
      );
    });
  }
  return restoreCluster(given, name, open);
}

/** Bootstraps a cluster, or a shard of one, from the source `name`. */
function restoreCluster(
  given: FoundingArguments,
  name: string,
  open: (scratch: string) => Promise<RestoreSource>,
): Promise<number> {
  const { flags } = given;
  const slots = slotsOfShare(flags.get("shard"));
  const destination = flags.has("dry-run") && !flags.has("rejoin") ? null : destinationOf(given);
  const { config } = destination ?? given;
  const level = checkedBootstrapLevel(config, flags.has("rejoin") ? takeoverLevel : bootstrapLevelMin);
  const work = (): Promise<number> => {
    const directories =
      destination === null ? [] : openVacant(destination, slots !== null || flags.has("rejoin"));
    // The data directory has space for the data, while the temporary directory may be small or in memory.
    return withScratchFolder(async (scratch) => {
      const source = await open(scratch);
      if (flags.has("rejoin")) return rejoin(source, flags, config, directories[0]!);
      const data = await source.data(directories.length || 1);
      if (data === null) return startExitStatus;
      leaveOutLostKeys(data.keyspace);
      // Before the keys of other shards are dropped, so that all runs with --shard agree.
      holdAtLevel(data.keyspace, level);
      const { asOfMs = data.point.stampMs } = data;
      const asOf = asOfMs === null ? "" : `, as of ${timeText(asOfMs)}`;
      console.log(printable(`${name}: ${keyCountText(data)}${asOf}`));
      if (destination === null) console.log("This was a dry run: nothing has been changed.");
      else found(destination, directories, { ...data, slots });
      return 0;
    }, destination?.path);
  };
  return destination === null
    ? withFailuresTold("restore", work)
    : inDataDirectory("restore", destination, work);
}

/** Throws ConfigError for a flag that would be ignored. */
function checkCombination(flags: ReadonlyMap<string, string>, hasDirectory: boolean): void {
  if (flags.has("keys") !== flags.has("into")) throw usageError("--keys and --into are needed together");
  if (flags.has("keys") && hasDirectory) throw usageError("--dir cannot be combined with --into");
  const unused = flags.has("keys")
    ? ["shard", "rejoin", "lost"]
    : [...keyFlags, ...(flags.has("rejoin") ? [] : ["lost"])];
  const flag = unused.find((each) => flags.has(each));
  if (flag === undefined) return;
  throw usageError(
    flags.has("keys")
      ? `--${flag} cannot be combined with --into`
      : `--${flag} needs ${flag === "lost" ? "--rejoin" : "--into"}`,
  );
}
