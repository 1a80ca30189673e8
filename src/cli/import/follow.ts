// `vlot import --follow`: a running cluster takes over the data of a Redis or Valkey, and all that happens there until it is promoted.

import { ConfigError, usageExitStatus } from "../../config/config-error.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { connectionFlags, connectionUsage, nodeTarget } from "../connection-flags.ts";
import { withFailuresTold } from "../failures.ts";
import { subcommandFlags } from "../flags.ts";
import { Progress } from "../progress.ts";
import { isOneOfMany } from "./cluster-view.ts";
import { FedCluster } from "./fed-cluster.ts";
import { FollowError, TakenOverError } from "./follow-error.ts";
import { placeIn } from "./followed-position.ts";
import { Follower, type FollowerOptions } from "./follower.ts";
import { Promotion } from "./promotion.ts";
import { type RedisAddress, redisAddress } from "./redis-address.ts";

const usage = `Usage: vlot import --follow redis://[user:password@]host:port --into NODE [--promote]

Takes over the data of a running Redis or Valkey into a running cluster without any, and everything that is written there from then
on. The cluster takes no other writes meanwhile. Interrupted, the same command goes on where it was; a second one takes over from the
first. The RDB file with which it begins needs room in the directory for temporary files (TMPDIR).

  --into               any node of the cluster
  --promote            when all has arrived, end following: the cluster takes writes
  --pause-source       with --promote: have the server hold back all writes, from shortly before that on (Redis 6.2 and later)
  --as-is              with --promote: go on with what the cluster has, as when the server is gone
  --skip-unsupported   leave out what vlot has no place for; without it the import ends there
  --quiet              show no progress

The login flags and --tls are for the cluster. A source that uses TLS is written rediss://; the certificate flags count for both.
${connectionUsage}`;

const known = [
  "follow",
  "into",
  "promote",
  "pause-source",
  "as-is",
  "skip-unsupported",
  "quiet",
  "help",
  ...connectionFlags,
];

/** Whether the arguments of `vlot import` ask for this. */
export function isFollowing(args: readonly string[]): boolean {
  return args.some((arg) => /^--follow(=|$)/.test(arg));
}

/** Follows; the exit status is one of the table in docs/operations.md. */
export async function followData(
  args: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): Promise<number> {
  const { words, flags } = subcommandFlags("import --follow", args, known, 1);
  if (flags.has("help")) {
    console.log(usage);
    return 0;
  }
  const [word] = words;
  const into = flags.get("into") ?? "";
  if (word === undefined || into === "") throw misused("it takes redis://host:port and --into host:port");
  const source = redisAddress(word);
  if (source.database !== null) throw misused("it takes all databases");
  for (const flag of ["pause-source", "as-is"])
    if (flags.has(flag) && !flags.has("promote")) throw misused(`--${flag} goes with --promote`);
  const { address, login } = nodeTarget(into, flags, env, source.isEncrypted);
  const cluster = new FedCluster(address, login);
  const promotion = flags.has("promote") ? new Promotion(source, flags.has("pause-source")) : null;
  return withFailuresTold("import", async () => {
    if (flags.has("as-is")) await promoteAsIs(cluster);
    else {
      await refuseClusters(source);
      const progress = new Progress(flags.has("quiet"));
      const skipsUnsupported = flags.has("skip-unsupported");
      for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => stop(progress));
      const isPromoted = await move({ source, cluster, progress, skipsUnsupported, promotion });
      if (!isPromoted) return 0;
    }
    console.log(`The cluster is on its own: point your clients to ${formatAddress(cluster.address)}.`);
    return 0;
  });
}

/** Follows until the cluster is on its own; false when another import goes on in the place of this one. */
async function move(options: FollowerOptions): Promise<boolean> {
  const { cluster, promotion } = options;
  try {
    if (promotion === null || !(await promotion.endBeside(cluster))) await new Follower(options).run();
    const remark = (await promotion?.finish()) ?? "";
    if (remark !== "") console.log(remark);
    return true;
  } catch (error) {
    await promotion?.abandon();
    if (promotion !== null || !(error instanceof TakenOverError)) throw error;
    console.log(`This import ends: ${error.message}.`);
    return false;
  }
}

async function promoteAsIs(cluster: FedCluster): Promise<void> {
  const position = await cluster.begin();
  await cluster.end();
  if (placeIn(position) === null) console.log("WARNING: not all keys had arrived when the import ended");
}

function misused(text: string): ConfigError {
  return new ConfigError("BAD_ARGUMENTS", `vlot import --follow: ${text}`, usageExitStatus);
}

/** Each of its masters has data of its own. */
async function refuseClusters({ address, login }: RedisAddress): Promise<void> {
  if ((await isOneOfMany(address, login)) !== true) return;
  const text = "a node of a Redis Cluster cannot be followed: import all of it, without --follow";
  throw new FollowError(`${formatAddress(address)}: ${text}`);
}

/** Data and position belong together at any moment, so there is nothing to put in order. */
function stop(progress: Progress): void {
  progress.clear();
  console.log("Stopped. The same command goes on from here; the cluster takes no writes until --promote.");
  process.exit(0);
}
