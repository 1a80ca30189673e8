// The state of a keyspace before a script or transaction that may have to be rolled back. Keys are restored from forks of their databases.
// Any other change is either deferred until the savepoint is released, or registers how it is undone. The revision and the order of creation
// count on, so no version is ever given twice.

import type { Database } from "./database.ts";
import type { KeysFork } from "./snapshots/keys-fork.ts";

type Action = () => void;

/** From `Keyspace.savepoint`; it ends with `release` or `rollBack`. Both take time by what has changed. */
export class Savepoint {
  /** The databases whose old keys a flush has set aside. */
  flushed: readonly Database[] = [];
  /** The running command changes no key that it reads, so those need not be kept. */
  onlyReads = false;
  readonly #databases: readonly Database[];
  /** By database; none for one that was empty. */
  readonly #forks: (KeysFork | undefined)[] = [];
  readonly #deferred: Action[] = [];
  readonly #undone: Action[] = [];
  readonly #ended: Action;

  /** `ended` is called before anything is restored or done. Databases from `usedCount` on are empty. */
  constructor(databases: readonly Database[], usedCount: number, ended: Action) {
    this.#databases = databases;
    this.#ended = ended;
    for (let index = 0; index < usedCount; index++) {
      const database = databases[index]!;
      this.#forks.push(database.size === 0 ? undefined : database.fork(true));
    }
  }

  /** `action` runs at the release, after those that were deferred before it. */
  defer(action: Action): void {
    this.#deferred.push(action);
  }

  /** `action` runs at a rollback, before those that were registered earlier, and before the keys are restored. */
  onRollback(action: Action): void {
    this.#undone.push(action);
  }

  /** The changes stay. */
  release(): void {
    this.#ended();
    for (const fork of this.#forks) fork?.release();
    for (const action of this.#deferred) action();
  }

  /** Announces no change. */
  rollBack(): void {
    this.#ended();
    for (const action of this.#undone.toReversed()) action();
    for (const database of this.#databases) database.rollBackTo(this.#forks[database.index] ?? null);
  }
}
