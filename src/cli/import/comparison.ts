// Compares source and target before a promotion: in each database the count of keys and of keys with a TTL, and for a sample of the keys
// value and expiry time.

import { digestOfValue } from "../../commands/debug/redis-digest.ts";
import { infoFields } from "../../health/reply-values.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import { Keyspace } from "../../keyspace/keyspace.ts";
import { featureLevel } from "../../base/version.ts";
import { dumpOf } from "../../rdb/dump.ts";
import { recordOf } from "../../values/table.ts";
import type { Value } from "../../values/value.ts";
import { systemRandom } from "../../platform/system-random.ts";
import { shownKey } from "../../values/rdb/rdb-error.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { counted } from "../terminal.ts";
import type { FedShards } from "./fed-shards.ts";
import { type DumpedKey, dumpedKeys, valueIn } from "./scanned-records.ts";
import { type KeyCount, keyCountsIn, type SourceClient } from "./source-client.ts";

export interface ComparisonOptions {
  readonly masters: readonly SourceClient[];
  readonly target: FedShards;
  /** Keys may have been left out on purpose. */
  readonly skipsUnsupported: boolean;
  /** Resolves when the target has all that the source had at the time of the call. */
  readonly catchUp: () => Promise<void>;
  /** The target does not hear of keys that expire on the source. */
  readonly isScanned: boolean;
}

export interface Comparison {
  /** A line each; none when both sides agree. */
  readonly differences: readonly string[];
  readonly summary: string;
}

type Counts = ReadonlyMap<number, KeyCount>;

/** For all databases and masters together, though each gets at least one step of SCAN. The source may be paused meanwhile. */
const sampleKeys = 1000;
const keysPerStep = 50;
/** Larger values are left out of the sample, by MEMORY USAGE. */
const sampledBytesMax = 256 * 1024;
/** Before Redis 7.0 expiry times are relative, in replies and in the replication stream. */
const inexactExpiryMs = 5000;
const shownKeysMax = 10;
const noKeys: KeyCount = { keys: 0, expires: 0 };

/** Throws RedisSourceError or FollowError. */
export async function compare(options: ComparisonOptions): Promise<Comparison> {
  const { masters, target } = options;
  const countsOfMasters = (): Promise<Counts[]> =>
    Promise.all(masters.map(async (master) => keyCountsIn(await master.info("keyspace"))));
  const before = await countsOfMasters();
  await options.catchUp();
  // With a `raft` section, each shard counts only its own keys.
  const infos = await Promise.all(
    target.shards.map((shard) => shard.read(0, [["INFO", "keyspace", "raft_general"]])),
  );
  const found = sumOf(infos.map(([info]) => keyCountsIn(infoFields(info))));
  const counts = countDifferences(sumOf(before), found, sumOf(await countsOfMasters()), options);

  const total = totalOf(sumOf(before));
  const ofKeys: string[] = [];
  let sampled = 0;
  for (const [at, master] of masters.entries())
    for (const [dbIndex, { keys }] of before[at]!) {
      if (dbIndex >= databaseCount) continue;
      await master.select(dbIndex);
      const sample = await sampleOf(master, keys, Math.ceil((sampleKeys * keys) / total.keys));
      sampled += sample.length;
      ofKeys.push(...(await keyDifferences(target, dbIndex, sample)));
    }
  const more =
    ofKeys.length > shownKeysMax ? [`${ofKeys.length - shownKeysMax} more sampled keys differ`] : [];
  return {
    differences: [...counts, ...ofKeys.slice(0, shownKeysMax), ...more],
    summary: `${counted(totalOf(found).keys, "key", "keys")}, ${totalOf(found).expires} with a TTL; values and expiry times of ${sampled} compared`,
  };
}

/** Keys expire on a source that is not paused, so the target's counts may lie between those `before` and `after`. */
function countDifferences(
  before: Counts,
  found: Counts,
  after: Counts,
  options: ComparisonOptions,
): string[] {
  const { skipsUnsupported, isScanned } = options;
  const differences: string[] = [];
  for (const dbIndex of [...new Set([...before.keys(), ...found.keys()])].sort((one, other) => one - other)) {
    const [first = noKeys, here = noKeys, last = noKeys] = [before, found, after].map((side) =>
      side.get(dbIndex),
    );
    const fits = (of: (count: KeyCount) => number): boolean =>
      of(here) <= Math.max(of(first), of(last)) &&
      (skipsUnsupported || of(here) >= Math.min(of(first), of(last)));
    // SCAN passes over keys that have expired and are still counted.
    if (fits(({ keys, expires }) => keys - expires) && (isScanned || fits(({ expires }) => expires)))
      continue;
    differences.push(
      `database ${dbIndex}: the source has ${counted(first.keys, "key", "keys")} (${first.expires} with a TTL), the cluster ${here.keys} (${here.expires})`,
    );
  }
  return differences;
}

