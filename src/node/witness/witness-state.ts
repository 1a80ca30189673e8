// The part of the replicated state that a witness needs to check logins and to redirect clients: users, settings, pins and slots. The
// log alone does not tell it, because whether a transaction changes a user can depend on keys.

import type { WitnessState } from "../../engine/ports/cluster-port.ts";
import type { Definitions } from "../../keyspace/definitions.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { formatPins, noPins, parsePins } from "../../shard-state/pins.ts";
import type { RemoteShard } from "../../shard-state/remote-shard.ts";
import { Shard } from "../../shard-state/shard.ts";
import type { SlotTable } from "../../shard-state/slot-table.ts";

type Pairs<Value> = readonly (readonly [name: string, value: Value])[];

interface Content {
  readonly users: Pairs<string>;
  readonly settings: Pairs<string>;
  readonly pins: string;
  readonly shard: {
    readonly id: string;
    readonly shardedClusterId: string;
    readonly slots: ReturnType<SlotTable["runs"]>;
    readonly others: Pairs<RemoteShard>;
  } | null;
}

/** That part of a data node's state. */
export function witnessStateOf({
  appliedIndex,
  keyspace,
}: {
  readonly appliedIndex: number;
  readonly keyspace: Keyspace;
}): WitnessState {
  const { definitions, pins, settings, shard } = keyspace;
  const content: Content = {
    users: [...definitions.entries("user")],
    settings: [...settings],
    pins: formatPins(pins),
    shard: shard && {
      id: shard.id,
      shardedClusterId: shard.shardedClusterId,
      slots: shard.table.runs(),
      others: [...shard.remoteShards],
    },
  };
  return { index: appliedIndex, text: JSON.stringify(content) };
}

/** Puts the `text` of a state into a witness's keyspace, and its users into `definitions`. */
export function takeWitnessState(text: string, keyspace: Keyspace, definitions: Definitions): void {
  const { pins, settings, shard, users } = JSON.parse(text) as Content;
  const rulesByName = new Map(users);
  for (const [name] of [...definitions.entries("user")])
    if (!rulesByName.has(name)) definitions.delete("user", name);
  for (const [name, rules] of users)
    if (definitions.get("user", name) !== rules) definitions.set("user", name, rules);
  keyspace.settings.clear();
  for (const [name, value] of settings) keyspace.settings.set(name, value);
  keyspace.pins = parsePins(pins) ?? noPins;
  keyspace.shard = shard && shardOf(shard);
}

function shardOf({ id, others, shardedClusterId, slots }: NonNullable<Content["shard"]>): Shard {
  const shard = new Shard(id, shardedClusterId);
  for (const [other, described] of others) shard.remoteShards.set(other, described);
  for (const { epoch, first, last, owner } of slots)
    for (let slot = first; slot <= last; slot++) shard.table.set(slot, owner, epoch);
  return shard;
}
