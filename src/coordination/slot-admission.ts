// Slot admission: refuses a command for another shard's slot before it enters the log, by the slot table that this node has applied.
// This only saves log entries. The check that counts is made when the command is applied.

import {
  redirectionTo,
  slotOfCall,
  type SlotOwners,
  type SlottedCall,
  usesNamedKeysOnly,
} from "../engine/slots/ownership.ts";
import type { CommandTable } from "../engine/table.ts";
import type { Config } from "../config/config.ts";
import { shardErrors } from "../resp/shard-errors.ts";
import type { ClientLink } from "../shard-state/client-address.ts";

/** What slot admission needs of the node. */
export interface SlotAdmissionOptions {
  readonly commands: CommandTable;
  readonly config: Config;
}

/** True for most calls: one that needs nothing but one slot of this shard, or any call while there is no other shard. */
export function isForOwnSlot(
  { pins, shard }: SlotOwners,
  call: SlottedCall,
  commands: CommandTable,
): boolean {
  if (shard === null) return true;
  const slot = slotOfCall(commands, call, pins);
  return typeof slot === "number" && shard.table.isOwn(slot) && usesNamedKeysOnly(call.command);
}

/** The error reply to a call with keys of another shard's slot, or of several slots; null for any other. */
export function slotRefusal(
  keyspace: SlotOwners,
  call: SlottedCall,
  { commands, config }: SlotAdmissionOptions,
  link: ClientLink,
): string | null {
  const { shard } = keyspace;
  if (shard === null) return null;
  const slot = slotOfCall(commands, call, keyspace.pins);
  if (slot === "several") return shardErrors.crossSlot;
  if (slot === "none" || shard.standingOf(slot) !== "elsewhere") return null;
  const hidesHost = config.get("cluster-preferred-endpoint-type") === "unknown-endpoint";
  return redirectionTo(keyspace, slot, {
    isEncrypted: link.isEncrypted === true,
    ipVersion: link.ipVersion,
    hidesHost,
  });
}
