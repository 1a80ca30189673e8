// A source replicates time series commands as its clients have sent them, so their results depend on the `ts-*` options and the clock of the cluster.

import { isSameSeriesOption, timeSeriesOptions } from "../../config/time-series-options.ts";
import { optionsIn } from "../../health/reply-values.ts";
import type { FedShards } from "./fed-shards.ts";
import { FollowError, RedisSourceError } from "./import-errors.ts";
import type { ImportSettings } from "./loader.ts";
import type { SourceClient } from "./source-client.ts";

const query = ["CONFIG", "GET", "ts-*"];

/** Throws FollowError if the options differ and clients of the source use time series. Warns of other differences, and if it cannot compare. */
export async function checkSeriesOptions(
  target: FedShards,
  servers: readonly SourceClient[],
  { say, skipsUnsupported }: ImportSettings,
): Promise<void> {
  const warnings = new Set<string>();
  for (const server of servers) {
    const stats = await unlessRefused(server.info("commandstats"));
    const isUsed = stats?.keys().some((field) => /^cmdstat_ts\./i.test(field)) === true;
    const theirs = optionsIn((await unlessRefused(server.askAll([query])))?.[0]);
    if (theirs.get("ts-compaction-policy") && (servers.length > 1 || target.shards.length > 1))
      warnings.add(
        "on several shards, ts-compaction-policy creates rules only for keys that have a {hash tag}. For other new time series, source and cluster may differ",
      );
    const differences = await unlessRefused(differencesOf(target, theirs));
    if (differences === null && isUsed)
      warnings.add(
        "the ts-* options of source and cluster could not be compared with CONFIG GET. Time series get other data unless they are equal",
      );
    if (differences === null || differences.length === 0) continue;
    const text = `the source has other options for time series, so its TS.* commands would store other data here. On each shard, run CONFIG SET ${differences.join(" ")}`;
    if (isUsed && !skipsUnsupported) throw new FollowError(text);
    warnings.add(text);
  }
  for (const text of warnings) say(`WARNING: ${text}`);
}

/** A finding for the promotion if clients of the source have called a command that it may replicate without its time. Throws RedisSourceError. */
export async function untimedSamples(servers: readonly SourceClient[]): Promise<string | null> {
  for (const server of servers)
    if ((await server.info("commandstats")).keys().some((field) => /^cmdstat_ts\.(in|de)crby$/i.test(field)))
      return "clients of the source use TS.INCRBY or TS.DECRBY. Without TIMESTAMP, their samples get other times here, and may be merged";
  return null;
}

/** The source's name and value of each option that some shard has otherwise. Null if the source shows none of them. */
async function differencesOf(
  target: FedShards,
  theirs: ReadonlyMap<string, string>,
): Promise<readonly string[] | null> {
  const names = timeSeriesOptions.map(({ name }) => name).filter((name) => theirs.has(name));
  if (names.length === 0) return null;
  const shards: ReadonlyMap<string, string>[] = [];
  for (const shard of target.shards) shards.push(optionsIn((await shard.read(0, [query]))[0]));
  return names
    .filter((name) =>
      shards.some((ours) => !isSameSeriesOption(name, ours.get(name) ?? "", theirs.get(name)!)),
    )
    .map((name) => `${name} "${theirs.get(name)}"`);
}

/** Null if a server does not answer or refuses; the import itself reports that if it matters. */
function unlessRefused<Result>(asked: Promise<Result>): Promise<Result | null> {
  return asked.catch((error: unknown) => {
    if (error instanceof RedisSourceError || error instanceof FollowError) return null;
    throw error;
  });
}
