// Looks after every step at the committed logs of all shards: a cross-shard transaction that one of them has committed is aborted in none.

import { storedPartOf } from "../../../src/shard-entries/cross-shard/stored-parts.ts";
import { isReservation } from "../../../src/shard-state/transactions.ts";
import type { WorldInvariants } from "../invariants/world-invariants.ts";
import type { StepObserver } from "../world/step-observer.ts";

export class TransactionWatch implements StepObserver {
  readonly #invariants: WorldInvariants;
  /** By shard, the ids of its parts that were prepared at the last look. */
  readonly #prepared = new Map<string, readonly string[]>();
  /** Whether each transaction was committed, by the first part that has ended. */
  readonly #outcomes = new Map<string, boolean>();

  /** The transactions of pipelines that had scripts. */
  readonly #scripted = new Set<string>();

  constructor(invariants: WorldInvariants) {
    this.#invariants = invariants;
  }

  get counts(): Record<string, number> {
    const commits = [...this.#outcomes.values()].filter(Boolean).length;
    const aborts = this.#outcomes.size - commits;
    if (this.#outcomes.size === 0) return {};
    const scripted = [...this.#scripted].filter((id) => this.#outcomes.get(id) === true).length;
    return { "cross-shard-commit": commits, "cross-shard-abort": aborts, "script-pipeline-commit": scripted };
  }

  started(): void {}

  stepped(): void {
    for (const [shardId, { keyspace }] of this.#invariants.committedStates) {
      const transactions = keyspace.shard?.transactions;
      const before = this.#prepared.get(shardId) ?? [];
      if (transactions === undefined || before.length + transactions.prepared.size === 0) continue;
      for (const id of before) {
        const isCommitted = transactions.ended.get(id);
        if (isCommitted === undefined) continue;
        if ((this.#outcomes.get(id) ?? isCommitted) !== isCommitted)
          throw new Error(`transaction ${id} is committed in one shard and aborted in another`);
        this.#outcomes.set(id, isCommitted);
      }
      for (const [id, part] of transactions.prepared) {
        if (before.includes(id) || isReservation(id)) continue;
        const { calls, isPipeline } = storedPartOf(id, part, keyspace.level);
        if (isPipeline && calls.some(({ args }) => /^eval/i.test(args[0]!))) this.#scripted.add(id);
      }
      this.#prepared.set(shardId, [...transactions.prepared.keys()]);
    }
  }

  stopped(): void {}

  diskChanged(): void {}
}
