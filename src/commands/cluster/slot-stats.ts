// CLUSTER SLOT-STATS: for the slots of this node's shard, how many keys they have and what the commands of this node's clients have cost.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { redis8Level } from "../../base/version.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { valkeyErrorFor, valkeyErrors } from "../../resp/valkey-errors.ts";
import { slotCount, type SlotRange, slotsOf } from "../../shard-state/slots.ts";
import { type LocalCommand, localCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { parseSlot } from "./scan-cursor.ts";
import { clusterFacts } from "./members.ts";

const slotStats = localCommand({
  ...clusterFacts,
  name: "cluster|slot-stats",
  needsData: true,
  summary:
    "Returns the number of keys and the traffic of slots, for a range of them or for those that rank first.",
  since: "8.2.0",
  level: redis8Level,
  complexity: "O(N) with N keys in the slots that are looked at",
  flags: ["loading", "stale"],
  syntax: `filter=<SLOTSRANGE <start-slot:int end-slot:int> |
    ORDERBY <metric [LIMIT limit:int] order=[ASC | DESC]>>`,
  tips: ["nondeterministic_output", "request_policy:all_shards"],
  run(context, args) {
    const { reply, cluster } = context;
    const keyCounts = new Float64Array(slotCount);
    const metrics = metricsOf(context, keyCounts);
    const query = readQuery(args, metrics);
    if (typeof query === "string") return reply.error(query);
    const { keyspace } = cluster;
    for (const database of keyspace?.databases ?? []) database.bySlot().countEachIn(query.range, keyCounts);
    const own = [...slotsOf([query.range])].filter(
      (slot) => keyspace !== null && (keyspace.shard?.table.isOwn(slot) ?? true),
    );
    const slots = query.ranking === null ? own : ranked(own, query.ranking);
    reply.array(slots.length);
    for (const slot of slots) {
      reply.array(2);
      reply.integer(slot);
      reply.map(metrics.size);
      for (const [name, values] of metrics) {
        reply.bulk(name);
        reply.integer(Math.floor(values[slot]!));
      }
    }
  },
});

export const slotStatsCommands: readonly LocalCommand[] = [slotStats];

/** By name, the value of each slot. */
type Metrics = ReadonlyMap<string, Float64Array>;

interface Ranking {
  readonly values: Float64Array;
  readonly limit: number;
  readonly isAscending: boolean;
}

interface Query {
  readonly range: SlotRange;
  readonly ranking: Ranking | null;
}

/** The metrics that are enabled. */
function metricsOf({ config, server }: LocalContext, keyCounts: Float64Array): Metrics {
  const metrics = new Map([["key-count", keyCounts]]);
  const enabled = config.get("cluster-slot-stats-enabled");
  const { bySlot } = server.traffic;
  if (bySlot === null) return metrics;
  if (/yes|cpu/i.test(enabled)) metrics.set("cpu-usec", bySlot.cpuMicros);
  if (/yes|net/i.test(enabled))
    metrics.set("network-bytes-in", bySlot.bytesIn).set("network-bytes-out", bySlot.bytesOut);
  return metrics;
}

/** The arguments from `args[2]` on; or the text of the error to answer. */
function readQuery(args: readonly string[], metrics: Metrics): Query | string {
  const word = args[2]!.toLowerCase();
  if (word === "orderby") {
    const ranking = readRanking(args, metrics);
    return typeof ranking === "string" ? ranking : { range: { first: 0, last: slotCount - 1 }, ranking };
  }
  if (word !== "slotsrange" || args.length !== 5) return errorFor.subcommandSyntax(args[0]!, args[1]!);
  const [first, last] = [parseSlot(args[3]!), parseSlot(args[4]!)];
  if (first === null || last === null) return shardErrors.slotOutOfRange;
  return first > last ? valkeyErrorFor.slotsReversed(first, last) : { range: { first, last }, ranking: null };
}

function readRanking(args: readonly string[], metrics: Metrics): Ranking | string {
  const values = metrics.get(args[3]!.toLowerCase());
  if (values === undefined) return valkeyErrors.slotMetricUnknown;
  let limit: number | null = null;
  let order: string | null = null;
  for (let at = 4; at < args.length; at++) {
    const option = args[at]!.toLowerCase();
    if (option === "limit" && at + 1 < args.length) {
      const count = parseInteger(args[++at]!);
      if (count === null || count < 1 || count > slotCount) return valkeyErrors.slotLimitOutOfRange;
      if (limit !== null) return valkeyErrors.slotFilterTwice;
      limit = Number(count);
    } else if (option === "asc" || option === "desc") {
      if (order !== null) return valkeyErrors.slotFilterTwice;
      order = option;
    } else return errors.syntax;
  }
  return { values, limit: limit ?? slotCount, isAscending: order === "asc" };
}

/** Among slots with equal values, the lower slot comes first. */
function ranked(slots: readonly number[], { values, limit, isAscending }: Ranking): readonly number[] {
  const sign = isAscending ? 1 : -1;
  return slots.toSorted((a, b) => sign * (Math.floor(values[a]!) - Math.floor(values[b]!))).slice(0, limit);
}
