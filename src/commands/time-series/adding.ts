// TS.ADD, TS.MADD, TS.INCRBY and TS.DECRBY.

import type { Arguments } from "../../base/argument-views.ts";
import { asString, byteAt, type ByteString, equalsString } from "../../base/byte-range.ts";
import { parseShortDecimal } from "../../base/numbers/parse-double.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { type DataCommand, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { defaultDuplicatePolicy } from "../../engine/series-options.ts";
import { arrayReply, elementsIn, errorReply, isErrorReply } from "../../engine/slots/encoded-replies.ts";
import { keysByShard, type Splitter, stepsByShard } from "../../engine/slots/splits.ts";
import { errorFor } from "../../resp/errors.ts";
import { type Sample, timeMax } from "../../values/time-series/samples.ts";
import type { DuplicatePolicy } from "../../values/time-series/settings.ts";
import { TimeSeries } from "../../values/time-series/time-series.ts";
import { holds } from "../typed-entry.ts";
import { addAutomaticRules } from "./automatic-rules.ts";
import { BucketWrites } from "./bucket-writes.ts";
import {
  type Backlog,
  compactAppended,
  compactChanged,
  type Compaction,
  compactionsOf,
  drawForChange,
  noBacklog,
  noCompactions,
  stepsOfAppend,
} from "./compaction.ts";
import { addCreationEffects, creationSyntax, newSeries, readPolicy } from "./creation-options.ts";
import { seriesCommand, type SeriesEntry, seriesIn } from "./definition.ts";
import { refuse, refuseAtLimit, seriesErrors, seriesLimitErrors } from "./errors.ts";
import { Words } from "./words.ts";

/** A sample on its way into a series. */
interface Addition {
  readonly series: TimeSeries;
  readonly compactions: readonly Compaction[];
  readonly time: number;
  readonly value: number;
  readonly policy: DuplicatePolicy;
  /** Null while no effects are recorded. */
  readonly effect: readonly string[] | null;
}

/** A series that TS.MADD names, with what is known of the call's samples for it so far. */
interface Batch extends Pick<Addition, "compactions" | "series"> {
  readonly entry: SeriesEntry;
  count: number;
  lastTime: number;
}

const flags = ["write", "denyoom"] as const;
const complexity = "O(R) per sample with R rules; a sample out of order rewrites its chunk and its buckets";
/** A value is a number as in JSON, or NaN. */
const numberForm = /^-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:e[+-]?[0-9]+)?$/i;
const nanForm = /^[+-]?nan$/i;
const [minus, point, zero] = [0x2d, 0x2e, 0x30];

const add = seriesCommand({
  name: "ts.add",
  summary: "Stores a sample, and returns its timestamp. A missing key gets a series with the given options.",
  flags,
  complexity,
  keys: ["RW insert"],
  syntax: `key timestamp value:double ${creationSyntax({ encoding: true, onDuplicate: true })}`,
  ...onBytes(addOne),
});

const splitBySeries: Splitter = (call, layout) => {
  const { args } = call;
  if (args.length % 3 !== 1) return { steps: [], merge: () => errorReply(errorFor.wrongArity("ts.madd")) };
  return {
    steps: stepsByShard(call, layout, (all) => [args[0]!, ...all.flatMap((at) => args.slice(at, at + 3))]),
    merge(replies) {
      const elements: string[] = [];
      for (const [step, positions] of [...keysByShard(call, layout).values()].entries()) {
        const reply = replies[step]!;
        const found = elementsIn(reply);
        for (const [at, position] of positions.entries())
          elements[(position - 1) / 3] = isErrorReply(reply) ? reply : found[at]!;
      }
      return arrayReply(elements);
    },
  };
};

const addMany = seriesCommand({
  name: "ts.madd",
  summary: "Stores samples in series that exist, and returns a timestamp or an error for each.",
  flags,
  complexity,
  keys: ["RW insert"],
  syntax: "data=<key timestamp value:double>...",
  event: "ts.add",
  split: splitBySeries,
  replayOn({ args }, key, value) {
    if (!(value instanceof TimeSeries) || value.source !== null) return null;
    return [
      args[0]!,
      ...args.flatMap((arg, at) => (at % 3 === 1 && arg === key ? args.slice(at, at + 3) : [])),
    ];
  },
  run: addAll,
});

const increments = (["incrby", "decrby"] as const).map((name) =>
  seriesCommand({
    name: `ts.${name}`,
    summary: `Stores a sample that is ${name === "incrby" ? "greater" : "less"} than the latest one by a given amount; creates the key if need be.`,
    flags,
    complexity: "O(R) with R rules",
    syntax: `key amount:double [TIMESTAMP timestamp] ${creationSyntax({ encoding: true })}`,
    run: (context, args) => increment(context, args, name === "incrby" ? 1 : -1),
  }),
);

