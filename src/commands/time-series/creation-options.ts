// The options of the commands that create or alter a series, and their configured defaults.

import { flatCopyOf } from "../../base/byte-strings.ts";
import { parseDouble } from "../../base/numbers/parse-double.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";
import type { Uint64 } from "../../base/numbers/uint64.ts";
import type { SeriesOptionName } from "../../config/time-series-options.ts";
import type { DataContext } from "../../engine/context.ts";
import { elementCommands } from "../../engine/effects/rebuilding.ts";
import {
  defaultDuplicatePolicy,
  hasDefaultSeriesOptions,
  seriesOption,
} from "../../engine/series-options.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Labels } from "../../values/collections/collection.ts";
import {
  chunkBytesMax,
  chunkBytesMin,
  defaultSettings,
  duplicatePolicies,
  type DuplicatePolicy,
  type Settings,
} from "../../values/time-series/settings.ts";
import { TimeSeries } from "../../values/time-series/time-series.ts";
import type { Compaction } from "./compaction.ts";
import { refuse, seriesErrors } from "./errors.ts";
import type { Words } from "./words.ts";

/** What a call gives. */
export interface CreationOptions {
  readonly labels: Labels | null;
  readonly settings: Partial<Settings>;
}

const policyWords = "BLOCK | FIRST | LAST | MIN | MAX | SUM";

/** The syntax of the options, with `more` before the labels. */
export function creationSyntax(more: { readonly encoding: boolean; readonly onDuplicate?: true }): string {
  return [
    "[RETENTION retention:int]",
    more.encoding ? "[ENCODING <COMPRESSED | UNCOMPRESSED>]" : "",
    `[CHUNK_SIZE size:int] [DUPLICATE_POLICY <${policyWords}>]`,
    more.onDuplicate ? `[ON_DUPLICATE <${policyWords}>]` : "",
    "[IGNORE <max-time-difference:int max-value-difference:double>] [LABELS <label label-value>...]",
  ].join(" ");
}

/** A series that is not stored yet. Throws the error reply for a bad option, here and below. */
export function newSeries({ keyspace }: DataContext, words: Words): TimeSeries {
  const { labels, settings } = readCreationOptions(words);
  return TimeSeries.create({ ...configuredSettings(keyspace), ...settings }, labels ?? []);
}

/** The settings of a series that is created without options. */
export function configuredSettings(keyspace: Keyspace): Settings {
  const count = (name: SeriesOptionName): Uint64 => {
    const value = parseInteger(seriesOption(keyspace, name)) ?? 0;
    return value < 0 ? 0 : value;
  };
  const chunkBytes = Number(count("ts-chunk-size-bytes"));
  return {
    retentionMs: count("ts-retention-policy"),
    chunkBytes: isChunkSize(chunkBytes) ? chunkBytes : defaultSettings.chunkBytes,
    isUncompressed: false,
    duplicatePolicy: defaultDuplicatePolicy(keyspace),
    ignoredMs: count("ts-ignore-max-time-diff"),
    ignoredDifference: Math.max(0, parseDouble(seriesOption(keyspace, "ts-ignore-max-val-diff")) ?? 0),
  };
}

/**
 * Adds the effects that create `series` in `key`, and the destinations of its rules, on a server with the default options.
 * False if the command itself does that.
 */
export function addCreationEffects(
  { dbIndex, effects, keyspace }: DataContext,
  key: string,
  { compactions, series }: { readonly compactions: readonly Compaction[]; readonly series: TimeSeries },
): boolean {
  if (!effects.isOn || hasDefaultSeriesOptions(keyspace)) return false;
  const destinations = compactions.map(({ destination, rule }) => [rule.destination, destination!] as const);
  for (const [name, value] of [...destinations, [key, series] as const])
    for (const args of elementCommands(name, value, keyspace.level)) effects.add(dbIndex, args);
  return true;
}

/** An option that is not given is left out, except for the encoding. */
export function readCreationOptions(words: Words): CreationOptions {
  const labels = readLabels(words);
  const sizes = { ...readRetention(words), ...readChunkSize(words), ...readEncoding(words) };
  const duplicatePolicy = readPolicy(words, "duplicate_policy");
  return {
    labels,
    settings: { ...sizes, ...(duplicatePolicy && { duplicatePolicy }), ...readIgnore(words) },
  };
}

/** Null if `option` is not given. */
export function readPolicy(words: Words, option: string): DuplicatePolicy | null {
  const at = words.find(option);
  if (at < 0) return null;
  const word = words.lower[at + 1] ?? refuse(seriesErrors.noPolicy);
  return (
    duplicatePolicies.find((policy) => policy === word && word !== "none") ?? refuse(seriesErrors.policy)
  );
}

function readLabels(words: Words): Labels | null {
  const { args } = words;
  const labels: Labels[number][] = [];
  if (!words.has("labels")) return null;
  for (let at = words.find("labels") + 1; at + 1 < args.length; at += 2) {
    const [name, value] = [args[at]!, args[at + 1]!];
    if (name === "" || value === "" || /[(),]/.test(value)) refuse(seriesErrors.labels);
    labels.push([flatCopyOf(name), flatCopyOf(value)]);
  }
  return labels;
}

function readRetention(words: Words): Partial<Settings> {
  if (!words.has("retention")) return {};
  const retentionMs = words.integerAt(words.find("retention") + 1) ?? refuse(seriesErrors.retention);
  return retentionMs < 0 ? refuse(seriesErrors.negativeRetention) : { retentionMs };
}

function readChunkSize(words: Words): Partial<Settings> {
  if (!words.has("chunk_size")) return {};
  const chunkBytes = Number(words.integerAt(words.find("chunk_size") + 1) ?? refuse(seriesErrors.chunkSize));
  return isChunkSize(chunkBytes) ? { chunkBytes } : refuse(seriesErrors.chunkSizeRange);
}

function isChunkSize(bytes: number): boolean {
  return bytes >= chunkBytesMin && bytes <= chunkBytesMax && bytes % 8 === 0;
}

/** Older clients send UNCOMPRESSED alone. */
function readEncoding(words: Words): Partial<Settings> {
  if (!words.has("encoding")) return { isUncompressed: words.has("uncompressed") };
  const word = words.after(words.find("encoding"));
  if (word !== "compressed" && word !== "uncompressed") refuse(seriesErrors.encoding);
  return { isUncompressed: word === "uncompressed" };
}

function readIgnore(words: Words): Partial<Settings> {
  const at = words.find("ignore");
  if (at < 0) return {};
  const ignoredMs = words.integerAt(at + 1) ?? refuse(seriesErrors.ignore);
  const ignoredDifference = words.doubleAt(at + 2) ?? refuse(seriesErrors.ignore);
  if (ignoredMs < 0 || ignoredDifference < 0) refuse(seriesErrors.negativeIgnore);
  return { ignoredMs, ignoredDifference };
}