/** About `wanted` of the `count` keys of the selected database. */
async function sampleOf(master: SourceClient, count: number, wanted: number): Promise<readonly DumpedKey[]> {
  const random = systemRandom();
  const keys = new Set<string>();
  const takesAll = wanted >= count;
  let cursor = "0";
  for (let steps = 0; steps < 2 * sampleKeys && (takesAll || keys.size < wanted); steps++) {
    const step = await master.scan(takesAll ? cursor : String(random.below(2 ** 31)), keysPerStep);
    for (const key of step.keys) keys.add(key);
    cursor = step.cursor;
    if (takesAll ? cursor === "0" : steps > (4 * wanted) / keysPerStep) break;
  }
  const sizes = await master.attempt([...keys].map((key) => ["MEMORY", "USAGE", key]));
  return dumpedKeys(
    master,
    [...keys].filter((_, at) => !isLarge(sizes[at])),
  );
}

function isLarge(size: ReplyValue | undefined): boolean {
  return size?.kind === "integer" && size.value > sampledBytesMax;
}

async function keyDifferences(
  target: FedShards,
  dbIndex: number,
  sample: readonly DumpedKey[],
): Promise<string[]> {
  const differences: string[] = [];
  for (const [index, shard] of target.shards.entries()) {
    // A value that vlot cannot read was left out.
    const own = sample.filter(({ key, value }) => value !== null && target.shardOf(key) === index);
    const commands = own.flatMap(({ key }) => [
      ["DUMP", key],
      ["PEXPIRETIME", key],
    ]);
    const replies = await shard.read(dbIndex, commands);
    for (const [at, expected] of own.entries()) {
      const difference = keyDifference(expected, replies[2 * at], replies[2 * at + 1]);
      if (difference !== null)
        differences.push(`database ${dbIndex}, key ${shownKey(expected.key)}: ${difference}`);
    }
  }
  return differences;
}

function keyDifference(
  expected: DumpedKey,
  dump: ReplyValue | undefined,
  expiry: ReplyValue | undefined,
): string | null {
  const value = valueIn(dump);
  if (value === null) return "missing in the cluster";
  if (contentsOf(value) !== contentsOf(expected.value!)) return "the values differ";
  const expireAtMs = expiry?.kind === "integer" && expiry.value >= 0 ? Number(expiry.value) : null;
  if (expireAtMs === null || expected.expireAtMs === null)
    return expireAtMs === expected.expireAtMs
      ? null
      : `only the ${expireAtMs === null ? "source" : "cluster"} has a TTL`;
  const gapMs = Math.abs(expireAtMs - expected.expireAtMs);
  const isEqual = gapMs <= (expected.isExact ? 0 : inexactExpiryMs) || expireAtMs > Number.MAX_SAFE_INTEGER;
  return isEqual ? null : `the expiry times differ by ${gapMs} ms`;
}

const scratch = new Keyspace(1).db(0);

/** Equal for equal contents, whatever their encoding. */
export function contentsOf(value: Value): string {
  const compared = recordOf(value).module?.compared;
  if (compared === "payload") return dumpOf(value, featureLevel) ?? "";
  if (compared !== undefined) return [...compared.textsOf(value)].join("\n");
  const digest = digestOfValue(scratch.set("", value));
  scratch.clear();
  return digest;
}

function sumOf(all: readonly Counts[]): Counts {
  const sums = new Map<number, KeyCount>();
  for (const [dbIndex, count] of all.flatMap((counts) => [...counts]))
    sums.set(dbIndex, added(sums.get(dbIndex) ?? noKeys, count));
  return sums;
}

function totalOf(counts: Counts): KeyCount {
  return [...counts.values()].reduce(added, noKeys);
}

function added(one: KeyCount, other: KeyCount): KeyCount {
  return { keys: one.keys + other.keys, expires: one.expires + other.expires };
}