export const seriesAddingCommands: readonly DataCommand[] = [add, addMany, ...increments];

function addOne(context: DataContext, args: Arguments): void {
  const { db, effects, reply } = context;
  const key = args[1]!;
  const value = readValue(args[3]!);
  if (value === null) return reply.error(seriesErrors.value);
  const time = readTime(context, args[2]!);
  if (typeof time === "string") return reply.error(time);
  const entry = db.find(key);
  if (entry !== undefined && !holds(entry, TimeSeries)) return reply.error(seriesErrors.notSeries);
  if (entry === undefined) {
    const texts = args.map(asString);
    const series = newSeries(context, new Words(texts));
    return create(context, texts.with(2, String(time)), series, { time, value });
  }
  const series = entry.value;
  const given = args.length > 4 ? readPolicy(new Words(args.map(asString)), "on_duplicate") : null;
  const policy = given ?? policyOf(context, series);
  const compactions =
    series.rules.length === 0 ? noCompactions : compactionsOf(context, "ts.add", asString(key), series);
  const effect = effects.isOn ? effectOf(args.map(asString).with(2, String(time)), series, policy) : null;
  const isPlain = compactions === noCompactions && effect === null && series.isAfterLast(time);
  if (isPlain && !series.ignores(time, value, policy)) {
    series.put(time, value, policy);
    reply.integer(time);
  } else {
    const addition = { series, compactions, time, value, policy, effect };
    draw(context, addition, series.isAfterLast(time), noBacklog);
    if (!store(context, addition)) return;
  }
  db.changed(entry);
}

/** Stores a new series with its first sample and its automatic rules, and replies. `args` is the call, with the sample's time. */
function create(context: DataContext, args: readonly string[], series: TimeSeries, sample: Sample): void {
  const { db, effects } = context;
  const [command, key] = [args[0]!.toLowerCase(), args[1]!];
  const compactions = addAutomaticRules(context, command, key, series);
  const addition: Addition = { series, compactions, ...sample, policy: "block", effect: null };
  draw(context, addition, true, noBacklog);
  for (const { destination, rule } of compactions) db.set(rule.destination, destination!, "");
  // For a key that exists, TS.ADD reads other options.
  const effect = addCreationEffects(context, key, addition) && command === "ts.add" ? args.slice(0, 4) : args;
  store(context, { ...addition, effect: effects.isOn ? effect : null });
  db.set(key, series);
}

function policyOf({ keyspace }: DataContext, { settings }: TimeSeries): DuplicatePolicy {
  return settings.duplicatePolicy === "none" ? defaultDuplicatePolicy(keyspace) : settings.duplicatePolicy;
}

/** `call` adds one sample. Another server cannot know a policy that comes from `ts-duplicate-policy`. */
function effectOf(call: readonly string[], series: TimeSeries, policy: DuplicatePolicy): readonly string[] {
  if (series.settings.duplicatePolicy !== "none") return call;
  return ["TS.ADD", ...call.slice(1, 4), "ON_DUPLICATE", policy.toUpperCase()];
}

/** All work is drawn from the budget first, so that a call beyond the limit stores none of its samples. */
function addAll(context: DataContext, args: readonly string[]): void {
  const { db, reply } = context;
  if (args.length % 3 !== 1) return reply.error(errorFor.wrongArity("ts.madd"));
  const batches = new Map<string, Batch | null>();
  for (let at = 1; at < args.length; at += 3)
    if (!batches.has(args[at]!)) batches.set(args[at]!, batchFor(context, args[at]!));
  const namesDestination = batches.values().some((batch) => batch !== null && batch.series.source !== null);
  const planned: (readonly [SeriesEntry, Addition] | string)[] = [];
  const writes = new BucketWrites();
  for (let at = 1; at < args.length; at += 3) {
    const batch = batches.get(args[at]!) ?? null;
    const value = readValue(args[at + 2]!);
    const time = readTime(context, args[at + 1]!);
    if (value === null) planned.push(seriesErrors.value);
    else if (typeof time === "string" || batch === null)
      planned.push(typeof time === "string" ? time : seriesErrors.notSeries);
    else {
      const { compactions, series } = batch;
      const policy = policyOf(context, series);
      const effect = context.effects.isOn
        ? effectOf(["TS.MADD", args[at]!, String(time), args[at + 2]!], series, policy)
        : null;
      const addition = { series, compactions, time, value, policy, effect };
      // A rule may have written a later sample to a destination by then.
      const isAppended = time > batch.lastTime && (series.source === null || !batches.has(series.source));
      const destination = namesDestination ? planned.length : 0;
      writes.add(compactions, time, isAppended, batch.count === 0 ? null : batch.lastTime);
      draw(context, addition, isAppended, { source: Math.max(batch.count++, destination), destination });
      batch.lastTime = Math.max(batch.lastTime, time);
      planned.push([batch.entry, addition]);
    }
  }
  writes.limit(
    context,
    batches.values().flatMap((batch) => batch?.compactions ?? []),
  );
  reply.array(planned.length);
  for (const each of planned) {
    if (typeof each === "string") reply.error(each);
    else if (store(context, each[1])) db.changed(each[0]);
  }
}

