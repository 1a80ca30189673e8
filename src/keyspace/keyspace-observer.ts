// Who wants to hear what happens to keys: notifications, and clients that cache what they read. Of one node alone; nothing that
// an observer does may change the keyspace.

import type { ChangeSubscriber } from "./change-events.ts";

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
  /** Changes have been made that it will not hear of. */
  changesMissed?(): void;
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
