// Runs a whole transaction at its home, on the keys that have travelled there (gathering.ts).

import { errorFor, errors } from "../../resp/errors.ts";
import type { DataContext } from "../../engine/context.ts";
import { AllShardsView } from "../../engine/slots/all-shards-view.ts";
import { needsOtherShards, type Obstacle } from "../../engine/slots/attempts.ts";
import { type FoundCall, foundCalls, idOfKey, namedKeysOf } from "../../engine/slots/footprint.ts";
import { prefixToPin } from "../../engine/slots/missing-keys.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";
import type { InnerCall } from "../../engine/transactions/codec.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import { type Changes, Gathering } from "./gathering.ts";
import { fullShardLimit } from "./growth-limits.ts";
import type { AllKeys, Commit, GrowthLimit, Stub } from "./messages.ts";
import { type Finder, NeedsFinder } from "./needs.ts";
import { runCalls } from "./parts.ts";
import { type PartResult, scopeOf, type StoredPart } from "./stored-parts.ts";
import { prefixOfCalls, tooLargeError, travelBytesMax } from "./travelling-values.ts";
import { ValueNeedsFinder } from "./value-needs.ts";

export interface GatheredResult extends PartResult {
  /** The changes to the other shards' keys. */
  readonly changes: ReadonlyMap<ShardId, Changes>;
}

const noChanges: GatheredResult["changes"] = new Map();

/** Below feature level 16, where nothing is rolled back. */
export function runGathered(
  context: DataContext,
  part: StoredPart,
  atMs: number,
  { gathered }: Commit,
): GatheredResult {
  const { keyspace } = context;
  const { calls, protocol } = part;
  const found = foundCalls(context.commands, calls);
  keyspace.counters.prefixes.record(prefixOfCalls(keyspace, found), "travelled", keyspace.clockMs);
  const gathering = new Gathering(keyspace, gathered, part, found);
  const { refusalOf } = gathering;
  return context.within(
    { ...scopeOf(context, part, atMs, ""), refusalOf, isOneCommand: calls.length === 1 },
    () => {
      gathering.begin(context.effects);
      const replies = runCalls(context, calls, protocol);
      const isRefused = gathering.isOneStore && gathering.isTooLarge;
      const changes = isRefused ? noChanges : gathering.changes();
      gathering.end(context.effects);
      return { replies, changes, failure: isRefused ? tooLargeError(keyspace, found) : null };
    },
  );
}

/** One round of a transaction, which takes effect only if it has had all that it needed; `run` is called once. */
export class GatheredRound {
  readonly #context: DataContext;
  readonly #part: StoredPart;
  readonly #calls: readonly FoundCall[];
  readonly #allKeys: AllKeys | null;
  readonly #gathering: Gathering;
  /** Null for a round without stubs. */
  readonly #stubs: readonly Stub[] | null;
  readonly #readOnly: readonly NamedKey[];
  readonly #flushes: InnerCall[] = [];
  /** The keys of each shard that is short of space, and what may become of them. */
  readonly #limited: readonly (GrowthLimit & { readonly keys: readonly NamedKey[] })[];
  /** For each of those shards, the sizes of its keys at the start. */
  #startSizes: readonly (readonly number[])[] = [];
  /** As in `PartScope`. A shard whose machine is full lets its keys grow by little. */
  readonly #mayBeAboveMaxmemory: boolean;
  #view: AllShardsView | undefined;
  /** Set by `run`. */
  #finder!: Finder;

