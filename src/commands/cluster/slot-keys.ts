// Which slot a key is in, and which keys are in a slot, as this node has them itself.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { errors } from "../../resp/errors.ts";
import { type LocalCommand, localCommand } from "../../engine/command.ts";
import { noPins, slotOfName } from "../../shard-state/pins.ts";
import { clusterFacts } from "./members.ts";
import { slotCount } from "../../shard-state/slots.ts";

const slotOfKey = localCommand({
  ...clusterFacts,
  name: "cluster|keyslot",
  summary: "Computes the slot that a key belongs to.",
  complexity: "O(N) with N bytes of the key's name",
  syntax: "key:string",
  run({ cluster, reply }, args) {
    if (cluster.isLoading) return reply.error(errors.loading);
    reply.integer(slotOfName(cluster.keyspace?.pins ?? noPins, args[2] as string));
  },
});

const countKeysInSlot = localCommand({
  ...clusterFacts,
  name: "cluster|countkeysinslot",
  databases: "selected",
  needsData: true,
  summary: "Counts the keys of the selected database that this node holds in a slot.",
  complexity: "O(N) with N keys in that slot; other slots are not read",
  syntax: "slot:int",
  run({ reply, client, cluster }, args) {
    const slot = parseInteger(args[2] as string);
    if (slot === null) return reply.error(errors.notAnInteger);
    if (slot < 0 || slot >= slotCount) return reply.error(errors.slotInvalid);
    const error = cluster.stateError() ?? (cluster.isLoading ? errors.loading : null);
    if (error !== null) return reply.error(error);
    reply.integer(cluster.keyspace?.db(client.dbIndex).bySlot().countIn(Number(slot)) ?? 0);
  },
});

const getKeysInSlot = localCommand({
  ...clusterFacts,
  name: "cluster|getkeysinslot",
  databases: "selected",
  needsData: true,
  summary: "Returns names of keys of the selected database that this node holds in a slot.",
  complexity: "O(N) with N keys in that slot at most; other slots are not read",
  syntax: "slot:int count:int",
  tips: ["nondeterministic_output"],
  run({ reply, client, cluster }, args) {
    const slot = parseInteger(args[2] as string);
    const countMax = parseInteger(args[3] as string);
    if (slot === null || countMax === null) return reply.error(errors.notAnInteger);
    if (slot < 0 || slot >= slotCount || countMax < 0) return reply.error(errors.slotOrCountInvalid);
    const error = cluster.stateError() ?? (cluster.isLoading ? errors.loading : null);
    if (error !== null) return reply.error(error);
    const entries = cluster.keyspace
      ?.db(client.dbIndex)
      .bySlot()
      .entriesIn({ first: Number(slot), last: Number(slot) });
    const found = entries?.take(Math.min(Number(countMax), Number.MAX_SAFE_INTEGER)).toArray() ?? [];
    reply.array(found.length);
    for (const { key } of found) reply.bulk(key);
  },
});

export const slotKeyCommands: readonly LocalCommand[] = [countKeysInSlot, getKeysInSlot, slotOfKey];
