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

/** It passes on only the changes for which `isVisibleToClients` holds. */
export interface KeyspaceObserver extends ChangeSubscriber {
  /** The changes from now on are those of `command`. `reply` is where its answer goes; null for a command within another. */
  commandBegins(command: ChangingCommand, reply: object | null): void;
  /** A command has asked what a key holds that there is not. */
  keyMissed(dbIndex: number, key: string): void;
}
