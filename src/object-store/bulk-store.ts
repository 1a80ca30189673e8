// A store that also transfers whole files, for objects that are too large to hold in memory, such as backups.

import { type ObjectStore, StoreError } from "./object-store.ts";

/** Is told how many bytes have been transferred so far. */
export type TransferProgress = (doneBytes: number, totalBytes: number) => void;

export interface BulkStore extends ObjectStore {
  /** The size of an object in bytes; null when it does not exist. */
  sizeOf(key: string): Promise<number | null>;
  /** As `put`, with the contents of the local file at `path`. Memory use does not grow with the file. */
  putFile(key: string, path: string, progress: TransferProgress): Promise<boolean>;
  /** Writes an object to the local file at `path`; false when it does not exist. After a StoreError the file is incomplete. */
  getFile(key: string, path: string, progress: TransferProgress): Promise<boolean>;
}

/** The store's policy does not allow a request, or the credentials are wrong. */
export class StoreDeniedError extends StoreError {}

/** Throws StoreError for a path with an empty part, `.` or `..`: file systems and HTTP clients would resolve it to another path. */
export function checkKey(key: string): void {
  if (key.split("/").some((part) => /^\.{0,2}$/.test(part)) || /\p{Cc}|\p{Cs}/u.test(key))
    throw new StoreError(
      `${JSON.stringify(key)} is not a valid object name: it has a control character, or a part that is empty, "." or ".."`,
    );
}

/** The same for the `folder` of a listing. */
export function checkFolder(folder: string): void {
  if (folder === "") return;
  if (!folder.endsWith("/")) throw new StoreError(`the folder ${JSON.stringify(folder)} must end with "/"`);
  checkKey(folder.slice(0, -1));
}

/** The order of a listing. */
export function byKey(a: { readonly key: string }, b: { readonly key: string }): number {
  return a.key < b.key ? -1 : Number(a.key > b.key);
}
