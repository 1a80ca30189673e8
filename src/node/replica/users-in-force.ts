// Which users a node goes by: those of its applied state, and until that is as new again as when the process ended, those that were
// in force then (storage/notes/users-note.ts).

import type { Logger } from "../../base/logger.ts";
import { Definitions } from "../../keyspace/definitions.ts";
import type { LogIndex } from "../../raft/types.ts";
import { DiskError } from "../../storage/disk/disk.ts";
import type { UsersFile } from "../../storage/notes/users-note.ts";

export interface UsersInForceOptions {
  readonly users: UsersFile;
  readonly logger: Logger;
  /** The users are those among `definitions` from now on. Called again without a change, too. */
  readonly usersChanged: (definitions: Definitions, isNew: boolean) => void;
  readonly failed: (error: Error) => void;
}

/** What is defined in the state after the entry at `appliedIndex`. */
interface AppliedDefinitions {
  readonly appliedIndex: LogIndex;
  readonly definitions: Definitions;
}

/** The users that were in force when the process ended. */
export function definitionsIn({ found }: UsersFile): Definitions {
  const definitions = new Definitions();
  for (const [name, rules] of found.users) definitions.set("user", name, rules);
  return definitions;
}

/** Tells about the users at once when it is made, and at every change. */
export class UsersInForce {
  readonly #options: UsersInForceOptions;
  #definitions: Definitions;
  #revision: number;
  /** Of the users noted last, as text. */
  #noted: string;
  /** Of the newest change, until that is noted. */
  #unnotedIndex: LogIndex | null = null;

  constructor(options: UsersInForceOptions) {
    const { users, usersChanged } = options;
    this.#options = options;
    this.#definitions = definitionsIn(users);
    this.#revision = this.#definitions.revision("user");
    this.#noted = JSON.stringify(users.found.users);
    usersChanged(this.#definitions, false);
  }

  /** The state has moved on. True if the users may have changed. `isNew` is passed on. `note` is to follow. */
  follow({ appliedIndex, definitions }: AppliedDefinitions, isNew = false): boolean {
    const revision = definitions.revision("user");
    if (definitions === this.#definitions && revision === this.#revision) return false;
    const { users, usersChanged } = this.#options;
    if (appliedIndex < users.found.index) return false;
    this.#definitions = definitions;
    this.#revision = revision;
    usersChanged(definitions, isNew);
    this.#unnotedIndex = appliedIndex;
    return true;
  }

  /** Writes the users to disk, if they have changed. */
  note(): void {
    const index = this.#unnotedIndex;
    if (index === null) return;
    this.#unnotedIndex = null;
    const { users, logger, failed } = this.#options;
    const all = [...this.#definitions.entries("user")];
    const text = JSON.stringify(all);
    if (text === this.#noted) return;
    try {
      users.save({ index, users: all });
      this.#noted = text;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (!error.isShortage) return failed(error);
      logger.warning(
        `Could not persist the current ACL users; after a restart, older users apply until this node catches up: ${error.message}`,
      );
    }
  }
}
