// Which slots the successor of a lost shard takes over (takeover.ts). No single shard knows: gossip may be stale, and a migration may have
// stopped halfway. So the tables of all survivors and of the backup are compared, and for each slot the highest epoch wins.

import { finalSuccessorOf, type LostShard, type ShardGossip, unknownNode } from "./remote-shard.ts";
import type { Shard } from "./shard.ts";
import type { ShardId } from "./slot-table.ts";
import { slotCount, slotsOf } from "./slots.ts";

type Runs = ShardGossip["slots"];

/** What a surviving shard knows at one index of its log. */
export interface Survey {
  readonly id: ShardId;
  readonly shardedClusterId: ShardId;
  /** The highest epoch that it has seen for any slot. */
  readonly epochMax: number;
  /** All shards that it knows, with their slots: itself, the others, and the lost ones. */
  readonly shards: readonly ShardGossip[];
  readonly lost: ReadonlyMap<ShardId, LostShard>;
  /** Its fenced slots, each under the id of the migration's target. */
  readonly fenced: readonly ShardGossip[];
}

/** What the shard knows now. O(slots). */
export function surveyOf(shard: Shard): Survey {
  const { id, shardedClusterId, table, remoteShards, lost } = shard;
  const runs = table.runs();
  const known = [[id, { nodes: [unknownNode] }] as const, ...remoteShards, ...lost];
  const fenced = [...shard.outgoingMigrations.values()].filter(({ stage }) => stage === "fenced");
  return {
    id,
    shardedClusterId,
    epochMax: runs.reduce((most, { epoch, settledEpoch }) => Math.max(most, epoch, settledEpoch), 0),
    shards: known.map(([other, { nodes }]) => ({
      id: other,
      asOf: 0,
      nodes,
      slots: runs.filter(({ owner }) => owner === other),
    })),
    lost,
    fenced: fenced.map(({ target, slots, epoch }) => ({
      id: target,
      asOf: 0,
      nodes: [unknownNode],
      slots: slots.map((range) => ({ ...range, epoch })),
    })),
  };
}

export interface TakeoverFacts {
  /** Of every shard that is not lost. */
  readonly surveys: readonly Survey[];
  /** The shards as the files of the backup have them. */
  readonly sources: readonly Shard[];
  readonly lost: ReadonlyMap<ShardId, LostShard>;
  /** The lost shard that is being replaced. */
  readonly replaced: ShardId;
}

/** Who owns a slot after the takeover. */
export interface SlotFate {
  /** "" for no owner; `replaced` stands for its successor. */
  readonly owner: ShardId;
  readonly epoch: number;
  /** The index in `sources` of the newest backup that owns the slot; -1 for none. */
  readonly source: number;
  /** The slot was fenced for the lost shard, and stays with the survivor, whose keys are no older than the backup's. */
  readonly isKept: boolean;
}

/** Far more than the lost shard can have added to an epoch without any survivor hearing of it: a migration adds 2. */
const epochMargin = 2 ** 20;

/** The fate of each slot. */
export function planTakeover(facts: TakeoverFacts): readonly SlotFate[] {
  const { surveys, sources, lost, replaced } = facts;
  const isReplaced = (id: ShardId): boolean => finalSuccessorOf(lost, id) === replaced;
  const newest = new Claims();
  const holders = new Claims();
  for (const survey of surveys) {
    for (const { id, slots } of survey.shards) newest.add(id, slots);
    for (const { id, slots } of survey.fenced) if (isReplaced(id)) holders.add(survey.id, slots);
  }
  const saved = sources.map(surveyOf);
  // Only the backups' claims about lost shards count: a survivor's own table is newer.
  for (const { id, slots } of saved.flatMap(({ shards }) => shards)) if (lost.has(id)) newest.add(id, slots);
  const newEpoch = Math.max(...[...surveys, ...saved].map(({ epochMax }) => epochMax)) + epochMargin;
  return Array.from({ length: slotCount }, (_, slot): SlotFate => {
    const [owner, epoch] = newest.of(slot);
    const [holder, fenceEpoch] = holders.of(slot);
    const [source, sourceEpoch] = sourceOf(sources, slot);
    const isOpen = isReplaced(owner) || (holder !== "" && owner === holder && epoch === fenceEpoch);
    if (!isOpen) return { owner, epoch, source, isKept: false };
    const isKept = holder !== "" && sourceEpoch <= fenceEpoch;
    return { owner: isKept ? holder : replaced, epoch: newEpoch, source, isKept };
  });
}

/** The slots of `id` after the takeover. */
export function slotsPlannedFor(fates: readonly SlotFate[], id: ShardId): Runs {
  const runs: { first: number; last: number; epoch: number }[] = [];
  for (const [slot, { owner, epoch }] of fates.entries()) {
    if (owner !== id) continue;
    const run = runs.at(-1);
    if (run?.last === slot - 1 && run.epoch === epoch) run.last = slot;
    else runs.push({ first: slot, last: slot, epoch });
  }
  return runs;
}

/** The index of the newest source that owns the slot, and the slot's epoch there. On a tie the first source wins. */
function sourceOf(sources: readonly Shard[], slot: number): readonly [number, number] {
  let found: readonly [number, number] = [-1, 0];
  for (const [at, { table }] of sources.entries())
    if (table.isOwn(slot) && table.epochOf(slot) > found[1]) found = [at, table.epochOf(slot)];
  return found;
}

/** For each slot the claim with the highest epoch. */
class Claims {
  readonly #owners: ShardId[] = Array.from({ length: slotCount }, () => "");
  readonly #epochs = new Float64Array(slotCount);

  add(id: ShardId, runs: Runs): void {
    for (const run of runs)
      for (const slot of slotsOf([run])) {
        if (run.epoch <= (this.#epochs[slot] ?? 0)) continue;
        this.#owners[slot] = id;
        this.#epochs[slot] = run.epoch;
      }
  }

  of(slot: number): readonly [ShardId, number] {
    return [this.#owners[slot] ?? "", this.#epochs[slot] ?? 0];
  }
}
