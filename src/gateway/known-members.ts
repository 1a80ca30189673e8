// The members that a gateway has last seen, so that it can start after all machines of its `join` were replaced. The file `gateway-members`
// has the form of storage/notes/note-file.ts:
//
//   {"format":1,"join":"m1:6379,m2:6379","members":[{"address":"10.0.0.4:6379","shardId":"…"}]}
//
// A gateway also works without the file, so no failure to read or write it is an error.

import type { Clock } from "../base/clock.ts";
import type { Logger } from "../base/logger.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import { type Disk, DiskError } from "../storage/disk/disk.ts";
import { StorageError } from "../storage/errors.ts";
import { fieldsOf, readNote, writeNote } from "../storage/notes/note-file.ts";

export interface KnownMember {
  readonly address: string;
  readonly shardId: ShardId;
}

export interface KnownMembersOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly disk: Disk;
  /** It is created if necessary. */
  readonly directory: string;
}

interface Contents {
  /** The option that has led to these members. With another value, the operator may mean another cluster. */
  readonly join: string;
  readonly members: readonly KnownMember[];
}

const fileName = "gateway-members";
const retryMs = 10_000;

/** One for each process. */
export class KnownMembers {
  readonly #options: KnownMembersOptions;
  #stored: Contents | null = null;
  /** 0 unless the last write has failed. */
  #retryAtMs = 0;

  constructor(options: KnownMembersOptions) {
    this.#options = options;
    const path = `${options.directory}/${fileName}`;
    const corrupt = new StorageError("IDENTITY_DAMAGED", path, `${path} is corrupt`);
    try {
      this.#stored = readNote(options.disk, path, corrupt, contentsOf);
    } catch (error) {
      if (!(error instanceof DiskError || error instanceof StorageError)) throw error;
      options.logger.notice(`Could not read the remembered members, so only join is used: ${error.message}`);
    }
  }

  /** None if they were recorded for another `join`. */
  recall(join: string): readonly KnownMember[] {
    return this.#stored?.join === join ? this.#stored.members : [];
  }

  /** Writes the file if it has other contents. */
  record(join: string, members: readonly KnownMember[]): void {
    const { clock, directory, disk, logger } = this.#options;
    const contents = { join, members };
    if (clock.monotonicMs() < this.#retryAtMs || JSON.stringify(contents) === JSON.stringify(this.#stored))
      return;
    try {
      disk.makeDirectory(directory);
      writeNote(disk, directory, fileName, contents);
      this.#stored = contents;
      this.#retryAtMs = 0;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (this.#retryAtMs === 0)
        logger.notice(
          `Could not remember the members, so keep join up to date, or give a writable dir: ${error.message}`,
        );
      this.#retryAtMs = clock.monotonicMs() + retryMs;
    }
  }
}

function contentsOf({ join, members }: Record<string, unknown>): Contents | null {
  return typeof join === "string" && Array.isArray(members) && members.every(isMember)
    ? { join, members }
    : null;
}

function isMember(value: unknown): value is KnownMember {
  const { address, shardId } = fieldsOf(value) ?? {};
  return typeof address === "string" && typeof shardId === "string";
}
