// Where the last terms of a node's committed log begin, also those that have been compacted (node/agreement/term-history.ts). A note
// (note-file.ts) that is never synced, because a node works without it:
//
//   {"format":1,"terms":[[1,1],[2,5812]]}
//   crc32 1a2b3c4d

import { type Disk, DiskError, failureOf } from "../disk/disk.ts";
import { StorageError } from "../errors.ts";
import { noteBytes, readNote } from "./note-file.ts";

type TermStarts = readonly (readonly [term: number, firstIndex: number])[];

export const termsName = "terms";

/** The note in a node's folder. Neither method throws. */
export class TermsFile {
  readonly #disk: Disk;
  readonly #path: string;

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#path = `${directory}/${termsName}`;
  }

  /** Empty if the file is missing or unusable. */
  read(): TermStarts {
    const corrupt = new StorageError("LOG_DAMAGED", this.#path, `${this.#path} is corrupt`);
    try {
      return (
        readNote(this.#disk, this.#path, corrupt, ({ terms }) => (isTermStarts(terms) ? terms : null)) ?? []
      );
    } catch (error) {
      if (error instanceof StorageError || error instanceof DiskError) return [];
      throw error;
    }
  }

  write(terms: TermStarts): void {
    failureOf(() => {
      const file = this.#disk.create(`${this.#path}.new`, 0);
      try {
        file.write(noteBytes({ terms }), 0);
        file.rename(this.#path);
      } finally {
        file.close();
      }
    });
  }
}

function isTermStarts(value: unknown): value is TermStarts {
  return Array.isArray(value) && value.every(isPair);
}

function isPair(value: unknown): boolean {
  return Array.isArray(value) && value.length === 2 && value.every((number) => Number.isSafeInteger(number));
}
