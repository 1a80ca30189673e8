// What a data command declares about several shards: where it runs, how it is divided among shards, and how a slot migration repeats it.
// A command with one key, or whose keys' values can simply be sent to one shard, declares nothing.

import type { Budget } from "../base/budget.ts";
import type { Sliced } from "../base/slices.ts";
import type { LevelRules } from "../base/level-rules.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import type { Footprint } from "../shard-state/lock-set.ts";
import type { Pins } from "../shard-state/pins.ts";
import type { Value } from "../values/value.ts";
import type { TypeRecord } from "../values/value-type.ts";
import type { Invocation } from "./call-refusal.ts";
import type { DataCommand } from "./command.ts";
import type { Planner } from "./slots/conditions.ts";
import type { PopForm } from "./slots/pops.ts";
import type { Splitter } from "./slots/splits.ts";
import type { NamedKey } from "./slots/text-lists.ts";
import type { CommandTable } from "./table.ts";
import type { DataContext } from "./context.ts";
import type { Reply } from "../resp/reply.ts";
import type { InnerCall } from "./transactions/codec.ts";

/** The part of `DataCommand` that only a sharded cluster looks at. */
export interface ShardFacts {
  /** An argument that is no key, and decides the slot of the call as a key would; undefined when any shard can answer. */
  routedBy?(args: readonly string[]): string | undefined;
  /** It may read or change any key of its shard, or of the selected database, so it waits for all locks of cross-shard transactions. */
  readonly usesAllKeys?: "shard" | "database";
  /** It changes users or function libraries, which all shards have in common. */
  readonly changesDefinitions?: true;
  /** The rules that a call applies to the user of that name. */
  userRules?(args: readonly string[], name: string): readonly string[];
  /** For an internal command whose keys no key specification describes. */
  usedKeys?(args: readonly string[]): UsedKeys;
  /** Its first argument is the time of another shard, and its entry must not be stamped earlier. */
  readonly carriesClock?: true;
  /** For a coordinator's read: the leader holds it until the eviction that is due has been applied. */
  readonly followsEviction?: true;
  /** Whether the call is refused, or needs the coordinator, when the cluster has several shards. */
  needsOneShard?(args: readonly string[], pins?: Pins): boolean;
  /** For a command whose keys may be in another database than the selected one: all its keys, in the order of the arguments. */
  keysInDatabases?(args: readonly string[], dbIndex: number): NamedKey[];
  /** Its keys may be in any slots, also in those that migrate. */
  readonly ignoresSlots?: true;
  /** For an internal command that works on the keys of another call: that call. */
  innerCall?(args: readonly string[]): readonly string[];
  /** For an internal command that begins a part of a transaction: the calls whose keys it will read or write. */
  carriedCalls?(args: readonly string[]): CarriedCalls;
  /** For an internal command: the locks that it waits for, if they are not those of its keys. */
  footprint?(args: readonly string[], rules: LevelRules): Footprint;
  /**
   * For an internal command, or one that a gateway sends without a user: whether a gateway with these rights may send the call. Without
   * this fact, no gateway may. It is not called for a user who may do everything, and may throw if the arguments are malformed.
   * For a client's command in a part of a transaction, it is a further condition.
   */
  permitsGateway?(args: readonly string[], rights: GatewayRights, dbIndex: number): boolean;
  /** The arguments with which a call runs that `permitsGateway`, if some of the user's limits can be enforced only then. */
  restrictedForGateway?(args: readonly string[], rights: GatewayRights): readonly string[];
  /** A coordinator may send the call again after it was executed, so a refusal must not say that it had no effect. */
  readonly decidesTransaction?: true;