  constructor(
    context: DataContext,
    part: StoredPart,
    { allKeys, gathered, growthLimits, isFull, readOnly, stubs }: Commit,
  ) {
    this.#context = context;
    this.#part = isFull === true ? { ...part, caller: { ...part.caller, noMemory: true } } : part;
    // A coordinator of 0.19 tells only that some shard is full.
    const defaultLimit = isFull === true && (growthLimits?.size ?? 0) === 0 ? fullShardLimit : undefined;
    this.#limited = (context.attempts.needsLimits ? gathered : []).flatMap(({ keys, shardId }) => {
      const limit = growthLimits?.get(shardId) ?? defaultLimit;
      return limit === undefined ? [] : [{ ...limit, keys }];
    });
    this.#calls = foundCalls(context.commands, part.calls);
    const hasMemory = [...(growthLimits?.values() ?? [])].every(
      ({ growthBytesMax }) => growthBytesMax > fullShardLimit.growthBytesMax,
    );
    this.#mayBeAboveMaxmemory = this.#calls.length === 1 && isFull === true && hasMemory;
    this.#allKeys = allKeys ?? null;
    this.#gathering = new Gathering(context.keyspace, gathered, part, this.#calls);
    this.#stubs = stubs ?? null;
    this.#readOnly = readOnly ?? [];
  }

  run(atMs: number): GatheredResult {
    const context = this.#context;
    const { effects, keyspace } = context;
    const gathering = this.#gathering;
    keyspace.atTime(atMs, () => gathering.begin(effects, this.#stubs ?? []));
    this.#startSizes = this.#limited.map(({ keys }) =>
      keyspace.atTime(atMs, () => keys.map((key) => gathering.stubs.sizeOf(key))),
    );
    const hasStubs = this.#stubs !== null;
    if (this.#allKeys !== null)
      this.#view = new AllShardsView(keyspace, this.#allKeys, gathering.isForeign, hasStubs);
    const declared = new Set(this.#calls.flatMap(namedKeysOf).map(idOfKey));
    const { stubs } = gathering;
    const finder = hasStubs ? new ValueNeedsFinder({ keyspace, declared, stubs, view: this.#view }) : null;
    this.#finder = finder ?? new NeedsFinder(keyspace, declared);
    const scope = {
      ...scopeOf(context, this.#part, atMs, ""),
      refusalOf: this.#refusalOf,
      allShards: this.#view,
      mayBeAboveMaxmemory: this.#mayBeAboveMaxmemory,
      foreignBytes: () => gathering.foreignBytes,
      ...(finder !== null && { stubTypeOf: stubs.typeOf, isGuessing: finder.isGuessing }),
    };
    return context.within(scope, () => {
      let replies: readonly string[] = [];
      let failure: PartResult["failure"] = null;
      context.attempts.run(() => void (replies = runCalls(context, this.#part.calls, this.#part.protocol)), {
        keeps: (obstacle) =>
          (failure = this.#failureAfter(context.attempts.ofTransaction(obstacle))) === null,
      });
      finder?.end();
      const changes = failure === null ? gathering.changes(this.#flushes, this.#readOnly) : noChanges;
      gathering.end(effects, (db) => failure === null && this.#view?.isFlushed(db) === true);
      if (failure === null || typeof failure === "string") this.#recordPrefix();
      return { replies, changes, failure };
    });
  }

  readonly #refusalOf = (call: FoundCall): Obstacle | null => {
    const gathering = this.#gathering;
    if (!this.#finder.mayGoOn()) return needsOtherShards;
    if (call.command.usesAllKeys !== undefined) return this.#refusalOfAllKeys(call);
    const keys = namedKeysOf(call);
    this.#finder.use(call, keys, gathering.canUse);
    return gathering.refusalOfWrite(call, keys, () => this.#tooLargeError());
  };

  #refusalOfAllKeys({ args, command, dbIndex }: FoundCall): string | null {
    const { keyspace } = this.#context;
    if (command.split === undefined) return crossShardErrors.scriptUsesAllKeys(command.name, false);
    const pattern =
      this.#view?.isFlushed(keyspace.db(dbIndex)) === true ? undefined : command.namePattern?.(args);
    const listing = pattern === undefined ? null : { dbIndex, key: pattern };
    const known = listing && this.#allKeys?.listings.find((other) => isCovered(listing, [other]));
    this.#finder.useAllKeys(known ?? listing, this.#allKeys === null || known === undefined);
    if (!command.flags.includes("write")) return null;
    this.#flushes.push({ args, dbIndex });
    for (const { index } of keyspace.databases)
      if (index === dbIndex || command.usesAllKeys !== "database") keyspace.feeds.dropForeignEvents(index);
    return null;
  }

  /** An error that follows a guess may be due to that. */
  #failureAfter(obstacle: Obstacle | null): PartResult["failure"] {
    const refusal = typeof obstacle === "string" ? obstacle : null;
    const failure = this.#finder.needs ?? refusal;
    if (failure !== null) return failure;
    if (this.#changesReadOnlyKey) return crossShardErrors.gatewayMayNotChange;
    const isBeyondLimit = this.#limited.some(
      ({ changedBytesMax, growthBytesMax, keys }, at) =>
        this.#growthOf(keys, this.#startSizes[at]!) > growthBytesMax ||
        this.#gathering.changedBytesOf(keys) > changedBytesMax,
    );
    const { changedBytes } = this.#gathering;
    if (changedBytes > travelBytesMax) return this.#tooLargeError();
    if (isBeyondLimit) return errorFor.transactionDiscarded(errors.outOfMemory);
    // The changed keys go to the coordinator together with the replies.
    return this.#context.room.refusalOfSender(changedBytes);
  }

  /** A flush also removes keys of unknown size, so the keys that are added to a flushed database do not count. */
  #growthOf(keys: readonly NamedKey[], startSizes: readonly number[]): number {
    return keys.reduce((sum, named, at) => {
      const isFlushed = this.#view?.isFlushed(this.#context.keyspace.db(named.dbIndex)) === true;
      return sum + (isFlushed ? 0 : this.#gathering.stubs.sizeOf(named)) - startSizes[at]!;
    }, 0);
  }

  /** A flush needs no permission for keys, and each shard repeats it. */
  get #changesReadOnlyKey(): boolean {
    const { keyspace } = this.#context;
    return this.#readOnly.some((named) => {
      const db = keyspace.db(named.dbIndex);
      const isFlushed = this.#view?.isFlushed(db) === true && db.peek(named.key) === undefined;
      return !isFlushed && this.#gathering.hasOtherVersion(named);
    });
  }

  #tooLargeError(): string {
    return tooLargeError(this.#context.keyspace, this.#calls, this.#finder.usedKeys);
  }

  #recordPrefix(): void {
    const { keyspace } = this.#context;
    const { usedKeys } = this.#finder;
    const keys = [...this.#calls.flatMap(namedKeysOf), ...usedKeys].map(({ key }) => key);
    const kind = usedKeys.length > 0 ? "undeclared" : "travelled";
    keyspace.counters.prefixes.record(prefixToPin(keyspace, keys), kind, keyspace.clockMs);
  }
}

/** Whether all names that match the pattern of `listing` match one of `others`. */
export function isCovered({ dbIndex, key: pattern }: NamedKey, others: readonly NamedKey[]): boolean {
  return others.some(
    (other) =>
      other.dbIndex === dbIndex &&
      (other.key === pattern ||
        (/^[^*?[\\]*\*$/.test(other.key) && pattern.startsWith(other.key.slice(0, -1)))),
  );
}
