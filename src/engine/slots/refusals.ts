// Why a shard refuses a command at its index in the log, or at its read index. Slot ownership is decided at that point, not when
// the command arrives. Each function returns the error reply, or null.

import { literalPrefixOf } from "../../base/glob.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { isPinned, type PinnedPrefix, pinnedSlot, prefixOf } from "../../shard-state/pins.ts";
import { keyInSlot } from "../../shard-state/slots.ts";
import type { Invocation } from "../call-refusal.ts";
import type { Call } from "../call.ts";
import type { DataContext } from "../context.ts";
import { meetsReservation, needsOtherShards, type Obstacle } from "./attempts.ts";
import { isLocked, lockedKeyOf } from "./footprint.ts";
import type { FoundCall } from "./named-keys.ts";
import { foreignKeyOf, refusalByShard } from "./ownership.ts";
import { keysTakenByCall } from "./reserved-keys.ts";

const ownLink = {};

type Refuser = Pick<DataContext, "commands" | "keyspace">;

/** A key is in a slot that this shard does not serve. */
export function slotRefusalOf(
  context: Refuser & Partial<Pick<DataContext, "reply">>,
  call: Call,
): string | null {
  const { commands, keyspace } = context;
  return keyspace.shard === null
    ? null
    : refusalByShard(keyspace, commands, call, context.reply?.link ?? ownLink);
}

/** A key is locked. The leader holds such commands back, so this only catches a command that has passed that check. */
export function lockRefusalOf({ commands, keyspace }: Refuser, call: Call): string | null {
  return isLocked(keyspace, commands, call) ? crossShardErrors.keysLocked : null;
}

/** The command may take an element that is reserved for a blocked client. */
export function takesReserved({ commands, keyspace }: Refuser, call: Call): boolean {
  const reserved = keyspace.shard?.transactions.reserved;
  if (reserved === undefined || reserved.isEmpty) return false;
  return reserved.overlaps(keysTakenByCall(commands, call, call.caller.seesOneServer === true));
}

/** A command in a transaction or script uses locked keys, keys outside this shard, or keys outside this part of a cross-shard transaction. */
export function innerRefusalOf(
  context: DataContext,
  { command, args }: Invocation,
  isOfScript: boolean,
): Obstacle | null {
  const { caller, dbIndex, keyspace, part } = context;
  const asLogged = keyspace.rules.checksLoggedForm ? command.beforeLogging?.(args) : undefined;
  const call = { command, args: asLogged ?? args, dbIndex };
  const refusalOf = part?.refusalOf ?? null;
  if (refusalOf !== null) return refusalOf(call);
  const needsAll = isOfScript && caller.seesOneServer === true;
  const refusal = needsAll ? refusalOfAllKeys(keyspace, call) : null;
  if (refusal !== null)
    return context.spansShards && command.split !== undefined ? obstacleToAllKeys(context, call) : refusal;
  const foreign = foreignKeyOf(keyspace, call);
  if (foreign !== undefined) return { ...foreign, reason: "other-shard" };
  // A part with a script has locked its whole shard.
  const mayMeetLocks = isOfScript && part === null && keyspace.rules.checksLocksInScripts;
  const locked = mayMeetLocks ? lockedKeyOf(keyspace, call) : null;
  if (locked !== null) return { dbIndex, key: locked, reason: "locked" };
  const givesWay = isOfScript && context.isReturnable && context.spansShards;
  return givesWay && takesReserved(context, { ...call, caller }) ? meetsReservation : null;
}

/** The pinned prefix with which all names begin that match the pattern, if there is one and it counts in the database. */
export function pinOfPattern({ pins }: Keyspace, dbIndex: number, pattern: string): PinnedPrefix | null {
  return (isPinned(pins, dbIndex) ? undefined : prefixOf(pins.prefixes, literalPrefixOf(pattern))) ?? null;
}

/** A command whose pattern is inside a pinned prefix needs only the shard of that prefix. */
function obstacleToAllKeys(
  { keyspace, part }: DataContext,
  { command, args, dbIndex }: FoundCall,
): Obstacle | null {
  const pin = pinOfPattern(keyspace, dbIndex, command.namePattern?.(args) ?? "*");
  const shard = keyspace.shard!;
  if (pin === null) return needsOtherShards;
  if (shard.standingOf(pin.slot) !== "served") return { dbIndex, key: pin.prefix, reason: "other-shard" };
  const isPinLocked = part === null && shard.transactions.locks.has(keyInSlot(pin.slot));
  return isPinLocked ? { dbIndex, key: pin.prefix, reason: "locked" } : null;
}

/**
 * A script runs on one shard. For a client that sees the cluster as one server, a command on all keys would silently cover only
 * some.
 */
function refusalOfAllKeys({ pins, shard }: Keyspace, { command, dbIndex }: FoundCall): string | null {
  if (shard === null || command.usesAllKeys === undefined) return null;
  const hasAllKeys =
    command.usesAllKeys === "database" && isPinned(pins, dbIndex)
      ? shard.standingOf(pinnedSlot(dbIndex)) === "served"
      : shard.servesAllSlots;
  return hasAllKeys
    ? null
    : crossShardErrors.scriptUsesAllKeys(command.name, command.usesAllKeys === "database");
}
