// Looks after every step at what the logs of all shards say: no slot may have two shards that would answer for it. Whether each shard
// answers by its log, and not by something older, the clients' histories show.

import { slotCount } from "../../../src/shard-state/slots.ts";
import type { WorldInvariants } from "../invariants/world-invariants.ts";
import type { StepObserver } from "../world/step-observer.ts";

export class OwnershipWatch implements StepObserver {
  readonly #invariants: WorldInvariants;
  /** Entries that all logs together had at the last look. */
  #entries = 0;
  /** How often it has changed who answers for one of the slots. */
  handovers = 0;
  readonly #slots: readonly number[];
  readonly #owners = new Map<number, string>();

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
    for (const slot of this.#slots) {
      const owner = this.#ownerOf(slot);
      if (owner === null || owner === this.#owners.get(slot)) continue;
      if (this.#owners.has(slot)) this.handovers++;
      this.#owners.set(slot, owner);
    }
  }

  stopped(): void {}

  diskChanged(): void {}

  /** At rest each slot has an owner, and each key is where that is. */
  checkAtRest(): void {
    for (let slot = 0; slot < slotCount; slot++)
      if (this.#ownerOf(slot) === null) throw new Error(`slot ${slot} has no owner`);
  }

  /** Null while nobody answers. */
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
