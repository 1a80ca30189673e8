// Which shards WAIT has to ask after a cross-shard write.

import { isTransaction } from "../../engine/slots/footprint.ts";
import { foundCalls } from "../../engine/slots/named-keys.ts";
import { slotsOfCall, type SlottedCall, usesNamedKeysOnly } from "../../engine/slots/ownership.ts";
import type { CommandTable } from "../../engine/table.ts";
import { transactionOf } from "../../engine/transactions/codec.ts";
import type { Forwarder } from "../../forwarding/forwarder.ts";

/** The shards of the keys of a coordinated call, or all shards if it may use keys that it does not name. */
export function shardsWrittenBy(
  { keyspace, pins, remoteShards }: Forwarder,
  commands: CommandTable,
  call: SlottedCall,
): readonly string[] {
  const shard = keyspace?.shard ?? null;
  if (shard === null || remoteShards === null) return [];
  const calls = isTransaction(call) ? foundCalls(commands, transactionOf(call.args)?.calls ?? []) : [call];
  const slots = calls.every(({ command }) => usesNamedKeysOnly(command))
    ? slotsOfCall(commands, call, pins)
    : [];
  return slots.length === 0
    ? [shard.id, ...shard.remoteShards.keys()]
    : slots.map((slot) => remoteShards.shardOfSlot(slot));
}