function batchFor(context: DataContext, key: string): Batch | null {
  const entry = context.db.find(key);
  const series = seriesIn(entry);
  if (series === undefined) return null;
  const compactions = compactionsOf(context, "ts.madd", key, series);
  const lastTime = series.size === 0 ? -1 : series.lastTime;
  return { entry: entry as SeriesEntry, series, compactions, count: 0, lastTime };
}

function increment(context: DataContext, args: readonly string[], sign: 1 | -1): void {
  const { db, effects } = context;
  const words = new Words(args);
  const key = args[1]!;
  const entry = db.find(key);
  if (entry !== undefined && !holds(entry, TimeSeries)) refuse(seriesErrors.wrongType);
  const amount = words.doubleAt(2) ?? refuse(seriesErrors.increment);
  const timeAt = words.find("timestamp") + 1;
  const timeText = timeAt === 0 ? "*" : (args[timeAt] ?? "");
  const given = readTime(context, timeText);
  if (typeof given === "string") refuse(given === seriesErrors.negativeTime ? seriesErrors.time : given);
  const series = entry === undefined ? newSeries(context, words) : entry.value;
  // Redis replicates this command without the time that it has used.
  const time = context.isImported && timeText === "*" ? Math.max(given, series.lastTime) : given;
  if (time < series.lastTime) refuse(seriesErrors.incrementTime);
  if (Number.isNaN(series.lastValue)) refuse(seriesErrors.incrementNaN);
  const timed = timeAt === 0 ? args.toSpliced(3, 0, "TIMESTAMP", `${time}`) : args.with(timeAt, `${time}`);
  const value = series.lastValue + sign * amount;
  if (entry === undefined) return create(context, timed, series, { time, value });
  const addition: Addition = {
    series,
    compactions: compactionsOf(context, words.lower[0]!, key, series),
    time,
    value,
    policy: "last",
    effect: effects.isOn ? timed : null,
  };
  draw(context, addition, series.isAfterLast(time), noBacklog);
  if (store(context, addition)) db.changed(entry);
}

/** Throws BudgetError. */
function draw(context: DataContext, addition: Addition, isAppended: boolean, backlog: Backlog): void {
  const { compactions, time } = addition;
  if (compactions.length > 0) context.budget.spend(stepsOfAppend(compactions, time, backlog));
  if (!isAppended) drawForChange(context.budget, addition, time, backlog);
}

/** Stores the sample, applies the rules, and replies. True if the series has changed. */
function store(context: DataContext, addition: Addition): boolean {
  const { compactions, effect, policy, series, time, value } = addition;
  const { reply } = context;
  const isAppended = series.isAfterLast(time);
  if (time < series.retainedFrom) return (reply.error(seriesErrors.tooOld), false);
  if (series.ignores(time, value, policy)) return (reply.integer(series.lastTime), false);
  if (series.put(time, value, policy) === null) return (reply.error(seriesErrors.duplicate), false);
  if (effect !== null) context.effects.add(context.dbIndex, effect);
  if (isAppended) compactAppended(context, compactions, addition);
  else for (const compaction of compactions) compactChanged(context, compaction, series, time);
  reply.integer(time);
  return true;
}

/** The time, or the error reply. From feature level 20 on, a time beyond the limit throws BudgetError, so that TS.MADD stores no other sample. */
function readTime({ keyspace, nowMs }: DataContext, text: ByteString): number | string {
  const time = equalsString(text, "*") ? Math.floor(nowMs) : parseInteger(text);
  if (time === null) return seriesErrors.time;
  if (time < 0) return seriesErrors.negativeTime;
  if (time <= timeMax) return Number(time);
  return keyspace.rules.undoesOperations ? refuseAtLimit(seriesLimitErrors.time) : seriesLimitErrors.time;
}

/** Null if the text is no value. */
function readValue(text: ByteString): number | null {
  const short = parseShortDecimal(text);
  if (short === short) {
    const first = byteAt(text, 0) === minus ? 1 : 0;
    const hasLeadingZero =
      byteAt(text, first) === zero && first + 1 < text.length && byteAt(text, first + 1) !== point;
    const lacksDigit = byteAt(text, first) === point || byteAt(text, text.length - 1) === point;
    return hasLeadingZero || lacksDigit ? null : short;
  }
  const string = asString(text);
  if (nanForm.test(string)) return NaN;
  return numberForm.test(string) && Number.isFinite(Number(string)) ? Number(string) : null;
}
