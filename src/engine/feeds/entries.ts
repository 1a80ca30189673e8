// What the entries of a change feed say: the names of a command's changes, and the fields of each entry after its number.
// The limits here decide the results of log entries: changing one needs a feature level.

import { rulesAt } from "../../base/level-rules.ts";
import type { NamedChange, RecordedChange } from "../../keyspace/feeds/feeds.ts";
import type { ChangingCommand } from "../../keyspace/keyspace-observer.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { isPinned } from "../../shard-state/pins.ts";
import { formatSlots, rangesOf } from "../../shard-state/slots.ts";
import type { Effect } from "../effects/effect.ts";
import { eventsOf } from "../key-events.ts";
import { keysOf } from "../keys-of.ts";
import type { CommandTable } from "../table.ts";
import type { KeyResult, KeyResults } from "./key-results.ts";

const keyBytesMax = 64 * 1024;
const effectBytesMax = 64 * 1024;

export interface FeedEntry {
  /** Null for a change of whole databases, which every feed gets. */
  readonly key: string | null;
  readonly fields: readonly string[];
  /** For feeds with VALUES. */
  readonly effects: KeyResult;
  readonly dbIndex: number;
}

/** Adds the events of keyspace notifications, but `new`. A key whose changes have no such event gets one with the command's name. */
export function nameChanges(
  recorded: readonly RecordedChange[],
  command: ChangingCommand | null,
  named: NamedChange[],
): void {
  const from = named.length;
  const unnamed: RecordedChange[] = [];
  for (const each of recorded) {
    const { change, dbIndex, key } = each;
    const count = named.length;
    eventsOf(change, each.event, command, (_, event) => {
      if (event !== "new") named.push({ dbIndex, key, event });
    });
    if (named.length === count) unnamed.push(each);
  }
  if (unnamed.length === 0 || command === null) return;
  const seen = new Set(named.slice(from).map(({ dbIndex, key }) => `${dbIndex}:${key}`));
  for (const { dbIndex, key } of unnamed) {
    if (!seen.has(`${dbIndex}:${key}`)) named.push({ dbIndex, key, event: command.name });
    seen.add(`${dbIndex}:${key}`);
  }
}

/** The one entry for databases that a command has flushed or swapped. */
export function databaseEntry(
  keyspace: Keyspace,
  emptied: readonly number[],
  command: ChangingCommand | null,
): FeedEntry {
  const [dbIndex = 0, other = 0] = emptied;
  const entry = (args: readonly string[], ...fields: readonly string[]): FeedEntry => ({
    key: null,
    dbIndex,
    fields: ["event", args[0]!.toLowerCase(), ...fields],
    effects: [{ dbIndex, args }],
  });
  if (command?.swapsDatabases === true)
    return entry(
      ["SWAPDB", String(dbIndex), String(other)],
      "db",
      String(dbIndex),
      "other-db",
      String(other),
    );
  if (emptied.length > 1) return entry(["FLUSHALL"], ...slotFields(keyspace));
  return entry(
    ["FLUSHDB"],
    "db",
    String(dbIndex),
    ...(isPinned(keyspace.pins, dbIndex) ? [] : slotFields(keyspace)),
  );
}

/** By `SlotTable.runs`, which returns one array until the table changes. A transaction can flush very often. */
const slotFieldsByRuns = new WeakMap<object, readonly string[]>();

/** The fields `slots` and `prefixes`, if other shards have keys that a flush of this shard leaves. */
function slotFields(keyspace: Keyspace): readonly string[] {
  const { prefixes } = keyspace.pins;
  const fields = slotRangeFields(keyspace);
  if (fields.length === 0 || prefixes.length === 0) return fields;
  return [...fields, "prefixes", JSON.stringify(prefixes.map(({ prefix, slot }) => [prefix, slot]))];
}

function slotRangeFields({ level, shard }: Keyspace): readonly string[] {
  if (shard === null || !rulesAt(level).completesFeedEntries) return [];
  return slotFieldsByRuns.getOrInsertComputed(shard.table.runs(), () =>
    shard.table.runs().every(({ owner }) => owner === shard.id)
      ? []
      : ["slots", formatSlots(rangesOf((slot) => shard.table.isOwn(slot)))],
  );
}

/**
 * Each of `effects` goes to one entry of each key that it names, so that a consumer can repeat the effects of a key in order. `results` take
 * the place of an effect on several keys; they are null below feature level 15.
 */
