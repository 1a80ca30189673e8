// A script or transaction on one of several shards runs as an attempt (attempt-runner.ts). If it reaches a key that it cannot use there,
// it is rolled back, and its error tells the client's node to run it again with that key.

import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Caller } from "../../keyspace/waiters.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import type { ValueType } from "../../values/value.ts";
import type { Invocation } from "../call-refusal.ts";
import type { DataContext } from "../context.ts";
import type { AllShardsView } from "./all-shards-view.ts";
import { type FoundCall, readsByPattern } from "./footprint.ts";
import { errorOfUnexecutedScript, type MissingKey, prefixToPin } from "./missing-keys.ts";
import { isScript } from "./named-keys.ts";
import { hasOtherShards } from "./ownership.ts";
import type { NamedKey } from "./text-lists.ts";

/** Stops an attempt that needs the names of other shards' keys, or more keys than one. */
export const needsOtherShards: unique symbol = Symbol("needs other shards");

/** Stops a returnable attempt that would take an element which is reserved for a blocked client. */
export const meetsReservation: unique symbol = Symbol("meets a reservation");

/** Why a call cannot run where it is. A string is an error that another attempt would get too. */
export type Obstacle = MissingKey | typeof needsOtherShards | typeof meetsReservation | string;

/** Whether the call may use keys that it does not name, other than all of them. */
export function mayReachOtherKeys(call: Invocation): boolean {
  return isScript(call) || readsByPattern(call);
}

/** Whether the running command, which is within no other, has to be an attempt if it may reach other keys. */
export function needsAttempt({ caller, keyspace, mayWait }: DataContext): boolean {
  // One that reaches a lost value is rolled back too.
  if (mayWait && keyspace.hasLostKeys) return true;
  if (keyspace.shard === null || !mayWait || !keyspace.rules.rollsBackScripts) return false;
  return caller.seesOneServer === true
    ? hasOtherShards(keyspace)
    : !keyspace.shard.transactions.locks.isEmpty;
}

/** Ends a command that was rolled back. `declared` are its keys. */
export function refuseForObstacle(
  context: DataContext,
  obstacle: Obstacle,
  declared: Iterable<string>,
): void {
  if (typeof obstacle === "string") context.reply.error(obstacle);
  else if (obstacle === meetsReservation) context.refuseForNow(null);
  else if (obstacle === needsOtherShards) context.refuseForNow(crossShardErrors.scriptNeedsShards);
  else context.refuseForNow(errorOfMissingKey(context.keyspace, obstacle, declared));
}

function errorOfMissingKey(keyspace: Keyspace, obstacle: MissingKey, declared: Iterable<string>): string {
  const keys = [...declared];
  const { clockMs, counters } = keyspace;
  if (obstacle.reason !== "locked")
    counters.prefixes.record(prefixToPin(keyspace, [obstacle.key, ...keys]), "undeclared", clockMs);
  return errorOfUnexecutedScript(keyspace, obstacle, keys) ?? crossShardErrors.scriptNeedsShards;
}

/**
 * The context in which the stored part of a cross-shard transaction runs. It differs from the context of the entry that runs the
 * part.
 */
export interface PartScope {
  /** The transaction's time. */
  readonly atMs: number;
  readonly caller: Caller;
  /** Decides which keys a command may use, instead of slot ownership; null if slot ownership decides. */
  readonly refusalOf: ((call: FoundCall) => Obstacle | null) | null;
  /** Seeds the random numbers, so that they are the same in each round of the transaction. */
  readonly seed?: readonly [number, number];
  /** Set if all shards are locked, and commands on all keys cover them. */
  readonly allShards?: AllShardsView | undefined;
  /** Set if keys of other shards may be here without their values: the type of such a key, and null for any other. */
  readonly stubTypeOf?: (key: NamedKey) => ValueType | null;
  /** Whether the part has lacked something, so that it runs on guessed values and will be rolled back. */
  readonly isGuessing?: () => boolean;
  /**
   * Set while a call of a pipeline is tried. Its scripts take their steps from here. The attempt stops when those run out, when a call is
   * denied, because ACL LOG needs its client, and when a read asks the node, whose time is not that of the other shards.
   */
  readonly trial?: { stepsLeft: number };
  /** The transaction is committed, so no limit on memory stops this part. It was tried within its limits before. */
  readonly isDecided?: boolean;
  /** The part is one script, and `caller.noMemory` may stand for the `maxmemory` of another shard. */
  readonly mayBeAboveMaxmemory?: boolean;
  /** The size that the keys of other shards have here. They leave again, so they use none of this shard's reserves. */
  readonly foreignBytes?: () => number;
  /** A slot migration repeats a call on its copy of one key, so the call must leave the keys that are linked to it alone. */
  readonly isReplay?: true;
  /** The part is the whole transaction, and has one command. */
  readonly isOneCommand: boolean;
  /** The part is one SORT, and all keys that its patterns name are locked and present on this shard. */
  readonly hasPatternKeys: boolean;
}
