// The rules and destinations that `ts-compaction-policy` gives to a series that is created by its first sample.

import { flatCopyOf } from "../../base/byte-strings.ts";
import { copiedByte } from "../../base/step-costs.ts";
import { parseCompactionPolicy, type PolicyRule } from "../../config/time-series-options.ts";
import type { DataContext } from "../../engine/context.ts";
import { checkMemoryFor } from "../../engine/limits/memory-guard.ts";
import { seriesOption } from "../../engine/series-options.ts";
import { mayBeLinked, requireNewLink } from "../../engine/slots/linked-keys.ts";
import { aggregationNamed } from "../../values/time-series/aggregations.ts";
import { stepsPerChunk } from "../../values/time-series/reading.ts";
import { Rule } from "../../values/time-series/rule.ts";
import { defaultSettings, type Settings } from "../../values/time-series/settings.ts";
import { TimeSeries } from "../../values/time-series/time-series.ts";
import type { Compaction } from "./compaction.ts";
import { configuredSettings } from "./creation-options.ts";
import { mayUseKeys } from "./definition.ts";
import { refuse, refuseAtLimit, seriesLimitErrors } from "./errors.ts";

const stepsPerDestination = 1000;

/**
 * Gives the rules to `series`, which `command` is about to store in `key`, and returns them with their destinations, which are not stored
 * either. As in Redis, a rule is left out if its destination's key exists. Throws the error reply.
 */
export function addAutomaticRules(
  context: DataContext,
  command: string,
  key: string,
  series: TimeSeries,
): readonly Compaction[] {
  const { budget, keyspace } = context;
  const policy = parseCompactionPolicy(seriesOption(keyspace, "ts-compaction-policy")) ?? [];
  if (policy.length === 0) return [];
  const bytes = series.dataBytes + 2 * key.length;
  budget.spend(
    policy.length * (stepsPerDestination + series.labels.length * stepsPerChunk + bytes * copiedByte),
  );
  budget.reserve(policy.length * bytes);
  const rules = Map.groupBy(policy, (rule) => nameOf(key, rule));
  const names = inSlotOf(context, key, [...rules.keys()]);
  if (!mayUseKeys(context, [command, key], names, { reads: false, writes: true }))
    refuseAtLimit(seriesLimitErrors.unwritable);
  const settings: Settings = {
    ...defaultSettings,
    chunkBytes: configuredSettings(keyspace).chunkBytes,
    isUncompressed: seriesOption(keyspace, "ts-encoding") === "uncompressed",
    duplicatePolicy: "none",
  };
  const source = flatCopyOf(key);
  const compactions = names
    .filter((name) => requireNewLink(context, key, name) === undefined)
    .map((name) => {
      const { aggregation, alignmentMs, durationMs, retentionMs } = rules.get(name)![0]!;
      const destination = TimeSeries.create({ ...settings, retentionMs }, [
        ...series.labels,
        ["aggregation", aggregation.toUpperCase()],
        ["time_bucket", String(durationMs)],
      ]);
      destination.setLinks([], source);
      const rule = new Rule(flatCopyOf(name), aggregationNamed(aggregation)!, durationMs, alignmentMs);
      return { rule, destination };
    });
  checkMemoryFor(
    context,
    compactions.reduce((sum, { destination }) => sum + destination.dataBytes, 0),
  );
  series.setLinks(
    compactions.map(({ rule }) => rule),
    null,
  );
  return compactions;
}

function nameOf(key: string, { aggregation, alignmentMs, durationMs }: PolicyRule): string {
  return `${key}_${aggregation.toUpperCase()}_${durationMs}${alignmentMs === 0 ? "" : `_${alignmentMs}`}`;
}

/**
 * The destinations that are in the slot of `key`. Redis Cluster leaves out the others, without an error.
 * Here a client gets an error; only a command of a live import, which cannot be refused any more, runs without those rules.
 */
function inSlotOf(context: DataContext, key: string, names: readonly string[]): readonly string[] {
  const usable = names.filter((name) => mayBeLinked(context, key, name));
  if (usable.length === names.length) return usable;
  if (!context.isImported) refuse(seriesLimitErrors.policyAcrossSlots);
  context.log(
    "warning",
    "A new time series lacks rules of ts-compaction-policy, because their destinations would be in other slots. Give its key a {hash tag}",
  );
  return usable;
}
