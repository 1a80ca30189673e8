// Looks after every step at what the logs of all shards say: no slot may have two shards that would answer for it. Whether each shard
// answers by its log, and not by something older, the clients' histories show.

import { slotOfKey } from "../../../src/shard-state/pins.ts";
import { slotCount } from "../../../src/shard-state/slots.ts";
import type { WorldInvariants } from "../invariants/world-invariants.ts";
import type { StepObserver } from "../world/step-observer.ts";

export class OwnershipWatch implements StepObserver {
  readonly #invariants: WorldInvariants;
  /** Entries that all logs together had at the last look. */
  #entries = 0;
  readonly #slots: readonly number[];

  /** Looks at `slots`, and at the end at all of them. */
  constructor(invariants: WorldInvariants, slots: readonly number[]) {
    this.#invariants = invariants;
    this.#slots = slots;
  }

  started(): void {
    this.stepped();
  }

  stepped(): void {
    const states = this.#invariants.committedStates;
    let entries = 0;
    for (const { appliedIndex } of states.values()) entries += appliedIndex;
    if (entries === this.#entries) return;
    this.#entries = entries;
    for (const slot of this.#slots) this.#ownerOf(slot);
  }

  stopped(): void {}

  diskChanged(): void {}

  /** At rest each slot has an owner, and each key is where that is. */
  checkAtRest(): void {
    for (let slot = 0; slot < slotCount; slot++)
      if (this.#ownerOf(slot) === null) throw new Error(`slot ${slot} has no owner`);
    for (const [id, { keyspace }] of this.#invariants.committedStates)
      for (const database of keyspace.databases)
        for (const { key } of database.listing.storedEntries())
          if (keyspace.shard?.standingOf(slotOfKey(keyspace.pins, database.index, key)) !== "served")
            throw new Error(`key ${key} is left in ${id}, which does not own its slot`);
  }

  /** Null while nobody answers. Throws if two shards do. */
  #ownerOf(slot: number): string | null {
    let owner: string | null = null;
    for (const [id, { keyspace }] of this.#invariants.committedStates) {
      if (keyspace.shard?.standingOf(slot) !== "served") continue;
      if (owner !== null) throw new Error(`slot ${slot} has two owners: ${owner} and ${id}`);
      owner = id;
    }
    return owner;
  }
}
