// `vlot restore`: makes a new cluster, a lost shard's successor or some keys out of a backup, an archive or a stopped node.

import { archiveSettingsOf } from "../../archive/open-archive.ts";
import type { Environment } from "../../base/environment.ts";
import { bootstrapLevelMin, takeoverLevel } from "../../base/version.ts";
import { startExitStatus, usageError } from "../../config/config-error.ts";
import { archiveUsage, selectionFlags } from "../archive/history-source.ts";
import { targetFlags, targetOf } from "../archive/point-in-time.ts";
import { timeText } from "../archive/restore-plan.ts";
import { connectionFlags, nodeTarget } from "../connection-flags.ts";
import { withFailuresTold } from "../failures.ts";
import { printUsage } from "../flags.ts";
import {
  found,
  foundingArguments,
  inDataDirectory,
  namedDirectory,
  openVacant,
  sizeOf,
  slotsOfShare,
} from "../founding.ts";
import { checkedBootstrapLevel, holdAtLevel } from "../bootstrap-level.ts";
import { Progress } from "../progress.ts";
import { counted, printable } from "../terminal.ts";
import { rejoin, rejoinFlags, rejoinUsage } from "./rejoin.ts";
import { restoreKeys } from "./restore-keys.ts";
import { openSource, type RestoreSource } from "./restore-source.ts";
import { RoutedClient } from "./routed-client.ts";
import { withScratchFolder } from "./scratch-folder.ts";
import { leaveOutLostKeys } from "./left-out-keys.ts";

const usage = `Usage: vlot restore SOURCE --dir DIRECTORY [--at TIME] [--port 6379]
       vlot restore SOURCE --keys PATTERN --into NODE [--at TIME] [--replace]

The first form bootstraps a new cluster in a directory that contains no node. Afterwards, start vlot on that directory, and join
other nodes with empty directories. Server options such as --addr and --id apply as they do for RAFT.CLUSTER INIT.
Data beyond --tier-memory, by default a quarter of the machine's memory, are kept in temporary files.
The second form puts some keys back into a running cluster.

SOURCE is an archive (s3://bucket/prefix or file:///path), the directory of a stopped node, or a backup: a file, a folder, a URL,
or - for standard input.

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
  ...rejoinFlags,
  ...keyFlags,
];

/** Restores; the exit status is one of the table in docs/reference/cli.md#exit-statuses. */
export async function restore(args: readonly string[], env: Environment): Promise<number> {
  const { words, flags, config } = foundingArguments("restore", args, env, ownFlags);
  if (flags.has("help")) return printUsage(usage);
  const [name] = words;
  if (name === undefined)
    throw usageError(
      "vlot restore takes a backup, an archive or the directory of a stopped node; see --help",
    );
  checkCombination(flags, config.origin("dir").kind === "flag");
  const target = targetOf(flags);
  const slots = slotsOfShare(flags.get("shard"));
  const progress = new Progress(flags.has("quiet"));
  const settings = { ...archiveSettingsOf(config, env), url: name };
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
  const path = dryRun && !flags.has("rejoin") ? null : namedDirectory("restore", config);
  const level = checkedBootstrapLevel(config, flags.has("rejoin") ? takeoverLevel : bootstrapLevelMin);
  return inDataDirectory("restore", path, () => {
    const directory = path === null ? null : openVacant(path, config);
    // The data directory has space for the data, while the temporary directory may be small or in memory.
    return withScratchFolder(async (scratch) => {
      const source = await open(scratch);
      if (directory !== null && flags.has("rejoin")) return rejoin(source, flags, config, directory);
      const data = await source.data();
      if (data === null) return startExitStatus;
      leaveOutLostKeys(data.keyspace);
      // Before the keys of other shards are dropped, so that all runs with --shard agree.
      holdAtLevel(data.keyspace, level);
      const { asOfMs = data.point.stampMs } = data;
      const asOf = asOfMs === null ? "" : `, as of ${timeText(asOfMs)}`;
      console.log(printable(`${name}: ${counted(sizeOf(data.keyspace), "key", "keys")}${asOf}`));
      if (directory === null) console.log("This was a dry run: nothing has been changed.");
      else found(directory, config, { ...data, slots });
      return 0;
    }, path ?? undefined);
  });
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
