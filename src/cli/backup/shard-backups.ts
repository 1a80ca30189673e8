// Backs up a sharded cluster: a folder with a snapshot of each shard, all started at the same moment. The folder is either
// complete or absent. All snapshots are taken again if a migrating slot is in none of them, if its target has writes that its
// source lacks, or if a cross-shard transaction may be in only some of them.

import { mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Address } from "../../config/option.ts";
import { fieldsOf, integerOf, itemsOf } from "../../health/reply-values.ts";
import type { Credentials } from "../../peer/hello.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { SystemDisk } from "../../storage/disk/system-disk.ts";
import { askNode, type Unanswered } from "../ask-node.ts";
import { isEncrypting } from "../encryption.ts";
import type { Progress } from "../progress.ts";
import { isOvertaken, slotSources } from "./slot-sources.ts";
import { type CopiedSnapshot, copySnapshot } from "./snapshot-copy.ts";
import { DownloadError } from "./snapshot-download.ts";
import { shardOfFile } from "./snapshot-files.ts";

/** A slot is handed over in milliseconds. */
const attemptsMax = 5;
/** Cross-shard writes wait this long while the snapshots begin, and twice as long in each further attempt. */
const firstPauseMs = 250;
const fileEnd = ".vlot";

/** The files of a folder that `backupShards` has written. */
export function shardFiles(folder: string): readonly string[] {
  const names = readdirSync(folder).filter((name) => name.endsWith(fileEnd));
  return names.map((name) => join(folder, name));
}

/** One node of each shard, the leader if it is known; none for an unsharded cluster. */
export async function shardNodes(address: Address, login: Credentials | null): Promise<readonly Address[]> {
  const shards = itemsOf(await askNode(address, login, ["CLUSTER", "SHARDS"]));
  return shards.length < 2 ? [] : shards.flatMap((shard) => leaderOf(shard) ?? []);
}

/** The leader's address, from one shard's entry in the reply to CLUSTER SHARDS. */
export function leaderOf(shard: ReplyValue): Address | null {
  const facts = fieldsOf(itemsOf(fieldsOf(shard).get("nodes"))[0]);
  const host = facts.get("ip");
  const port = (isEncrypting() ? facts.get("tls-port") : undefined) ?? facts.get("port");
  return host?.kind === "bulk" && port?.kind === "integer"
    ? { host: host.text, port: Number(port.value) }
    : null;
}

export interface ShardBackups {
  readonly nodes: readonly Address[];
  readonly login: Credentials | null;
  readonly folder: string;
  readonly progress: Progress;
}

/** Throws DownloadError when slots keep moving or transactions stay open, else as `copySnapshot`. */
export async function backupShards({
  nodes,
  login,
  folder,
  progress,
}: ShardBackups): Promise<readonly CopiedSnapshot[]> {
  const partial = `${folder}.partial`;
  const files = nodes.map((_, at) => join(partial, `${at + 1}${fileEnd}`));
  for (let attempt = 1; ; attempt++) {
    rmSync(partial, { recursive: true, force: true });
    mkdirSync(partial);
    try {
      const counts = await quiesce(nodes, login, firstPauseMs * 2 ** (attempt - 1));
      const snapshots = await copyAll({ nodes, login, progress }, files);
      const shards = files.map(shardOfFile);
      const missing = slotSources(shards);
      const isMigrating =
        typeof missing === "string" || shards.some((one) => shards.some((other) => isOvertaken(one, other)));
      const isQuiet = shards.every(({ transactions }, at) => transactions.preparedCount === counts[at]);
      if (!isMigrating && isQuiet) {
        renameSync(partial, folder);
        new SystemDisk().syncDirectory(dirname(folder));
        return snapshots;
      }
      if (attempt === attemptsMax)
        throw new DownloadError(
          isMigrating
            ? `slots ${typeof missing === "string" ? `${missing} ` : ""}were migrating between shards during every attempt: try again later`
            : "cross-shard transactions were open during every attempt: see vlot doctor, and try again later",
        );
    } catch (error) {
      rmSync(partial, { recursive: true, force: true });
      throw error;
    }
  }
}

/** The count of prepared parts of each shard, as in shard-entries/cross-shard/quiesce.ts; 0 for one that does not tell, such as an older build. */
async function quiesce(
  nodes: readonly Address[],
  login: Credentials | null,
  pauseMs: number,
): Promise<readonly number[]> {
  const args = ["RAFT.SNAPSHOT", "QUIESCE", String(pauseMs)];
  const askAll = (): Promise<readonly (ReplyValue | Unanswered)[]> =>
    Promise.all(nodes.map((node) => askNode(node, login, args)));
  // PREPAREs that a leader had admitted before the first request are applied by the second.
  await askAll();
  return (await askAll()).map(integerOf);
}

async function copyAll(
  { nodes, login, progress }: Omit<ShardBackups, "folder">,
  files: readonly string[],
): Promise<readonly CopiedSnapshot[]> {
  const received = nodes.map(() => 0);
  const totals = nodes.map(() => 0);
  const copies = nodes.map((address, at) =>
    copySnapshot(
      {
        ...{ address, login, format: "snapshot" },
        progress: (bytes, total) => {
          received[at] = bytes;
          totals[at] = total;
          progress.show(sumOf(received), sumOf(totals));
        },
      },
      files[at]!,
    ),
  );
  // Wait for all copies, so that none is still writing when a failure is reported.
  const outcomes = await Promise.allSettled(copies);
  const failure = outcomes.find((outcome) => outcome.status === "rejected");
  if (failure !== undefined) throw failure.reason;
  return Promise.all(copies);
}

function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, number) => sum + number, 0);
}
