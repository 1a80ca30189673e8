// What a tier needs of the disk: pages of bytes that never change, each with a number and a count of its users. A small value that is
// stored whole is such a page too. storage/tier/tier-files.ts implements it.

/** Some commands that wait for their values. */
export interface FetchWait {
  pendingCount: number;
  /** Of all pages that were asked for. */
  bytes: number;
  /** Called later, when none is pending any more. */
  readonly done: () => void;
}

/** "ready": `read` will not wait. "refused": there is no memory for the page, and it is not being read. */
export type FetchState = "ready" | "pending" | "refused";

export interface TierStore {
  /** Of the pages that have a user. */
  readonly count: number;
  /** False while the disk refuses writes, or has no space to spare. What was added can be read all the same. */
  readonly canAppend: boolean;
  /** So much is being fetched that further commands should wait before they ask. */
  readonly isBusy: boolean;
  /** The pages that have a user and are known to be corrupt. */
  readonly corrupt: ReadonlySet<number>;
  /** With Infinity, files are removed as soon as they are dead. */
  setBudget(bytes: number): void;
  /** Stores a copy of `bytes`, and returns its number, which is not 0. It has one user. */
  add(bytes: Uint8Array): number;
  /** Whether the page has the length and the checksum of `bytes`, and is not known to be corrupt. */
  has(number: number, bytes: Uint8Array): boolean;
  /** The CRC-32 of the page. */
  checksumOf(number: number): number;
  /** Keeps a corrupt page from ever being read, also from a later checkpoint and if the disk returns its bytes again. */
  invalidate(number: number): void;
  usersOf(number: number): number;
  retain(number: number): void;
  /** The page is freed with its last user. */
  release(number: number): void;
  /** The bytes, valid until the next `add`, `read` or `keepUp`. Throws CorruptValueError. `isScan`: no command has asked for them. */
  read(number: number, isScan: boolean): Buffer;
  /** Begins to read in the background, for a later `read`. */
  prefetch(number: number, wait: FetchWait): FetchState;
  /** To be called after adding. */
  keepUp(): void;
  /** Gives up the files. */
  close(): void;
}
