// How a command or transaction on several shards is divided among them. The cheapest way that fits is taken:
//
//   split        every command stays on one shard, or splits by key (`DataCommand.split`)
//   conditional  one command whose parts depend on probes (`DataCommand.conditional`)
//   gathered     the other shards send their values to the home, which runs everything (gathering.ts)

import type { WatchedKey } from "../../../engine/transactions/watch-tokens.ts";
import { crossShardErrors } from "../../../resp/cross-shard-errors.ts";
import { shardErrors } from "../../../resp/shard-errors.ts";
import { isPinned, type Pins } from "../../state/pins.ts";
import type { ShardId } from "../../state/slot-table.ts";
import { keyAccesses } from "../../../engine/key-access.ts";
import type { CommandTable } from "../../../engine/table.ts";
import { type Conditional, unconditional } from "../../../engine/slots/conditions.ts";
import { arrayReply } from "../../../engine/slots/encoded-replies.ts";
import {
  type FoundCall,
  foundCalls,
  idOfKey,
  isScript,
  namedKeysOf,
  readsByPattern,
  usesAnyKey,
} from "../../../engine/slots/footprint.ts";
import { routingKeysOf } from "../../../engine/slots/named-keys.ts";
import { clusterWideSplitterOf, type Layout, type Split, type Step } from "../../../engine/slots/splits.ts";
import type { NamedKey } from "../../../engine/slots/text-lists.ts";

export const transactionKeysMax = 100_000;
const argumentMegabytesMax = 256;

/** What a client has asked for: MULTI, or one command. */
export interface CrossShardTransaction {
  readonly watched: readonly WatchedKey[];
  readonly calls: readonly FoundCall[];
  /** For one SORT, all keys that its patterns name; for one script, the keys that it has turned out to need. */
  readonly undeclaredKeys?: readonly NamedKey[];
}

/** What one shard has to lock, check and send. */
export interface Share {
  /** By `idOfKey`. */
  readonly keys: Map<string, NamedKey>;
  isWhole: boolean;
  readonly watched: WatchedKey[];
}

/** The replies that `decide(…).merge` gives are those of EXEC. */
export interface Plan extends Conditional {
  /** In the order in which they are locked, which is the same for all coordinators. */
  readonly shares: ReadonlyMap<ShardId, Share>;
  readonly home: ShardId;
  /** All shards that own slots must take part. */
  readonly isClusterWide: boolean;
  /** For a gathered transaction, whose steps are all the home's; else null. */
  readonly gathering: GatheringPlan | null;
  /** As `Opening.isPipeline`. */
  readonly isPipeline?: boolean;
}

export interface GatheringPlan {
  /** No other shard can be the home. */
  readonly isHomeFixed: boolean;
  /** Keys whose old values no command looks at, by `idOfKey`. */
  readonly overwritten: ReadonlySet<string>;
}

/** `wantedHome` counts for a gathered transaction. Returns the text of an error if it cannot be run. */
export function planOf(
  commands: CommandTable,
  transaction: CrossShardTransaction,
  layout: Layout,
  wantedHome: ShardId | null,
): Plan | string {
  const { calls, watched, undeclaredKeys } = transaction;
  const keys = [
    ...calls.flatMap((call) => routingKeysOf(call, layout.pins)),
    ...watched,
    ...(undeclaredKeys ?? []),
  ];
  const refusal = refusalBySize(calls, keys.length);
  if (refusal !== null) return refusal;
  const shares = new Map<ShardId, Share>();
  for (const key of keys) shareOf(shares, layout.shardOf(key)).keys.set(idOfKey(key), key);
  for (const key of watched) shareOf(shares, layout.shardOf(key)).watched.push(key);
  if (shares.has("")) return shardErrors.slotNotServed;
  const isClusterWide = calls.some(
    (call) => clusterWideSplitterOf(call) !== undefined || call.command.changesAllShards === true,
  );
  if (isClusterWide && layout.owners.length === 0) return shardErrors.slotNotServed;
  const divided =
    undeclaredKeys === undefined ? divide(calls, layout, shares.keys().next().value ?? layout.own) : null;
  if (divided === null && isClusterWide) return crossShardErrors.needsAllKeys;
  if (divided === null) return gatheringPlan(transaction, layout, shares, wantedHome);
  for (const step of divided.steps) {
    const share = shareOf(shares, step.shardId);
    share.isWhole ||= foundCalls(commands, [step]).some(
      (call) => usesAnyKey(call) || call.command.changesDefinitions === true,
    );
  }
  const sorted = sortedShares(shares);
  return { ...divided, shares: sorted, home: sorted.keys().next().value!, isClusterWide, gathering: null };
}

