// `vlot import`: the data of a Redis or Valkey, from its files or from the running server, as a new cluster.

import { resolve } from "node:path";
import type { Environment } from "../../base/environment.ts";
import { startExitStatus, usageError } from "../../config/config-error.ts";
import { RdbError, type RdbErrorCode } from "../../values/rdb/rdb-error.ts";
import { encryptConnections, encryptionFlags, encryptionUsage } from "../encryption.ts";
import { printUsage } from "../flags.ts";
import { runLiveImport, isLiveImport } from "./follow.ts";
import { importFile } from "./file-import.ts";
import { destinationOf, foundingArguments } from "../founding-arguments.ts";
import { found, inDataDirectory, openVacant, slotsOfShare } from "../founding.ts";
import { checkedBootstrapLevel } from "../bootstrap-level.ts";
import { Progress } from "../progress.ts";
import type { Imported } from "./rdb-import.ts";
import { redisAddress, sourcePasswordUsage } from "./redis-address.ts";
import { importServer } from "./server-import.ts";

const usage = `Usage: vlot import FILE.rdb|FILE.aof|appendonlydir --dir DIRECTORY [--port 6379]
       vlot import redis://[user:password@]host:port[/db] --dir DIRECTORY [--port 6379]
       vlot import --follow redis://[user:password@]host:port --into host:port

Bootstraps a new cluster from Redis or Valkey data: an RDB file, an append-only file, or a running server, which keeps serving.
For a Redis Cluster, all masters are copied. With /db, only that database is imported. The directory must not contain a node;
afterwards, start vlot on that directory. Server options such as --addr and --id apply as they do for RAFT.CLUSTER INIT.
Data beyond --tier-memory, by default a quarter of the machine's memory, are kept in temporary files.
--follow runs a live import, to migrate an application with little downtime: see vlot import --follow --help.

  --skip-unsupported   leave out data that vlot does not support, instead of failing
  --skip-damaged       leave out and list the corrupt parts of a file, instead of failing
  --shard 2/3          bootstrap the second of three shards, with its slots and their keys; repeat for each shard
${sourcePasswordUsage}
  --quiet              show no progress

For a source with TLS, use rediss:// and these flags:
${encryptionUsage}`;

/** For each kind of error in a file, how to import it nevertheless. */
const advice: Partial<Record<RdbErrorCode, string>> = {
  DAMAGED: "--skip-damaged imports the rest",
  INCOMPLETE: "--skip-damaged imports this part alone",
  TRUNCATED: "Copy it again, or import the readable part with --skip-damaged",
  WRONG_CHECKSUM: "--skip-damaged ignores the checksum",
};

/** Imports; the exit status is one of the table in docs/reference/cli.md#exit-statuses. */
export async function importData(args: readonly string[], env: Environment): Promise<number> {
  if (isLiveImport(args)) return runLiveImport(args, env);
  const own = [
    "skip-damaged",
    "skip-unsupported",
    "shard",
    "source-password-file",
    "quiet",
    ...encryptionFlags,
  ];
  const given = foundingArguments("import", args, env, own);
  const { words, flags } = given;
  if (flags.has("help")) return printUsage(usage);
  const [source] = words;
  if (source === undefined)
    throw usageError("vlot import takes an RDB file, an append-only file or redis://host:port");
  const server = /^\w+:\/\//.test(source) ? redisAddress(source, flags.get("source-password-file")) : null;
  encryptConnections(flags, env, server !== null && (server.isEncrypted || flags.has("tls")));
  const destination = destinationOf(given);
  const slots = slotsOfShare(flags.get("shard"));
  checkedBootstrapLevel(destination.config);
  return inDataDirectory("import", destination, async () => {
    const directories = openVacant(destination, slots !== null);
    const progress = new Progress(flags.has("quiet"));
    const skipsCorruption = flags.has("skip-damaged");
    const imported =
      server === null ? readFile(source, progress, skipsCorruption) : await importServer(server, progress);
    for (const finding of imported.findings) console.log(finding);
    const { leftOut, losses } = imported;
    if (leftOut !== "" && !flags.has("skip-unsupported")) {
      console.error(
        `vlot import: vlot does not support ${leftOut}. Nothing has been changed; --skip-unsupported imports the rest.`,
      );
      return startExitStatus;
    }
    if (leftOut !== "") console.log(`Left out: ${leftOut}`);
    for (const loss of losses) console.log(`Corrupt: ${loss}`);
    found(destination, directories, { ...imported, slots });
    return 0;
  });
}

function readFile(path: string, progress: Progress, skipsCorruption: boolean): Imported {
  try {
    return importFile(resolve(path), { progress, skipsCorruption });
  } catch (error) {
    const hint = error instanceof RdbError && !skipsCorruption ? advice[error.code] : undefined;
    if (!(error instanceof RdbError) || hint === undefined) throw error;
    throw error.with(hint);
  }
}
