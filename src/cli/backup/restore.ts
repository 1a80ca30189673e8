// `vlot restore`: a new cluster with the data of a backup.

import { statSync } from "node:fs";
import { resolve } from "node:path";
import { leaveOthers } from "../../commands/shard-entries/shard-entries.ts";
import { ConfigError, startExitStatus, usageExitStatus } from "../../config/config-error.ts";
import { StateLoader } from "../../node/replica/state-loader.ts";
import { ReadOnlyDisk } from "../../storage/disk/read-only-disk.ts";
import { SnapshotReader } from "../../storage/snapshots/snapshot-file.ts";
import { counted } from "../check.ts";
import { withFailuresTold } from "../failures.ts";
import { importFile } from "../import/file-import.ts";
import {
  found,
  foundingArguments,
  type FoundingData,
  namedDirectory,
  openVacant,
  sizeOf,
  slotsOfShare,
} from "../founding.ts";
import { Progress } from "../progress.ts";
import { rejoin, rejoinFlags, rejoinUsage } from "./rejoin.ts";
import { shardFiles } from "./shard-backups.ts";
import { unitedData } from "./united-data.ts";

const usage = `Usage: vlot restore FILE|FOLDER --dir DIRECTORY [--port 6379]

Bootstraps a new cluster from a backup written by vlot backup, with or without --rdb. The directory must not contain a node.
Afterwards, start vlot on that directory and join other nodes with empty directories. Server options such as --addr
and --id apply as they do for RAFT.CLUSTER INIT.

  --shard 2/3   bootstrap the second of three shards, with its slots and their keys; repeat for each shard
  --quiet       show no progress
${rejoinUsage}`;

/** Restores; the exit status is one of the table in docs/operations.md. */
export async function restore(
  args: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): Promise<number> {
  const { words, flags, config } = foundingArguments("restore", args, env, [
    "shard",
    "quiet",
    ...rejoinFlags,
  ]);
  if (flags.has("help")) {
    console.log(usage);
    return 0;
  }
  const [file] = words;
  if (file === undefined)
    throw new ConfigError("BAD_ARGUMENTS", "vlot restore takes a backup file", usageExitStatus);
  const path = namedDirectory("restore", config);
  const slots = slotsOfShare(flags.get("shard"));
  return withFailuresTold("restore", async () => {
    const directory = openVacant(path, config);
    if (flags.has("rejoin")) {
      const isFolder = statSync(file, { throwIfNoEntry: false })?.isDirectory() === true;
      return rejoin(isFolder ? shardFiles(resolve(file)) : [resolve(file)], flags, config, directory);
    }
    const data = dataOf(resolve(file), file, new Progress(flags.has("quiet")));
    if (data === null) return startExitStatus;
    found(directory, config, { ...data, slots });
    return 0;
  });
}

type Data = Omit<FoundingData, "slots">;

/** Null when there is no place for all of it. `name` is the path as the user gave it. */
function dataOf(path: string, name: string, progress: Progress): Data | null {
  const files = statSync(path, { throwIfNoEntry: false })?.isDirectory() === true ? shardFiles(path) : [];
  if (files.length === 0 && isRdb(path)) return dataOfRdb(name, progress);
  const data = files.length === 0 ? dataOfSnapshot(path, progress) : unitedData(files, progress);
  const asOf = new Date(data.point.stampMs).toISOString();
  console.log(`${name}: ${counted(sizeOf(data.keyspace), "key", "keys")}, as of ${asOf}`);
  return data;
}

function isRdb(path: string): boolean {
  const file = new ReadOnlyDisk().open(path);
  const start = new Uint8Array(5);
  file.read(start, 0);
  file.close();
  return Buffer.from(start).toString("latin1") === "REDIS";
}

function dataOfSnapshot(path: string, progress: Progress): Data {
  const reader = new SnapshotReader(new ReadOnlyDisk(), path);
  const loader = new StateLoader(reader);
  while (loader.step()) progress.show(reader.offset, reader.sizeBytes);
  progress.clear();
  const { keyspace, head } = loader.result;
  leaveOthers(keyspace);
  return { keyspace, point: head.point };
}

/** Null when it is not a backup of vlot's but one of Redis', with more in it than vlot has a place for. */
function dataOfRdb(file: string, progress: Progress): Data | null {
  const { findings, leftOut, keyspace, point } = importFile(resolve(file), { progress, skipsDamage: false });
  for (const finding of findings) console.log(finding);
  if (leftOut === "") return { keyspace, point };
  console.error(`vlot restore: vlot does not support ${leftOut}. Nothing has been changed; see vlot import.`);
  return null;
}