/** The pinned database to which a transaction is confined, if it has a command on all keys of that database; else null. */
export function pinnedDatabaseOf({ calls, watched }: CrossShardTransaction, pins: Pins): number | null {
  const onAllKeys = calls.filter(
    (call) => call.command.usesAllKeys === true || clusterWideSplitterOf(call) !== undefined,
  );
  const dbIndex = onAllKeys[0]?.dbIndex ?? 0;
  if (
    !isPinned(pins, dbIndex) ||
    !onAllKeys.every(({ command }) => command.usesOneDatabase === true && command.readsEachSlot !== "cursor")
  )
    return null;
  const used = [...calls, ...calls.flatMap(namedKeysOf), ...watched];
  return used.every((each) => each.dbIndex === dbIndex) ? dbIndex : null;
}

function refusalBySize(calls: readonly FoundCall[], keyCount: number): string | null {
  if (keyCount > transactionKeysMax) return crossShardErrors.tooManyKeys(transactionKeysMax);
  let bytes = 0;
  for (const { args } of calls) for (const arg of args) bytes += arg.length;
  return bytes > argumentMegabytesMax * 1024 * 1024
    ? crossShardErrors.argumentsTooLarge(argumentMegabytesMax)
    : null;
}

/** The share of that shard, which is added if it is new. */
export function shareOf(shares: Map<ShardId, Share>, shardId: ShardId): Share {
  const share = shares.get(shardId) ?? { keys: new Map(), isWhole: false, watched: [] };
  shares.set(shardId, share);
  return share;
}

/** In the order in which all coordinators lock shards. */
export function sortedShares(shares: ReadonlyMap<ShardId, Share>): ReadonlyMap<ShardId, Share> {
  return new Map([...shares].sort(([one], [other]) => (one < other ? -1 : 1)));
}

/** Null if values have to travel. Commands without keys go to `keyless`. */
function divide(calls: readonly FoundCall[], layout: Layout, keyless: ShardId): Conditional | null {
  const splits = calls.map((call) => splitOf(call, layout, keyless));
  if (splits.every((split) => split !== null)) return unconditional(joined(splits));
  const [call, ...others] = calls;
  const conditional = others.length > 0 ? undefined : call!.command.conditional?.(call!, layout);
  if (conditional === undefined) return null;
  return {
    ...conditional,
    decide(probes) {
      const verdict = conditional.decide(probes);
      return { ...verdict, merge: (replies) => arrayReply([verdict.merge(replies)]) };
    },
  };
}

function splitOf(call: FoundCall, layout: Layout, keyless: ShardId): Split | null {
  const { command, args, dbIndex } = call;
  if (command.changesAllShards === true) return null;
  const clusterWide = clusterWideSplitterOf(call);
  if (clusterWide !== undefined) return clusterWide(call, layout);
  const [shardId = keyless, ...others] = new Set(
    routingKeysOf(call, layout.pins).map((key) => layout.shardOf(key)),
  );
  if (others.length > 0) return command.split?.(call, layout) ?? null;
  return { steps: [{ shardId, dbIndex, args }], merge: ([reply]) => reply! };
}

function joined(splits: readonly Split[]): Split {
  return {
    steps: splits.flatMap(({ steps }) => steps),
    merge(replies) {
      let end = 0;
      return arrayReply(splits.map(({ steps, merge }) => merge(replies.slice(end, (end += steps.length)))));
    },
  };
}

function gatheringPlan(
  { calls, undeclaredKeys }: CrossShardTransaction,
  layout: Layout,
  unsorted: ReadonlyMap<ShardId, Share>,
  wantedHome: ShardId | null,
): Plan | string {
  const shares = sortedShares(unsorted);
  // Within MULTI, SORT reads the keys of its patterns where its own key is.
  const sorts = undeclaredKeys === undefined ? calls.filter(readsByPattern) : [];
  const [fixed, ...others] = new Set(sorts.map((call) => layout.shardOf(namedKeysOf(call)[0]!)));
  if (others.length > 0) return crossShardErrors.needsAllKeys;
  const home =
    fixed ?? (wantedHome !== null && shares.has(wantedHome) ? wantedHome : shares.keys().next().value!);
  // Where no value travels, a script can use any key of the shard.
  shares.get(home)!.isWhole = fixed !== undefined || (shares.size === 1 && calls.some(isScript));
  const steps = calls.map(({ args, dbIndex }): Step => ({ shardId: home, dbIndex, args }));
  const gathering = {
    isHomeFixed: fixed !== undefined,
    overwritten: overwrittenKeys(calls, undeclaredKeys ?? []),
  };
  return { ...unconditional({ steps, merge: arrayReply }), shares, home, isClusterWide: false, gathering };
}

function overwrittenKeys(
  calls: readonly FoundCall[],
  undeclaredKeys: readonly NamedKey[],
): ReadonlySet<string> {
  const [call, ...others] = calls;
  if (call === undefined || others.length > 0 || isScript(call)) return new Set();
  const { command, args } = call;
  const accesses = keyAccesses(command, args);
  const read = new Set(
    [...accesses.filter(({ flags }) => !flags.includes("OW")), ...undeclaredKeys].map(({ key }) => key),
  );
  return new Set(
    namedKeysOf(call)
      .filter(({ key }) => !read.has(key))
      .map(idOfKey),
  );
}
