// The MOVED reply that sends a client to the leader, as Redis Cluster sends it to the owner of a slot. With `cluster-enabled no`, clients do
// not understand MOVED, and get another error.

import { keySlot } from "../../base/key-slot.ts";
import { keysOf } from "../../engine/keys-of.ts";
import type { SlottedCall } from "../../engine/slots/ownership.ts";
import type { Config } from "../../config/config.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { errorFor } from "../../resp/errors.ts";
import { type Pins, slotOfKey } from "../../shard-state/pins.ts";

/** The error reply. It names the true slot of the first key, because some clients record the new owner for that slot only. */
export function redirection(
  { command, args, dbIndex }: SlottedCall,
  pins: Pins,
  leader: Address,
  config: Config,
): string {
  if (!config.get("cluster-enabled")) return errorFor.answeredElsewhere(formatAddress(leader));
  const key = keysOf(command, args)[0];
  const hidesHost = config.get("cluster-preferred-endpoint-type") === "unknown-endpoint";
  const slot =
    key === undefined ? keySlot(command.routedBy?.(args) ?? "") : slotOfKey(pins, dbIndex, args[key] ?? "");
  return errorFor.moved(slot, hidesHost ? "" : leader.host, leader.port);
}
