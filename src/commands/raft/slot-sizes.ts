// RAFT.SLOTSIZES: how much of this node's `used_memory` each slot takes, for planning migrations. That is not tracked while commands
// run, so it visits all keys, in slices between other work. A key that changes meanwhile counts with either size.

import { Budget } from "../../base/budget.ts";
import type { Sliced } from "../../base/slices.ts";
import { localCommand } from "../../engine/command.ts";
import { sizeOfKey } from "../../keyspace/key-memory.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { emptyKeyspaceBytes } from "../../keyspace/memory-limit.ts";
import { errors } from "../../resp/errors.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import type { Reply } from "../../resp/reply.ts";
import { slotOfKey } from "../../shard-state/pins.ts";
import { slotCount } from "../../shard-state/slots.ts";
import { raftFacts } from "./facts.ts";

const keysPerStep = 256;
const stepsPerKey = 100;

/** What one node reports, in bytes. */
export interface SlotSizes {
  /** The `maxmemory` that is in force; 0 for none. */
  readonly limitBytes: number;
  /** The part of `used_memory` that belongs to no key. */
  readonly otherBytes: number;
  /** By slot; 0 for a slot of another shard. */
  readonly slotBytes: readonly number[];
}

export const slotSizesCommand = localCommand({
  ...raftFacts,
  name: "raft.slotsizes",
  needsData: true,
  summary: "Returns maxmemory, the bytes that belong to no key, and the bytes of each of the 16,384 slots.",
  since: "0.16.0",
  level: 16,
  complexity: "O(N) for N keys",
  isAllowedForNodes: true,
  run({ client, cluster, server }) {
    const { keyspace } = cluster;
    if (cluster.isLoading) return client.reply.error(errors.loading);
    if (keyspace === null) return client.reply.error(errors.noCluster);
    const later = client.answerLater();
    const budget = new Budget();
    server.slices.start({
      work: measure(keyspace, budget),
      budget,
      isAbandoned: () => cluster.keyspace !== keyspace || server.clientById(client.id) === undefined,
      done: (sizes) =>
        later.answer((reply) => (sizes === undefined ? reply.error(errors.loading) : write(reply, sizes))),
    });
  },
});

/** Null for any other reply, such as the error of a build that lacks the command. */
export function slotSizesIn(reply: ReplyValue | null): SlotSizes | null {
  if (reply?.kind !== "array" || reply.items.length !== slotCount + 2) return null;
  const numbers = reply.items.map((item) => (item.kind === "integer" ? Number(item.value) : 0));
  return { limitBytes: numbers[0]!, otherBytes: numbers[1]!, slotBytes: numbers.slice(2) };
}

function* measure(keyspace: Keyspace, budget: Budget): Sliced<SlotSizes> {
  const slotBytes = Array.from({ length: slotCount }, () => 0);
  for (let dbIndex = 0; dbIndex < keyspace.usedDatabaseCount; dbIndex++) {
    let cursor = 0;
    do {
      const step = keyspace.db(dbIndex).listing.scan(cursor, keysPerStep);
      for (const entry of step.entries)
        slotBytes[slotOfKey(keyspace.pins, dbIndex, entry.key)]! += sizeOfKey(entry, keyspace.level);
      ({ cursor } = step);
      budget.spend(keysPerStep * stepsPerKey);
      if (budget.isSliceOver) yield;
    } while (cursor !== 0);
  }
  return {
    limitBytes: keyspace.limits.memoryBytes,
    otherBytes: emptyKeyspaceBytes + keyspace.definitions.dataBytes,
    // The keys of a slot that has just left may not be freed yet.
    slotBytes: slotBytes.map((bytes, slot) => (keyspace.shard?.table.isOwn(slot) === false ? 0 : bytes)),
  };
}

function write(reply: Reply, { limitBytes, otherBytes, slotBytes }: SlotSizes): void {
  reply.array(slotCount + 2);
  for (const bytes of [limitBytes, otherBytes, ...slotBytes])
    reply.integer(Math.min(bytes, Number.MAX_SAFE_INTEGER));
}
