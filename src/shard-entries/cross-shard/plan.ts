// How a command or transaction on several shards is divided among them. The cheapest way that fits is taken:
//
//   split        every command stays on one shard, or splits by key (`DataCommand.split`)
//   conditional  one command whose parts depend on probes (`DataCommand.conditional`)
//   gathered     the other shards send their values to the home, which runs everything (gathering.ts)

import type { WatchedKey } from "../../engine/transactions/watch-tokens.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { isPinned, type Pins } from "../../shard-state/pins.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import { keyAccesses } from "../../engine/key-access.ts";
import type { CommandTable } from "../../engine/table.ts";
import { mayReachOtherKeys } from "../../engine/slots/attempts.ts";
import { type Conditional, unconditional } from "../../engine/slots/conditions.ts";
import { arrayReply } from "../../engine/slots/encoded-replies.ts";
import {
  type FoundCall,
  foundCalls,
  idOfKey,
  isScript,
  namedKeysOf,
  readsByPattern,
  usesAnyKey,
} from "../../engine/slots/footprint.ts";
import { routingKeysOf } from "../../engine/slots/named-keys.ts";
import {
  clusterWideSplitterOf,
  firstErrorOrFirst,
  type Layout,
  type Split,
} from "../../engine/slots/splits.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";
import type { NeedsDetails } from "./messages.ts";
import { boundary } from "./parts.ts";
import { keysReadBy } from "./stubs.ts";

export const transactionKeysMax = 100_000;
const argumentMegabytesMax = 256;

/** What a client has asked for: MULTI, or one command. */
export interface CrossShardTransaction {
  readonly watched: readonly WatchedKey[];
  readonly calls: readonly FoundCall[];
  /** The keys that its scripts and patterns have turned out to need. With these, it is gathered. */
  readonly undeclaredKeys?: readonly NamedKey[];
  /** If it has turned out to need all keys: as in `Prepare`. */
  readonly listings?: readonly NamedKey[];
  /** Which values its last round has needed. */
  readonly details?: NeedsDetails | null | undefined;
  /** For several transactions that commit together: how many of the calls each has. The reply is an array of their replies. */
  readonly callCounts?: readonly number[];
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
  /** The shards but the home whose steps may reach other keys. */
  readonly triedShardIds?: readonly ShardId[];
  /** As `Opening.isPipeline`. */
  readonly isPipeline?: boolean;
  /** One pop, on the shard that the probes choose. Only at the home can it still be refused for the size of its reply. */
  readonly isPop?: boolean;
}

export interface GatheringPlan {
  /** No other shard can be the home. */
  readonly isHomeFixed: boolean;
  /** Keys whose old values no command reads, by `idOfKey`. */
  readonly overwritten: ReadonlySet<string>;
  /** As in `Prepare`. */
  readonly listings: readonly NamedKey[] | null;
  /** Null if all values travel that are not overwritten. */
  readonly values: WantedValues | null;
}

/** By `idOfKey`. Any other key travels as a stub. */
export interface WantedValues {
  readonly certain: ReadonlySet<string>;
  /** The most likely first. */
  readonly guessed: ReadonlySet<string>;
}

export interface PlanOptions {
  /** The home that is wanted for a gathered transaction or a pop. */
  readonly home: ShardId | null;
  /** A transaction that lacks keys is rolled back, and gets them in its next round. */
  readonly hasRounds: boolean;
  /** Values travel only if they are needed. */
  readonly sendsStubs?: boolean;
}

/** Returns the text of an error if it cannot be run. */
export function planOf(
  commands: CommandTable,
  transaction: CrossShardTransaction,
  layout: Layout,
  options: PlanOptions,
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
  const onAllShards = calls.filter(
    (call) => clusterWideSplitterOf(call) !== undefined || call.command.changesAllShards === true,
  );
  const isClusterWide = onAllShards.length > 0 || transaction.listings !== undefined;
  if (isClusterWide && layout.owners.length === 0) return shardErrors.slotNotServed;
  const keyless = shares.keys().next().value ?? layout.own;
  const divided = undeclaredKeys === undefined ? divide(transaction, layout, keyless) : null;
  if (divided === null) {
    const canGather = onAllShards.every(
      ({ command }) =>
        options.hasRounds && command.usesAllKeys !== undefined && command.changesAllShards !== true,
    );
    if (!canGather) return crossShardErrors.needsAllKeys;
    for (const shardId of isClusterWide ? layout.owners : [keyless])
      shareOf(shares, shardId).isWhole = isClusterWide;
    const listings = transaction.listings ?? (isClusterWide ? [] : undefined);
    return gatheringPlan({ ...transaction, ...(listings && { listings }) }, layout, shares, options);
  }
  const reaching = new Set<ShardId>();
  for (const step of divided.steps) {
    const share = shareOf(shares, step.shardId);
    const [call] = foundCalls(commands, [step]);
    share.isWhole ||= call !== undefined && (usesAnyKey(call) || call.command.changesDefinitions === true);
    if (options.hasRounds && call !== undefined && mayReachOtherKeys(call)) reaching.add(step.shardId);
  }
  const sorted = sortedShares(shares);
  const [home = sorted.keys().next().value!, ...triedShardIds] = reaching;
  const plan = { ...divided, shares: sorted, home, triedShardIds, isClusterWide, gathering: null };
  if (divided.probes.length === 0 || calls[0]!.command.pop === undefined) return plan;
  // The keys behind the first one that exists were left out (coordination/cross-shard/blocking.ts).
  const popping =
    options.home !== null && shares.has(options.home) ? options.home : divided.probes.at(-1)!.shardId;
  return { ...plan, home: popping, isPop: true };
}

