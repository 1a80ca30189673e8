// The users that were in force on this node last. They are part of the replicated state, but a node that starts has to load that
// state first and then hear from the others what came since; meanwhile nobody is to get in who could not before. A note
// (note-file.ts) in the node's folder, which is missing until there are users:
//
//   {"format":1,"index":1234,"users":[["ann","on #5e88… ~app:* resetchannels -@all +get"],…]}
//   crc32 1a2b3c4d

import type { LogIndex } from "../../raft/types.ts";
import type { Disk } from "../disk/disk.ts";
import { StorageError } from "../errors.ts";
import { readNote, writeNote } from "./note-file.ts";

const fileName = "users";

/** A user's name and what it may do, as byte strings. */
export type NotedUser = readonly [name: string, rules: string];

export interface UsersNote {
  /** The entry after which they were in force; the state after an earlier one may have older users. */
  readonly index: LogIndex;
  readonly users: readonly NotedUser[];
}

/** The note of one node. */
export class UsersFile {
  readonly #disk: Disk;
  readonly #directory: string;
  /** As found at the start. */
  readonly found: UsersNote;

  /** Throws StorageError when it is damaged or newer. */
  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
    this.found = readUsersNote(disk, directory);
  }

  /** Writes or replaces the note, durably on return. Throws DiskError. */
  save({ index, users }: UsersNote): void {
    writeNote(this.#disk, this.#directory, fileName, { index, users });
  }
}

/** Without users when there is none. Throws StorageError when it is damaged or newer. */
export function readUsersNote(disk: Disk, directory: string): UsersNote {
  const path = usersNotePath(directory);
  const note = readNote(disk, path, damaged(path), ({ index, users }) =>
    typeof index === "number" && Array.isArray(users) && users.every(isNotedUser) ? { index, users } : null,
  );
  return note ?? { index: 0, users: [] };
}

/** Where the note is kept in a node's folder. */
export function usersNotePath(directory: string): string {
  return `${directory}/${fileName}`;
}

function isNotedUser(value: unknown): value is NotedUser {
  return Array.isArray(value) && value.length === 2 && value.every((part) => typeof part === "string");
}

function damaged(path: string): StorageError {
  return new StorageError(
    "USERS_DAMAGED",
    path,
    `${path} is corrupt: it recorded this node's ACL users. The cluster also has them: remove the file, and keep ` +
      "untrusted clients away from this node until it has caught up.",
  );
}
