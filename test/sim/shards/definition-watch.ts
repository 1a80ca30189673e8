// Checks after every step that no shard replaces a user or a function library by an older version. The shards may agree again a moment
// later, so the end of a history seldom shows it.

import type { DefinitionVersion } from "../../../src/keyspace/definition-versions.ts";
import type { WorldInvariants } from "../invariants/world-invariants.ts";
import type { StepObserver } from "../world/step-observer.ts";

export class DefinitionWatch implements StepObserver {
  readonly #invariants: WorldInvariants;
  /** By shard: how far its changes have been checked. */
  readonly #revisions = new Map<string, number>();
  /** By shard, kind and name. */
  readonly #newest = new Map<string, DefinitionVersion>();

  constructor(invariants: WorldInvariants) {
    this.#invariants = invariants;
  }

  started(): void {}

  stopped(): void {}

  diskChanged(): void {}

  stepped(): void {
    for (const [id, { keyspace }] of this.#invariants.committedStates) {
      const { editions } = keyspace;
      const checked = this.#revisions.get(id) ?? 0;
      if (editions === null || editions.revision === checked) continue;
      this.#revisions.set(id, editions.revision);
      for (const { kind, name, atMs, shardId } of editions.after(checked)) {
        const key = `${kind} ${name} in shard ${id}`;
        const before = this.#newest.get(key);
        if (before !== undefined && atMs < before.atMs)
          throw new Error(`${key} goes back from the version of ${before.atMs} to that of ${atMs}`);
        this.#newest.set(key, { atMs, shardId });
      }
    }
  }
}
