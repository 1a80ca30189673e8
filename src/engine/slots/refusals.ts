// Why a shard refuses a command at its index in the log, or at its read index. Slot ownership is decided at that point, not when
// the command arrives. Each function returns the error reply, or null.

import type { Keyspace } from "../../keyspace/keyspace.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { isPinned, pinnedSlot } from "../../sharding/state/pins.ts";
import type { Invocation } from "../call-refusal.ts";
import type { Call } from "../call.ts";
import type { DataContext } from "../context.ts";
import { isLocked } from "./footprint.ts";
import type { FoundCall } from "./named-keys.ts";
import { refusalByShard, refusalOfInnerCall } from "./ownership.ts";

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

/** A command in a transaction or script uses keys outside this shard, or outside this part of a cross-shard transaction. */
export function innerRefusalOf(
  context: DataContext,
  { command, args }: Invocation,
  isOfScript: boolean,
): string | null {
  const { caller, dbIndex, keyspace, part } = context;
  const asLogged = keyspace.rules.checksLoggedForm ? command.beforeLogging?.(args) : undefined;
  const call = { command, args: asLogged ?? args, dbIndex };
  const refusalOf = part?.refusalOf ?? null;
  if (refusalOf !== null) return refusalOf(call);
  const needsAll = isOfScript && caller.seesOneServer === true;
  return (needsAll ? refusalOfAllKeys(keyspace, call) : null) ?? refusalOfInnerCall(keyspace, call);
}

/**
 * A script runs on one shard. For a client that sees the cluster as one server, a command on all keys would silently cover only
 * some.
 */
function refusalOfAllKeys({ pins, shard }: Keyspace, { command, dbIndex }: FoundCall): string | null {
  if (shard === null || command.usesAllKeys !== true) return null;
  const hasAllKeys =
    command.usesOneDatabase === true && isPinned(pins, dbIndex)
      ? shard.standingOf(pinnedSlot(dbIndex)) === "served"
      : shard.servesAllSlots;
  return hasAllKeys
    ? null
    : crossShardErrors.scriptUsesAllKeys(command.name, command.usesOneDatabase === true);
}
