// How the size of the data compares with a memory limit. Everything here follows from replicated state, so all replicas get the same
// answers at the same position of the log.

import type { Keyspace } from "./keyspace.ts";
import type { Limits } from "./limits.ts";

/** What an empty keyspace counts as. As in Redis, `used_memory` is never 0, and `maxmemory 1` refuses every write. */
export const emptyKeyspaceBytes = 1024;

/** `used_memory`: the figure that `maxmemory` limits. `keyspace` is null on a node without a cluster. */
export function usedMemory(keyspace: Pick<Keyspace, "dataBytes"> | null): number {
  return emptyKeyspaceBytes + (keyspace?.dataBytes ?? 0);
}

/** By how many bytes the data exceed the limit; 0 when they fit, or there is no limit. */
export function excessBytes(keyspace: Keyspace, { memoryBytes }: Limits): number {
  return memoryBytes === 0 ? 0 : Math.max(0, usedMemory(keyspace) - memoryBytes);
}

/** Whether there is a limit, with a policy that evicts. */
export function mayEvict({ evicts, memoryBytes }: Limits): boolean {
  return memoryBytes > 0 && evicts !== "none";
}

/** Whether the policy allows evicting any of the stored keys. During a live import nothing is evicted. */
export function hasEvictableKeys({ databases, feeds, following }: Keyspace, { evicts }: Limits): boolean {
  if (evicts === "none" || following !== null) return false;
  if (evicts !== "all") return databases.some(({ volatileSize }) => volatileSize > 0);
  return databases.some(
    ({ index, size }) => size > (index === 0 && feeds.all.length > 0 ? feeds.sparedCount : 0),
  );
}

/** Whether commands that need memory are refused: the data exceed the limit, and eviction cannot help. */
export function isOutOfMemory(keyspace: Keyspace, limits: Limits): boolean {
  return excessBytes(keyspace, limits) > 0 && !hasEvictableKeys(keyspace, limits);
}
