// Where the last terms of a node's committed log begin, also those that have been compacted (node/agreement/term-history.ts). A note
// (note-file.ts) that is never synced, because a node works without it:
//
//   {"format":1,"terms":[[1,1],[2,5812]],"crcs":[-1,2917403311]}
//   crc32 1a2b3c4d
//
// `crcs` has the checksum of each term, or -1 if that is not known. Builds below feature level 20 neither write nor read it.

import { type Disk, DiskError, failureOf } from "../disk/disk.ts";
import { StorageError } from "../errors.ts";
import { noteBytes, readNote } from "./note-file.ts";

export type TermStarts = readonly (readonly [term: number, firstIndex: number, crc: number])[];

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
      return readNote(this.#disk, this.#path, corrupt, termStartsOf) ?? [];
    } catch (error) {
      if (error instanceof StorageError || error instanceof DiskError) return [];
      throw error;
    }
  }

  write(starts: TermStarts): void {
    const terms = starts.map(([term, firstIndex]) => [term, firstIndex]);
    const crcs = starts.map(([, , crc]) => crc);
    failureOf(() => {
      const file = this.#disk.create(`${this.#path}.new`, 0);
      try {
        file.write(noteBytes({ terms, crcs }), 0);
        file.rename(this.#path);
      } finally {
        file.close();
      }
    });
  }
}

function termStartsOf({ terms, crcs = [] }: Record<string, unknown>): TermStarts | null {
  if (!Array.isArray(terms) || !terms.every(isPair)) return null;
  if (!Array.isArray(crcs) || !crcs.every((crc): crc is number => Number.isSafeInteger(crc))) return null;
  return terms.map(([term, firstIndex], at) => [term, firstIndex, crcs[at] ?? -1]);
}

function isPair(value: unknown): value is [number, number] {
  return Array.isArray(value) && value.length === 2 && value.every((number) => Number.isSafeInteger(number));
}