  /** Divides a call into one call for each shard: for those that have its keys, or for all if the command has no keys. */
  readonly split?: Splitter;
  /** Divides a call whose parts depend on what the other shards hold. Not used for a call among others in MULTI. */
  readonly conditional?: Planner;
  /** It changes what all shards must agree on. In every follower-mode, its `conditional` runs on all shards that own slots. */
  readonly changesAllShards?: true;
  /** Outside MULTI the coordinator reads the shards without locks: it continues a cursor, adds up counts, picks a random key, or calls `mergeSlots`. */
  readonly readsEachSlot?: "cursor" | "count" | "draw" | "merge";
  /** For a command that lists keys: the names that it finds in some of the shard's slots. */
  namesInSlots?(
    context: DataContext,
    args: readonly string[],
    coversSlot: (slot: number) => boolean,
  ): readonly string[];
  /** What `mergeSlots` needs of some of the shard's slots. It uses `context` only before its first pause. */
  textsInSlots?(
    context: DataContext,
    args: readonly string[],
    coversSlot: (slot: number) => boolean,
    budget: Budget,
  ): Sliced<readonly string[]>;
  /** Writes the reply from the texts of all shards, one shard after the other. The command covers all shards in every follower-mode. */
  mergeSlots?(reply: Reply, args: readonly string[], texts: readonly string[], budget: Budget): Sliced;
  /** For a command that lists keys: the pattern of the names that the call may find; undefined if its arguments are wrong. */
  namePattern?(args: readonly string[]): string | undefined;
  /** It pops from the first of its keys that exists. */
  readonly pop?: PopForm;
  /** It moves an element between two lists: the words for the end of the source and of the destination. */
  movedEnds?(args: readonly string[]): readonly string[];

  /** One key gets a value that may be as large as those of its other keys. With "move", the source changes too. */
  readonly stores?: "copy" | "move";
  /** About how many bytes it can add to its keys, if that is not the size of its arguments. */
  addedBytes?(args: readonly string[], argumentBytes: number, growth: Growth): number;
  /** For a command of no type's group that takes a value from its arguments: the value's type, if some shard may not have that. */
  storedType?(args: readonly string[], level: number): TypeRecord | undefined;

  /**
   * For a command on several collections: the call that repeats its change on a copy of `key` alone. `value` is what the key holds after
   * the command. Null if the change depends on other keys.
   */
  replayOn?(call: Invocation, key: string, value: Value): readonly string[] | null;
  /** Its change of a value that names other keys depends on those (slots/linked-keys.ts), so it cannot be replayed on that value alone. */
  readonly readsLinkedKeys?: true;
  /** Its change of a collection depends on random numbers, so a replay needs the state of the generator. */
  readonly drawsRandom?: true;
}

/** What `ShardFacts.permitsGateway` may ask about the user of a gateway's request. The gateway itself may use no key and run no call. */
export interface GatewayRights {
  readonly commands: CommandTable;
  readonly keyspace: Keyspace;
  /** The latest time at which a request may have anything run. */
  readonly clockMsMax: number;
  /** False for a request of the gateway itself. */
  readonly hasUser: boolean;
  /** The name of the user; "" for none. */
  readonly userName: string;
  /** Whether the user may run a command that lists the names of keys in that database. */
  mayListNames(dbIndex: number): boolean;
  /** Whether one selector has the key's database and a pattern that matches the key, whatever the commands. */
  mayName(key: NamedKey): boolean;
  /** Whether one selector lets the user read the key, and has a command that reads keys. */
  mayRead(key: NamedKey): boolean;
  /** Whether one selector lets the user write the key, and has a command that writes keys. */
  mayWrite(key: NamedKey): boolean;
  /** Whether the user may run the call as a client. */
  mayRun(call: InnerCall): boolean;
  /** Whether a part of a transaction may contain the call, which the shard then runs without checking permissions. */
  mayCarry(call: InnerCall): boolean;
}

/** What a transaction consists of. */
export interface CarriedCalls {
  readonly calls: readonly InnerCall[];
  readonly watched: readonly NamedKey[];
}

/** What `ShardFacts.addedBytes` may ask. */
export interface Growth {
  /** The padding before an offset in a string. */
  zerosOf(offset: number): number;
  /** The value of the call's first key, before the call. */
  value(): Value | undefined;
}

/** Whether the coordinator runs the command in every follower-mode: it changes all shards, or reads an index. */
export function usesAllShards({ changesAllShards, group, mergeSlots }: DataCommand): boolean {
  return group === "search" || changesAllShards === true || mergeSlots !== undefined;
}

/** The keys that an internal request uses. In its arguments they come right after the clock. */
export interface UsedKeys {
  readonly keys: readonly NamedKey[];
  readonly isWhole: boolean;
  /** For a request that locks them. */
  readonly transactionId?: string | undefined;
}