export function keyEntries(
  named: readonly NamedChange[],
  effects: readonly Effect[],
  commands: CommandTable,
  results: KeyResults | null,
): FeedEntry[] {
  const sorted = effects.length === 0 ? null : sortedEffects(effects, commands, results);
  return named.map(({ dbIndex, key, event }) => {
    const keyFields = key.length > keyBytesMax ? ["key-omitted", String(key.length)] : ["key", key];
    const fields = ["event", event, "db", String(dbIndex), ...keyFields];
    const own = sorted?.byKey.get(key) ?? [];
    if (event === "expired" || event === "evicted") {
      if (own.at(-1)?.args[0] === "DEL") own.pop();
      return { key, dbIndex, fields, effects: [{ dbIndex, args: ["DEL", key] }] };
    }
    const rebuiltIn = event === "hexpired" ? undefined : sorted?.rebuilt.get(key);
    if (results !== null && rebuiltIn !== undefined && !rebuiltIn.includes(dbIndex)) {
      rebuiltIn.push(dbIndex);
      return { key, dbIndex, fields, effects: results.of(dbIndex, key, sorted!.isUnrepeatable) };
    }
    const taken = event === "hexpired" && own.at(-1)?.args[0] === "HDEL" ? own.splice(-1) : own.splice(0);
    return { key, dbIndex, fields, effects: taken.reverse() };
  });
}

/** The field `effect`, or `effect-omitted` with the size of the arguments; none if the entry has no effects. */
export function effectFields({ dbIndex, effects }: FeedEntry): readonly string[] {
  if (typeof effects === "number") return ["effect-omitted", String(effects)];
  if (effects.length === 0) return [];
  const calls: (readonly string[])[] = [];
  let selected = dbIndex;
  let sizeBytes = 0;
  for (const effect of effects) {
    if (effect.dbIndex !== selected) calls.push(["SELECT", String(effect.dbIndex)]);
    selected = effect.dbIndex;
    const { args } = effect;
    calls.push(args);
    // An empty argument takes memory too.
    for (const arg of args) sizeBytes += arg.length || 1;
  }
  return sizeBytes > effectBytesMax
    ? ["effect-omitted", String(sizeBytes)]
    : ["effect", JSON.stringify(calls)];
}

interface SortedEffects {
  /** The newest first. */
  readonly byKey: Map<string, Effect[]>;
  /** The keys that get their results instead, each with the databases in which it has got its result. */
  readonly rebuilt: Map<string, number[]>;
  /** They get them because of the command's random choices. */
  readonly isUnrepeatable: boolean;
}

function sortedEffects(
  effects: readonly Effect[],
  commands: CommandTable,
  results: KeyResults | null,
): SortedEffects {
  const byKey = new Map<string, Effect[]>();
  const rebuilt = new Map<string, number[]>();
  let isUnrepeatable = false;
  for (const effect of newestFirst(effects, commands, results)) {
    const { args, dbIndex } = effect;
    const found = commands.lookup(args);
    if (found.kind === "error" || found.command.scope !== "data") continue;
    const positions = keysOf(found.command, args);
    const spansDatabases = found.command.keysInDatabases !== undefined;
    isUnrepeatable ||= results?.isUnrepeatable(found.command) === true;
    const needsResults =
      results !== null &&
      (spansDatabases || isUnrepeatable || positions.some((at) => args[at] !== args[positions[0]!]));
    for (const at of positions.toReversed()) {
      const own = byKey.getOrInsert(args[at]!, []);
      const narrowed = found.command.effectOnKey?.(args, at);
      if (narrowed !== undefined) own.push({ dbIndex, args: narrowed });
      else if (needsResults) rebuilt.set(args[at]!, []);
      else if (own.at(-1) !== effect) own.push(effect);
    }
  }
  return { byKey, rebuilt, isUnrepeatable };
}

/** With each move split, and without a copy of the list, which may have a million effects. */
function* newestFirst(
  effects: readonly Effect[],
  commands: CommandTable,
  results: KeyResults | null,
): Generator<Effect, void, void> {
  for (let at = effects.length - 1; at >= 0; at--) {
    const parts = results?.split(effects[at]!, commands) ?? [effects[at]!];
    for (let part = parts.length - 1; part >= 0; part--) yield parts[part]!;
  }
}
