// What one shard knows of each slot: its owner, the owner's epoch, and the epoch up to which incoming migrations are decided.
//
// Epochs order the history of a slot across shards: each attempt to migrate it takes the next epoch, and so does the new owner.
// When two shards name different owners, the higher epoch wins.

import { slotCount } from "./slots.ts";

/** The id of a shard: the id of its Raft group when the shard was created. */
export type ShardId = string;

/** Consecutive slots with the same owner and epochs. */
export interface SlotRun {
  readonly first: number;
  readonly last: number;
  /** "" while no owner is known. */
  readonly owner: ShardId;
  readonly epoch: number;
  /** Incoming migrations with this epoch or a lower one are decided, and their late entries are ignored. */
  readonly settledEpoch: number;
}

const ownPlace = 1;

export class SlotTable {
  /** "", this shard, and then every other shard that has been an owner, in the order in which they appeared. The list is short. */
  readonly #names: ShardId[];
  /** For each slot, an index into `#names`; compact, so that it stays in the CPU cache. */
  readonly #owners = new Uint16Array(slotCount);
  readonly #epochs = new Float64Array(slotCount);
  readonly #settledEpochs = new Float64Array(slotCount);
  /** Rises with every change. Not replicated. */
  revision = 0;
  #runs: readonly SlotRun[] = [];
  #runsRevision = -1;

  constructor(own: ShardId) {
    this.#names = ["", own];
  }

  /** Whether this shard owns the slot. Called for every command. */
  isOwn(slot: number): boolean {
    return this.#owners[slot] === ownPlace;
  }

  ownerOf(slot: number): ShardId {
    return this.#names[this.#owners[slot] ?? 0] ?? "";
  }

  epochOf(slot: number): number {
    return this.#epochs[slot] ?? 0;
  }

  settledEpochOf(slot: number): number {
    return this.#settledEpochs[slot] ?? 0;
  }

  set(slot: number, owner: ShardId, epoch: number): void {
    this.#owners[slot] = this.#placeOf(owner);
    this.#epochs[slot] = epoch;
    this.revision++;
  }

  /** Sets the owner and the epochs of consecutive slots. */
  setRun({ first, last, owner, epoch, settledEpoch }: SlotRun): void {
    this.#owners.fill(this.#placeOf(owner), first, last + 1);
    this.#epochs.fill(epoch, first, last + 1);
    this.#settledEpochs.fill(settledEpoch, first, last + 1);
    this.revision++;
  }

  /** Marks the slot's incoming migrations up to `epoch` as decided. */
  settle(slot: number, epoch: number): void {
    this.#settledEpochs[slot] = Math.max(this.settledEpochOf(slot), epoch);
    this.revision++;
  }

  /** Whether that shard owns any slot. */
  ownsSlots(id: ShardId): boolean {
    return this.runs().some(({ owner }) => owner === id);
  }

  /** The whole table as the fewest possible runs. */
  runs(): readonly SlotRun[] {
    if (this.#runsRevision !== this.revision) this.#runs = [...this.#findRuns()];
    this.#runsRevision = this.revision;
    return this.#runs;
  }

  *#findRuns(): Generator<SlotRun, void, undefined> {
    let run = this.#at(0);
    let place = this.#owners[0];
    for (let slot = 1; slot < slotCount; slot++) {
      const { epoch, settledEpoch } = run;
      const isSame =
        this.#owners[slot] === place &&
        this.#epochs[slot] === epoch &&
        this.#settledEpochs[slot] === settledEpoch;
      if (isSame) continue;
      yield { ...run, last: slot - 1 };
      run = this.#at(slot);
      place = this.#owners[slot];
    }
    yield { ...run, last: slotCount - 1 };
  }

  #placeOf(owner: ShardId): number {
    const place = this.#names.indexOf(owner);
    return place >= 0 ? place : this.#names.push(owner) - 1;
  }

  #at(slot: number): SlotRun {
    return {
      first: slot,
      last: slot,
      owner: this.ownerOf(slot),
      epoch: this.epochOf(slot),
      settledEpoch: this.settledEpochOf(slot),
    };
  }
}
