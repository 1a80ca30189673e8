// When data flow between the shards of a transaction, its home runs all of it. The other shards' keys are put into the home's
// databases for that time, and removed again before any other command can see them.

import type { EffectRecorder } from "../../engine/effects/recorder.ts";
import type { MissingKey } from "../../engine/slots/missing-keys.ts";
import type { Database } from "../../keyspace/database.ts";
import type { StoredKey } from "../../keyspace/key-entry.ts";
import { mayHaveChanged } from "../../keyspace/key-marks.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { collectionTypeOfGroup } from "../../values/table.ts";
import { freeValue } from "../../values/pages/forkable.ts";
import { forkOf, stringBytesMax, type Value } from "../../values/value.ts";
import type { TypeRecord } from "../../values/value-type.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import type { Footprint } from "../../shard-state/lock-set.ts";
import { slotOfKey } from "../../shard-state/pins.ts";
import { levelOfShard } from "../../shard-state/remote-levels.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import { hasHiddenKeys } from "../../engine/keys-of.ts";
import {
  type FoundCall,
  idOfKey,
  isScript,
  namedKeysOf,
  readsByPattern,
} from "../../engine/slots/footprint.ts";
import { roundOf } from "../../shard-state/transactions.ts";
import type { Ending, Gathered, Stub } from "./messages.ts";
import { Stubs } from "./stubs.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";
import {
  piecesOf,
  refusalOfTypes,
  sizeOfKeys,
  storePieces,
  tooLargeError,
  travelBytesMax,
  typesOfKeys,
} from "./travelling-values.ts";

/** The home's changes to the keys of one other shard. */
export type Changes = Pick<Ending, "pieces" | "removed" | "events" | "flushes" | "expiries">;

type Displaced = NamedKey & Pick<StoredKey, "value" | "expireAtMs" | "rawEncoded">;

/** As `PartScope.hasPatternKeys`. Any other part with such a command locks its shard as a whole. */
export function hasPatternKeys({ isWhole }: Footprint, calls: readonly FoundCall[]): boolean {
  return !isWhole && calls.length === 1 && hasHiddenKeys(calls[0]!.command);
}

/** An estimate of the bytes that a write can add to its keys: its arguments, and the zeros before an offset. */
function addedBytesOf({ command, args }: FoundCall, keyspace: Keyspace, { dbIndex, key }: NamedKey): number {
  const argumentBytes = args.reduce((sum, { length }) => sum + length, 0);
  // The command itself refuses an offset beyond the longest string, with Redis' error.
  const zerosOf = (offset: number): number =>
    keyspace.rules.refusesHugeOffsets && offset >= stringBytesMax ? 0 : offset;
  const value = (): Value | undefined => keyspace.db(dbIndex).peek(key, true)?.value;
  return command.addedBytes?.(args, argumentBytes, { value, zerosOf }) ?? argumentBytes;
}

/** One run of a transaction at its home: `begin`, the calls, `changes`, `end`. */
export class Gathering {
  readonly stubs: Stubs;
  readonly #keyspace: Keyspace;
  readonly #gathered: readonly Gathered[];
  readonly #locked: Footprint;
  readonly #calls: readonly FoundCall[];
  readonly #ownNames: ReadonlySet<string>;
  readonly #ownsAllKeys: boolean;
  /** The version of each key of the other shards when it was put here, by `idOfKey`. */
  readonly #versions = new Map<string, number>();
  /** The known feature level of each foreign key's shard, by `idOfKey`. */
  readonly #levels: ReadonlyMap<string, number>;
  /** Keys with the same names that a slot migration has staged or left here. */
  readonly #displaced: Displaced[] = [];
  /** The sizes of the foreign keys that commands have written, except those of the last command. */
  readonly #writtenSizes = new Map<string, number>();
  #writtenBytes = 0;
  /** The keyspace's revision when the calls began. */
  #revision = 0;
  #lastWritten: readonly NamedKey[] = [];

