// The data with which the successor of a lost shard begins: of each of its slots, the keys in the newest snapshot that owns the slot.

import type { Keyspace } from "../../keyspace/keyspace.ts";
import { keepSlots } from "../../shard-entries/shard-entries.ts";
import { inheritTransactions } from "../../shard-state/in-doubt.ts";
import { isPinned, slotOfName } from "../../shard-state/pins.ts";
import { finalSuccessorOf } from "../../shard-state/remote-shard.ts";
import { Shard } from "../../shard-state/shard.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import { rangesOf } from "../../shard-state/slots.ts";
import type { FoundingData } from "../founding.ts";
import type { Progress } from "../progress.ts";
import type { Takeover } from "./rejoin-steps.ts";
import { addKeys, loadedSnapshot, pinsOfFile } from "./snapshot-files.ts";
import { leaveOutLostKeys } from "./left-out-keys.ts";

export interface RejoinData extends Omit<FoundingData, "slots"> {
  /** Whose state it continues. */
  readonly shardId: ShardId;
}

/** `files` are those of `takeover.sources`. Scripts, settings, users, functions and open transactions come from the lost shard's own file, if there is one. Throws StorageError. */
export function rejoinData(files: readonly string[], takeover: Takeover, progress: Progress): RejoinData {
  const { fates, lost, replaced, sources, shardedClusterId } = takeover;
  const isFrom = (at: number, slot: number): boolean =>
    fates[slot]?.owner === replaced && fates[slot].source === at;
  const base = newestOwnSource(takeover);
  const { keyspace, head } = loadedSnapshot(files[base] ?? "", progress);
  leaveOutLostKeys(keyspace);
  const { editions } = keyspace;
  const kept = new Shard(replaced, shardedClusterId);
  for (const range of rangesOf((slot) => isFrom(base, slot)))
    kept.table.setRun({ ...range, owner: replaced, epoch: 1, settledEpoch: 0 });
  if (keyspace.shard !== null && finalSuccessorOf(lost, keyspace.shard.id) === replaced)
    inheritTransactions(kept.transactions, keyspace.shard.transactions);
  keepSlots(keyspace, kept);
  keyspace.editions = editions;
  for (const [at, path] of files.entries())
    if (at !== base && fates.some((_, slot) => isFrom(at, slot)))
      addKeys(keyspace, path, (slot) => isFrom(at, slot), progress);
  progress.clear();
  return { keyspace, point: head.point, shardId: sources[base]!.id };
}

/**
 * Adds the keys that a change of the pinned prefixes has put into the lost shard's slots since its backup. `keyspace` has the current pins.
 * Like the keys of a slot that has come since, they are taken from the file of their previous owner. Throws StorageError.
 */
export function addRepinnedKeys(
  keyspace: Keyspace,
  files: readonly string[],
  { fates, replaced }: Takeover,
  progress: Progress,
): void {
  const { pins } = keyspace;
  const pinsOfFiles = files.map(pinsOfFile);
  for (const [at, path] of files.entries()) {
    const isRepinned = (oldSlot: number, dbIndex: number, key: string): boolean => {
      const slot = slotOfName(pins, key);
      if (isPinned(pins, dbIndex) || isPinned(pinsOfFiles[at]!, dbIndex) || slot === oldSlot) return false;
      const { owner, source } = fates[slot]!;
      // The file of the new slot has the key already if it is from after the change.
      const isMissing = source < 0 || slotOfName(pinsOfFiles[source]!, key) !== slot;
      return owner === replaced && fates[oldSlot]!.source === at && isMissing;
    };
    if (pinsOfFiles[at]!.epoch < pins.epoch) addKeys(keyspace, path, isRepinned, progress);
  }
  progress.clear();
}

/**
 * The index in `sources` of the lost shard's newest state; 0 if there is none. An archive may also supply the shard's predecessors, and its
 * states before a release of slots.
 */
export function newestOwnSource({
  lost,
  replaced,
  sources,
}: Pick<Takeover, "lost" | "replaced" | "sources">): number {
  const own = sources.filter(({ id }) => finalSuccessorOf(lost, id) === replaced);
  const newest = own.find(({ id }) => own.every((other) => other.id === id || !other.lost.has(id)));
  return newest === undefined ? 0 : sources.indexOf(newest);
}
