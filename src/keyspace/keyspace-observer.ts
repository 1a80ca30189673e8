// Who wants to hear what happens to keys: notifications, and clients that cache what they read. Of one node alone; nothing that
// an observer does may change the keyspace.

import type { ChangeEvent, ChangeSubscriber } from "./change-events.ts";
import type { Savepoint } from "./savepoint.ts";

/** What an observer needs to know of the command that makes a change; see `DataCommand`. */
export interface ChangingCommand {
  readonly name: string;
  readonly group: string;
  readonly event?: string;
  readonly swapsDatabases?: true;
}

/** Who has sent a command, as far as this node knows; see `Request`. */
export interface ChangeSender {
  readonly requester?: { readonly author?: object | null };
  readonly origin?: { readonly node: number; readonly requestId: number } | null;
}

/** It passes on only the changes for which `isVisibleToClients` holds. */
export interface KeyspaceObserver extends ChangeSubscriber {
  /** The changes from now on are those of `command`. `reply` is where its answer goes; null for a command within another. */
  commandBegins(command: ChangingCommand, reply: object | null, sender?: ChangeSender): void;
  /** A snapshot has replaced all keys. */
  stateReplaced?(): void;
  /** A command has asked what a key holds that there is not. */
  keyMissed(dbIndex: number, key: string): void;
  /** Null while it wants no details. */
  readonly details?: DetailObserver | null;
}

/** The details of a change that only keyspace notifications report (observed-details.ts). */
export interface DetailObserver {
  /** The next change replaces the whole value of its key. */
  overwriteBegins(hasOtherType: boolean): void;
  /** The same after the change, for a command that reports the overwrite after its own events. */
  keyOverwritten(dbIndex: number, key: string, hasOtherType: boolean): void;
  /** The next change of a hash concerns this field. */
  fieldChanged(field: string): void;
}

// Stands in for a keyspace's observer during a savepoint, so that clients are notified only of changes that are not rolled back.

/** Passes each call on when the savepoint is released. */
export class DeferredObserver implements KeyspaceObserver, DetailObserver {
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

  get details(): DetailObserver | null {
    return this.#observer.details == null ? null : this;
  }

  overwriteBegins(hasOtherType: boolean): void {
    this.#defer(() => this.#observer.details?.overwriteBegins(hasOtherType));
  }

  keyOverwritten(dbIndex: number, key: string, hasOtherType: boolean): void {
    this.#defer(() => this.#observer.details?.keyOverwritten(dbIndex, key, hasOtherType));
  }

  fieldChanged(field: string): void {
    this.#defer(() => this.#observer.details?.fieldChanged(field));
  }

  #defer(call: () => void): void {
    const command = this.#begun;
    this.#begun = null;
    if (command !== null) this.#savepoint.defer(() => this.#observer.commandBegins(command, null));
    this.#savepoint.defer(call);
  }
}
