// `vlot import --follow`: a running cluster takes over the data of a Redis or Valkey, and all that happens there until it is promoted.

import type { Environment } from "../../base/environment.ts";
import { ConfigError, startExitStatus, usageError } from "../../config/config-error.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { connectionFlags, connectionUsage, nodeTarget } from "../connection-flags.ts";
import { withFailuresTold } from "../failures.ts";
import { printUsage, subcommandFlags } from "../flags.ts";
import { Progress } from "../progress.ts";
import type { OutagePolicy } from "./fed-cluster.ts";
import { FedShards } from "./fed-shards.ts";
import { RedisSourceError, TakenOverError } from "./import-errors.ts";
import { isComplete } from "./import-position.ts";
import { Follower } from "./follower.ts";
import { type ImportSettings, Loader } from "./loader.ts";
import { promote } from "./promotion.ts";
import { redisAddress, sourcePasswordUsage } from "./redis-address.ts";
import { checkSeriesOptions } from "./series-options.ts";
import { missingCommands, SourceClient } from "./source-client.ts";
import { SourceLayout } from "./source-layout.ts";

/** A promotion may have paused the source, so it does not wait longer for a cluster that is down. */
const promotionOutageMsMax = 30_000;

const usage = `Usage: vlot import --follow redis://[user:password@]host:port --into NODE [--promote]

Live import: copies a running Redis or Valkey into an empty, running vlot cluster, then replicates every later write. The cluster
refuses other writes until it is promoted. After an interruption, run the same command to resume; a second import takes over from the
first. The initial RDB file needs free space in TMPDIR. For a Redis Cluster, all masters are replicated.
A source that refuses PSYNC and SYNC is copied with SCAN and DUMP, which is not a point-in-time copy.

  --into               any node of the cluster
  --promote            catch up, compare source and cluster, and end the import: the cluster then accepts writes
  --pause-source       with --promote: pause all writes on the source just before the promotion (Redis 6.2 and later);
                       CLIENT UNPAUSE on the source ends the pause. Refused if Sentinel monitors the source
  --force              with --promote: promote even if the comparison finds differences, or commands that vlot does not have
  --as-is              with --promote: promote with the data imported so far, for example if the source is gone
  --skip-unsupported   leave out data and commands that vlot does not support, instead of failing
${sourcePasswordUsage}
  --quiet              show no progress

The login flags and --tls are for the cluster. Use rediss:// for a source with TLS; the certificate flags apply to both.
${connectionUsage}`;

const known = [
  "follow",
  "into",
  "promote",
  "pause-source",
  "force",
  "as-is",
  "skip-unsupported",
  "source-password-file",
  "quiet",
  "help",
  ...connectionFlags,
];

/** Whether the arguments of `vlot import` ask for this. */
export function isLiveImport(args: readonly string[]): boolean {
  return args.some((arg) => /^--follow(=|$)/.test(arg));
}

/** Follows; the exit status is one of the table in docs/reference/cli.md#exit-statuses. */
export async function runLiveImport(args: readonly string[], env: Environment): Promise<number> {
  const { words, flags } = subcommandFlags("import --follow", args, known, 1);
  if (flags.has("help")) return printUsage(usage);
  const [word] = words;
  const into = flags.get("into") ?? "";
  if (word === undefined || into === "") throw misused("expected redis://host:port and --into host:port");
  const source = redisAddress(word, flags.get("source-password-file"));
  if (source.database !== null) throw misused("all databases are imported, so the URL must not name one");
  for (const flag of ["pause-source", "force", "as-is"])
    if (flags.has(flag) && !flags.has("promote")) throw misused(`--${flag} requires --promote`);
  if (flags.has("as-is") && flags.has("pause-source"))
    throw misused("--as-is does not connect to the source, so --pause-source cannot be used with it");
  const node = nodeTarget(into, flags, env, source.isEncrypted);
  const progress = new Progress(flags.has("quiet"));
  const say = (line: string): void => {
    progress.clear();
    console.log(line);
  };
  const settings = { progress, say, skipsUnsupported: flags.has("skip-unsupported") };
  const policy: OutagePolicy = { say, outageMsMax: flags.has("promote") ? promotionOutageMsMax : Infinity };
  const connect = (): Promise<FedShards> => FedShards.of(node, policy);
  return withFailuresTold("import", async () => {
    if (flags.has("as-is")) await promoteAsIs(await connect());
    else {
      const layout = await SourceLayout.of(source);
      for (const warning of layout.warnings) say(warning);
      for (const signal of ["SIGINT", "SIGTERM"])
        process.once(signal, () => stop(progress, flags.has("promote")));
      if (!flags.has("promote")) return follow(await connect(), layout, settings);
      const choices = { pausesSource: flags.has("pause-source"), isForced: flags.has("force") };
      await promote({ ...settings, ...choices, layout, connect });
    }
    say(`The cluster was promoted: point your clients to ${formatAddress(node.address)}.`);
    return 0;
  });
}

/** Runs a live import until another one takes over, or copies once from a source that does not allow that. Returns the exit status. */
async function follow(target: FedShards, layout: SourceLayout, settings: ImportSettings): Promise<number> {
  const { say } = settings;
  const servers = layout.servers.map((server) => new SourceClient(server));
  const missing = await missingCommands(servers).catch((error: unknown) => {
    // The promotion asks again, and reports a refusal.
    if (error instanceof RedisSourceError) return null;
    throw error;
  });
  await checkSeriesOptions(target, servers, settings).finally(() => {
    for (const server of servers) server.close();
  });
  if (missing !== null) say(`WARNING: ${missing}`);
  try {
    await new Follower(target, layout, settings).run();
    await new Loader(target, layout, settings).scan();
    say(
      "Later writes on the source are not replicated, and the cluster refuses writes until --promote. --promote copies all data again: stop the clients first, or add --pause-source.",
    );
  } catch (error) {
    if (!(error instanceof TakenOverError)) throw error;
    say(`This import is exiting: ${error.message}.`);
  }
  return 0;
}

/** An interrupted promotion may have ended the import on some shards. */
async function promoteAsIs(target: FedShards): Promise<void> {
  const before = await target.positions();
  const importing = target.shards.filter((_, at) => before[at] !== null);
  const shards = importing.length > 0 ? importing : target.shards;
  const positions: string[] = [];
  for (const shard of shards) {
    positions.push(await shard.begin());
    await shard.end();
  }
  if (!positions.every(isComplete)) console.log("WARNING: not all keys had arrived when the import ended");
}

function misused(text: string): ConfigError {
  return usageError(`vlot import --follow: ${text}`);
}

/** Exits at once. No cleanup is needed: each write stores its position atomically, and a pause of the source ends by itself. */
function stop(progress: Progress, isPromoting: boolean): void {
  progress.clear();
  console.log("Stopped. Run the same command to resume; the cluster refuses writes until --promote.");
  process.exit(isPromoting ? startExitStatus : 0);
}
