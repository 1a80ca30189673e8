// What a tier needs of the disk. storage/tier/tier-files.ts implements it.

import type { ByteString } from "../../base/byte-range.ts";

/** Where a value is stored. */
export interface Place {
  readonly address: number;
  readonly length: number;
  readonly checksum: number;
}

/** Some commands that wait for their values. */
export interface FetchWait {
  pendingCount: number;
  /** Of all values that were asked for. */
  bytes: number;
  /** Called later, when none is pending any more. */
  readonly done: () => void;
}

/** The places that one set of keys refers to. The store may free any other. */
export interface References {
  add(place: Place): void;
  delete(place: Place): void;
  clear(): void;
}

export interface TierStore {
  /** No key refers to a place. */
  readonly isEmpty: boolean;
  /** False while the disk refuses writes. What was appended can be read all the same. */
  readonly canAppend: boolean;
  /** So much is being fetched that further commands should wait before they ask. */
  readonly isBusy: boolean;
  /** Set by the tier. Compaction calls it between commands: a key of this name that refers to `address` must stop doing so. */
  move: (name: string, address: number, frame: Buffer) => void;
  /** With Infinity, compaction empties all files. */
  setBudget(bytes: number): void;
  append(name: ByteString, value: Uint8Array): Place;
  /** For what `move` has got. Returns the new address. */
  appendFrame(frame: Buffer): number;
  /** Whether a place that nobody refers to still exists, and has the length and the checksum of this value. */
  canReuse(place: Place, name: ByteString, value: Uint8Array): boolean;
  newReferences(): References;
  /** The value, valid until the next call of any method. If it cannot be read, the process ends. `isScan`: no command has asked for it. */
  read(place: Place, isScan: boolean): Buffer;
  /** Begins to read in the background, for a later `read`. */
  prefetch(place: Place, wait: FetchWait): void;
  /** To be called between commands, after appending. */
  keepUp(): void;
  /** Removes the files. */
  close(): void;
}
