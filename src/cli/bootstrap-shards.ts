// The shards with which a machine with `processes` begins a new cluster. They know each other from the start, so clients never see
// only a part of the keys, and other machines only have to join. A shard without slots gets its share when they run, as any new shard does.

import type { Config } from "../config/config.ts";
import { formatAddress } from "../config/parse-value.ts";
import { databaseCount } from "../keyspace/database-count.ts";
import { Keyspace } from "../keyspace/keyspace.ts";
import { adoptPins } from "../shard-entries/definition-entries.ts";
import { Shard } from "../shard-state/shard.ts";
import { rangesOf, slotsOf } from "../shard-state/slots.ts";
import type { Identity } from "../storage/notes/identity.ts";
import { adoptRest, type ClusterData } from "./backup/merged-data.ts";

/** The state of each of the new nodes. */
export function connectedShards(
  { keyspace: first, further = [] }: ClusterData,
  founders: readonly Identity[],
  config: Config,
): readonly Keyspace[] {
  if (founders.length === 1) return [first];
  const taken = new Set(further.flatMap(({ slots }) => [...slotsOf(slots)]));
  const parts = [{ keyspace: first, slots: rangesOf((slot) => !taken.has(slot)) }, ...further];
  const tlsPort = config.get("tls-port");
  return founders.map((own, ownAt) => {
    const shard = new Shard(own.clusterId, founders[0]!.clusterId);
    for (const [at, { address, clusterId, nodeId }] of founders.entries()) {
      for (const range of parts[at]?.slots ?? [])
        shard.table.setRun({ ...range, owner: clusterId, epoch: 1, settledEpoch: 0 });
      const node = { id: nodeId, address: formatAddress(address), tlsPort: tlsPort === 0 ? 0 : tlsPort + at };
      if (at !== ownAt) shard.remoteShards.set(clusterId, { asOf: 0, nodes: [node] });
    }
    const keyspace = parts[ownAt]?.keyspace ?? withoutKeys(first);
    keyspace.shard = shard;
    return keyspace;
  });
}

function withoutKeys(rest: Keyspace): Keyspace {
  const keyspace = new Keyspace(databaseCount);
  adoptPins(keyspace, rest.pins);
  adoptRest(keyspace, [{ rest, stampMs: 0, hasSlots: true }]);
  keyspace.beginEntry(rest.clockMs);
  return keyspace;
}
