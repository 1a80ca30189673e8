// What is wrong with how shards share the slots.

import {
  formatSlots,
  hasSlot,
  overlap,
  rangesOf,
  slotCount,
  type SlotRange,
  slotsOf,
} from "../shard-state/slots.ts";
import type { Finding } from "./finding.ts";
import type { NodeView } from "./node-view.ts";

/** The slots that a shard owns by its own account, and one of its nodes. */
export interface SlotClaim {
  readonly address: string;
  readonly slots: readonly SlotRange[];
}

/** Slots that none of the shards owns. */
export function vacantSlots(shards: readonly Pick<SlotClaim, "slots">[]): readonly Finding[] {
  const owned = new Set(shards.flatMap(({ slots }) => [...slotsOf(slots)]));
  if (owned.size === slotCount) return [];
  const vacant = rangesOf((slot) => !owned.has(slot));
  return [
    {
      // Manual: `No shard owns the slots` [Assign them](sharding.md#cluster-commands).
      severity: "down",
      text: `No shard owns the slots ${formatSlots(vacant)}: commands with their keys fail.`,
      advice: "Assign the slots to a shard by running this on any of its nodes.",
      command: `vlot cli NODE CLUSTER ADDSLOTSRANGE ${vacant.map(({ first, last }) => `${first} ${last}`).join(" ")}`,
    },
  ];
}

/** One finding for each two shards that claim the same slots, other than those that `isMigrating`. */
export function contestedSlots(
  claims: readonly SlotClaim[],
  isMigrating: (slot: number) => boolean,
): readonly Finding[] {
  return claims.flatMap((one, at) =>
    claims.slice(at + 1).flatMap((other): readonly Finding[] => {
      if (!overlap(one.slots, other.slots)) return [];
      const both = rangesOf(
        (slot) => hasSlot(one.slots, slot) && hasSlot(other.slots, slot) && !isMigrating(slot),
      );
      if (both.length === 0) return [];
      return [
        {
          // Manual: `both claim the slots` A shard was [restored without `--rejoin`](sharding.md#if-old-nodes-come-back), or bootstrapped again.
          severity: "down",
          text: `The shards of ${one.address} and ${other.address} both claim the slots ${formatSlots(both)}: a key can have two values.`,
          advice:
            "Stop the shard that was bootstrapped or restored last, before clients write to it. To bring back a lost shard, use vlot restore --rejoin.",
          command: "",
        },
      ];
    }),
  );
}

/** The finding for a shard that owns no slots and is not about to get any. */
export function shardWithoutSlots(nodes: readonly NodeView[]): Finding {
  const addresses = nodes.map(({ address }) => address);
  return {
    // Manual: `owns no slots` [Add](sharding.md#add-a-shard) or remove the shard.
    severity: "hint",
    text: `The shard of ${addresses[0]} owns no slots, so it holds no data.`,
    advice: "Give the shard its share of the slots, or remove it with vlot shard remove.",
    command: `vlot shard add ${addresses[0]} ${addresses.join(" ")}`,
  };
}

/** `processes` has started more shards than the cluster has. */
export function missingShards(nodes: readonly NodeView[], shardCount: number): readonly Finding[] {
  const node = nodes.find(
    ({ formerPeers, processes }) => (processes ?? 1) > shardCount && formerPeers === null,
  );
  if (node === undefined) return [];
  return [
    {
      // Manual: `runs with processes` The cluster has fewer shards than the option [`processes`](membership.md#use-all-cores).
      severity: "risk",
      text: `${node.address} runs with processes ${node.processes}, but its cluster has ${shardCount === 1 ? "only one shard" : `only ${shardCount} shards`}.`,
      advice:
        "Shards connect within seconds of electing their leaders. If this persists, see the log of the first shard's leader, and check that all machines have the same processes and passwords. With requirepass, the shards need a cluster-token or a cluster-password, even on one machine.",
      command: `vlot status ${node.address}`,
    },
  ];
}
