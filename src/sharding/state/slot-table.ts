// What one shard knows of each slot: whose it is, since which epoch, and up to which epoch moves hither are settled.
//
// Epochs order all that ever happens to a slot, across shards: each attempt to move it takes the next one, and so does the new owner.
// So whoever hears two shards name different owners believes the higher epoch.

import { slotCount } from "./slots.ts";

/** Name of a shard: that of its Raft group when it began. */
export type ShardId = string;

/** Slots in a row of which the same is known. */
export interface SlotRun {
  readonly first: number;
  readonly last: number;
  /** "" while nobody is known. */
  readonly owner: ShardId;
  readonly epoch: number;
  /** Moves to this shard that began in this epoch or before are decided, whatever comes late. */
  readonly settledEpoch: number;
}

const ownPlace = 1;

export class SlotTable {
  /** "", the shard itself, and others that have been owners, in the order of their first slot here. Few enough: each has many slots. */
  readonly #names: ShardId[];
  /** Places there; the processor has them at hand. */
  readonly #owners = new Uint16Array(slotCount);
  readonly #epochs = new Float64Array(slotCount);
  readonly #settledEpochs = new Float64Array(slotCount);
  /** Moves with every change; of this node alone. */
  revision = 0;
  #runs: readonly SlotRun[] = [];
  #runsRevision = -1;

  constructor(own: ShardId) {
    this.#names = ["", own];
  }

  /** Whether the slot is the shard's itself: every command asks. */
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

  /** Takes over what is known of slots in a row. */
  setRun({ first, last, owner, epoch, settledEpoch }: SlotRun): void {
    this.#owners.fill(this.#placeOf(owner), first, last + 1);
    this.#epochs.fill(epoch, first, last + 1);
    this.#settledEpochs.fill(settledEpoch, first, last + 1);
    this.revision++;
  }

  /** No move to this shard that began in `epoch` or before can be decided any more. */
  settle(slot: number, epoch: number): void {
    this.#settledEpochs[slot] = Math.max(this.settledEpochOf(slot), epoch);
    this.revision++;
  }

  /** The whole table in as few runs as there can be. */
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
