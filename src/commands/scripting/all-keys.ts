// A script runs on one shard. For a client to which the cluster is one server, a command on all keys would silently cover a part of them.

import type { Keyspace } from "../../keyspace/keyspace.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { isPinned, pinnedSlot } from "../../shard-state/pins.ts";
import type { FoundCall } from "../cross-shard/named-keys.ts";

/** The error reply to a script's call that needs keys which this shard does not serve; else null. */
export function refusalOfAllKeys({ pins, shard }: Keyspace, { command, dbIndex }: FoundCall): string | null {
  if (shard === null || command.usesAllKeys !== true) return null;
  const hasAllKeys =
    command.usesOneDatabase === true && isPinned(pins, dbIndex)
      ? shard.standingOf(pinnedSlot(dbIndex)) === "served"
      : shard.servesAllSlots;
  return hasAllKeys
    ? null
    : crossShardErrors.scriptUsesAllKeys(command.name, command.usesOneDatabase === true);
}