/** The pinned database to which a transaction is confined, if it has a command on all keys of that database; else null. */
export function pinnedDatabaseOf({ calls, watched }: CrossShardTransaction, pins: Pins): number | null {
  const onAllKeys = calls.filter(
    (call) => call.command.usesAllKeys !== undefined || clusterWideSplitterOf(call) !== undefined,
  );
  const dbIndex = onAllKeys[0]?.dbIndex ?? 0;
  if (
    !isPinned(pins, dbIndex) ||
    !onAllKeys.every(
      ({ command }) => command.usesAllKeys === "database" && command.readsEachSlot !== "cursor",
    )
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
function divide(
  { callCounts, calls }: CrossShardTransaction,
  layout: Layout,
  keyless: ShardId,
): Conditional | null {
  const splits = calls.map((call) => splitOf(call, layout, keyless));
  if (splits.every((split) => split !== null)) return unconditional(joinedAll(splits, callCounts));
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

/** As `joined`, and for several transactions with a boundary behind each, on each of its shards. */
function joinedAll(splits: readonly Split[], callCounts: readonly number[] | undefined): Split {
  if (callCounts === undefined) return joined(splits);
  let end = 0;
  return joined(
    callCounts.map((count): Split => {
      const { steps, merge } = joined(splits.slice(end, (end += count)));
      const shardIds = new Set(steps.map(({ shardId }) => shardId));
      return {
        steps: [...steps, ...Array.from(shardIds, (shardId) => ({ ...boundary, shardId, knownReply: "" }))],
        merge,
      };
    }),
  );
}

function gatheringPlan(
  transaction: CrossShardTransaction,
  layout: Layout,
  unsorted: ReadonlyMap<ShardId, Share>,
  { hasRounds, home: wantedHome, sendsStubs = false }: PlanOptions,
): Plan | string {
  const { callCounts, calls, listings, undeclaredKeys } = transaction;
  const shares = sortedShares(unsorted);
  // Without rounds, SORT within MULTI reads the keys of its patterns where its own key is.
  const sorts = undeclaredKeys === undefined && !hasRounds ? calls.filter(readsByPattern) : [];
  const [fixed, ...others] = new Set(sorts.map((call) => layout.shardOf(namedKeysOf(call)[0]!)));
  if (others.length > 0) return crossShardErrors.needsAllKeys;
  const home =
    fixed ?? (wantedHome !== null && shares.has(wantedHome) ? wantedHome : shares.keys().next().value!);
  // Where no value travels, a script can use any key of the shard.
  shares.get(home)!.isWhole ||=
    fixed !== undefined || (shares.size === 1 && calls.some(isScript) && !hasRounds);
  const splits = calls.map(({ args, dbIndex }): Split => ({
    steps: [{ shardId: home, dbIndex, args }],
    merge: firstErrorOrFirst,
  }));
  const gathering = {
    isHomeFixed: fixed !== undefined,
    overwritten:
      sendsStubs || (hasRounds && calls.some(readsByPattern))
        ? new Set<string>()
        : overwrittenKeys(calls, undeclaredKeys ?? []),
    listings: listings ?? null,
    values: sendsStubs ? wantedValuesOf(transaction) : null,
  };
  return {
    ...unconditional(joinedAll(splits, callCounts)),
    shares,
    home,
    isClusterWide: listings !== undefined,
    gathering,
  };
}

/** Until a round has shown what a script reads, that may be any of its keys. */
function wantedValuesOf({ calls, details, undeclaredKeys = [] }: CrossShardTransaction): WantedValues {
  const ofScripts = details?.reads.slice(0, details.certainReadCount) ?? [];
  const certain = new Set([...calls.flatMap((call) => keysReadBy(call)), ...ofScripts].map(idOfKey));
  const possible = [...(details?.reads ?? undeclaredKeys), ...calls.filter(isScript).flatMap(namedKeysOf)];
  return { certain, guessed: new Set(possible.map(idOfKey).filter((id) => !certain.has(id))) };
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
