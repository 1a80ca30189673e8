// Why a shard refuses a command at its place in the log, or at its read index. Whose the slots are is decided there, and not where the
// command came in. Each function returns the error reply, or null.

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

/** A key is locked. The leader holds such a command back, so this is only for one that has got past it. */
export function lockRefusalOf({ commands, keyspace }: Refuser, call: Call): string | null {
  return isLocked(keyspace, commands, call) ? crossShardErrors.keysLocked : null;
}

/** A command within a transaction or script uses keys that are not for this shard, or this part of a cross-shard transaction. */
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

/** A script runs on one shard. For a client to which the cluster is one server, a command on all keys would silently cover a part of them. */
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
