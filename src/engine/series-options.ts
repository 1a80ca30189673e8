// The `ts-*` options as logged commands see them. Both sources are replicated settings: the value from CONFIG SET, and without one the
// leader's own value, which it has written to the log (node/limits/leader-options.ts).

import { type SeriesOptionName, timeSeriesOptions } from "../config/time-series-options.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { duplicatePolicies, type DuplicatePolicy } from "../values/time-series/settings.ts";

type Settings = Pick<Keyspace, "settings">;

const defaults = new Map(timeSeriesOptions.map((row) => [row.name, row.default]));

/** The setting that has the leader's own value; "" is the same as none. */
export function leaderSettingOf(name: SeriesOptionName): string {
  return `leader:${name}`;
}

/** The text of the value in effect. */
export function seriesOption({ settings }: Settings, name: SeriesOptionName): string {
  return settings.get(name) ?? (settings.get(leaderSettingOf(name)) || defaults.get(name)!);
}

/** Whether every option has its default. */
export function hasDefaultSeriesOptions(keyspace: Settings): boolean {
  return timeSeriesOptions.every((row) => seriesOption(keyspace, row.name) === row.default);
}

/** `ts-duplicate-policy`. */
export function defaultDuplicatePolicy(keyspace: Settings): DuplicatePolicy {
  const text = seriesOption(keyspace, "ts-duplicate-policy");
  return duplicatePolicies.find((policy) => policy === text) ?? "block";
}