  constructor(
    keyspace: Keyspace,
    gathered: readonly Gathered[],
    locked: Footprint & { readonly id: string },
    calls: readonly FoundCall[],
  ) {
    this.stubs = new Stubs(keyspace, locked.id);
    this.#keyspace = keyspace;
    this.#gathered = gathered;
    this.#locked = locked;
    this.#calls = calls;
    this.#ownNames = new Set(locked.keys);
    this.#ownsAllKeys = locked.isWhole && roundOf(locked.id) !== null;
    this.#levels = new Map(
      gathered.flatMap(({ keys, shardId }) =>
        keys.map((key) => [idOfKey(key), levelOfShard(keyspace, shardId)]),
      ),
    );
  }

  begin(effects: EffectRecorder, stubs: readonly Stub[] = []): void {
    const keyspace = this.#keyspace;
    keyspace.feeds.isGathering = true;
    keyspace.changes.withOrigin("transaction", () => {
      for (const { keys, pieces, existing } of this.#gathered) {
        for (const key of keys) this.#displace(key);
        storePieces(keyspace, pieces);
        for (const { dbIndex, key } of existing) keyspace.db(dbIndex).set(key, "");
      }
      for (const stub of stubs) this.stubs.store(stub);
      for (const { keys } of this.#gathered)
        for (const key of keys) this.#versions.set(idOfKey(key), this.#versionOf(key));
    });
    this.#revision = keyspace.revision;
    effects.isForeign = this.isForeign;
    keyspace.db(0).details.typeOfStub = this.stubs.typeOf;
  }

  /** Whether the key is one that `begin` has put here for another shard. */
  readonly isForeign = (key: NamedKey): boolean => this.#versions.has(idOfKey(key));

  /** Whether the key is locked for the transaction, and here. */
  readonly canUse = (key: NamedKey): boolean => this.isForeign(key) || this.#isOwn(key);

  /** Below feature level 16: why a command must not run in this transaction; null if it may. */
  readonly refusalOf = (call: FoundCall): MissingKey | string | null => {
    if (
      call.command.usesAllKeys !== undefined ||
      (readsByPattern(call) && !this.#locked.isWhole && !hasPatternKeys(this.#locked, this.#calls))
    )
      return crossShardErrors.needsAllKeys;
    const keys = namedKeysOf(call);
    const unknown = keys.find((key) => !this.canUse(key));
    if (unknown !== undefined) return { ...unknown, reason: "not-declared" };
    return this.refusalOfWrite(call, keys, () => tooLargeError(this.#keyspace, this.#calls));
  };

  /** The error if a command with these keys would make a value that cannot go to its shard; else null. */
  refusalOfWrite(call: FoundCall, keys: readonly NamedKey[], tooLarge: () => string): string | null {
    const foreign = keys.filter(this.isForeign);
    if (foreign.length === 0 || !call.command.flags.includes("write")) return null;
    const lowestLevel = foreign.reduce(
      (level, key) => Math.min(level, this.#levels.get(idOfKey(key))!),
      Infinity,
    );
    const typeRefusal = refusalOfTypes(this.#storedTypes(call, keys), lowestLevel);
    if (typeRefusal !== null) return typeRefusal;
    this.#measureWritten();
    this.#lastWritten = foreign;
    const copiedBytes = this.#isMeasuredBefore(call) ? sizeOfKeys(this.#keyspace, keys) : 0;
    return this.#writtenBytes + copiedBytes + addedBytesOf(call, this.#keyspace, keys[0]!) > travelBytesMax
      ? tooLarge()
      : null;
  }

  /** The changed keys are too large to be sent back. */
  get isTooLarge(): boolean {
    return this.changedBytes > travelBytesMax;
  }

  /** The size that the other shards' keys have here. */
  get foreignBytes(): number {
    return this.#gathered.reduce((sum, { keys }) => sum + sizeOfKeys(this.#keyspace, keys), 0);
  }

  /** The size of the keys that are sent back. */
  get changedBytes(): number {
    return this.changedBytesOf(this.#gathered.flatMap(({ keys }) => keys));
  }

  /** The same for some of the gathered keys. */
  changedBytesOf(keys: readonly NamedKey[]): number {
    return sizeOfKeys(
      this.#keyspace,
      keys.filter((key) => this.#hasChanged(key)),
    );
  }

  /** The changes by shard, after the transaction has run these `flushes`. Nothing is sent back for the `readOnly` keys. */
  changes(
    flushes: Ending["flushes"] = [],
    readOnly: readonly NamedKey[] = [],
  ): ReadonlyMap<ShardId, Changes> {
    const keyspace = this.#keyspace;
    const kept = new Set(readOnly.map(idOfKey));
    return new Map(
      this.#gathered.map(({ shardId, keys: all }) => {
        const keys = kept.size === 0 ? all : all.filter((key) => !kept.has(idOfKey(key)));
        const changed = keys.filter((key) => this.#hasChanged(key));
        const removed = changed.filter((key) => this.#versionOf(key) === 0);
        const events = keyspace.feeds.foreignEventsOf(keys);
        const { stubs = [], whole = [] } = Object.groupBy(changed, (key) =>
          this.stubs.typeOf(key) === null ? "whole" : "stubs",
        );
        const expiries = stubs.map(({ dbIndex, key }) => ({
          dbIndex,
          key,
          expireAtMs: keyspace.db(dbIndex).peek(key)!.expireAtMs,
        }));
        return [shardId, { events, expiries, flushes, pieces: piecesOf(keyspace, whole), removed }];
      }),
    );
  }

  /** Whether a gathered key is not as `begin` has put it here. */
  hasOtherVersion(named: NamedKey): boolean {
    return this.#versionOf(named) !== this.#versions.get(idOfKey(named));
  }

  /** `isFlushed` tells the databases whose displaced keys are not put back. */
  end(effects: EffectRecorder, isFlushed: (db: Database) => boolean = () => false): void {
    const keyspace = this.#keyspace;
    keyspace.feeds.endGathering();
    keyspace.changes.withOrigin("transaction", () => {
      for (const { keys } of this.#gathered)
        for (const { dbIndex, key } of keys) keyspace.db(dbIndex).remove(key);
      for (const { dbIndex, key, value, expireAtMs, rawEncoded } of this.#displaced) {
        if (isFlushed(keyspace.db(dbIndex))) {
          freeValue(value);
          continue;
        }
        const entry = keyspace.db(dbIndex).set(key, value);
        if (rawEncoded) entry.rawEncoded = true;
        if (expireAtMs !== 0) keyspace.db(dbIndex).setExpiry(entry, expireAtMs);
      }
    });
    effects.isForeign = keyspace.db(0).details.typeOfStub = null;
  }

  /** The transaction is one command that writes one key, so its result can be measured afterwards. It is often far smaller than its sources. */
  get isOneStore(): boolean {
    const [call, ...others] = this.#calls;
    if (call === undefined || others.length > 0 || isScript(call)) return false;
    return call.command.stores === "copy";
  }

  /** Locks are by name, and in a pinned database that name may be another shard's. */
  #isOwn({ dbIndex, key }: NamedKey): boolean {
    const { pins, rules, shard } = this.#keyspace;
    return (
      (this.#ownsAllKeys || this.#ownNames.has(key)) &&
      shard?.isOwnInTransaction(slotOfKey(pins, dbIndex, key), rules) === true
    );
  }

  /** The types that a write may give to its keys. */
  #storedTypes({ command, args }: FoundCall, keys: readonly NamedKey[]): readonly TypeRecord[] {
    const type = command.storedType?.(args, this.#keyspace.level) ?? collectionTypeOfGroup(command.group);
    const takesValues = command.stores !== undefined && command.storedType === undefined;
    return [...(type === undefined ? [] : [type]), ...(takesValues ? typesOfKeys(this.#keyspace, keys) : [])];
  }

  #isMeasuredBefore({ command }: FoundCall): boolean {
    return command.stores !== undefined && !this.isOneStore;
  }

  #measureWritten(): void {
    for (const key of this.#lastWritten) {
      const sizeBytes = sizeOfKeys(this.#keyspace, [key]);
      this.#writtenBytes += sizeBytes - (this.#writtenSizes.get(idOfKey(key)) ?? 0);
      this.#writtenSizes.set(idOfKey(key), sizeBytes);
    }
  }

  #displace({ dbIndex, key }: NamedKey): void {
    const database = this.#keyspace.db(dbIndex);
    const entry = database.find(key);
    if (entry !== undefined) {
      const { value, expireAtMs, rawEncoded } = entry;
      // The value itself loses its last key, so it may be freed before any command of the transaction.
      this.#displaced.push({ dbIndex, key, value: forkOf(value), expireAtMs, rawEncoded });
    }
    database.remove(key);
  }

  /** A key that was created and removed again counts as removed, so that its shard fails the transactions that watch it. */
  #hasChanged(named: NamedKey): boolean {
    if (this.hasOtherVersion(named)) return true;
    if (this.#versionOf(named) !== 0 || !this.#keyspace.rules.recordsRemovedKeys) return false;
    return mayHaveChanged(this.#keyspace, named.dbIndex, named.key, {
      revision: this.#revision,
      exists: false,
    });
  }

  #versionOf({ dbIndex, key }: NamedKey): number {
    return this.#keyspace.db(dbIndex).peek(key)?.version ?? 0;
  }
}
