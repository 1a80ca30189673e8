// Stands in for a keyspace's observer during a savepoint, so that clients hear only of changes that stay.

import type { ChangeEvent } from "./change-events.ts";
import type { ChangingCommand, KeyspaceObserver } from "./keyspace-observer.ts";
import type { Savepoint } from "./savepoint.ts";

/** Passes each call on when the savepoint is released. */
export class DeferredObserver implements KeyspaceObserver {
  readonly #observer: KeyspaceObserver;
  readonly #savepoint: Savepoint;
  /** The last command that has begun, until something is deferred that depends on it. */
  #begun: ChangingCommand | null = null;

  constructor(observer: KeyspaceObserver, savepoint: Savepoint) {
    this.#observer = observer;
    this.#savepoint = savepoint;
  }

  /** All commands of a savepoint run within another, so none has a reply of its own. */
  commandBegins(command: ChangingCommand): void {
    this.#begun = command;
  }

  keyChanged(event: ChangeEvent): void {
    const copy = event.copy();
    this.#defer(() => this.#observer.keyChanged(copy));
  }

  keyNoticed(event: ChangeEvent): void {
    const copy = event.copy();
    this.#defer(() => this.#observer.keyNoticed?.(copy));
  }

  databaseChanged(dbIndex: number): void {
    this.#defer(() => this.#observer.databaseChanged(dbIndex));
  }

  keyMissed(dbIndex: number, key: string): void {
    this.#defer(() => this.#observer.keyMissed(dbIndex, key));
  }

  #defer(call: () => void): void {
    const command = this.#begun;
    this.#begun = null;
    if (command !== null) this.#savepoint.defer(() => this.#observer.commandBegins(command, null));
    this.#savepoint.defer(call);
  }
}
