// TS.CREATE, TS.ALTER, TS.DEL, TS.CREATERULE and TS.DELETERULE.

import { flatCopyOf } from "../../base/byte-strings.ts";
import type { DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { mayBeLinked } from "../../engine/slots/linked-keys.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { stepsPerChunk } from "../../values/time-series/reading.ts";
import { Rule, rulesMax } from "../../values/time-series/rule.ts";
import { timeMax } from "../../values/time-series/samples.ts";
import { ruleObjectBytes } from "../../values/time-series/time-series.ts";
import { compactDeleted, compactionsOf, drawForChange, isDestinationOf, noBacklog } from "./compaction.ts";
import { addCreationEffects, creationSyntax, newSeries, readCreationOptions } from "./creation-options.ts";
import { findSeries, seriesCommand, seriesIn } from "./definition.ts";
import { refuse, refuseAtLimit, seriesErrors, seriesLimitErrors } from "./errors.ts";
import { rulesInForce, sourceRuleOf } from "./links.ts";
import { readAggregation, readTimeRange } from "./range-options.ts";
import { Words } from "./words.ts";

const create = seriesCommand({
  name: "ts.create",
  summary: "Creates an empty time series.",
  flags: ["write", "denyoom"],
  categories: ["fast"],
  complexity: "O(L) with L labels",
  keys: ["RW insert"],
  syntax: `key ${creationSyntax({ encoding: true })}`,
  run(context, args) {
    const { db, dbIndex, effects, reply } = context;
    const series = newSeries(context, new Words(args));
    if (db.find(args[1]!) !== undefined) return reply.error(seriesErrors.exists);
    db.set(args[1]!, series);
    if (!addCreationEffects(context, args[1]!, { compactions: [], series })) effects.add(dbIndex, args);
    reply.ok();
  },
});

const alter = seriesCommand({
  name: "ts.alter",
  summary: "Changes the given options of a series. LABELS replaces all its labels.",
  flags: ["write", "denyoom"],
  complexity: "O(L) with L old and new labels",
  syntax: `key ${creationSyntax({ encoding: false })}`,
  effects: "as-called",
  run(context, args) {
    const { budget, db, reply } = context;
    const { labels, settings } = readCreationOptions(new Words(args));
    const entry = findSeries(context, args[1]!);
    const series = entry.value;
    if (labels !== null) budget.spend(series.labels.length * stepsPerChunk);
    series.settings = { ...series.settings, ...settings, isUncompressed: series.settings.isUncompressed };
    if (labels !== null) {
      series.labels = labels;
      db.labels.add(entry.row);
    }
    db.changed(entry);
    reply.ok();
  },
});

const remove = seriesCommand({
  name: "ts.del",
  summary: "Deletes the samples of a series in a range of time, and updates the buckets of its rules.",
  since: "1.6.0",
  flags: ["write"],
  complexity: "O(C) with C chunks in the range, and the samples of the chunks and buckets at its ends",
  keys: ["RW delete"],
  syntax: "key from to",
  readsLinkedKeys: true,
  run: deleteSamples,
});

const createRule = seriesCommand({
  name: "ts.createrule",
  summary: "Adds a rule that aggregates the samples of a series into another, bucket by bucket.",
  flags: ["write", "fast"],
  complexity: "O(R) with R rules",
  keys: ["RW access update", "RW access update"],
  syntax: "source:key destination:key AGGREGATION aggregator duration:int [alignment:int]",
  arity: -5,
  effects: "as-called",
  run(context, args) {
    const { db, reply } = context;
    const [, key = "", destinationKey = ""] = args;
    const rule = readRule(new Words(args));
    if (key === destinationKey) refuse(seriesErrors.sameKey);
    const source = findSeries(context, key);
    if (sourceRuleOf(context, key, source.value) !== undefined) refuse(seriesErrors.sourceHasSource);
    const destination = findSeries(context, destinationKey);
    if (rulesInForce(context, destinationKey, destination.value).length > 0)
      refuse(seriesErrors.destinationHasRules);
    if (sourceRuleOf(context, destinationKey, destination.value) !== undefined)
      refuse(seriesErrors.destinationHasSource);
    if (!mayBeLinked(context, key, destinationKey)) refuse(crossShardErrors.linksNeedOneSlot);
    const rules = rulesInForce(context, key, source.value);
    if (rules.length >= rulesMax) refuseAtLimit(seriesLimitErrors.rules);
    context.budget.grow(ruleObjectBytes + key.length + destinationKey.length);
    source.value.setLinks([...rules, rule], null);
    destination.value.setLinks([], flatCopyOf(key));
    db.changed(source, "ts.createrule:src");
    db.changed(destination, "ts.createrule:dest");
    reply.ok();
  },
});

const deleteRule = seriesCommand({
  name: "ts.deleterule",
  summary: "Removes a compaction rule. Its destination keeps its samples.",
  flags: ["write"],
  categories: ["fast"],
  complexity: "O(R) with R rules",
  keys: ["RW update", "RW update"],
  syntax: "source:key destination:key",
  run(context, args) {
    const { budget, db, dbIndex, effects, reply } = context;
    const [, key = "", destinationKey = ""] = args;
    const [source, destination] = [db.find(key), db.find(destinationKey)];
    const [from, to] = [seriesIn(source), seriesIn(destination)];
    const rules = from?.rules ?? [];
    budget.spend(rules.length);
    const others = rules.filter((rule) => rule.destination !== destinationKey);
    const isInForce = others.length < rules.length && isDestinationOf(key, to);
    // Either half of a rule is removed without the other too: on another shard, its series cannot see that the rule has ended.
    if (others.length < rules.length) {
      from!.setLinks(others, from!.source);
      db.changed(source!, isInForce ? "ts.deleterule:src" : "");
    }
    if (to?.source === key) {
      to.setLinks(to.rules, null);
      db.changed(destination!, isInForce ? "ts.deleterule:dest" : "");
    }
    if (from === undefined)
      return reply.error(source === undefined ? seriesErrors.noKey : seriesErrors.wrongType);
    if (!isInForce) return reply.error(seriesErrors.noRule);
    effects.add(dbIndex, args);
    reply.ok();
  },
});

export const seriesManagementCommands: readonly DataCommand[] = [
  create,
  alter,
  remove,
  createRule,
  deleteRule,
];

function deleteSamples(context: DataContext, args: readonly string[]): void {
  const { budget, db, dbIndex, effects, reply } = context;
  const { first, last } = readTimeRange(new Words(args), 2);
  const entry = findSeries(context, args[1]!);
  const series = entry.value;
  const compactions = compactionsOf(context, "ts.del", args[1]!, series);
  const latest = series.lastTime;
  if (compactions.some(({ destination, rule }) => destination && rule.startOf(first) < series.retainedFrom))
    refuse(seriesErrors.deletesExpired);
  if (first > last) return reply.integer(0);
  // The buckets at both ends, the open one, and the one before it.
  const previous = compactions.map(
    ({ destination }) => destination?.chunks.chunkFor(first - 1).end.time ?? 0,
  );
  for (const time of [first, last, latest]) drawForChange(budget, { compactions, series }, time, noBacklog);
  for (const [at, compaction] of compactions.entries()) {
    drawForChange(budget, { compactions: [compaction], series }, previous[at]!, noBacklog);
    for (const _ of compaction.destination?.chunks.between(first, last) ?? []) budget.spend(stepsPerChunk);
  }
  for (const _ of series.chunks.between(first, last)) budget.spend(stepsPerChunk);
  if (last >= latest) drawForChange(budget, { compactions: [], series }, latest + 1, noBacklog);
  const count = series.deleteRange(first, last);
  // As in Redis, rules compute the buckets in the range again even if no sample was there. They may then cover samples that are older than the rule.
  if (count > 0 || compactions.length > 0) {
    effects.add(dbIndex, args);
    for (const compaction of compactions)
      compactDeleted(context, compaction, series, { first, last, latest });
    db.changed(entry);
  }
  reply.integer(count);
}

function readRule(words: Words): Rule {
  const { args } = words;
  if (args.length !== 6 && args.length !== 7) words.refuseArity();
  const { at, aggregations, durationMs } = readAggregation(words) ?? words.refuseArity();
  const alignment = args.length === 6 ? 0 : (words.timeAt(at + 3) ?? refuse(seriesErrors.ruleAlignment));
  if (aggregations.length > 1) refuse(seriesErrors.ruleAggregations);
  if (alignment > timeMax) refuseAtLimit(seriesLimitErrors.time);
  return new Rule(flatCopyOf(args[2]!), aggregations[0]!, durationMs, Number(alignment));
}
